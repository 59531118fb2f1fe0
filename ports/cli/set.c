/* SPDX-License-Identifier: BSD-3-Clause */
#include <ctype.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/soft_state.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/payload.h"
#include "ports/cli/text.h"
#include "ports/os/plain_text.h"

struct wishes {
    const char *key, *value;
    const char *path; /* the file with the value, if `value` is NULL */
    uint64_t ttl_ns;
    bool is_text;
};

/* A whole number as `starling get` prints it; "007" or "+1" would not come back as written. */
static bool is_number(const char *text, int64_t *number)
{
    char again[24];
    int64_t value = strtoll(text, NULL, 10);
    snprintf(again, sizeof(again), "%" PRId64, value);
    bool is_same = strcmp(again, text) == 0;
    if (is_same)
        *number = value;
    return is_same;
}

/* Detects text such as "0.75" or "007", so that the user can be warned that it cannot be summed
 * up. */
static bool looks_like_number(const char *text)
{
    char *end;
    size_t bytes = strlen(text);
    (void)strtod(text, &end);
    return bytes > 0 && *end == '\0' && isdigit((unsigned char)text[bytes - 1]);
}

static uint64_t parse_ttl(const struct sl_cli *cli, const char *text)
{
    uint64_t ttl_ns;
    if (!sl_quantity_parse(text, sl_time_units, &ttl_ns) || ttl_ns == 0 ||
        ttl_ns > SL_SOFT_TTL_NS_MAX)
        sl_cli_usage(cli,
                     "--ttl '%s' is not a time of up to %lluh; write a whole number and its unit "
                     "(ns, us, ms, s, m, h), such as 30s",
                     text, SL_SOFT_TTL_NS_MAX / 3600000000000);
    return ttl_ns;
}

static const struct option options[] = {{"ttl", required_argument, NULL, 'l'},
                                        {"text", no_argument, NULL, 'x'},
                                        {"file", required_argument, NULL, 'f'},
                                        SL_CLI_OPTIONS};

static void take_options(struct sl_cli *cli, int argc, char **argv, struct wishes *wishes)
{
    int letter;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1) {
        if (letter == 'l')
            wishes->ttl_ns = parse_ttl(cli, optarg);
        else if (letter == 'f')
            wishes->path = optarg;
        else
            wishes->is_text = true;
    }
}

static struct wishes take_arguments(struct sl_cli *cli, int argc, char **argv)
{
    struct wishes wishes = {.value = sl_payload_take_negative(&argc, argv)};
    take_options(cli, argc, argv, &wishes);
    if (optind == argc)
        sl_cli_usage(cli, "which key?");
    wishes.key = argv[optind++];
    sl_item_check_key(cli, wishes.key);
    if (wishes.value == NULL && optind < argc)
        wishes.value = argv[optind++];
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (wishes.value == NULL && wishes.path == NULL)
        sl_cli_usage(cli, "which value? '' is an empty one; --file PATH reads it from a file");
    return wishes;
}

static int fill(const struct sl_cli *cli, const struct wishes *wishes, struct sl_soft_write *write)
{
    const struct sl_payload_source source = {
        .what = "value", .word = wishes->value, .path = wishes->path, .most = SL_VALUE_BYTES_MAX};
    size_t bytes;
    write->ttl_ns = wishes->ttl_ns;
    write->key_bytes = (uint8_t)strlen(wishes->key);
    memcpy(write->bytes, wishes->key, write->key_bytes);
    int code = sl_payload_take(cli, &source, write->bytes + write->key_bytes, &bytes);
    if (wishes->value != NULL && !wishes->is_text && is_number(wishes->value, &write->number))
        write->type = SL_VALUE_NUMBER;
    else
        write->value_bytes = (uint16_t)bytes;
    return code;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct wishes wishes = take_arguments(cli, argc, argv);
    struct sl_soft_write write = {0};
    char clean[SL_TEXT_CLEAN_BYTES];
    int code = fill(cli, &wishes, &write);
    size_t bytes = offsetof(struct sl_soft_write, bytes) + write.key_bytes + write.value_bytes;
    if (code == SL_CLI_OK)
        code = sl_cli_ask(cli, SL_CONTROL_SET, &write, (uint32_t)bytes, NULL, 0);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "set", sl_text_json(wishes.key)), 0);
    sl_text_sanitize(clean, sizeof(clean), wishes.key);
    bool is_odd = wishes.value != NULL && !wishes.is_text && write.type == SL_VALUE_BYTES &&
                  looks_like_number(wishes.value);
    printf("The node announces the new value of '%s'%s.\n", clean,
           is_odd ? ", as text: only whole numbers such as 75 are kept as numbers" : "");
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_set = {
    .name = "set",
    .arguments = "KEY VALUE",
    .summary = "Sets a key of this node, whose value all members can read.",
    .help =
        "  --ttl TIME     forgets the value after this time, such as 30s, unless it is set again\n"
        "  --text         keeps a whole number as text\n"
        "  --file PATH    takes the value from a file, as it is; - is standard input\n"
        "  A VALUE such as 42 or -7 is kept as a number, which `starling aggregate` can sum up.\n"
        "  Anything else is text, also 0.75, +1, 007, 42 with a blank or a newline, and\n"
        "  anything from a file. Write shares as percent or per mille.\n"
        "  Keys have up to 63 bytes, values up to 1,024. A new value replaces the old one and its\n"
        "  TTL. After a restart the node has no keys.\n",
    .refusal = sl_item_refusal,
    .options = options,
    .run = run,
};
