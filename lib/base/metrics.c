/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/metrics.h"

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

static const struct line engine_lines[] = {SL_ENGINE_METRICS(ENGINE_LINE)};
static const struct line key_lines[] = {SL_KEY_METRICS(KEY_LINE)};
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
