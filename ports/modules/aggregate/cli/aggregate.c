/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling kv aggregate` command. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/host/limits.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/item.h"

struct query {
    const char *key, *zone; /* an empty zone selects all members */
};

static const struct option options[] = {{"zone", required_argument, NULL, 'z'}, SL_CLI_OPTIONS};

static struct query parse_arguments(struct sl_cli *cli, int argc, char **argv)
{
    struct query query = {.zone = ""};
    while (sl_cli_next_option(cli, argc, argv) != -1) {
        if (optarg[0] == '\0' || strlen(optarg) > SL_ZONE_BYTES_MAX)
            sl_cli_usage(cli, "invalid zone name '%.80s'", optarg);
        sl_cli_check_name(cli, "--zone", optarg);
        query.zone = optarg;
    }
    if (optind == argc)
        sl_cli_usage(cli, "missing key");
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    sl_item_check_key(cli, argv[optind]);
    query.key = argv[optind];
    return query;
}

static int explain_empty_result(struct sl_cli *cli, const struct query *query, const json_t *result)
{
    if (sl_json_get_u64(result, "members") == 0 && query->zone[0] != '\0')
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "zone '%s' has no live members; `starling members` shows the zones",
                           query->zone);
    if (sl_json_get_u64(result, "non_integer") > 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "key '%s' has only non-integer values; scale fractions to integers, "
                           "such as 75 for 0.75",
                           query->key);
    return sl_cli_fail(cli, SL_CLI_REFUSED,
                       "no live member%s has the key '%s'; `starling kv list` lists all keys",
                       query->zone[0] != '\0' ? " in this zone" : "", query->key);
}

static void print_number(const char *name, const json_t *number)
{
    if (json_is_integer(number))
        printf("  %-8s %lld\n", name, json_integer_value(number));
    else
        printf("  %-8s %.10g\n", name, json_real_value(number));
}

static void print_aggregate(const json_t *result)
{
    static const struct {
        const char *name;
        uint32_t percent;
    } rows[] = {{"min", 0}, {"p50", 50}, {"p90", 90}, {"p99", 99}, {"max", 100}};
    const json_t *percentiles = json_object_get(result, "percentiles");
    printf("%" PRIu64 " live members\n", sl_json_get_u64(result, "members"));
    print_number("count", json_object_get(result, "count"));
    print_number("sum", json_object_get(result, "sum"));
    print_number("mean", json_object_get(result, "mean"));
    for (size_t i = 0; i < SL_COUNT_OF(rows); i++)
        print_number(rows[i].name, json_array_get(percentiles, rows[i].percent));
}

static int run_aggregate(struct sl_cli *cli, int argc, char **argv)
{
    const struct query query = parse_arguments(cli, argc, argv);
    json_auto_t *result = NULL;
    const int code = sl_cli_request(
        cli, "aggregate",
        json_pack("{s:s, s:o}", "key", query.key, "zone", sl_json_from_text(query.zone)), &result);
    if (code != SL_CLI_OK)
        return code;
    if (sl_json_get_u64(result, "count") == 0)
        return explain_empty_result(cli, &query, result);
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(result), 0);
    print_aggregate(result);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_aggregate = {
    .name = "kv aggregate",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "KEY",
    .summary = "Show the sum, mean, and percentiles of a key across live members",
    .help = "The results are computed from this node's copy of the values. Only integers are\n"
            "included. JSON output includes every percentile.\n"
            "\n"
            "Options:\n"
            "  --zone NAME          Include only members in this zone.\n",
    .examples = "  starling kv aggregate load --zone east\n",
    .options = options,
    .run = run_aggregate,
};

const struct sl_cli_command *const sl_aggregate_commands[] = {&sl_cli_aggregate, NULL};
