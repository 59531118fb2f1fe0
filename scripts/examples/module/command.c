/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements `starling banner`. */
#include <stdio.h>

#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/text.h"

static int run(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *answer = NULL;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind < argc)
        return sl_cli_request(cli, "set_banner", json_pack("{s:s}", "text", argv[optind]), NULL);
    const int code = sl_cli_request(cli, "banner", NULL, &answer);
    if (code == SL_CLI_OK)
        puts(sl_text_sanitized_json_field(answer, "text").text); /* sanitizes untrusted text */
    return code;
}

static const struct sl_cli_command command = {
    .name = "banner",
    .arguments = "[TEXT]",
    .summary = "Show or set the cluster's banner",
    .group = SL_CLI_GROUP_MESSAGING,
    .examples = "  starling banner hello\n",
    .help = "",
    .run = run,
};

const struct sl_cli_command *const sl_banner_commands[] = {&command, NULL};
