/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/node/saved_state.h"

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/assert.h"

static void add_member(struct sim_saved_state *state, struct sl_endpoint endpoint)
{
    for (uint32_t i = 0; i < state->member_count; i++) {
        if (sl_endpoint_equal(&state->members[i], &endpoint))
            return;
    }
    if (state->member_count < SL_FORMER_PEERS_MAX)
        state->members[state->member_count++] = endpoint;
}

/*
 * Save the live members in node order, which approximates the daemon's order of discovery because
 * the seeds usually come first. Like the daemon, fill any remaining space with previously saved
 * addresses.
 */
void sim_saved_state_store(struct sim_node *node)
{
    const struct sim_world *world = node->world;
    const struct sl_view *view = sl_engine_view(node->engine);
    struct sim_saved_state state = {.member_count = 0};
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (i != node->number &&
            sl_word_is_live(sl_view_word(view, world->directory.entries[i].id)))
            add_member(&state, sim_node_endpoint(&world->nodes[i]));
    }
    for (uint32_t i = 0; i < node->saved.member_count; i++)
        add_member(&state, node->saved.members[i]);
    node->saved = state;
}

void sim_saved_state_load(struct sim_node *node)
{
    const struct sim_saved_state *state = &node->saved;
    const uint64_t now_ns = sim_node_now_ns(node);
    int error = 0;
    if (state->member_count > 0)
        error =
            sl_engine_add_former_peers(node->engine, now_ns, state->members,
                                       state->member_count * (uint32_t)sizeof(state->members[0]));
    SL_ASSERT(error == 0);
    if (node->maintained_ns <= node->world->now_ns)
        return;
    const struct sl_service_command maintenance = {
        .for_ns = node->maintained_ns - node->world->now_ns,
        .service = SL_SERVICE_MAINTENANCE,
    };
    (void)sl_service_announce(node->engine, now_ns, &maintenance, sizeof(maintenance));
}
