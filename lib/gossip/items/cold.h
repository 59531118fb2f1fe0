/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An item's cold record (lib/store/table/cold_pool.h), which holds everything except its state
 * word. It is immutable once published.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/wire/state_record.h"

__BEGIN_DECLS

struct sl_items_cold {
    uint64_t id;
    /*
     * Reserved for the store. It links a retired record into the list that awaits an RCU grace
     * period, and holds the allocator's SL_COLD_PREV_FREE flag. Unlike the other fields, it can
     * change after publication.
     */
    uint32_t link;
    /*
     * Low bits of the version. Readers use them to check that the record matches the item's state
     * word.
     */
    uint32_t version_low;
    uint64_t originator_id;
    uint64_t hash; /* these three are 0 unless the item is a log entry (struct sl_state_record) */
    uint32_t run, digest;
    uint32_t expires_ms; /* engine time modulo 2^32; without a TTL, the time of arrival */
    uint8_t hops;
    uint8_t key_bytes : 6;
    uint8_t has_ttl : 1;
    uint16_t value_bytes : 13;
    uint16_t is_tombstone : 1; /* the originator deleted the item */
    uint16_t is_signed : 1;
    char text[]; /* key, value; then SL_STATE_TAIL_BYTES if it is signed */
};

/* Bytes that each item counts toward the limit of its store, in addition to its key and value. */
#define SL_ITEM_OVERHEAD_BYTES 32

#define SL_ITEMS_COLD_BYTES_MAX \
    (sizeof(struct sl_items_cold) + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX)

/* Return the size of the cold record needed to store a wire record. */
static inline size_t sl_items_cold_bytes_needed(const struct sl_state_record *record)
{
    return sizeof(struct sl_items_cold) + record->key_bytes + record->value_bytes +
           (record->tail != NULL ? SL_STATE_TAIL_BYTES : 0);
}

static inline size_t sl_items_cold_record_bytes(const struct sl_items_cold *cold)
{
    return sizeof(struct sl_items_cold) + cold->key_bytes + cold->value_bytes +
           (cold->is_signed ? SL_STATE_TAIL_BYTES : 0);
}

/*
 * Return true if two records have the same key and value, and neither has a TTL. Rewriting a key
 * with a TTL counts as a change, because its expiry time moves.
 */
static inline bool sl_items_have_same_value(const struct sl_items_cold *a,
                                            const struct sl_items_cold *b)
{
    return !a->has_ttl && !b->has_ttl && a->key_bytes == b->key_bytes &&
           a->value_bytes == b->value_bytes &&
           memcmp(a->text, b->text, (size_t)a->key_bytes + a->value_bytes) == 0;
}

__END_DECLS
