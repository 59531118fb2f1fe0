/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Measures the error of each node's aggregate estimate against the values on the running nodes. */
#include <stdint.h>

__BEGIN_DECLS

struct sim_world;
struct sim_action;

/* Errors are in millionths of the true count, sum or mean. A rank error is in millionths of all
 * values. */
enum sim_error_kind {
    SIM_COUNT_ERROR,
    SIM_SUM_ERROR,
    SIM_MEAN_ERROR,
    SIM_RANK_ERROR,
    SIM_ERROR_KINDS
};

/* Error percentiles across the nodes, for one execution of a `read` action. */
struct sim_error_summary {
    uint64_t at_ns; /* time since the start of the run */
    uint32_t line;  /* line of the action in the scenario file */
    uint32_t count;
    uint64_t p50[SIM_ERROR_KINDS], p99[SIM_ERROR_KINDS];
};

struct sim_aggregate_errors {
    uint64_t *errors[SIM_ERROR_KINDS];
    uint32_t capacities[SIM_ERROR_KINDS];
    uint32_t count;
    struct sim_error_summary *moments;
    uint32_t moment_count, moment_capacity;
};

/* Read the aggregate on the selected nodes. A missing estimate counts as a 100% error. */
void sim_measure_aggregate_errors(struct sim_world *world, const struct sim_action *action);
/* Sort the errors in place and return the given percentile, or 0 if no aggregate was read. */
uint64_t sim_aggregate_errors_percentile(struct sim_aggregate_errors *readings,
                                         enum sim_error_kind which, uint32_t percentile);
void sim_aggregate_errors_destroy(struct sim_aggregate_errors *readings);

__END_DECLS
