/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/limits.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"

static int fail(const struct sl_cli *cli, const char *name)
{
    switch (cli->client.refusal) {
    case ENOENT:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the node knows no member '%s'; `starling members` lists those it knows",
                           name);
    case EBUSY:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "member '%s' is alive, as far as the node knows; end it, and try again "
                           "when `starling members` shows it dead or left",
                           name);
    case EINVAL:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "'%s' is the node itself; `starling leave` makes it leave", name);
    case EILSEQ:
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "'%s' is not a valid member name; `starling members` lists those it knows", name);
    default:
        return sl_cli_fail_refused(cli);
    }
}

/* An error with one name does not stop the others. */
static int remove_one(struct sl_cli *cli, const char *name, json_t *removed)
{
    const int code =
        sl_cli_try(cli, "remove", json_pack("{s:o}", "name", sl_text_json(name)), NULL);
    if (code != SL_CLI_OK || cli->client.refusal != 0)
        return code != SL_CLI_OK ? code : fail(cli, name);
    json_array_append_new(removed, sl_text_json(name));
    if (!cli->json)
        printf("The node announces that member '%s' is removed.\n", sl_text_safe(name).text);
    return SL_CLI_OK;
}

static int remove_all(struct sl_cli *cli, int count, char **names, json_t *removed)
{
    int worst = SL_CLI_OK;
    for (int i = 0; i < count && worst != SL_CLI_UNREACHABLE; i++) {
        int code = remove_one(cli, names[i], removed);
        worst = code > worst ? code : worst;
    }
    return worst;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind == argc)
        sl_cli_usage(cli, "which member? Its name is missing");
    for (int i = optind; i < argc; i++) {
        if (argv[i][0] == '\0' || strlen(argv[i]) > SL_NAME_BYTES_MAX)
            sl_cli_usage(cli, "'%.80s' is not a member name, which has 1 to %d bytes", argv[i],
                         SL_NAME_BYTES_MAX);
    }
    json_t *removed = json_array();
    int code = remove_all(cli, argc - optind, argv + optind, removed);
    if (!cli->json)
        json_decref(removed);
    else if (sl_cli_print_json(cli, json_pack("{s:o}", "removed", removed), 0) != SL_CLI_OK)
        return SL_CLI_REFUSED;
    return code;
}

const struct sl_cli_command sl_cli_remove = {
    .name = "remove",
    .arguments = "NAME...",
    .summary = "Removes members that are dead, have left, or are in maintenance.",
    .help = "  No member tries to reach them any more, or lists them. A member that is\n"
            "  still alive refutes this and stays; a restarted one joins as usual.\n",
    .members = "dead left revoked maintenance",
    .run = run,
};
