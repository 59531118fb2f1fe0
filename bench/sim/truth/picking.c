/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/picking.h"

#include <stdlib.h>

#include "bench/sim/base/grow.h"

bool sim_node_fits(const struct sim_node *node, enum sim_verb verb)
{
    if (verb >= SIM_FORGE)
        return true; /* network actions concern addresses, with or without a running node */
    switch (verb) {
    case SIM_RESTART:
    case SIM_JOIN:
        return node->state == SIM_NODE_DOWN;
    case SIM_CRASH:
        return node->state != SIM_NODE_DOWN;
    case SIM_CLOCK:
    case SIM_MOVE:
    case SIM_MISADVERTISE:
    case SIM_DRIFT:
    case SIM_KEY: /* the file of a node that is down is changed as well */
    case SIM_REVOKE:
    case SIM_ALLOW:
        return true;
    default:
        return node->state == SIM_NODE_UP;
    }
}

bool sim_world_has(const struct sim_world *w, const struct sim_pick *who, uint32_t node)
{
    const struct sim_node *n = &w->nodes[node];
    bool down = n->state == SIM_NODE_DOWN;
    switch (who->kind) {
    case SIM_PICK_CRASHED:
        return (down && n->crash != SIM_NEWS_NONE) != who->but;
    case SIM_PICK_LEAVERS:
        return (down && n->crash == SIM_NEWS_NONE && n->life > 0) != who->but;
    case SIM_PICK_OWNERS:
        return sim_fences_is_owner(n) != who->but;
    case SIM_PICK_NAMED:
        return (w->named[who->number] != NULL && w->named[who->number][node] != 0) != who->but;
    default:
        return sim_pick_has(who, node);
    }
}

/* Random nodes are drawn from those that run; to be started, from those that do not. */
static bool is_meant(const struct sim_world *w, uint32_t node, const struct sim_pick *who,
                     enum sim_verb verb)
{
    bool starts = verb == SIM_JOIN || verb == SIM_RESTART;
    if (who->kind == SIM_PICK_SHARE || who->kind == SIM_PICK_COUNT)
        return w->nodes[node].state == (starts ? SIM_NODE_DOWN : SIM_NODE_UP);
    return sim_world_has(w, who, node);
}

static uint32_t wanted(const struct sim_pick *who, uint32_t there)
{
    uint64_t count = there;
    if (who->kind == SIM_PICK_COUNT)
        count = who->number;
    if (who->kind == SIM_PICK_SHARE) {
        count = ((uint64_t)there * who->number + SIM_MILLION / 2) / SIM_MILLION;
        count = count == 0 && who->number > 0 ? 1 : count;
    }
    return count < there ? (uint32_t)count : there;
}

uint32_t sim_world_pick(struct sim_world *w, const struct sim_pick *who, enum sim_verb verb,
                        uint32_t *chosen)
{
    uint32_t there = 0;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (is_meant(w, i, who, verb) && sim_node_fits(&w->nodes[i], verb))
            chosen[there++] = i;
    }
    uint32_t count = wanted(who, there);
    for (uint32_t i = 0; count < there && i < count; i++) {
        uint32_t other = i + sl_prng_below(&w->prng, there - i);
        uint32_t node = chosen[other];
        chosen[other] = chosen[i];
        chosen[i] = node;
    }
    return count;
}

uint8_t *sim_world_pick_set(struct sim_world *w, const struct sim_pick *who, enum sim_verb verb)
{
    uint32_t nodes = w->scenario->node_count;
    uint8_t *set = sim_allocated(calloc(nodes, 1));
    uint32_t *chosen = sim_allocated(malloc(nodes * sizeof(*chosen)));
    uint32_t count = sim_world_pick(w, who, verb, chosen);
    for (uint32_t i = 0; i < count; i++)
        set[chosen[i]] = 1;
    free(chosen);
    return set;
}
