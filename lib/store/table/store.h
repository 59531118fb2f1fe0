/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Generic store for a node's replica of one kind of cluster state.
 *
 * The hot part (hashtable.h) maps an ID to its state word and its slot, a dense index that is
 * stable while the item exists. The cold part (cold_pool.h) holds an immutable record per slot.
 * Freed cells, slots, and records are reclaimed in one batch per RCU grace period (retired.h).
 *
 * An item needs 20 * 100 / load_percent bytes for cells and 4 for its slot; a cold record adds its
 * size plus 12. Another 68 bytes are reserved for overflow, but are touched only if the probe limit
 * is exceeded. After sustained churn, a lookup miss reads 1.7 cache lines at 60% load, and 4.2 at
 * 80%.
 *
 * The engine is the only writer. Readers are lock-free and write no shared memory. Their pointers
 * remain valid until they report a quiescent state (liburcu QSBR in the daemon).
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/grace_period.h"
#include "lib/base/hash.h"
#include "lib/store/table/cold_pool.h"
#include "lib/store/table/hash_tree.h"
#include "lib/store/table/hashtable.h"
#include "lib/store/table/kind.h"
#include "lib/store/table/retired.h"

__BEGIN_DECLS

#define SL_SLOT_NONE UINT32_MAX

#define SL_STORE_COLD_BYTES_MAX 424 /* default for cold_bytes_max */

struct sl_store_config {
    const struct sl_kind *kind;
    struct sl_cluster cluster; /* provides the SipHash key for item hashes */
    uint32_t max_items;        /* number of slots, for live items and tombstones */
    uint32_t load_percent;     /* 5..95: cells = max_items * 100 / load_percent */
    uint32_t cold_bytes_mean;  /* pool space per item; 0 disables cold records */
    uint32_t cold_bytes_max;   /* maximum cold record size; 0 selects the default */
    /*
     * Extra pool space for replaced records that await an RCU grace period. If 0, there is space
     * for SL_STEP_RECORDS_MAX records of the maximum size.
     */
    uint32_t cold_bytes_spare;
    sl_retire_fn retire;
    void *retire_host;
    /** Hash the fields of a cold record that are the same on every node. May be NULL. */
    uint64_t (*hash_content)(const struct sl_cluster *cluster, const void *cold);
    /* The caller supplies content hashes with sl_store_overwrite(). */
    bool has_external_content;
    /*
     * A smaller store that anti-entropy compares in place of this one, or NULL. If it is set, this
     * store keeps no hash sums.
     */
    const struct sl_store *index;
};

/* Written by the store's writer; other threads may load live_count, relaxed. */
struct sl_store_totals {
    uint64_t hash; /* sum of item hashes of live items */
    uint32_t live_count;
    uint32_t item_count; /* slots in use */
};

struct sl_store {
    struct sl_hashtable table; /* must be first, because sl_view_word() relies on it */

    /*
     * Shared with readers. `cold` maps each slot to its record's reference, or to 0. It is NULL if
     * the store has no cold records.
     */
    uint32_t *cold __attribute__((aligned(SL_CACHE_LINE)));
    uint64_t *content_hashes; /* one hash per slot; NULL without cold records or hash_content */
    struct sl_cold_pool pool;
    struct sl_hash_tree tree;
    struct sl_store_config config; /* constant after sl_store_create() */

    /* Writer only, except that any thread may load totals.live_count. */
    struct sl_store_totals totals __attribute__((aligned(SL_CACHE_LINE)));
    uint32_t used_slots; /* high-water mark of slot allocation */
    struct sl_retired retired;
};

/* ---- Setup ---- */

/*
 * Allocate the store's arrays. Returns false during a sizing dry run or if the arena is too small.
 * The store must not be moved afterward.
 */
bool sl_store_create(struct sl_store *store, struct sl_arena *arena,
                     const struct sl_store_config *config);

/*
 * Finish cloning `from` into a new store, after the caller has copied its arrays. Both must have
 * the same configuration and no cold records, and `from` must never have erased an item.
 */
void sl_store_finish_clone(struct sl_store *store, const struct sl_store *from);

/* ---- readers: any thread inside a read-side critical section ---- */

/* Return the store whose hash sums describe this one. */
static inline const struct sl_store *sl_store_compared(const struct sl_store *store)
{
    return store->config.index != NULL ? store->config.index : store;
}

/*
 * Prefetch the hash table entry for an ID. In a pipelined lookup, follow this with
 * sl_store_prefetch_slot() and then sl_store_prefetch_cold().
 */
static inline void sl_store_prefetch_item(const struct sl_store *store, uint64_t id)
{
    const struct sl_hashtable *table = &store->table;
    const struct sl_cell *home = table->cells + sl_hashtable_home_index(table, id);
    __builtin_prefetch(home);
    __builtin_prefetch(&table->slots[home - table->cells]);
}

static inline void sl_store_prefetch_slot(const struct sl_store *store, uint32_t slot)
{
    __builtin_prefetch(&store->table.slot_to_cell[slot]);
    if (store->cold != NULL)
        __builtin_prefetch(&store->cold[slot]);
    if (store->content_hashes != NULL)
        __builtin_prefetch(&store->content_hashes[slot]);
}

/* Return a slot's cold record, or NULL if it has none. */
static inline const void *sl_store_cold_record(const struct sl_store *store, uint32_t slot)
{
    if (store->cold == NULL || slot >= store->config.max_items)
        return NULL;
    uint32_t reference = __atomic_load_n(&store->cold[slot], __ATOMIC_ACQUIRE);
    return reference == 0 ? NULL : sl_cold_pool_ptr(&store->pool, reference);
}

/**
 * Return the content hash of the item in a slot, or 0 if the store has no cold records or no
 * hash_content callback.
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

/*
 * Prefetch a slot's cold record. A typical record is shorter than a cache line, but may straddle
 * two.
 */
static inline void sl_store_prefetch_cold(const struct sl_store *store, uint32_t slot)
{
    const uint8_t *cold = (const uint8_t *)sl_store_cold_record(store, slot);
    if (cold == NULL)
        return;
    __builtin_prefetch(cold);
    __builtin_prefetch(cold + SL_CACHE_LINE - SL_COLD_UNIT_BYTES);
}

/* Return an item's slot, or SL_SLOT_NONE. If `word` is not NULL, also return the state word. */
static inline uint32_t sl_store_find(const struct sl_store *store, uint64_t id, uint64_t *word)
{
    const struct sl_cell *cell = sl_hashtable_find(&store->table, id);
    uint64_t stored = cell == NULL ? 0 : __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
    if (word != NULL)
        *word = stored;
    return stored == 0 ? SL_SLOT_NONE : sl_hashtable_slot(&store->table, cell);
}

/*
 * Iterator over an ID range in ascending order. Items that are added or erased concurrently may be
 * missed. It is valid only within one read-side critical section; to resume, start a new one after
 * the last ID. The fields are private.
 */
struct sl_store_range {
    const struct sl_store *store;
    uint64_t next_id, last_id; /* remaining range */
    bool is_done;
    uint8_t at, count; /* position in the batch, and its length */
    struct sl_hashtable_item batch[SL_HASHTABLE_READ_MAX];
};

void sl_store_range_begin(struct sl_store_range *range, const struct sl_store *store,
                          uint64_t first_id, uint64_t last_id);

/* Fetch the next batch of items. Returns false at the end of the range. */
bool sl_store_range_read(struct sl_store_range *range);

static inline bool sl_store_range_next(struct sl_store_range *range, struct sl_item *out)
{
    do {
        while (range->at < range->count) {
            const struct sl_hashtable_item *item = &range->batch[range->at++];
            out->id = item->id;
            out->word = item->word;
            out->slot = item->slot;
            out->cold = sl_store_cold_record(range->store, item->slot);
            bool is_erased = out->cold == NULL && range->store->cold != NULL;
            if (!is_erased)
                return true;
        }
    } while (sl_store_range_read(range));
    return false;
}

/*
 * Get the hash sums of the live items in each of a bucket's 2^bits sub-buckets. Levels deeper than
 * the hash tree require a scan of the bucket. Requires bits <= 8 and depth + bits <= 32.
 */
void sl_store_bucket_sums(const struct sl_store *store, uint32_t depth, uint32_t bucket,
                          uint32_t bits, uint64_t *sums);
static inline bool sl_store_has_cached_sums(const struct sl_store *store, uint32_t depth)
{
    return depth <= store->tree.depth;
}

/* Return a live item's contribution to the hash sums, including its stored content hash. */
uint64_t sl_store_item_hash(const struct sl_store *store, uint64_t id, uint64_t word);

/* Sum of item hashes of live items in first_id..last_id; reads every cell of the range. */
uint64_t sl_store_range_hash(const struct sl_store *store, uint64_t first_id, uint64_t last_id);

/* ---- the writer: the engine's thread only ---- */

/* The slot and the cold record reserved for a new item. */
struct sl_store_reservation {
    uint32_t slot;
    uint32_t cold; /* pool reference, or 0 if the store has no cold records */
};

/*
 * Reserve a slot and a cold record for an ID that is not in the store. The caller then writes the
 * record and calls sl_store_add(). Returns 0 or:
 * - -ENOSPC: The store already has max_items items.
 * - -ENOBUFS: No slot or record is free. Reclamation or erasing items may free one.
 * - -EINVAL: The ID is reserved.
 */
int sl_store_reserve(struct sl_store *store, uint64_t id, size_t cold_bytes,
                     struct sl_store_reservation *reservation);
void sl_store_add(struct sl_store *store, const struct sl_store_reservation *reservation,
                  uint64_t id, uint64_t word);

/* Set an item's state word, which must be greater than the current one. */
void sl_store_advance_word(struct sl_store *store, uint32_t slot, uint64_t word);

/*
 * Change an item's status on this node only. The status may decrease; the version must not change.
 */
void sl_store_set_local_status(struct sl_store *store, uint32_t slot, uint64_t word);

/* Give an item any nonzero state word and, with has_external_content, a content hash. */
void sl_store_overwrite(struct sl_store *store, uint32_t slot, uint64_t word,
                        uint64_t content_hash);

/*
 * Allocate a cold record, or return 0 if there is no space. The caller fills it in and publishes it
 * with sl_store_cold_replace(), which retires the item's previous record.
 */
uint32_t sl_store_cold_alloc(struct sl_store *store, size_t bytes);
void sl_store_cold_replace(struct sl_store *store, uint32_t slot, uint32_t reference);

/* Erase an item. Its slot and cell become reusable after a grace period. */
void sl_store_erase(struct sl_store *store, uint32_t slot);

/* Return whether `slot` (below max_items) holds this ID and, if so, set *word to its state word. */
static inline bool sl_store_slot_has_id(const struct sl_store *store, uint32_t slot, uint64_t id,
                                        uint64_t *word)
{
    const struct sl_cell *cell = sl_hashtable_cell(&store->table, slot);
    if (cell == NULL || cell->id != id)
        return false;
    *word = cell->word;
    return *word != 0;
}

/* Like sl_store_find(). `slot_hint` is the result of an earlier lookup, or SL_SLOT_NONE. */
static inline uint32_t sl_store_find_near(const struct sl_store *store, uint64_t id,
                                          uint32_t slot_hint, uint64_t *word)
{
    if (slot_hint != SL_SLOT_NONE && sl_store_slot_has_id(store, slot_hint, id, word))
        return slot_hint;
    return sl_store_find(store, id, word);
}

/* Return the state word or the ID in a slot (below max_items), or 0 if the slot is free. */
static inline uint64_t sl_store_slot_word(const struct sl_store *store, uint32_t slot)
{
    const struct sl_cell *cell = sl_hashtable_cell(&store->table, slot);
    return cell == NULL ? 0 : __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
}
static inline uint64_t sl_store_slot_id(const struct sl_store *store, uint32_t slot)
{
    const struct sl_cell *cell = sl_hashtable_cell(&store->table, slot);
    return cell == NULL ? 0 : __atomic_load_n(&cell->id, __ATOMIC_ACQUIRE);
}

/*
 * Advance RCU reclamation, freeing at most `max_records` cold records. Returns true if more can be
 * freed immediately.
 */
bool sl_store_reclaim(struct sl_store *store, uint32_t max_records);

__END_DECLS
