/* SPDX-License-Identifier: BSD-3-Clause */
/* What the authority has decided, and which of its facts nodes hold. */
#include <err.h>

#include "bench/sim/world.h"

bool sim_authority_revokes(const struct sim_world *w, uint32_t member)
{
    const uint64_t *until_ns = w->authority.refused_until_ns;
    return until_ns != NULL && until_ns[member] == SIM_ENDLESS;
}

bool sim_authority_lets_refuse(const struct sim_world *w, uint32_t member)
{
    const uint64_t *until_ns = w->authority.refused_until_ns;
    return until_ns != NULL && w->now_ns < until_ns[member];
}

bool sim_authority_allowed(const struct sim_world *w, uint32_t member)
{
    for (uint32_t i = 0; i < w->authority.count; i++) {
        if (w->authority.facts[i].member == member && !w->authority.facts[i].is_revocation)
            return true;
    }
    return false;
}

static const struct sim_fact *find(const struct sim_world *w, uint64_t id, uint64_t word)
{
    const struct sim_authority *a = &w->authority;
    for (uint32_t i = a->count; i-- > 0;) {
        if (a->facts[i].id == id && a->facts[i].word == word)
            return &a->facts[i];
    }
    return NULL;
}

const struct sl_owned_cold *sim_fact_find(const struct sim_world *w, uint64_t id, uint64_t word)
{
    const struct sim_fact *fact = find(w, id, word);
    return fact == NULL ? NULL : fact->cold;
}

void sim_fact_held(struct sim_node *node, uint64_t id, uint64_t before, uint64_t word)
{
    if (find(node->world, id, word) == NULL)
        errx(1, "n%u holds an item that nobody has written", node->number + 1);
    sim_world_count(node->world, SIM_METRIC_unrevoked, word < before);
}

/* Revoked nodes do not count, because they receive no facts. */
uint32_t sim_facts_equal(const struct sim_world *w, uint32_t *of_all)
{
    uint32_t equal = 0;
    *of_all = 0;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sim_node *node = &w->nodes[i];
        if (node->state == SIM_NODE_DOWN || sim_authority_revokes(w, i))
            continue;
        const struct sl_store *store = sl_engine_fast(node->engine)->stores[SL_STORE_FACTS];
        equal += store->totals.hash == w->authority.hash;
        ++*of_all;
    }
    return equal;
}
