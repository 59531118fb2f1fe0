/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Measurements of a run: when each viewer (observing node) learned of each incident, such as a
 * crash; how long joins took; and how many views were correct. Times are relative to the start of
 * the run.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SIM_NEVER         UINT64_MAX
#define SIM_INCIDENT_NONE UINT32_MAX

struct sim_observation {
    uint64_t at_ns;
    uint32_t viewer;
};

enum sim_incident_kind {
    SIM_INCIDENT_CRASH,
    SIM_INCIDENT_UPDATE,
    SIM_INCIDENT_REMOVAL,
    SIM_INCIDENT_REVOCATION,
    SIM_INCIDENT_UNREACHABLE, /* a whole zone is isolated or has crashed */
    SIM_INCIDENT_REACHABLE,   /* the zone's partition has healed */
    SIM_INCIDENT_KINDS
};

/* An incident is a change that all other nodes are expected to learn about. */
struct sim_incident {
    uint64_t at_ns;
    /*
     * For an update or a removal, the affected member's state word (incarnation and status). A node
     * has observed the incident once it reports this state word or a higher one.
     */
    uint64_t word;
    uint32_t node; /* affected node, or zone index if of_zone is set */
    bool of_zone;
    /*
     * Index of the node's previous incident of the same kind, or SIM_INCIDENT_NONE. Only updates,
     * removals and revocations are linked in this way.
     */
    uint32_t earlier;
    struct sim_observation *observations; /* sorted by time */
    uint32_t count, capacity;
    /*
     * Observing nodes that are left out of the statistics, for example because they did not
     * consider the crashed node alive, already knew of the removal, or are revoked.
     */
    uint32_t *excluded;
    uint32_t excluded_count, excluded_capacity;
};

struct sim_start {
    uint64_t at_ns, took_ns; /* the duration is SIM_NEVER until the join completes */
    uint32_t node;
};

struct sim_sample {
    uint64_t at_ns;
    uint32_t converged, total; /* `converged` out of `total` nodes were up to date */
    bool has_refutation; /* a lasting fault has caused a refutation since the previous sample */
};

struct sim_samples {
    struct sim_sample *all;
    uint32_t count, capacity;
};

struct sim_incident_list {
    struct sim_incident *all;
    uint32_t count, capacity;
};

struct sim_measurements {
    struct sim_incident_list incidents[SIM_INCIDENT_KINDS];
    struct sim_start *starts;
    uint32_t start_count, start_capacity;
    struct sim_samples views;    /* nodes whose view matches the running nodes */
    struct sim_samples states;   /* nodes whose kv state matches the majority */
    struct sim_samples policies; /* nodes that have all policy records */
    uint64_t last_action_ns;
};

/* These two functions return the index of the new entry. */
uint32_t sim_record_incident(struct sim_measurements *watch, enum sim_incident_kind kind,
                             const struct sim_incident *incident);
uint32_t sim_record_node_start(struct sim_measurements *watch, uint64_t at_ns, uint32_t node);
void sim_record_observation(struct sim_incident *incident, uint64_t at_ns, uint32_t viewer);
void sim_incident_exclude_observer(struct sim_incident *incident, uint32_t viewer);
void sim_samples_add(struct sim_samples *samples, uint64_t at_ns, uint32_t right, uint32_t total);
void sim_measurements_destroy(struct sim_measurements *watch);

/*
 * Return the time until the given fraction of nodes had observed the incident, or SIM_NEVER.
 * `counts` is indexed by node and is 1 for each of the `total` nodes to include. The function
 * modifies that array and restores it before returning.
 */
uint64_t sim_incident_latency(const struct sim_incident *incident, uint8_t *counts, uint32_t total,
                              uint32_t millionths);

/* Advance the time of the last action, from which convergence is measured. */
void sim_record_action_time(struct sim_measurements *watch, uint64_t at_ns);

/*
 * Return the time from the last scenario action until the given fraction of nodes first converged,
 * or SIM_NEVER. For 100%, the nodes must also stay converged until the end of the run. A refutation
 * after convergence is a new update, so it is timed separately, and the longest time is returned.
 */
uint64_t sim_convergence_time_ns(const struct sim_measurements *watch,
                                 const struct sim_samples *samples, uint32_t millionths);

/* Sort the values and return the nearest-rank percentile, or SIM_NEVER if there are none. */
uint64_t sim_percentile(uint64_t *values, uint32_t count, uint32_t percentile);

/* ---- latency samples ---- */

struct sim_times {
    uint64_t *all;
    uint32_t count, capacity;
};

void sim_times_add(struct sim_times *times, uint64_t took_ns);
/* Sort the times in place and return the given percentile, or 0 if there are none. */
uint64_t sim_times_percentile(struct sim_times *times, uint32_t percentile);
void sim_times_destroy(struct sim_times *times);

__END_DECLS
