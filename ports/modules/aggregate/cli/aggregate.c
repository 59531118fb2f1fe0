/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling kv aggregate` command. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/api/limits.h"
#include "lib/api/macros.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/item.h"

#define WAIT_NS          (5ull * SL_SECOND_NS)
#define POLL_INTERVAL_NS (100 * SL_MILLISECOND_NS) /* interval between polls for samples */

_Static_assert(SL_AGGREGATES_MAX == 4 && SL_AGGREGATE_KEY_BYTES_MAX == 49,
               "the texts below name these limits");

struct query {
    const char *key, *zone; /* an empty zone selects all members */
    uint64_t wait_ns;
};

static void parse_option(const struct sl_cli *cli, int opt, struct query *query)
{
    if (opt == 'w') {
        query->wait_ns = sl_cli_parse_duration(cli, "--wait", optarg, SL_AGGREGATE_REQUEST_TTL_NS);
        return;
    }
    if (optarg[0] == '\0' || strlen(optarg) > SL_ZONE_BYTES_MAX)
        sl_cli_usage(cli, "invalid zone name '%.80s'", optarg);
    query->zone = optarg;
}

static const struct option options[] = {
    {"zone", required_argument, NULL, 'z'}, {"wait", required_argument, NULL, 'w'}, SL_CLI_OPTIONS};

static struct query parse_arguments(struct sl_cli *cli, int argc, char **argv)
{
    struct query query = {.zone = "", .wait_ns = WAIT_NS};
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1)
        parse_option(cli, opt, &query);
    if (optind == argc)
        sl_cli_usage(cli, "missing key");
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    if (sl_item_check_key(cli, argv[optind]) > SL_AGGREGATE_KEY_BYTES_MAX)
        sl_cli_usage(cli, "key '%s' is too long to aggregate: the limit is %d bytes", argv[optind],
                     SL_AGGREGATE_KEY_BYTES_MAX);
    query.key = argv[optind];
    return query;
}

/* Start sampling, and poll until every member is sampled or wait_ns has elapsed. */
static int collect_samples(struct sl_cli *cli, const struct query *query, json_t **out)
{
    const struct timespec pause = {.tv_nsec = POLL_INTERVAL_NS};
    json_auto_t *wanted =
        json_pack("{s:s, s:o}", "key", query->key, "zone", sl_json_from_text(query->zone));
    int code = sl_cli_request(cli, "sample", json_incref(wanted), NULL);
    uint64_t samples = 0;
    for (uint64_t at_ns = 0; code == SL_CLI_OK; at_ns += POLL_INTERVAL_NS) {
        json_decref(*out);
        code = sl_cli_request(cli, "aggregate", json_incref(wanted), out);
        samples = sl_json_get_u64(*out, "samples");
        if ((samples != 0 && samples == sl_json_get_u64(*out, "members")) ||
            at_ns >= query->wait_ns)
            break;
        nanosleep(&pause, NULL);
    }
    if (code == SL_CLI_OK && samples == 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no samples received%s",
                           query->zone[0] != '\0' ? "; does the zone have live members?" : "");
    return code;
}

/*
 * Explain why no sample had a value: use the local key-value store to tell whether the key is
 * missing or is not an integer.
 */
static int explain_empty_result(struct sl_cli *cli, const char *key)
{
    json_auto_t *items = NULL;
    const json_t *text = NULL;
    char value[SL_ITEM_VALUE_BYTES], member[SL_ITEM_MEMBER_BYTES];
    bool has_number = false;
    int code = sl_cli_request_list(cli, "list", sl_item_build_filter(cli, NULL, key), &items);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        bool is_match = !sl_json_get_bool(item, "orphan") && sl_json_field_equals(item, "key", key);
        has_number |= is_match && sl_json_field_equals(item, "type", "number");
        text = is_match ? item : text;
    }
    if (code == SL_CLI_OK && !has_number && text == NULL)
        code =
            sl_cli_fail(cli, SL_CLI_REFUSED,
                        "no live member has the key '%s'; `starling kv list` lists all keys", key);
    if (code == SL_CLI_OK && !has_number) {
        sl_item_format_value(value, text);
        sl_item_format_member(member, text);
        code = sl_cli_fail(cli, SL_CLI_REFUSED,
                           "key '%s' has the non-integer value '%.40s' on %s; scale fractions to "
                           "integers, such as 75 for 0.75",
                           key, value, member);
    }
    return code;
}

static double get_double(const json_t *result, const char *name)
{
    return json_number_value(json_object_get(result, name));
}

static void print_estimate(const char *name, double value, double error)
{
    printf("  %-8s %.10g", name, value);
    if (error != 0)
        printf(" +- %.2g", error);
    putchar('\n');
}

static void print_aggregate(const json_t *result)
{
    static const struct {
        const char *name;
        uint32_t percent;
    } rows[] = {{"min", 0}, {"p50", 50}, {"p90", 90}, {"p99", 99}, {"max", 100}};
    printf("%" PRIu64 " live members, %" PRIu64 " sampled\n", sl_json_get_u64(result, "members"),
           sl_json_get_u64(result, "samples"));
    print_estimate("count", get_double(result, "count"), get_double(result, "count_error"));
    if (get_double(result, "count") == 0)
        return;
    print_estimate("sum", get_double(result, "sum"), get_double(result, "sum_error"));
    print_estimate("mean", get_double(result, "mean"), get_double(result, "mean_error"));
    for (size_t i = 0; i < SL_COUNT_OF(rows); i++)
        printf("  %-8s %lld\n", rows[i].name,
               json_integer_value(
                   json_array_get(json_object_get(result, "percentiles"), rows[i].percent)));
}

static int run_aggregate(struct sl_cli *cli, int argc, char **argv)
{
    struct query query = parse_arguments(cli, argc, argv);
    json_auto_t *aggregate = NULL;
    int code = collect_samples(cli, &query, &aggregate);
    if (code == SL_CLI_OK && get_double(aggregate, "count") == 0)
        code = explain_empty_result(cli, query.key);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(aggregate), 0);
    print_aggregate(aggregate);
    return SL_CLI_OK;
}

static const char *describe_error(int error)
{
    return error == EBUSY ? "the cluster is already sampling the maximum of 4 keys (3 for "
                            "read-only users); try again in a minute"
                          : sl_item_explain_refusal(error);
}

const struct sl_cli_command sl_cli_aggregate = {
    .name = "kv aggregate",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "KEY",
    .summary = "Show the sum, mean, and percentiles of a key across live members",
    .help = "Members exchange samples of the key for one minute. Only integers are included.\n"
            "Results are exact if every member is sampled, and otherwise have a 99% confidence\n"
            "interval. Samples can be a few seconds old. JSON output includes every\n"
            "percentile.\n"
            "\n"
            "A cluster can sample 4 keys at a time, each up to 49 bytes long. Read-only users\n"
            "can start sampling up to 3 keys.\n"
            "\n"
            "Options:\n"
            "  --zone NAME          Include only members in this zone.\n"
            "  --wait DURATION      Maximum time to wait for samples, up to 60s (default: 5s).\n",
    .examples = "  starling kv aggregate load --zone east\n",
    .refusal = describe_error,
    .options = options,
    .run = run_aggregate,
};

const struct sl_cli_command *const sl_aggregate_commands[] = {&sl_cli_aggregate, NULL};
