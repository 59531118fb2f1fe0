/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"

/* A value's greatest width in columns, so that a long one does not tear the table apart. */
#define VALUE_COLUMNS 64

/* Prints one line per key, like `starling members` per member. */
static int print_json(const json_t *items)
{
    printf("{\"schema\": %d, \"state\": [", SL_CLI_SCHEMA);
    for (size_t i = 0; i < json_array_size(items); i++) {
        fputs(i > 0 ? ",\n  " : "\n  ", stdout);
        sl_text_json_write(json_array_get(items, i), 0, stdout);
    }
    puts(json_array_size(items) > 0 ? "\n]}" : "]}");
    return SL_CLI_OK;
}

static void add_row(struct sl_cli_table *table, const json_t *item, bool expire)
{
    char owner[SL_ITEM_OWNER_BYTES], value[SL_ITEM_VALUE_BYTES], time[SL_ITEM_TIME_BYTES];
    sl_item_owner(owner, item);
    sl_item_value(value, item);
    sl_cli_table_add(table, NULL, "%s", owner);
    sl_cli_table_add_field(table, item, "key");
    sl_item_time(time, sl_json_number(item, "age_ns"));
    sl_cli_table_add(table, NULL, "%s", time);
    sl_item_time(time, sl_json_number(item, "left_ns"));
    if (expire)
        sl_cli_table_add(table, NULL, "%s", sl_json_has(item, "left_ns") ? time : "");
    sl_cli_table_add(table, NULL, "%s", value);
}

static int print_table(const struct sl_cli *cli, const json_t *items)
{
    /* Values come last, because a long one would widen all lines. */
    const char *headings[SL_CLI_TABLE_COLUMNS_MAX + 1] = {"OWNER", "KEY", "AGE", "VALUE"};
    bool expire = false;
    for (size_t i = 0; i < json_array_size(items); i++)
        expire |= sl_json_has(json_array_get(items, i), "left_ns");
    if (expire) {
        headings[3] = "TIME LEFT";
        headings[4] = "VALUE";
    }
    struct sl_cli_table *table = sl_cli_table_create(headings, 0);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for a table");
    for (size_t i = 0; i < json_array_size(items); i++)
        add_row(table, json_array_get(items, i), expire);
    sl_cli_table_limit(table, expire ? 4 : 3, VALUE_COLUMNS);
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static const struct option options[] = {{"owner", required_argument, NULL, 'o'},
                                        {"prefix", required_argument, NULL, 'p'},
                                        {"all", no_argument, NULL, 'a'},
                                        SL_CLI_OPTIONS};

static json_t *take_arguments(struct sl_cli *cli, int argc, char **argv, bool *all)
{
    const char *owner = NULL, *prefix = NULL;
    int letter;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1) {
        if (letter == 'a')
            *all = true;
        else
            *(letter == 'o' ? &owner : &prefix) = optarg;
    }
    if (prefix == NULL && optind < argc)
        prefix = argv[optind++];
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    *all |= prefix != NULL && sl_item_is_internal(prefix);
    return sl_item_select(cli, owner, prefix != NULL ? prefix : "");
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *items = NULL, *shown = json_array();
    bool all = false;
    const int code = sl_cli_list(cli, "state", take_arguments(cli, argc, argv, &all), &items);
    if (code != SL_CLI_OK)
        return code;
    for (size_t i = 0; i < json_array_size(items); i++) {
        if (all || !sl_item_is_internal(sl_json_text(json_array_get(items, i), "key")))
            json_array_append(shown, json_array_get(items, i));
    }
    sl_json_sort(shown, (const char *const[]){"owner", "owner_id", "key", NULL});
    return cli->json ? print_json(shown) : print_table(cli, shown);
}

const struct sl_cli_command sl_cli_state = {
    .name = "state",
    .arguments = "[PREFIX]",
    .summary = "Lists the keys that members have set, and their values.",
    .help = "  PREFIX         only keys that begin with PREFIX; --prefix PREFIX does the same\n"
            "  --owner NAME   only keys of this member\n"
            "  --all          also the keys that nodes write for each other, which begin with\n"
            "                 starling/ (for `health` and `aggregate`)\n"
            "  An owner that is dead or has left is marked as gone. Long values are cut short;\n"
            "  `starling get` and --json show them whole.\n",
    .options = options,
    .run = run,
};
