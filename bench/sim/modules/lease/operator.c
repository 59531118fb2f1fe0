/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/lease/operator.h"

#include <errno.h>

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/host/service.h"

/* A stop for up to this long is a service manager's restart. */
#define RESTART_NS_MAX (2 * SL_SECOND_NS)

static bool runs_or_starts(const struct sim_node *node)
{
    const enum sim_operation operation = node->leases.planned.operation;
    return node->state == SIM_NODE_UP ? operation < SIM_OPERATION_STOPPING
                                      : operation == SIM_OPERATION_RESTARTING;
}

static bool is_drained(const struct sim_node *node)
{
    return node->state == SIM_NODE_UP &&
           (node->leases.planned.operation == SIM_OPERATION_DRAINING ||
            sl_service_get_state(node->engine, sl_engine_self_id(node->engine)) !=
                SL_SERVICE_SERVING);
}

/* Return true if the node leaves a group to a running candidate that the others would elect. */
static bool leaves_successor(const struct sim_node *node, uint32_t group, uint32_t successor)
{
    const struct sim_world *world = node->world;
    const struct sim_owners *owners = &world->scenario->owners;
    const struct sim_node *other = &world->nodes[owners->candidates[group][successor]];
    uint32_t votes = 0;
    for (uint32_t i = 0; i < owners->lists[0].count; i++) {
        const struct sim_node *voter = &world->nodes[owners->voters[0][i]];
        votes +=
            voter != node && runs_or_starts(voter) && sim_lists_would_vote(voter, group, successor);
    }
    const uint32_t needed =
        owners->groups[group].quorum == SL_QUORUM_REQUIRED ? owners->lists[0].count / 2 + 1 : 0;
    return other != node && runs_or_starts(other) && !is_drained(other) && votes >= needed &&
           sim_lists_is_active(world, group, successor) &&
           sim_lists_may_inherit(node, group, successor);
}

static bool may_stop(const struct sim_node *node)
{
    const struct sim_owners *owners = &node->world->scenario->owners;
    for (uint32_t group = 0; group < owners->group_count; group++) {
        bool has_other = false;
        for (uint32_t i = 0; i < owners->groups[group].candidate_count; i++)
            has_other |= leaves_successor(node, group, i);
        if (!has_other)
            return false;
    }
    return true;
}

void sim_operator_stop(struct sim_node *node, uint64_t down_ns)
{
    if (node->leases.planned.operation >= SIM_OPERATION_STOPPING || !may_stop(node))
        return;
    const bool is_restart = down_ns <= RESTART_NS_MAX && !is_drained(node);
    node->leases.planned = (struct sim_operator){
        is_restart ? SIM_OPERATION_RESTARTING : SIM_OPERATION_STOPPING, down_ns};
    if (is_restart)
        (void)sl_engine_leave_for_restart(node->engine, sim_node_now_ns(node), NULL, 0);
    else
        (void)sl_engine_leave(node->engine, sim_node_now_ns(node));
}

void sim_operator_drain(struct sim_node *node, uint64_t duration_ns)
{
    if (node->leases.planned.operation != SIM_OPERATION_NONE)
        return;
    node->leases.planned = (struct sim_operator){SIM_OPERATION_DRAINING, duration_ns};
    (void)sim_operator_poll(node);
}

bool sim_operator_poll(struct sim_node *node)
{
    struct sim_operator *state = &node->leases.planned;
    const struct sl_service_command command = {state->duration_ns, SL_SERVICE_DRAINING,
                                               SL_GUARD_ON};
    if (node->state != SIM_NODE_UP || state->operation != SIM_OPERATION_DRAINING)
        return false;
    if (sl_service_announce(node->engine, sim_node_now_ns(node), &command, sizeof(command)) !=
        -EINPROGRESS)
        state->operation = SIM_OPERATION_NONE;
    return true;
}

void sim_operator_handle_exit(struct sim_node *node)
{
    const struct sim_operator *state = &node->leases.planned;
    struct sim_world *world = node->world;
    if (state->operation < SIM_OPERATION_STOPPING)
        return;
    node->task = SIM_TASK_START;
    sim_wheel_arm_timer(&world->wheel, &node->task_timer,
                        sim_ns_to_tick(world->now_ns + state->duration_ns));
}
