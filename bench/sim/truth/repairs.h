/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Checks anti-entropy sessions. Each must terminate and, once all faults have ended, must reduce
 * the difference between the two views.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sim_world;
struct sim_node;

#define SIM_REPAIRS_MAX        8   /* maximum anti-entropy sessions that are tracked at once */
#define SIM_REPAIR_MEMBERS_MAX 256 /* differing members tracked per session */

struct sim_repair {
    uint32_t node, peer;
    uint32_t start_count,
        peer_start_count;        /* start counts, to detect a restart during the session */
    uint64_t number;             /* the node's sequence number for this session */
    uint64_t failed;             /* the node's syncs_failed counter when the session began */
    uint64_t began_ns, ended_ns; /* ended_ns is 0 while the session is running */
    uint32_t count;              /* number of members on which the two views differed */
    uint32_t members[SIM_REPAIR_MEMBERS_MAX];
};

struct sim_repairs {
    struct sim_repair followed[SIM_REPAIRS_MAX];
    uint32_t count;
    uint64_t checked; /* number of sessions whose result was checked */
};

/* Records a sync request from `node` to `peer`, which may begin a new session. */
void sim_repairs_record_request(struct sim_node *node, uint32_t peer);
/* Check the results of the tracked sessions. Called on each sample. */
void sim_repairs_check_sessions(struct sim_world *world);
/* Check for sessions that do not terminate. Called once per second. */
void sim_repairs_check_termination(struct sim_world *world);

/* Return the maximum duration of a session, including time spent waiting for bandwidth. */
uint64_t sim_max_sync_duration_ns(const struct sim_world *world);

__END_DECLS
