/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Functions that table*.c share. Not for other rooms. */
#include "lib/store/table/table.h"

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

/* The variants of table.c and table_ranges.c for a table that recycles. */
uint32_t sl_table_recycled_claim(const struct sl_table *table, uint64_t id);
void sl_table_recycled_extend(struct sl_table *table, uint32_t cell, uint64_t id);
void sl_table_recycled_vacate(struct sl_table *table, struct sl_cell *cell);
uint32_t sl_table_recycled_read(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
                                struct sl_table_item *items);
