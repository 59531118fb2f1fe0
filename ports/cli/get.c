/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/api/soft_state.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/payload.h"
#include "ports/cli/text.h"
#include "ports/control/sanitize.h"

static void write_value(const struct sl_soft_item *item, FILE *out)
{
    if (item->type == SL_VALUE_NUMBER)
        fprintf(out, "%" PRId64, item->number);
    else
        fwrite(item->value, 1, item->value_bytes, out);
}

/* SL_CLI_OK if standard output takes the value as it is. */
static int check_output(const struct sl_cli *cli, const struct sl_soft_item *item)
{
    if (!isatty(STDOUT_FILENO) || sl_payload_is_visible(item->value, item->value_bytes))
        return SL_CLI_OK;
    return sl_cli_fail(cli, SL_CLI_REFUSED,
                       "a terminal cannot show this value of %u bytes; write it to a file with "
                       "--file PATH, or use --json",
                       item->value_bytes);
}

static int write_file(const struct sl_cli *cli, const struct sl_soft_item *item, const char *path)
{
    if (strcmp(path, "-") == 0) {
        int code = check_output(cli, item);
        if (code == SL_CLI_OK)
            write_value(item, stdout);
        return code;
    }
    FILE *file = fopen(path, "we");
    if (file != NULL)
        write_value(item, file);
    bool failed = file == NULL || ferror(file);
    if ((file != NULL && fclose(file) != 0) || failed)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot write '%s': %s", path, strerror(errno));
    return SL_CLI_OK;
}

static int print(const struct sl_cli *cli, const struct sl_soft_item *item)
{
    int code = check_output(cli, item);
    if (code != SL_CLI_OK)
        return code;
    write_value(item, stdout);
    if (sl_item_is_text(item))
        putchar('\n');
    return SL_CLI_OK;
}

/* Warns on stderr, because only the value goes to stdout. */
static void warn_of_orphan(const struct sl_soft_item *item)
{
    char clean[SL_TEXT_CLEAN_BYTES];
    sl_text_sanitize(clean, sizeof(clean), item->owner_name);
    fprintf(stderr, "starling get: %s is dead or has left; this is its last known value\n", clean);
}

static const struct option options[] = {{"file", required_argument, NULL, 'f'}, SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    const char *path = NULL;
    struct sl_soft_item item;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        path = optarg;
    if (optind == argc)
        sl_cli_usage(cli, "which key?");
    if (argc - optind > 2)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 2]);
    sl_item_check_key(cli, argv[argc - 1]);
    struct sl_control_state_key key =
        sl_item_select(cli, argc - optind == 2 ? argv[optind] : NULL, argv[argc - 1]);
    int code = sl_cli_ask(cli, SL_CONTROL_GET, &key, sizeof(key), &item, sizeof(item));
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_item(&item);
    if (item.is_orphan && !cli->json)
        warn_of_orphan(&item);
    if (path != NULL)
        code = write_file(cli, &item, path);
    if (code == SL_CLI_OK && cli->json)
        return sl_cli_print_json(cli, sl_item_json(&item), 0);
    return path != NULL ? code : print(cli, &item);
}

const struct sl_cli_command sl_cli_get = {
    .name = "get",
    .arguments = "[OWNER] KEY",
    .summary = "Prints the value that a member, or else this node, has set for a key.",
    .help = "  --file PATH    writes the value to a file, as it is; - is standard output\n"
            "  --json has a binary value as \"base64\", any other as \"value\", and says with "
            "\"orphan\"\n"
            "  whether the owner is dead or has left.\n",
    .options = options,
    .members = "any",
    .run = run,
};
