/* SPDX-License-Identifier: BSD-3-Clause */
/* Directs each call for keys to a table or to the members' store. Only writes need the engine. */
#include "lib/engine/keys.h"

#include "lib/failover/tables/owner.h"
#include "lib/gossip/kv/kv.h"

const struct sl_kv *sl_engine_find_kv(const struct sl_engine *e, uint64_t writer_id)
{
    const struct sl_table *table = sl_engine_find_table(e, writer_id);
    return table != NULL ? sl_table_kv(table) : sl_engine_kv_store(e);
}

int sl_kv_write_batch(struct sl_engine *e, uint64_t now_ns, const void *batch, uint32_t bytes)
{
    if (bytes == 0 || ((const struct sl_kv_write *)batch)->table_id == 0)
        return sl_kv_write_own_batch(e, now_ns, batch, bytes);
    /* A term outlasts the beginning of a leave. */
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    return sl_table_write_batch(e, batch, bytes);
}

/* ---- Lookups ---- */

/* A table gets new contents with a higher quota. Return NULL for the members' keys. */
static const struct sl_contents *load_contents(const struct sl_kv *kv)
{
    return __atomic_load_n(&kv->contents, __ATOMIC_ACQUIRE);
}

static bool copy_table_entry(const struct sl_contents *contents, uint64_t id, uint64_t now_ns,
                             struct sl_kv_item *out)
{
    const struct sl_table_entry *entry = sl_contents_find(contents, id);
    if (entry == NULL)
        return false;
    const struct sl_table_op op = sl_table_entry_to_op(entry, sl_items_time_ms(now_ns));
    sl_table_op_to_item(&op, contents->id, out);
    sl_copy_short(out->value, op.text + op.key_bytes, out->value_bytes);
    return true;
}

uint64_t sl_kv_item_id(const struct sl_kv *kv, uint64_t originator_id, const char *key,
                       size_t key_bytes)
{
    const struct sl_cluster *cluster =
        kv->items == NULL ? &load_contents(kv)->cluster : &kv->items->store.config.cluster;
    return sl_item_id(cluster, originator_id, key, key_bytes);
}

bool sl_kv_get_by_id(const struct sl_kv *kv, uint64_t id, uint64_t now_ns, struct sl_kv_item *out)
{
    return kv->items == NULL ? copy_table_entry(load_contents(kv), id, now_ns, out)
                             : sl_kv_get_member_item(kv, id, now_ns, out);
}

bool sl_kv_get(const struct sl_kv *kv, uint64_t originator_id, const char *key, size_t key_bytes,
               uint64_t now_ns, struct sl_kv_item *out)
{
    return key_bytes > 0 && key_bytes <= SL_KEY_BYTES_MAX &&
           sl_kv_get_by_id(kv, sl_kv_item_id(kv, originator_id, key, key_bytes), now_ns, out) &&
           sl_kv_item_has_key(out, key, key_bytes);
}

void sl_kv_prefetch(const struct sl_kv *kv, const uint64_t *ids, uint32_t count)
{
    if (kv->items == NULL)
        sl_contents_prefetch(load_contents(kv), ids, count);
    else
        sl_kv_prefetch_member_items(kv, ids, count);
}

/* ---- Lists ---- */

static uint32_t scan_table(const struct sl_contents *contents, uint64_t *after_id,
                           uint64_t ids[SL_KV_BATCH_MAX])
{
    const struct sl_table_entry *entries[SL_KV_BATCH_MAX];
    const uint32_t found =
        sl_contents_scan(contents, after_id, UINT64_MAX, entries, SL_KV_BATCH_MAX);
    for (uint32_t i = 0; i < found; i++)
        ids[i] = entries[i]->id;
    return found;
}

uint32_t sl_kv_scan_ids(const struct sl_kv *kv, uint64_t *after_id, uint64_t ids[SL_KV_BATCH_MAX])
{
    SL_ASSERT(*after_id != UINT64_MAX);
    return kv->items == NULL ? scan_table(load_contents(kv), after_id, ids)
                             : sl_kv_scan_member_ids(kv, after_id, ids);
}

/*
 * For one page, a walk visits all items of the originator, and a scan in ID order visits `count` of
 * them and the other originators' items in between. Return true if the walk is shorter.
 */
static bool is_walk_shorter(const struct sl_items *items, uint64_t originator_id, uint32_t count)
{
    const uint32_t slot = sl_store_find(items->members, originator_id, NULL);
    if (slot == SL_SLOT_NONE)
        return true;
    const uint64_t own = __atomic_load_n(&items->originators[slot].account.items, __ATOMIC_RELAXED);
    const uint64_t all = __atomic_load_n(&items->store.totals.live_count, __ATOMIC_RELAXED);
    return own * own <= count * all;
}

uint32_t sl_kv_list(const struct sl_kv *kv, const struct sl_kv_query *query, uint64_t now_ns,
                    struct sl_kv_item *out, uint32_t count)
{
    uint64_t ids[SL_KV_BATCH_MAX];
    uint32_t found = 0;
    if (query->originator_id != 0 && kv->items != NULL && count > 0 &&
        is_walk_shorter(kv->items, query->originator_id, count))
        return sl_kv_list_by_originator(kv, query, now_ns, out, count);
    for (uint64_t after_id = query->after_id; found < count && after_id != UINT64_MAX;) {
        const uint32_t id_count = sl_kv_scan_ids(kv, &after_id, ids);
        for (uint32_t i = 0; i < id_count && found < count; i++) {
            struct sl_kv_item *item = &out[found];
            found += sl_kv_get_by_id(kv, ids[i], now_ns, item) &&
                     sl_kv_query_matches(query, item->originator_id, item->key, item->key_bytes);
        }
    }
    return found;
}
