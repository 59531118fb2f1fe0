/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/table.h"

#include <string.h>

#include "lib/base/assert.h"

/* Which of the two tables: an index into occupancy[]. */
static inline uint32_t sl_table_index(const struct sl_table *table, const struct sl_cell *cells)
{
    return cells == table->cells ? 0 : 1;
}

static inline uint64_t sl_cell_id(const struct sl_cell *cell)
{
    return __atomic_load_n(&cell->id, __ATOMIC_ACQUIRE);
}

static inline uint64_t sl_cell_word(const struct sl_cell *cell)
{
    return __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
}

/* Cells that a search for id reads at most. */
static inline uint32_t sl_table_search_cells(const struct sl_table *table, uint64_t id)
{
    if (__builtin_expect(table->reach == NULL, 1))
        return table->probe_limit;
    uint64_t line = sl_table_home(table, id) / SL_LINE_CELLS;
    uint32_t lines = 1u + __atomic_load_n(&table->reach[line], __ATOMIC_ACQUIRE);
    return id < SL_ID_VACANT ? lines * (uint32_t)SL_LINE_CELLS : 0;
}

/* The cell of id in one of the two tables, NULL if it has none. */
static inline const struct sl_cell *sl_table_seek(const struct sl_table *table,
                                                  const struct sl_cell *cells, uint64_t id)
{
    const struct sl_cell *cell = cells + sl_table_home(table, id);
    for (uint32_t left = sl_table_search_cells(table, id); left > 0; left--, cell++) {
        uint64_t held = sl_cell_id(cell);
        if (held == 0)
            return NULL;
        if (held == id)
            return cell;
    }
    return NULL;
}

/* ---- tables that recycle the cells of forgotten items, by the rules in table.h ---- */

#define REACH_MAX 255
#define TURNS     16 /* turns that a vacant cell's id distinguishes */

_Static_assert(SL_ID_VACANT + TURNS == 0, "all ids from there on are turns");

static uint64_t home_line(const struct sl_table *table, uint64_t id)
{
    return sl_table_home(table, id) / SL_LINE_CELLS;
}

static uint64_t line_end(const struct sl_table *table, uint64_t line)
{
    return line + 1 + __atomic_load_n(&table->reach[line], __ATOMIC_ACQUIRE);
}

/* Is the cell empty, or forgotten and held by no reader? After 16 turns a cell's turn looks like
 * the current one again, so it is unused for two more turns. */
static bool is_free(const struct sl_table *table, uint64_t id)
{
    if (id < SL_ID_VACANT)
        return id == 0;
    uint32_t age = (table->turn - (uint32_t)(id - SL_ID_VACANT)) % TURNS;
    return age > (table->is_turning ? 1 : 0);
}

static uint32_t recycled_claim(const struct sl_table *table, uint64_t id)
{
    uint64_t home = sl_table_home(table, id);
    for (uint64_t at = home; at < home + table->probe_limit && id < SL_ID_VACANT; at++)
        if (is_free(table, table->cells[at].id))
            return (uint32_t)at;
    return id < SL_ID_VACANT ? table->cell_count : SL_CELL_NONE;
}

static void recycled_extend(struct sl_table *table, uint32_t cell, uint64_t id)
{
    uint64_t home = home_line(table, id), distance = cell / SL_LINE_CELLS - home;
    if (distance > table->reach[home])
        __atomic_store_n(&table->reach[home], (uint8_t)distance, __ATOMIC_RELEASE);
}

static bool has_item_of(const struct sl_table *table, uint64_t line, uint64_t home)
{
    const struct sl_cell *cell = &table->cells[line * SL_LINE_CELLS];
    for (uint32_t i = 0; i < SL_LINE_CELLS; i++)
        if (cell[i].word != 0 && home_line(table, cell[i].id) == home)
            return true;
    return false;
}

static void recycled_vacate(struct sl_table *table, struct sl_cell *cell)
{
    uint64_t home = home_line(table, cell->id);
    uint64_t reach = (uint64_t)(cell - table->cells) / SL_LINE_CELLS - home;
    __atomic_store_n(&cell->id, SL_ID_VACANT + table->turn % TURNS, __ATOMIC_RELEASE);
    if (reach < table->reach[home])
        return;
    while (reach > 0 && !has_item_of(table, home + reach, home))
        reach--;
    __atomic_store_n(&table->reach[home], (uint8_t)reach, __ATOMIC_RELEASE);
}

/* ---- reading a table that recycles ---- */

/* The items with the least ids so far, in their order. */
struct least {
    struct sl_table_item *items;
    uint32_t count;
};

static void insert(struct least *least, struct sl_table_item item)
{
    struct sl_table_item *items = least->items;
    uint32_t at = least->count;
    while (at > 0 && items[at - 1].id > item.id)
        at--;
    if (at > 0 && items[at - 1].id == item.id) { /* forgotten and added again meanwhile */
        items[at - 1] = item;
        return;
    }
    if (at == SL_TABLE_READ_MOST)
        return;
    least->count += least->count < SL_TABLE_READ_MOST;
    for (uint32_t i = least->count - 1; i > at; i--)
        items[i] = items[i - 1];
    items[at] = item;
}

static void read_line(const struct sl_table *table, uint64_t line, uint64_t first_id,
                      uint64_t last_id, struct least *least)
{
    uint64_t at = line * SL_LINE_CELLS;
    for (uint32_t i = 0; i < SL_LINE_CELLS; i++) {
        const struct sl_cell *cell = &table->cells[at + i];
        struct sl_table_item item = {.id = sl_cell_id(cell)};
        if (item.id < first_id || item.id > last_id)
            continue;
        item.word = sl_cell_word(cell);
        item.slot = sl_table_slot(table, cell);
        if (item.word != 0)
            insert(least, item);
    }
}

/* Reads the lines in which the items of one home line lie, then those of the next. Once the array
   is full and the homes of all its items are done, no unread item has a lesser id. */
static uint32_t recycled_read(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                              struct sl_table_item *items)
{
    struct least least = {items, 0};
    if (last_id >= SL_ID_VACANT)
        last_id = SL_ID_VACANT - 1;
    if (first_id > last_id)
        return 0;
    uint64_t home = home_line(table, first_id), last_home = home_line(table, last_id);
    for (uint64_t line = home; home <= last_home; home++) {
        for (uint64_t end = line_end(table, home); line < end; line++)
            read_line(table, line, first_id, last_id, &least);
        if (least.count == SL_TABLE_READ_MOST &&
            home >= home_line(table, items[SL_TABLE_READ_MOST - 1].id))
            break;
        if (line * SL_LINE_CELLS % SL_BLOCK_CELLS != 0)
            continue;
        /* No item lies in the lines before the next occupied block, so only homes near that block
         * have items. */
        line = sl_occupancy_next(&table->occupancy[0], line * SL_LINE_CELLS) / SL_LINE_CELLS;
        if (line > home + 1 + REACH_MAX)
            home = line - 1 - REACH_MAX;
    }
    return least.count;
}

/* The cell of the least id in first_id..last_id that has overflowed; NULL: there is none. */
static const struct sl_cell *least_overflowed(const struct sl_table *table, uint64_t first_id,
                                              uint64_t last_id)
{
    uint32_t slot;
    const bool is_found = sl_overflow_least(&table->overflow, first_id, last_id, &slot);
    return is_found ? &table->cells[table->cell_count + slot] : NULL;
}

static uint32_t read_with_overflow(const struct sl_table *table, uint64_t first_id,
                                   uint64_t last_id, struct sl_table_item *items)
{
    struct least least = {items, recycled_read(table, first_id, last_id, items)};
    const struct sl_cell *cell;
    while ((cell = least_overflowed(table, first_id, last_id)) != NULL) {
        const struct sl_table_item item = {sl_cell_id(cell), sl_cell_word(cell),
                                           sl_table_slot(table, cell)};
        if (item.word != 0)
            insert(&least, item);
        if (least.count == SL_TABLE_READ_MOST)
            last_id = items[SL_TABLE_READ_MOST - 1].id;
        first_id = item.id + 1;
    }
    return least.count;
}

/* ---- any table: set-up, single items and compaction ---- */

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

    size_t cells = (size_t)table->cell_count * (compacting ? 2 : 1) + (recycling ? max_items : 0);
    table->cells = sl_arena_take(arena, cells, sizeof(*table->cells));
    table->slots = sl_arena_take(arena, cells, sizeof(*table->slots));
    table->place = sl_arena_take(arena, max_items, sizeof(*table->place));
    table->now = table->cells;
    bool whole = table->cells != NULL && table->slots != NULL && table->place != NULL;
    if (recycling) {
        table->reach = sl_arena_take(arena, table->line_count, sizeof(*table->reach));
        whole &= sl_overflow_create(&table->overflow, arena, max_items);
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
    if (cell == NULL && table->reach != NULL)
        return least_overflowed(table, id, id);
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
        return recycled_claim(table, id);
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

static bool is_in_overflow(const struct sl_table *table, const struct sl_cell *cell)
{
    return table->reach != NULL && cell >= table->cells + table->cell_count;
}

static void fill(struct sl_table *table, uint32_t cell, uint64_t id, uint64_t word, uint32_t slot)
{
    __atomic_store_n(&table->slots[cell], slot, __ATOMIC_RELAXED);
    __atomic_store_n(&table->cells[cell].word, word, __ATOMIC_RELEASE);
    __atomic_store_n(&table->cells[cell].id, id, __ATOMIC_RELEASE);
    table->place[slot] = SL_PLACE_IN_USE | cell;
}

void sl_table_put(struct sl_table *table, uint32_t cell, uint64_t id, uint64_t word, uint32_t slot)
{
    const struct sl_cell *c = &table->cells[cell];
    if (is_in_overflow(table, c)) {
        fill(table, cell + slot, id, word, slot);
        sl_overflow_insert(&table->overflow, id, slot);
        return;
    }
    SL_ASSERT(c->word == 0 && (c->id == 0 || c->id == id || c->id >= SL_ID_VACANT));
    if (table->reach != NULL)
        recycled_extend(table, cell, id);
    table->tombstones -= c->id == id;
    set_inhabited(table, cell, true);
    fill(table, cell, id, word, slot);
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
    if (is_in_overflow(table, cell)) {
        sl_overflow_remove(&table->overflow, cell->id);
        return;
    }
    if (table->reach != NULL)
        recycled_vacate(table, cell);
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

/* ---- reading many items, by range of ids ---- */

/* No item of the range lies at or behind this cell, the first of a line. */
static uint64_t search_end(const struct sl_table *table, uint64_t last_id)
{
    uint64_t lines = (table->probe_limit + SL_LINE_CELLS - 1) / SL_LINE_CELLS;
    uint64_t end = sl_table_home(table, last_id) + lines * SL_LINE_CELLS;
    return end < table->cell_count ? end : table->cell_count;
}

/* The first cell from `at` on that a known item may be in. */
static uint64_t seek_inhabited(const struct sl_occupancy *occupancy, uint64_t at)
{
    return at % SL_BLOCK_CELLS == 0 ? sl_occupancy_next(occupancy, at) : at;
}

/* The cell of the least known id in one table. A run of taken cells holds ids in order of arrival,
   so the search ends only at the first empty cell after a hit. */
static const struct sl_cell *least(const struct sl_table *table, const struct sl_cell *cells,
                                   uint64_t first_id, uint64_t last_id)
{
    const struct sl_cell *best = NULL;
    uint64_t best_id = last_id;
    uint64_t last_home = sl_table_home(table, last_id), end = search_end(table, last_id);
    const struct sl_occupancy *occupancy = &table->occupancy[sl_table_index(table, cells)];
    for (uint64_t at = sl_occupancy_next(occupancy, sl_table_home(table, first_id)); at < end;
         at = seek_inhabited(occupancy, at + 1)) {
        uint64_t id = sl_cell_id(&cells[at]);
        if (id == 0 && (best != NULL || at >= last_home))
            break;
        if (id < first_id || id > best_id || id == 0 || sl_cell_word(&cells[at]) == 0)
            continue;
        best = &cells[at];
        best_id = id;
    }
    return best;
}

/* The next item, wherever it lies while items move from one table to the other. */
static bool read_one(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                     struct sl_table_item *item)
{
    const struct sl_cell *now = __atomic_load_n(&table->now, __ATOMIC_ACQUIRE);
    const struct sl_cell *old = __atomic_load_n(&table->old, __ATOMIC_ACQUIRE);
    while (first_id <= last_id) {
        const struct sl_cell *cell = least(table, now, first_id, last_id);
        const struct sl_cell *behind = old == NULL ? NULL : least(table, old, first_id, last_id);
        if (behind != NULL && (cell == NULL || sl_cell_id(behind) < sl_cell_id(cell)))
            cell = behind;
        if (cell == NULL)
            return false;
        /* Looked up again, because an item moved meanwhile has an outdated word in the old
         * table. */
        item->id = sl_cell_id(cell);
        cell = sl_table_find(table, item->id);
        item->word = cell == NULL ? 0 : sl_cell_word(cell);
        if (item->word != 0) {
            item->slot = sl_table_slot(table, cell);
            return true;
        }
        if (item->id == UINT64_MAX)
            return false;
        first_id = item->id + 1;
    }
    return false;
}

/* A read returns at least this many items, if they exist. The remaining room is for the rest of a
 * run. */
#define ENOUGH (SL_TABLE_READ_MOST * 2 / 3)

/* Insertion sort, because cells are nearly in the order of ids. */
static void sort(struct sl_table_item *items, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (__builtin_expect(items[i - 1].id <= items[i].id, 1))
            continue;
        struct sl_table_item item = items[i];
        uint32_t at = i;
        for (; at > 0 && items[at - 1].id > item.id; at--)
            items[at] = items[at - 1];
        items[at] = item;
    }
}

/* Reads runs of cells. An item lies at or behind its home, and no empty cell is between: so once a
 * line's last cell is empty, all items at home up to there have been read. *read: the number of
 * items read. false: the first run has no room in `items`. Each cell is copied and then counted or
 * not, because a branch would be mispredicted. */
static bool read_runs(const struct sl_table *table, const struct sl_cell *cells, uint64_t first_id,
                      uint64_t last_id, struct sl_table_item *items, uint32_t *read)
{
    const struct sl_occupancy *occupancy = &table->occupancy[sl_table_index(table, cells)];
    const uint32_t *slots = &table->slots[cells - table->cells];
    uint64_t last_home = sl_table_home(table, last_id), end = search_end(table, last_id);
    uint64_t at = sl_occupancy_next(occupancy, sl_table_home(table, first_id));
    uint64_t span = last_id - first_id;
    uint32_t count = 0, whole = 0;
    while (at < end && count <= SL_TABLE_READ_MOST - SL_LINE_CELLS) {
        for (uint32_t i = 0; i < SL_LINE_CELLS; i++) {
            uint64_t id = sl_cell_id(&cells[at + i]), word = sl_cell_word(&cells[at + i]);
            uint32_t slot = __atomic_load_n(&slots[at + i], __ATOMIC_RELAXED);
            items[count] = (struct sl_table_item){id, word, slot};
            count += (id - first_id <= span) & (word != 0);
        }
        bool has_gap = sl_cell_id(&cells[at + SL_LINE_CELLS - 1]) == 0;
        whole = has_gap ? count : whole;
        if (has_gap & ((at >= last_home) | (count >= ENOUGH)))
            break;
        at = seek_inhabited(occupancy, at + SL_LINE_CELLS);
    }
    bool is_cut = at < end && count > whole;
    *read = is_cut ? whole : count;
    sort(items, *read);
    return !is_cut || whole > 0;
}

uint32_t sl_table_read(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                       struct sl_table_item *items)
{
    if (table->reach != NULL)
        return read_with_overflow(table, first_id, last_id, items);
    const struct sl_cell *now = __atomic_load_n(&table->now, __ATOMIC_ACQUIRE);
    if (__atomic_load_n(&table->old, __ATOMIC_ACQUIRE) == NULL) {
        uint32_t count;
        /* If items began to move meanwhile, their words may be outdated. */
        if (read_runs(table, now, first_id, last_id, items, &count) &&
            __atomic_load_n(&table->now, __ATOMIC_ACQUIRE) == now)
            return count;
    }
    return read_one(table, first_id, last_id, items) ? 1 : 0;
}

void sl_table_prefetch_range(const struct sl_table *table, uint64_t first_id, uint64_t last_id)
{
    const struct sl_cell *cells = __atomic_load_n(&table->now, __ATOMIC_RELAXED);
    const uint32_t *slots = &table->slots[cells - table->cells];
    uint64_t at = sl_table_home(table, first_id), last = sl_table_home(table, last_id);
    /* ENOUGH items lie in 3 * ENOUGH cells of a table that is a third full. */
    for (uint32_t i = 0; i < 3 * ENOUGH && at <= last; i += SL_LINE_CELLS, at += SL_LINE_CELLS) {
        __builtin_prefetch(&cells[at]);
        __builtin_prefetch(&slots[at]);
    }
}

static void visit_recycled(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                           void (*visit)(void *context, uint64_t id, uint64_t word), void *context)
{
    struct sl_table_item items[SL_TABLE_READ_MOST];
    uint32_t count;
    while ((count = recycled_read(table, first_id, last_id, items)) > 0) {
        for (uint32_t i = 0; i < count; i++)
            visit(context, items[i].id, items[i].word);
        first_id = items[count - 1].id + 1;
    }
}

void sl_table_visit(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                    void (*visit)(void *context, uint64_t id, uint64_t word), void *context)
{
    if (table->reach != NULL) {
        visit_recycled(table, first_id, last_id, visit, context);
        return;
    }
    const struct sl_cell *tables[2];
    tables[0] = __atomic_load_n(&table->now, __ATOMIC_ACQUIRE);
    tables[1] = __atomic_load_n(&table->old, __ATOMIC_ACQUIRE);
    uint64_t last_home = sl_table_home(table, last_id), end = search_end(table, last_id);

    for (uint32_t t = 0; t < 2 && tables[t] != NULL; t++) {
        const struct sl_occupancy *occupancy = &table->occupancy[sl_table_index(table, tables[t])];
        for (uint64_t at = sl_occupancy_next(occupancy, sl_table_home(table, first_id)); at < end;
             at = seek_inhabited(occupancy, at + 1)) {
            uint64_t id = sl_cell_id(&tables[t][at]);
            if (id == 0 && at >= last_home)
                break;
            if (id < first_id || id > last_id || id == 0)
                continue;
            uint64_t word = sl_cell_word(&tables[t][at]);
            if (word == 0)
                continue;
            /* Each item is counted in the table where it lay when the copy began, because that
             * does not change while it moves. */
            if (tables[1] != NULL) {
                const struct sl_cell *other = sl_table_seek(table, tables[1 - t], id);
                if (t == 0 && other != NULL && sl_cell_word(other) != 0)
                    continue;
                if (t == 1 && other != NULL)
                    word = sl_cell_word(other);
            }
            if (word != 0)
                visit(context, id, word);
        }
    }
}
