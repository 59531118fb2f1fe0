/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/isolation_check.h"

/* Interval between rounds of probes, as a multiple of the reply timeout. */
#define TIMEOUTS_PER_ROUND 3

/*
 * Select the on-link members to probe. Return true if the selection is known to have considered
 * every live member.
 */
static bool choose_members(struct sl_isolation_check *c)
{
    struct sl_endpoint picked[SL_ISOLATION_MEMBERS_MAX];
    uint32_t count = sl_engine_pick_members(c->engine, c->plane, picked, SL_ISOLATION_MEMBERS_MAX);
    c->member_count = 0;
    /* The check is inconclusive on plane b if any member has no address there. */
    for (uint32_t i = 0; i < count; i++) {
        if (c->plane != 0 && !sl_endpoint_is_set(&picked[i]))
            return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (c->ops->is_on_link(c, &picked[i]))
            c->members[c->member_count++] = picked[i];
    }
    return count < SL_ISOLATION_MEMBERS_MAX;
}

static bool is_member(const struct sl_isolation_check *c, const struct sl_endpoint *host)
{
    for (uint32_t i = 0; i < c->member_count; i++) {
        if (sl_ip_equal(&c->members[i], host))
            return true;
    }
    return false;
}

static void choose_hosts(struct sl_isolation_check *c, bool are_members_known)
{
    struct sl_endpoint found[SL_ISOLATION_HOSTS_MAX];
    uint32_t count = c->ops->find_hosts(c, are_members_known, found);
    c->host_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_member(c, &found[i]))
            c->hosts[c->host_count++] = found[i];
    }
}

static void start_round(struct sl_isolation_check *c, uint64_t now_ns)
{
    c->probed_ns = now_ns;
    choose_hosts(c, choose_members(c));
    /* Skip the round unless there is both a member and a non-member host to probe. */
    c->is_evaluated = c->member_count == 0 || c->host_count == 0;
    for (uint32_t i = 0; !c->is_evaluated && i < c->host_count; i++)
        c->ops->send_probe(c, &c->hosts[i], now_ns);
    for (uint32_t i = 0; !c->is_evaluated && i < c->member_count; i++)
        c->ops->send_probe(c, &c->members[i], now_ns);
}

static bool has_any_replied(struct sl_isolation_check *c, const struct sl_endpoint *all,
                            uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (c->ops->has_replied(c, &all[i]))
            return true;
    }
    return false;
}

bool sl_isolation_check_poll(struct sl_isolation_check *c, uint64_t now_ns)
{
    if (c->engine == NULL || !sl_engine_all_peers_silent(c->engine) ||
        (c->port != NULL && sl_port_is_lost(c->port))) {
        c->probed_ns = 0;
        return false;
    }
    if (c->probed_ns == 0 || now_ns - c->probed_ns >= TIMEOUTS_PER_ROUND * c->wait_ns) {
        start_round(c, now_ns);
        return false;
    }
    if (c->is_evaluated || now_ns - c->probed_ns < c->wait_ns)
        return false;
    c->is_evaluated = true;
    if (!has_any_replied(c, c->hosts, c->host_count) ||
        has_any_replied(c, c->members, c->member_count))
        return false;
    sl_engine_report_peers_down(c->engine, now_ns);
    return true;
}
