/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/items.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"

/* A value's greatest width in columns, so that a long one does not tear the table apart. */
#define VALUE_COLUMNS 64

/* Prints one line per key, like `starling members` per member. */
static int print_json(const struct sl_items *items)
{
    printf("{\"schema\": %d, \"state\": [", SL_CLI_SCHEMA);
    for (size_t i = 0; i < items->count; i++) {
        json_t *item = sl_item_json(items->all[i]);
        fputs(i > 0 ? ",\n  " : "\n  ", stdout);
        sl_text_json_write(item, 0, stdout);
        json_decref(item);
    }
    puts(items->count > 0 ? "\n]}" : "]}");
    return SL_CLI_OK;
}

static void add_row(struct sl_cli_table *table, const struct sl_soft_item *item, bool expire)
{
    char owner[SL_ITEM_OWNER_BYTES], value[SL_ITEM_VALUE_BYTES], time[SL_ITEM_TIME_BYTES];
    sl_item_owner(owner, item);
    sl_item_value(value, item);
    sl_cli_table_add(table, NULL, "%s", owner);
    sl_cli_table_add(table, NULL, "%s", item->key);
    sl_item_time(time, sl_item_age_ns(item));
    sl_cli_table_add(table, NULL, "%s", time);
    sl_item_time(time, item->left_ns);
    if (expire)
        sl_cli_table_add(table, NULL, "%s", item->left_ns != 0 ? time : "");
    sl_cli_table_add(table, NULL, "%s", value);
}

static int print_table(const struct sl_cli *cli, const struct sl_items *items)
{
    /* Values come last, because a long one would widen all lines. */
    const char *headings[SL_CLI_TABLE_COLUMNS_MAX + 1] = {"OWNER", "KEY", "AGE", "VALUE"};
    bool expire = false;
    for (size_t i = 0; i < items->count; i++)
        expire |= items->all[i]->left_ns != 0;
    if (expire) {
        headings[3] = "TIME LEFT";
        headings[4] = "VALUE";
    }
    struct sl_cli_table *table = sl_cli_table_create(headings, 0);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for a table");
    for (size_t i = 0; i < items->count; i++)
        add_row(table, items->all[i], expire);
    sl_cli_table_limit(table, expire ? 4 : 3, VALUE_COLUMNS);
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static const struct option options[] = {{"owner", required_argument, NULL, 'o'},
                                        {"prefix", required_argument, NULL, 'p'},
                                        {"all", no_argument, NULL, 'a'},
                                        SL_CLI_OPTIONS};

static struct sl_control_state_key take_arguments(struct sl_cli *cli, int argc, char **argv,
                                                  bool *all)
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
    return sl_item_select(cli, owner, prefix != NULL ? prefix : "");
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_items items = {0};
    bool all = false;
    struct sl_control_state_key key = take_arguments(cli, argc, argv, &all);
    int code = sl_items_fetch(cli, &key, &items);
    if (!all && !sl_item_is_internal(key.key))
        sl_items_hide_internal(&items);
    sl_items_sort(&items);
    if (code == SL_CLI_OK)
        code = cli->json ? print_json(&items) : print_table(cli, &items);
    sl_items_free(&items);
    return code;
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
