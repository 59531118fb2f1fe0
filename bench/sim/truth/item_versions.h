/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Ground truth for kv state and user events: every version that was written, and how many nodes
 * have it. Engines report each change through callbacks. By default they also share these records,
 * so each node stores only an index.
 */
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/gossip/items/items.h"

__BEGIN_DECLS

struct sim_world;
struct sim_node;
struct sim_selector;
struct sim_scenario;
struct sl_event;

#define SIM_VERSION_NONE         UINT32_MAX
/* Share of the nodes, in ppm, that a write must reach for the latency metrics. */
#define SIM_DEFAULT_COVERAGE_PPM 990000u

struct sim_version {
    uint64_t word;  /* version word as the originator wrote it */
    uint64_t at_ns; /* time of the write, since the start of the run */
    struct sl_items_cold *cold;
    uint32_t item;
    uint32_t earlier; /* index of the previous version, or SIM_VERSION_NONE */
    /*
     * Number of running nodes that have this version. Until all coverage thresholds are reached,
     * nodes that skipped to a newer version also count.
     */
    uint32_t held;
    /* Number of coverage thresholds reached. A version is open until it has reached all. */
    uint32_t reached;
    bool was_stored;      /* false if the originator's engine rejected the write */
    uint64_t prior_tx_ns; /* total_tx_ns at the time of the write, minus the backlog */
};

struct sim_item {
    uint64_t id;
    uint32_t latest;     /* index of the highest version */
    uint32_t originator; /* node that writes the item */
    uint32_t live;       /* running nodes that have an undeleted version of the item */
    uint32_t voided_by;  /* first write of a later run, or SIM_VERSION_NONE */
    bool is_event;
    uint64_t *reported; /* bitmap of nodes that reported this event since they started */
};

struct sim_items {
    struct sim_item *all;
    struct sim_version *versions; /* in the order in which they were written */
    uint64_t *reached_ns;         /* latency for each version and threshold, or SIM_NEVER */
    uint32_t *index;              /* hash table by ID; holds the item index + 1, or 0 if empty */
    uint32_t count, capacity, version_count, version_capacity, reached_capacity, index_cells;
    /* Coverage thresholds (ppm of the running nodes) to measure, in ascending order. */
    uint32_t *shares;
    uint32_t share_count;
    uint32_t first_open;     /* all earlier versions have reached every coverage threshold */
    uint32_t seen_up;        /* number of running nodes at the last sample */
    uint64_t total_tx_ns;    /* time needed to gossip all writes within the bandwidth limit */
    uint64_t backlog_end_ns; /* when that backlog will have drained */
};

/* Exit the process if memory runs out, now or when the tables grow. */
void sim_items_create(struct sim_world *world);
void sim_items_destroy(struct sim_items *items);

/* Return the callbacks through which an engine looks up shared kv records and reports changes. */
struct sl_items_shared sim_items_callbacks(const struct sim_scenario *scenario,
                                           struct sim_node *node);
/* Remove a stopping node from the holder counts of its items. */
void sim_items_on_node_stop(struct sim_node *node);
/* If the number of running nodes has changed, recompute the share that has each pending version. */
void sim_items_update_coverage(struct sim_world *world);
/* Record that node `viewer` reported a user event, and check for duplicates. */
void sim_items_on_user_event(struct sim_node *viewer, const struct sl_event *event);
/* Return true for the tombstone with which a restarted member that has no keys starts its log. */
bool sim_item_is_run_marker(const struct sim_world *world, const struct sim_item *item);
/* Return the deletion or restart that invalidated the item, or NULL. */
const struct sim_version *sim_item_find_invalidation(const struct sim_world *world,
                                                     const struct sim_item *item);
/*
 * Return how many nodes have the same kv state, provided that they are a majority. *total is the
 * number of running nodes that are not revoked.
 */
uint32_t sim_count_kv_converged(const struct sim_world *world, uint32_t *total);

/* ---- metrics ---- */

#define SIM_ESTIMATES_KEPT  256
#define SIM_ESTIMATES_RANKS 3 /* p1, p50 and p99 across nodes */

/*
 * The nodes' own estimates of kv propagation time. They are sampled during writes, so that they are
 * comparable with the measured latencies.
 */
struct sim_estimates {
    uint64_t next_ns; /* earliest time of the next sample */
    uint32_t count;   /* samples so far; only the latest are kept */
    uint64_t read_ns[SIM_ESTIMATES_RANKS][SIM_ESTIMATES_KEPT];
};

/* Sample the estimates if a sample is due. Called on each write. */
void sim_estimates_sample(struct sim_world *world);
/* At the end of a run, set the state_estimate_* metrics to the medians of the samples. */
void sim_estimates_set_metrics(struct sim_world *world);

/*
 * Return the time that each write by the selected nodes needed to reach the given coverage, or
 * SIM_NEVER. Skip rejected writes. Also skip those that never reached the coverage and have a TTL
 * or were deleted. The caller frees the array.
 */
uint64_t *sim_state_latencies(const struct sim_world *world, const struct sim_selector *selector,
                              uint32_t millionths, uint32_t *count);
/*
 * Return the time from the end of the last fault until the p99 latency of each second's writes
 * stays within twice its value before the first fault, or SIM_NEVER.
 */
uint64_t sim_state_recovery_ns(const struct sim_world *world);
/* Return a percentile of the time that user events needed to reach 99% of the nodes. */
uint64_t sim_event_latency_percentile(const struct sim_world *world, uint32_t percentile);
/*
 * Count the keys whose latest version some node lacks, although it has had time to receive it. Keys
 * with a TTL and keys of stopped originators are not counted.
 */
uint64_t sim_count_lost_keys(const struct sim_world *world);
/* Return true if the node did not report the event although it was running and reachable. */
bool sim_event_is_missed(const struct sim_world *world, const struct sim_item *event,
                         const struct sim_node *node);
/* Count the missed events over all nodes. */
uint64_t sim_count_missed_events(const struct sim_world *world);

__END_DECLS
