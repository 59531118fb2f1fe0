/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/metrics.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/soft_state.h"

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
#define DAEMON_LINE(...)  LINE(sl_daemon_stats, __VA_ARGS__)
#define COUNTER_LINE(...) LINE(sl_counters, __VA_ARGS__)
#define WORKER_LINE(...)  LINE(sl_worker_load, __VA_ARGS__)

static const struct line engine_lines[] = {SL_ENGINE_METRICS(ENGINE_LINE)};
static const struct line key_lines[] = {SL_KEY_METRICS(KEY_LINE)};
static const struct line daemon_lines[] = {SL_DAEMON_METRICS(DAEMON_LINE)};
static const struct line traffic_lines[] = {SL_TRAFFIC_METRICS(COUNTER_LINE)};
static const struct line class_lines[] = {SL_CLASS_METRICS(COUNTER_LINE)};
static const struct line worker_lines[] = {SL_WORKER_METRICS(WORKER_LINE)};

#define TIMES_LINE(...) LINE(sl_times, __VA_ARGS__)
#define HISTOGRAM(constant, name, help) \
    {name "_buckets.count", help, {SL_PERCENTILE_METRICS(TIMES_LINE, name "_ns")}},
static const struct histogram {
    const char *buckets_name, *help;
    struct line lines[SL_PERCENTILE_COUNT];
} histograms[] = {SL_HISTOGRAMS(HISTOGRAM)};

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

static void show_times(const struct showing *to, const struct histogram *h,
                       const struct sl_times *times)
{
    static const uint64_t bounds_ns[SL_BUCKETS] = {SL_BUCKET_BOUNDS};
    SHOW(to, h->lines, times);
    for (uint32_t i = 0; i < SL_BUCKETS; i++) {
        char bound[24];
        snprintf(bound, sizeof(bound), "%" PRIu64, bounds_ns[i]);
        struct sl_metric metric = {.name = h->buckets_name,
                                   .unit = "",
                                   .help = h->help,
                                   .kind = SL_METRIC_COUNTER,
                                   .label = "up_to_ns",
                                   .item = bound,
                                   .value = times->up_to[i]};
        to->show(to->context, &metric);
    }
}

void sl_metrics_show(const struct sl_node_stats *stats, sl_metric_fn show, void *context)
{
    struct showing to = {.show = show, .context = context, .label = "", .item = ""};
    SHOW(&to, engine_lines, &stats->engine);
    SHOW(&to, key_lines, &stats->keys);
    SHOW(&to, daemon_lines, &stats->daemon);
    SHOW(&to, traffic_lines, &stats->counters);
    for (uint32_t i = 0; i < SL_HISTOGRAM_COUNT; i++)
        show_times(&to, &histograms[i], &stats->times[i]);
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

/* ---- reading a node's figures while other threads write them ---- */

void sl_metrics_add(void *sum, const void *counters, size_t bytes)
{
    uint64_t *to = sum;
    const uint64_t *from = counters;
    for (size_t i = 0; i < bytes / sizeof(*to); i++)
        to[i] += __atomic_load_n(&from[i], __ATOMIC_RELAXED);
}

struct sl_times sl_metrics_times(const struct sl_histogram *h)
{
    static const uint64_t bounds[SL_BUCKETS] = {SL_BUCKET_BOUNDS};
    struct sl_times times = {
        .count = sl_histogram_total(h),
        .p50_ns = sl_histogram_percentile(h, 50),
        .p90_ns = sl_histogram_percentile(h, 90),
        .p99_ns = sl_histogram_percentile(h, 99),
        .p999_ns = sl_histogram_percentile(h, 99.9),
        .max_ns = sl_histogram_max(h),
        .sum_ns = sl_histogram_sum(h),
    };
    sl_histogram_count_up_to(h, bounds, SL_BUCKETS, times.up_to);
    return times;
}

const struct sl_histogram *sl_metrics_histogram(const struct sl_engine *engine,
                                                enum sl_node_histogram which)
{
    const struct sl_histogram *const all[SL_HISTOGRAM_COUNT] = {
        [SL_HISTOGRAM_PROBE_RTT] = sl_engine_probe_rtt(engine),
        [SL_HISTOGRAM_CONVERGENCE] = sl_engine_convergence(engine),
        [SL_HISTOGRAM_STATE_AGE] = sl_engine_state_age(engine)};
    return all[which];
}

void sl_metrics_read(const struct sl_engine *engine, struct sl_node_stats *stats)
{
    memset(stats, 0, sizeof(*stats));
    sl_metrics_add(&stats->engine, sl_engine_stats(engine), sizeof(stats->engine));
    sl_metrics_add(&stats->counters, sl_engine_counters(engine), sizeof(stats->counters));
    for (enum sl_node_histogram which = 0; which < SL_HISTOGRAM_COUNT; which++) {
        const struct sl_histogram *h = sl_metrics_histogram(engine, which);
        if (h != NULL)
            stats->times[which] = sl_metrics_times(h);
    }
}
