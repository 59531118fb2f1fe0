/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads of a store from any thread: no lock, nothing written. */
#include <string.h>

#include "lib/store/table/store.h"

/* ---- ranges ---- */

void sl_store_range_begin(struct sl_store_range *range, const struct sl_store *store,
                          uint64_t first_id, uint64_t last_id)
{
    range->store = store;
    range->next_id = first_id == 0 ? 1 : first_id; /* 0 is an empty cell's id */
    range->last_id = last_id;
    range->is_read = range->next_id > last_id;
    range->at = range->count = 0;
}

/* A batch's cells lie side by side, but its cold records are scattered. */
static void prefetch_batch(const struct sl_store_range *range)
{
    const struct sl_store *store = range->store;
    if (store->cold == NULL)
        return;
    for (uint32_t i = 0; i < range->count; i++)
        __builtin_prefetch(&store->cold[range->batch[i].slot]);
    for (uint32_t i = 0; i < range->count; i++)
        __builtin_prefetch(sl_store_cold(store, range->batch[i].slot));
}

bool sl_store_range_read(struct sl_store_range *range)
{
    range->at = range->count = 0;
    if (range->is_read)
        return false;
    range->count =
        (uint8_t)sl_table_read(&range->store->table, range->next_id, range->last_id, range->batch);
    range->is_read = range->count == 0;
    if (range->is_read)
        return false;
    uint64_t last_id = range->batch[range->count - 1].id;
    range->is_read = last_id == range->last_id;
    range->next_id = last_id + 1;
    prefetch_batch(range);
    return true;
}

/* ---- sums ---- */

uint64_t sl_store_item_hash(const struct sl_store *store, uint64_t id, uint64_t word)
{
    return sl_item_hash(&store->config.cluster, id, sl_kind_version(store->config.kind, word));
}

struct range_sum {
    const struct sl_store *store;
    uint64_t hash;
};

static void range_sum_add(void *context, uint64_t id, uint64_t word)
{
    struct range_sum *sum = context;
    if (sl_kind_is_live(sum->store->config.kind, word))
        sum->hash += sl_store_item_hash(sum->store, id, word);
}

uint64_t sl_store_range_hash(const struct sl_store *store, uint64_t first_id, uint64_t last_id)
{
    struct range_sum sum = {store, 0};
    if (first_id <= last_id)
        sl_table_visit(&store->table, first_id, last_id, range_sum_add, &sum);
    return sum.hash;
}

/* Sums finer than the stored ones: one pass over the items of the bucket. */
struct fine_sums {
    const struct sl_store *store;
    uint64_t *sums;
    uint32_t depth, mask;
};

static void fine_sums_add(void *context, uint64_t id, uint64_t word)
{
    struct fine_sums *fine = context;
    if (sl_kind_is_live(fine->store->config.kind, word))
        fine->sums[sl_bucket_of(fine->depth, id) & fine->mask] +=
            sl_store_item_hash(fine->store, id, word);
}

void sl_store_sums(const struct sl_store *store, uint32_t depth, uint32_t bucket, uint32_t bits,
                   uint64_t *sums)
{
    uint32_t count = 1u << bits;
    if (sl_store_keeps_sums(store, depth + bits)) {
        for (uint32_t i = 0; i < count; i++)
            sums[i] = sl_hash_tree_sum(&store->tree, depth + bits, (bucket << bits) + i);
        return;
    }
    memset(sums, 0, count * sizeof(*sums));
    struct fine_sums fine = {store, sums, depth + bits, count - 1};
    sl_table_visit(&store->table, sl_bucket_first(depth, bucket), sl_bucket_last(depth, bucket),
                   fine_sums_add, &fine);
}
