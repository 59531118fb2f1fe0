/* SPDX-License-Identifier: BSD-3-Clause */
/* Publishes the state of groups and voters, which any thread may read, and their events. */
#include <errno.h>

#include "lib/base/words.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/table_state.h"

static void store_relaxed(uint64_t *field, uint64_t value)
{
    __atomic_store_n(field, value, __ATOMIC_RELAXED);
}

void sl_group_emit_event(struct sl_engine *e, const struct sl_group *group, enum sl_event_type type,
                         uint64_t id, enum sl_group_reason reason)
{
    uint64_t word = 0;
    const uint32_t slot = sl_view_find(e->view, id, &word),
                   candidate = sl_group_candidate_index(group, id);
    const char *text = sl_group_reason_name(reason);
    const struct sl_event event = {
        .type = type,
        .id = id,
        .word = word,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, slot),
        .text =
            candidate == SL_LEASE_NO_CANDIDATE ? NULL : group->config->candidates[candidate].name,
        .user = {.term = id == e->self_id ? group->last_term : 0,
                 .name = group->config->name,
                 .name_bytes = (uint8_t)strlen(group->config->name),
                 .payload = text,
                 .payload_bytes = (uint16_t)strlen(text)},
    };
    e->host.event(e->host.context, &event);
}

void sl_lease_publish_owner(struct sl_engine *e, struct sl_group *group, uint64_t owner_id,
                            uint32_t votes, uint64_t until_ns)
{
    struct sl_group_report *r = &group->report;
    const uint32_t owner = sl_group_candidate_index(group, owner_id);
    store_relaxed(&r->term, group->term != 0 ? group->term : group->listed_terms[owner]);
    store_relaxed(&r->votes, votes);
    store_relaxed(&r->until_ns, until_ns);
    if (r->owner_id == owner_id)
        return;
    store_relaxed(&r->owner_id, owner_id);
    __atomic_store_n(&r->owner, owner, __ATOMIC_RELEASE);
    store_relaxed(&r->since_ns, e->lease->now_ns);
    store_relaxed(&r->changes, r->changes + 1);
    if (group->copies != NULL) /* a copy without peers has no other reason to run */
        sl_table_schedule(e, group->copies->table, e->now_ns);
    if (owner_id != 0)
        group->last_owner_id = owner_id;
    if (owner_id != 0 && owner_id != e->self_id)
        sl_group_emit_event(e, group, SL_EVENT_GROUP_MOVED, owner_id, SL_GROUP_REASON_STANDBY);
}

void sl_lease_publish_owner_reason(struct sl_group *group, enum sl_group_reason reason)
{
    store_relaxed(&group->report.reason, reason);
}

void sl_lease_publish_voters(struct sl_lease *lease)
{
    for (uint32_t i = 0; i < lease->voter_count; i++) {
        const struct sl_voter *voter = &lease->voters[i];
        store_relaxed(&lease->reports[i].id, voter->id);
        store_relaxed(&lease->reports[i].last_reply_ns, voter->last_reply_ns);
        store_relaxed(&lease->reports[i].round_trip_ns, voter->round_trip_ns);
        store_relaxed(&lease->reports[i].version, voter->version);
    }
    __atomic_store_n(&lease->report_count, lease->voter_count, __ATOMIC_RELEASE);
}

/* The target of a move has the votes before it serves, but its requester waits for the latter. */
static void load_group_report(struct sl_group_report *out, const struct sl_group *group)
{
    const uint64_t hidden_id = __atomic_load_n(&group->move.hidden_id, __ATOMIC_ACQUIRE);
    sl_words_load(out, &group->report, sizeof(*out));
    if (hidden_id == 0 || out->owner_id != hidden_id)
        return;
    out->owner = SL_LEASE_NO_CANDIDATE;
    out->owner_id = out->term = out->votes = out->until_ns = 0;
}

uint32_t sl_ownership_count(const struct sl_engine *e)
{
    return e->lease != NULL ? __atomic_load_n(&e->lease->current.group_count, __ATOMIC_ACQUIRE) : 0;
}

void sl_ownership_read_group(const struct sl_engine *e, uint32_t group, struct sl_group_config *out)
{
    const uint64_t *sequence = &e->lease->config_sequence;
    uint64_t before;
    do {
        before = __atomic_load_n(sequence, __ATOMIC_ACQUIRE);
        sl_words_load(out, &e->lease->configs[group], sizeof(*out));
    } while (before % 2 != 0 || before != __atomic_load_n(sequence, __ATOMIC_RELAXED));
}

int sl_ownership_find_group(const struct sl_engine *e, const char *name)
{
    for (uint32_t i = 0; i < sl_ownership_count(e); i++) {
        struct sl_group_config group;
        sl_ownership_read_group(e, i, &group);
        if (!sl_group_is_vacant(&group) && strcmp(group.name, name) == 0)
            return (int)i;
    }
    return -ESRCH;
}

uint32_t sl_ownership_list(const struct sl_engine *e, struct sl_group_report out[SL_GROUPS_MAX])
{
    const uint32_t count = sl_ownership_count(e);
    for (uint32_t i = 0; i < count; i++)
        load_group_report(&out[i], &e->lease->groups[i]);
    return count;
}

uint32_t sl_ownership_voters(const struct sl_engine *e,
                             struct sl_owner_voter_report out[SL_FAILOVER_VOTERS_MAX])
{
    const uint32_t count =
        e->lease == NULL ? 0 : __atomic_load_n(&e->lease->report_count, __ATOMIC_ACQUIRE);
    for (uint32_t i = 0; i < count; i++)
        sl_words_load(&out[i], &e->lease->reports[i], sizeof(*out));
    return count;
}

bool sl_ownership_is_electable(const struct sl_engine *e, uint32_t group)
{
    return __atomic_load_n(&e->lease->groups[group].is_electable, __ATOMIC_RELAXED);
}

bool sl_ownership_is_served(const struct sl_engine *e, uint32_t group)
{
    return __atomic_load_n(&e->lease->groups[group].is_served, __ATOMIC_RELAXED);
}

uint64_t sl_ownership_outsider(const struct sl_engine *e, uint32_t group)
{
    return __atomic_load_n(&e->lease->groups[group].outsider_id, __ATOMIC_RELAXED);
}

uint64_t sl_ownership_term(const struct sl_engine *e, uint32_t group)
{
    const bool exists = e->lease != NULL && group < SL_GROUPS_MAX;
    return exists ? __atomic_load_n(&e->lease->groups[group].term, __ATOMIC_ACQUIRE) : 0;
}

const uint64_t *sl_ownership_deadline(const struct sl_engine *e, uint32_t group)
{
    SL_ASSERT(e->lease != NULL && group < SL_GROUPS_MAX);
    return &e->lease->groups[group].until_ns;
}
