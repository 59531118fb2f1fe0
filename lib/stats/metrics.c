/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/stats/metrics.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

/* A line of a list, and where its struct has the figure. */
struct line {
    const char *name, *unit, *help;
    enum sl_metric_kind kind;
    size_t offset;
};

#define LINE(type, field, name, kind, unit, help) \
    {name, unit, help, SL_METRIC_##kind, offsetof(struct type, field)},
#define ENGINE_LINE(...)  LINE(sl_engine_stats, __VA_ARGS__)
#define KEY_LINE(...)     LINE(sl_key_stats, __VA_ARGS__)
#define COUNTER_LINE(...) LINE(sl_counters, __VA_ARGS__)
#define WORKER_LINE(...)  LINE(sl_worker_load, __VA_ARGS__)
#define PROBE_RTT_LINE(field, name, kind, unit, help) \
    LINE(sl_percentiles, field, "probe_rtt_ns" name, kind, unit, help)
#define CONVERGENCE_LINE(field, name, kind, unit, help) \
    LINE(sl_percentiles, field, "convergence_lag_ns" name, kind, unit, help)
#define STATE_AGE_LINE(field, name, kind, unit, help) \
    LINE(sl_percentiles, field, "state_age_ns" name, kind, unit, help)

static const struct line engine_lines[] = {SL_ENGINE_METRICS(ENGINE_LINE)};
static const struct line key_lines[] = {SL_KEY_METRICS(KEY_LINE)};
static const struct line traffic_lines[] = {SL_TRAFFIC_METRICS(COUNTER_LINE)};
static const struct line class_lines[] = {SL_CLASS_METRICS(COUNTER_LINE)};
static const struct line worker_lines[] = {SL_WORKER_METRICS(WORKER_LINE)};
static const struct line probe_rtt_lines[] = {SL_PERCENTILE_METRICS(PROBE_RTT_LINE)};
static const struct line convergence_lines[] = {SL_PERCENTILE_METRICS(CONVERGENCE_LINE)};
static const struct line state_age_lines[] = {SL_PERCENTILE_METRICS(STATE_AGE_LINE)};

struct showing {
    sl_metric_fn show;
    void *context;
    const char *label, *item;
};

#define SHOW(to, lines, figures) show_lines(to, lines, sizeof(lines) / sizeof((lines)[0]), figures)

static void show_lines(const struct showing *to, const struct line *lines, size_t count,
                       const void *figures)
{
    for (size_t i = 0; i < count; i++) {
        const struct line *l = &lines[i];
        struct sl_metric metric = {.name = l->name,
                                   .unit = l->unit,
                                   .help = l->help,
                                   .kind = l->kind,
                                   .label = to->label,
                                   .item = to->item,
                                   .value = *(const uint64_t *)((const char *)figures + l->offset)};
        to->show(to->context, &metric);
    }
}

static void show_drops(const struct showing *to, const struct sl_counters *counters)
{
    for (uint32_t i = 0; i < SL_DROP_COUNT; i++) {
        struct sl_metric metric = {.name = "drops.count",
                                   .unit = "",
                                   .help = sl_drop_text((enum sl_drop)i),
                                   .kind = SL_METRIC_COUNTER,
                                   .label = "reason",
                                   .item = sl_drop_name((enum sl_drop)i),
                                   .value = counters->drops[i]};
        to->show(to->context, &metric);
    }
}

static void show_buckets(const struct showing *to, const char *name, const char *help,
                         const struct sl_buckets *buckets)
{
    static const uint64_t bounds_ns[SL_BUCKETS] = {SL_BUCKET_BOUNDS};
    for (uint32_t i = 0; i < SL_BUCKETS; i++) {
        char bound[24];
        snprintf(bound, sizeof(bound), "%" PRIu64, bounds_ns[i]);
        struct sl_metric metric = {.name = name,
                                   .unit = "",
                                   .help = help,
                                   .kind = SL_METRIC_COUNTER,
                                   .label = "up_to_ns",
                                   .item = bound,
                                   .value = buckets->up_to[i]};
        to->show(to->context, &metric);
    }
}

void sl_metrics_show(const struct sl_node_stats *stats, sl_metric_fn show, void *context)
{
    struct showing to = {.show = show, .context = context, .label = "", .item = ""};
    SHOW(&to, engine_lines, &stats->engine);
    SHOW(&to, key_lines, &stats->keys);
    SHOW(&to, traffic_lines, &stats->counters);
    SHOW(&to, probe_rtt_lines, &stats->probe_rtt);
    SHOW(&to, convergence_lines, &stats->convergence);
    SHOW(&to, state_age_lines, &stats->state_age);
    show_buckets(&to, "probe_rtt_buckets.count", "time from a PING to its answer",
                 &stats->probe_rtt_buckets);
    show_buckets(&to, "convergence_lag_buckets.count",
                 "time from a change until another member has the same view",
                 &stats->convergence_buckets);
    show_buckets(&to, "state_age_buckets.count", "age of a value of soft state when it arrived",
                 &stats->state_age_buckets);
    show_drops(&to, &stats->counters);
    to.label = "class";
    for (uint32_t i = 0; i < SL_CLASS_COUNT; i++) {
        to.item = sl_class_name((enum sl_class)i);
        /* A class' figure stands at its index in each array. */
        SHOW(&to, class_lines, (const uint64_t *)&stats->counters + i);
    }
    to.label = "worker";
    for (uint32_t i = 0; i < stats->worker_count; i++) {
        char number[12];
        snprintf(number, sizeof(number), "%u", i);
        to.item = number;
        SHOW(&to, worker_lines, &stats->workers[i]);
    }
}
