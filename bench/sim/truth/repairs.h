/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Follows sessions that make two views equal. Each must end; and once all faults are over, the two
 * views must differ in fewer members after it than before.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sim_world;
struct sim_node;

#define SIM_REPAIRS_MAX        8   /* sessions followed at once */
#define SIM_REPAIR_MEMBERS_MAX 256 /* the first of the members that differ */

struct sim_repair {
    uint32_t node, peer;
    uint32_t life, peer_life;    /* in a later life the session shows nothing */
    uint64_t number;             /* counts the node's sessions */
    uint64_t failed;             /* its sessions that had failed before this one */
    uint64_t began_ns, ended_ns; /* ended: 0 while it goes on */
    uint32_t count;              /* members that differed */
    uint32_t members[SIM_REPAIR_MEMBERS_MAX];
};

struct sim_repairs {
    struct sim_repair followed[SIM_REPAIRS_MAX];
    uint32_t count;
    uint64_t judged; /* number of sessions that were judged */
};

/* Records a sync request from `node` to `peer`, which may begin a new session. */
void sim_repairs_asked(struct sim_node *node, uint32_t peer);
/* Called now and then: checks the sessions that are followed. */
void sim_repairs_run(struct sim_world *world);
/* Called more rarely: looks for sessions that do not end. */
void sim_repairs_check_ends(struct sim_world *world);

/* Returns the longest time that a session may take, including a wait for room in the byte cap. */
uint64_t sim_repair_bound_ns(const struct sim_world *world);

__END_DECLS
