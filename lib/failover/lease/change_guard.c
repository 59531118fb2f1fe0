/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides whether a change of the groups may be applied (README.md, "Changing a group"). */
#include <errno.h>
#include <inttypes.h>

#include "lib/base/errorf.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/slots.h"

#define REFUSE(change, error, ...) sl_errorf(error, (change)->errbuf, SL_ERRBUF_SIZE, __VA_ARGS__)

const struct sl_group_config *sl_change_config(const struct sl_group_change *change, uint32_t index)
{
    static const struct sl_group_config vacancy;
    const bool exists = index < change->count && !sl_group_is_vacant(&change->groups[index]);
    return exists ? &change->groups[index] : &vacancy;
}

enum sl_part sl_change_next_part(const struct sl_engine *e, const struct sl_group *group,
                                 const struct sl_group_config *next)
{
    const uint32_t self = sl_group_config_find(next, e->config.name);
    if (self == SL_LEASE_NO_CANDIDATE)
        return SL_PART_NONE;
    if (!(next->retiring >> self & 1))
        return SL_PART_CANDIDATE;
    return group->part >= SL_PART_CANDIDATE ? SL_PART_RETIRING : SL_PART_RETIRED;
}

static bool will_store_table(const struct sl_engine *e, const struct sl_group *group,
                             const struct sl_group_config *next)
{
    return next->table[0] != '\0' && sl_change_next_part(e, group, next) >= SL_PART_CANDIDATE;
}

bool sl_change_keeps_table(const struct sl_engine *e, const struct sl_group *group,
                           const struct sl_group_config *next)
{
    return group->copies != nullptr && will_store_table(e, group, next) &&
           strcmp(group->config->table, next->table) == 0;
}

/* ---- What no change may do ---- */

static int check_index(const struct sl_lease *lease, struct sl_group_change *change, uint32_t index)
{
    const struct sl_group_config *next = sl_change_config(change, index);
    SL_FOR_EACH_GROUP (group, lease) {
        const bool is_same =
            strcmp(group->config->name, next->name) == 0 ||
            (next->table[0] != '\0' && strcmp(group->config->table, next->table) == 0);
        if (is_same && sl_lease_group_index(lease, group) != index)
            return REFUSE(change, EINVAL,
                          "group '%s' would take the place of group '%s' or its table: keep each "
                          "group at its index, and each table in its group",
                          next->name, group->config->name);
    }
    return 0;
}

static int check_quota(const struct sl_group *group, struct sl_group_change *change,
                       const struct sl_group_config *next)
{
    const struct sl_table_quota before = sl_table_quota_of(group->config);
    const struct sl_table_quota after = sl_table_quota_of(next);
    if (after.max_keys >= before.max_keys && after.max_bytes >= before.max_bytes)
        return 0;
    return REFUSE(change, EINVAL,
                  "a running node cannot lower the quota of table '%s': keep at least %" PRIu64
                  " keys and %" PRIu64 " bytes, or restart the node",
                  next->table, before.max_keys, before.max_bytes);
}

/* ---- What only a forced change may do ---- */

/* The line must name all who are still retiring, because a group has only one. */
static int refuse_drop(struct sl_group_change *change, const struct sl_group_config *next,
                       const char *dropped, bool are_several)
{
    char line[SL_GROUP_CANDIDATES_MAX * (SL_NAME_BYTES_MAX + 2)], *end = line;
    *end = '\0';
    for (uint32_t i = 0; i < next->candidate_count; i++) {
        if (next->retiring >> i & 1)
            end = stpcpy(stpcpy(end, next->candidates[i].name), ", ");
    }
    return REFUSE(change, EBUSY,
                  "group '%s' would drop %s that still %s part in it: add `retiring = %s%s` on "
                  "every node, and delete that once `starling group` shows no one as retiring",
                  next->name, are_several ? "candidates" : "a candidate",
                  are_several ? "take" : "takes", line, dropped);
}

/* A standby without keys may drop itself, but the others refuse to drop it while it is active. */
static bool is_needed(const struct sl_engine *e, const struct sl_group *group, uint32_t candidate)
{
    if (group->candidates[candidate] != e->self_id)
        return sl_group_has_active_candidate(e, group, candidate);
    return group->state == SL_GROUP_OWNER || sl_copies_has_keys(group);
}

static int check_dropped_candidates(const struct sl_engine *e, const struct sl_group *group,
                                    struct sl_group_change *change,
                                    const struct sl_group_config *next)
{
    char names[SL_GROUP_CANDIDATES_MAX * (SL_NAME_BYTES_MAX + 2)], *end = names;
    uint32_t count = 0;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        const char *name = group->config->candidates[i].name;
        if (sl_group_config_find(next, name) == SL_LEASE_NO_CANDIDATE && is_needed(e, group, i))
            end = stpcpy(stpcpy(end, count++ > 0 ? ", " : ""), name);
    }
    return count > 0 ? refuse_drop(change, next, names, count > 1) : 0;
}

static bool names_member(const struct sl_engine *e, const struct sl_group_config *config,
                         uint64_t id)
{
    bool is_named = false;
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        const char *name = config->candidates[i].name;
        is_named |= sl_member_id(&e->cluster, name, strlen(name)) == id;
    }
    return is_named;
}

/* A voter has voted for anybody in a group that it did not have, and would now stop doing so. */
static int check_unknown_candidates(const struct sl_engine *e, struct sl_group_change *change,
                                    const struct sl_group_config *next,
                                    const struct sl_group_identity *ids)
{
    for (uint32_t i = 0; e->lease->is_voter && i < SL_OWNER_REQUESTERS_MAX; i++) {
        const uint64_t id = e->lease->vote_table.requesters[i].id;
        if (id == 0 || id == e->self_id || names_member(e, next, id) ||
            sl_lease_has_member_failed(e, id) || !sl_voter_knows_as_active(e, id, ids))
            continue;
        const struct sl_cold *cold =
            sl_view_cold_record(e->view, sl_view_find(e->view, id, nullptr));
        char name[SL_NAME_BYTES_MAX + 1] = "";
        if (cold != nullptr)
            memcpy(name, cold->text, cold->name_bytes);
        return refuse_drop(change, next, name, false);
    }
    return 0;
}

static int check_losses(const struct sl_engine *e, struct sl_group_change *change, uint32_t index)
{
    const struct sl_group *group = &e->lease->groups[index];
    const struct sl_group_config *next = sl_change_config(change, index);
    const struct sl_group_identity ids =
        sl_identity_from_config(&e->cluster, next, &change->extras[index]);
    const int error = sl_identities_overlap(&group->ids, &ids)
                          ? check_dropped_candidates(e, group, change, next)
                          : check_unknown_candidates(e, change, next, &ids);
    if (error != 0 || !sl_copies_has_keys(group) || sl_change_keeps_table(e, group, next))
        return error;
    return REFUSE(change, EBUSY,
                  "this node would discard table '%s' of group '%s', which has keys: keep the "
                  "table, delete its keys first, or force the change",
                  group->config->table, group->config->name);
}

/* ---- Resources ---- */

/* Return -EAGAIN, -ENOBUFS, or 0. */
static int request_memory(const struct sl_engine *e, struct sl_group_change *change)
{
    uint32_t new_count = 0;
    bool is_supplied = true, is_growing = false;
    for (uint32_t i = 0; i < change->count; i++) {
        const struct sl_group *group = &e->lease->groups[i];
        const struct sl_group_config *next = sl_change_config(change, i);
        const struct sl_table *table =
            sl_change_keeps_table(e, group, next) ? group->copies->table : nullptr;
        struct sl_block_request *requests = change->memory[i].requests;
        requests[SL_BLOCK_ENTRIES].bytes = requests[SL_BLOCK_TRANSFERS].bytes = 0;
        if (!will_store_table(e, group, next))
            continue;
        sl_table_request_memory(table, next, &change->memory[i]);
        new_count += table == nullptr;
        is_growing |= table != nullptr && table->growth != SL_GROWTH_NONE &&
                      requests[SL_BLOCK_ENTRIES].bytes != 0;
        for (uint32_t kind = 0; kind < SL_BLOCK_KINDS; kind++)
            is_supplied &= sl_block_request_is_met(&requests[kind]);
    }
    if (is_growing || new_count > sl_table_slots_count_vacant(e))
        return REFUSE(change, EAGAIN,
                      "an earlier change of the tables is still in progress: try again");
    return is_supplied ? 0 : -ENOBUFS;
}

static int check_configuration(const struct sl_engine *e, struct sl_group_change *change)
{
    struct sl_failover_config failover = *e->lease->config;
    struct sl_config config = e->config;
    failover.groups = change->groups;
    failover.group_count = change->count;
    config.failover = &failover;
    return sl_lease_check_config(&config, change->extras, change->errbuf, SL_ERRBUF_SIZE);
}

int sl_change_check(struct sl_engine *e, struct sl_group_change *change)
{
    struct sl_lease *lease = e->lease;
    if (e->phase >= SL_PHASE_LEAVING || sl_lease_is_stopping(lease))
        return REFUSE(change, ESHUTDOWN, "the node is stopping: start it with the new groups");
    int error = check_configuration(e, change);
    for (uint32_t i = 0; error == 0 && i < SL_MAX(change->count, lease->config->group_count); i++) {
        const struct sl_group_config *next = sl_change_config(change, i);
        error = check_index(lease, change, i);
        if (error == 0 && sl_change_keeps_table(e, &lease->groups[i], next))
            error = check_quota(&lease->groups[i], change, next);
        if (error == 0 && !change->is_forced)
            error = check_losses(e, change, i);
    }
    if (error != 0)
        return error;
    if (sl_drain_is_pending(lease))
        return REFUSE(change, EAGAIN, "a drain is in progress: try again when it has ended");
    if (!sl_voter_has_space(lease))
        return REFUSE(change, EAGAIN,
                      "this node already votes on nearly %d groups: try again later",
                      SL_OWNER_VOTES_MAX);
    return request_memory(e, change);
}
