/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ties a group's table (../tables/README.md) to its lease. Each GRANT reports the positions of
 * its sender's copies, and a candidate catches up with them before it serves. That only saves a
 * merge and a sweep: no entry depends on it, or on which of two owners continues.
 */
#include <errno.h>
#include <inttypes.h>

#include "lib/base/errorf.h"
#include "lib/base/words.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/peers.h"
#include "lib/failover/tables/slots.h"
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
/* The number of sets in a report from a candidate that has not validated this node's address. */
#define WITHHELD            UINT64_MAX

/* ---- Setup ---- */

static bool is_listed_for_table(const struct sl_config *config, const struct sl_group_config *group)
{
    return !sl_group_is_vacant(group) && group->table[0] != '\0' &&
           sl_group_config_find(group, config->name) != SL_LEASE_NO_CANDIDATE;
}

/* A standby whose reports do not fit in the limit seems absent, and would stay behind. */
static int check_bandwidth(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const struct sl_failover_config *failover = config->failover;
    uint64_t rate = 0;
    for (uint32_t i = 0; i < failover->group_count; i++) {
        if (is_listed_for_table(config, &failover->groups[i]))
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

int sl_copies_check_config(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    static_assert(SL_HEADER_BYTES + SL_GRANT_BYTES_MAX + SL_FRAME_RESERVE_BYTES <= SL_FRAME_BYTES);
    uint32_t count = 0;
    for (uint32_t i = 0; i < config->failover->group_count; i++) {
        const struct sl_group_config *group = &config->failover->groups[i];
        if (sl_group_is_vacant(group) || group->table[0] == '\0')
            continue;
        if (config->max_kv_keys == 0)
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "group '%s' has a table, but max_kv_keys is 0: set it to at least 1",
                             group->name);
        if (config->frame_bytes < SL_FRAME_BYTES)
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "group '%s' has a table, but max_udp_payload is %u: set it to at "
                             "least %d, which needs an MTU of 1280",
                             group->name, config->frame_bytes, SL_FRAME_BYTES);
        count += is_listed_for_table(config, group);
    }
    if (count > SL_TABLES_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "this node is a candidate of %u groups that have a table; expected at "
                         "most %d",
                         count, SL_TABLES_MAX);
    return check_bandwidth(config, errbuf, errbuf_size);
}

static bool alloc_initial_table(struct sl_arena *arena, const struct sl_group_config *group,
                                struct sl_table_memory *memory)
{
    bool fits = true;
    sl_table_request_memory(NULL, group, memory);
    for (struct sl_block_request *request = memory->requests;
         request < memory->requests + SL_BLOCK_KINDS; request++) {
        request->block = sl_arena_alloc(arena, 1, request->bytes);
        fits &= request->block != NULL;
        if (request->block != NULL)
            *request->block = (struct sl_table_block){.bytes = request->bytes, .is_in_arena = true};
    }
    return fits;
}

bool sl_copies_create(struct sl_engine *e, struct sl_arena *arena)
{
    const struct sl_failover_config *config = e->config.failover;
    struct sl_table_memory dry, *memory = sl_arena_alloc(arena, config->group_count, sizeof(dry));
    bool fits = sl_table_slots_create(e, arena);
    for (uint32_t i = 0; i < config->group_count; i++) {
        const struct sl_group_config *group = &config->groups[i];
        if (is_listed_for_table(&e->config, group) &&
            !(group->retiring >> sl_group_config_find(group, e->config.name) & 1))
            fits &= alloc_initial_table(arena, group, memory != NULL ? &memory[i] : &dry);
    }
    if (fits)
        e->lease->initial_memory = memory;
    return fits;
}

static void schedule_update(struct sl_engine *e)
{
    sl_timer_set(&e->timers, &e->lease->timer, e->now_ns);
}

/* A node that has just started cannot know whether a table is new. */
void sl_copies_configure(struct sl_engine *e, struct sl_group *group, bool is_new,
                         struct sl_table_memory *memory)
{
    struct sl_lease *lease = e->lease;
    const struct sl_table_group described = {group->config, group->candidates, group->self,
                                             &group->report, lease->duration_ns};
    e->tables->copy_changed = schedule_update;
    if (group->copies != NULL) {
        sl_table_reconfigure(e, group->copies->table, &described, memory);
        return;
    }
    const struct sl_copies fresh = {.table = sl_table_attach(e, &described, memory),
                                    .is_new = is_new && group->config->retiring == 0 &&
                                              lease->now_ns > lease->started_ns};
    struct sl_copies *copies = &lease->copies[fresh.table - e->tables->all];
    sl_words_store(copies, &fresh, sizeof(fresh));
    __atomic_store_n(&group->copies, copies, __ATOMIC_RELEASE);
}

void sl_copies_detach(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies == NULL)
        return;
    struct sl_table *table = group->copies->table;
    __atomic_store_n(&group->copies, NULL, __ATOMIC_RELEASE);
    sl_table_detach(e, table);
}

bool sl_copies_has_keys(const struct sl_group *group)
{
    return group->copies != NULL && group->copies->table->contents->key_count > 0;
}

static bool has_whole_copy(const struct sl_group *group)
{
    return sl_copies_has_keys(group) && !sl_history_is_partial(&group->copies->table->history);
}

static const struct sl_copies *load_copies(const struct sl_engine *e, uint32_t group)
{
    const bool exists = e->lease != NULL && group < SL_GROUPS_MAX;
    return exists ? __atomic_load_n(&e->lease->groups[group].copies, __ATOMIC_ACQUIRE) : NULL;
}

const struct sl_table *sl_ownership_table(const struct sl_engine *e, uint32_t group)
{
    const struct sl_copies *copies = load_copies(e, group);
    return copies != NULL ? &e->tables->all[copies - e->lease->copies] : NULL;
}

bool sl_ownership_has_copy(const struct sl_engine *e, uint32_t group)
{
    const struct sl_copies *copies = load_copies(e, group);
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

static struct sl_copy_report describe_copy(const struct sl_engine *e, const struct sl_group *group,
                                           uint64_t requester_id)
{
    const struct sl_table *table = group->copies->table;
    const uint32_t requester = sl_group_candidate_index(group, requester_id);
    if (requester == SL_LEASE_NO_CANDIDATE) {
        const bool is_preferable = has_whole_copy(group) && group->is_electable &&
                                   sl_group_find_blocker(e, group) == SL_LEASE_ELIGIBLE;
        return (struct sl_copy_report){.relation = is_preferable ? SL_RELATION_UNLISTED_WHOLE
                                                                 : SL_RELATION_UNLISTED};
    }
    struct sl_copy_report report = {0, SL_RELATION_SHARED, sl_table_position(table),
                                    count_unshared_sets(group->copies, requester)};
    if (sl_table_is_closing(table))
        report.position.version = SL_POSITION_PENDING;
    return report;
}

void sl_copies_write_reports(const struct sl_engine *e, const struct sl_requester *requester,
                             struct sl_grant *grant)
{
    const struct sl_vote *votes = e->lease->vote_table.all;
    SL_FOR_EACH_GROUP (group, e->lease) {
        const struct sl_group_id *id = &group->ids.all[group->ids.count - 1];
        uint32_t i = 0;
        while (group->copies != NULL && i < requester->active_count &&
               !sl_group_ids_equal(&votes[requester->vote_indexes[i]].group_id, id))
            i++;
        if (group->copies == NULL || i == requester->active_count)
            continue;
        grant->copies[grant->copy_count] = describe_copy(e, group, requester->id);
        grant->copies[grant->copy_count++].index = (uint8_t)i;
    }
}

static struct sl_copy_report find_report(const struct sl_grant *grant, uint32_t group)
{
    if (grant->flags & SL_GRANT_COPIES_WITHHELD)
        return (struct sl_copy_report){0, SL_RELATION_SHARED, {SL_POSITION_PENDING, 0}, WITHHELD};
    for (uint32_t i = 0; i < grant->copy_count; i++) {
        if (grant->copies[i].index == group)
            return grant->copies[i];
    }
    return (struct sl_copy_report){.relation = SL_RELATION_NO_TABLE};
}

void sl_copies_handle_grant(struct sl_lease *lease, uint64_t id, const struct sl_grant *grant)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->copies == NULL)
            continue;
        const uint32_t i = sl_group_candidate_index(group, id);
        if (i != SL_LEASE_NO_CANDIDATE)
            group->copies->reports[i] = find_report(grant, sl_lease_group_index(lease, group));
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
 * nor for the previous owner, which would delay every failover. With a whole copy, it waits only
 * briefly for one that withholds its report, which can last until a probe has timed out.
 */
static bool awaits_report(const struct sl_lease *lease, const struct sl_group *group, uint32_t i)
{
    if (group->copies->reports[i].sets == WITHHELD && has_whole_copy(group) &&
        group->state == SL_GROUP_ACQUIRING &&
        lease->now_ns - group->wanted_ns >= lease->duration_ns / 8)
        return false;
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
    for (uint32_t i = 0; i < group->config->candidate_count && !group->is_resuming; i++) {
        if (sl_contender_has_departed(e, group->contenders[i]) ||
            (sl_contender_has_left(e, group->contenders[i]) &&
             copies->reports[i].relation != SL_RELATION_SHARED))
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

/*
 * Return true if a candidate should take over instead, because it has the table but does not list
 * this node yet. Nobody defers to an empty or partial copy, so no two nodes wait for each other.
 */
static bool must_defer(const struct sl_lease *lease, const struct sl_group *group)
{
    bool has_better = false;
    for (uint32_t i = 0; i < group->config->candidate_count; i++)
        has_better |= group->copies->reports[i].relation == SL_RELATION_UNLISTED_WHOLE &&
                      sl_contender_has_replied(lease, group->contenders[i]);
    return has_better && !has_whole_copy(group);
}

/* Return true if a report or the votes show that another node may have written the table. */
static bool may_be_in_use(const struct sl_group *group)
{
    bool is_used = group->report.owner_id != 0 && group->report.owner == SL_LEASE_NO_CANDIDATE;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        const struct sl_copy_report *report = &group->copies->reports[i];
        is_used |= report->relation > SL_RELATION_SHARED ||
                   (report->position.version != 0 && !is_pending(report));
    }
    return is_used;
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
           group->contenders[candidate]->ask_sent_ns >= group->listed_ns &&
           group->copies->reports[candidate].relation == SL_RELATION_NO_TABLE;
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
    copies->is_new = copies->is_new && !may_be_in_use(group);
    __atomic_store_n(&copies->is_ready, is_ready(e, group), __ATOMIC_RELAXED);

    if (is_owner || owner_id != 0) {
        copies->waiting_ns = copies->fetching_ns = copies->fetch_time_ns = 0;
        return SL_COPY_WAIT_NONE;
    }
    const bool defers = must_defer(e->lease, group);
    const enum sl_copy_wait wait = defers ? SL_COPY_WAIT_FETCH : find_wait(e, group);
    count_fetch_time(e, copies, wait == SL_COPY_WAIT_FETCH);
    if (wait == SL_COPY_WAIT_NONE || copies->waiting_ns == 0 || defers)
        copies->waiting_ns = wait != SL_COPY_WAIT_NONE ? e->now_ns : 0;
    return wait != SL_COPY_WAIT_NONE && !has_given_up(e, copies) ? wait : SL_COPY_WAIT_NONE;
}

/* ---- Terms and handovers ---- */

static enum sl_takeover classify_takeover(const struct sl_lease *lease,
                                          const struct sl_group *group)
{
    bool is_first = group->copies->is_new;
    for (uint32_t i = 0; i < group->config->candidate_count; i++)
        is_first &= i == group->self || group->contenders[i]->ask_sent_ns >= group->listed_ns;
    if (is_first)
        return SL_TAKEOVER_FIRST;
    return sl_handover_is_expected(lease, group) ? SL_TAKEOVER_PLANNED : SL_TAKEOVER_UNPLANNED;
}

void sl_copies_begin_term(struct sl_engine *e, struct sl_group *group)
{
    if (group->copies == NULL)
        return;
    sl_table_open(e, group->copies->table, group->last_term, classify_takeover(e->lease, group));
    group->copies->is_new = false;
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
    if (report->relation > SL_RELATION_SHARED) /* it does not ask this node, so it cannot yield */
        return SL_PRECEDENCE_RIVAL;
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
