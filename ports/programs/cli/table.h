/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Aligned text tables for terminal output. */
#include "ports/programs/cli/cli.h"

#define SL_CLI_TABLE_COLUMNS_MAX 12

struct sl_cli_table; /* opaque */

/*
 * Create a table. `headings` is NULL-terminated, and `right` is a bitmask of the right-aligned
 * columns. Returns NULL if out of memory.
 */
struct sl_cli_table *sl_cli_table_create(const char *const *headings, uint32_t right);

/* Sanitize and append the next cell, in row order. The color is an escape sequence or NULL. */
void sl_cli_table_add(struct sl_cli_table *table, const char *color, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Append a cell whose text is already safe for a terminal. */
void sl_cli_table_add_sanitized(struct sl_cli_table *table, const char *color, const char *clean);

/* Append a string or integer field of a JSON object as the next cell. */
void sl_cli_table_add_field(struct sl_cli_table *table, const json_t *object, const char *name);

/* Limit the width of a column. Call this after adding the last row. */
void sl_cli_table_limit_width(struct sl_cli_table *table, uint32_t column, uint32_t width);

/*
 * Print the table to stdout and destroy it. The widest columns are truncated to fit the terminal.
 */
void sl_cli_table_print(struct sl_cli_table *table);

/*
 * Print a table with one row per array element. Returns SL_CLI_OK, or an exit code after printing
 * an error.
 */
int sl_cli_print_table(const struct sl_cli *cli, const char *const *headings, uint32_t right,
                       const json_t *rows,
                       void (*add_row)(struct sl_cli_table *table, const json_t *row));
