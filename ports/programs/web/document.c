/* SPDX-License-Identifier: BSD-3-Clause */
/* Command that prints an embedded file. */
#include "ports/programs/web/document.h"

#include <stdio.h>
#include <string.h>

#include "ports/programs/cli/fail.h"
#include "ports/programs/web/resource.h"

static int print_embedded_file(struct sl_cli *cli, int argc, char **argv)
{
    const struct sl_http_file *file = sl_http_files;
    while (file->name != NULL && argc > 1 && strcmp(file->name, argv[1]) != 0)
        file++;
    if (file->name == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the requested file is not included in this build of starling-web");
    fwrite(file->bytes, 1, file->count, stdout);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_http_document = {.name = "document", .run = print_embedded_file};
