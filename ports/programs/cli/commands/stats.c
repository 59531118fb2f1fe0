/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling stats`, and the metric helpers that `info` and `top` share. */
#include "ports/programs/cli/commands/stats.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/base/macros.h"
#include "ports/management/control/times.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/hdr_file.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

uint64_t sl_stats_get_value(const struct sl_stats_snapshot *snapshot, const char *name,
                            const char *item)
{
    for (uint32_t i = 0; snapshot != NULL && i < snapshot->count; i++) {
        const struct sl_control_metric *metric = &snapshot->metrics[i];
        if (strcmp(metric->name, name) == 0 && strcmp(metric->item, item) == 0)
            return metric->value;
    }
    return 0;
}

static uint64_t counter_delta(const struct sl_stats_snapshot *from,
                              const struct sl_stats_snapshot *to, const char *name,
                              const char *item)
{
    uint64_t before = sl_stats_get_value(from, name, item),
             after = sl_stats_get_value(to, name, item);
    return after > before ? after - before : 0;
}

double sl_stats_rate(const struct sl_stats_interval *view, const char *name, const char *item)
{
    return (double)counter_delta(view->before, view->after, name, item) / view->seconds;
}

static double ratio(uint64_t part, uint64_t whole)
{
    return whole != 0 ? (double)part / (double)whole : -1;
}

/* Fraction of time that a worker was busy. Poll counts would overstate the load of an idle worker,
 * which sleeps instead of polling an empty queue. */
static double worker_load(const struct sl_stats_interval *view, const char *worker)
{
    return sl_stats_rate(view, "workers.busy_ns", worker) / 1e9;
}

/*
 * Return the fraction of membership view comparisons that found a mismatch, or -1 if there were
 * none. If `from` is NULL, count from startup.
 */
static double view_mismatch_ratio(const struct sl_stats_snapshot *from,
                                  const struct sl_stats_snapshot *to)
{
    return ratio(counter_delta(from, to, "view.mismatches", ""),
                 counter_delta(from, to, "view.comparisons", ""));
}

int sl_stats_fetch(struct sl_cli *cli, struct sl_stats_snapshot *snapshot)
{
    json_auto_t *line = NULL;
    bool more = true;
    int code = sl_cli_send(cli, "stats", NULL);
    snapshot->count = 0;
    while (code == SL_CLI_OK && (code = sl_cli_receive(cli, &line, &more)) == SL_CLI_OK && more) {
        if (snapshot->count == SL_STATS_METRICS ||
            sl_metric_from_json(line, &snapshot->metrics[snapshot->count]) != 0)
            return sl_cli_fail_connection(cli, -EPROTO);
        snapshot->count++;
    }
    snapshot->time_ns = sl_json_get_u64(line, "time_ns");
    return code;
}

static int fetch_two_snapshots(struct sl_cli *cli, double interval_s,
                               struct sl_stats_snapshot *before, struct sl_stats_snapshot *after)
{
    struct timespec pause = {.tv_sec = (time_t)interval_s};
    pause.tv_nsec = (long)((interval_s - (double)pause.tv_sec) * 1e9);
    int code = sl_stats_fetch(cli, before);
    if (code == SL_CLI_OK) {
        nanosleep(&pause, NULL);
        code = sl_stats_fetch(cli, after);
    }
    if (code == SL_CLI_OK && after->time_ns <= before->time_ns)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the node's clock did not advance between samples; increase --interval");
    return code;
}

/* ---- Histograms ---- */

static int fetch_histogram(struct sl_cli *cli, const char *name, struct sl_histogram *into)
{
    json_auto_t *slots = NULL;
    const int code =
        sl_cli_request_list(cli, "histogram", json_pack("{s:s}", "name", name), &slots);
    for (size_t i = 0; i < json_array_size(slots); i++) {
        const json_t *slot = json_array_get(slots, i);
        sl_histogram_record_n(into, sl_json_get_u64(slot, "up_to_ns"),
                              sl_json_get_u64(slot, "count"));
    }
    return code;
}

static int save_histograms(struct sl_cli *cli, const char *path)
{
#define ENTRY(constant, name, help) {.tag = name},
    struct sl_hdr_entry entries[SL_HISTOGRAM_COUNT] = {SL_HISTOGRAMS(ENTRY)};
    struct sl_node_info info;
    int code = sl_cli_fetch_info(cli, &info);
    for (uint32_t i = 0; code == SL_CLI_OK && i < SL_HISTOGRAM_COUNT; i++) {
        entries[i].histogram = sl_latency_histogram_alloc();
        code = entries[i].histogram != NULL
                   ? fetch_histogram(cli, entries[i].tag, entries[i].histogram)
                   : sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    }
    const int error = code != SL_CLI_OK ? 0
                                        : sl_hdr_save(path, entries, SL_HISTOGRAM_COUNT,
                                                      (double)info.uptime_ns / 1e9);
    for (uint32_t i = 0; i < SL_HISTOGRAM_COUNT; i++)
        free(entries[i].histogram);
    return error == 0
               ? code
               : sl_cli_fail(cli, SL_CLI_REFUSED, "cannot write %s: %s", path, strerror(-error));
}

/* ---- JSON ---- */

static json_t *ratio_json(double ratio)
{
    return ratio < 0 ? json_null() : json_real(ratio);
}

/*
 * Return the object or array in the field `name`. Create it if the field is missing or has another
 * type.
 */
static json_t *get_or_add_json_child(json_t *object, const char *name, json_type type)
{
    json_t *child = json_object_get(object, name);
    if (child != NULL && json_typeof(child) == type)
        return child;
    json_object_set_new(object, name, type == JSON_ARRAY ? json_array() : json_object());
    return json_object_get(object, name);
}

/* Convert a label value to JSON: an integer if it is numeric (a worker index), else a string. */
static json_t *label_value_to_json(const char *item)
{
    char *end;
    json_int_t number = (json_int_t)strtoul(item, &end, 10);
    return *end == '\0' ? json_integer(number) : sl_json_from_text(item);
}

/*
 * Return the array's last object if it has this metric's label value. Otherwise append a new object
 * for that value.
 */
static json_t *get_or_append_labeled_object(json_t *array, const struct sl_control_metric *metric)
{
    json_t *item = label_value_to_json(metric->item);
    json_t *last = json_array_get(array, json_array_size(array) - 1);
    if (!json_equal(json_object_get(last, metric->label), item)) {
        json_array_append_new(array, json_object());
        last = json_array_get(array, json_array_size(array) - 1);
        json_object_set(last, metric->label, item);
    }
    json_decref(item);
    return last;
}

/* Add a counter's per-second rate. A nanosecond counter yields a fraction of elapsed time. */
static void add_rate(json_t *item, const struct sl_stats_interval *view,
                     const struct sl_control_metric *metric, const char *key)
{
    char name[sizeof(metric->name) + sizeof("_per_second")];
    double rate = sl_stats_rate(view, metric->name, metric->item);
    size_t bytes = strlen(key);
    if (strcmp(key, "count") == 0) {
        json_object_set_new(item, "text", sl_json_from_text(metric->help));
        json_object_set_new(item, "per_second", json_real(rate));
    } else if (bytes > 3 && strcmp(key + bytes - 3, "_ns") == 0) {
        snprintf(name, sizeof(name), "%.*s_share", (int)bytes - 3, key);
        json_object_set_new(item, name, json_real(rate / 1e9));
    } else {
        snprintf(name, sizeof(name), "%s_per_second", key);
        json_object_set_new(item, name, json_real(rate));
    }
}

/*
 * Add a metric to the JSON tree. For example, "probes.started" becomes the field `started` of the
 * object `probes`. Labeled metrics become an array with one object per label value.
 */
static void add_metric(json_t *object, const struct sl_stats_interval *view,
                       const struct sl_control_metric *metric)
{
    char group[sizeof(metric->name)];
    const char *dot = strchr(metric->name, '.');
    const char *key = dot != NULL ? dot + 1 : metric->name;
    bool is_item = metric->label[0] != '\0';
    json_t *child = object;
    if (dot != NULL) {
        snprintf(group, sizeof(group), "%.*s", (int)(dot - metric->name), metric->name);
        child = get_or_add_json_child(object, group, is_item ? JSON_ARRAY : JSON_OBJECT);
    }
    if (is_item)
        child = get_or_append_labeled_object(child, metric);
    json_object_set_new(child, key, json_integer((json_int_t)metric->value));
    if ((is_item && !metric->is_gauge) || strcmp(key, "updates") == 0)
        add_rate(child, view, metric, key);
    if (strcmp(metric->name, "workers.polls") == 0)
        json_object_set_new(child, "load", ratio_json(worker_load(view, metric->item)));
}

static json_t *stats_json(const struct sl_stats_interval *interval)
{
    json_t *object = json_pack("{s:f}", "interval_s", interval->seconds);
    for (uint32_t i = 0; i < interval->after->count; i++)
        add_metric(object, interval, &interval->after->metrics[i]);
    json_t *view = get_or_add_json_child(object, "view", JSON_OBJECT);
    json_object_set_new(view, "mismatch_ratio",
                        ratio_json(view_mismatch_ratio(interval->before, interval->after)));
    json_object_set_new(view, "mismatch_ratio_since_start",
                        ratio_json(view_mismatch_ratio(NULL, interval->after)));
    return object;
}

/* ---- Key-value statistics ---- */

static uint64_t rejected_value_count(const struct sl_stats_snapshot *snapshot)
{
    return sl_stats_get_value(snapshot, "drops.count", "STATE_FULL");
}

json_t *sl_stats_kv_json(const struct sl_stats_snapshot *snapshot)
{
    return json_pack(
        "{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b}", "keys",
        (json_int_t)sl_stats_get_value(snapshot, "state.keys", ""), "bytes",
        (json_int_t)sl_stats_get_value(snapshot, "state.bytes", ""), "refused",
        (json_int_t)rejected_value_count(snapshot), "age_samples",
        (json_int_t)sl_stats_get_value(snapshot, "state_age_ns.count", ""), "age_p50_ns",
        (json_int_t)sl_stats_get_value(snapshot, "state_age_ns.p50", ""), "age_p99_ns",
        (json_int_t)sl_stats_get_value(snapshot, "state_age_ns.p99", ""), "future_timestamps",
        (json_int_t)sl_stats_get_value(snapshot, "state.future_timestamps", ""), "propagation_ns",
        (json_int_t)sl_stats_get_value(snapshot, "state.propagation_ns", ""), "throttle_delay_ns",
        (json_int_t)sl_stats_get_value(snapshot, "state.throttle_delay_ns", ""), "synchronized",
        sl_stats_get_value(snapshot, "state.synchronized", "") != 0);
}

void sl_stats_format_kv_size(char out[SL_STATS_LINE_BYTES],
                             const struct sl_stats_snapshot *snapshot)
{
    const uint64_t keys = sl_stats_get_value(snapshot, "state.keys", "");
    const uint64_t bytes = sl_stats_get_value(snapshot, "state.bytes", "");
    const uint64_t rejected = rejected_value_count(snapshot);
    snprintf(out, SL_STATS_LINE_BYTES,
             "%" PRIu64 " key%s, %" PRIu64 " byte%s; %" PRIu64 " remote value%s rejected", keys,
             keys == 1 ? "" : "s", bytes, bytes == 1 ? "" : "s", rejected,
             rejected == 1 ? "" : "s");
}

bool sl_stats_format_kv_ages(char out[SL_STATS_LINE_BYTES],
                             const struct sl_stats_snapshot *snapshot)
{
    char p50[24], p99[24];
    uint64_t count = sl_stats_get_value(snapshot, "state_age_ns.count", "");
    uint64_t ahead = sl_stats_get_value(snapshot, "state.future_timestamps", "");
    sl_text_format_duration(p50, sizeof(p50), sl_stats_get_value(snapshot, "state_age_ns.p50", ""));
    sl_text_format_duration(p99, sizeof(p99), sl_stats_get_value(snapshot, "state_age_ns.p99", ""));
    snprintf(out, SL_STATS_LINE_BYTES,
             "p50 %s, p99 %s by wall clock; %" PRIu64 " of %" PRIu64 " had a future timestamp", p50,
             p99, ahead, count + ahead);
    return count + ahead > 0;
}

bool sl_stats_format_propagation(char out[SL_STATS_LINE_BYTES],
                                 const struct sl_stats_snapshot *snapshot)
{
    char propagation[24], gap[24];
    const uint64_t propagation_ns = sl_stats_get_value(snapshot, "state.propagation_ns", "");
    const uint64_t gap_ns = sl_stats_get_value(snapshot, "state.throttle_delay_ns", "");
    sl_text_format_duration(propagation, sizeof(propagation), propagation_ns);
    sl_text_format_duration(gap, sizeof(gap), gap_ns);
    snprintf(out, SL_STATS_LINE_BYTES, "updates reach 99%% of members in about %s%s%s", propagation,
             gap_ns == 0 ? "" : "; a backlog delays updates by up to ", gap_ns == 0 ? "" : gap);
    return propagation_ns > 0;
}

/* ---- Text output ---- */

/*
 * Metrics that appear in dedicated tables, and are therefore omitted from the general one. The
 * first CLASS_COLUMNS entries are the columns of the traffic class table.
 */
#define CLASS_COLUMNS 4
static const char *const dedicated_table_metrics[] = {
    "classes.rx_packets", "classes.rx_bytes",    "classes.tx_packets", "classes.tx_bytes",
    "drops.count",        "workers.cpu",         "workers.lcore",      "workers.polls",
    "workers.busy_ns",    "workers.empty_polls", "workers.asleep_ns",  "queues.rx_packets",
    "queues.tx_packets",  "queues.drops",        "queues.tx_full"};

/* Identify histogram buckets, which the text output omits in favor of percentiles. */
static bool is_histogram_bucket(const struct sl_control_metric *m)
{
    return strcmp(m->label, "up_to_ns") == 0;
}

static bool has_dedicated_table(const char *name)
{
    for (size_t i = 0; i < SL_COUNT_OF(dedicated_table_metrics); i++) {
        if (strcmp(dedicated_table_metrics[i], name) == 0)
            return true;
    }
    return false;
}

/* Return the next metric with this name, starting at index *at, or NULL at the end. */
static const struct sl_control_metric *next_metric(const struct sl_stats_snapshot *snapshot,
                                                   const char *name, uint32_t *at)
{
    while (*at < snapshot->count) {
        const struct sl_control_metric *metric = &snapshot->metrics[(*at)++];
        if (strcmp(metric->name, name) == 0)
            return metric;
    }
    return NULL;
}

/* Print rates per traffic class. If out of memory, skip the table and continue. */
static void print_traffic_classes(const struct sl_stats_interval *interval)
{
    static const char *const headings[] = {"CLASS",        "RX PACKETS/S", "RX BYTES/S",
                                           "TX PACKETS/S", "TX BYTES/S",   NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x1e);
    const struct sl_control_metric *class;
    uint32_t at = 0;
    while (table != NULL &&
           (class = next_metric(interval->after, dedicated_table_metrics[0], &at)) != NULL) {
        sl_cli_table_add(table, NULL, "%s", class->item);
        for (size_t i = 0; i < CLASS_COLUMNS; i++)
            sl_cli_table_add(table, NULL, "%.1f",
                             sl_stats_rate(interval, dedicated_table_metrics[i], class->item));
    }
    if (table != NULL)
        sl_cli_table_print(table);
}

static void print_drops(const struct sl_stats_interval *interval)
{
    static const char *const headings[] = {"DROPPED", "PER SECOND", "REASON", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x3);
    const struct sl_control_metric *drop;
    uint32_t at = 0, shown = 0;
    while (table != NULL && (drop = next_metric(interval->after, "drops.count", &at)) != NULL) {
        if (drop->value == 0)
            continue;
        shown++;
        sl_cli_table_add(table, NULL, "%" PRIu64, drop->value);
        sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(interval, drop->name, drop->item));
        sl_cli_table_add(table, NULL, "%s", drop->help);
    }
    for (int i = 0; table != NULL && shown == 0 && i < 3; i++)
        sl_cli_table_add(table, NULL, "%s", i == 2 ? "none" : "");
    if (table != NULL)
        sl_cli_table_print(table);
}

static void print_workers(const struct sl_stats_interval *interval)
{
    static const char *const headings[] = {"WORKER", "CPU", "LCORE", "LOAD %", "ASLEEP %", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x1f);
    const struct sl_control_metric *polls;
    uint32_t at = 0;
    while (table != NULL && (polls = next_metric(interval->after, "workers.polls", &at)) != NULL) {
        const char *worker = polls->item;
        sl_cli_table_add(table, NULL, "%s", worker);
        sl_cli_table_add(table, NULL, "%" PRIu64,
                         sl_stats_get_value(interval->after, "workers.cpu", worker));
        sl_cli_table_add(table, NULL, "%" PRIu64,
                         sl_stats_get_value(interval->after, "workers.lcore", worker));
        sl_cli_table_add(table, NULL, "%.1f", 100 * worker_load(interval, worker));
        sl_cli_table_add(table, NULL, "%.1f",
                         sl_stats_rate(interval, "workers.asleep_ns", worker) / 1e7);
    }
    if (table != NULL)
        sl_cli_table_print(table);
}

static void print_queues(const struct sl_stats_interval *interval)
{
    static const char *const headings[] = {"QUEUE", "RX PACKETS", "RX/S",    "TX PACKETS", "TX/S",
                                           "DROPS", "DROPS/S",    "TX FULL", "FULL/S",     NULL};
    static const char *const names[] = {"queues.rx_packets", "queues.tx_packets", "queues.drops",
                                        "queues.tx_full"};
    uint32_t at = 0;
    const struct sl_control_metric *queue = next_metric(interval->after, names[0], &at);
    struct sl_cli_table *table = queue != NULL ? sl_cli_table_create(headings, 0x1ff) : NULL;
    if (table == NULL)
        return;
    for (; queue != NULL; queue = next_metric(interval->after, names[0], &at)) {
        sl_cli_table_add(table, NULL, "%s", queue->item);
        for (size_t i = 0; i < SL_COUNT_OF(names); i++) {
            sl_cli_table_add(table, NULL, "%" PRIu64,
                             sl_stats_get_value(interval->after, names[i], queue->item));
            sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(interval, names[i], queue->item));
        }
    }
    sl_cli_table_print(table);
    putchar('\n');
}

static void add_value_cell(struct sl_cli_table *table, const struct sl_control_metric *metric)
{
    char text[32];
    if (strcmp(metric->unit, "ns") == 0) {
        sl_text_format_duration(text, sizeof(text), metric->value);
        sl_cli_table_add(table, NULL, "%s", text);
    } else if (strcmp(metric->unit, "permille") == 0) {
        sl_cli_table_add(table, NULL, "%.1f %%", (double)metric->value / 10);
    } else if (strcmp(metric->name, "keys.primary_id") == 0) { /* key IDs are shown in hex */
        sl_cli_table_add(table, NULL, "%04" PRIx64, metric->value);
    } else {
        sl_cli_table_add(table, NULL, "%" PRIu64, metric->value);
    }
}

static void print_other_metrics(const struct sl_stats_interval *interval)
{
    static const char *const headings[] = {"VALUE", "PER SECOND", "METRIC", "DESCRIPTION", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x3);
    for (uint32_t i = 0; table != NULL && i < interval->after->count; i++) {
        const struct sl_control_metric *m = &interval->after->metrics[i];
        if (m->value == 0 || has_dedicated_table(m->name) || is_histogram_bucket(m))
            continue;
        add_value_cell(table, m);
        if (m->is_gauge)
            sl_cli_table_add(table, NULL, "%s", "");
        else
            sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(interval, m->name, m->item));
        sl_cli_table_add(table, NULL, "%s%s%s", m->name, m->item[0] != '\0' ? " " : "", m->item);
        sl_cli_table_add(table, NULL, "%s", m->help);
    }
    if (table != NULL)
        sl_cli_table_print(table);
}

static void print_percentage(double ratio)
{
    if (ratio < 0)
        printf("-");
    else
        printf("%.3f %%", 100 * ratio);
}

static void print_stats(const struct sl_stats_interval *interval)
{
    char ages[SL_STATS_LINE_BYTES];
    printf("Rates over %.1f s and totals since startup are shown. Use --json to include zero "
           "values.\n\n",
           interval->seconds);
    print_traffic_classes(interval);
    putchar('\n');
    print_drops(interval);
    putchar('\n');
    print_workers(interval);
    putchar('\n');
    print_queues(interval);
    print_other_metrics(interval);
    if (sl_stats_format_kv_ages(ages, interval->after))
        printf("\nValue age on arrival: %s.", ages);
    if (sl_stats_format_propagation(ages, interval->after))
        printf("\nPropagation: %s.", ages);
    printf("\nView mismatches: ");
    print_percentage(view_mismatch_ratio(interval->before, interval->after));
    printf(" of comparisons; since startup ");
    print_percentage(view_mismatch_ratio(NULL, interval->after));
    putchar('\n');
}

/* ---- Command ---- */

static const struct option options[] = {{"interval", required_argument, NULL, 'i'},
                                        {"hdr", required_argument, NULL, 'H'},
                                        SL_CLI_OPTIONS};

static int run_stats(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_stats_snapshot before, after; /* too large for the stack */
    double interval_s = 1;
    const char *hdr = NULL;
    for (int option; (option = sl_cli_next_option(cli, argc, argv)) != -1;) {
        if (option == 'H') {
            hdr = optarg;
            continue;
        }
        interval_s = (double)sl_cli_parse_duration(cli, "--interval", optarg, SL_CLI_DAY_NS) / 1e9;
    }
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (hdr != NULL && !sl_hdr_path_is_valid(hdr))
        sl_cli_usage(cli, "--hdr '%s' must end in " SL_HDR_EXTENSIONS, hdr);
    if (hdr != NULL)
        return save_histograms(cli, hdr);
    int code = fetch_two_snapshots(cli, interval_s, &before, &after);
    if (code != SL_CLI_OK)
        return code;
    struct sl_stats_interval view = {.before = &before,
                                     .after = &after,
                                     .seconds = (double)(after.time_ns - before.time_ns) / 1e9};
    if (cli->json)
        return sl_cli_print_json(cli, stats_json(&view), JSON_INDENT(2));
    print_stats(&view);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_stats = {
    .name = "stats",
    .group = SL_CLI_GROUP_MONITORING,
    .arguments = "",
    .summary = "Show traffic, drops, suspicions, latency, and load",
    .help = "Options:\n"
            "  --interval DURATION  Measure rates over this period (default: 1s).\n"
            "  --hdr FILE           Instead of printing statistics, save the histograms\n"
            "                       collected since startup in HdrHistogram format. A .hgrm\n"
            "                       file holds packet latency; a .hlog file holds all\n"
            "                       histograms.\n",
    .examples = "  starling stats --interval 10s\n",
    .options = options,
    .run = run_stats,
};
