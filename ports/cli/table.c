/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/table.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/cli/fail.h"
#include "ports/cli/text.h"

#define TEXT_BYTES 1088 /* room for the longest value of soft state, and more */
#define CELL_BYTES 8192 /* a sanitized text, even if all of it is escaped */
#define GAP        2

struct cell {
    const char *colour;
    char *text;
};

struct sl_cli_table {
    const char *const *headings;
    uint32_t columns, right;
    uint32_t width[SL_CLI_TABLE_COLUMNS_MAX];
    struct cell *cells;
    size_t count, room;
    bool dry; /* out of memory: further cells are left out, with a message */
};

struct sl_cli_table *sl_cli_table_create(const char *const *headings, uint32_t right)
{
    struct sl_cli_table *table = calloc(1, sizeof(*table));
    if (table == NULL)
        return NULL;
    table->headings = headings;
    table->right = right;
    while (headings[table->columns] != NULL) {
        table->width[table->columns] = sl_text_width(headings[table->columns]);
        table->columns++;
    }
    return table;
}

void sl_cli_table_add(struct sl_cli_table *table, const char *colour, const char *format, ...)
{
    char text[TEXT_BYTES], clean[CELL_BYTES];
    va_list arguments;
    if (table->count == table->room && !table->dry) {
        size_t room = table->room != 0 ? 2 * table->room : 64;
        struct cell *grown = realloc(table->cells, room * sizeof(*grown));
        table->dry = grown == NULL;
        if (grown != NULL) {
            table->cells = grown;
            table->room = room;
        }
    }
    if (table->dry)
        return;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    uint32_t column = (uint32_t)(table->count % table->columns);
    sl_text_sanitize(clean, sizeof(clean), text);
    struct cell *cell = &table->cells[table->count];
    *cell = (struct cell){.colour = colour, .text = strdup(clean)};
    table->dry = cell->text == NULL;
    if (table->dry)
        return;
    table->count++;
    uint32_t width = sl_text_width(clean);
    if (width > table->width[column])
        table->width[column] = width;
}

void sl_cli_table_add_field(struct sl_cli_table *table, const json_t *object, const char *name)
{
    if (json_is_integer(json_object_get(object, name)))
        sl_cli_table_add(table, NULL, "%" PRIu64, sl_json_number(object, name));
    else
        sl_cli_table_add(table, NULL, "%s", sl_json_text(object, name));
}

static void fit(struct sl_cli_table *table, uint32_t room)
{
    for (;;) {
        uint32_t total = GAP * (table->columns - 1), widest = 0;
        for (uint32_t i = 0; i < table->columns; i++) {
            total += table->width[i];
            if (table->width[i] > table->width[widest])
                widest = i;
        }
        if (room == 0 || total <= room || table->width[widest] <= 4)
            return;
        table->width[widest]--;
    }
}

static void print_cell(const struct sl_cli_table *table, uint32_t column, const char *text,
                       const char *colour)
{
    uint32_t room = table->width[column], width = sl_text_width(text);
    bool right = (table->right >> column & 1) != 0, last = column + 1 == table->columns;
    bool cut = width > room;
    size_t bytes = cut ? sl_text_head(text, room - 1, &width) : strlen(text);
    int padding = (int)(room - width - cut);

    if (right)
        printf("%*s", padding, "");
    fputs(colour != NULL ? colour : "", stdout);
    fwrite(text, 1, bytes, stdout);
    fputs(cut ? "\xe2\x80\xa6" : "", stdout); /* … */
    fputs(colour != NULL ? "\033[0m" : "", stdout);
    if (!right && !last)
        printf("%*s", padding, "");
    printf("%*s", last ? 0 : GAP, "");
    if (last)
        putchar('\n');
}

void sl_cli_table_limit(struct sl_cli_table *table, uint32_t column, uint32_t width)
{
    if (table->width[column] > width)
        table->width[column] = width;
}

void sl_cli_table_print(struct sl_cli_table *table)
{
    fit(table, sl_text_columns());
    for (uint32_t i = 0; i < table->columns; i++)
        print_cell(table, i, table->headings[i], NULL);
    for (size_t i = 0; i < table->count; i++) {
        print_cell(table, (uint32_t)(i % table->columns), table->cells[i].text,
                   table->cells[i].colour);
        free(table->cells[i].text);
    }
    if (table->dry)
        fputs("starling: no memory for the rest of the table\n", stderr);
    free(table->cells);
    free(table);
}

int sl_cli_print_table(const struct sl_cli *cli, const char *const *headings, uint32_t right,
                       const json_t *rows,
                       void (*add_row)(struct sl_cli_table *table, const json_t *row))
{
    struct sl_cli_table *table = sl_cli_table_create(headings, right);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for a table");
    for (size_t i = 0; i < json_array_size(rows); i++)
        add_row(table, json_array_get(rows, i));
    sl_cli_table_print(table);
    return SL_CLI_OK;
}
