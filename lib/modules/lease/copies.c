/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ties a group's table (gossip/tables/README.md) to its lease. Each GRANT reports the ranks of its
 * sender's copies. A candidate fetches the best copy before it serves, and otherwise follows the
 * owner. The election itself is unchanged.
 */
#include "lib/gossip/tables/table.h"
#include "lib/modules/lease/lease_private.h"

/* A source is given up on if it delivers nothing for this long, which outlasts a drain's timeout.
 */
#define STALL_NS     (3 * SL_SECOND_NS)
/* Enough for 4 million keys at the default limit. A slower source costs more than it saves. */
#define FETCH_NS_MAX (30 * SL_SECOND_NS)

/* ---- Setup ---- */

static bool has_table(const struct sl_config *config, const struct sl_owner_group *group)
{
    bool is_candidate = false;
    for (uint32_t i = 0; i < group->candidate_count; i++)
        is_candidate |= strcmp(group->candidates[i].name, config->name) == 0;
    return is_candidate && group->table[0] != '\0';
}

bool sl_copies_create(struct sl_engine *e, struct sl_arena *arena)
{
    const struct sl_ownership_config *config = e->config.ownership;
    const struct sl_owner_group *groups[SL_TABLES_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < config->group_count; i++) {
        if (has_table(&e->config, &config->groups[i]))
            groups[count++] = &config->groups[i];
    }
    return sl_tables_create(e, arena, groups, count);
}

static void schedule_update(struct sl_engine *e)
{
    sl_timer_set(&e->timers, &e->lease->timer, e->now_ns);
}

void sl_copies_start(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    uint32_t count = 0;
    SL_FOR_EACH_GROUP (group, lease) {
        if (!has_table(&e->config, group->config))
            continue;
        group->copies = &lease->copies[count];
        group->copies->table = &e->tables->all[count++];
        e->tables->copy_changed = schedule_update;
        sl_table_start(e, group->copies->table, group->candidates, &group->report,
                       lease->duration_ns);
    }
}

const struct sl_table *sl_ownership_table(const struct sl_engine *e, uint32_t group)
{
    const bool exists = e->lease != NULL && group < e->lease->config->group_count &&
                        e->lease->groups[group].copies != NULL;
    return exists ? e->lease->groups[group].copies->table : NULL;
}

bool sl_ownership_has_copy(const struct sl_engine *e, uint32_t group)
{
    const struct sl_copies *copies = e->lease->groups[group].copies;
    return copies == NULL || __atomic_load_n(&copies->is_ready, __ATOMIC_RELAXED);
}

/* ---- Reports ---- */

/* Two owners keep writing, so each compares the offset that it had when it first saw the other. */
static uint64_t claimed_offset(const struct sl_copies *copies)
{
    return copies->rivalry_ns != 0 ? copies->frozen_offset : copies->table->rank.offset;
}

static struct sl_copy_report own_report(const struct sl_copies *copies)
{
    const struct sl_table *table = copies->table;
    const bool is_closing = table->term_state == SL_TERM_CLOSING;
    return (struct sl_copy_report){
        table->contents.id,
        {table->rank.epoch, claimed_offset(copies),
         is_closing ? SL_RANK_PENDING : table->rank.version},
        table->pending_epoch,
    };
}

void sl_copies_write_reports(const struct sl_lease *lease, struct sl_grant *grant)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->copies != NULL)
            grant->copies[grant->copy_count++] = own_report(group->copies);
    }
}

static struct sl_copy_report find_report(const struct sl_grant *grant, uint64_t table_id)
{
    if (grant->flags & SL_GRANT_COPIES_WITHHELD)
        return (struct sl_copy_report){table_id, .rank.version = SL_RANK_PENDING};
    for (uint32_t i = 0; i < grant->copy_count; i++) {
        if (grant->copies[i].table_id == table_id)
            return grant->copies[i];
    }
    return (struct sl_copy_report){0};
}

void sl_copies_handle_grant(struct sl_lease *lease, uint64_t id, const struct sl_grant *grant)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->copies == NULL)
            continue;
        const uint32_t i = sl_group_candidate_index(group, id);
        if (i != SL_LEASE_NO_CANDIDATE)
            group->copies->reports[i] = find_report(grant, group->copies->table->contents.id);
    }
}

/* ---- Choosing a source ---- */

static bool is_pending(const struct sl_copy_report *report)
{
    return report->rank.version == SL_RANK_PENDING;
}

static bool has_usable_report(const struct sl_engine *e, const struct sl_group *group, uint32_t i)
{
    return sl_contender_has_replied(e->lease, group->contenders[i]) &&
           !is_pending(&group->copies->reports[i]) &&
           !sl_engine_id_is_cert_expired(e, group->candidates[i]);
}

/* Return the candidate with the best copy if that is better than this node's, or else 0. */
static uint64_t find_better_copy(const struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_table *table = group->copies->table;
    struct sl_rank best = table->rank;
    uint64_t best_id = 0;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        const struct sl_copy_report *report = &group->copies->reports[i];
        const uint64_t id = group->candidates[i];
        if (!has_usable_report(e, group, i))
            continue;
        struct sl_rank rank = report->rank;
        if (report->pending_epoch == table->rank.epoch) /* this node has verified that epoch */
            rank.epoch = SL_MAX(rank.epoch, report->pending_epoch);
        const bool keeps_source =
            best_id != 0 && id == table->pass.source_id && !sl_rank_exceeds(&best, &rank);
        if (keeps_source || sl_rank_exceeds(&rank, &best)) {
            best = rank;
            best_id = id;
        }
    }
    return best_id;
}

/* Return true if the candidate has reported its final rank during this node's current attempt. */
static bool has_reported(const struct sl_group *group, uint32_t i)
{
    return i == group->self || (sl_contender_has_replied_to_attempt(group->contenders[i], group) &&
                                !is_pending(&group->copies->reports[i]));
}

/* Waiting for an owner whose lease has expired would delay every failover. */
static bool awaits_report(const struct sl_lease *lease, const struct sl_group *group, uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    return !has_reported(group, i) &&
           contender->standings[sl_lease_group_index(lease, group)].role < SL_ROLE_SERVES &&
           !sl_contender_is_silent_for(lease, contender, lease->duration_ns / 4);
}

static bool has_given_up(const struct sl_engine *e, const struct sl_copies *copies)
{
    const uint64_t progress_ns = SL_MAX(copies->waiting_ns, copies->table->pass.progress_ns);
    return e->now_ns - progress_ns >= STALL_NS || e->now_ns - copies->waiting_ns >= FETCH_NS_MAX;
}

/*
 * Return true if a standby's copy comes from a second owner, which wrote after this owner's
 * takeover and set more keys. That one would have won, but may have died before the two met.
 */
static bool supersedes(const struct sl_copy_report *standby, const struct sl_copy_report *owner)
{
    return standby->pending_epoch == 0 && standby->rank.version > owner->pending_epoch &&
           standby->rank.offset > owner->rank.offset && standby->rank.epoch >= owner->rank.epoch;
}

/* A visible rival is compared directly, and a fetch that has failed once is not worth an outage. */
bool sl_copies_is_superseded(const struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_copies *copies = group->copies;
    if (copies == NULL || group->report.reason == SL_OWNER_MAJORITY || copies->rivalry_ns != 0 ||
        copies->is_inferior)
        return false;
    const struct sl_copy_report own = own_report(copies);
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (has_usable_report(e, group, i) && supersedes(&copies->reports[i], &own))
            return true;
    }
    return false;
}

/* Keep a copy that the owner will stop for. One from that owner is merely ahead of its report. */
static bool may_follow_owner(const struct sl_lease *lease, const struct sl_group *group,
                             uint32_t owner)
{
    const struct sl_copies *copies = group->copies;
    if (owner == SL_LEASE_NO_CANDIDATE || copies->reports[owner].table_id == 0)
        return false;
    const struct sl_copy_report own = own_report(copies);
    const struct sl_standing *standings = group->contenders[owner]->standings;
    return standings[sl_lease_group_index(lease, group)].role == SL_ROLE_ELECTED ||
           copies->table->pass.source_id == group->candidates[owner] ||
           !supersedes(&own, &copies->reports[owner]);
}

/* Only a reply of its own shows that a candidate serves. One that has votes may still be fetching.
 */
static uint64_t choose_source(const struct sl_lease *lease, const struct sl_group *group,
                              uint64_t owner_id, uint64_t better_id)
{
    const struct sl_copies *copies = group->copies;
    const uint32_t owner = sl_group_candidate_index(group, owner_id);
    if (owner_id != 0)
        return may_follow_owner(lease, group, owner) ? owner_id : 0;
    const bool is_out_of_reach = group->report.owner_id == copies->table->pass.source_id &&
                                 copies->table->role == SL_TABLE_FOLLOWING;
    return better_id == 0 && is_out_of_reach ? group->report.owner_id : better_id;
}

static bool have_all_replied(const struct sl_lease *lease, const struct sl_group *group)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (i != group->self && (!sl_contender_has_replied(lease, group->contenders[i]) ||
                                 is_pending(&group->copies->reports[i])))
            return false;
    }
    return true;
}

/* A silent candidate may be an owner that this node cannot reach. */
static void update_readiness(const struct sl_lease *lease, const struct sl_group *group,
                             uint64_t owner_id)
{
    struct sl_copies *copies = group->copies;
    const bool has_nothing_to_fetch =
        copies->table->role != SL_TABLE_FOLLOWING && lease->now_ns >= group->listen_ns &&
        (owner_id != 0 ? sl_group_candidate_index(group, owner_id) != SL_LEASE_NO_CANDIDATE
                       : have_all_replied(lease, group));
    __atomic_store_n(&copies->is_ready, copies->table->was_verified || has_nothing_to_fetch,
                     __ATOMIC_RELAXED);
}

static void track_rivalry(const struct sl_engine *e, struct sl_copies *copies, bool has_rival)
{
    copies->frozen_offset = claimed_offset(copies);
    if (!has_rival)
        copies->rivalry_ns = 0;
    else if (copies->rivalry_ns == 0)
        copies->rivalry_ns = e->now_ns;
}

enum sl_copy_wait sl_copies_update(struct sl_engine *e, struct sl_group *group, uint64_t owner_id)
{
    struct sl_copies *copies = group->copies;
    if (copies == NULL)
        return SL_COPY_WAIT_NONE;
    const bool is_owner = group->state == SL_GROUP_OWNER;
    const uint64_t better_id = is_owner || owner_id != 0 ? 0 : find_better_copy(e, group);
    track_rivalry(e, copies, is_owner && owner_id != 0);
    sl_table_follow(e, copies->table, choose_source(e->lease, group, owner_id, better_id));
    update_readiness(e->lease, group, owner_id);
    if (is_owner || (owner_id == 0 && better_id == 0 && have_all_replied(e->lease, group)))
        sl_table_confirm(e, copies->table);

    enum sl_copy_wait wait = better_id != 0 ? SL_COPY_WAIT_FETCH : SL_COPY_WAIT_NONE;
    for (uint32_t i = 0; wait == SL_COPY_WAIT_NONE && i < group->config->candidate_count; i++)
        wait = awaits_report(e->lease, group, i) ? SL_COPY_WAIT_REPORT : wait;
    if (wait == SL_COPY_WAIT_NONE || is_owner || owner_id != 0) {
        copies->waiting_ns = 0;
        return SL_COPY_WAIT_NONE;
    }
    if (copies->waiting_ns == 0)
        copies->waiting_ns = e->now_ns;
    return has_given_up(e, copies) ? SL_COPY_WAIT_NONE : wait;
}

/* ---- Terms and handovers ---- */

void sl_copies_begin_term(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies == NULL)
        return;
    bool has_all_reports = true;
    for (uint32_t i = 0; i < group->config->candidate_count; i++)
        has_all_reports &= has_reported(group, i);
    enum sl_takeover takeover = has_all_reports ? SL_TAKEOVER_BEST : SL_TAKEOVER_BEST_KNOWN;
    if (find_better_copy(e, group) != 0)
        takeover = SL_TAKEOVER_INFERIOR;
    group->copies->is_inferior = takeover == SL_TAKEOVER_INFERIOR;
    sl_table_open(e, group->copies->table, takeover);
    __atomic_store_n(&group->copies->is_ready, true, __ATOMIC_RELAXED);
}

void sl_copies_end_term(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies == NULL)
        return;
    sl_table_close(e, group->copies->table);
    group->copies->rivalry_ns = 0;
}

bool sl_copies_is_current(const struct sl_group *group, uint32_t candidate)
{
    const struct sl_copies *copies = group->copies;
    if (copies == NULL)
        return true;
    if (candidate == group->self)
        return sl_table_is_current(copies->table);
    return group->state != SL_GROUP_OWNER || copies->reports[candidate].table_id == 0 ||
           copies->table->status.copies[candidate].state == SL_COPY_VERIFIED;
}

void sl_copies_set_barrier(struct sl_group *group)
{
    if (group->copies != NULL)
        group->copies->barrier = group->copies->table->rank.version;
}

/* A standby acknowledges only when it has caught up, so little is left beyond the barrier. */
bool sl_copies_has_passed_barrier(const struct sl_group *group, uint32_t candidate)
{
    const struct sl_copies *copies = group->copies;
    if (copies == NULL || group->state != SL_GROUP_OWNER || group->fitness > SL_FITNESS_NO_COPY)
        return true;
    return copies->reports[candidate].table_id == 0 ||
           copies->table->status.copies[candidate].acknowledged >= copies->barrier;
}

enum sl_precedence sl_copies_compare_rival(const struct sl_engine *e, const struct sl_group *group,
                                           uint64_t rival_id)
{
    const struct sl_copies *copies = group->copies;
    const uint32_t rival = sl_group_candidate_index(group, rival_id);
    if (copies == NULL || rival == SL_LEASE_NO_CANDIDATE || copies->reports[rival].table_id == 0)
        return SL_PRECEDENCE_EQUAL;
    const struct sl_copy_report *report = &copies->reports[rival];
    if (is_pending(report)) {
        const bool is_overdue =
            copies->rivalry_ns != 0 && e->now_ns - copies->rivalry_ns >= STALL_NS;
        return is_overdue ? SL_PRECEDENCE_EQUAL : SL_PRECEDENCE_OWN;
    }
    if (report->rank.offset == claimed_offset(copies))
        return SL_PRECEDENCE_EQUAL;
    return report->rank.offset > claimed_offset(copies) ? SL_PRECEDENCE_RIVAL : SL_PRECEDENCE_OWN;
}

bool sl_copies_delay_leave(const struct sl_engine *e)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->copies != NULL && sl_table_has_undelivered_changes(e, group->copies->table))
            return true;
    }
    return false;
}
