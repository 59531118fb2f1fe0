/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An operator who stops, restarts, and drains nodes with plain tools, and runs no check first. It
 * only keeps the condition of the promise about handovers (docs/guarantees.md): another candidate
 * and a majority of the voters run or are restarting.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sim_node;

enum sim_operation {
    SIM_OPERATION_NONE,
    SIM_OPERATION_DRAINING,   /* a guarded drain has no result yet */
    SIM_OPERATION_STOPPING,   /* from the signal until the next start */
    SIM_OPERATION_RESTARTING, /* likewise, with the signal for a restart */
};

struct sim_operator {
    enum sim_operation operation;
    uint64_t duration_ns; /* of the drain, or between the exit and the next start */
};

/* Signal the node, unless that breaks the condition. It starts again `down_ns` after its exit. */
void sim_operator_stop(struct sim_node *node, uint64_t down_ns);
void sim_operator_drain(struct sim_node *node, uint64_t duration_ns);

/* Repeat the request for a pending drain. Return true if the node needs a step. */
bool sim_operator_poll(struct sim_node *node);

/* Call this when a node has left and stopped. */
void sim_operator_handle_exit(struct sim_node *node);

__END_DECLS
