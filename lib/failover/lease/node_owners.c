/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/lease/node_owners.h"

#include <stdio.h>
#include <string.h>

#include "lib/failover/lease/lease_private.h"
#include "lib/host/node_access.h"

static void append_name(char *list, const char *name)
{
    strcat(strcat(list, list[0] != '\0' ? " " : ""), name);
}

static void copy_names(const struct sl_group_config *group, const struct sl_group_report *report,
                       struct sl_node_owner *out)
{
    strcpy(out->name, group->name);
    if (report->owner < group->candidate_count)
        strcpy(out->owner, group->candidates[report->owner].name);
    for (uint32_t i = 0; i < group->candidate_count; i++) {
        append_name(out->candidates, group->candidates[i].name);
        if (report->ineligible >> i & 1)
            append_name(out->ineligible, group->candidates[i].name);
    }
}

uint32_t sl_ownership_describe_groups(const struct sl_engine *engine, uint64_t now_ns,
                                      uint64_t uptime_ns, struct sl_node_owner out[SL_GROUPS_MAX])
{
    struct sl_group_report reports[SL_GROUPS_MAX];
    struct sl_owner_voter_report voters[SL_FAILOVER_VOTERS_MAX];
    const uint32_t count = sl_ownership_list(engine, reports);
    const uint32_t voter_count = sl_ownership_voters(engine, voters);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_group_config *group = &engine->config.failover->groups[i];
        const struct sl_group_report *r = &reports[i];
        out[i] = (struct sl_node_owner){
            .for_ns = r->since_ns == 0 ? uptime_ns : now_ns - SL_MIN(now_ns, r->since_ns),
            .left_ns = r->until_ns > now_ns ? r->until_ns - now_ns : 0,
            .changes = r->changes,
            .term = r->term,
            .other_mac = r->other_mac,
            .reason = (uint32_t)r->reason,
            .prefer = group->quorum,
            .votes = (uint32_t)r->votes,
            .voters = voter_count,
            .serves = sl_group_may_serve(sl_ownership_deadline(engine, i), now_ns)};
        copy_names(group, r, &out[i]);
    }
    return count;
}

static bool is_voter(const struct sl_engine *engine)
{
    struct sl_owner_voter_report voters[SL_FAILOVER_VOTERS_MAX];
    uint32_t count = sl_ownership_voters(engine, voters);
    while (count > 0 && voters[count - 1].id != engine->self_id)
        count--;
    return count > 0;
}

static void describe_stop(const struct sl_lease *lease, struct sl_node_info *info)
{
    static const char *const waits[] = {
        [SL_STOP_WAIT_COPY] = "another candidate has the table of ",
        [SL_STOP_WAIT_SUCCESSOR] = "another candidate can serve ",
        [SL_STOP_WAIT_VOTERS] = "the other voters have a majority",
    };
    const enum sl_stop_wait wait = __atomic_load_n(&lease->stop.wait, __ATOMIC_RELAXED);
    if (wait != SL_STOP_WAIT_NONE)
        snprintf(info->stops_once, sizeof(info->stops_once), "%s%s", waits[wait],
                 wait != SL_STOP_WAIT_VOTERS ? info->needed_for : "");
}

void sl_ownership_fill_info(const struct sl_engine *engine, uint64_t now_ns,
                            struct sl_node_info *info)
{
    const struct sl_lease *lease = engine->lease;
    if (lease == NULL)
        return;
    const struct sl_group_config *blocker = sl_ownership_drain_blocker(engine);
    if (blocker != NULL)
        snprintf(info->needed_for, sizeof(info->needed_for), "group '%.63s'", blocker->name);
    describe_stop(lease, info);
    /* Do not overwrite info->waits_for while it describes the progress of the join. */
    if (info->phase == SL_PHASE_JOINING)
        return;
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        const struct sl_group *group = &lease->groups[i];
        if (sl_ownership_awaits_plane(engine, i))
            strcpy(info->waits_for, "no member has replied on the plane of a VIP yet");
        if (group->self != SL_LEASE_NO_CANDIDATE && !sl_ownership_is_electable(engine, i))
            snprintf(info->depends_on, sizeof(info->depends_on),
                     "it could not win a vote for group '%.48s' (see `starling group`)",
                     group->config->name);
        else if (!sl_ownership_has_copy(engine, i))
            snprintf(info->depends_on, sizeof(info->depends_on),
                     "it has no verified copy of table '%.48s' (see `starling group`)",
                     group->config->table);
        else if (group->self != SL_LEASE_NO_CANDIDATE &&
                 sl_node_has_alarm(info, "no-owner", group->config->name))
            snprintf(info->depends_on, sizeof(info->depends_on),
                     "nobody serves its group '%.48s' (see `starling group`)", group->config->name);
    }
    if (is_voter(engine) && now_ns < lease->started_ns + SL_LEASE_WAIT_NS)
        strcpy(info->waits_for, "it cannot vote until 4 s after startup");
}
