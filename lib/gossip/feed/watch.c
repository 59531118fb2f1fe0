/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/feed/watch.h"

#include <string.h>

#include "lib/base/bytes.h"

_Static_assert(sizeof(struct sl_queued_change) <= SL_BROADCAST_MESSAGE_BYTES_MAX,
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
    struct sl_queued_change queued;
    if (sl_broadcast_read(watch->ring, &watch->cursor, &queued) == 0)
        return false;
    out->lost = watch->cursor.lost;
    out->time_ns = queued.time_ns;
    out->type = queued.change;
    out->item = (struct sl_kv_item){
        .id = queued.id,
        .originator_id = queued.originator_id,
        .version = queued.version,
        .left_ns = queued.left_ns,
        .is_orphan = queued.is_orphan,
        .is_in_table = queued.is_in_table,
        .key_bytes = queued.key_bytes,
        .value_bytes = queued.value_bytes,
    };
    memcpy(out->item.key, queued.text, queued.key_bytes);
    memcpy(out->item.value, queued.text + queued.key_bytes, queued.value_bytes);
    return true;
}

bool sl_kv_query_matches(const struct sl_kv_query *query, uint64_t originator_id, const char *key,
                         size_t key_bytes)
{
    return key_bytes > 0 && key_bytes >= query->prefix_bytes &&
           (query->originator_id == 0 || query->originator_id == originator_id) &&
           (query->prefix_bytes == 0 || memcmp(key, query->prefix, query->prefix_bytes) == 0);
}

uint32_t sl_watch_pack_change(struct sl_queued_change *queued, enum sl_node_change_type type,
                              uint64_t time_ns, const struct sl_kv_item *item, const void *value)
{
    queued->time_ns = time_ns;
    queued->id = item->id;
    queued->originator_id = item->originator_id;
    queued->version = item->version;
    queued->left_ns = item->left_ns;
    queued->value_bytes = item->value_bytes;
    queued->change = (uint8_t)type;
    queued->is_orphan = item->is_orphan;
    queued->is_in_table = item->is_in_table;
    queued->is_own_write = item->is_own_write;
    queued->key_bytes = item->key_bytes;
    sl_copy_short(queued->text, item->key, item->key_bytes);
    sl_copy_short(queued->text + item->key_bytes, value, item->value_bytes);
    return (uint32_t)offsetof(struct sl_queued_change, text) + item->key_bytes + item->value_bytes;
}

void sl_watches_publish_change(const struct sl_watches *watches, enum sl_node_change_type type,
                               uint64_t time_ns, const struct sl_kv_item *item, const void *value)
{
    struct sl_queued_change queued; /* not zeroed: most of its text is not used */
    uint32_t bytes = 0;
    for (uint32_t mask = __atomic_load_n(&watches->open_mask, __ATOMIC_ACQUIRE); mask != 0;
         mask &= mask - 1) {
        const struct sl_watch *watch =
            __atomic_load_n(&watches->all[__builtin_ctz(mask)], __ATOMIC_ACQUIRE);
        if (watch == NULL ||
            !sl_kv_query_matches(&watch->query, item->originator_id, item->key, item->key_bytes))
            continue;
        if (bytes == 0)
            bytes = sl_watch_pack_change(&queued, type, time_ns, item, value);
        sl_broadcast_add(watch->ring, &queued, bytes);
    }
}
