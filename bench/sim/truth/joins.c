/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/joins.h"

#include "bench/sim/world/world.h"

static bool have_all_seeds_left(const struct sim_world *world)
{
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (world->nodes[i].is_seed && !world->nodes[i].has_left)
            return false;
    }
    return true;
}

static bool is_joining(const struct sim_node *node)
{
    return node->state != SIM_NODE_DOWN && node->joined_ns == SIM_NEVER;
}

void sim_joins_start_timing(struct sim_node *node)
{
    struct sim_world *world = node->world;
    node->start = sim_record_node_start(&world->watch, sim_world_elapsed_ns(world), node->number);
    if (!node->is_seed || !have_all_seeds_left(world))
        return;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (is_joining(&world->nodes[i]))
            world->watch.starts[world->nodes[i].start].at_ns = sim_world_elapsed_ns(world);
    }
}

void sim_joins_stop_timing(struct sim_node *node)
{
    struct sim_world *world = node->world;
    if (!is_joining(node))
        return;
    struct sim_start *start = &world->watch.starts[node->start];
    start->took_ns = have_all_seeds_left(world) ? 0 : sim_world_elapsed_ns(world) - start->at_ns;
}
