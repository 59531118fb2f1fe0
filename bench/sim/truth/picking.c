/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/picking.h"

#include <stdlib.h>

#include "bench/sim/base/grow.h"

bool sim_action_applies_to_node(const struct sim_node *node, enum sim_verb verb)
{
    if (verb >= SIM_FORGE)
        return true; /* these actions do not need a running node */
    switch (verb) {
    case SIM_RESTART:
    case SIM_JOIN:
        return node->state == SIM_NODE_DOWN;
    case SIM_CRASH:
    case SIM_KILL:
        return node->state != SIM_NODE_DOWN;
    case SIM_CLOCK:
    case SIM_MOVE:
    case SIM_MISADVERTISE:
    case SIM_DRIFT:
    case SIM_KEY: /* the key file of a stopped node can be edited */
    case SIM_DEPLOY:
    case SIM_STAGE:
    case SIM_REVOKE:
    case SIM_ALLOW:
        return true;
    default:
        return node->state == SIM_NODE_UP;
    }
}

bool sim_selector_matches(const struct sim_world *world, const struct sim_selector *selector,
                          uint32_t node)
{
    const struct sim_node *n = &world->nodes[node];
    bool down = n->state == SIM_NODE_DOWN;
    switch (selector->kind) {
    case SIM_PICK_CRASHED:
        return (down && n->crash != SIM_INCIDENT_NONE) != selector->is_inverted;
    case SIM_PICK_LEAVERS:
        return (down && n->crash == SIM_INCIDENT_NONE && n->start_count > 0) !=
               selector->is_inverted;
    case SIM_PICK_OWNERS:
        return sim_fences_is_owner(n) != selector->is_inverted;
    case SIM_PICK_NAMED:
        return (world->named[selector->number] != NULL &&
                world->named[selector->number][node] != 0) != selector->is_inverted;
    default:
        return sim_selector_has_node(selector, node);
    }
}

/* Random selectors choose among running nodes, or among stopped ones for `join` and `restart`. */
static bool is_eligible(const struct sim_world *world, uint32_t node,
                        const struct sim_selector *selector, enum sim_verb verb)
{
    bool starts = verb == SIM_JOIN || verb == SIM_RESTART;
    if (selector->kind == SIM_PICK_SHARE || selector->kind == SIM_PICK_COUNT)
        return world->nodes[node].state == (starts ? SIM_NODE_DOWN : SIM_NODE_UP);
    return sim_selector_matches(world, selector, node);
}

static uint32_t selection_size(const struct sim_selector *selector, uint32_t eligible)
{
    uint64_t count = eligible;
    if (selector->kind == SIM_PICK_COUNT)
        count = selector->number;
    if (selector->kind == SIM_PICK_SHARE) {
        count = ((uint64_t)eligible * selector->number + SIM_MILLION / 2) / SIM_MILLION;
        count = count == 0 && selector->number > 0 ? 1 : count;
    }
    return (uint32_t)SL_MIN(count, eligible);
}

uint32_t sim_world_pick_nodes(struct sim_world *world, const struct sim_selector *selector,
                              enum sim_verb verb, uint32_t *chosen)
{
    uint32_t eligible = 0;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (is_eligible(world, i, selector, verb) &&
            sim_action_applies_to_node(&world->nodes[i], verb))
            chosen[eligible++] = i;
    }
    uint32_t count = selection_size(selector, eligible);
    for (uint32_t i = 0; count < eligible && i < count; i++) {
        uint32_t other = i + sl_prng_below(&world->prng, eligible - i);
        uint32_t node = chosen[other];
        chosen[other] = chosen[i];
        chosen[i] = node;
    }
    return count;
}

uint8_t *sim_world_pick_node_set(struct sim_world *world, const struct sim_selector *selector,
                                 enum sim_verb verb)
{
    uint32_t nodes = world->scenario->node_count;
    uint8_t *set = sim_check_alloc(calloc(nodes, 1));
    uint32_t *chosen = sim_check_alloc(malloc(nodes * sizeof(*chosen)));
    uint32_t count = sim_world_pick_nodes(world, selector, verb, chosen);
    for (uint32_t i = 0; i < count; i++)
        set[chosen[i]] = 1;
    free(chosen);
    return set;
}
