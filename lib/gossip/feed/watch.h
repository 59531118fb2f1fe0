/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Watches: subscribers of changes of soft state. Each has a ring of its own, so one that is slow
 * loses only its own changes, and never delays the engine. It learns how many it lost, and then
 * reads the state again: every later change is in the ring.
 *
 * Threads: one thread opens, reads and closes watches; the engine's adds changes.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/node_access.h"
#include "lib/api/watches.h"
#include "lib/gossip/feed/broadcast.h"

__BEGIN_DECLS

/* The size for sl_broadcast_init(): 2 MB, or about 15,000 changes of short values. Gossip arrives
 * in bursts of thousands, and a reader that overflows must list all keys again. */
#define SL_WATCH_BITS 18

struct sl_watch {
    struct sl_soft_query query;    /* constant while it is open */
    struct sl_event_cursor cursor; /* the reader's */
    struct sl_broadcast *ring;
};

/* Makes the engine add matching changes from now on. false: SL_WATCHES_MAX are open. */
bool sl_watch_open(struct sl_watches *watches, struct sl_watch *watch);
/* The engine may still use the watch until a grace period has passed. */
void sl_watch_close(struct sl_watches *watches, const struct sl_watch *watch);
/* Copies the next change; false: there is none yet. */
bool sl_watch_next(struct sl_watch *watch, struct sl_node_change *out);

/* Does a query want this key? Keys that are empty belong to no user. */
bool sl_soft_query_wants(const struct sl_soft_query *query, uint64_t owner_id, const char *key,
                         size_t key_bytes);

/* ---- the engine's thread ---- */

/* value: item->value_bytes bytes, or the number's bytes; item->value is not read. */
void sl_watch_add(const struct sl_watches *watches, enum sl_node_change_type type, uint64_t time_ns,
                  const struct sl_soft_item *item, const void *value);

__END_DECLS
