/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads of many items of a table: by range of ids. */
#include "lib/store/table/table_private.h"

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
        return sl_table_recycled_read(table, first_id, last_id, items);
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
    while ((count = sl_table_recycled_read(table, first_id, last_id, items)) > 0) {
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
