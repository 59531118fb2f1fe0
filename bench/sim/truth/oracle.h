/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Compares what engines report with the truth. */
#include <stdbool.h>
#include <stdint.h>

#include "bench/sim/base/watch.h"
#include "lib/api/engine_event.h"

__BEGIN_DECLS

/* ---- nodes' links to their two planes, and what nodes report of planes and paths ---- */

struct sim_action;
struct sim_node;
struct sim_world;

struct sim_planes {
    uint64_t broken_ns, mended_ns; /* the last fault of a plane, and the last end of one */
    uint32_t broken;               /* a bit for each plane that has had a fault */
    struct sim_times down, up;     /* from these moments to the events */
    struct {
        struct sim_node *from; /* NULL: no plane was blocked between two single nodes */
        uint64_t to_id, blocked_ns, moved_ns;
        uint32_t plane;
        bool is_used; /* the frames of `from` for the other node go by that plane */
    } pair;
};

/* Notes that a plane was broken or mended now. */
void sim_planes_act(struct sim_world *world, const struct sim_action *action);
/* Reports the node's links to its engine. */
void sim_planes_report(struct sim_node *node);
/* Notes by which plane the first node of the blocked pair sends, after each of its steps. */
void sim_planes_watch_pair(struct sim_world *world);
void sim_planes_finish(struct sim_world *world);
void sim_planes_destroy(struct sim_planes *planes);

/* ---- members ---- */

/* An engine has reported an event. */
void sim_world_event(struct sim_world *world, struct sim_node *viewer,
                     const struct sl_event *event);

/* Time in which the viewer could have learned that the life of this word has ended; 0: it has not
 * ended. Up to the grace time this is only an upper bound. */
uint64_t sim_world_gone_ns(const struct sim_world *world, uint32_t viewer, uint32_t member,
                           uint64_t word);

__END_DECLS
