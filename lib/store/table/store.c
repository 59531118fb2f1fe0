/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/store.h"

#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/host/limits.h"

/*
 * Maximum number of retired records to free when an allocation fails. Each of a frame's roughly 20
 * records may allocate, so a higher limit would block the engine for too long.
 */
#define RECLAIM_ON_ALLOC_MAX 4

static_assert(offsetof(struct sl_store, table) == 0, "sl_view_word() relies on it");

/* ---- Setup ---- */

static bool create_cold_storage(struct sl_store *store, struct sl_arena *arena)
{
    const struct sl_store_config *config = &store->config;
    uint32_t max_bytes = config->cold_bytes_max;
    max_bytes = max_bytes != 0 ? max_bytes : SL_STORE_COLD_BYTES_MAX;
    uint32_t spare = config->cold_bytes_spare;
    spare = spare != 0 ? spare : SL_STEP_RECORDS_MAX * max_bytes;
    uint64_t bytes = (uint64_t)config->max_items * config->cold_bytes_mean + spare;
    store->cold = sl_arena_alloc(arena, config->max_items, sizeof(*store->cold));
    return sl_cold_pool_create(&store->pool, arena, bytes, max_bytes) && store->cold != NULL;
}

bool sl_store_create(struct sl_store *store, struct sl_arena *arena,
                     const struct sl_store_config *config)
{
    SL_ASSERT(config->retire != NULL);
    memset(store, 0, sizeof(*store));
    store->config = *config;
    bool ok = sl_hashtable_create(&store->table, arena, config->max_items, config->load_percent);
    if (config->index == NULL)
        ok &= sl_hash_tree_create(&store->tree, arena, config->max_items);
    if (config->has_external_content ||
        (config->hash_content != NULL && config->cold_bytes_mean != 0)) {
        store->content_hashes = sl_arena_alloc(arena, config->max_items, sizeof(uint64_t));
        ok &= store->content_hashes != NULL;
    }
    if (config->cold_bytes_mean != 0)
        ok &= create_cold_storage(store, arena);
    store->retired.table = &store->table;
    store->retired.pool = &store->pool;
    store->retired.kind = config->kind;
    store->retired.retire = config->retire;
    store->retired.retire_host = config->retire_host;
    return ok;
}

void sl_store_finish_clone(struct sl_store *store, const struct sl_store *from)
{
    SL_ASSERT(store->cold == NULL && from->cold == NULL);
    SL_ASSERT(store->config.max_items == from->config.max_items);
    sl_hashtable_finish_clone(&store->table, &from->table);
    store->used_slots = from->used_slots;
    store->totals = from->totals;
}

/* ---- maintenance ---- */

bool sl_store_reclaim(struct sl_store *store, uint32_t max_records)
{
    sl_retired_poll(&store->retired);
    (void)sl_retired_free_records(&store->retired, max_records);
    store->retired.has_work = sl_retired_has_pending(&store->retired);
    return sl_retired_has_reclaimable(&store->retired);
}

/* ---- updating sums ---- */

static void update_totals(struct sl_store *store, uint64_t id, uint64_t hash_change,
                          uint32_t live_change)
{
    store->totals.hash += hash_change;
    __atomic_store_n(&store->totals.live_count, store->totals.live_count + live_change,
                     __ATOMIC_RELAXED);
    sl_hash_tree_add(&store->tree, id, hash_change);
    sl_overflow_add_hash(&store->table.overflow, id, hash_change);
}

/* Update the hash sums and the live count for a state word change. A word of 0 means absent. */
static void account_word_change(struct sl_store *store, uint32_t slot, uint64_t id, uint64_t before,
                                uint64_t after)
{
    const struct sl_kind *kind = store->config.kind;
    bool was_live = sl_kind_is_live(kind, before), is_live = sl_kind_is_live(kind, after);
    const uint64_t content = sl_store_content_hash(store, slot);
    if (store->config.index != NULL) {
        __atomic_store_n(&store->totals.live_count, store->totals.live_count + is_live - was_live,
                         __ATOMIC_RELAXED);
    } else if (was_live && is_live) {
        uint64_t from = sl_kind_version(kind, before), to = sl_kind_version(kind, after);
        if (from != to)
            update_totals(store, id, sl_item_hash_delta(&store->config.cluster, id, from, to), 0);
    } else if (is_live) {
        uint64_t to = sl_kind_version(kind, after);
        update_totals(store, id, sl_item_hash(&store->config.cluster, id, to) + content, 1);
    } else if (was_live) {
        uint64_t from = sl_kind_version(kind, before);
        update_totals(store, id, 0 - sl_item_hash(&store->config.cluster, id, from) - content,
                      UINT32_MAX);
    }
}

/* ---- cold records ---- */

uint32_t sl_store_cold_alloc(struct sl_store *store, size_t bytes)
{
    uint32_t reference = sl_retired_reuse_record(&store->retired, bytes);
    if (reference != 0)
        return reference;
    (void)sl_retired_free_records(&store->retired, 1);
    reference = sl_cold_pool_alloc(&store->pool, bytes);
    if (reference == 0)
        sl_retired_poll(&store->retired);
    /* Free retired records one at a time and retry, because one is usually enough. */
    for (uint32_t i = 0; i < RECLAIM_ON_ALLOC_MAX && reference == 0; i++) {
        if (sl_retired_free_records(&store->retired, 1) == 0)
            break;
        reference = sl_cold_pool_alloc(&store->pool, bytes);
    }
    return reference;
}

/* Caches the hash of the slot's cold record, so that the cost of a comparison does not depend on
 * the size of the values. Returns the difference from the previous hash. */
static uint64_t update_content_hash(struct sl_store *store, uint32_t slot)
{
    const void *cold = sl_store_cold_record(store, slot);
    if (store->content_hashes == NULL || cold == NULL)
        return 0;
    const uint64_t before = store->content_hashes[slot];
    const uint64_t after = store->config.hash_content(&store->config.cluster, cold);
    __atomic_store_n(&store->content_hashes[slot], after, __ATOMIC_RELAXED);
    return after - before;
}

void sl_store_cold_replace(struct sl_store *store, uint32_t slot, uint32_t reference)
{
    uint32_t before = store->cold[slot];
    __atomic_store_n(&store->cold[slot], reference, __ATOMIC_RELEASE);
    sl_retired_add_cold(&store->retired, before);
    const uint64_t change = update_content_hash(store, slot);
    if (change != 0 && sl_kind_is_live(store->config.kind, sl_store_slot_word(store, slot)))
        update_totals(store, sl_store_slot_id(store, slot), change, 0);
}

/* ---- items ---- */

static bool alloc_slot(struct sl_store *store, uint32_t *slot)
{
    if (sl_retired_alloc_slot(&store->retired, slot))
        return true;
    sl_retired_poll(&store->retired);
    if (sl_retired_alloc_slot(&store->retired, slot))
        return true;
    if (store->used_slots == store->config.max_items)
        return false;
    *slot = store->used_slots++;
    return true;
}

int sl_store_reserve(struct sl_store *store, uint64_t id, size_t cold_bytes,
                     struct sl_store_reservation *reservation)
{
    SL_ASSERT(id != 0 && sl_hashtable_word(&store->table, id) == 0);
    if (store->totals.item_count == store->config.max_items)
        return -ENOSPC;
    if (!sl_hashtable_is_valid_id(id))
        return -EINVAL;
    if (!alloc_slot(store, &reservation->slot))
        return -ENOBUFS;
    reservation->cold = store->cold == NULL ? 0 : sl_store_cold_alloc(store, cold_bytes);
    if (store->cold != NULL && reservation->cold == 0) {
        sl_retired_return_slot(&store->retired, reservation->slot);
        return -ENOBUFS;
    }
    return 0;
}

void sl_store_add(struct sl_store *store, const struct sl_store_reservation *reservation,
                  uint64_t id, uint64_t word)
{
    SL_ASSERT(word != 0);
    if (store->cold != NULL)
        __atomic_store_n(&store->cold[reservation->slot], reservation->cold, __ATOMIC_RELEASE);
    (void)update_content_hash(store, reservation->slot);
    sl_hashtable_insert(&store->table, id, word, reservation->slot);
    account_word_change(store, reservation->slot, id, 0, word);
    store->totals.item_count++;
}

static void set_word(struct sl_store *store, uint32_t slot, const struct sl_cell *cell,
                     uint64_t word)
{
    uint64_t id = cell->id, old_word = cell->word;
    sl_hashtable_set_word(&store->table, slot, word);
    account_word_change(store, slot, id, old_word, word);
}

void sl_store_advance_word(struct sl_store *store, uint32_t slot, uint64_t word)
{
    const struct sl_cell *cell = sl_hashtable_cell(&store->table, slot);
    SL_ASSERT(cell != NULL && word > cell->word);
    set_word(store, slot, cell, word);
}

void sl_store_set_local_status(struct sl_store *store, uint32_t slot, uint64_t word)
{
    const struct sl_kind *kind = store->config.kind;
    const struct sl_cell *cell = sl_hashtable_cell(&store->table, slot);
    SL_ASSERT(cell != NULL && word != 0);
    SL_ASSERT(sl_kind_version(kind, word) == sl_kind_version(kind, cell->word));
    set_word(store, slot, cell, word);
}

void sl_store_overwrite(struct sl_store *store, uint32_t slot, uint64_t word, uint64_t content_hash)
{
    const struct sl_cell *cell = sl_hashtable_cell(&store->table, slot);
    SL_ASSERT(cell != NULL && word != 0);
    account_word_change(store, slot, cell->id, cell->word, 0);
    if (store->config.has_external_content)
        __atomic_store_n(&store->content_hashes[slot], content_hash, __ATOMIC_RELAXED);
    sl_hashtable_set_word(&store->table, slot, word);
    account_word_change(store, slot, cell->id, 0, word);
}

void sl_store_erase(struct sl_store *store, uint32_t slot)
{
    const struct sl_cell *cell = sl_hashtable_cell(&store->table, slot);
    SL_ASSERT(cell != NULL);
    account_word_change(store, slot, cell->id, cell->word, 0);
    sl_hashtable_erase(&store->table, slot);
    sl_retired_add_slot(&store->retired, slot);
    if (store->cold != NULL)
        sl_store_cold_replace(store, slot, 0);
    store->totals.item_count--;
}

/* ---- Range iteration (lock-free, any thread) ---- */

void sl_store_range_begin(struct sl_store_range *range, const struct sl_store *store,
                          uint64_t first_id, uint64_t last_id)
{
    range->store = store;
    range->next_id = first_id == 0 ? 1 : first_id; /* skip ID 0, which marks unused cells */
    range->last_id = last_id;
    range->is_done = range->next_id > last_id;
    range->at = range->count = 0;
}

/* Prefetch the batch's cold records, which, unlike its cells, are scattered in memory. */
static void prefetch_batch(const struct sl_store_range *range)
{
    const struct sl_store *store = range->store;
    if (store->cold == NULL)
        return;
    for (uint32_t i = 0; i < range->count; i++)
        __builtin_prefetch(&store->cold[range->batch[i].slot]);
    for (uint32_t i = 0; i < range->count; i++)
        __builtin_prefetch(sl_store_cold_record(store, range->batch[i].slot));
}

bool sl_store_range_read(struct sl_store_range *range)
{
    range->at = range->count = 0;
    if (range->is_done)
        return false;
    range->count = (uint8_t)sl_hashtable_read_range(&range->store->table, range->next_id,
                                                    range->last_id, range->batch);
    range->is_done = range->count == 0;
    if (range->is_done)
        return false;
    uint64_t last_id = range->batch[range->count - 1].id;
    range->is_done = last_id == range->last_id;
    range->next_id = last_id + 1;
    prefetch_batch(range);
    return true;
}

/* ---- reading sums, from any thread ---- */

uint64_t sl_store_item_hash(const struct sl_store *store, uint64_t id, uint64_t word)
{
    uint64_t hash =
        sl_item_hash(&store->config.cluster, id, sl_kind_version(store->config.kind, word));
    if (store->content_hashes != NULL)
        hash += sl_store_content_hash(store, sl_store_find(store, id, NULL));
    return hash;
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
    if (first_id > last_id)
        return 0;
    struct range_sum sum = {store, sl_overflow_sum(&store->table.overflow, first_id, last_id)};
    sl_hashtable_visit(&store->table, first_id, last_id, range_sum_add, &sum);
    return sum.hash;
}

/* Context for computing sums below the deepest cached level in one scan of the bucket. */
struct sub_bucket_sums {
    const struct sl_store *store;
    uint64_t *sums;
    uint32_t depth, mask;
};

static void sub_bucket_sums_add(void *context, uint64_t id, uint64_t word)
{
    struct sub_bucket_sums *ctx = context;
    if (sl_kind_is_live(ctx->store->config.kind, word))
        ctx->sums[sl_bucket_index(ctx->depth, id) & ctx->mask] +=
            sl_store_item_hash(ctx->store, id, word);
}

void sl_store_bucket_sums(const struct sl_store *store, uint32_t depth, uint32_t bucket,
                          uint32_t bits, uint64_t *sums)
{
    uint32_t count = 1u << bits;
    if (sl_store_has_cached_sums(store, depth + bits)) {
        for (uint32_t i = 0; i < count; i++)
            sums[i] = sl_hash_tree_sum(&store->tree, depth + bits, (bucket << bits) + i);
        return;
    }
    for (uint32_t i = 0, part = bucket << bits; i < count; i++, part++)
        sums[i] = sl_overflow_sum(&store->table.overflow, sl_bucket_first_id(depth + bits, part),
                                  sl_bucket_last_id(depth + bits, part));
    struct sub_bucket_sums ctx = {store, sums, depth + bits, count - 1};
    sl_hashtable_visit(&store->table, sl_bucket_first_id(depth, bucket),
                       sl_bucket_last_id(depth, bucket), sub_bucket_sums_add, &ctx);
}
