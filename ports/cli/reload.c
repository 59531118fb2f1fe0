/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"
#include "ports/control/sanitize.h"

/* keys: separated by ", ". */
static json_t *list_of(char *keys)
{
    json_t *list = json_array();
    char *rest = NULL;
    for (char *key = strtok_r(keys, ", ", &rest); key != NULL; key = strtok_r(NULL, ", ", &rest))
        json_array_append_new(list, sl_text_json(key));
    return list;
}

static int print(const struct sl_cli *cli, struct sl_node_reloaded *r)
{
    char taken[SL_TEXT_CLEAN_BYTES], waiting[SL_TEXT_CLEAN_BYTES];
    if (cli->json)
        return sl_cli_print_json(cli,
                                 json_pack("{s:o, s:o}", "taken", list_of(r->taken),
                                           "needs_restart", list_of(r->waiting)),
                                 0);
    sl_text_sanitize(taken, sizeof(taken), r->taken);
    sl_text_sanitize(waiting, sizeof(waiting), r->waiting);
    printf("taken over:      %s\n", taken[0] != '\0' ? taken : "nothing");
    printf("needs a restart: %s\n", waiting[0] != '\0' ? waiting : "nothing");
    return SL_CLI_OK;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_node_reloaded reloaded;
    sl_cli_no_arguments(cli, argc, argv);
    int code = sl_cli_ask(cli, SL_CONTROL_RELOAD, NULL, 0, &reloaded, sizeof(reloaded));
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_reloaded(&reloaded);
    if (reloaded.error[0] != '\0')
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", reloaded.error);
    return print(cli, &reloaded);
}

static const char *refusal(int error)
{
    return error == EINPROGRESS ? "it is already reading its configuration; try again" : NULL;
}

const struct sl_cli_command sl_cli_reload = {
    .name = "reload",
    .arguments = "",
    .summary = "Makes the node read its configuration again.",
    .help = "The log level, seeds, tags and BFD neighbours change at once; settings that need a\n"
            "restart are listed. A file with an error changes nothing.\n",
    .refusal = refusal,
    .run = run,
};
