/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/api/limits.h"
#include "lib/api/soft_state.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/items.h"
#include "ports/cli/text.h"
#include "ports/os/plain_text.h"

#define WAIT_NS  (5ull * 1000000000)
#define AGAIN_NS (100ull * 1000000) /* between two polls of the samples */

_Static_assert(SL_AGGREGATES_MAX == 4 && SL_AGGREGATE_KEY_BYTES_MAX == 49,
               "the texts below name these limits");

struct wishes {
    struct sl_control_sampled sampled;
    uint64_t wait_ns;
};

static void take_option(const struct sl_cli *cli, int letter, struct wishes *wishes)
{
    if (letter == 'w') {
        if (!sl_quantity_parse(optarg, sl_time_units, &wishes->wait_ns) || wishes->wait_ns == 0 ||
            wishes->wait_ns > SL_AGGREGATE_ASKED_NS)
            sl_cli_usage(cli,
                         "--wait '%s' is not a time of up to %llus; write a whole number and its "
                         "unit, such as 10s",
                         optarg, SL_AGGREGATE_ASKED_NS / 1000000000);
        return;
    }
    if (optarg[0] == '\0' || strlen(optarg) >= sizeof(wishes->sampled.zone))
        sl_cli_usage(cli, "--zone '%.80s' is not a valid zone name", optarg);
    strcpy(wishes->sampled.zone, optarg);
}

static const struct option options[] = {
    {"zone", required_argument, NULL, 'z'}, {"wait", required_argument, NULL, 'w'}, SL_CLI_OPTIONS};

static struct wishes take_arguments(struct sl_cli *cli, int argc, char **argv)
{
    struct wishes wishes = {.wait_ns = WAIT_NS};
    int letter;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1)
        take_option(cli, letter, &wishes);
    if (optind == argc)
        sl_cli_usage(cli, "which key?");
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    sl_item_check_key(cli, argv[optind]);
    if (strlen(argv[optind]) > SL_AGGREGATE_KEY_BYTES_MAX)
        sl_cli_usage(cli, "'%s' is longer than the %d bytes that a key of an aggregate may have",
                     argv[optind], SL_AGGREGATE_KEY_BYTES_MAX);
    strcpy(wishes.sampled.key, argv[optind]);
    return wishes;
}

/* Waits until the samples have all members, or for wait_ns. */
static int gather(struct sl_cli *cli, const struct wishes *wishes, struct sl_aggregate *out)
{
    const struct timespec pause = {.tv_nsec = AGAIN_NS};
    const struct sl_control_sampled *sampled = &wishes->sampled;
    int code =
        sl_cli_ask(cli, SL_CONTROL_ASK, sampled->key, (uint32_t)strlen(sampled->key), NULL, 0);
    for (uint64_t at_ns = 0; code == SL_CLI_OK; at_ns += AGAIN_NS) {
        code = sl_cli_ask(cli, SL_CONTROL_AGGREGATE, sampled, sizeof(*sampled), out, sizeof(*out));
        bool is_whole = out->sample_count != 0 && out->sample_count == out->member_count;
        if (is_whole || at_ns >= wishes->wait_ns)
            break;
        nanosleep(&pause, NULL);
    }
    if (code == SL_CLI_OK && out->sample_count == 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no samples have come%s",
                           sampled->zone[0] != '\0' ? "; does the zone have live members?" : "");
    return code;
}

/* No sample has a value. The node's own soft state says why: the key has another type, or is a
 * typo.
 */
static int explain_none(struct sl_cli *cli, const char *key)
{
    const struct sl_control_state_key wanted = sl_item_select(cli, NULL, key);
    const struct sl_soft_item *text = NULL;
    struct sl_items items = {0};
    char value[SL_ITEM_VALUE_BYTES], owner[SL_ITEM_OWNER_BYTES];
    bool has_number = false;
    int code = sl_items_fetch(cli, &wanted, &items);
    for (size_t i = 0; i < items.count; i++) {
        const struct sl_soft_item *item = items.all[i];
        bool counts = !item->is_orphan && strcmp(item->key, key) == 0;
        has_number |= counts && item->type == SL_VALUE_NUMBER;
        text = counts ? item : text;
    }
    if (code == SL_CLI_OK && !has_number && text == NULL)
        code = sl_cli_fail(cli, SL_CLI_REFUSED,
                           "no live member has the key '%s'; `starling state` lists all keys", key);
    if (code == SL_CLI_OK && !has_number) {
        sl_item_value(value, text);
        sl_item_owner(owner, text);
        code = sl_cli_fail(cli, SL_CLI_REFUSED,
                           "'%s' is not a whole number, but '%.40s' at %s; set whole numbers, such "
                           "as percent or per mille",
                           key, value, owner);
    }
    sl_items_free(&items);
    return code;
}

static void print_estimate(const char *name, double value, double error)
{
    printf("  %-8s %.10g", name, value);
    if (error != 0)
        printf(" +- %.2g", error);
    putchar('\n');
}

static void print(const struct sl_aggregate *a)
{
    static const struct {
        const char *name;
        uint32_t percent;
    } rows[] = {{"least", 0}, {"p50", 50}, {"p90", 90}, {"p99", 99}, {"greatest", 100}};
    printf("%u live members, samples of %u\n", a->member_count, a->sample_count);
    print_estimate("have it", a->count, a->count_error);
    if (a->count == 0)
        return;
    print_estimate("sum", a->sum, a->sum_error);
    print_estimate("mean", a->mean, a->mean_error);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        printf("  %-8s %" PRId64 "\n", rows[i].name, a->percentiles[rows[i].percent]);
}

static json_t *to_json(const struct sl_aggregate *a)
{
    json_t *percentiles = json_array();
    for (size_t i = 0; a->count != 0 && i < sizeof(a->percentiles) / sizeof(a->percentiles[0]); i++)
        json_array_append_new(percentiles, json_integer(a->percentiles[i]));
    return json_pack("{s:i, s:i, s:f, s:f, s:f, s:f, s:f, s:f, s:f, s:o}", "members",
                     (int)a->member_count, "samples", (int)a->sample_count, "count", a->count,
                     "count_error", a->count_error, "sum", a->sum, "sum_error", a->sum_error,
                     "mean", a->mean, "mean_error", a->mean_error, "rank_error", a->rank_error,
                     "percentiles", percentiles);
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct wishes wishes = take_arguments(cli, argc, argv);
    struct sl_aggregate aggregate = {0};
    int code = gather(cli, &wishes, &aggregate);
    if (code == SL_CLI_OK && aggregate.count == 0)
        code = explain_none(cli, wishes.sampled.key);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, to_json(&aggregate), 0);
    print(&aggregate);
    return SL_CLI_OK;
}

static const char *refusal(int error)
{
    return error == EBUSY ? "members already exchange samples of 4 other keys (3 if you may only "
                            "read), which is the limit; try again in a minute"
                          : sl_item_refusal(error);
}

const struct sl_cli_command sl_cli_aggregate = {
    .name = "aggregate",
    .arguments = "KEY",
    .summary = "Sums up a numeric key over all live members.",
    .help =
        "  --zone NAME    only the members of a zone\n"
        "  --wait TIME    how long to wait for samples; up to 60s (5s)\n"
        "  Members exchange samples of the key for a minute. With samples of all members the\n"
        "  figures are exact; otherwise each has an error bound that holds in 99 of 100 cases.\n"
        "  A cluster samples up to 4 keys at a time, of up to 49 bytes each. Users who may\n"
        "  only read can start 3 of these.\n"
        "  Only whole numbers count: see `starling set --help`.\n"
        "  --json has all percentiles, from the 0th to the 100th.\n",
    .refusal = refusal,
    .options = options,
    .run = run,
};
