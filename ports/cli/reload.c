/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"

static void print_keys(const char *label, const json_t *keys)
{
    printf("%-17s%s", label, json_array_size(keys) == 0 ? "nothing" : "");
    for (size_t i = 0; json_is_string(json_array_get(keys, i)); i++)
        printf("%s%s", i > 0 ? ", " : "",
               sl_text_safe(json_string_value(json_array_get(keys, i))).text);
    putchar('\n');
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *result = NULL;
    sl_cli_no_arguments(cli, argc, argv);
    const int code = sl_cli_ask(cli, "reload", NULL, &result);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(result), 0);
    print_keys("taken over:", json_object_get(result, "taken"));
    print_keys("needs a restart:", json_object_get(result, "needs_restart"));
    return SL_CLI_OK;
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
