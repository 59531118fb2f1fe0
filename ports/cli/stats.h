/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Compares two reads of the node's figures: rates and shares. All figures are shown, even unknown
 * ones; the code names only those that it combines or puts in tables of their own. */
#include <jansson.h>

#include "ports/cli/cli.h"

#define SL_STATS_LINE_BYTES 200
#define SL_STATS_METRICS    2048 /* most figures of a node; this leaves room for later releases */

struct sl_stats_read {
    uint64_t time_ns; /* monotonic */
    uint32_t count;
    struct sl_control_metric metrics[SL_STATS_METRICS];
};

struct sl_stats_view {
    const struct sl_stats_read *before, *after;
    double seconds; /* time between the two reads; > 0 */
};

/* Asks the node. SL_CLI_OK, or an exit code after printing why. */
int sl_stats_fetch(struct sl_cli *cli, struct sl_stats_read *read);
/* item: "" if the figure has no items. 0 if the node has no such figure, or `read` is NULL. */
uint64_t sl_stats_value(const struct sl_stats_read *read, const char *name, const char *item);

/* Growth of a counter per second. */
double sl_stats_rate(const struct sl_stats_view *view, const char *name, const char *item);

/* These describe the node's soft state: its size, and the age of values when they arrived.
 * sl_stats_ages_text() returns false if no value has arrived. */
json_t *sl_stats_state_json(const struct sl_stats_read *read);
void sl_stats_state_text(char out[SL_STATS_LINE_BYTES], const struct sl_stats_read *read);
bool sl_stats_ages_text(char out[SL_STATS_LINE_BYTES], const struct sl_stats_read *read);
/* Describes how long a change takes now. false: the node has no estimate. */
bool sl_stats_spread_text(char out[SL_STATS_LINE_BYTES], const struct sl_stats_read *read);
