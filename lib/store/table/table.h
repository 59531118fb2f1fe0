/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The hot half of a store: the word and the slot of each id. See store.h for the whole.
 *
 * Open addressing, linear, without wrapping. Home is the first cell of the cache line that the high
 * half of id * lines names: nine in ten items lie in that one line when the table is 65 % full, all
 * but one in a hundred at 35 %. SL_CELL_PROBE_MAX spare cells stand behind the last home and the
 * very last cell stays empty, so a lookup needs no bounds check. A cell's id is written once per
 * table life, after its word and slot, so a reader that sees the id sees these as well.
 *
 * Compaction: two equal tables lie side by side. Every write goes to `now`. The writer copies items
 * from `old` and leaves the originals there, so a reader that searches `now`, then `old`, misses no
 * item.
 *
 * Recycling, in a table without a second one: forgetting writes word 0, then an id that no item
 * has. A grace period that begins later must end before the cell serves another item. So a reader
 * that found an id in a cell may load word and slot until its critical section ends: they are this
 * item's, or the word is 0. A reader that comes later does not find the id. With time no cell is
 * empty, so each home line has a `reach`: the number of lines behind it in which its items may lie.
 * The writer raises it before it puts an item there, and lowers it after it erased the last one.
 * An item that finds no cell within the greatest reach overflows (overflow.h). Its cell then lies
 * behind the table, at cell_count + its slot.
 *
 * Threads: one writer; any number of readers of the functions marked "reader".
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/limits.h"
#include "lib/store/table/occupancy.h"
#include "lib/store/table/overflow.h"

__BEGIN_DECLS

#define SL_CELL_NONE UINT32_MAX
#define SL_PLACE_IN_USE                                                      \
    0x80000000u /* set in place[slot] while the slot belongs to a known item \
                 */

/* Ids from here on belong to no item. They mark a cell to be recycled, with the turn (number of the
 * grace period) in which it was forgotten. */
#define SL_ID_VACANT (UINT64_MAX - 15)

struct sl_cell {
    uint64_t id;   /* 0 = never used in this table life */
    uint64_t word; /* 0 = forgotten */
};

#define SL_LINE_CELLS (SL_CACHE_LINE / sizeof(struct sl_cell))

enum sl_table_phase {
    SL_TABLE_SETTLED,  /* one table in use, the other (if there is one) empty */
    SL_TABLE_COPYING,  /* both in use */
    SL_TABLE_RETIRED,  /* the old one waits for its grace period */
    SL_TABLE_CLEARING, /* the old one is wiped for its next life */
};

/* What happens to forgotten items' cells. */
enum sl_table_renewal {
    SL_TABLE_KEEPS,    /* tombstones stay for good */
    SL_TABLE_COMPACTS, /* the other items are copied into a second table */
    SL_TABLE_RECYCLES, /* other items use them */
};

struct sl_table {
    /* read by all; now and old are stored by the writer when a compaction starts and ends */
    struct sl_cell *now;
    struct sl_cell *old;   /* NULL unless copying */
    uint64_t line_count;   /* home lines */
    uint32_t probe_limit;  /* cells a lookup reads at most, per table */
    uint32_t cell_count;   /* cells of one table, whole lines */
    struct sl_cell *cells; /* both tables */
    uint32_t *slots;       /* slot of each cell */
    uint32_t *place; /* writer only, per slot: SL_PLACE_IN_USE | index into cells; of a free slot:
                        the link of a list (retired.h) */
    uint8_t *reach;  /* per home line; NULL: the table does not recycle */
    struct sl_occupancy occupancy[2]; /* per table: blocks with known items */
    struct sl_overflow overflow;      /* empty, unless the table recycles */

    /* used by the writer only */
    uint32_t tombstones __attribute__((aligned(SL_CACHE_LINE))); /* counted in the table `now` */
    uint32_t cursor; /* next cell of the old table to copy or to clear */
    enum sl_table_phase phase;
    uint64_t worked; /* cells copied and wiped so far */
    bool compacting; /* has a second table */
    bool is_turning; /* cells forgotten in the turn before this one wait for a grace period */
    uint32_t turn;   /* counts grace periods */
};

/* Returns false if the arena is dry or too small. Asserts 5 <= load_percent <= 95. */
bool sl_table_create(struct sl_table *table, struct sl_arena *arena, uint32_t max_items,
                     uint32_t load_percent, enum sl_table_renewal renewal);

static inline uint64_t sl_table_home(const struct sl_table *table, uint64_t id)
{
    return (uint64_t)(((unsigned __int128)id * table->line_count) >> 64) * SL_LINE_CELLS;
}

/* Reader. The cell of id in either table, NULL if it has none. */
const struct sl_cell *sl_table_find(const struct sl_table *table, uint64_t id);

/* Reader. The word of id by sl_table_find(). */
uint64_t sl_table_word_found(const struct sl_table *table, uint64_t id);

/* Reader. Searches only the home line, where most items lie. It selects one of the four cells
   without a branch, which would be mispredicted. false: not in this line, maybe in a later one. (Id
   0 matches an empty cell, which the writer may just be filling.) */
static inline bool sl_table_word_at_home(const struct sl_table *table, uint64_t id, uint64_t *word)
{
    const struct sl_cell *cell =
        __atomic_load_n(&table->now, __ATOMIC_ACQUIRE) + sl_table_home(table, id);
    uint64_t at = __atomic_load_n(&cell[1].id, __ATOMIC_ACQUIRE) == id;
    at += 2 * (uint64_t)(__atomic_load_n(&cell[2].id, __ATOMIC_ACQUIRE) == id);
    at += 3 * (uint64_t)(__atomic_load_n(&cell[3].id, __ATOMIC_ACQUIRE) == id);
    cell += at;
    if (__builtin_expect(__atomic_load_n(&cell->id, __ATOMIC_ACQUIRE) != id, 0))
        return false;
    uint64_t held = __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
    *word = id == 0 ? 0 : held;
    return true;
}

static inline uint64_t sl_table_word(const struct sl_table *table, uint64_t id)
{
    uint64_t word;
    return sl_table_word_at_home(table, id, &word) ? word : sl_table_word_found(table, id);
}

/* Reader. */
static inline void sl_table_prefetch(const struct sl_table *table, uint64_t id)
{
    __builtin_prefetch(__atomic_load_n(&table->now, __ATOMIC_RELAXED) + sl_table_home(table, id));
}

/* Reader. Prefetches the line after home, where most of the other items lie. Harmless past the
   last line. */
static inline void sl_table_prefetch_behind(const struct sl_table *table, uint64_t id)
{
    __builtin_prefetch(__atomic_load_n(&table->now, __ATOMIC_RELAXED) + sl_table_home(table, id) +
                       SL_LINE_CELLS);
}

/* Share of a server core's L2 cache that packets leave free. */
#define SL_TABLE_CACHED_BYTES (1u << 20)

/* The cells exceed a core's own caches, so prefetching saves more time than it takes. */
static inline bool sl_table_is_far(const struct sl_table *table)
{
    return table->cell_count > SL_TABLE_CACHED_BYTES / sizeof(struct sl_cell);
}

/* Reader. The slot of the cell. */
static inline uint32_t sl_table_slot(const struct sl_table *table, const struct sl_cell *cell)
{
    return __atomic_load_n(&table->slots[cell - table->cells], __ATOMIC_RELAXED);
}

/* Writer. The cell of a slot; NULL if the slot is free. */
static inline struct sl_cell *sl_table_cell(const struct sl_table *table, uint32_t slot)
{
    uint32_t place = table->place[slot];
    return place & SL_PLACE_IN_USE ? table->cells + (place & ~SL_PLACE_IN_USE) : NULL;
}

struct sl_table_item {
    uint64_t id, word;
    uint32_t slot;
};

/* Reader. Reads the next known items of first_id..last_id (first_id is not 0), in the order of ids,
 * into an array of SL_TABLE_READ_MOST items, about what a frame holds. Returns how many; 0: there
 * are no more. */
#define SL_TABLE_READ_MOST 48
uint32_t sl_table_read(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                       struct sl_table_item *items);

/* Reader. Prefetches what sl_table_read() reads first. */
void sl_table_prefetch_range(const struct sl_table *table, uint64_t first_id, uint64_t last_id);

/* Reader. Calls visit for each known item in first_id..last_id once, in no order. It leaves out
 * those that have overflowed. */
void sl_table_visit(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                    void (*visit)(void *context, uint64_t id, uint64_t word), void *context);

/* Set-up. Takes over the state of `from`, a table with the same parameters, after the arrays were
 * copied. */
void sl_table_adopt(struct sl_table *table, const struct sl_table *from);

/* Writer. The cell for an unknown id; if the cells near its home are taken, cell_count in a table
 * that recycles, else SL_CELL_NONE. Writes nothing. */
uint32_t sl_table_claim(const struct sl_table *table, uint64_t id);

/* Writer. Fills the claimed cell and the slot's place. */
void sl_table_put(struct sl_table *table, uint32_t cell, uint64_t id, uint64_t word, uint32_t slot);

/* Writer. Sets the word of a slot in use, moving the item to the new table if it is still in the
 * old one. */
void sl_table_set(struct sl_table *table, uint32_t slot, uint64_t word);

/* Writer. Leaves a tombstone. The caller may use the slot's place again. */
void sl_table_erase(struct sl_table *table, uint32_t slot);

/* Writer. Compacts: starts a copy, copies or clears, at most max_cells. Returns true if more is due
   at once. Once the phase is SL_TABLE_RETIRED the caller waits for a grace period, then calls
   sl_table_reclaim(). */
bool sl_table_work(struct sl_table *table, uint32_t max_cells);

/* Writer. No reader holds the old table any more. */
void sl_table_reclaim(struct sl_table *table);

/* Writer. Begin and end a grace period for the cells forgotten so far. One at a time. */
static inline void sl_table_turn_begin(struct sl_table *table)
{
    table->turn++;
    table->is_turning = true;
}
static inline void sl_table_turn_end(struct sl_table *table)
{
    table->is_turning = false;
}

__END_DECLS
