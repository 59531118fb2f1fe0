/* SPDX-License-Identifier: BSD-3-Clause */
/* Text tables, rendered with libsmartcols. */
#include "ports/programs/cli/table.h"

#include <inttypes.h>
#include <libsmartcols.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"

#define TEXT_BYTES 1088 /* fits the longest key-value item */
#define CELL_BYTES 8192 /* fits TEXT_BYTES of fully escaped text */
#define SEPARATOR  "  "
#define WIDTH_MIN  4 /* columns are never truncated below this width */

struct sl_cli_table {
    struct libscols_table *scols;
    struct libscols_line *line; /* the row being filled */
    uint32_t columns, next_column;
    uint32_t width[SL_CLI_TABLE_COLUMNS_MAX];
    bool out_of_memory;
};

struct sl_cli_table *sl_cli_table_create(const char *const *headings, uint32_t right)
{
    struct sl_cli_table *table = calloc(1, sizeof(*table));
    if (table == NULL || (table->scols = scols_new_table()) == NULL) {
        free(table);
        return NULL;
    }
    scols_table_enable_colors(table->scols, true);
    scols_table_enable_noencoding(table->scols, true); /* cells are already sanitized */
    /* Keep libsmartcols from truncating cells, because truncate_cell() does that instead. */
    scols_table_set_termforce(table->scols, SCOLS_TERMFORCE_NEVER);
    scols_table_set_column_separator(table->scols, SEPARATOR);
    /* The headings are an ordinary row, because the library omits them from an empty table. */
    scols_table_enable_noheadings(table->scols, true);
    for (; headings[table->columns] != NULL; table->columns++) {
        const int flags = (right >> table->columns & 1) != 0 ? SCOLS_FL_RIGHT : 0;
        table->out_of_memory |= scols_table_new_column(table->scols, "", 0, flags) == NULL;
    }
    for (uint32_t i = 0; i < table->columns; i++)
        sl_cli_table_add(table, NULL, "%s", headings[i]);
    return table;
}

void sl_cli_table_add(struct sl_cli_table *table, const char *color, const char *format, ...)
{
    char text[TEXT_BYTES], clean[CELL_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    sl_text_sanitize(clean, sizeof(clean), text);
    sl_cli_table_add_sanitized(table, color, clean);
}

void sl_cli_table_add_sanitized(struct sl_cli_table *table, const char *color, const char *clean)
{
    const uint32_t column = table->next_column, width = sl_text_width(clean);
    table->next_column = (column + 1) % table->columns;
    table->width[column] = SL_MAX(table->width[column], width);
    if (column == 0)
        table->line = scols_table_new_line(table->scols, NULL);
    struct libscols_cell *cell = scols_line_get_cell(table->line, column);
    table->out_of_memory |=
        scols_cell_set_data(cell, clean) != 0 || scols_cell_set_color(cell, color) != 0;
}

void sl_cli_table_add_field(struct sl_cli_table *table, const json_t *object, const char *name)
{
    if (json_is_integer(json_object_get(object, name)))
        sl_cli_table_add(table, NULL, "%" PRIu64, sl_json_get_u64(object, name));
    else
        sl_cli_table_add(table, NULL, "%s", sl_json_get_text(object, name));
}

static void shrink_columns(struct sl_cli_table *table, uint32_t max_width)
{
    for (;;) {
        uint32_t total = (uint32_t)strlen(SEPARATOR) * (table->columns - 1), widest = 0;
        for (uint32_t i = 0; i < table->columns; i++) {
            total += table->width[i];
            if (table->width[i] > table->width[widest])
                widest = i;
        }
        if (max_width == 0 || total <= max_width || table->width[widest] <= WIDTH_MIN)
            return;
        table->width[widest]--;
    }
}

/*
 * Truncate a cell and append an ellipsis. libsmartcols omits the ellipsis, so a truncated address
 * or name could be mistaken for another.
 */
static void truncate_cell(struct libscols_cell *cell, uint32_t width)
{
    const char *text = scols_cell_get_data(cell);
    char head[CELL_BYTES];
    if (text == NULL || sl_text_width(text) <= width)
        return;
    snprintf(head, sizeof(head), "%.*s\u2026", (int)sl_text_fit_prefix(text, width - 1, &width),
             text);
    scols_cell_set_data(cell, head);
}

void sl_cli_table_limit_width(struct sl_cli_table *table, uint32_t column, uint32_t width)
{
    table->width[column] = SL_MIN(table->width[column], width);
}

void sl_cli_table_print(struct sl_cli_table *table)
{
    struct libscols_iter *rows = scols_new_iter(SCOLS_ITER_FORWARD);
    struct libscols_line *line;
    shrink_columns(table, sl_text_terminal_width());
    while (scols_table_next_line(table->scols, rows, &line) == 0) {
        for (uint32_t i = 0; i < table->columns; i++)
            truncate_cell(scols_line_get_cell(line, i), table->width[i]);
    }
    if (scols_print_table(table->scols) != 0 || table->out_of_memory)
        fputs("starling: out of memory: the table is incomplete\n", stderr);
    scols_free_iter(rows);
    scols_unref_table(table->scols);
    free(table);
}

int sl_cli_print_table(const struct sl_cli *cli, const char *const *headings, uint32_t right,
                       const json_t *rows,
                       void (*add_row)(struct sl_cli_table *table, const json_t *row))
{
    struct sl_cli_table *table = sl_cli_table_create(headings, right);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    for (size_t i = 0; i < json_array_size(rows); i++)
        add_row(table, json_array_get(rows, i));
    sl_cli_table_print(table);
    return SL_CLI_OK;
}
