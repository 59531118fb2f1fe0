/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/feed/watch.h"

#include <string.h>

#include "lib/base/bytes.h"

_Static_assert(sizeof(struct sl_watch_entry) <= SL_BROADCAST_MESSAGE_BYTES_MAX,
               "a change must fit in the ring");

bool sl_watch_open(struct sl_watches *watches, struct sl_watch *watch)
{
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        struct sl_watch *none = NULL;
        if (__atomic_compare_exchange_n(&watches->all[i], &none, watch, false, __ATOMIC_ACQ_REL,
                                        __ATOMIC_RELAXED)) {
            __atomic_fetch_or(&watches->open_mask, 1u << i, __ATOMIC_SEQ_CST);
            return true;
        }
    }
    return false;
}

void sl_watch_close(struct sl_watches *watches, const struct sl_watch *watch)
{
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        if (__atomic_load_n(&watches->all[i], __ATOMIC_RELAXED) != watch)
            continue;
        __atomic_fetch_and(&watches->open_mask, ~(1u << i), __ATOMIC_RELAXED);
        __atomic_store_n(&watches->all[i], NULL, __ATOMIC_RELEASE);
    }
}

bool sl_watch_next(struct sl_watch *watch, struct sl_node_change *out)
{
    struct sl_watch_entry entry;
    if (sl_broadcast_read(watch->ring, &watch->cursor, &entry) == 0)
        return false;
    out->lost = watch->cursor.lost;
    out->time_ns = entry.time_ns;
    out->type = entry.change;
    out->item = (struct sl_kv_item){
        .id = entry.id,
        .originator_id = entry.originator_id,
        .version = entry.version,
        .left_ns = entry.left_ns,
        .number = entry.number,
        .type = entry.type,
        .is_orphan = entry.is_orphan,
        .is_in_table = entry.is_in_table,
        .key_bytes = entry.key_bytes,
        .value_bytes = entry.value_bytes,
    };
    memcpy(out->item.key, entry.text, entry.key_bytes);
    memcpy(out->item.value, entry.text + entry.key_bytes, entry.value_bytes);
    return true;
}

bool sl_kv_query_matches(const struct sl_kv_query *query, uint64_t originator_id, const char *key,
                         size_t key_bytes)
{
    return key_bytes > 0 && key_bytes >= query->prefix_bytes &&
           (query->originator_id == 0 || query->originator_id == originator_id) &&
           (query->prefix_bytes == 0 || memcmp(key, query->prefix, query->prefix_bytes) == 0);
}

uint32_t sl_watch_pack_entry(struct sl_watch_entry *entry, enum sl_node_change_type type,
                             uint64_t time_ns, const struct sl_kv_item *item, const void *value)
{
    entry->time_ns = time_ns;
    entry->id = item->id;
    entry->originator_id = item->originator_id;
    entry->version = item->version;
    entry->left_ns = item->left_ns;
    entry->number = item->number;
    entry->value_bytes = item->value_bytes;
    entry->change = (uint8_t)type;
    entry->type = item->type;
    entry->is_orphan = item->is_orphan;
    entry->is_in_table = item->is_in_table;
    entry->is_own_write = item->is_own_write;
    entry->key_bytes = item->key_bytes;
    sl_copy_short(entry->text, item->key, item->key_bytes);
    sl_copy_short(entry->text + item->key_bytes, value, item->value_bytes);
    return (uint32_t)offsetof(struct sl_watch_entry, text) + item->key_bytes + item->value_bytes;
}

void sl_watches_publish_change(const struct sl_watches *watches, enum sl_node_change_type type,
                               uint64_t time_ns, const struct sl_kv_item *item, const void *value)
{
    struct sl_watch_entry entry; /* not zeroed: most of its text is not used */
    uint32_t bytes = 0;
    for (uint32_t mask = __atomic_load_n(&watches->open_mask, __ATOMIC_ACQUIRE); mask != 0;
         mask &= mask - 1) {
        const struct sl_watch *watch =
            __atomic_load_n(&watches->all[__builtin_ctz(mask)], __ATOMIC_ACQUIRE);
        if (watch == NULL ||
            !sl_kv_query_matches(&watch->query, item->originator_id, item->key, item->key_bytes))
            continue;
        if (bytes == 0)
            bytes = sl_watch_pack_entry(&entry, type, time_ns, item, value);
        sl_broadcast_add(watch->ring, &entry, bytes);
    }
}
