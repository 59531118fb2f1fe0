/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Columns on a terminal. */
#include "ports/cli/cli.h"

#define SL_CLI_TABLE_COLUMNS_MAX 11

struct sl_cli_table; /* opaque */

/* headings: NULL-terminated, must outlive the table. right: a bit for each column that is aligned
 * to the right. Returns NULL without memory. */
struct sl_cli_table *sl_cli_table_create(const char *const *headings, uint32_t right);

/* Adds the next cell, row by row. Its text is sanitized. color: an escape sequence or NULL. */
void sl_cli_table_add(struct sl_cli_table *table, const char *color, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds an object's field, a text or a whole number, as the next cell. */
void sl_cli_table_add_field(struct sl_cli_table *table, const json_t *object, const char *name);

/* Cuts a column's cells to `width`. Call it after the last row. */
void sl_cli_table_limit(struct sl_cli_table *table, uint32_t column, uint32_t width);

/* Prints the table to stdout and destroys it. The widest columns are cut until lines fit the
 * terminal. */
void sl_cli_table_print(struct sl_cli_table *table);

/* Prints a table with a row for each element of an array. SL_CLI_OK, or an exit code after printing
 * why. */
int sl_cli_print_table(const struct sl_cli *cli, const char *const *headings, uint32_t right,
                       const json_t *rows,
                       void (*add_row)(struct sl_cli_table *table, const json_t *row));
