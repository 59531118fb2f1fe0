/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>

#include "ports/cli/cli.h"
#include "ports/control/sanitize.h"

static const struct option options[] = {SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_node_keys keys;
    (void)sl_cli_next_option(cli, argc, argv);
    int code = sl_cli_ask(cli, SL_CONTROL_KEY_LIST, NULL, 0, &keys, sizeof(keys));
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_keys(&keys);
    for (uint32_t i = 0; i < keys.count; i++)
        printf("%04x\n", keys.keys[i].id);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_keyring = {
    .name = "keyring",
    .arguments = "",
    .summary = "Shows the keys that frames are sealed with.",
    .help = "",
    .options = options,
    .run = run,
};
