/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/joins.h"

#include "bench/sim/world/world.h"

static bool have_all_seeds_left(const struct sim_world *w)
{
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (w->nodes[i].is_seed && !w->nodes[i].has_left)
            return false;
    }
    return true;
}

static bool is_joining(const struct sim_node *node)
{
    return node->state != SIM_NODE_DOWN && node->joined_ns == SIM_NEVER;
}

void sim_joins_begin(struct sim_node *node)
{
    struct sim_world *w = node->world;
    node->start = sim_record_node_start(&w->watch, sim_world_elapsed_ns(w), node->number);
    if (!node->is_seed || !have_all_seeds_left(w))
        return;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (is_joining(&w->nodes[i]))
            w->watch.starts[w->nodes[i].start].at_ns = sim_world_elapsed_ns(w);
    }
}

void sim_joins_cancel(struct sim_node *node)
{
    struct sim_world *w = node->world;
    if (!is_joining(node))
        return;
    struct sim_start *start = &w->watch.starts[node->start];
    start->took_ns = have_all_seeds_left(w) ? 0 : sim_world_elapsed_ns(w) - start->at_ns;
}
