/* SPDX-License-Identifier: BSD-3-Clause */
/* Metric summary lines of `starling top`. */
#include "ports/programs/cli/top/summary.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/base/macros.h"
#include "ports/programs/cli/text.h"

#define DAY_S 86400

/* Write a rate with an SI prefix, such as "12.3 kB/s". */
static void write_rate(FILE *out, double rate, const char *unit)
{
    static const char *const prefixes[] = {"", "k", "M", "G"};
    size_t i = 0;
    for (; rate >= 10000 && i < 3; i++)
        rate /= 1000;
    const char *blank = i > 0 || unit[0] != '\0' ? " " : "";
    fprintf(out, "%.*f%s%s%s/s", i > 0, rate, blank, prefixes[i], unit);
}

static double total_rate(const struct sl_stats_interval *interval, const char *name)
{
    double sum = 0;
    for (uint32_t i = 0; i < interval->after->count; i++) {
        const struct sl_control_metric *m = &interval->after->metrics[i];
        if (strcmp(m->name, name) == 0)
            sum += sl_stats_rate(interval, name, m->item);
    }
    return sum;
}

static void write_traffic(FILE *out, const struct sl_top_node *node,
                          const struct sl_stats_interval *interval)
{
    (void)node;
    fputs("received ", out);
    write_rate(out, total_rate(interval, "classes.rx_packets"), "packets");
    fputs(", ", out);
    write_rate(out, total_rate(interval, "classes.rx_bytes"), "B");
    fputs("; sent ", out);
    write_rate(out, total_rate(interval, "classes.tx_packets"), "packets");
    fputs(", ", out);
    write_rate(out, total_rate(interval, "classes.tx_bytes"), "B");
}

/* Returns the drop reason with the next lower rate after `last`, or the highest if `last` is NULL.
 * Returns NULL if none is left. */
static const struct sl_control_metric *next_drop_reason(const struct sl_stats_interval *interval,
                                                        const struct sl_control_metric *last)
{
    const struct sl_control_metric *best = NULL;
    double last_rate = last != NULL ? sl_stats_rate(interval, last->name, last->item) : 0,
           best_rate = 0;
    for (uint32_t i = 0; i < interval->after->count; i++) {
        const struct sl_control_metric *m = &interval->after->metrics[i];
        double rate =
            strcmp(m->name, "drops.count") == 0 ? sl_stats_rate(interval, m->name, m->item) : 0;
        bool sorts_after_last = last == NULL || rate < last_rate || (rate == last_rate && m > last);
        if (sorts_after_last && rate > best_rate) {
            best = m;
            best_rate = rate;
        }
    }
    return best;
}

static void write_drops(FILE *out, const struct sl_top_node *node,
                        const struct sl_stats_interval *interval)
{
    const struct sl_control_metric *drop = next_drop_reason(interval, NULL);
    (void)node;
    if (drop == NULL)
        fputs("none", out);
    for (const char *comma = ""; drop != NULL;
         drop = next_drop_reason(interval, drop), comma = ", ") {
        fprintf(out, "%s%s ", comma, drop->help);
        write_rate(out, sl_stats_rate(interval, drop->name, drop->item), "");
    }
}

static void write_workers(FILE *out, const struct sl_top_node *node,
                          const struct sl_stats_interval *interval)
{
    const char *comma = "load ";
    (void)node;
    for (uint32_t i = 0; i < interval->after->count; i++) {
        const struct sl_control_metric *m = &interval->after->metrics[i];
        if (strcmp(m->name, "workers.busy_ns") != 0)
            continue;
        fprintf(out, "%s%s: %.1f %%", comma, m->item,
                sl_stats_rate(interval, m->name, m->item) / 1e7);
        comma = ", ";
    }
}

static void write_percentiles(FILE *out, const struct sl_stats_snapshot *stats, const char *label,
                              const char *p50_metric, const char *p99_metric)
{
    char p50[32], p99[32];
    sl_text_format_duration(p50, sizeof(p50), sl_stats_get_value(stats, p50_metric, ""));
    sl_text_format_duration(p99, sizeof(p99), sl_stats_get_value(stats, p99_metric, ""));
    fprintf(out, "%s %s (p99 %s)", label, p50, p99);
}

static void write_latency(FILE *out, const struct sl_top_node *node,
                          const struct sl_stats_interval *interval)
{
    (void)node;
    write_percentiles(out, interval->after, "RTT", "probe_rtt_ns.p50", "probe_rtt_ns.p99");
    write_percentiles(out, interval->after, "; convergence", "convergence_lag_ns.p50",
                      "convergence_lag_ns.p99");
}

static void write_keys(FILE *out, const struct sl_top_node *node,
                       const struct sl_stats_interval *interval)
{
    const struct sl_stats_snapshot *stats = interval->after;
    fprintf(out, "%" PRIu64 "/%" PRIu64 "; updates ", sl_stats_get_value(stats, "state.keys", ""),
            sl_stats_get_value(stats, "state.max_keys", ""));
    write_rate(out, sl_stats_rate(interval, "state.updates", ""), "");
    if (json_array_size(node->lists[SL_TOP_TABLES]) > 0) {
        fputs(", tables ", out);
        write_rate(out, sl_stats_rate(interval, "tables.updates", ""), "");
    }
    if (sl_stats_get_value(stats, "state_age_ns.count", "") > 0)
        write_percentiles(out, stats, "; delay", "state_age_ns.p50", "state_age_ns.p99");
}

/* Write a comma-separated list, starting with the entries that are not up. */
static void write_list(FILE *out, const json_t *list, void (*write)(FILE *out, const json_t *entry))
{
    const char *comma = "";
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < json_array_size(list); i++) {
            if (sl_json_field_equals(json_array_get(list, i), "state", "up") != (pass == 1))
                continue;
            fputs(comma, out);
            write(out, json_array_get(list, i));
            comma = ", ";
        }
    }
}

static void write_neighbor(FILE *out, const json_t *n)
{
    fprintf(out, "%s %s", sl_json_get_text(n, "name"), sl_json_get_text(n, "state"));
    if (sl_json_has_field(n, "rtt_ns"))
        fprintf(out, " %.2f ms", (double)sl_json_get_u64(n, "rtt_ns") / 1e6);
}

static void write_neighbors(FILE *out, const struct sl_top_node *node,
                            const struct sl_stats_interval *interval)
{
    (void)interval;
    write_list(out, node->lists[SL_TOP_NEIGHBORS], write_neighbor);
}

static void write_bfd_session(FILE *out, const json_t *s)
{
    const struct sl_endpoint remote = sl_json_get_endpoint(s, "peer");
    char address[SL_ENDPOINT_TEXT_BYTES], duration[32];
    sl_text_format_address(address, &remote);
    sl_text_format_duration(duration, sizeof(duration), sl_json_get_u64(s, "state_ns"));
    fprintf(out, "%s %s for %s", address, sl_json_get_text(s, "state"), duration);
}

static void write_bfd_sessions(FILE *out, const struct sl_top_node *node,
                               const struct sl_stats_interval *interval)
{
    (void)interval;
    write_list(out, node->lists[SL_TOP_BFD_SESSIONS], write_bfd_session);
}

static const struct {
    const char *label;
    bool has_rates; /* the line shows rates, so it needs two metric snapshots */
    void (*write)(FILE *out, const struct sl_top_node *node, const struct sl_stats_interval *view);
} summaries[SL_TOP_SUMMARY_LINES] = {
    {"traffic", true, write_traffic}, {"drops", true, write_drops},
    {"workers", true, write_workers}, {"latency", false, write_latency},
    {"fast", false, write_neighbors}, {"BFD", false, write_bfd_sessions},
    {"keys", true, write_keys},
};

const char *sl_top_format_summary(const struct sl_top_node *node, size_t number,
                                  char text[SL_TOP_LINE_BYTES])
{
    struct sl_stats_interval view = {
        .before = &node->before,
        .after = &node->after,
        .seconds = (double)(node->after.time_ns - node->before.time_ns) / 1e9,
    };
    memset(text, 0, SL_TOP_LINE_BYTES);
    if (summaries[number].has_rates && node->before.count == 0) {
        snprintf(text, SL_TOP_LINE_BYTES, "...");
        return summaries[number].label;
    }
    FILE *out = fmemopen(text, SL_TOP_LINE_BYTES - 1, "w");
    if (out == NULL)
        return NULL;
    summaries[number].write(out, node, &view);
    fclose(out);
    return text[0] != '\0' ? summaries[number].label : NULL;
}

bool sl_top_format_table(const json_t *table, char text[SL_TOP_LINE_BYTES])
{
    const bool has_owner = sl_json_has_field(table, "owner");
    snprintf(text, SL_TOP_LINE_BYTES, "%s: %" PRIu64 "/%" PRIu64 " keys; owner %s; ",
             sl_json_get_text(table, "table"), sl_json_get_u64(table, "keys"),
             sl_json_get_u64(table, "max_keys"),
             has_owner ? sl_json_get_text(table, "owner") : "unknown");
    const size_t at = strlen(text);
    return sl_text_format_standbys(text + at, SL_TOP_LINE_BYTES - at, table) && has_owner;
}

void sl_top_format_timestamp(char out[16], uint64_t time_ns, uint64_t now_ns)
{
    time_t seconds = (time_t)(time_ns / SL_SECOND_NS), now = (time_t)(now_ns / SL_SECOND_NS);
    struct tm local;
    localtime_r(&seconds, &local);
    if (time_ns == 0)
        snprintf(out, 16, "-");
    else
        strftime(out, 16, now - seconds < DAY_S ? "%T" : "%F", &local);
}
