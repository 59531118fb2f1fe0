/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/engine/metrics.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "lib/host/kv_state.h"

/* A metric's metadata and the offset of its value in the statistics struct. */
struct metric_def {
    const char *name, *unit, *help;
    enum sl_metric_kind kind;
    size_t offset;
};

#define METRIC_DEF(type, field, name, kind, unit, help) \
    {name, unit, help, SL_METRIC_##kind, offsetof(struct type, field)},
#define ENGINE_DEF(...)  METRIC_DEF(sl_engine_stats, __VA_ARGS__)
#define KEY_DEF(...)     METRIC_DEF(sl_key_stats, __VA_ARGS__)
#define DAEMON_DEF(...)  METRIC_DEF(sl_daemon_stats, __VA_ARGS__)
#define COUNTER_DEF(...) METRIC_DEF(sl_counters, __VA_ARGS__)
#define WORKER_DEF(...)  METRIC_DEF(sl_worker_load, __VA_ARGS__)

static const struct metric_def engine_defs[] = {SL_ENGINE_METRICS(ENGINE_DEF)};
static const struct metric_def key_defs[] = {SL_KEY_METRICS(KEY_DEF)};
static const struct metric_def daemon_defs[] = {SL_DAEMON_METRICS(DAEMON_DEF)};
static const struct metric_def traffic_defs[] = {SL_TRAFFIC_METRICS(COUNTER_DEF)};
static const struct metric_def class_defs[] = {SL_CLASS_METRICS(COUNTER_DEF)};
static const struct metric_def worker_defs[] = {SL_WORKER_METRICS(WORKER_DEF)};

#define TIMES_DEF(...) METRIC_DEF(sl_times, __VA_ARGS__)
#define HISTOGRAM(constant, name, help) \
    {name "_buckets.count", help, {SL_PERCENTILE_METRICS(TIMES_DEF, name "_ns")}},
static const struct histogram {
    const char *buckets_name, *help;
    struct metric_def defs[SL_PERCENTILE_COUNT];
} histograms[] = {SL_HISTOGRAMS(HISTOGRAM)};

struct visitor {
    sl_metric_fn visit;
    void *context;
    const char *label, *item;
};

#define VISIT(v, defs, values) visit_metrics(v, defs, sizeof(defs) / sizeof((defs)[0]), values)

static void visit_metrics(const struct visitor *v, const struct metric_def *defs, size_t count,
                          const void *values)
{
    for (size_t i = 0; i < count; i++) {
        const struct metric_def *def = &defs[i];
        struct sl_metric metric = {.name = def->name,
                                   .unit = def->unit,
                                   .help = def->help,
                                   .kind = def->kind,
                                   .label = v->label,
                                   .item = v->item,
                                   .value =
                                       *(const uint64_t *)((const char *)values + def->offset)};
        v->visit(v->context, &metric);
    }
}

static void visit_drop_counters(const struct visitor *v, const struct sl_counters *counters)
{
    for (uint32_t i = 0; i < SL_DROP_COUNT; i++) {
        struct sl_metric metric = {.name = "drops.count",
                                   .unit = "",
                                   .help = sl_drop_text((enum sl_drop)i),
                                   .kind = SL_METRIC_COUNTER,
                                   .label = "reason",
                                   .item = sl_drop_name((enum sl_drop)i),
                                   .value = counters->drops[i]};
        v->visit(v->context, &metric);
    }
}

static void visit_refusal_counters(const struct visitor *v, const struct sl_limit_stats *limits)
{
    for (enum sl_limit limit = 0; limit < SL_LIMIT_COUNT; limit++) {
        struct sl_metric metric = {.name = "refusals.count",
                                   .unit = "",
                                   .help = sl_limit_text(limit),
                                   .kind = SL_METRIC_COUNTER,
                                   .label = "limit",
                                   .item = sl_limit_name(limit),
                                   .value = limits->refusals[limit]};
        v->visit(v->context, &metric);
    }
}

static void visit_histogram(const struct visitor *v, const struct histogram *h,
                            const struct sl_times *times)
{
    static const uint64_t bounds_ns[SL_BUCKETS] = {SL_BUCKET_BOUNDS};
    VISIT(v, h->defs, times);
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
        v->visit(v->context, &metric);
    }
}

void sl_metrics_foreach(const struct sl_node_stats *stats, sl_metric_fn visit, void *context)
{
    struct visitor v = {.visit = visit, .context = context, .label = "", .item = ""};
    VISIT(&v, engine_defs, &stats->engine);
    VISIT(&v, key_defs, &stats->keys);
    VISIT(&v, daemon_defs, &stats->daemon);
    VISIT(&v, traffic_defs, &stats->counters);
    for (uint32_t i = 0; i < SL_HISTOGRAM_COUNT; i++)
        visit_histogram(&v, &histograms[i], &stats->times[i]);
    visit_drop_counters(&v, &stats->counters);
    visit_refusal_counters(&v, &stats->limits);
    v.label = "class";
    for (uint32_t i = 0; i < SL_CLASS_COUNT; i++) {
        v.item = sl_class_name((enum sl_class)i);
        /*
         * Each per-class counter is a uint64_t array, so advancing the struct's base address by i
         * elements makes every field offset point to class i.
         */
        VISIT(&v, class_defs, (const uint64_t *)&stats->counters + i);
    }
    v.label = "worker";
    for (uint32_t i = 0; i < stats->worker_count; i++) {
        char number[12];
        snprintf(number, sizeof(number), "%u", i);
        v.item = number;
        VISIT(&v, worker_defs, &stats->workers[i]);
    }
}

/* ---- Reading metrics that other threads update ---- */

void sl_metrics_add(void *sum, const void *counters, size_t bytes)
{
    uint64_t *to = sum;
    const uint64_t *from = counters;
    for (size_t i = 0; i < bytes / sizeof(*to); i++)
        to[i] += __atomic_load_n(&from[i], __ATOMIC_RELAXED);
}

struct sl_times sl_metrics_summarize_histogram(const struct sl_histogram *h)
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
    sl_histogram_cumulative_counts(h, bounds, SL_BUCKETS, times.up_to);
    return times;
}

const struct sl_histogram *sl_metrics_histogram(const struct sl_engine *engine,
                                                enum sl_node_histogram which)
{
    const struct sl_histogram *const all[SL_HISTOGRAM_COUNT] = {
        [SL_HISTOGRAM_PROBE_RTT] = sl_engine_probe_rtt(engine),
        [SL_HISTOGRAM_CONVERGENCE] = sl_engine_convergence_histogram(engine),
        [SL_HISTOGRAM_STATE_AGE] = sl_engine_kv_age_histogram(engine)};
    return all[which];
}

void sl_metrics_read(const struct sl_engine *engine, struct sl_node_stats *stats)
{
    memset(stats, 0, sizeof(*stats));
    sl_metrics_add(&stats->engine, sl_engine_stats(engine), sizeof(stats->engine));
    sl_metrics_add(&stats->limits, sl_engine_limits(engine), sizeof(stats->limits));
    sl_metrics_add(&stats->counters, sl_engine_counters(engine), sizeof(stats->counters));
    for (enum sl_node_histogram which = 0; which < SL_HISTOGRAM_COUNT; which++) {
        const struct sl_histogram *h = sl_metrics_histogram(engine, which);
        if (h != NULL)
            stats->times[which] = sl_metrics_summarize_histogram(h);
    }
}
