/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads of soft state from any thread: no lock, nothing written. */
#include "lib/gossip/feed/watch.h"
#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/kv/change.h"
#include "lib/gossip/kv/soft.h"

static const struct sl_owned *owned_of(const struct sl_soft *soft)
{
    return (const struct sl_owned *)(const void *)soft;
}

const struct sl_soft *sl_engine_soft(const struct sl_engine *e)
{
    return (const struct sl_soft *)(const void *)e->stores[SL_STORE_SOFT];
}

struct sl_watches *sl_engine_watches(struct sl_engine *e)
{
    return &e->watches;
}

static bool is_over(const struct sl_owned_cold *cold, uint64_t now_ns)
{
    return cold->has_ttl && sl_owned_left_ms(cold, now_ns) == 0;
}

/* false: it has expired. */
static bool copy(const struct sl_owned_cold *cold, uint64_t word, uint64_t now_ns,
                 struct sl_soft_item *out)
{
    if (is_over(cold, now_ns))
        return false;
    sl_soft_describe(cold, word, now_ns, out);
    sl_copy_short(out->value, cold->text + cold->key_bytes, out->value_bytes);
    return true;
}

uint64_t sl_soft_id(const struct sl_soft *soft, uint64_t owner_id, const char *key,
                    size_t key_bytes)
{
    return sl_item_id(&owned_of(soft)->store.config.cluster, owner_id, key, key_bytes);
}

bool sl_soft_get_by_id(const struct sl_soft *soft, uint64_t id, uint64_t now_ns,
                       struct sl_soft_item *out)
{
    uint64_t word;
    const struct sl_owned_cold *cold = sl_owned_read(owned_of(soft), id, &word);
    return cold != NULL && cold->key_bytes > 0 && copy(cold, word, now_ns, out);
}

bool sl_soft_get(const struct sl_soft *soft, uint64_t owner_id, const char *key, size_t key_bytes,
                 uint64_t now_ns, struct sl_soft_item *out)
{
    return key_bytes > 0 && key_bytes <= SL_KEY_BYTES_MAX &&
           sl_soft_get_by_id(soft, sl_soft_id(soft, owner_id, key, key_bytes), now_ns, out);
}

/* ---- lists ---- */

/* Keeps the `count` smallest ids of those that it is given, in order. Returns how many it has. */
static uint32_t keep_smallest(struct sl_soft_item *out, uint32_t found, uint32_t count, uint64_t id)
{
    uint32_t at = found < count ? found : count - 1;
    if (found == count && id > out[at].id)
        return found;
    for (; at > 0 && out[at - 1].id > id; at--)
        out[at].id = out[at - 1].id;
    out[at].id = id;
    return found < count ? found + 1 : found;
}

/* Goes through the owner's links. If the owner is forgotten meanwhile, the links lead to those of
 * other forgotten members, and end there. */
static uint32_t choose_of_owner(const struct sl_owned *o, const struct sl_soft_query *query,
                                uint64_t now_ns, struct sl_soft_item *out, uint32_t count)
{
    uint32_t owner_slot = sl_store_find(o->members, query->owner_id, NULL), found = 0;
    if (owner_slot == SL_SLOT_NONE)
        return 0;
    uint32_t next = __atomic_load_n(&o->owners[owner_slot].first, __ATOMIC_ACQUIRE);
    for (; next != 0; next = __atomic_load_n(&o->next_of_owner[next - 1], __ATOMIC_ACQUIRE)) {
        uint64_t word, id = sl_store_slot_id(&o->store, next - 1);
        const struct sl_owned_cold *cold =
            id > query->after_id ? sl_owned_read(o, id, &word) : NULL;
        if (cold != NULL && !is_over(cold, now_ns) &&
            sl_soft_query_wants(query, cold->owner_id, cold->text, cold->key_bytes))
            found = keep_smallest(out, found, count, id);
    }
    return found;
}

static uint32_t list_of_owner(const struct sl_soft *soft, const struct sl_soft_query *query,
                              uint64_t now_ns, struct sl_soft_item *out, uint32_t count)
{
    uint32_t found, copied;
    do { /* repeats if an item goes meanwhile, because a short page would mean the last page */
        found = choose_of_owner(owned_of(soft), query, now_ns, out, count);
        for (copied = 0; copied < found; copied++) {
            if (!sl_soft_get_by_id(soft, out[copied].id, now_ns, &out[copied]))
                break;
        }
    } while (copied < found);
    return found;
}

uint32_t sl_soft_list(const struct sl_soft *soft, const struct sl_soft_query *query,
                      uint64_t now_ns, struct sl_soft_item *out, uint32_t count)
{
    const struct sl_owned *o = owned_of(soft);
    struct sl_store_range range;
    struct sl_item item;
    uint32_t found = 0;
    if (query->after_id == UINT64_MAX || count == 0)
        return 0;
    if (query->owner_id != 0)
        return list_of_owner(soft, query, now_ns, out, count);
    sl_store_range_begin(&range, &o->store, query->after_id + 1, UINT64_MAX);
    while (found < count && sl_store_range_next(&range, &item)) {
        uint64_t word;
        const struct sl_owned_cold *cold = sl_owned_read(o, item.id, &word);
        if (cold != NULL && sl_soft_query_wants(query, cold->owner_id, cold->text, cold->key_bytes))
            found += copy(cold, word, now_ns, &out[found]);
    }
    return found;
}
