/* SPDX-License-Identifier: BSD-3-Clause */
/* Installs this node's groups, at its start and after a change. Engine thread only. */
#include <errno.h>

#include "lib/base/words.h"
#include "lib/failover/lease/lease_private.h"

/* What becomes of the group at one index. */
enum fate {
    FATE_KEPT,     /* a term continues */
    FATE_RENEWED,  /* the votes must cover something else */
    FATE_REPLACED, /* by an unrelated group, or a vacancy; or it was one */
};

/* One index of a change. */
struct edit {
    struct sl_group *group;
    const struct sl_group_config *next;
    struct sl_group_identity ids;
    enum fate fate;
    bool ends_term; /* at the host's request */
};

static struct edit find_edit(const struct sl_engine *e, const struct sl_group_change *change,
                             uint32_t index)
{
    struct edit edit = {&e->lease->groups[index], sl_change_config(change, index),
                        .fate = FATE_KEPT, .ends_term = change->extras[index].ends_term};
    const struct sl_group *group = edit.group;
    edit.ids = sl_identity_from_config(&e->cluster, edit.next, &change->extras[index]);
    if (!sl_identities_overlap(&group->ids, &edit.ids))
        edit.fate = FATE_REPLACED;
    else if (memcmp(group->ids.all, edit.ids.all, sizeof(edit.ids.all)) != 0 ||
             group->config->quorum != edit.next->quorum || edit.ends_term)
        edit.fate = FATE_RENEWED;
    return edit;
}

/* ---- Ending what the change outdates ---- */

/* An owner requests the group again at once, so that it usually stays where it is. */
static void end_term(struct sl_engine *e, struct sl_group *group, bool stays)
{
    if (!sl_group_is_wanted(group))
        return;
    if (!stays) {
        sl_handover_withdraw(e, group, SL_GROUP_REASON_RECONFIGURED);
        return;
    }
    sl_group_release(e, group, SL_GROUP_REASON_RECONFIGURED);
    sl_group_start_acquire(e->lease, group);
}

/* Return true if the votes cover the same addresses and table as before. */
static bool is_only_renamed(const struct edit *edit)
{
    const struct sl_group *group = edit->group;
    bool is_same = edit->fate == FATE_RENEWED && !edit->ends_term &&
                   group->config->quorum == edit->next->quorum &&
                   strcmp(group->config->table, edit->next->table) == 0;
    for (uint32_t i = 0; i < edit->ids.count; i++)
        is_same &= sl_identity_covers(&group->ids, &edit->ids.all[i]);
    return is_same;
}

static void end_duties(struct sl_engine *e, const struct edit *edit)
{
    struct sl_group *group = edit->group;
    if (group->part < SL_PART_CANDIDATE)
        return;
    const bool stays = edit->fate != FATE_REPLACED &&
                       sl_change_next_part(e, group, edit->next) >= SL_PART_CANDIDATE;
    if (edit->fate != FATE_KEPT || !stays) {
        group->is_resuming = stays && group->state == SL_GROUP_OWNER && is_only_renamed(edit);
        end_term(e, group, stays);
    }
    if (stays && (group->copies == nullptr || sl_change_keeps_table(e, group, edit->next)))
        return;
    sl_handover_cancel(e, group);
    sl_copies_detach(e, group);
}

/* ---- The candidates ---- */

/* For each old index, the new one. Both may be SL_LEASE_NO_CANDIDATE. */
struct renumbering {
    uint32_t to[SL_GROUP_CANDIDATES_MAX + 1];
};

static struct renumbering find_renumbering(const struct edit *edit)
{
    const struct sl_group_config *old = edit->group->config;
    struct renumbering r;
    for (uint32_t i = 0; i < SL_COUNT_OF(r.to); i++)
        r.to[i] = i < old->candidate_count && edit->fate != FATE_REPLACED
                      ? sl_group_config_find(edit->next, old->candidates[i].name)
                      : SL_LEASE_NO_CANDIDATE;
    return r;
}

/* Move the elements of an array that has one for each candidate. New candidates get zeros. */
#define RENUMBER(array, r)                                              \
    do {                                                                \
        typeof(*(array)) moved[SL_GROUP_CANDIDATES_MAX + 1] = {};       \
        for (uint32_t i = 0; i < SL_GROUP_CANDIDATES_MAX; i++)          \
            moved[(r)->to[i]] = (array)[i];                             \
        memcpy(array, moved, SL_GROUP_CANDIDATES_MAX * sizeof(*moved)); \
    } while (0)

static void renumber_candidates(struct sl_group *group, const struct renumbering *r)
{
    uint32_t recipients = 0;
    for (uint32_t i = 0; i < SL_GROUP_CANDIDATES_MAX; i++)
        recipients |= (group->handover_to >> i & 1u) << r->to[i];
    group->handover_to = (uint8_t)recipients;
    RENUMBER(group->name_keys, r);
    RENUMBER(group->unreported_ns, r);
    RENUMBER(group->listed_terms, r);
    if (group->copies != nullptr) {
        RENUMBER(group->copies->reports, r);
        RENUMBER(group->copies->frozen_sets, r);
    }
    group->handover.successor = r->to[group->handover.successor];
    group->handover.chosen = r->to[group->handover.chosen];
    group->move.to = r->to[group->move.to];
}

/* A reader repeats its copy if the sequence number was odd, or has changed meanwhile. */
static void publish_config(struct sl_lease *lease, uint32_t index,
                           const struct sl_group_config *next)
{
    /* Padding that differs only causes a needless copy. */
    if (memcmp((const uint8_t *)&lease->configs[index], (const uint8_t *)next, sizeof(*next)) == 0)
        return;
    __atomic_store_n(&lease->config_sequence, lease->config_sequence + 1, __ATOMIC_RELAXED);
    sl_words_store(&lease->configs[index], next, sizeof(*next));
    __atomic_store_n(&lease->config_sequence, lease->config_sequence + 1, __ATOMIC_RELEASE);
}

static void set_candidates(struct sl_engine *e, const struct edit *edit)
{
    struct sl_group *group = edit->group;
    const struct renumbering r = find_renumbering(edit);
    renumber_candidates(group, &r);
    publish_config(e->lease, sl_lease_group_index(e->lease, group), edit->next);
    for (uint32_t i = 0; i < edit->next->candidate_count; i++) {
        const char *name = edit->next->candidates[i].name;
        group->candidates[i] = sl_member_id(&e->cluster, name, strlen(name));
    }
    group->self = sl_group_candidate_index(group, e->self_id);
    sl_move_set_target(group, group->move.to);
    __atomic_store_n(&group->report.owner, sl_group_candidate_index(group, group->report.owner_id),
                     __ATOMIC_RELAXED);
}

/* ---- The groups ---- */

static void reset_group(struct sl_engine *e, const struct edit *edit)
{
    const struct sl_group fresh = {
        .config = edit->group->config,
        .blockers = edit->next->blockers | (uint32_t)(e->stats.unreachable != 0)
                                               << SL_GROUP_REASON_UNREACHABLE,
        .move.to = SL_LEASE_NO_CANDIDATE,
        .handover = {.successor = SL_LEASE_NO_CANDIDATE, .chosen = SL_LEASE_NO_CANDIDATE},
        .report = {.owner = SL_LEASE_NO_CANDIDATE, .since_ns = e->lease->now_ns},
    };
    sl_words_store(edit->group, &fresh, sizeof(fresh));
}

/* The earlier replies say nothing about the group as it now is, and neither does silence. */
static void forget_replies(struct sl_lease *lease, struct sl_group *group)
{
    const uint32_t index = sl_lease_group_index(lease, group);
    group->listed_ns = lease->now_ns;
    if (!group->is_resuming)
        group->listen_ns = SL_MAX(lease->vote_table.ready_ns, lease->now_ns + lease->duration_ns);
    group->could_take_over = group->is_successor = false;
    for (uint32_t i = 0; i < lease->contender_count; i++)
        lease->contenders[i].standings[index] = (struct sl_standing){};
}

static void reset_host_settings(struct sl_group *group)
{
    sl_address_probe_reset(group);
    group->probe.prober = (struct sl_address_prober){};
    group->planes.set = 0;
    __atomic_store_n(&group->planes.awaits_reply, false, __ATOMIC_RELAXED);
    group->blockers &= ~(1u << SL_GROUP_BLOCKER_NO_PLANE);
    group->tracking.delay_ns = 0;
}

static void install_group(struct sl_engine *e, const struct edit *edit,
                          struct sl_table_memory *memory)
{
    struct sl_group *group = edit->group;
    const bool is_new_table = strcmp(group->config->table, edit->next->table) != 0;
    if (edit->fate == FATE_REPLACED)
        reset_group(e, edit);
    else if (edit->fate == FATE_RENEWED)
        reset_host_settings(group);
    if (group->is_resuming)
        sl_address_probe_assume_free(e->lease, group);
    const enum sl_part part = sl_change_next_part(e, group, edit->next);
    const bool joins = group->part < SL_PART_CANDIDATE && part >= SL_PART_CANDIDATE;
    if (edit->fate != FATE_KEPT || joins)
        forget_replies(e->lease, group);
    group->ids = edit->ids;
    set_candidates(e, edit);
    sl_group_set_part(e, group, part);
    if (joins)
        sl_lease_publish_owner_reason(group, SL_GROUP_REASON_WAITING);
    if (group->ids.has_table && part >= SL_PART_CANDIDATE)
        sl_copies_configure(e, group, is_new_table, memory);
}

static void relink_members(struct sl_engine *e)
{
    uint32_t count = 0;
    sl_contenders_relink(e);
    sl_id_list_rebuild(e->lease);
    sl_voter_configure(e->lease);
    SL_FOR_EACH_GROUP (group, e->lease) {
        for (uint32_t i = 0; i < group->config->candidate_count; i++)
            sl_name_keys_record(e, group->candidates[i]);
        count++;
    }
    __atomic_store_n(&e->stats.group_configured, count, __ATOMIC_RELAXED);
    sl_timer_set(&e->timers, &e->lease->timer, e->now_ns);
}

void sl_groups_start(struct sl_engine *e, const struct sl_failover_config *config,
                     struct sl_table_memory *memory)
{
    struct sl_lease *lease = e->lease;
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++)
        lease->groups[i].config = &lease->configs[i];
    for (uint32_t i = 0; i < config->group_count; i++) {
        const struct sl_group_config *next = &config->groups[i];
        const struct edit edit = {
            &lease->groups[i], sl_group_is_vacant(next) ? &lease->configs[i] : next,
            sl_identity_from_config(&e->cluster, next, nullptr), FATE_REPLACED, false};
        install_group(e, &edit, &memory[i]);
    }
    lease->current.group_count = config->group_count;
    relink_members(e);
}

static void apply_change(struct sl_engine *e, struct sl_group_change *change)
{
    struct sl_lease *lease = e->lease;
    const uint32_t end = SL_MAX(change->count, lease->config->group_count);
    for (uint32_t i = 0; i < end; i++) {
        const struct edit edit = find_edit(e, change, i);
        end_duties(e, &edit);
    }
    if (lease->handover_ns != 0) /* while the recipients are still known */
        sl_handover_send(e);
    for (uint32_t i = 0; i < end; i++) {
        const struct edit edit = find_edit(e, change, i);
        change->is_reset[i] = edit.fate != FATE_KEPT;
        change->is_new[i] = edit.fate == FATE_REPLACED;
        install_group(e, &edit, &change->memory[i]);
        edit.group->blockers |= change->extras[i].blockers;
    }
    __atomic_store_n(&lease->current.group_count, change->count, __ATOMIC_RELEASE);
    relink_members(e);
    SL_FOR_EACH_GROUP (group, lease) {
        for (uint32_t i = 0; i < group->config->candidate_count; i++)
            sl_listings_mark_member(e, group->candidates[i]);
    }
}

int sl_ownership_set_groups(struct sl_engine *e, uint64_t now_ns, struct sl_group_change *change)
{
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    const int error = sl_change_check(e, change);
    if (error == 0)
        apply_change(e, change);
    return error;
}
