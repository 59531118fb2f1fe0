/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/table_private.h"

#include <string.h>

#include "lib/base/assert.h"

_Static_assert(SL_LINE_CELLS == 4, "sl_table_word() looks at four");

/* Tombstones above this share of the cells start a compaction. */
#define TOMBSTONE_SHARE   8
#define TOMBSTONE_PERCENT 13

/* In linear probing the chance of a displacement past k falls as exp(-k * (1 - load)^2 / 2) or
   faster. At this bound the exponent is 32. New items use only half of the bound; the other half
   is for moves during a compaction. */
static uint32_t probe_limit(uint32_t load_percent)
{
    uint32_t full = load_percent + TOMBSTONE_PERCENT;
    uint32_t free_percent = full < 95 ? 100 - full : 5;
    return SL_CELL_PROBE_MAX * 10000 / (free_percent * free_percent);
}

/* The probe limit without tombstones. A line's reach is at most 255 lines. */
static uint32_t probe_limit_recycled(uint32_t load_percent)
{
    uint32_t free_percent = 100 - load_percent;
    uint32_t lines = SL_CELL_PROBE_MAX / SL_LINE_CELLS * 10000 / (free_percent * free_percent) + 1;
    return (lines < 256 ? lines : 256) * (uint32_t)SL_LINE_CELLS;
}

bool sl_table_create(struct sl_table *table, struct sl_arena *arena, uint32_t max_items,
                     uint32_t load_percent, enum sl_table_renewal renewal)
{
    bool compacting = renewal == SL_TABLE_COMPACTS, recycling = renewal == SL_TABLE_RECYCLES;
    SL_ASSERT(load_percent >= SL_LOAD_PERCENT_MIN && load_percent <= 95);
    SL_ASSERT(max_items >= 1 && max_items <= SL_MEMBERS_MAX);
    memset(table, 0, sizeof(*table));
    uint64_t homes = ((uint64_t)max_items * 100 + load_percent - 1) / load_percent;
    table->line_count = (homes + SL_LINE_CELLS - 1) / SL_LINE_CELLS;
    table->probe_limit = recycling ? probe_limit_recycled(load_percent) : probe_limit(load_percent);
    uint32_t spare = recycling ? table->probe_limit : SL_CELL_PROBE_MAX;
    table->cell_count = (uint32_t)(table->line_count * SL_LINE_CELLS) + spare;
    table->compacting = compacting;

    size_t cells = (size_t)table->cell_count * (compacting ? 2 : 1);
    table->cells = sl_arena_take(arena, cells, sizeof(*table->cells));
    table->slots = sl_arena_take(arena, cells, sizeof(*table->slots));
    table->place = sl_arena_take(arena, max_items, sizeof(*table->place));
    table->now = table->cells;
    bool whole = table->cells != NULL && table->slots != NULL && table->place != NULL;
    if (recycling) {
        table->reach = sl_arena_take(arena, table->line_count, sizeof(*table->reach));
        whole &= table->reach != NULL;
    }
    for (uint32_t t = 0; t < (compacting ? 2 : 1); t++)
        whole &= sl_occupancy_create(&table->occupancy[t], arena, table->cell_count);
    return whole;
}

void sl_table_adopt(struct sl_table *table, const struct sl_table *from)
{
    SL_ASSERT(table->cell_count == from->cell_count && from->now == from->cells);
    SL_ASSERT(from->phase == SL_TABLE_SETTLED && table->phase == SL_TABLE_SETTLED);
    table->tombstones = from->tombstones;
}

/* Loads `now` before `old`, so that a reader of the new table also sees the old one, or a finished
   copy. Loads both before the search, because a copy that ends meanwhile clears `old`. */
const struct sl_cell *sl_table_find(const struct sl_table *table, uint64_t id)
{
    const struct sl_cell *now = __atomic_load_n(&table->now, __ATOMIC_ACQUIRE);
    const struct sl_cell *old = __atomic_load_n(&table->old, __ATOMIC_ACQUIRE);
    const struct sl_cell *cell = sl_table_seek(table, now, id);
    return cell == NULL && old != NULL ? sl_table_seek(table, old, id) : cell;
}

uint64_t sl_table_word_found(const struct sl_table *table, uint64_t id)
{
    const struct sl_cell *cell = sl_table_find(table, id);
    return cell == NULL ? 0 : sl_cell_word(cell);
}

static uint32_t claim(const struct sl_table *table, uint64_t id, uint32_t limit)
{
    const struct sl_cell *cell = table->now + sl_table_home(table, id);
    const struct sl_cell *last = table->now + table->cell_count - 1;
    for (uint32_t i = 0; i < limit && cell < last; i++, cell++)
        if (cell->id == id || cell->id == 0)
            return (uint32_t)(cell - table->cells);
    return SL_CELL_NONE;
}

uint32_t sl_table_claim(const struct sl_table *table, uint64_t id)
{
    if (table->reach != NULL)
        return sl_table_recycled_claim(table, id);
    /* The id's own tombstone may lie anywhere up to the full limit. It is reused, because a second
     * cell with this id would be hidden by the first. */
    const struct sl_cell *tombstone = sl_table_seek(table, table->now, id);
    return tombstone != NULL ? (uint32_t)(tombstone - table->cells)
                             : claim(table, id, table->probe_limit / 2);
}

static void set_inhabited(struct sl_table *table, uint32_t cell, bool inhabited)
{
    uint32_t t = cell < table->cell_count ? 0 : 1;
    sl_occupancy_set(&table->occupancy[t], cell - t * table->cell_count, inhabited);
}

/* Does this cell's block hold no item any more? */
static bool is_deserted(const struct sl_table *table, const struct sl_cell *cell)
{
    const struct sl_cell *cells = table->cells;
    if (cell >= cells + table->cell_count)
        cells += table->cell_count;
    uint32_t at = (uint32_t)(cell - cells) / SL_BLOCK_CELLS * SL_BLOCK_CELLS;
    for (uint32_t i = 0; i < SL_BLOCK_CELLS && at + i < table->cell_count; i++) {
        if (cells[at + i].word != 0)
            return false;
    }
    return true;
}

void sl_table_put(struct sl_table *table, uint32_t cell, uint64_t id, uint64_t word, uint32_t slot)
{
    struct sl_cell *c = &table->cells[cell];
    SL_ASSERT(c->word == 0 && (c->id == 0 || c->id == id || c->id >= SL_ID_VACANT));
    if (table->reach != NULL)
        sl_table_recycled_extend(table, cell, id);
    table->tombstones -= c->id == id;
    set_inhabited(table, cell, true);
    __atomic_store_n(&table->slots[cell], slot, __ATOMIC_RELAXED);
    __atomic_store_n(&c->word, word, __ATOMIC_RELEASE);
    __atomic_store_n(&c->id, id, __ATOMIC_RELEASE);
    table->place[slot] = SL_PLACE_IN_USE | cell;
}

static bool is_in_old(const struct sl_table *table, const struct sl_cell *cell)
{
    return table->old != NULL && cell >= table->old && cell < table->old + table->cell_count;
}

/* Returns false if the new table has no room near the id's home: the item then stays in the old
 * one, which readers search too. */
static bool move(struct sl_table *table, const struct sl_cell *from, uint32_t slot, uint64_t word)
{
    uint32_t to = claim(table, from->id, table->probe_limit);
    if (to == SL_CELL_NONE)
        return false;
    sl_table_put(table, to, from->id, word, slot);
    return true;
}

void sl_table_set(struct sl_table *table, uint32_t slot, uint64_t word)
{
    struct sl_cell *cell = sl_table_cell(table, slot);
    SL_ASSERT(cell != NULL);
    if (!is_in_old(table, cell) || !move(table, cell, slot, word))
        __atomic_store_n(&cell->word, word, __ATOMIC_RELEASE);
}

void sl_table_erase(struct sl_table *table, uint32_t slot)
{
    struct sl_cell *cell = sl_table_cell(table, slot);
    SL_ASSERT(cell != NULL);
    __atomic_store_n(&cell->word, 0, __ATOMIC_RELEASE);
    if (table->reach != NULL)
        sl_table_recycled_vacate(table, cell);
    else
        table->tombstones += !is_in_old(table, cell);
    if (is_deserted(table, cell))
        set_inhabited(table, (uint32_t)(cell - table->cells), false);
}

/* The table that is not `now`. */
static struct sl_cell *spare_of(const struct sl_table *table)
{
    return table->now == table->cells ? table->cells + table->cell_count : table->cells;
}

static void copy_begin(struct sl_table *table)
{
    struct sl_cell *old = table->now;
    struct sl_cell *now = spare_of(table);
    table->phase = SL_TABLE_COPYING;
    table->cursor = 0;
    table->tombstones = 0;
    __atomic_store_n(&table->old, old, __ATOMIC_RELEASE);
    __atomic_store_n(&table->now, now, __ATOMIC_RELEASE);
}

/* Copies until the end of the old table, of the budget, or until the new table has no room for an
 * item. In that case later calls try again, and the copy ends once that item is forgotten. */
static bool copy_some(struct sl_table *table, uint32_t max_cells)
{
    for (; table->cursor < table->cell_count; table->cursor++) {
        if (max_cells-- == 0)
            return true;
        table->worked++;
        const struct sl_cell *cell = &table->old[table->cursor];
        if (cell->id == 0 || cell->word == 0)
            continue;
        uint32_t slot = sl_table_slot(table, cell);
        if (sl_table_cell(table, slot) == cell && !move(table, cell, slot, cell->word))
            return false;
    }
    __atomic_store_n(&table->old, NULL, __ATOMIC_RELEASE);
    table->phase = SL_TABLE_RETIRED;
    return false;
}

void sl_table_reclaim(struct sl_table *table)
{
    SL_ASSERT(table->phase == SL_TABLE_RETIRED);
    table->phase = SL_TABLE_CLEARING;
    table->cursor = 0;
    sl_occupancy_clear(&table->occupancy[sl_table_index(table, spare_of(table))]);
}

static bool clear_some(struct sl_table *table, uint32_t max_cells)
{
    struct sl_cell *spare = spare_of(table);
    uint32_t left = table->cell_count - table->cursor;
    uint32_t count = left < max_cells ? left : max_cells;
    memset(spare + table->cursor, 0, (size_t)count * sizeof(*spare));
    table->cursor += count;
    table->worked += count;
    if (table->cursor < table->cell_count)
        return true;
    table->phase = SL_TABLE_SETTLED;
    return false;
}

bool sl_table_work(struct sl_table *table, uint32_t max_cells)
{
    if (table->phase == SL_TABLE_CLEARING)
        return clear_some(table, max_cells);
    if (table->phase == SL_TABLE_SETTLED && table->compacting &&
        table->tombstones > table->cell_count / TOMBSTONE_SHARE)
        copy_begin(table);
    return table->phase == SL_TABLE_COPYING && copy_some(table, max_cells);
}
