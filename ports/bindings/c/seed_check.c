/* SPDX-License-Identifier: BSD-3-Clause */
/* Determines whether an agent's seeds have become members of its cluster. */
#include <errno.h>

#include "lib/gossip/sync/sync_state.h"
#include "ports/bindings/c/agent_private.h"

/* A set of seed addresses. Its capacity matches the number of seeds that the engine can use. */
struct address_set {
    struct sl_endpoint addresses[SL_SEEDS_MAX];
    uint32_t count;
};

static bool address_set_contains(const struct address_set *set, const struct sl_endpoint *address)
{
    for (uint32_t i = 0; i < set->count; i++) {
        if (sl_ip_and_port_equal(&set->addresses[i], address))
            return true;
    }
    return false;
}

/* Add a seed's addresses, except this node's own. Return false if none is of this node's family. */
static bool add_seed_addresses(const struct sl_agent *agent, const char *seed,
                               struct address_set *set)
{
    struct sl_endpoint found[SL_SEEDS_MAX];
    const uint32_t count = sl_resolver_get_seed_endpoints(agent->joiner.resolver, seed, found);
    bool is_resolved = false;
    for (uint32_t i = 0; i < count; i++) {
        if (sl_endpoint_is_v4(&found[i]) != sl_endpoint_is_v4(&agent->node->options.bound))
            continue;
        is_resolved = true;
        if (set->count < SL_SEEDS_MAX && !address_set_contains(set, &found[i]) &&
            !sl_self_has_endpoint(agent->node->engine, &found[i]))
            set->addresses[set->count++] = found[i];
    }
    return is_resolved;
}

/*
 * Return true if a live member has replied at one of these seed addresses. Behind NAT or a load
 * balancer, that address differs from the one that the member advertises.
 */
static bool has_member_replied(const struct sl_engine *e, const struct address_set *set)
{
    for (uint32_t i = 0; i < e->sync->contacts.seed_count; i++) {
        const struct sl_contact *seed = &e->sync->contacts.all[i];
        if (sl_contact_is_live(e, seed) && address_set_contains(set, &seed->endpoint))
            return true;
    }
    return false;
}

/*
 * Return true if a live member advertises one of these addresses. In a large cluster, a node rarely
 * contacts its seeds, but it may already know them as members.
 */
static bool has_live_member_at_addresses(const struct sl_engine *e, const struct address_set *set)
{
    struct sl_view_range range;
    struct sl_view_item item;
    sl_view_range_begin(&range, e->view, 1, UINT64_MAX);
    while (sl_view_range_next(&range, &item)) {
        const struct sl_identity member = sl_cold_identity(item.cold);
        if (sl_word_is_live(item.word) &&
            (address_set_contains(set, &member.v4) || address_set_contains(set, &member.v6)))
            return true;
    }
    return false;
}

int sl_agent_check_seeds(struct sl_agent *agent, const char *const *seeds)
{
    struct address_set others = {.count = 0};
    bool are_resolved = true;
    if (sl_agent_node(agent) == NULL)
        return -EBADF;
    if (seeds == NULL || *seeds == NULL)
        return -EINVAL;
    SL_NODE_LOCK(agent->node);
    for (; *seeds != NULL; seeds++)
        are_resolved &= add_seed_addresses(agent, *seeds, &others);
    if (others.count == 0)
        return are_resolved ? 0 : -EINPROGRESS;
    const struct sl_engine *e = agent->node->engine;
    return has_member_replied(e, &others) || has_live_member_at_addresses(e, &others)
               ? 0
               : -EINPROGRESS;
}
