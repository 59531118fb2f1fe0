/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/text.h"

static int print_text(const struct sl_cli *cli, const json_t *change)
{
    const bool has_value =
        sl_json_is(change, "change", "present") || sl_json_is(change, "change", "set");
    char when[SL_TIME_TEXT_BYTES], left[SL_ITEM_TIME_BYTES];
    char owner[SL_ITEM_OWNER_BYTES], value[SL_ITEM_VALUE_BYTES], clean[10 * SL_ITEM_VALUE_BYTES];
    sl_text_time(when, sl_json_number(change, "time_ns"));
    sl_item_owner(owner, change);
    sl_item_value(value, change);
    sl_text_sanitize(clean, sizeof(clean), value);
    printf("%s  %-9s  %s  %s", when, sl_text_field(change, "change").text, sl_text_safe(owner).text,
           sl_text_field(change, "key").text);
    if (has_value)
        printf("  %s", clean);
    sl_item_time(left, sl_json_number(change, "left_ns"));
    if (has_value && sl_json_has(change, "left_ns"))
        printf("  for %s", left);
    putchar('\n');
    return sl_cli_flush(cli);
}

static int print(const struct sl_cli *cli, json_t *change)
{
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(change), JSON_COMPACT);
    if (!sl_json_is(change, "change", "lost"))
        return print_text(cli, change);
    fputs("starling watch: changes are missing here, because they came faster than they were read; "
          "all present keys follow\n",
          stderr);
    return SL_CLI_OK;
}

static int print_all(struct sl_cli *cli, bool all)
{
    json_auto_t *change = NULL;
    bool more = true;
    int code = SL_CLI_OK;
    while (code == SL_CLI_OK && more) {
        sl_cli_await(cli, -1);
        code = sl_cli_receive(cli, &change, &more);
        if (more && (all || !sl_item_is_internal(sl_json_text(change, "key"))))
            code = print(cli, change);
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
    const char *prefix = optind < argc ? argv[optind] : "";
    setvbuf(stdout, NULL, _IOLBF, 0); /* so that the reader of a pipe gets each change at once */
    const int code = sl_cli_send(cli, "watch", sl_item_select(cli, owner, prefix));
    return code != SL_CLI_OK ? code : print_all(cli, all || sl_item_is_internal(prefix));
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
