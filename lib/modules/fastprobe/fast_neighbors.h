/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fast probing: selected members (neighbors) are probed every 3 to 50 ms, which detects a failure
 * within tens of milliseconds. A failure starts an ordinary SWIM suspicion. A lossy or slow path is
 * reported as degraded, without an accusation.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

/* A member is a neighbor if its name, its zone or a tag matches. */
struct sl_fastprobe_config {
    uint64_t interval_ns; /* time between PINGs to one neighbor */
    uint32_t lanes;       /* number of workers; 0 is treated as 1 */
    uint32_t multiplier;  /* intervals without an ACK before a neighbor is down */
    uint32_t same_zone;   /* nonzero selects all members of this node's zone */
    char tag[SL_FASTPROBE_TAG_BYTES_MAX + 1]; /* optional key=value that selects members */
    uint32_t name_count;
    char names[SL_FASTPROBE_MAX][SL_NAME_BYTES_MAX + 1];
};

enum sl_fastprobe_state {
    SL_FASTPROBE_NONE,     /* not a neighbor */
    SL_FASTPROBE_STARTING, /* waiting for its first consecutive ACKs */
    SL_FASTPROBE_UP,
    SL_FASTPROBE_DEGRADED, /* up, but the path is lossy or slow */
    SL_FASTPROBE_DOWN,
    SL_FASTPROBE_STATES
};

/* Per-neighbor statistics. The engine writes them, and other threads use relaxed loads. */
struct sl_fastprobe_stats {
    uint64_t id;
    uint64_t state;         /* enum sl_fastprobe_state */
    uint64_t round_trip_ns; /* median of the last 32 samples, or 0 until there are enough */
    uint64_t usual_ns;      /* long-term baseline RTT */
    uint64_t lost_ppm;      /* rate of single (not consecutive) PING losses, in parts per million */
    uint64_t flaps;         /* transitions to DOWN */
};

/* Return a member's fast-probe state, or SL_FASTPROBE_NONE if it is not a neighbor. Thread-safe. */
enum sl_fastprobe_state sl_fastprobe_state(const struct sl_engine *engine, uint64_t id);

/* Copy the statistics of all neighbors and return how many. Thread-safe. */
uint32_t sl_fastprobe_list(const struct sl_engine *engine,
                           struct sl_fastprobe_stats out[SL_FASTPROBE_MAX]);

/* Returns a name such as "up". */
const char *sl_fastprobe_state_name(enum sl_fastprobe_state state);

/*
 * Return the minimum bandwidth limit for `count` neighbors, assuming that probing is mutual. Fast
 * probes may use a quarter of the limit, and at most half of one worker's part in case they all
 * arrive on one queue.
 */
uint64_t sl_fastprobe_min_bandwidth(const struct sl_fastprobe_config *config, uint32_t count);

struct sl_node_neighbor {
    struct sl_fastprobe_stats figures;
    uint64_t interval_ns;
    char name[SL_NAME_BYTES_MAX + 1]; /* empty if the member has been reaped */
};

/* Accessors available through SL_NODE_MODULE(). */
struct sl_fastprobe_access {
    /* Copy the neighbors. Return how many, or -EOPNOTSUPP if fast probing is disabled. */
    int (*neighbors)(void *context, struct sl_node_neighbor out[SL_FASTPROBE_MAX]);
};

__END_DECLS
