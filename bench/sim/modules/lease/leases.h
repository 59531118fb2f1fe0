/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A node's configuration of groups and witnesses, and its traffic for them.
 *
 * The truth about groups: which nodes serve each of them, by the deadlines that engines have given
 * to their hosts. A fence stays open until its deadline, whatever becomes of its node's process.
 */
#include <stdbool.h>
#include <stdint.h>

#include "bench/sim/base/watch.h"
#include "lib/modules/lease/ownership.h"

__BEGIN_DECLS

struct sim_node;
struct sim_ownership;
struct sim_world;

struct sim_leases {
    struct sim_ownership *config; /* NULL: neither candidate nor witness, or never started */
    uint32_t list;                /* index of its list of witnesses; it outlives a crash */
    uint32_t starts;
    uint32_t reload_list;     /* index of the list that a pending reload proposes */
    uint64_t reload_until_ns; /* when that reload times out; 0 if none is pending */
    uint64_t exempt_until_ns; /* latest deadline that an ASK from before a freeze can bring */
    uint64_t bytes[2];        /* sent and received in this life, on the wire */
};

/* The configuration for the node's next life; NULL: it needs none. */
const struct sl_ownership_config *sim_leases_config(struct sim_node *node);
/* Is this opened frame one of leases? Then it is counted. */
bool sim_leases_count(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes,
                      bool is_received);
/* Adds this life's figures to the run's. */
void sim_leases_absorb(struct sim_node *node);
/* The node goes on after a freeze. */
void sim_leases_excuse(struct sim_node *node);

/* Commands; the caller steps the node afterwards. */
void sim_leases_set_fit(struct sim_node *node, bool is_fit);
/* The node's operator moves to `to` all groups of which that is a candidate. */
void sim_leases_hand(struct sim_node *node, uint32_t to);
/* The node takes the next list of witnesses, unless its engine refuses that. */
void sim_leases_relist(struct sim_node *node);
/* The node's file gets a random list. The node reloads it if it can, and else starts with it next.
 */
void sim_leases_edit(struct sim_node *node);
/* Retry a pending reload, which waits for replies from the witnesses. */
void sim_leases_poll_reload(struct sim_node *node);

/* ---- fences: which nodes serve each group ---- */

struct sim_fence {
    uint64_t until_ns; /* by its node's clock */
    bool is_crashed;   /* it counts as open for safety (kill -9), and as closed for gaps (power) */
};

struct sim_served {
    struct sim_fence fences[SL_OWNER_CANDIDATES_MAX];
    uint64_t seen_ns;   /* what follows is true up to this time of the world */
    uint64_t served_ns; /* when it was served last; 0: never */
    uint64_t twice_ns;  /* how long it has had two owners without a break */
    uint32_t owner;     /* the candidate that served it last */
};

struct sim_fences {
    struct sim_served groups[SL_OWNER_GROUPS_MAX];
    struct sim_times gaps;
};

/* Brings the figures up to now. Call it before a node's clock or state changes. */
void sim_fences_advance(struct sim_world *world);
/* The node's engine has set a deadline, by the node's clock. */
void sim_fences_set(struct sim_node *node, uint32_t group, uint64_t until_ns);
void sim_fences_crash(struct sim_node *node);
/* Does the node serve any group now? */
bool sim_fences_is_owner(const struct sim_node *node);
/* Sets the metrics, at the end of a run. */
void sim_fences_finish(struct sim_world *world);

__END_DECLS
