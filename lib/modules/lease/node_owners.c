/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/lease/node_owners.h"

#include <string.h>

#include "lib/gossip/node/core.h"

static void copy_names(const struct sl_owner_group *group, uint64_t owner,
                       struct sl_node_owner *out)
{
    strcpy(out->name, group->name);
    if (owner < group->candidate_count)
        strcpy(out->owner, group->candidates[owner].name);
    for (uint32_t i = 0; i < group->candidate_count; i++)
        strcat(strcat(out->candidates, i > 0 ? " " : ""), group->candidates[i].name);
}

uint32_t sl_ownership_describe_groups(const struct sl_engine *engine, uint64_t now_ns,
                                      uint64_t uptime_ns,
                                      struct sl_node_owner out[SL_OWNER_GROUPS_MAX])
{
    struct sl_owner_report reports[SL_OWNER_GROUPS_MAX];
    struct sl_owner_voter_report voters[SL_OWNER_VOTERS_MAX];
    const uint32_t count = sl_ownership_list(engine, reports);
    const uint32_t voter_count = sl_ownership_voters(engine, voters);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_owner_group *group = &engine->config.ownership->groups[i];
        const struct sl_owner_report *r = &reports[i];
        out[i] = (struct sl_node_owner){
            .for_ns = r->since_ns == 0 ? uptime_ns : now_ns - SL_MIN(now_ns, r->since_ns),
            .left_ns = r->until_ns > now_ns ? r->until_ns - now_ns : 0,
            .changes = r->changes,
            .other_mac = r->other_mac,
            .reason = (uint32_t)r->reason,
            .prefer = group->quorum,
            .votes = (uint32_t)r->votes,
            .voters = voter_count,
            .serves = sl_owner_may_serve(sl_ownership_deadline(engine, i), now_ns)};
        copy_names(group, r->owner, &out[i]);
    }
    return count;
}
