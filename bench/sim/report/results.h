/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The metrics of a finished run, and whether its expectations held. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

/* Compute the final metrics. Call this once, after the run. */
void sim_world_finish(struct sim_world *world);

/* Measures an expectation on a finished run: a latency, or the metric. Returns whether it held. */
bool sim_expect_evaluate(struct sim_world *world, const struct sim_expect *expect,
                         uint64_t *measured);

/* These tell scripts/dev/long_report.py how to combine the results of several runs. */
bool sim_expect_is_comparison(const struct sim_expect *expect);
bool sim_expect_is_summed(const struct sim_expect *expect);
bool sim_expect_is_lower_bound(const struct sim_expect *expect);

const char *sim_compare_text(enum sim_compare compare);

/* The latencies of an expectation with a percentile, SIM_NEVER included, so that those of many runs
 * can be pooled; NULL if it measures none. The caller frees. */
uint64_t *sim_world_latencies(const struct sim_world *world, const struct sim_expect *expect,
                              uint32_t *count);

/*
 * Mark in `counts` the nodes that should learn of an incident, and return their number. These are
 * the unaffected nodes that have run ever since and were not excluded.
 */
uint32_t sim_mark_viewers(const struct sim_world *world, const struct sim_incident *incident,
                          uint8_t *counts);

__END_DECLS
