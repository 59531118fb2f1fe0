/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The metrics of a finished run, and whether its expectations held. */
#include "bench/sim/world/world.h"

__BEGIN_DECLS

/* Compute the final metrics. Call this once, after the run. */
void sim_world_finish(struct sim_world *world);

/*
 * Evaluate an expectation on a finished run, and store the observed value in *measured. Return true
 * if the expectation held.
 */
bool sim_expect_evaluate(struct sim_world *world, const struct sim_expect *expect,
                         uint64_t *measured);

/* These tell scripts/dev/long_report.py how to combine the results of several runs. */
bool sim_expect_is_comparison(const struct sim_expect *expect);
bool sim_expect_is_summed(const struct sim_expect *expect);
bool sim_expect_is_lower_bound(const struct sim_expect *expect);

const char *sim_comparison_symbol(enum sim_compare compare);

/*
 * Return the raw latencies behind a percentile expectation, including SIM_NEVER values, so that
 * several runs can be combined. Return NULL for other expectations. The caller frees the array.
 */
uint64_t *sim_expect_collect_latencies(const struct sim_world *world,
                                       const struct sim_expect *expect, uint32_t *count);

/*
 * Mark in `counts` the nodes that should learn of an incident, and return their number. These are
 * the unaffected nodes that have run ever since and were not excluded.
 */
uint32_t sim_incident_mark_observers(const struct sim_world *world,
                                     const struct sim_incident *incident, uint8_t *counts);

__END_DECLS
