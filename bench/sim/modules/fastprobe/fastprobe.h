/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Checks the events that nodes report about their fast-probe neighbors (lib/modules/fastprobe/)
 * against the simulator's ground truth.
 */
#include <stdint.h>

#include "bench/sim/base/measurements.h"
#include "lib/base/macros.h"

__BEGIN_DECLS

#define SIM_HOLD_DOWN_NS_MAX (10 * SL_SECOND_NS) /* maximum flap backoff */

struct sim_node;
struct sim_world;
struct sl_event;

/* One node's reports about a flapping neighbor, and the backoff that must result. */
struct sim_flaps {
    uint32_t start_count; /* observing node's start count when this entry was created */
    uint32_t doublings;
    uint64_t up_ns, down_ns; /* time of the last up and down event, or 0 */
    uint64_t held_ns;        /* minimum time for which the neighbor must stay down */
};

struct sim_fastprobe_oracle {
    /* Time from a crash until a node reported its neighbor down. */
    struct sim_times down;
    /* Time from the last scenario action until a node reported a degraded path. */
    struct sim_times degraded;
    /* Flap history, indexed by observing node and then by neighbor. It is allocated on demand. */
    struct sim_flaps **flaps;
};

void sim_fastprobe_handle_event(struct sim_world *world, const struct sim_node *viewer,
                                const struct sim_node *member, const struct sl_event *event);
/* Reset the flap history that node `viewer` has for a member, when it sees that member leave. */
void sim_fastprobe_reset_flaps(struct sim_world *world, const struct sim_node *viewer,
                               const struct sim_node *member);
/* Compute the fast probe metrics at the end of a run. */
void sim_fastprobe_set_metrics(struct sim_world *world);
void sim_fastprobe_destroy(struct sim_fastprobe_oracle *fastprobe, uint32_t node_count);

__END_DECLS
