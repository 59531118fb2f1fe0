/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ties a group's table (../tables/README.md) to its lease. Each GRANT reports the positions of
 * its sender's copies, and a candidate catches up with them before it serves. That only saves a
 * merge and a sweep: no entry depends on it, or on which of two owners continues.
 */
#include <errno.h>
#include <inttypes.h>

#include "lib/base/errorf.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/peers.h"
#include "lib/failover/tables/subscribers.h"
#include "lib/failover/tables/table.h"

/* A candidate serves without a copy that delivers nothing for this long, or for a lease. */
#define STUCK_NS            SL_SECOND_NS
/* Enough for 4 million keys at the default limit. A slower source costs more than it saves. */
#define FETCH_NS_MAX        (30 * SL_SECOND_NS)
/* How long two owners wait for each other's number of sets. */
#define RIVALRY_NS          (3 * SL_SECOND_NS)
/* A shared limit counts reports in both directions, and half of it is headroom. */
#define SHARED_LIMIT_FACTOR 4

/* ---- Setup ---- */

static bool has_table(const struct sl_config *config, const struct sl_group_config *group)
{
    bool is_candidate = false;
    for (uint32_t i = 0; i < group->candidate_count; i++)
        is_candidate |= strcmp(group->candidates[i].name, config->name) == 0;
    return is_candidate && group->table[0] != '\0';
}

/* A standby whose reports do not fit in the limit seems absent, and would stay behind. */
int sl_copies_check_bandwidth(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const struct sl_failover_config *failover = config->failover;
    uint64_t rate = 0;
    for (uint32_t i = 0; i < failover->group_count; i++) {
        if (has_table(config, &failover->groups[i]))
            rate += (failover->groups[i].candidate_count - 1) *
                    sl_peer_report_rate(sl_lease_duration_ns(config));
    }
    const bool is_shared = config->state_bandwidth_limit == 0;
    const uint32_t limit = is_shared ? config->bandwidth_limit : config->state_bandwidth_limit;
    if (rate * (is_shared ? SHARED_LIMIT_FACTOR : 1) <= limit)
        return 0;
    return sl_errorf(EINVAL, errbuf, errbuf_size,
                     "state_bandwidth_limit is %s%" PRIu32
                     ", too low for the status reports of this node's tables: "
                     "set state_bandwidth_limit to at least %" PRIu64 " on every node",
                     is_shared ? "shared with a bandwidth_limit of " : "", limit,
                     SL_MAX(rate, SL_STATE_BANDWIDTH_LIMIT_MIN));
}

bool sl_copies_create(struct sl_engine *e, struct sl_arena *arena)
{
    const struct sl_failover_config *config = e->config.failover;
    const struct sl_group_config *groups[SL_TABLES_MAX];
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

void sl_copies_renew_runs(struct sl_engine *e)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->copies != NULL)
            sl_table_renew_run(e, group->copies->table);
    }
}

/* ---- Reports ---- */

/*
 * Return the number of sets that the rival lacks. Two owners keep writing, so each uses the number
 * that it had when it first saw the other.
 */
static uint64_t count_unshared_sets(const struct sl_copies *copies, uint32_t rival)
{
    return copies->rivalry_ns != 0 ? copies->frozen_sets[rival]
                                   : sl_table_unshared_sets(copies->table, rival);
}

void sl_copies_write_reports(const struct sl_lease *lease, uint64_t requester_id,
                             struct sl_grant *grant)
{
    SL_FOR_EACH_GROUP (group, lease) {
        const uint32_t requester = sl_group_candidate_index(group, requester_id);
        if (group->copies == NULL || requester == SL_LEASE_NO_CANDIDATE)
            continue;
        const struct sl_table *table = group->copies->table;
        struct sl_copy_report *report = &grant->copies[grant->copy_count++];
        *report = (struct sl_copy_report){table->contents.id, sl_table_position(table),
                                          count_unshared_sets(group->copies, requester)};
        if (sl_table_is_closing(table))
            report->position.version = SL_POSITION_PENDING;
    }
}

static struct sl_copy_report find_report(const struct sl_grant *grant, uint64_t table_id)
{
    if (grant->flags & SL_GRANT_COPIES_WITHHELD)
        return (struct sl_copy_report){table_id, .position.version = SL_POSITION_PENDING};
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

void sl_copies_expire_report(struct sl_group *group, uint32_t candidate)
{
    if (group->copies != NULL)
        group->copies->reports[candidate].position.version = SL_POSITION_PENDING;
}

/* ---- Catching up before serving ---- */

static bool is_pending(const struct sl_copy_report *report)
{
    return report->position.version == SL_POSITION_PENDING;
}

static bool has_usable_report(const struct sl_engine *e, const struct sl_group *group, uint32_t i)
{
    return sl_contender_has_replied(e->lease, group->contenders[i]) &&
           !is_pending(&group->copies->reports[i]) &&
           !sl_engine_id_is_cert_expired(e, group->candidates[i]);
}

/*
 * Return true if the attempt must wait for a candidate's report. It waits neither for a silent one
 * nor for the previous owner, which would delay every failover.
 */
static bool awaits_report(const struct sl_lease *lease, const struct sl_group *group, uint32_t i)
{
    const struct sl_contender *contender = group->contenders[i];
    if (i == group->self || (sl_contender_has_replied_to_attempt(contender, group) &&
                             !is_pending(&group->copies->reports[i])))
        return false;
    return contender->standings[sl_lease_group_index(lease, group)].role < SL_ROLE_SERVES &&
           !sl_contender_is_silent_for(lease, contender, lease->duration_ns / 4);
}

static bool is_closing(const struct sl_copies *copies, uint32_t i)
{
    return is_pending(&copies->reports[i]) &&
           copies->table->peers[i].report.flags & SL_REPORT_OWNER;
}

static enum sl_copy_wait find_wait(struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_copies *copies = group->copies;
    enum sl_copy_wait wait = SL_COPY_WAIT_NONE;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (sl_contender_has_departed(e, group->contenders[i]))
            continue;
        if (has_usable_report(e, group, i) &&
            sl_table_can_catch_up(e, copies->table, i, copies->reports[i].position))
            return SL_COPY_WAIT_FETCH;
        if (awaits_report(e->lease, group, i))
            wait = SL_MAX(wait,
                          is_closing(copies, i) ? SL_COPY_WAIT_SUBSCRIBERS : SL_COPY_WAIT_REPORT);
    }
    return wait;
}

static bool has_given_up(const struct sl_engine *e, const struct sl_copies *copies)
{
    const uint64_t progress_ns = SL_MAX(copies->waiting_ns, sl_table_progress_ns(copies->table));
    return e->now_ns - progress_ns >= SL_MAX(STUCK_NS, e->lease->duration_ns) ||
           copies->fetch_time_ns >= FETCH_NS_MAX;
}

/* A lost report interrupts the wait, so the parts add up until there is an owner. */
static void count_fetch_time(const struct sl_engine *e, struct sl_copies *copies, bool is_fetching)
{
    if (copies->fetching_ns != 0)
        copies->fetch_time_ns += e->now_ns - copies->fetching_ns;
    copies->fetching_ns = is_fetching ? e->now_ns : 0;
}

/* ---- The state of this node's copy ---- */

static enum sl_copy_state published_state(const struct sl_group *group, uint32_t candidate)
{
    return (enum sl_copy_state)group->copies->table->status.copies[candidate].state;
}

bool sl_copies_lacks_table(const struct sl_group *group, uint32_t candidate)
{
    return group->contenders[candidate]->ask_sent_ns != 0 &&
           group->copies->reports[candidate].table_id == 0;
}

/* Return true if this node has what the owner has or, without one, knows of nothing to fetch. */
static bool is_own_copy_current(const struct sl_group *group)
{
    const enum sl_copy_state state = published_state(group, group->self);
    const uint32_t owner = (uint32_t)group->report.owner;
    if (group->state == SL_GROUP_OWNER)
        return true;
    if (owner != SL_LEASE_NO_CANDIDATE && owner != group->self &&
        !sl_copies_lacks_table(group, owner))
        return state == SL_COPY_VERIFIED && sl_table_follows(group->copies->table, owner);
    return state == SL_COPY_VERIFIED || state == SL_COPY_UNKNOWN;
}

/*
 * Return true if this node's copy is good enough to serve. An unknown state is good enough only if
 * every candidate that could have more lacks the table.
 */
static bool is_ready(const struct sl_engine *e, const struct sl_group *group)
{
    if (!is_own_copy_current(group) || published_state(group, group->self) != SL_COPY_UNKNOWN)
        return is_own_copy_current(group);
    if (group->report.owner_id != 0)
        return group->report.owner != SL_LEASE_NO_CANDIDATE;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (i != group->self && !has_usable_report(e, group, i))
            return false;
    }
    return true;
}

static void track_rivalry(const struct sl_engine *e, struct sl_copies *copies, bool has_rival)
{
    for (uint32_t i = 0; i < copies->table->candidate_count; i++)
        copies->frozen_sets[i] = count_unshared_sets(copies, i);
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
    track_rivalry(e, copies, is_owner && owner_id != 0);
    __atomic_store_n(&copies->is_ready, is_ready(e, group), __ATOMIC_RELAXED);

    if (is_owner || owner_id != 0) {
        copies->waiting_ns = copies->fetching_ns = copies->fetch_time_ns = 0;
        return SL_COPY_WAIT_NONE;
    }
    const enum sl_copy_wait wait = find_wait(e, group);
    count_fetch_time(e, copies, wait == SL_COPY_WAIT_FETCH);
    if (wait == SL_COPY_WAIT_NONE || copies->waiting_ns == 0)
        copies->waiting_ns = wait != SL_COPY_WAIT_NONE ? e->now_ns : 0;
    return wait != SL_COPY_WAIT_NONE && !has_given_up(e, copies) ? wait : SL_COPY_WAIT_NONE;
}

/* ---- Terms and handovers ---- */

void sl_copies_begin_term(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies == NULL)
        return;
    sl_table_open(e, group->copies->table, group->last_term,
                  sl_handover_is_expected(e->lease, group));
    __atomic_store_n(&group->copies->is_ready, true, __ATOMIC_RELAXED);
}

void sl_copies_end_term(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies == NULL)
        return;
    sl_table_end_term(e, group->copies->table);
    group->copies->rivalry_ns = 0;
}

void sl_copies_close(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies != NULL)
        sl_table_close(e, group->copies->table);
}

bool sl_copies_is_current(const struct sl_group *group, uint32_t candidate)
{
    if (group->copies == NULL)
        return true;
    if (candidate == group->self)
        return is_own_copy_current(group) || group->copies->table->is_best_whole;
    return group->state != SL_GROUP_OWNER || sl_copies_lacks_table(group, candidate) ||
           published_state(group, candidate) == SL_COPY_VERIFIED;
}

bool sl_copies_is_unread(const struct sl_group *group, uint32_t candidate)
{
    return group->copies != NULL &&
           sl_subscribers_readiness_of(group->copies->table, candidate) == SL_READINESS_UNREAD;
}

bool sl_copies_is_usable(const struct sl_group *group, uint32_t candidate)
{
    return sl_copies_is_current(group, candidate) && !sl_copies_is_unread(group, candidate);
}

bool sl_copies_has_only_copy(const struct sl_engine *e, const struct sl_group *group)
{
    return group->copies != NULL && sl_table_has_only_copy(e, group->copies->table);
}

bool sl_copies_is_lost(const struct sl_group *group, uint32_t candidate)
{
    return group->fitness <= SL_FITNESS_NO_COPY && !sl_copies_is_usable(group, candidate) &&
           published_state(group, candidate) != SL_COPY_BEHIND;
}

/*
 * Prefer the owner with more sets. Deletions do not count, because an owner without clients still
 * times its sessions out.
 */
enum sl_precedence sl_copies_compare_rival(const struct sl_engine *e, const struct sl_group *group,
                                           uint64_t rival_id)
{
    const struct sl_copies *copies = group->copies;
    const uint32_t rival = sl_group_candidate_index(group, rival_id);
    if (copies == NULL || rival == SL_LEASE_NO_CANDIDATE || sl_copies_lacks_table(group, rival))
        return SL_PRECEDENCE_EQUAL;
    const struct sl_copy_report *report = &copies->reports[rival];
    if (is_pending(report)) {
        const bool is_overdue =
            copies->rivalry_ns != 0 && e->now_ns - copies->rivalry_ns >= RIVALRY_NS;
        return is_overdue ? SL_PRECEDENCE_EQUAL : SL_PRECEDENCE_OWN;
    }
    const uint64_t own_sets = count_unshared_sets(copies, rival);
    if (report->sets == own_sets)
        return SL_PRECEDENCE_EQUAL;
    return report->sets > own_sets ? SL_PRECEDENCE_RIVAL : SL_PRECEDENCE_OWN;
}
