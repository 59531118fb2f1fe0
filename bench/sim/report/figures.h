/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The metrics of a finished run, and whether its expectations held. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

/* Completes the metrics. Once, at the end. */
void sim_world_finish(struct sim_world *world);

/* Measures an expectation on a finished run: a latency, or the metric. Returns whether it held. */
bool sim_world_judge(struct sim_world *world, const struct sim_expect *expect, uint64_t *measured);

/* How scripts/dev/long_report.py judges several runs as one: whether a value is compared, whether
   the runs' values are added up, whether the smallest is the worst. */
bool sim_expect_compares(const struct sim_expect *expect);
bool sim_expect_is_added(const struct sim_expect *expect);
bool sim_expect_wants_much(const struct sim_expect *expect);

const char *sim_compare_text(enum sim_compare compare);

/* The latencies of an expectation with a percentile, SIM_NEVER included, so that those of many runs
 * can be pooled; NULL if it measures none. The caller frees. */
uint64_t *sim_world_latencies(const struct sim_world *world, const struct sim_expect *expect,
                              uint32_t *count);

/* Viewers of news are the other nodes that ran when it happened and still do, in the same life. A
 * crash counts only viewers that held the node alive, because the others know or never knew. Marks
 * viewers with 1, the rest with 0; returns how many there are. */
uint32_t sim_mark_viewers(const struct sim_world *world, const struct sim_news *news,
                          uint8_t *counts);

__END_DECLS
