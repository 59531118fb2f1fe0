/* SPDX-License-Identifier: BSD-3-Clause */
/* Alarms for stale policy records, and for the revocation of this node. */
#include <stdio.h>

#include "lib/modules/authority/node_authority.h"
#include "ports/management/alarms/monitor.h"

static void raise_revoked(struct sl_alarms *alarms, const struct sl_node_info *info)
{
    char advice[SL_NAME_BYTES_MAX + 160];
    snprintf(advice, sizeof(advice),
             "ask the cluster administrator to lift the revocation with `starling policy unrevoke "
             "'%s'`, "
             "and to replace any older certificate",
             info->self.name);
    sl_alarms_raise(alarms, SL_ALARM_REVOKED, "", 0, advice,
                    "the authority has revoked this node, so all members reject its packets");
}

static void check_self_revoked(struct sl_alarms *alarms, const struct sl_node_access *node)
{
    struct sl_node_info info = {0};
    if (node->info(node->context, &info) != 0 || !info.self.revoked)
        sl_alarms_clear(alarms, SL_ALARM_REVOKED, NULL);
    else
        raise_revoked(alarms, &info);
}

static void check_freshness(struct sl_alarms *alarms,
                            const struct sl_node_authority *authority_state)
{
    static const char advice[] = "check that the store is running and reachable from the members; "
                                 "run `starling policy status` for details";
    const char *url =
        authority_state->store.url[0] != '\0' ? authority_state->store.url : "the policy store";
    const struct sl_authority_status *status = &authority_state->status;
    if (status->is_closed)
        sl_alarms_raise(alarms, SL_ALARM_POLICY_STALE, "", 0, advice,
                        "no member can reach %s, so this node has stopped serving", url);
    else if (!status->is_overdue)
        sl_alarms_clear(alarms, SL_ALARM_POLICY_STALE, NULL);
    else if (status->drain_after_s != 0)
        sl_alarms_raise(alarms, SL_ALARM_POLICY_STALE, "", 0, advice,
                        "no member can reach %s; this node will drain once that has lasted %u s "
                        "(authority.on_stale)",
                        url, status->drain_after_s);
    else
        sl_alarms_raise(alarms, SL_ALARM_POLICY_STALE, "", 0, advice,
                        "no member can reach %s, so this node may be missing revocations", url);
}

/*
 * Read the authority status, or return false if it is unavailable. The daemon's status includes the
 * store's location. An embedded node has no store, so read its engine directly.
 */
static bool read_status(const struct sl_monitor *m, struct sl_node_authority *out)
{
    const struct sl_node_access *node = m->reporter->node;
    const struct sl_authority_access *access = SL_NODE_MODULE(node, authority);
    if (access != NULL)
        return access->status(node->context, out) == 0;
    m->reader.rcu_online();
    const bool has_authority =
        sl_policies_status(m->reader.engine, m->reporter->alarms.now_ns, &out->status);
    m->reader.rcu_offline();
    return has_authority;
}

void sl_authority_watch_poll(struct sl_monitor *m)
{
    struct sl_node_authority authority_state = {0};
    if (!read_status(m, &authority_state))
        return;
    check_self_revoked(&m->reporter->alarms, m->reporter->node);
    check_freshness(&m->reporter->alarms, &authority_state);
}
