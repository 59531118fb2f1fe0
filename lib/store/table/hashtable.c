/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/hashtable.h"

#include <string.h>

#include "lib/base/assert.h"

/* Maximum cache lines per lookup: the first, plus the 255 that a byte of reach[] can count. */
#define PROBE_LINES_MAX 256
/*
 * The ID field of an erased cell records the RCU grace period in which it was erased, modulo this
 * value.
 */
#define EPOCHS          16

static_assert(SL_ID_VACANT + EPOCHS == 0, "every ID from SL_ID_VACANT on encodes a grace period");
static_assert(SL_LINE_CELLS == 4, "sl_hashtable_lookup_fast() compares four cells");

static uint64_t load_id(const struct sl_cell *cell)
{
    return __atomic_load_n(&cell->id, __ATOMIC_ACQUIRE);
}

static uint64_t load_word(const struct sl_cell *cell)
{
    return __atomic_load_n(&cell->word, __ATOMIC_ACQUIRE);
}

static uint64_t home_line(const struct sl_hashtable *table, uint64_t id)
{
    return sl_hashtable_home_index(table, id) / SL_LINE_CELLS;
}

/* Return the index just past the last cell that can hold an item that hashes to `line`. */
static uint64_t probe_range_end(const struct sl_hashtable *table, uint64_t line)
{
    return (line + 1 + __atomic_load_n(&table->reach[line], __ATOMIC_ACQUIRE)) * SL_LINE_CELLS;
}

/* ---- setup ---- */

/*
 * Return the maximum probe length in cells. With linear probing, the probability of a displacement
 * beyond k cells falls at least as fast as exp(-k * (1 - load)^2 / 2). Choose k so that the
 * exponent is -32, which makes overflow negligible for random IDs, but cap it at PROBE_LINES_MAX
 * lines.
 */
static uint32_t probe_limit(uint32_t load_percent)
{
    uint32_t free_percent = 100 - load_percent;
    uint32_t lines = SL_CELL_PROBE_MAX / SL_LINE_CELLS * 10000 / (free_percent * free_percent) + 1;
    return SL_MIN(lines, PROBE_LINES_MAX) * (uint32_t)SL_LINE_CELLS;
}

bool sl_hashtable_create(struct sl_hashtable *table, struct sl_arena *arena, uint32_t max_items,
                         uint32_t load_percent)
{
    SL_ASSERT(load_percent >= SL_LOAD_PERCENT_MIN && load_percent <= 95);
    SL_ASSERT(max_items >= 1 && max_items <= SL_MEMBERS_MAX);
    memset(table, 0, sizeof(*table));
    uint64_t homes = ((uint64_t)max_items * 100 + load_percent - 1) / load_percent;
    table->line_count = (homes + SL_LINE_CELLS - 1) / SL_LINE_CELLS;
    table->probe_limit = probe_limit(load_percent);
    table->cell_count = (uint32_t)(table->line_count * SL_LINE_CELLS) + table->probe_limit;

    size_t cells = (size_t)table->cell_count + max_items;
    table->cells = sl_arena_alloc(arena, cells, sizeof(*table->cells));
    table->slots = sl_arena_alloc(arena, cells, sizeof(*table->slots));
    bool is_allocated = sl_overflow_create(&table->overflow, arena, max_items);
    table->slot_to_cell = sl_arena_alloc(arena, max_items, sizeof(*table->slot_to_cell));
    table->reach = sl_arena_alloc(arena, table->line_count, sizeof(*table->reach));
    /*
     * Checking the last allocation covers the earlier ones, because an exhausted arena keeps
     * failing.
     */
    return sl_occupancy_create(&table->occupancy, arena, table->cell_count) && is_allocated;
}

void sl_hashtable_finish_clone(struct sl_hashtable *table, const struct sl_hashtable *from)
{
    SL_ASSERT(table->cell_count == from->cell_count);
    table->overflow.root = from->overflow.root;
}

/* ---- lookups ---- */

/* Returns the overflow cell with the lowest ID in the range, or NULL if there is none. */
static const struct sl_cell *find_first_overflow_cell(const struct sl_hashtable *table,
                                                      uint64_t first_id, uint64_t last_id)
{
    uint32_t slot;
    const bool is_found = sl_overflow_find_first(&table->overflow, first_id, last_id, &slot);
    return is_found ? &table->cells[table->cell_count + slot] : NULL;
}

const struct sl_cell *sl_hashtable_find(const struct sl_hashtable *table, uint64_t id)
{
    if (!sl_hashtable_is_valid_id(id))
        return NULL;
    /*
     * Search the home cache line first. Most items are there, which avoids a cache miss on reach[].
     */
    const struct sl_cell *cell = table->cells + sl_hashtable_home_index(table, id);
    for (uint32_t i = 0; i < SL_LINE_CELLS; i++, cell++) {
        const uint64_t cell_id = load_id(cell);
        if (cell_id == id)
            return cell;
        if (cell_id == 0) /* probing never displaces an item past an unused cell */
            return NULL;
    }
    const struct sl_cell *end = table->cells + probe_range_end(table, home_line(table, id));
    for (; cell < end; cell++) {
        if (load_id(cell) == id)
            return cell;
    }
    return find_first_overflow_cell(table, id, id);
}

uint64_t sl_hashtable_lookup_slow(const struct sl_hashtable *table, uint64_t id)
{
    const struct sl_cell *cell = sl_hashtable_find(table, id);
    return cell == NULL ? 0 : load_word(cell);
}

/* ---- updates ---- */

/*
 * A cell is free if it was never used, or if an RCU grace period has passed since its item was
 * erased. Grace periods are counted modulo EPOCHS, so an old cell can look recent, which only
 * delays its reuse.
 */
static bool is_cell_free(const struct sl_hashtable *table, uint64_t id)
{
    if (id < SL_ID_VACANT)
        return id == 0;
    uint32_t age = (table->epoch - (uint32_t)(id - SL_ID_VACANT)) % EPOCHS;
    return age > (table->in_grace_period ? 1 : 0);
}

/* Stores the ID last, so that a reader that sees it also sees the word and the slot. */
static void publish_cell(struct sl_hashtable *table, uint64_t cell, uint64_t id, uint64_t word,
                         uint32_t slot)
{
    __atomic_store_n(&table->slots[cell], slot, __ATOMIC_RELAXED);
    __atomic_store_n(&table->cells[cell].word, word, __ATOMIC_RELEASE);
    __atomic_store_n(&table->cells[cell].id, id, __ATOMIC_RELEASE);
    table->slot_to_cell[slot] = SL_SLOT_IN_USE | (uint32_t)cell;
}

void sl_hashtable_insert(struct sl_hashtable *table, uint64_t id, uint64_t word, uint32_t slot)
{
    SL_ASSERT(sl_hashtable_is_valid_id(id));
    const uint64_t home = sl_hashtable_home_index(table, id);
    for (uint64_t cell = home; cell < home + table->probe_limit; cell++) {
        if (!is_cell_free(table, table->cells[cell].id))
            continue;
        const uint8_t distance = (uint8_t)((cell - home) / SL_LINE_CELLS);
        uint8_t *reach = &table->reach[home / SL_LINE_CELLS];
        if (distance > *reach)
            __atomic_store_n(reach, distance, __ATOMIC_RELEASE);
        sl_occupancy_set(&table->occupancy, cell, true);
        publish_cell(table, cell, id, word, slot);
        return;
    }
    publish_cell(table, table->cell_count + slot, id, word, slot);
    sl_overflow_insert(&table->overflow, id, slot);
}

void sl_hashtable_set_word(struct sl_hashtable *table, uint32_t slot, uint64_t word)
{
    struct sl_cell *cell = sl_hashtable_cell(table, slot);
    SL_ASSERT(cell != NULL);
    __atomic_store_n(&cell->word, word, __ATOMIC_RELEASE);
}

static bool line_has_displaced_item(const struct sl_hashtable *table, uint64_t line, uint64_t home)
{
    const struct sl_cell *cell = &table->cells[line * SL_LINE_CELLS];
    for (uint32_t i = 0; i < SL_LINE_CELLS; i++) {
        if (cell[i].word != 0 && home_line(table, cell[i].id) == home)
            return true;
    }
    return false;
}

static void shrink_probe_range(struct sl_hashtable *table, uint64_t home)
{
    uint8_t reach = table->reach[home];
    while (reach > 0 && !line_has_displaced_item(table, home + reach, home))
        reach--;
    if (reach != table->reach[home])
        __atomic_store_n(&table->reach[home], reach, __ATOMIC_RELEASE);
}

static bool is_block_empty(const struct sl_hashtable *table, uint64_t cell)
{
    const uint64_t first = cell / SL_BLOCK_CELLS * SL_BLOCK_CELLS;
    for (uint64_t i = first; i < first + SL_BLOCK_CELLS && i < table->cell_count; i++) {
        if (table->cells[i].word != 0)
            return false;
    }
    return true;
}

void sl_hashtable_erase(struct sl_hashtable *table, uint32_t slot)
{
    struct sl_cell *cell = sl_hashtable_cell(table, slot);
    SL_ASSERT(cell != NULL);
    const uint64_t id = cell->id, index = (uint64_t)(cell - table->cells);
    __atomic_store_n(&cell->word, 0, __ATOMIC_RELEASE);
    if (index >= table->cell_count) {
        sl_overflow_remove(&table->overflow, id);
        return;
    }
    __atomic_store_n(&cell->id, SL_ID_VACANT + table->epoch % EPOCHS, __ATOMIC_RELEASE);
    shrink_probe_range(table, home_line(table, id));
    if (is_block_empty(table, index))
        sl_occupancy_set(&table->occupancy, index, false);
}

/* ---- range scans ---- */

/* Iterates over the cells of an ID range in table order, which is only roughly the order of IDs.
 * It excludes the overflow area. */
struct scan {
    const struct sl_hashtable *table;
    uint64_t first_id, last_id;
    uint64_t cell, end; /* the cells that remain to be read */
};

static void scan_set_last_id(struct scan *scan, uint64_t last_id)
{
    const struct sl_hashtable *table = scan->table;
    const uint64_t first_line = home_line(table, scan->first_id);
    uint64_t line = home_line(table, last_id), end = probe_range_end(table, line);
    /*
     * Items that hash to earlier lines may be displaced beyond `end`, so extend the scan to cover
     * them. Stop at a never-used cell, because no item is displaced past one.
     */
    while (line > first_line && line * SL_LINE_CELLS + table->probe_limit > end &&
           load_id(&table->cells[line * SL_LINE_CELLS - 1]) != 0) {
        const uint64_t earlier_end = probe_range_end(table, --line);
        end = SL_MAX(earlier_end, end);
    }
    scan->last_id = last_id < SL_ID_VACANT ? last_id : SL_ID_VACANT - 1;
    scan->end = end;
}

static struct scan scan_begin(const struct sl_hashtable *table, uint64_t first_id, uint64_t last_id)
{
    struct scan scan = {
        .table = table,
        .first_id = first_id == 0 ? 1 : first_id,
        .cell = sl_occupancy_next(&table->occupancy, sl_hashtable_home_index(table, first_id)),
    };
    scan_set_last_id(&scan, last_id);
    return scan;
}

/* Returns the next cell in the range and its ID, or NULL at the end. The cell's word is 0 if the
 * item is being erased. */
static inline const struct sl_cell *scan_next(struct scan *scan, uint64_t *id)
{
    while (scan->cell < scan->end) {
        const struct sl_cell *cell = &scan->table->cells[scan->cell++];
        if (scan->cell % SL_BLOCK_CELLS == 0)
            scan->cell = sl_occupancy_next(&scan->table->occupancy, scan->cell);
        *id = load_id(cell);
        if (*id >= scan->first_id && *id <= scan->last_id)
            return cell;
    }
    return NULL;
}

/* Adds a cell's item to a sorted batch, dropping the highest ID if the batch is full, and returns
 * the new count. Insertion sort suits the nearly sorted input. */
static inline uint32_t insert_sorted(const struct sl_hashtable *table, const struct sl_cell *cell,
                                     uint64_t id, struct sl_hashtable_item *items, uint32_t count)
{
    const struct sl_hashtable_item item = {id, load_word(cell), sl_hashtable_slot(table, cell)};
    uint32_t at = count;
    while (at > 0 && items[at - 1].id > id)
        at--;
    /* An ID appears twice if it was erased and added again during the scan. */
    if (item.word == 0 || at == SL_HASHTABLE_READ_MAX || (at > 0 && items[at - 1].id == id))
        return count;
    count += count < SL_HASHTABLE_READ_MAX;
    for (uint32_t i = count - 1; i > at; i--)
        items[i] = items[i - 1];
    items[at] = item;
    return count;
}

uint32_t sl_hashtable_read_range(const struct sl_hashtable *table, uint64_t first_id,
                                 uint64_t last_id, struct sl_hashtable_item *items)
{
    struct scan scan = scan_begin(table, first_id, last_id);
    const struct sl_cell *cell;
    uint32_t count = 0;
    uint64_t id;
    while ((cell = scan_next(&scan, &id)) != NULL) {
        const bool was_full = count == SL_HASHTABLE_READ_MAX;
        count = insert_sorted(table, cell, id, items, count);
        if (!was_full && count == SL_HASHTABLE_READ_MAX)
            scan_set_last_id(&scan, items[count - 1].id);
    }
    while ((cell = find_first_overflow_cell(table, first_id, last_id)) != NULL) {
        id = load_id(cell);
        count = insert_sorted(table, cell, id, items, count);
        if (count == SL_HASHTABLE_READ_MAX)
            last_id = items[count - 1].id;
        first_id = id + 1;
    }
    return count;
}

void sl_hashtable_prefetch_range(const struct sl_hashtable *table, uint64_t first_id,
                                 uint64_t last_id)
{
    uint64_t at = sl_hashtable_home_index(table, first_id),
             last = sl_hashtable_home_index(table, last_id);
    /* Prefetch enough cells to hold SL_HASHTABLE_READ_MAX items if the table is half full. */
    const uint64_t end = at + 2 * SL_HASHTABLE_READ_MAX;
    for (; at < end && at <= last; at += SL_LINE_CELLS) {
        __builtin_prefetch(&table->cells[at]);
        __builtin_prefetch(&table->slots[at]);
    }
}

void sl_hashtable_visit(const struct sl_hashtable *table, uint64_t first_id, uint64_t last_id,
                        void (*visit)(void *context, uint64_t id, uint64_t word), void *context)
{
    struct scan scan = scan_begin(table, first_id, last_id);
    const struct sl_cell *cell;
    uint64_t id;
    while ((cell = scan_next(&scan, &id)) != NULL) {
        const uint64_t word = load_word(cell);
        if (word != 0)
            visit(context, id, word);
    }
}
