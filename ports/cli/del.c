/* SPDX-License-Identifier: BSD-3-Clause */
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/text.h"

static int run(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind == argc)
        sl_cli_usage(cli, "which key?");
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    const char *key = argv[optind];
    sl_item_check_key(cli, key);
    const int code = sl_cli_ask(cli, "del", json_pack("{s:s}", "key", key), NULL);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "deleted", sl_text_json(key)), 0);
    printf("The node announces that '%s' is deleted.\n", sl_text_safe(key).text);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_del = {
    .name = "del",
    .arguments = "KEY",
    .summary = "Deletes a key of this node.",
    .help = "  A member can delete only its own keys.\n",
    .refusal = sl_item_refusal,
    .run = run,
};
