/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a node's figures while others write them. */
#include <string.h>

#include "lib/api/soft_state.h"
#include "lib/stats/metrics.h"

void sl_metrics_add(void *sum, const void *counters, size_t bytes)
{
    uint64_t *to = sum;
    const uint64_t *from = counters;
    for (size_t i = 0; i < bytes / sizeof(*to); i++)
        to[i] += __atomic_load_n(&from[i], __ATOMIC_RELAXED);
}

static struct sl_percentiles percentiles(const struct sl_histogram *h)
{
    return (struct sl_percentiles){
        .count = sl_histogram_total(h),
        .p50_ns = sl_histogram_percentile(h, 50),
        .p90_ns = sl_histogram_percentile(h, 90),
        .p99_ns = sl_histogram_percentile(h, 99),
        .p999_ns = sl_histogram_percentile(h, 99.9),
        .max_ns = sl_histogram_max(h),
        .sum_ns = sl_histogram_sum(h),
    };
}

static struct sl_buckets buckets(const struct sl_histogram *h)
{
    static const uint64_t bounds[SL_BUCKETS] = {SL_BUCKET_BOUNDS};
    struct sl_buckets b;
    sl_histogram_count_up_to(h, bounds, SL_BUCKETS, b.up_to);
    return b;
}

void sl_metrics_read(const struct sl_engine *engine, struct sl_node_stats *stats)
{
    memset(stats, 0, sizeof(*stats));
    sl_metrics_add(&stats->engine, sl_engine_stats(engine), sizeof(stats->engine));
    sl_metrics_add(&stats->counters, sl_engine_counters(engine), sizeof(stats->counters));
    stats->probe_rtt = percentiles(sl_engine_probe_rtt(engine));
    stats->convergence = percentiles(sl_engine_convergence(engine));
    stats->probe_rtt_buckets = buckets(sl_engine_probe_rtt(engine));
    stats->convergence_buckets = buckets(sl_engine_convergence(engine));
    if (sl_engine_state_age(engine) != NULL) {
        stats->state_age = percentiles(sl_engine_state_age(engine));
        stats->state_age_buckets = buckets(sl_engine_state_age(engine));
    }
}
