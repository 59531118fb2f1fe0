/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The oracle compares the events that engines report with the simulator's ground truth. */
#include <stdint.h>

#include "bench/sim/base/measurements.h"
#include "lib/host/engine_event.h"

__BEGIN_DECLS

/* ---- dual-plane failures ---- */

struct sim_action;
struct sim_node;
struct sim_world;

struct sim_planes {
    uint64_t broken_ns, recovered_ns; /* times of the last plane failure and recovery */
    uint32_t broken;                  /* a bit for each plane that has had a fault */
    struct sim_times down, up;        /* time from a plane's failure or recovery to each report */
    struct {
        struct sim_node *from; /* NULL unless a plane was blocked for one pair of nodes */
        uint64_t to_id, blocked_ns, moved_ns;
        uint32_t plane;
        bool is_used; /* `from` still uses the blocked plane for this peer */
    } pair;
};

/* Record a plane failure or recovery. */
void sim_planes_record_action(struct sim_world *world, const struct sim_action *action);
/* Report the link state of each network plane to the node's engine. */
void sim_planes_report_links(struct sim_node *node);
/*
 * Check whether the node whose path to one peer was blocked has switched to the other network
 * plane. Called after each of that node's engine steps.
 */
void sim_planes_track_path_failover(struct sim_world *world);
void sim_planes_set_metrics(struct sim_world *world);
void sim_planes_destroy(struct sim_planes *planes);

/* ---- member events ---- */

/* Check an event that an engine reported, and add it to the trace and the metrics. */
void sim_oracle_handle_event(struct sim_world *world, struct sim_node *viewer,
                             const struct sl_event *event);

/*
 * Return how long node `viewer` has had to learn that the generation in `word` ended, or 0 if the
 * check does not apply. A result within the grace period may be too high, because blackouts are
 * subtracted only from longer times.
 */
uint64_t sim_time_since_generation_end(const struct sim_world *world, uint32_t viewer,
                                       uint32_t member, uint64_t word);

__END_DECLS
