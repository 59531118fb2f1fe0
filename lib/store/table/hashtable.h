/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A store's hash table, which maps each item ID to its state word and slot (see store.h).
 *
 * The table uses linear probing without wraparound. An ID's home is the cache line numbered
 * (ID * line_count) >> 64, so a range of IDs maps to a run of cells. About 90% of the items are in
 * their home line at 65% load, and 99% at 35% load.
 *
 * Items never move. Erasing an item sets its word to 0 and then marks its cell as vacant, and the
 * cell is reused only after an RCU grace period. A reader that found an ID can therefore load the
 * word and the slot until its critical section ends: they belong to that item, or the word is 0.
 *
 * Churn eventually leaves no unused cell to end a search, so each home line has a `reach`: the
 * number of following lines that may hold its items. The writer raises it before an insertion and
 * lowers it after an erasure. An item that finds no free cell within probe_limit goes to the
 * overflow area (overflow.h), in the cell at cell_count + its slot.
 *
 * Only the store's writer may modify the table. Any RCU reader may call the other functions,
 * except sl_hashtable_cell().
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/host/limits.h"
#include "lib/store/table/occupancy.h"
#include "lib/store/table/overflow.h"

__BEGIN_DECLS

/* Flag in slot_to_cell[]: the slot holds an item. */
#define SL_SLOT_IN_USE 0x80000000u

/*
 * IDs from this value up are reserved. They mark an erased cell and encode the epoch (grace period
 * number) in which it was erased.
 */
#define SL_ID_VACANT (UINT64_MAX - 15)

struct sl_cell {
    uint64_t id;   /* 0 if the cell has never been used */
    uint64_t word; /* state word, or 0 if the cell holds no item */
};

#define SL_LINE_CELLS (SL_CACHE_LINE / sizeof(struct sl_cell))

struct sl_hashtable {
    /* Shared with readers. */
    struct sl_cell *cells;
    uint64_t line_count;  /* number of cache lines that IDs hash to */
    uint32_t probe_limit; /* maximum number of cells that a lookup reads */
    uint32_t cell_count;  /* excluding the overflow area */
    uint32_t *slots;      /* per cell: the item's slot */
    uint8_t *reach; /* for each cache line: how many following lines may hold its displaced items */
    /*
     * Writer only. For each slot, SL_SLOT_IN_USE plus the cell index, or a list link if the slot
     * is free (retired.h).
     */
    uint32_t *slot_to_cell;
    struct sl_overflow overflow;
    struct sl_occupancy occupancy;

    /* Writer only. */
    uint32_t epoch __attribute__((aligned(SL_CACHE_LINE))); /* grace periods started */
    bool in_grace_period; /* the latest grace period has not ended */
};

/* IDs that mark unused and vacant cells cannot be stored. */
static inline bool sl_hashtable_is_valid_id(uint64_t id)
{
    return id != 0 && id < SL_ID_VACANT;
}

/*
 * Returns false during a sizing dry run or if the arena is too small. `load_percent` must be 5 to
 * 95.
 */
bool sl_hashtable_create(struct sl_hashtable *table, struct sl_arena *arena, uint32_t max_items,
                         uint32_t load_percent);

static inline uint64_t sl_hashtable_home_index(const struct sl_hashtable *table, uint64_t id)
{
    return (uint64_t)(((unsigned __int128)id * table->line_count) >> 64) * SL_LINE_CELLS;
}

/* Return the cell of an ID, or NULL if it is not in the table. Safe for RCU readers. */
const struct sl_cell *sl_hashtable_find(const struct sl_hashtable *table, uint64_t id);

/*
 * Slow path of sl_hashtable_word(): return the state word, or 0 if the ID is absent. Safe for RCU
 * readers.
 */
uint64_t sl_hashtable_lookup_slow(const struct sl_hashtable *table, uint64_t id);

/*
 * Search only the cache line that the ID hashes to, selecting among its four cells without
 * branches. Returns false if the caller must do a full lookup. For a reserved ID, a match sets
 * *word to 0, because the cell is a free one that the writer may be filling. Safe for RCU readers.
 */
static inline bool sl_hashtable_lookup_fast(const struct sl_hashtable *table, uint64_t id,
                                            uint64_t *word)
{
    const struct sl_cell *cell = table->cells + sl_hashtable_home_index(table, id);
    uint64_t at = __atomic_load_n(&cell[1].id, __ATOMIC_ACQUIRE) == id;
    at += 2 * (uint64_t)(__atomic_load_n(&cell[2].id, __ATOMIC_ACQUIRE) == id);
    at += 3 * (uint64_t)(__atomic_load_n(&cell[3].id, __ATOMIC_ACQUIRE) == id);
    cell += at;
    if (__builtin_expect(__atomic_load_n(&cell->id, __ATOMIC_ACQUIRE) != id, 0))
        return false;
    uint64_t stored = __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
    *word = sl_hashtable_is_valid_id(id) ? stored : 0;
    return true;
}

static inline uint64_t sl_hashtable_word(const struct sl_hashtable *table, uint64_t id)
{
    uint64_t word;
    return sl_hashtable_lookup_fast(table, id, &word) ? word : sl_hashtable_lookup_slow(table, id);
}

/* Prefetch the cache line that the ID hashes to. Safe for RCU readers. */
static inline void sl_hashtable_prefetch(const struct sl_hashtable *table, uint64_t id)
{
    __builtin_prefetch(table->cells + sl_hashtable_home_index(table, id));
}

/*
 * Prefetch the cache line after the one that the ID hashes to, because linear probing puts most
 * displaced items there. Safe for RCU readers.
 */
static inline void sl_hashtable_prefetch_next_line(const struct sl_hashtable *table, uint64_t id)
{
    __builtin_prefetch(table->cells + sl_hashtable_home_index(table, id) + SL_LINE_CELLS);
}

/* Amount of a server core's L2 cache that is assumed to be available for the table. */
#define SL_HASHTABLE_CACHED_BYTES (1u << 20)

/* Return whether the table is large enough for prefetching to pay off. */
static inline bool sl_hashtable_exceeds_cache(const struct sl_hashtable *table)
{
    return table->cell_count > SL_HASHTABLE_CACHED_BYTES / sizeof(struct sl_cell);
}

/* Return the slot of a cell. Safe for RCU readers. */
static inline uint32_t sl_hashtable_slot(const struct sl_hashtable *table,
                                         const struct sl_cell *cell)
{
    return __atomic_load_n(&table->slots[cell - table->cells], __ATOMIC_RELAXED);
}

/* Return the cell of a slot, or NULL if the slot is free. Writer thread only. */
static inline struct sl_cell *sl_hashtable_cell(const struct sl_hashtable *table, uint32_t slot)
{
    uint32_t entry = table->slot_to_cell[slot];
    return entry & SL_SLOT_IN_USE ? table->cells + (entry & ~SL_SLOT_IN_USE) : NULL;
}

struct sl_hashtable_item {
    uint64_t id, word;
    uint32_t slot;
};

/*
 * Read the first SL_HASHTABLE_READ_MAX items (about one frame's worth) of first_id..last_id in ID
 * order, and return their number. `first_id` must not be 0. Safe for RCU readers.
 */
#define SL_HASHTABLE_READ_MAX 48
uint32_t sl_hashtable_read_range(const struct sl_hashtable *table, uint64_t first_id,
                                 uint64_t last_id, struct sl_hashtable_item *items);

/* Prefetches what sl_hashtable_read_range() reads first. Safe for RCU readers. */
void sl_hashtable_prefetch_range(const struct sl_hashtable *table, uint64_t first_id,
                                 uint64_t last_id);

/*
 * Call `visit` for each item in first_id..last_id, in unspecified order. Items in the overflow area
 * are skipped. Safe for RCU readers.
 */
void sl_hashtable_visit(const struct sl_hashtable *table, uint64_t first_id, uint64_t last_id,
                        void (*visit)(void *context, uint64_t id, uint64_t word), void *context);

/* Finish cloning `from`, which has the same parameters, after the caller has copied its arrays. */
void sl_hashtable_finish_clone(struct sl_hashtable *table, const struct sl_hashtable *from);

/* Inserts a valid ID that is not in the table. Writer thread only. */
void sl_hashtable_insert(struct sl_hashtable *table, uint64_t id, uint64_t word, uint32_t slot);

/* Set the state word of the item in a slot. Writer thread only. */
void sl_hashtable_set_word(struct sl_hashtable *table, uint32_t slot, uint64_t word);

/*
 * Erase the item in a slot. The caller may then overwrite slot_to_cell[slot]. Writer thread only.
 */
void sl_hashtable_erase(struct sl_hashtable *table, uint32_t slot);

/*
 * Begin or end the grace period for the cells erased so far. Periods must not overlap. Writer
 * thread only.
 */
static inline void sl_hashtable_begin_grace_period(struct sl_hashtable *table)
{
    table->epoch++;
    table->in_grace_period = true;
}
static inline void sl_hashtable_end_grace_period(struct sl_hashtable *table)
{
    table->in_grace_period = false;
}

__END_DECLS
