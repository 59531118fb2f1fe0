/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/lease/node_owners.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/words.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/table_state.h"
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
        char *of_retiring = report->retiring >> i & 1 ? out->retiring : out->retired;
        append_name(group->retiring >> i & 1 ? of_retiring : out->candidates,
                    group->candidates[i].name);
        if (report->ineligible >> i & 1)
            append_name(out->ineligible, group->candidates[i].name);
    }
}

static uint64_t load_relaxed(const uint64_t *field)
{
    return __atomic_load_n(field, __ATOMIC_RELAXED);
}

void sl_ownership_describe_wait(const struct sl_engine *engine, uint32_t index,
                                char out[SL_NODE_WAIT_BYTES])
{
    static const char *const gaps[] = {
        [SL_GAP_NONE] = "has to confirm that it is ready",
        [SL_GAP_SILENT] = "does not respond, or is stopping",
        [SL_GAP_NO_STANDBY] =
            "is no standby: reload it and the voters, and see `starling group` there",
        [SL_GAP_NO_COPY] = "has no verified copy yet: reload it and the owner, and wait",
        [SL_GAP_IMPAIRED] = "is impaired: see `starling group` there",
        [SL_GAP_NOT_ACCEPTED] = "is not accepted everywhere: reload it, the owner, and all voters",
    };
    const struct sl_group *group = &engine->lease->groups[index];
    const uint64_t awaited = load_relaxed(&group->report.awaited);
    struct sl_group_config config;
    sl_ownership_read_group(engine, index, &config);
    const uint32_t self = sl_group_config_find(&config, engine->config.name);
    out[0] = '\0';
    if (!(load_relaxed(&group->report.retiring) >> self & 1))
        return;
    if (awaited == 0)
        strcpy(out, "its successors are ready, and the handover is in progress");
    else
        snprintf(out, SL_NODE_WAIT_BYTES, "'%s' %s",
                 config.candidates[__builtin_ctzll(awaited)].name,
                 gaps[__atomic_load_n(&group->retirement.gap, __ATOMIC_RELAXED)]);
}

uint32_t sl_engine_list_tables(const struct sl_engine *engine,
                               struct sl_node_table out[SL_TABLES_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < sl_ownership_count(engine) && count < SL_TABLES_MAX; i++) {
        const struct sl_group_report *report = &engine->lease->groups[i].report;
        const struct sl_table *table = sl_ownership_table(engine, i);
        struct sl_node_table *one = &out[count];
        if (table == NULL)
            continue;
        sl_ownership_read_group(engine, i, &one->group);
        one->group_index = i;
        one->retired = (uint32_t)(one->group.retiring & ~load_relaxed(&report->retiring));
        one->self = sl_group_config_find(&one->group, engine->config.name);
        one->owner = (uint32_t)load_relaxed(&report->owner);
        sl_words_load(one->quotas, table->quotas, sizeof(table->quotas));
        sl_table_read_status(table, &one->status);
        one->can_acknowledge = sl_table_can_acknowledge(table);
        count += one->self != SL_LEASE_NO_CANDIDATE && one->group.table[0] != '\0';
    }
    return count;
}

uint32_t sl_ownership_describe_groups(const struct sl_engine *engine, uint64_t now_ns,
                                      uint64_t uptime_ns, struct sl_node_owner out[SL_GROUPS_MAX])
{
    struct sl_group_report reports[SL_GROUPS_MAX];
    struct sl_owner_voter_report voters[SL_FAILOVER_VOTERS_MAX];
    const uint32_t end = sl_ownership_list(engine, reports);
    const uint32_t voter_count = sl_ownership_voters(engine, voters);
    uint32_t count = 0;
    for (uint32_t i = 0; i < end; i++) {
        const struct sl_group_report *r = &reports[i];
        struct sl_group_config group;
        sl_ownership_read_group(engine, i, &group);
        if (sl_group_is_vacant(&group))
            continue;
        out[count] = (struct sl_node_owner){
            .index = i,
            .for_ns = r->since_ns == 0 ? uptime_ns : now_ns - SL_MIN(now_ns, r->since_ns),
            .left_ns = r->until_ns > now_ns ? r->until_ns - now_ns : 0,
            .changes = r->changes,
            .term = r->term,
            .other_mac = r->other_mac,
            .reason = (uint32_t)r->reason,
            .prefer = group.quorum,
            .votes = (uint32_t)r->votes,
            .voters = voter_count,
            .serves = sl_group_may_serve(sl_ownership_deadline(engine, i), now_ns)};
        sl_ownership_describe_wait(engine, i, out[count].waits_for);
        copy_names(&group, r, &out[count++]);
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
    const struct sl_group *blocker = __atomic_load_n(&lease->drain.blocker, __ATOMIC_RELAXED);
    struct sl_group_config group;
    if (blocker != NULL) {
        sl_ownership_read_group(engine, sl_lease_group_index(lease, blocker), &group);
        snprintf(info->needed_for, sizeof(info->needed_for), "group '%.63s'", group.name);
    }
    describe_stop(lease, info);
    /* Do not overwrite info->waits_for while it describes the progress of the join. */
    if (info->phase == SL_PHASE_JOINING)
        return;
    for (uint32_t i = 0; i < sl_ownership_count(engine); i++) {
        const uint64_t reason = load_relaxed(&lease->groups[i].report.reason);
        const bool takes_part = sl_group_reason_takes_part(reason);
        sl_ownership_read_group(engine, i, &group);
        if (sl_ownership_awaits_plane(engine, i))
            strcpy(info->waits_for, "no member has replied on the plane of a VIP yet");
        if (takes_part && !sl_ownership_is_electable(engine, i))
            snprintf(info->depends_on, sizeof(info->depends_on),
                     "it could not win a vote for group '%.48s' (see `starling group`)",
                     group.name);
        else if (!sl_ownership_has_copy(engine, i))
            snprintf(info->depends_on, sizeof(info->depends_on),
                     "it has no verified copy of table '%.48s' (see `starling group`)",
                     group.table);
        else if (takes_part && sl_node_has_alarm(info, "no-owner", group.name))
            snprintf(info->depends_on, sizeof(info->depends_on),
                     "nobody serves its group '%.48s' (see `starling group`)", group.name);
    }
    if (is_voter(engine) && now_ns < lease->started_ns + SL_LEASE_WAIT_NS)
        strcpy(info->waits_for, "it cannot vote until 4 s after startup");
}
