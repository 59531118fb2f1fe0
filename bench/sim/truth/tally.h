/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Per-expectation counters: DEAD events for selected members and observing nodes, recovery times,
 * and metric values sampled at a given time.
 */
#include "bench/sim/base/measurements.h"

__BEGIN_DECLS

struct sim_world;
struct sim_node;
struct sl_event;

/* A running member that an observing node (the viewer) currently considers dead. */
struct sim_false_death {
    uint64_t at_ns;
    uint32_t viewer, member;
    uint32_t viewer_start_count, member_start_count;
};

struct sim_tally {
    uint64_t value;              /* running count, maximum over all pairs, or sampled value */
    bool is_sampled;             /* the `at TIME` sample has been recorded */
    uint16_t *pairs;             /* counts indexed by viewer * nodes + member */
    struct sim_false_death *now; /* false deaths that have not been corrected yet */
    uint64_t *lasted_ns;         /* durations of the false deaths that were corrected */
    uint32_t now_count, now_capacity, lasted_count, lasted_capacity;
};

/* Allocate the counters for each expectation. Exit if out of memory. */
void sim_tallies_create(struct sim_world *world);
void sim_tallies_destroy(struct sim_world *world);

/* Count a DEAD event for the expectations that use this metric. */
void sim_tallies_increment_metric(struct sim_world *world, const struct sim_node *viewer,
                                  const struct sim_node *member, uint32_t metric);
/* Start timing how long node `viewer` considers a running member dead. */
void sim_tallies_on_false_death(struct sim_world *world, const struct sim_node *viewer,
                                const struct sim_node *member);
/* Record a member event other than DEAD, which may be a recovery. */
void sim_tallies_on_member_change(struct sim_world *world, const struct sim_node *viewer,
                                  const struct sim_node *member, const struct sl_event *event);
/* Count a member event for `expect changes`. */
void sim_tallies_on_event(struct sim_world *world, const struct sim_node *viewer,
                          const struct sim_node *member, const struct sl_event *event);
/* Count the nodes whose view matches the set of running nodes. */
uint32_t sim_count_correct_views(const struct sim_world *world);
/* Count the running nodes that consider a stopped node up, and so might send it traffic. */
uint32_t sim_count_stale_up_views(const struct sim_world *world);
/* Sample the `at TIME` expectations that are due. */
void sim_tallies_sample(struct sim_world *world);

/*
 * Return the recovery times for `expect revived`, with SIM_NEVER for members that are still
 * considered dead. The caller frees the array.
 */
uint64_t *sim_tally_recovery_times(const struct sim_world *world, uint32_t expect, uint32_t *count);

__END_DECLS
