/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/isolation_check.h"

/* Interval between rounds of probes, as a multiple of the reply timeout. */
#define TIMEOUTS_PER_ROUND 3

/*
 * Select the on-link members to probe. Return true if the selection is known to have considered
 * every live member.
 */
static bool select_members_to_probe(struct sl_isolation_check *check)
{
    struct sl_endpoint picked[SL_ISOLATION_MEMBERS_MAX];
    uint32_t count =
        sl_engine_pick_members(check->engine, check->plane, picked, SL_ISOLATION_MEMBERS_MAX);
    check->member_count = 0;
    /* The check is inconclusive on plane b if any member has no address there. */
    for (uint32_t i = 0; i < count; i++) {
        if (check->plane != 0 && !sl_endpoint_is_set(&picked[i]))
            return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (check->ops->is_on_link(check, &picked[i]))
            check->members[check->member_count++] = picked[i];
    }
    return count < SL_ISOLATION_MEMBERS_MAX;
}

static bool is_member(const struct sl_isolation_check *check, const struct sl_endpoint *host)
{
    for (uint32_t i = 0; i < check->member_count; i++) {
        if (sl_ip_equal(&check->members[i], host))
            return true;
    }
    return false;
}

static void select_hosts_to_probe(struct sl_isolation_check *check, bool are_members_known)
{
    struct sl_endpoint found[SL_ISOLATION_HOSTS_MAX];
    uint32_t count = check->ops->find_hosts(check, are_members_known, found);
    check->host_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_member(check, &found[i]))
            check->hosts[check->host_count++] = found[i];
    }
}

static void start_probe_round(struct sl_isolation_check *check, uint64_t now_ns)
{
    check->probed_ns = now_ns;
    select_hosts_to_probe(check, select_members_to_probe(check));
    /* Skip the round unless there is both a member and a non-member host to probe. */
    check->is_evaluated = check->member_count == 0 || check->host_count == 0;
    for (uint32_t i = 0; !check->is_evaluated && i < check->host_count; i++)
        check->ops->send_probe(check, &check->hosts[i], now_ns);
    for (uint32_t i = 0; !check->is_evaluated && i < check->member_count; i++)
        check->ops->send_probe(check, &check->members[i], now_ns);
}

static bool has_any_target_replied(struct sl_isolation_check *check,
                                   const struct sl_endpoint *targets, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (check->ops->has_replied(check, &targets[i]))
            return true;
    }
    return false;
}

bool sl_isolation_check_poll(struct sl_isolation_check *check, uint64_t now_ns)
{
    if (check->engine == NULL || !sl_engine_all_peers_silent(check->engine) ||
        (check->port != NULL && sl_port_is_lost(check->port))) {
        check->probed_ns = 0;
        return false;
    }
    if (check->probed_ns == 0 || now_ns - check->probed_ns >= TIMEOUTS_PER_ROUND * check->wait_ns) {
        start_probe_round(check, now_ns);
        return false;
    }
    if (check->is_evaluated || now_ns - check->probed_ns < check->wait_ns)
        return false;
    check->is_evaluated = true;
    if (!has_any_target_replied(check, check->hosts, check->host_count) ||
        has_any_target_replied(check, check->members, check->member_count))
        return false;
    sl_engine_report_peers_down(check->engine, now_ns);
    return true;
}
