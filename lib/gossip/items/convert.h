/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Conversions between writes, log entries, and copies of values, for members' keys and tables. */
#include "lib/gossip/items/items.h"
#include "lib/host/kv_state.h"

__BEGIN_DECLS

/* List the leading writes of a nonempty batch with the same table and term. Return how many. */
static inline uint32_t sl_kv_split_batch(const void *batch, uint32_t bytes,
                                         const struct sl_kv_write **writes, uint32_t max_count)
{
    uint32_t count = 1;
    writes[0] = (const struct sl_kv_write *)batch;
    for (uint32_t at = sl_kv_write_bytes(writes[0]); at < bytes && count < max_count;
         at += sl_kv_write_bytes(writes[count++])) {
        writes[count] = (const struct sl_kv_write *)(const void *)((const uint8_t *)batch + at);
        if (writes[count]->table_id != writes[0]->table_id ||
            writes[count]->term != writes[0]->term)
            break;
    }
    return count;
}

/* Return the change that a write makes. Its text is in the write. */
static inline struct sl_state_record sl_kv_write_to_record(const struct sl_kv_write *write,
                                                           uint64_t id)
{
    struct sl_state_record record = {};
    record.id = id;
    record.key_bytes = write->key_bytes;
    record.text = write->bytes;
    if (write->is_delete) {
        record.word = SL_ITEM_DELETED;
        return record;
    }
    record.left_ms = (uint32_t)((write->ttl_ns + SL_MILLISECOND_NS - 1) / SL_MILLISECOND_NS);
    record.has_ttl = write->ttl_ns != 0;
    record.value_bytes = write->value_bytes;
    return record;
}

/*
 * Return a change that repeats a stored entry, or that deletes it as expired. The stored record may
 * be freed during the write, so its key and value are copied to `text`.
 */
static inline struct sl_state_record sl_items_derive_change(const struct sl_items_cold *cold,
                                                            uint64_t now_ns, bool is_expiry,
                                                            char *text)
{
    struct sl_state_record change = {};
    change.id = cold->id;
    change.word = SL_ITEM_DELETED;
    change.key_bytes = cold->key_bytes;
    change.has_ttl = cold->has_ttl;
    change.text = text;
    if (!is_expiry && !cold->is_tombstone) {
        change.word = 0;
        change.value_bytes = cold->value_bytes;
        change.left_ms = cold->has_ttl ? sl_items_ttl_left_ms(cold, now_ns) : 0;
    }
    sl_copy_short(text, cold->text, (size_t)change.key_bytes + change.value_bytes);
    return change;
}

/* Fill in everything except the value bytes and `is_orphan`. Safe on any thread. */
static inline void sl_items_copy_metadata(const struct sl_items_cold *cold, uint64_t word,
                                          uint64_t now_ns, struct sl_kv_item *out)
{
    const uint32_t left_ms = cold->has_ttl ? sl_items_ttl_left_ms(cold, now_ns) : 0;
    out->id = cold->id;
    out->originator_id = cold->originator_id;
    out->version = sl_item_written_us(word);
    out->left_ns = (left_ms + (cold->has_ttl && left_ms == 0)) * SL_MILLISECOND_NS;
    out->is_orphan = out->is_in_table = false;
    out->key_bytes = cold->key_bytes;
    sl_copy_short(out->key, cold->text, cold->key_bytes);
    out->key[cold->key_bytes] = '\0';
    out->value_bytes = cold->value_bytes;
}

__END_DECLS
