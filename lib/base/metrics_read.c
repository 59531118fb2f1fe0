/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a node's figures while others write them. */
#include <string.h>

#include "lib/api/soft_state.h"
#include "lib/base/metrics.h"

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
