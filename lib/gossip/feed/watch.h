/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Subscriptions to kv changes. Each watch has its own ring, so a slow reader delays neither the
 * engine nor other readers. After an overflow, it learns how many changes it lost and must list the
 * keys again.
 *
 * Each watch belongs to one thread, which opens, reads, and closes it. The engine thread adds
 * changes.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/gossip/feed/broadcast.h"
#include "lib/host/node_access.h"
#include "lib/host/watches.h"

__BEGIN_DECLS

/*
 * Log2 of a watch ring's size in 64-bit words: 2 MB, or about 15,000 changes of short values. The
 * ring is large because gossip arrives in bursts of thousands, and a reader that overflows must
 * list all keys again.
 */
#define SL_WATCH_BITS 18

/* Ring encoding of a change. Only the used part of `text` is stored. */
struct sl_queued_change {
    uint64_t time_ns, id, originator_id, version, left_ns;
    uint16_t value_bytes;
    uint8_t change, is_orphan, is_in_table, is_own_write, key_bytes;
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

/* Encode a change, and return its length. The data is read from `value`, not from item->value. */
uint32_t sl_watch_pack_change(struct sl_queued_change *queued, enum sl_node_change_type type,
                              uint64_t time_ns, const struct sl_kv_item *item, const void *value);

struct sl_watch {
    struct sl_kv_query query;      /* constant while the watch is open */
    struct sl_event_cursor cursor; /* read position */
    struct sl_broadcast *ring;
};

/* Start recording matching changes. Return false if SL_WATCHES_MAX watches are open. */
bool sl_watch_open(struct sl_watches *watches, struct sl_watch *watch);
/* Unregister a watch. Wait for an RCU grace period before freeing it. */
void sl_watch_close(struct sl_watches *watches, const struct sl_watch *watch);
/* Copy the next change, or return false if there is none. */
bool sl_watch_next(struct sl_watch *watch, struct sl_node_change *out);

/* Return true if the key matches the query. Empty keys are internal and never match. */
bool sl_kv_query_matches(const struct sl_kv_query *query, uint64_t originator_id, const char *key,
                         size_t key_bytes);

/* ---- the engine's thread ---- */

/* Append a change to all matching watches. The data is read from `value`, not from item->value. */
void sl_watches_publish_change(const struct sl_watches *watches, enum sl_node_change_type type,
                               uint64_t time_ns, const struct sl_kv_item *item, const void *value);

__END_DECLS
