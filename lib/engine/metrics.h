/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Generic iteration over the metrics that lib/host/metrics.h defines, for use by exporters. */
#include "lib/host/node_access.h"

__BEGIN_DECLS

enum sl_metric_kind {
    SL_METRIC_COUNTER, /* increases monotonically while the node runs */
    SL_METRIC_GAUGE,   /* a current value */
};

/* All strings are static, except a numeric `item`, which is valid only during the callback. */
struct sl_metric {
    const char *name, *unit, *help;
    enum sl_metric_kind kind;
    /* Label name and value, such as "class" and "probe". Both are empty for an unlabeled metric. */
    const char *label, *item;
    uint64_t value;
};

/* Read the engine's metrics into `stats` and zero all other fields. Thread-safe. */
void sl_metrics_read(const struct sl_engine *engine, struct sl_node_stats *stats);

/* Return one of the engine's histograms, or NULL if the engine does not maintain it. */
const struct sl_histogram *sl_metrics_histogram(const struct sl_engine *engine,
                                                enum sl_node_histogram which);
struct sl_times sl_metrics_summarize_histogram(const struct sl_histogram *h);

/* Add counters that another thread updates to `sum`. Both must consist of uint64_t fields. */
void sl_metrics_add(void *sum, const void *counters, size_t bytes);

typedef void (*sl_metric_fn)(void *context, const struct sl_metric *metric);

/* Maximum number of metrics that sl_metrics_foreach() visits. */
#define SL_METRIC_ONE(...) +1
#define SL_METRICS_MAX                                                                       \
    (0 SL_ENGINE_METRICS(SL_METRIC_ONE) SL_KEY_METRICS(SL_METRIC_ONE)                        \
         SL_DAEMON_METRICS(SL_METRIC_ONE) SL_TRAFFIC_METRICS(SL_METRIC_ONE) +                \
     SL_CLASS_COUNT * (0 SL_CLASS_METRICS(SL_METRIC_ONE)) + SL_DROP_COUNT + SL_LIMIT_COUNT + \
     SL_HISTOGRAM_COUNT * (SL_PERCENTILE_COUNT + SL_BUCKETS) +                               \
     SL_WORKERS_MAX * (0 SL_WORKER_METRICS(SL_METRIC_ONE)))

/* Call `visit` for each metric. Metrics with the same label are grouped by label value. */
void sl_metrics_foreach(const struct sl_node_stats *stats, sl_metric_fn visit, void *context);

__END_DECLS
