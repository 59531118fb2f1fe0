/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Simulates VIP failover: each node's groups and voters, its lease traffic, and its fences. The
 * fences are the ground truth of which nodes serve a group. A fence stays open until the deadline
 * that the engine set, even if the process pauses or crashes.
 */
#include <stdint.h>

#include "bench/sim/base/measurements.h"
#include "bench/sim/modules/lease/lists.h"
#include "bench/sim/modules/lease/operator.h"
#include "dataplane/modules/checks/verdict.h"
#include "lib/failover/lease/address_probe.h"
#include "lib/host/ownership.h"

__BEGIN_DECLS

struct sim_node;
struct sim_ownership;
struct sim_scenario;
struct sim_world;

/* After carrier returns, unicast traffic waits this long for the next ARP request, as on Linux. */
#define SIM_ARP_RETRY_NS SL_SECOND_NS

/* Faults of a candidate's host, in the order of their actions from SIM_DISCONNECT on. */
enum sim_host_fault {
    SIM_FAULT_CARRIER,
    SIM_FAULT_GATEWAY,
    SIM_FAULT_SERVICE,
    SIM_FAULT_FIREWALL,
    SIM_FAULT_IP, /* implies SIM_FAULT_FIREWALL */
    SIM_FAULT_COUNT
};

struct sim_leases {
    struct sim_ownership *config; /* NULL unless the node has started as a candidate or voter */
    uint32_t list;                /* index of the node's voter list; survives restarts */
    uint32_t starts;
    uint32_t reload_list;     /* index of the list that a pending reload proposes */
    uint64_t reload_until_ns; /* timeout of the pending reload, or 0 if there is none */
    /* Latest possible end of a lease that the node requested before its host was frozen. */
    uint64_t exempt_until_ns;
    uint64_t bytes[2]; /* wire bytes sent and received since the node started */
    uint64_t fault_until_ns[SIM_FAULT_COUNT];
    uint64_t invited_until_ns; /* a requested handover to this node may happen until this time */
    bool is_unhealthy;         /* set by the `unhealthy` action, which bypasses the check */
    struct sl_check_verdict verdict; /* of a pid_file check with the default options */
    uint64_t check_due_ns;
    uint32_t blockers; /* as last reported to the engine */
    struct sim_operator planned;
    struct sim_node_files files;
};

/* Build the failover configuration for a starting node. Return NULL if it needs none. */
const struct sl_failover_config *sim_leases_build_config(struct sim_node *node);
/* For sizing memory, return a configuration in which `name` is a candidate of all `groups`. */
struct sl_failover_config sim_leases_largest_config(const struct sim_scenario *scenario,
                                                    struct sl_group_config *groups,
                                                    const char *name);
/* Connect a new engine to the simulated host. */
void sim_leases_start(struct sim_node *node);
/* If this plaintext frame carries lease records, count its bytes and return true. */
bool sim_leases_count_frame(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes,
                            bool is_received);
bool sim_is_lease_frame(const uint8_t *frame, uint32_t length_bytes);
/* Add the node's lease statistics to the run's metrics. */
void sim_leases_collect_stats(struct sim_node *node);
/* After a VM freeze, exempt leases that were requested earlier from the single-owner invariant. */
void sim_leases_exempt_after_freeze(struct sim_node *node);

uint64_t sim_lease_duration_ns(const struct sim_world *world);
/* Reload, run the check, and report the host's faults. Return true if the node needs a step. */
bool sim_leases_poll_host(struct sim_node *node);
/* Return true if the host has no fault, and has had the documented time to notice that. */
bool sim_leases_has_recovered(const struct sim_node *node);

/*
 * Set the node's health check result for all groups. After this command or one of those below, the
 * caller must step the node.
 */
void sim_leases_set_healthy(struct sim_node *node, bool is_healthy);
/* Make `node` request a handover of every group to node `to`. */
void sim_leases_handover(struct sim_node *node, uint32_t to);
/* Propose the next voter list. The engine may reject it. */
void sim_leases_propose_next_voters(struct sim_node *node);
/*
 * Write a random voter list to the node's configuration and reload it. If the reload fails, the
 * list takes effect at the next start.
 */
void sim_leases_set_random_voters(struct sim_node *node);
/* Retry a pending reload, which waits for replies from the voters. */
void sim_leases_poll_reload(struct sim_node *node);

/* ---- fences: which nodes serve each group ---- */

struct sim_fence {
    uint64_t until_ns; /* deadline on the node's own clock */
    /*
     * The node has crashed. Assume the worst: it serves the VIP until the deadline when checking
     * for two owners (SIGKILL), but stops at once when measuring downtime (power loss).
     */
    bool is_crashed;
    bool keeps_quiet; /* the host skips its periodic announcements */
};

/* A client that sends its requests to the candidate that last announced the VIP. */
struct sim_vip_client {
    uint32_t target;      /* index of the candidate in the client's ARP cache */
    bool was_interrupted; /* the target changed or reacquired the group since the last check */
    uint64_t served_ns;   /* time of the last successful request */
    uint64_t announced_ns[SL_GROUP_CANDIDATES_MAX];
    bool awaits_announcement[SL_GROUP_CANDIDATES_MAX];
    uint64_t awaited_ns; /* when the client last awaited the announcement of a working owner */
    uint64_t contact_ns[SL_GROUP_CANDIDATES_MAX]; /* when each last worked with another */
    bool lost_gateway_apart[SL_GROUP_CANDIDATES_MAX];
    /* When each candidate was last unable to serve, and when it was last not the steady owner. */
    uint64_t unable_ns[SL_GROUP_CANDIDATES_MAX], unsteady_ns[SL_GROUP_CANDIDATES_MAX];
    uint64_t answered_ns[SL_GROUP_CANDIDATES_MAX]; /* when each would last have answered a probe */
    uint64_t undisputed_ns; /* when no two owners could last ping each other */
};

struct sim_prober {
    struct sl_address_answer answer;             /* not yet collected */
    uint8_t pings_left[SL_GROUP_CANDIDATES_MAX]; /* for each candidate that has answered ARP */
};

struct sim_group_ownership {
    struct sim_vip_client client;
    struct sim_fence fences[SL_GROUP_CANDIDATES_MAX];
    struct sim_prober probers[SL_GROUP_CANDIDATES_MAX];
    uint64_t seen_ns;       /* simulator time of the last update to the fields below */
    uint64_t served_ns;     /* last time at which the group had an owner, or 0 */
    uint64_t twice_ns;      /* how long the group has continuously had two owners */
    uint32_t owner;         /* index of the candidate that last acquired the group */
    uint64_t moved_ns;      /* when a node last reloaded it under a new name */
    uint64_t term, term_ns; /* its latest term, and when that began */
};

struct sim_fences {
    struct sim_group_ownership groups[SL_GROUPS_MAX];
    struct sim_times gaps;
    uint64_t voters_changed_ns; /* when a voter last restarted, or a list changed */
    bool have_clocks_differed;  /* by more than the terms allow after that */
};

/* Update the ownership statistics. Call this before changing a node's clock or state. */
void sim_fences_update_stats(struct sim_world *world);
/* Record until when the node may serve the group's VIP. `until_ns` is on the node's own clock. */
void sim_fences_set_deadline(struct sim_node *node, uint32_t group, uint64_t until_ns);
/* Return true if no fault of the two hosts themselves keeps their ARP packets apart. */
bool sim_hosts_exchange_arp(const struct sim_node *a, const struct sim_node *b);
/* Deliver the announcements that are due, and return true if a request to the VIP succeeds. */
bool sim_vip_client_send_request(struct sim_world *world, uint32_t group);
void sim_fences_on_node_stop(struct sim_node *node);
bool sim_fences_is_serving(const struct sim_world *world, uint32_t group, uint32_t candidate);
/* Return true if the node currently serves any group. */
bool sim_fences_is_owner(const struct sim_node *node);
/* Compute the failover metrics at the end of a run. */
void sim_vip_compute_ownership_metrics(struct sim_world *world);

__END_DECLS
