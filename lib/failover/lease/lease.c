/* SPDX-License-Identifier: BSD-3-Clause */
/* The lease module: status reports, group state transitions, the update loop, and host commands. */
#include <errno.h>

#include "lib/base/errorf.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/gossip/detect/probe.h"
#include "lib/gossip/detect/suspicion.h"

enum { UPDATE_TIMER, LISTING_TIMER, TIMER_COUNT };

/* ---- Reports, readable from any thread ---- */

static void store_relaxed(uint64_t *field, uint64_t value)
{
    __atomic_store_n(field, value, __ATOMIC_RELAXED);
}

/* Copy a report, all of whose fields have 64 bits. */
static void load_report(void *out, const void *report, size_t bytes)
{
    for (size_t i = 0; i < bytes / sizeof(uint64_t); i++)
        ((uint64_t *)out)[i] = __atomic_load_n((const uint64_t *)report + i, __ATOMIC_RELAXED);
}

static void report_event(struct sl_engine *e, const struct sl_group *group, enum sl_event_type type,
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
    store_relaxed(&r->owner, owner);
    store_relaxed(&r->since_ns, e->lease->now_ns);
    store_relaxed(&r->changes, r->changes + 1);
    if (owner_id != 0)
        group->last_owner_id = owner_id;
    if (owner_id != 0 && owner_id != e->self_id)
        report_event(e, group, SL_EVENT_GROUP_MOVED, owner_id, SL_GROUP_REASON_STANDBY);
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
    const uint32_t to = __atomic_load_n(&group->move.to, __ATOMIC_ACQUIRE);
    load_report(out, &group->report, sizeof(*out));
    if (to == SL_LEASE_NO_CANDIDATE || to == group->self ||
        (out->owner != to && out->owner_id != group->candidates[to]))
        return;
    out->owner = SL_LEASE_NO_CANDIDATE;
    out->owner_id = out->term = out->votes = out->until_ns = 0;
}

uint32_t sl_ownership_list(const struct sl_engine *e, struct sl_group_report out[SL_GROUPS_MAX])
{
    const uint32_t count = e->lease == NULL ? 0 : e->lease->config->group_count;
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
        load_report(&out[i], &e->lease->reports[i], sizeof(*out));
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
    const bool exists = e->lease != NULL && group < e->lease->config->group_count;
    return exists ? __atomic_load_n(&e->lease->groups[group].term, __ATOMIC_ACQUIRE) : 0;
}

const uint64_t *sl_ownership_deadline(const struct sl_engine *e, uint32_t group)
{
    SL_ASSERT(e->lease != NULL && group < e->lease->config->group_count);
    return &e->lease->groups[group].until_ns;
}

/* ---- Group state ---- */

static void init_group(struct sl_engine *e, struct sl_group *group,
                       const struct sl_group_config *config)
{
    group->config = config;
    group->id = sl_group_id_from_config(&e->cluster, config);
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        const char *name = config->candidates[i].name;
        group->candidates[i] = sl_member_id(&e->cluster, name, strlen(name));
    }
    group->self = sl_group_candidate_index(group, e->self_id);
    sl_contenders_add(e->lease, group);
    group->blockers = config->blockers;
    group->move.to = SL_LEASE_NO_CANDIDATE;
    group->report = (struct sl_group_report){
        .reason = group->self == SL_LEASE_NO_CANDIDATE ? SL_GROUP_REASON_NO_CANDIDATE
                                                       : SL_GROUP_REASON_WAITING,
        .owner = SL_LEASE_NO_CANDIDATE,
        .since_ns = e->lease->now_ns,
    };
}

uint32_t sl_group_candidate_index(const struct sl_group *group, uint64_t id)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (group->candidates[i] == id)
            return i;
    }
    return SL_LEASE_NO_CANDIDATE;
}

bool sl_group_candidate_outranks(const struct sl_group *group, uint32_t candidate, uint32_t than)
{
    const struct sl_group_candidate *a = &group->config->candidates[candidate];
    const struct sl_group_candidate *b = &group->config->candidates[than];
    return a->priority != b->priority ? a->priority > b->priority : strcmp(a->name, b->name) < 0;
}

enum sl_fitness sl_group_fitness(const struct sl_lease *lease, const struct sl_group *group,
                                 uint32_t i)
{
    if (i == group->self)
        return group->fitness;
    const struct sl_standing last = group->contenders[i]->standings[group - lease->groups];
    /* A candidate that was ineligible may have recovered since, but is then held down. */
    return last.role == SL_ROLE_NONE ? SL_FITNESS_HELD_DOWN : last.fitness;
}

bool sl_group_prefers(const struct sl_lease *lease, const struct sl_group *group, uint32_t a,
                      uint32_t b)
{
    const enum sl_fitness of_a = sl_group_fitness(lease, group, a);
    const enum sl_fitness of_b = sl_group_fitness(lease, group, b);
    return of_a != of_b ? of_a < of_b : sl_group_candidate_outranks(group, a, b);
}

bool sl_lease_has_member_failed(const struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    if (slot == SL_SLOT_NONE || !sl_word_is_live(word))
        return true;
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    return suspicion != NULL && e->config.stalled_process_timeout_ns != 0 &&
           e->now_ns >= suspicion->started_ns + e->config.suspicion_min_ns;
}

/*
 * The membership view is used only to stagger the candidates' attempts, so mutual exclusion does
 * not depend on it. If the view is outdated, two candidates try at once or one waits too long.
 */
void sl_group_schedule_attempt(struct sl_engine *e, struct sl_group *group)
{
    const struct sl_lease *lease = e->lease;
    uint32_t rank = 0;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        rank += sl_group_prefers(lease, group, i, group->self) &&
                group->candidates[i] != group->last_owner_id &&
                sl_lease_is_member_up(e, group->candidates[i]) &&
                !sl_lease_has_member_failed(e, group->candidates[i]);
    }
    sl_group_enter(group, SL_GROUP_SCHEDULED,
                   SL_MAX(lease->now_ns, group->due_ns) + rank * lease->step_ns);
}

uint32_t sl_group_find_blocker(const struct sl_engine *e, const struct sl_group *group)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return SL_GROUP_REASON_LEAVING;
    if (e->is_revoked)
        return SL_GROUP_REASON_REVOKED;
    if (sl_engine_slot_is_cert_expired(e, e->self_slot))
        return SL_GROUP_REASON_CERT_EXPIRED;
    if (e->join_state == SL_JOIN_NAME_IN_USE)
        return SL_GROUP_REASON_NAME_CONFLICT;
    /*
     * Ignore UNHEALTHY, which outlasts the failure of a flapping check. The host sets a blocker
     * instead.
     */
    if (e->services[e->self_slot] == SL_SERVICE_DRAINING ||
        e->services[e->self_slot] == SL_SERVICE_MAINTENANCE ||
        e->lease->drain.phase == SL_DRAIN_RELEASED)
        return SL_GROUP_REASON_NOT_SERVING;
    if ((group->blockers & ~SL_LEASE_IMPAIRMENTS) != 0)
        return (uint32_t)__builtin_ctz(group->blockers & ~SL_LEASE_IMPAIRMENTS);
    if (sl_tracking_is_deaf(e->lease, group))
        return SL_GROUP_BLOCKER_NO_GATEWAY;
    return SL_LEASE_ELIGIBLE;
}

void sl_group_start_acquire(struct sl_lease *lease, struct sl_group *group)
{
    if (!sl_group_is_wanted(group))
        group->first_number = lease->number + 1;
    lease->must_send_ask = true;
    group->wanted_number = lease->number;
    group->wanted_ns = lease->now_ns;
    group->was_elected = false;
    sl_group_enter(group, SL_GROUP_ACQUIRING, lease->now_ns + SL_LEASE_SENDS * lease->step_ns);
}

static void set_deadline(struct sl_lease *lease, struct sl_group *group, uint64_t until_ns)
{
    __atomic_store_n(&group->until_ns, until_ns, __ATOMIC_RELEASE);
    if (lease->config->set_deadline != NULL)
        lease->config->set_deadline(lease->config->context, sl_lease_group_index(lease, group),
                                    until_ns);
}

static void set_term(struct sl_engine *e, struct sl_group *group, uint64_t term)
{
    __atomic_store_n(&group->term, term, __ATOMIC_RELEASE);
    sl_listings_mark_own(e, group);
}

void sl_group_extend_fence(struct sl_lease *lease, struct sl_group *group, uint64_t until_ns,
                           enum sl_group_reason reason)
{
    if (until_ns > group->until_ns)
        set_deadline(lease, group, until_ns);
    sl_lease_publish_owner_reason(group, reason);
    group->was_elected |= reason == SL_GROUP_REASON_MAJORITY;
}

void sl_group_open_fence(struct sl_engine *e, struct sl_group *group, uint64_t term,
                         uint64_t until_ns, enum sl_group_reason reason)
{
    /*
     * Open the table, set the term, and then publish the deadline, so that a thread that sees one
     * of them also sees the earlier ones.
     */
    group->last_term = term;
    sl_copies_begin_term(e, group);
    set_term(e, group, term);
    sl_lease_publish_owner(e, group, e->self_id, 0, until_ns);
    sl_group_extend_fence(e->lease, group, until_ns, reason);
    sl_group_enter(group, SL_GROUP_OWNER, 0);
    sl_address_probe_reset(group);
    SL_STAT(e, group_acquisitions);
    SL_STAT(e, group_leases_held);
    report_event(e, group, SL_EVENT_GROUP_ACQUIRED, e->self_id, reason);
}

void sl_group_announce(struct sl_engine *e, struct sl_group *group)
{
    group->probe.rival_claims = 0;
    set_deadline(e->lease, group, group->until_ns);
}

void sl_group_reemit_acquired(struct sl_engine *e, struct sl_group *group)
{
    if (group->state != SL_GROUP_OWNER)
        return;
    sl_group_announce(e, group);
    report_event(e, group, SL_EVENT_GROUP_ACQUIRED, e->self_id, (uint32_t)group->report.reason);
}

static bool is_planned_release(const struct sl_lease *lease, const struct sl_group *group,
                               enum sl_group_reason reason)
{
    return lease->now_ns < group->successor_ns || reason == SL_GROUP_REASON_NOT_SERVING ||
           reason == SL_GROUP_REASON_LEAVING;
}

void sl_group_close_fence(struct sl_engine *e, struct sl_group *group, enum sl_group_reason reason)
{
    if (group->state != SL_GROUP_OWNER)
        return;
    set_deadline(e->lease, group, 0);
    set_term(e, group, 0);
    sl_copies_end_term(e, group, is_planned_release(e->lease, group, reason));
    group->successor_ns = 0;
    sl_address_probe_reset(group);
    __atomic_store_n(&e->stats.group_leases_held, e->stats.group_leases_held - 1, __ATOMIC_RELAXED);
    sl_counter_add(&e->stats.group_leases_expired, reason == SL_GROUP_REASON_EXPIRED);
    sl_lease_publish_owner_reason(group, SL_GROUP_REASON_REQUESTING);
    sl_lease_publish_owner(e, group, 0, 0, 0);
    report_event(e, group, SL_EVENT_GROUP_RELEASED, e->self_id, reason);
}

void sl_group_release(struct sl_engine *e, struct sl_group *group, enum sl_group_reason reason)
{
    struct sl_lease *lease = e->lease;
    sl_group_close_fence(e, group, reason);
    sl_group_enter(group, SL_GROUP_STANDBY, 0);
    for (uint32_t i = 0; i < lease->voter_count; i++)
        lease->voters[i].valid_ns[sl_lease_group_index(lease, group)] = 0;
    lease->must_send_ask = true;
    lease->repeats = SL_LEASE_SENDS;
}

/* ---- Update loop and commands ---- */

void sl_lease_read_clock(struct sl_lease *lease)
{
    lease->now_ns = lease->config->read_clock(lease->config->context);
}

/*
 * Choose a new instance ID, so that votes granted to this node's previous run do not count. As a
 * voter, grant no votes until those that the previous run may have granted have expired. Wait as
 * long before serving without a majority, because the voters' addresses may not be known yet.
 */
static void start_instance(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    sl_random_reseed(&e->random, lease->now_ns ^ e->wall_us);
    lease->instance_id = sl_random_next(&e->random);
    lease->started_ns = lease->now_ns;
    lease->vote_table.ready_ns = lease->now_ns + SL_LEASE_WAIT_NS;
    SL_FOR_EACH_GROUP (group, lease)
        group->listen_ns = lease->vote_table.ready_ns;
    lease->must_send_ask = true;
}

static void start_module(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    if (lease == NULL)
        return;
    sl_module_timer_init(&lease->timer, SL_MODULE_lease, UPDATE_TIMER);
    sl_module_timer_init(&lease->listing_timer, SL_MODULE_lease, LISTING_TIMER);
    const struct sl_failover_config *config = lease->config = e->config.failover;
    SL_ASSERT(config->read_clock != NULL && config->group_count <= SL_GROUPS_MAX);
    sl_lease_read_clock(lease);
    lease->duration_ns = sl_lease_duration_ns(&e->config);
    start_instance(e);
    sl_voters_set(e, &config->voters);
    for (uint32_t i = 0; i < config->group_count; i++) {
        init_group(e, &lease->groups[i], &config->groups[i]);
        lease->is_candidate |= lease->groups[i].self != SL_LEASE_NO_CANDIDATE;
    }
    sl_voter_start(lease);
    sl_copies_start(e);
    e->stats.group_configured = config->group_count;
    sl_timer_set(&e->timers, &lease->timer, e->now_ns);
}

/*
 * Report the owner of a group for which this node is not a candidate. Use the voters' replies if
 * they show a majority, or else this node's own vote. A node that has neither uses the owner tag.
 */
static void observe_group(struct sl_engine *e, struct sl_group *group, struct sl_lease_due *due)
{
    const struct sl_lease *lease = e->lease;
    const struct sl_requester *holder =
        sl_voter_find_vote_holder(lease, sl_lease_group_index(lease, group), NULL);
    const struct sl_votes votes = sl_voters_tally(e, sl_lease_group_index(lease, group));
    if (votes.contender_votes >= sl_lease_majority(lease)) {
        sl_lease_publish_owner(e, group, votes.contender_id, votes.contender_votes,
                               votes.contender_ns);
    } else if (!lease->is_voter && !lease->is_candidate) {
        sl_lease_publish_owner(e, group, sl_listings_find_owner(e, group), 0, 0);
    } else if (holder != NULL) {
        sl_lease_publish_owner(e, group, holder->id, 1, holder->until_ns);
        due->update_ns = SL_MIN(due->update_ns, holder->until_ns);
    } else if (lease->quorum_lost_ns == 0 || sl_lease_is_isolated(lease) || !lease->is_candidate) {
        sl_lease_publish_owner(e, group, 0, 0, 0);
    }
}

/* Keep querying an owner that lacks an address, so that its report does not expire or go stale. */
static void publish_service(const struct sl_engine *e, struct sl_group *group,
                            struct sl_lease_due *due)
{
    const struct sl_lease *lease = e->lease;
    const bool is_served = sl_contenders_is_served(lease, group);
    __atomic_store_n(&group->is_served, is_served, __ATOMIC_RELAXED);
    store_relaxed(&group->outsider_id,
                  is_served ? 0
                            : sl_voters_tally(e, sl_lease_group_index(lease, group)).outsider_id);
    if (!is_served && group->report.owner_id != 0)
        due->ask_ns = SL_MIN(due->ask_ns, lease->renew_ns);
}

static struct sl_lease_due update_groups(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    struct sl_lease_due due = {SL_LEASE_NEVER, SL_LEASE_NEVER};
    sl_voters_update_reachability(e);
    sl_drain_advance(e, &due);
    SL_FOR_EACH_GROUP (group, lease) {
        sl_group_track_planes(e, group, &due);
        if (group->self == SL_LEASE_NO_CANDIDATE)
            observe_group(e, group, &due);
        else
            sl_candidate_update_group(e, group, &due);
        publish_service(e, group, &due);
    }
    if (lease->is_candidate)
        due.ask_ns = SL_MIN(due.ask_ns, sl_candidate_next_vote_request_ns(lease));
    return due;
}

void sl_lease_update(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    if (e->phase == SL_PHASE_LEFT)
        return;
    sl_lease_read_clock(lease);
    struct sl_lease_due due = update_groups(e);
    if (due.ask_ns <= lease->now_ns) {
        sl_candidate_send_vote_request(e);
        due = update_groups(e);
    }
    if (lease->handover_ns != 0 && lease->handover_ns <= lease->now_ns)
        sl_handover_send(e);
    sl_lease_publish_voters(lease);

    /* The timer is set with a relative delay, so the lease and engine clocks need not agree. */
    uint64_t next_ns = SL_MIN(due.ask_ns, due.update_ns);
    next_ns = lease->handover_ns != 0 ? SL_MIN(next_ns, lease->handover_ns) : next_ns;
    if (next_ns == SL_LEASE_NEVER)
        sl_timer_cancel(&e->timers, &lease->timer);
    else
        sl_timer_set(&e->timers, &lease->timer,
                     e->now_ns + (next_ns > lease->now_ns ? next_ns - lease->now_ns : 1));
}

bool sl_lease_begin_command(struct sl_engine *e, uint64_t now_ns)
{
    if (e->lease == NULL)
        return false;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    sl_lease_read_clock(e->lease);
    return true;
}

/*
 * Time that a switch port may need to forward after carrier returns. Until then, probes are lost.
 */
#define LINK_SETTLE_NS (1500 * SL_MILLISECOND_NS)

static void set_blocker(const struct sl_engine *e, struct sl_group *group, uint32_t reason,
                        bool is_set)
{
    const struct sl_lease *lease = e->lease;
    if ((group->blockers >> reason & 1) == is_set)
        return;
    if (reason == SL_GROUP_BLOCKER_NO_CARRIER && !is_set)
        group->listen_ns =
            SL_MAX(group->listen_ns, lease->now_ns + LINK_SETTLE_NS + lease->duration_ns);
    if (reason == SL_GROUP_BLOCKER_NO_GATEWAY && is_set)
        sl_tracking_record_loss(e, group);
    else if (reason == SL_GROUP_BLOCKER_NO_GATEWAY)
        group->probe.silent_since_ns = lease->now_ns;
    group->blockers ^= 1u << reason;
}

int sl_ownership_set_blocker(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                             uint32_t bytes)
{
    const struct sl_owner_blocker *blocker = arguments;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    const uint32_t count = e->lease->config->group_count;
    if (bytes != sizeof(*blocker) || blocker->reason < SL_GROUP_BLOCKER_NO_CARRIER ||
        blocker->reason > SL_GROUP_BLOCKER_APPLICATION ||
        (blocker->group >= count && blocker->group != SL_GROUP_ALL))
        return -EINVAL;
    for (uint32_t i = 0; i < count; i++) {
        if (blocker->group == i || blocker->group == SL_GROUP_ALL)
            set_blocker(e, &e->lease->groups[i], blocker->reason, blocker->is_present);
    }
    sl_lease_update(e);
    return 0;
}

int sl_ownership_reemit_acquired(struct sl_engine *e, uint64_t now_ns, const void *group,
                                 uint32_t bytes)
{
    const uint32_t *index = group;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    SL_ASSERT(bytes == sizeof(*index) && *index < e->lease->config->group_count);
    sl_group_reemit_acquired(e, &e->lease->groups[*index]);
    return 0;
}

int sl_ownership_report_snapshot(struct sl_engine *e, uint64_t now_ns, const void *none,
                                 uint32_t bytes)
{
    (void)none;
    (void)bytes;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *lease = e->lease;
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        if (sl_group_is_wanted(&lease->groups[i]))
            sl_group_release(e, &lease->groups[i], SL_GROUP_REASON_EXPIRED);
    }
    for (uint32_t i = 0; i < lease->voter_count; i++)
        lease->voters[i].ask_sent_ns = 0;
    start_instance(e);
    sl_copies_renew_runs(e);
    sl_lease_update(e);
    return 0;
}

/* ---- the module ---- */

/* Reject groups whose hashed IDs collide, because voters would reject this node's ASKs. */
static int check_hash_collisions(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const struct sl_cluster cluster = sl_cluster_from_name(config->cluster_name);
    const struct sl_group_config *groups = config->failover->groups;
    struct sl_group_id ids[SL_GROUPS_MAX];
    for (uint32_t i = 0; i < config->failover->group_count; i++) {
        ids[i] = sl_group_id_from_config(&cluster, &groups[i]);
        for (uint32_t k = 0; k < i; k++) {
            if (sl_group_ids_overlap(&ids[i], &ids[k]))
                return sl_errorf(EINVAL, errbuf, errbuf_size,
                                 "the names or IPv6 addresses of groups '%s' and '%s' have the "
                                 "same hash: change one of them",
                                 groups[k].name, groups[i].name);
        }
    }
    return 0;
}

static int check_config(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    if (config->failover == NULL)
        return 0;
    int rc = sl_ownership_check(config->failover, config->frame_bytes, errbuf, errbuf_size);
    for (uint32_t i = 0; rc == 0 && i < config->failover->group_count; i++) {
        const struct sl_group_config *group = &config->failover->groups[i];
        if (group->table[0] != '\0' && config->max_kv_keys == 0)
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "group '%s' has a table, but max_kv_keys is 0: set it to at least 1",
                             group->name);
        if (group->table[0] != '\0' && config->frame_bytes < SL_FRAME_BYTES)
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "group '%s' has a table, but max_udp_payload is %u: set it to at "
                             "least %d, which needs an MTU of 1280",
                             group->name, config->frame_bytes, SL_FRAME_BYTES);
    }
    if (rc == 0)
        rc = sl_copies_check_bandwidth(config, errbuf, errbuf_size);
    return rc != 0 ? rc : check_hash_collisions(config, errbuf, errbuf_size);
}

static uint32_t count_timers(const struct sl_config *config)
{
    return config->failover != NULL ? TIMER_COUNT + 1 : 0; /* one more is for the tables */
}

static bool create_module(struct sl_engine *e, struct sl_arena *arena,
                          const struct sl_items_shared *shared)
{
    (void)shared;
    if (e->config.failover == NULL)
        return true;
    e->lease = sl_arena_alloc(arena, 1, sizeof(*e->lease));
    return sl_copies_create(e, arena) && e->lease != NULL;
}

static void on_timer(struct sl_engine *e, uint32_t index)
{
    if (index == UPDATE_TIMER || sl_listings_update(e))
        sl_lease_update(e);
}

/*
 * GRANTs to an unvalidated address are shortened and rate-limited, and a dead member cannot fetch a
 * table. A PING ends either condition sooner than routine probes would.
 */
static void probe_requester(struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    if (slot == SL_SLOT_NONE)
        return;
    sl_probe_validate_address(e, slot);
    if (sl_word_status(word) == SL_DEAD && e->tables != NULL)
        (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, word);
}

/* Consume a lease frame, or return false for any other frame. */
static bool handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    if (!sl_is_lease_record(input->records, input->records_bytes))
        return false;
    if (sl_lease_handle_input(e, input))
        probe_requester(e, input->header.sender_id);
    return true;
}

static void on_member_changed(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (e->lease == NULL || word == 0)
        return;
    sl_name_keys_record(e, sl_view_slot_id(e->view, slot));
    if (sl_word_is_live(word) != sl_word_is_live(previous))
        sl_listings_mark_member(e, sl_view_slot_id(e->view, slot));
    if (word == previous || sl_word_status(word) != SL_LEFT)
        return;
    /* An owner sends FREE only to the candidates that it lists, so poll the voters. */
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->state != SL_GROUP_STANDBY ||
            group->report.owner_id != sl_view_slot_id(e->view, slot))
            continue;
        e->lease->repeats = SL_LEASE_SENDS;
        sl_timer_set(&e->timers, &e->lease->timer, e->now_ns);
    }
}

/* Update the SL_GROUP_REASON_UNREACHABLE blocker, and reevaluate which groups this node may own. */
static void on_eligibility_changed(struct sl_engine *e)
{
    if (e->lease == NULL)
        return;
    SL_FOR_EACH_GROUP (group, e->lease)
        set_blocker(e, group, SL_GROUP_REASON_UNREACHABLE, e->stats.unreachable != 0);
    sl_lease_update(e);
}

/* Return true if a vote release or a HANDOVER has yet to be delivered. */
static bool delays_leave(const struct sl_engine *e)
{
    return e->lease != NULL && (e->lease->repeats > 0 || e->lease->handover_ns != 0);
}

const struct sl_module sl_lease_module = {
    .check = check_config,
    .count_timers = count_timers,
    .create = create_module,
    .start = start_module,
    .fire = on_timer,
    .consume_frame = handle_frame,
    .rejects_claim = sl_name_keys_reject_claim,
    .forget_name = sl_name_keys_forget,
    .key_changed = sl_listings_handle_key_change,
    .member_changed = on_member_changed,
    .traffic_changed = on_eligibility_changed,
    .prepare_service = sl_drain_prepare_service,
    .delays_leave = delays_leave,
};
