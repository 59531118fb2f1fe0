/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/hdr_file.h"
#include "ports/cli/stats.h"
#include "ports/control/times.h"

uint64_t sl_stats_value(const struct sl_stats_read *read, const char *name, const char *item)
{
    for (uint32_t i = 0; read != NULL && i < read->count; i++) {
        const struct sl_control_metric *metric = &read->metrics[i];
        if (strcmp(metric->name, name) == 0 && strcmp(metric->item, item) == 0)
            return metric->value;
    }
    return 0;
}

static uint64_t growth(const struct sl_stats_read *from, const struct sl_stats_read *to,
                       const char *name, const char *item)
{
    uint64_t before = sl_stats_value(from, name, item), after = sl_stats_value(to, name, item);
    return after > before ? after - before : 0;
}

double sl_stats_rate(const struct sl_stats_view *view, const char *name, const char *item)
{
    return (double)growth(view->before, view->after, name, item) / view->seconds;
}

static double share(uint64_t part, uint64_t whole)
{
    return whole != 0 ? (double)part / (double)whole : -1;
}

double sl_stats_load(const struct sl_stats_view *view, const char *worker)
{
    uint64_t polls = growth(view->before, view->after, "workers.polls", worker);
    uint64_t empty = growth(view->before, view->after, "workers.empty_polls", worker);
    /* The two counters are read one after the other, so the count of empty polls may be ahead by
     * one. */
    return share(polls > empty ? polls - empty : 0, polls);
}

double sl_stats_unequal(const struct sl_stats_read *from, const struct sl_stats_read *to)
{
    return share(growth(from, to, "view.settled_unequal", ""),
                 growth(from, to, "view.settled_frames", ""));
}

int sl_stats_fetch(struct sl_cli *cli, struct sl_stats_read *read)
{
    json_auto_t *line = NULL;
    bool more = true;
    int code = sl_cli_send(cli, "stats", NULL);
    read->count = 0;
    while (code == SL_CLI_OK && (code = sl_cli_receive(cli, &line, &more)) == SL_CLI_OK && more) {
        if (read->count == SL_STATS_METRICS ||
            sl_metric_read(line, &read->metrics[read->count]) != 0)
            return sl_cli_fail_connection(cli, -EPROTO);
        read->count++;
    }
    read->time_ns = sl_json_number(line, "time_ns");
    return code;
}

static int read_twice(struct sl_cli *cli, double interval_s, struct sl_stats_read *before,
                      struct sl_stats_read *after)
{
    struct timespec pause = {.tv_sec = (time_t)interval_s};
    pause.tv_nsec = (long)((interval_s - (double)pause.tv_sec) * 1e9);
    int code = sl_stats_fetch(cli, before);
    if (code == SL_CLI_OK) {
        nanosleep(&pause, NULL);
        code = sl_stats_fetch(cli, after);
    }
    if (code == SL_CLI_OK && after->time_ns <= before->time_ns)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "the node's clock stood still between two reads");
    return code;
}

/* ---- histograms ---- */

static int fetch_histogram(struct sl_cli *cli, const char *name, struct sl_histogram *into)
{
    json_auto_t *slots = NULL;
    const int code = sl_cli_list(cli, "histogram", json_pack("{s:s}", "name", name), &slots);
    for (size_t i = 0; i < json_array_size(slots); i++) {
        const json_t *slot = json_array_get(slots, i);
        sl_histogram_record_n(into, sl_json_number(slot, "up_to_ns"),
                              sl_json_number(slot, "count"));
    }
    return code;
}

static int save_histograms(struct sl_cli *cli, const char *path)
{
#define ENTRY(constant, name, help) {name, NULL},
    struct sl_hdr_entry entries[SL_HISTOGRAM_COUNT] = {SL_HISTOGRAMS(ENTRY)};
    struct sl_histogram *all[SL_HISTOGRAM_COUNT] = {NULL};
    struct sl_node_info info;
    int code = sl_cli_ask_info(cli, &info);
    for (uint32_t i = 0; code == SL_CLI_OK && i < SL_HISTOGRAM_COUNT; i++) {
        entries[i].histogram = all[i] = sl_times_histogram();
        code = all[i] != NULL ? fetch_histogram(cli, entries[i].tag, all[i])
                              : sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    }
    const int error = code != SL_CLI_OK ? 0
                                        : sl_hdr_save(path, entries, SL_HISTOGRAM_COUNT,
                                                      (double)info.uptime_ns / 1e9);
    for (uint32_t i = 0; i < SL_HISTOGRAM_COUNT; i++)
        free(all[i]);
    return error == 0
               ? code
               : sl_cli_fail(cli, SL_CLI_REFUSED, "cannot write %s: %s", path, strerror(-error));
}

/* ---- the command ---- */

static const struct option options[] = {{"interval", required_argument, NULL, 'i'},
                                        {"hdr", required_argument, NULL, 'H'},
                                        SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_stats_read before, after; /* larger than a stack should hold */
    double interval_s = 1;
    char *end = NULL, *hdr = NULL;
    for (int option; (option = sl_cli_next_option(cli, argc, argv)) != -1;) {
        if (option == 'H') {
            hdr = optarg;
            continue;
        }
        interval_s = strtod(optarg, &end);
        if (end == optarg || *end != '\0' || !(interval_s >= 0.001 && interval_s <= 86400))
            sl_cli_usage(cli, "--interval '%s' is not between 0.001 and 86400 seconds", optarg);
    }
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (hdr != NULL && !sl_hdr_path_is_good(hdr))
        sl_cli_usage(cli, "--hdr '%s' must end in " SL_HDR_ENDINGS, hdr);
    if (hdr != NULL)
        return save_histograms(cli, hdr);
    int code = read_twice(cli, interval_s, &before, &after);
    if (code != SL_CLI_OK)
        return code;
    struct sl_stats_view view = {.before = &before,
                                 .after = &after,
                                 .seconds = (double)(after.time_ns - before.time_ns) / 1e9};
    if (cli->json)
        return sl_cli_print_json(cli, sl_stats_json(&view), JSON_INDENT(2));
    sl_stats_print(&view);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_stats = {
    .name = "stats",
    .arguments = "",
    .summary = "Shows traffic, drops, suspicions, latencies and load.",
    .help = "  --interval S   seconds between the two reads that rates come from (1)\n"
            "  --hdr FILE     instead writes all times since the start, for HdrHistogram:\n"
            "                 to FILE.hgrm the packets' latency, to FILE.hlog all histograms\n",
    .options = options,
    .run = run,
};
