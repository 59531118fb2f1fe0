/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The store that every kind of state uses: what one node holds of the cluster's items.
 *
 * The hot part (table.h) maps an ID to its state word and its slot, a dense index that is stable
 * while the item is known. The cold part (cold_pool.h) holds an immutable record per slot. Freed
 * cells, slots and records are reclaimed in one batch per grace period (retired.h).
 *
 * An item needs 20 * 100 / load_percent bytes for cells and 4 for its slot; a cold record adds its
 * size plus 12. Another 68 bytes are reserved for overflow, but are touched only if IDs collide.
 * After sustained churn, a lookup of an unknown ID reads 1.7 lines at 60% load, and 4.2 at 80%.
 *
 * Threads: one writer (the engine). Any number of readers, lock-free, writing nothing shared. A
 * reader holds what it read only until it next reports a quiescent state (liburcu QSBR in the
 * daemon).
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/grace_period.h"
#include "lib/base/hash.h"
#include "lib/store/table/cold_pool.h"
#include "lib/store/table/hash_tree.h"
#include "lib/store/table/kind.h"
#include "lib/store/table/retired.h"
#include "lib/store/table/table.h"

__BEGIN_DECLS

#define SL_SLOT_NONE UINT32_MAX

#define SL_STORE_COLD_BYTES_MOST 424 /* the default of cold_bytes_most */

struct sl_store_config {
    const struct sl_kind *kind;
    struct sl_cluster cluster; /* keys the item hashes */
    uint32_t max_items;        /* slots; live and gone items together */
    uint32_t load_percent;     /* 5..95: cells = max_items * 100 / load_percent */
    uint32_t cold_bytes_mean;  /* room for cold records, per item; 0: the store keeps none */
    uint32_t cold_bytes_most;  /* the longest cold record; 0: SL_STORE_COLD_BYTES_MOST */
    uint32_t cold_bytes_spare; /* room for replaced records that readers may still hold; 0: enough
                                  for one step */
    sl_retire_fn retire;
    void *retire_host;
    /** Hash the fields of a cold record that are the same on every node. May be NULL. */
    uint64_t (*hash_content)(const struct sl_cluster *cluster, const void *cold);
};

/* Written by the store's writer; other threads may load live_count, relaxed. */
struct sl_store_totals {
    uint64_t hash; /* sum of item hashes of live items */
    uint32_t live_count;
    uint32_t item_count; /* slots in use */
};

struct sl_store {
    struct sl_table table; /* first: a look-up goes straight to it */

    /* Read by all, written by the engine as items come and change. cold: of each slot the reference
       to its record, 0 = none; NULL: the store keeps none. */
    uint32_t *cold __attribute__((aligned(SL_CACHE_LINE)));
    uint64_t *content_hashes; /* by slot; NULL without cold records or hash_content */
    struct sl_cold_pool pool;
    struct sl_hash_tree tree;
    struct sl_store_config config; /* constant */

    /* used by the engine only */
    struct sl_store_totals totals __attribute__((aligned(SL_CACHE_LINE)));
    uint32_t used_slots; /* slots from here on were never in use */
    struct sl_retired retired;
};

/* ---- set-up ---- */

/* Takes the store's arrays from the arena. Returns false if that is dry or too small. The store
   stays where it is from then on. */
bool sl_store_create(struct sl_store *store, struct sl_arena *arena,
                     const struct sl_store_config *config);

/* Makes a fresh store hold the items of `from`, which has the same configuration, keeps no cold
   records and never forgot an item. Its arrays must be copies of the other's. */
void sl_store_adopt(struct sl_store *store, const struct sl_store *from);

/* ---- readers: any thread inside a read-side critical section ---- */

/* Prefetch for sl_store_find(), then for the slot that it returned, then for that slot's cold
   record. */
static inline void sl_store_prefetch_item(const struct sl_store *store, uint64_t id)
{
    const struct sl_table *table = &store->table;
    const struct sl_cell *home = table->cells + sl_table_home(table, id);
    __builtin_prefetch(home);
    __builtin_prefetch(&table->slots[home - table->cells]);
}

static inline void sl_store_prefetch_slot(const struct sl_store *store, uint32_t slot)
{
    __builtin_prefetch(&store->table.place[slot]);
    if (store->cold != NULL)
        __builtin_prefetch(&store->cold[slot]);
    if (store->content_hashes != NULL)
        __builtin_prefetch(&store->content_hashes[slot]);
}

/* The cold record of a slot; NULL if it has none. */
static inline const void *sl_store_cold(const struct sl_store *store, uint32_t slot)
{
    if (store->cold == NULL || slot >= store->config.max_items)
        return NULL;
    uint32_t reference = __atomic_load_n(&store->cold[slot], __ATOMIC_ACQUIRE);
    return reference == 0 ? NULL : sl_cold_at(&store->pool, reference);
}

/**
 * Get the content hash of the item in a slot.
 *
 * Returns 0 if the store has no cold records of its own. Simulated nodes that share their records
 * cannot disagree about contents.
 */
static inline uint64_t sl_store_content_hash(const struct sl_store *store, uint32_t slot)
{
    if (store->content_hashes == NULL || slot >= store->config.max_items)
        return 0;
    return __atomic_load_n(&store->content_hashes[slot], __ATOMIC_RELAXED);
}

/**
 * Break the tie between a received record and the stored record of the same version.
 *
 * @return
 *   Positive if the received content wins, negative if it loses, or 0 if there is no conflict.
 */
static inline int sl_store_compare_content(const struct sl_store *store, uint32_t slot,
                                           uint64_t received_hash)
{
    const uint64_t stored_hash = sl_store_content_hash(store, slot);
    if (store->content_hashes == NULL || received_hash == stored_hash)
        return 0;
    return received_hash > stored_hash ? 1 : -1;
}

/* Usual records are shorter than a cache line, but begin anywhere in one. */
static inline void sl_store_prefetch_cold(const struct sl_store *store, uint32_t slot)
{
    const uint8_t *cold = (const uint8_t *)sl_store_cold(store, slot);
    if (cold == NULL)
        return;
    __builtin_prefetch(cold);
    __builtin_prefetch(cold + SL_CACHE_LINE - SL_COLD_UNIT_BYTES);
}

/* Finds a known item (word != 0). Returns its slot, or SL_SLOT_NONE; *word may be NULL. */
static inline uint32_t sl_store_find(const struct sl_store *store, uint64_t id, uint64_t *word)
{
    const struct sl_cell *cell = sl_table_find(&store->table, id);
    uint64_t held = cell == NULL ? 0 : __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
    if (word != NULL)
        *word = held;
    return held == 0 ? SL_SLOT_NONE : sl_table_slot(&store->table, cell);
}

/* An iterator over a range of ids, in the order of ids: each known item once, unless it is added or
   forgotten meanwhile. It ends with the read-side critical section; another may begin behind any
   id. Fields are private. */
struct sl_store_range {
    const struct sl_store *store;
    uint64_t next_id, last_id; /* the ids that are not read yet */
    bool is_read;
    uint8_t at, count; /* position in the batch, and its length */
    struct sl_table_item batch[SL_TABLE_READ_MOST];
};

void sl_store_range_begin(struct sl_store_range *range, const struct sl_store *store,
                          uint64_t first_id, uint64_t last_id);

/* Reads the next batch of a range. false: the range is over. */
bool sl_store_range_read(struct sl_store_range *range);

static inline bool sl_store_range_next(struct sl_store_range *range, struct sl_item *out)
{
    do {
        while (range->at < range->count) {
            const struct sl_table_item *item = &range->batch[range->at++];
            out->id = item->id;
            out->word = item->word;
            out->slot = item->slot;
            out->cold = sl_store_cold(range->store, item->slot);
            bool is_forgotten = out->cold == NULL && range->store->cold != NULL;
            if (!is_forgotten)
                return true;
        }
    } while (sl_store_range_read(range));
    return false;
}

/* Sums of item hashes of live items over the 2^bits equal parts of a bucket (hash_tree.h): as
   stored, or, if depth + bits is more than what is stored, by reading the cells of the bucket.
   bits <= 8, depth + bits <= 32. */
void sl_store_sums(const struct sl_store *store, uint32_t depth, uint32_t bucket, uint32_t bits,
                   uint64_t *sums);
static inline bool sl_store_keeps_sums(const struct sl_store *store, uint32_t depth)
{
    return depth <= store->tree.depth;
}

/* What a live item with this id and word, and with its stored contents, adds to the sums. */
uint64_t sl_store_item_hash(const struct sl_store *store, uint64_t id, uint64_t word);

/* Sum of item hashes of live items in first_id..last_id; reads every cell of the range. */
uint64_t sl_store_range_hash(const struct sl_store *store, uint64_t first_id, uint64_t last_id);

/* ---- the writer: the engine's thread only ---- */

/* The places that a new item will take. */
struct sl_store_place {
    uint32_t slot;
    uint32_t cold; /* reference; 0 = none */
};

/* Finds places for an item not yet known (or forgotten), whose cold record takes cold_bytes.
 * Returns 0; -ENOSPC past max_items, -ENOBUFS if no slot or cold record is free (until a grace
 * period ends and maintenance follows, or items are forgotten), -EINVAL if the ID is reserved.
 * The caller writes
 * the record, then calls sl_store_add(). */
int sl_store_reserve(struct sl_store *store, uint64_t id, size_t cold_bytes,
                     struct sl_store_place *place);
void sl_store_add(struct sl_store *store, const struct sl_store_place *place, uint64_t id,
                  uint64_t word);

/* Sets a known item's word; it must be greater than the one held. */
void sl_store_raise(struct sl_store *store, uint32_t slot, uint64_t word);

/* Gives a known item's word another status, which may be lower and is local to this node. The
 * word's version must be the one held. */
void sl_store_mark(struct sl_store *store, uint32_t slot, uint64_t word);

/* Takes an unpublished cold record; 0: no room. The caller writes it, then gives it to a known
 * item, whose old record is retired. */
uint32_t sl_store_cold_take(struct sl_store *store, size_t bytes);
void sl_store_cold_put(struct sl_store *store, uint32_t slot, uint32_t reference);

/* Forgets an item. Its slot and its cell are free again after a grace period. */
void sl_store_forget(struct sl_store *store, uint32_t slot);

/* Does this slot (below max_items) belong to this item? If so, *word is set to its word. */
static inline bool sl_store_slot_is_of(const struct sl_store *store, uint32_t slot, uint64_t id,
                                       uint64_t *word)
{
    const struct sl_cell *cell = sl_table_cell(&store->table, slot);
    if (cell == NULL || cell->id != id)
        return false;
    *word = cell->word;
    return *word != 0;
}

/* The word or id of a slot below max_items; 0 if it is not in use. */
static inline uint64_t sl_store_slot_word(const struct sl_store *store, uint32_t slot)
{
    const struct sl_cell *cell = sl_table_cell(&store->table, slot);
    return cell == NULL ? 0 : __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
}
static inline uint64_t sl_store_slot_id(const struct sl_store *store, uint32_t slot)
{
    const struct sl_cell *cell = sl_table_cell(&store->table, slot);
    return cell == NULL ? 0 : __atomic_load_n(&cell->id, __ATOMIC_ACQUIRE);
}

/* Maintenance between inputs: starts grace periods and notices their end, returns at most
   max_records cold records to the pool. Returns true if more is due at once. */
bool sl_store_maintain(struct sl_store *store, uint32_t max_records);

__END_DECLS
