/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The table of key-value subscribers, managed by lib/gossip/feed/watch.h. */
#include <stddef.h>

#include "lib/host/kv_state.h"

/* What a subscriber of a table means for its handovers. */
enum sl_watch_role {
    SL_WATCH_PASSIVE,
    SL_WATCH_READER,      /* a planned one waits for it, within limits, but it gets no markers */
    SL_WATCH_PARTICIPANT, /* SL_SUBSCRIBE_HANDOVERS */
};

/* What a subscriber selects; see struct sl_subscription_options. */
struct sl_watch_config {
    struct sl_kv_query query; /* its after_id is ignored */
    size_t queue_bytes;
    bool is_table; /* the query's originator is a table */
    bool shows_reserved;
    enum sl_watch_role role;
    bool is_read_only; /* the client is not trusted to raise alarms */
};

struct sl_watch;

/* The watches of a table share a bucket, so that a change visits few others. Keys have bucket 0. */
#define SL_WATCH_BUCKETS 64
#define SL_WATCH_WORDS   (SL_WATCHES_MAX / 64)

/* Written by the subscribers' threads and read by the engine. */
struct sl_watches {
    uint32_t open_count;
    uint64_t buckets[SL_WATCH_BUCKETS][SL_WATCH_WORDS]; /* a bit for each entry in use */
    struct sl_watch *all[SL_WATCHES_MAX];               /* free entries are NULL */
};

static inline bool sl_watches_is_empty(const struct sl_watches *watches)
{
    return __atomic_load_n(&watches->open_count, __ATOMIC_RELAXED) == 0;
}
