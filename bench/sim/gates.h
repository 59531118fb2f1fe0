/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The truth about groups: which nodes serve each of them, by the deadlines that engines have given
 * to their hosts. A gate stays open until its deadline, whatever becomes of its node's process. */
#include "bench/sim/times.h"
#include "lib/modules/lease/ownership.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;

struct sim_gate {
    uint64_t until_ns; /* by its node's clock */
    bool is_crashed;   /* it counts as open for safety (kill -9), and as closed for gaps (power) */
};

struct sim_served {
    struct sim_gate gates[SL_OWNER_CANDIDATES_MAX];
    uint64_t seen_ns;   /* what follows is true up to this time of the world */
    uint64_t served_ns; /* when it was served last; 0: never */
    uint64_t twice_ns;  /* how long it has had two owners without a break */
    uint32_t owner;     /* the candidate that served it last */
};

struct sim_gates {
    struct sim_served groups[SL_OWNER_GROUPS_MAX];
    struct sim_times gaps;
};

/* Brings the figures up to now. Call it before a node's clock or state changes. */
void sim_gates_advance(struct sim_world *world);
/* The node's engine has set a deadline, by the node's clock. */
void sim_gates_set(struct sim_node *node, uint32_t group, uint64_t until_ns);
void sim_gates_crash(struct sim_node *node);
/* Does the node serve any group now? */
bool sim_gates_is_owner(const struct sim_node *node);
/* Sets the metrics, at the end of a run. */
void sim_gates_finish(struct sim_world *world);

__END_DECLS
