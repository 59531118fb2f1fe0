/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Counts for single expectations while a run goes on: deaths of some members as some viewers saw
   them, how long those lasted, and the value of a figure at a moment. */
#include "bench/sim/base/watch.h"

__BEGIN_DECLS

struct sim_world;
struct sim_node;
struct sl_event;

/* A running member that a viewer holds dead. */
struct sim_fall {
    uint64_t at_ns;
    uint32_t viewer, member;
    uint32_t viewer_life, member_life;
};

struct sim_tally {
    uint64_t value;  /* counted so far; FLAPS, CHANGES: of the worst pair; AT: at that moment */
    bool taken;      /* AT: the value has been taken */
    uint16_t *pairs; /* FLAPS, CHANGES: viewer * nodes + member */
    struct sim_fall *now; /* REVIVED: deaths that still last */
    uint64_t *lasted_ns;  /* durations of the deaths that are over */
    uint32_t now_count, now_capacity, lasted_count, lasted_capacity;
};

/* Ends the program if out of memory. */
void sim_tallies_create(struct sim_world *world);
void sim_tallies_destroy(struct sim_world *world);

/* A viewer has seen a member dead; the death counts in this metric. */
void sim_tallies_count(struct sim_world *world, const struct sim_node *viewer,
                       const struct sim_node *member, uint32_t metric);
/* A viewer has seen a running member dead, for whatever reason. */
void sim_tallies_death(struct sim_world *world, const struct sim_node *viewer,
                       const struct sim_node *member);
/* A viewer's word of a member has changed, and is not dead. */
void sim_tallies_change(struct sim_world *world, const struct sim_node *viewer,
                        const struct sim_node *member, const struct sl_event *event);
/* A viewer has reported an event about a member. */
void sim_tallies_event(struct sim_world *world, const struct sim_node *viewer,
                       const struct sim_node *member, const struct sl_event *event);
/* How many views are those of the nodes that run. */
uint32_t sim_views_right(const struct sim_world *world);
/* Returns how many running nodes hold a stopped node as up, and so might send it traffic. */
uint32_t sim_nodes_misdirected(const struct sim_world *world);
/* Takes the values that are due. */
void sim_tallies_sample(struct sim_world *world);

/* REVIVED: deaths that last to the end count as SIM_NEVER. The caller frees. */
uint64_t *sim_tally_latencies(const struct sim_world *world, uint32_t expect, uint32_t *count);

__END_DECLS
