/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The queues of the subscribers (gossip/kv/subscriber.h). Each watch has its own ring, so a slow
 * reader delays neither the engine nor other readers.
 *
 * Each watch belongs to one thread, which opens, reads, and closes it. The engine thread adds
 * changes.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/gossip/feed/broadcast.h"
#include "lib/host/node_access.h"
#include "lib/host/watches.h"

__BEGIN_DECLS

/* Log2 of a ring's least default size in 64-bit words: 2 MB, or about 20,000 short changes. */
#define SL_WATCH_BITS 18

/* The state of a table, from which a subscriber derives its markers. */
struct sl_table_notice {
    uint64_t term;        /* in which writes are accepted, or 0 */
    uint64_t checkpoint;  /* the number that participants must confirm, or 0; it only grows */
    uint64_t is_complete; /* an owner has verified this copy at some time */
};

/* The type of a queued change whose text is a struct sl_table_notice. */
#define SL_QUEUED_NOTICE UINT8_MAX

/* Ring encoding of a change. Only the used part of `text` is stored. */
struct sl_queued_change {
    uint64_t id, originator_id, version, left_ns;
    uint16_t value_bytes;
    uint8_t type, flags; /* as in struct sl_change */
    uint8_t key_bytes;
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

/* Encode a change, and return its length. The data is read from `value`, not from item->value. */
uint32_t sl_watch_pack_change(struct sl_queued_change *queued, enum sl_change_type type,
                              uint32_t flags, const struct sl_kv_item *item, const void *value);

struct sl_watch {
    struct sl_watch_config config; /* constant while the watch is open */
    struct sl_event_cursor cursor; /* read position */
    struct sl_broadcast *ring;
    /* Written by the reader, and read by the engine. */
    uint64_t confirmed;  /* the latest checkpoint */
    uint64_t read_ns;    /* of the latest read, or 0 if none is expected soon */
    const void *reader;  /* identifies the thread of that read, or NULL before the first */
    bool has_lost_table; /* written by either thread, and never cleared */
};

/* Start recording matching changes. Return false if SL_WATCHES_MAX watches are open. */
bool sl_watch_open(struct sl_watches *watches, struct sl_watch *watch);
/* Unregister a watch. Wait for an RCU grace period before freeing it. */
void sl_watch_close(struct sl_watches *watches, const struct sl_watch *watch);

static inline void sl_watch_record_read(struct sl_watch *watch, uint64_t now_ns)
{
    __atomic_store_n(&watch->read_ns, now_ns, __ATOMIC_RELAXED);
    __atomic_store_n(&watch->reader, __builtin_thread_pointer(), __ATOMIC_RELEASE);
}

/* Expect no read of the watches that this thread has last read, because it is about to block. */
void sl_watches_excuse_thread(const struct sl_watches *watches);

/* Return true if the key matches the query. Empty keys are internal and never match. */
bool sl_kv_query_matches(const struct sl_kv_query *query, uint64_t originator_id, const char *key,
                         size_t key_bytes);

bool sl_watch_matches(const struct sl_watch *watch, const struct sl_kv_item *item);

/* ---- the engine's thread ---- */

/* Append a change to all matching watches. The data is read from `value`, not from item->value. */
void sl_watches_publish_change(const struct sl_watches *watches, enum sl_change_type type,
                               uint32_t flags, const struct sl_kv_item *item, const void *value);

void sl_watches_publish_notice(const struct sl_watches *watches, uint64_t table_id,
                               const struct sl_table_notice *notice);

/* End the watches of a table that is gone, and wake their readers. */
void sl_watches_end(const struct sl_watches *watches, uint64_t table_id);

/* The latest checkpoint that all of a table's subscribers of a role have confirmed, or UINT64_MAX.
 */
struct sl_confirmations {
    uint64_t of_participants, of_readers;
};

/* A reader counts only if it has read after `since_ns`. */
struct sl_confirmations sl_watches_find_confirmed(const struct sl_watches *watches,
                                                  uint64_t table_id, uint64_t since_ns);

/* Return true if a subscription of the table that is not passive has never been read. */
bool sl_watches_have_unread(const struct sl_watches *watches, uint64_t table_id);

__END_DECLS
