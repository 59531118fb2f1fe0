/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/feed/watch.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"

/* Ring encoding of a change. Only the used part of `text` is stored. */
struct packed {
    uint64_t time_ns, id, originator_id, version, left_ns;
    int64_t number;
    uint16_t value_bytes;
    uint8_t change, type, is_orphan, key_bytes;
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

_Static_assert(sizeof(struct packed) <= SL_BROADCAST_MESSAGE_BYTES_MAX,
               "a change must fit in the ring");

bool sl_watch_open(struct sl_watches *watches, struct sl_watch *watch)
{
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        if (watches->all[i] != NULL)
            continue;
        __atomic_store_n(&watches->all[i], watch, __ATOMIC_RELEASE);
        return true;
    }
    return false;
}

void sl_watch_close(struct sl_watches *watches, const struct sl_watch *watch)
{
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        if (watches->all[i] == watch)
            __atomic_store_n(&watches->all[i], NULL, __ATOMIC_RELEASE);
    }
}

bool sl_watch_next(struct sl_watch *watch, struct sl_node_change *out)
{
    uint64_t message[SL_BROADCAST_MESSAGE_BYTES_MAX / 8];
    struct packed p;
    uint32_t bytes = sl_broadcast_read(watch->ring, &watch->cursor, message);
    if (bytes == 0)
        return false;
    SL_ASSERT(bytes <= sizeof(p));
    memcpy(&p, message, bytes);
    out->lost = watch->cursor.lost;
    out->time_ns = p.time_ns;
    out->type = p.change;
    out->item = (struct sl_soft_item){
        .id = p.id,
        .originator_id = p.originator_id,
        .version = p.version,
        .left_ns = p.left_ns,
        .number = p.number,
        .type = p.type,
        .is_orphan = p.is_orphan,
        .key_bytes = p.key_bytes,
        .value_bytes = p.value_bytes,
    };
    memcpy(out->item.key, p.text, p.key_bytes);
    memcpy(out->item.value, p.text + p.key_bytes, p.value_bytes);
    return true;
}

bool sl_soft_query_matches(const struct sl_soft_query *query, uint64_t originator_id,
                           const char *key, size_t key_bytes)
{
    return key_bytes > 0 && key_bytes >= query->prefix_bytes &&
           (query->originator_id == 0 || query->originator_id == originator_id) &&
           memcmp(key, query->prefix, query->prefix_bytes) == 0;
}

static uint32_t pack_change(struct packed *p, enum sl_node_change_type type, uint64_t time_ns,
                            const struct sl_soft_item *item, const void *value)
{
    p->time_ns = time_ns;
    p->id = item->id;
    p->originator_id = item->originator_id;
    p->version = item->version;
    p->left_ns = item->left_ns;
    p->number = item->number;
    p->value_bytes = item->value_bytes;
    p->change = (uint8_t)type;
    p->type = item->type;
    p->is_orphan = item->is_orphan;
    p->key_bytes = item->key_bytes;
    sl_copy_short(p->text, item->key, item->key_bytes);
    sl_copy_short(p->text + item->key_bytes, value, item->value_bytes);
    return (uint32_t)offsetof(struct packed, text) + item->key_bytes + item->value_bytes;
}

void sl_watches_publish_change(const struct sl_watches *watches, enum sl_node_change_type type,
                               uint64_t time_ns, const struct sl_soft_item *item, const void *value)
{
    struct packed p; /* not zeroed: most of its text is not used */
    uint32_t bytes = 0;
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        const struct sl_watch *watch = __atomic_load_n(&watches->all[i], __ATOMIC_ACQUIRE);
        if (watch == NULL ||
            !sl_soft_query_matches(&watch->query, item->originator_id, item->key, item->key_bytes))
            continue;
        if (bytes == 0)
            bytes = pack_change(&p, type, time_ns, item, value);
        sl_broadcast_add(watch->ring, &p, bytes);
    }
}
