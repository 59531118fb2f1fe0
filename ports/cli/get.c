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

/* A value's bytes, with a zero behind them; a number's are its digits. */
struct value {
    size_t count;
    char bytes[SL_ITEM_VALUE_BYTES];
};

static struct value value_of(const json_t *item)
{
    struct value v = {0};
    const ssize_t count = sl_json_bytes(item, "value", v.bytes, SL_VALUE_BYTES_MAX);
    if (count < 0)
        sl_item_value(v.bytes, item);
    v.count = count < 0 ? strlen(v.bytes) : (size_t)count;
    return v;
}

/* SL_CLI_OK if standard output takes the value as it is. */
static int check_output(const struct sl_cli *cli, const struct value *value)
{
    if (!isatty(STDOUT_FILENO) || sl_payload_is_visible(value->bytes, value->count))
        return SL_CLI_OK;
    return sl_cli_fail(cli, SL_CLI_REFUSED,
                       "a terminal cannot show this value of %zu bytes; write it to a file with "
                       "--file PATH, or use --json",
                       value->count);
}

static int write_file(const struct sl_cli *cli, const struct value *value, const char *path)
{
    if (strcmp(path, "-") == 0) {
        int code = check_output(cli, value);
        if (code == SL_CLI_OK)
            fwrite(value->bytes, 1, value->count, stdout);
        return code;
    }
    FILE *file = fopen(path, "we");
    if (file != NULL)
        fwrite(value->bytes, 1, value->count, file);
    bool failed = file == NULL || ferror(file);
    if ((file != NULL && fclose(file) != 0) || failed)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot write '%s': %s", path, strerror(errno));
    return SL_CLI_OK;
}

static int print(const struct sl_cli *cli, const struct value *value)
{
    int code = check_output(cli, value);
    if (code != SL_CLI_OK)
        return code;
    fwrite(value->bytes, 1, value->count, stdout);
    if (sl_json_is_text(value->bytes, value->count))
        putchar('\n');
    return SL_CLI_OK;
}

static const struct option options[] = {{"file", required_argument, NULL, 'f'}, SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    const char *path = NULL;
    json_auto_t *item = NULL;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        path = optarg;
    if (optind == argc)
        sl_cli_usage(cli, "which key?");
    if (argc - optind > 2)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 2]);
    sl_item_check_key(cli, argv[argc - 1]);
    json_t *wanted = sl_item_select(cli, argc - optind == 2 ? argv[optind] : NULL, "");
    json_object_set_new(wanted, "key", json_string(argv[argc - 1]));
    int code = sl_cli_ask(cli, "get", wanted, &item);
    if (code != SL_CLI_OK)
        return code;
    const struct value value = value_of(item);
    if (sl_json_flag(item, "orphan") && !cli->json) /* only the value goes to stdout */
        fprintf(stderr, "starling get: %s is dead or has left; this is its last known value\n",
                sl_text_field(item, "owner").text);
    if (path != NULL)
        code = write_file(cli, &value, path);
    if (code == SL_CLI_OK && cli->json)
        return sl_cli_print_json(cli, json_incref(item), 0);
    return path != NULL ? code : print(cli, &value);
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
