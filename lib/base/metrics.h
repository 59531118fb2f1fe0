/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's figures one after the other, as lib/api/metrics.h lists them: for code that shows them
 * all without knowing any of them. */
#include "lib/api/node_access.h"

__BEGIN_DECLS

enum sl_metric_kind {
    SL_METRIC_COUNTER, /* only grows from the node's start on */
    SL_METRIC_GAUGE,   /* a current value */
};

/* All texts are constants, except an `item` that is a number, which is valid only during the call
 * that shows it. */
struct sl_metric {
    const char *name, *unit, *help;
    enum sl_metric_kind kind;
    /* Which of several with this name: "class" and "probe", "reason" and "CHECKSUM", "worker" and
       "0". Both empty if there is one alone. */
    const char *label, *item;
    uint64_t value;
};

/* Reads the engine's figures, and leaves those that its host knows at 0. Any thread. */
void sl_metrics_read(const struct sl_engine *engine, struct sl_node_stats *stats);

/* One of the engine's histograms; NULL: it has none of this kind. */
const struct sl_histogram *sl_metrics_histogram(const struct sl_engine *engine,
                                                enum sl_node_histogram which);
struct sl_times sl_metrics_times(const struct sl_histogram *h);

/* Adds counters that another thread writes to a sum. Both are structs with only uint64_t fields. */
void sl_metrics_add(void *sum, const void *counters, size_t bytes);

typedef void (*sl_metric_fn)(void *context, const struct sl_metric *metric);

/* The greatest number of figures that sl_metrics_show() shows. */
#define SL_METRIC_ONE(...) +1
#define SL_METRICS_MAX                                                        \
    (0 SL_ENGINE_METRICS(SL_METRIC_ONE) SL_KEY_METRICS(SL_METRIC_ONE)         \
         SL_DAEMON_METRICS(SL_METRIC_ONE) SL_TRAFFIC_METRICS(SL_METRIC_ONE) + \
     SL_CLASS_COUNT * (0 SL_CLASS_METRICS(SL_METRIC_ONE)) + SL_DROP_COUNT +   \
     SL_HISTOGRAM_COUNT * (SL_PERCENTILE_COUNT + SL_BUCKETS) +                \
     SL_WORKERS_MAX * (0 SL_WORKER_METRICS(SL_METRIC_ONE)))

/* The figures of one item follow each other, and so do the items of one label. */
void sl_metrics_show(const struct sl_node_stats *stats, sl_metric_fn show, void *context);

__END_DECLS
