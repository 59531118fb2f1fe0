/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Metric snapshots, and rates computed from two of them. Metrics are self-describing, so the CLI
 * also displays those that it does not know by name.
 */
#include <jansson.h>

#include "ports/programs/cli/cli.h"

#define SL_STATS_LINE_BYTES 200
#define SL_STATS_METRICS    2048 /* maximum metrics per snapshot, with headroom */

struct sl_stats_snapshot {
    uint64_t time_ns; /* the daemon's monotonic time at the snapshot */
    uint32_t count;
    struct sl_control_metric metrics[SL_STATS_METRICS];
};

struct sl_stats_interval {
    const struct sl_stats_snapshot *before, *after;
    double seconds; /* time between the two snapshots; must be positive */
};

/* Fetch a snapshot. Returns SL_CLI_OK, or an exit code after printing an error. */
int sl_stats_fetch(struct sl_cli *cli, struct sl_stats_snapshot *snapshot);
/*
 * Return a metric's value, or 0 if it is missing or the snapshot is NULL. `item` is the label
 * value, or "" for a metric without a label.
 */
uint64_t sl_stats_get_value(const struct sl_stats_snapshot *snapshot, const char *name,
                            const char *item);

/* Return the per-second rate of a counter. */
double sl_stats_rate(const struct sl_stats_interval *view, const char *name, const char *item);

/*
 * Format key-value statistics: the store's size, and the age of values on arrival.
 * sl_stats_format_kv_ages() returns false if no value has been received.
 */
json_t *sl_stats_kv_json(const struct sl_stats_snapshot *snapshot);
void sl_stats_format_kv_size(char out[SL_STATS_LINE_BYTES],
                             const struct sl_stats_snapshot *snapshot);
bool sl_stats_format_kv_ages(char out[SL_STATS_LINE_BYTES],
                             const struct sl_stats_snapshot *snapshot);
/* Format the estimated propagation time of an update. Returns false if there is no estimate. */
bool sl_stats_format_propagation(char out[SL_STATS_LINE_BYTES],
                                 const struct sl_stats_snapshot *snapshot);
