/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/text.h"
#include "ports/control/sanitize.h"

static bool has_value(const struct sl_node_change *change)
{
    return change->type <= SL_NODE_CHANGE_SET;
}

/* "lost": changes are missing before this one. */
static const char *type_name(const struct sl_node_change *change)
{
    static const char *const names[] = {"present", "set", "deleted", "expired", "forgotten"};
    if (change->lost > 0)
        return "lost";
    return change->type <= SL_NODE_CHANGE_FORGOTTEN ? names[change->type] : "?";
}

static int print_json(const struct sl_cli *cli, const struct sl_node_change *change)
{
    json_t *line = json_pack("{s:s, s:I}", "change", type_name(change), "time_ns",
                             (json_int_t)change->time_ns);
    json_t *item = change->lost > 0 ? json_object() : sl_item_json(&change->item);
    json_object_update(line, item);
    json_decref(item);
    return sl_cli_print_json(cli, line, JSON_COMPACT);
}

static int print_text(const struct sl_cli *cli, const struct sl_node_change *change)
{
    const struct sl_soft_item *item = &change->item;
    char when[SL_TIME_TEXT_BYTES], left[SL_ITEM_TIME_BYTES];
    char owner[SL_ITEM_OWNER_BYTES], value[SL_ITEM_VALUE_BYTES];
    char clean_owner[10 * SL_ITEM_OWNER_BYTES], clean_key[SL_TEXT_CLEAN_BYTES];
    char clean_value[10 * SL_ITEM_VALUE_BYTES];
    sl_text_time(when, change->time_ns);
    sl_item_owner(owner, item);
    sl_text_sanitize(clean_owner, sizeof(clean_owner), owner);
    sl_text_sanitize(clean_key, sizeof(clean_key), item->key);
    sl_item_value(value, item);
    sl_text_sanitize(clean_value, sizeof(clean_value), value);
    printf("%s  %-9s  %s  %s", when, type_name(change), clean_owner, clean_key);
    if (has_value(change))
        printf("  %s", clean_value);
    sl_item_time(left, item->left_ns);
    if (has_value(change) && item->left_ns != 0)
        printf("  for %s", left);
    putchar('\n');
    return sl_cli_flush(cli);
}

static int print(const struct sl_cli *cli, const struct sl_node_change *change)
{
    if (cli->json)
        return print_json(cli, change);
    if (change->lost == 0)
        return print_text(cli, change);
    fputs("starling watch: changes are missing here, because they came faster than they were read; "
          "all present keys follow\n",
          stderr);
    return SL_CLI_OK;
}

static int print_all(struct sl_cli *cli, bool all)
{
    bool more = true;
    int code = SL_CLI_OK;
    while (code == SL_CLI_OK && more) {
        struct sl_node_change change;
        sl_cli_await(cli, -1);
        code = sl_cli_receive(cli, &change, sizeof(change), &more);
        sl_control_sanitize_item(&change.item);
        bool is_shown = all || !sl_item_is_internal(change.item.key);
        if (code == SL_CLI_OK && more && is_shown)
            code = print(cli, &change);
    }
    return code;
}

static const struct option options[] = {
    {"owner", required_argument, NULL, 'o'}, {"all", no_argument, NULL, 'a'}, SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    const char *owner = NULL;
    bool all = false;
    int letter;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1) {
        all |= letter == 'a';
        owner = letter == 'o' ? optarg : owner;
    }
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    struct sl_control_state_key key = sl_item_select(cli, owner, optind < argc ? argv[optind] : "");
    setvbuf(stdout, NULL, _IOLBF, 0); /* so that the reader of a pipe gets each change at once */
    int code = sl_cli_open(cli);
    if (code != SL_CLI_OK)
        return code;
    code = sl_cli_send(cli, SL_CONTROL_WATCH, &key, sizeof(key));
    if (code == SL_CLI_OK)
        sl_control_client_wait_forever(&cli->client, true);
    if (code == SL_CLI_OK)
        code = print_all(cli, all || sl_item_is_internal(key.key));
    sl_control_client_close(&cli->client);
    return code;
}

const struct sl_cli_command sl_cli_watch = {
    .name = "watch",
    .arguments = "[PREFIX]",
    .summary = "Shows the keys that begin with PREFIX, then each change as it comes.",
    .help = "  --owner NAME   only keys of this member\n"
            "  --all          also the keys that nodes write for each other, which begin with\n"
            "                 starling/ (for `health` and `aggregate`)\n"
            "  It goes on until it is interrupted. If changes come faster than they are read, it\n"
            "  says so, and shows all keys again.\n",
    .options = options,
    .run = run,
};
