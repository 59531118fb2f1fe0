/* SPDX-License-Identifier: BSD-3-Clause */
/* Tables in which other items use the cells of forgotten ones. table.h has the rules. */
#include "lib/store/table/table_private.h"

#include "lib/base/assert.h"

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

/* ---- the writer ---- */

/* Is the cell empty, or forgotten and held by no reader? After 16 turns a cell's turn looks like
 * the current one again, so it is unused for two more turns. */
static bool is_free(const struct sl_table *table, uint64_t id)
{
    if (id < SL_ID_VACANT)
        return id == 0;
    uint32_t age = (table->turn - (uint32_t)(id - SL_ID_VACANT)) % TURNS;
    return age > (table->is_turning ? 1 : 0);
}

uint32_t sl_table_recycled_claim(const struct sl_table *table, uint64_t id)
{
    uint64_t home = sl_table_home(table, id);
    for (uint64_t at = home; at < home + table->probe_limit && id < SL_ID_VACANT; at++)
        if (is_free(table, table->cells[at].id))
            return (uint32_t)at;
    return SL_CELL_NONE;
}

void sl_table_recycled_extend(struct sl_table *table, uint32_t cell, uint64_t id)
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

void sl_table_recycled_vacate(struct sl_table *table, struct sl_cell *cell)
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

/* ---- readers ---- */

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
uint32_t sl_table_recycled_read(const struct sl_table *table, uint64_t first_id, uint64_t last_id,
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
