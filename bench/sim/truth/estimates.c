/* SPDX-License-Identifier: BSD-3-Clause */
/* Samples the nodes' own estimates of kv propagation time. */
#include <stdlib.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/world/world.h"

/* Minimum number of gossip intervals between two samples of the estimates. */
#define READING_ROUNDS 5

static const struct rank {
    uint32_t percentile;
    enum sim_metric metric;
} ranks[SIM_ESTIMATES_RANKS] = {
    {1, SIM_METRIC_state_estimate_p1},
    {50, SIM_METRIC_state_estimate_p50},
    {99, SIM_METRIC_state_estimate_p99},
};

void sim_estimates_sample(struct sim_world *world)
{
    struct sim_estimates *estimates = &world->estimates;
    if (world->now_ns < estimates->next_ns)
        return;
    estimates->next_ns =
        world->now_ns + READING_ROUNDS * world->scenario->options.config.gossip_interval_ns;
    uint32_t count = 0;
    uint64_t *values = sim_check_alloc(malloc(world->scenario->node_count * sizeof(*values)));
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (world->nodes[i].state != SIM_NODE_DOWN)
            values[count++] = sl_engine_stats(world->nodes[i].engine)->state_propagation_ns;
    }
    for (uint32_t i = 0; i < SIM_ESTIMATES_RANKS && count > 0; i++)
        estimates->read_ns[i][estimates->count % SIM_ESTIMATES_KEPT] =
            sim_percentile(values, count, ranks[i].percentile);
    estimates->count += count > 0;
    free(values);
}

void sim_estimates_set_metrics(struct sim_world *world)
{
    struct sim_estimates *estimates = &world->estimates;
    const uint32_t count = SL_MIN(estimates->count, SIM_ESTIMATES_KEPT);
    for (uint32_t i = 0; i < SIM_ESTIMATES_RANKS && count > 0; i++)
        world->metrics.values[ranks[i].metric] = sim_percentile(estimates->read_ns[i], count, 50);
}
