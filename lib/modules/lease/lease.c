/* SPDX-License-Identifier: BSD-3-Clause */
/* The lease module: status reports, group state transitions, the update loop, and host commands. */
#include <errno.h>

#include "lib/base/errorf.h"
#include "lib/gossip/detect/probe.h"
#include "lib/modules/lease/lease_private.h"

/* ---- Reports, readable from any thread ---- */

static void store_relaxed(uint64_t *field, uint64_t value)
{
    __atomic_store_n(field, value, __ATOMIC_RELAXED);
}

static uint64_t load_relaxed(const uint64_t *field)
{
    return __atomic_load_n(field, __ATOMIC_RELAXED);
}

static void report_event(struct sl_engine *e, const struct sl_group *g, enum sl_event_type type,
                         uint64_t id, enum sl_owner_reason reason)
{
    uint64_t word = 0;
    const uint32_t slot = sl_view_find(e->view, id, &word),
                   candidate = sl_group_candidate_index(g, id);
    const char *text = sl_owner_reason_name(reason);
    const struct sl_event event = {
        .type = type,
        .id = id,
        .word = word,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, slot),
        .text = candidate == SL_LEASE_NOBODY ? NULL : g->config->candidates[candidate].name,
        .user = {.name = g->config->name,
                 .name_bytes = (uint8_t)strlen(g->config->name),
                 .payload = text,
                 .payload_bytes = (uint16_t)strlen(text)},
    };
    e->host.event(e->host.context, &event);
}

void sl_lease_publish_owner(struct sl_engine *e, struct sl_group *g, uint64_t owner_id,
                            uint32_t votes, uint64_t until_ns)
{
    struct sl_owner_report *r = &g->report;
    store_relaxed(&r->votes, votes);
    store_relaxed(&r->until_ns, until_ns);
    if (r->owner_id == owner_id)
        return;
    store_relaxed(&r->owner_id, owner_id);
    store_relaxed(&r->owner, sl_group_candidate_index(g, owner_id));
    store_relaxed(&r->since_ns, e->lease->now_ns);
    store_relaxed(&r->changes, r->changes + 1);
    if (owner_id != 0)
        g->last_owner_id = owner_id;
    if (owner_id != 0 && owner_id != e->self_id)
        report_event(e, g, SL_EVENT_VIP_MOVED, owner_id, SL_OWNER_STANDBY);
}

void sl_lease_publish_owner_reason(struct sl_group *g, enum sl_owner_reason reason)
{
    store_relaxed(&g->report.reason, reason);
}

void sl_lease_publish_voters(struct sl_lease *l)
{
    for (uint32_t i = 0; i < l->voter_count; i++) {
        const struct sl_voter *v = &l->voters[i];
        store_relaxed(&l->reports[i].id, v->id);
        store_relaxed(&l->reports[i].last_reply_ns, v->last_reply_ns);
        store_relaxed(&l->reports[i].round_trip_ns, v->round_trip_ns);
        store_relaxed(&l->reports[i].version, v->version);
    }
    __atomic_store_n(&l->report_count, l->voter_count, __ATOMIC_RELEASE);
}

uint32_t sl_ownership_list(const struct sl_engine *e,
                           struct sl_owner_report out[SL_OWNER_GROUPS_MAX])
{
    const uint32_t count = e->lease == NULL ? 0 : e->lease->config->group_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_owner_report *r = &e->lease->groups[i].report;
        out[i] = (struct sl_owner_report){
            .reason = load_relaxed(&r->reason),
            .owner_id = load_relaxed(&r->owner_id),
            .owner = load_relaxed(&r->owner),
            .since_ns = load_relaxed(&r->since_ns),
            .until_ns = load_relaxed(&r->until_ns),
            .votes = load_relaxed(&r->votes),
            .changes = load_relaxed(&r->changes),
            .standbys = load_relaxed(&r->standbys),
        };
    }
    return count;
}

uint32_t sl_ownership_voters(const struct sl_engine *e,
                             struct sl_owner_voter_report out[SL_OWNER_VOTERS_MAX])
{
    const uint32_t count =
        e->lease == NULL ? 0 : __atomic_load_n(&e->lease->report_count, __ATOMIC_ACQUIRE);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_owner_voter_report *r = &e->lease->reports[i];
        out[i] = (struct sl_owner_voter_report){
            load_relaxed(&r->id), load_relaxed(&r->last_reply_ns), load_relaxed(&r->round_trip_ns),
            load_relaxed(&r->version)};
    }
    return count;
}

const uint64_t *sl_ownership_deadline(const struct sl_engine *e, uint32_t group)
{
    SL_ASSERT(e->lease != NULL && group < e->lease->config->group_count);
    return &e->lease->groups[group].until_ns;
}

/* ---- Group state ---- */

static void init_group(struct sl_engine *e, struct sl_group *g, const struct sl_owner_group *config)
{
    g->config = config;
    g->id = sl_group_id_from_config(&e->cluster, config);
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        const char *name = config->candidates[i].name;
        g->candidates[i] = sl_member_id(&e->cluster, name, strlen(name));
    }
    g->self = sl_group_candidate_index(g, e->self_id);
    sl_contenders_add(e->lease, g);
    g->blockers = config->blockers;
    g->preempt_ns = e->lease->now_ns + config->preempt_delay_ns;
    g->report = (struct sl_owner_report){
        .reason = g->self == SL_LEASE_NOBODY ? SL_OWNER_NO_CANDIDATE : SL_OWNER_WAITING,
        .owner = SL_LEASE_NOBODY,
        .since_ns = e->lease->now_ns,
    };
}

uint32_t sl_group_candidate_index(const struct sl_group *g, uint64_t id)
{
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        if (g->candidates[i] == id)
            return i;
    }
    return SL_LEASE_NOBODY;
}

bool sl_group_outranks(const struct sl_group *g, uint32_t candidate, uint32_t than)
{
    const struct sl_owner_candidate *a = &g->config->candidates[candidate];
    const struct sl_owner_candidate *b = &g->config->candidates[than];
    return a->priority != b->priority ? a->priority > b->priority : strcmp(a->name, b->name) < 0;
}

/*
 * The membership view is used only to stagger the candidates' attempts, so mutual exclusion does
 * not depend on it. If the view is outdated, two candidates try at once or one waits too long.
 */
void sl_group_schedule_attempt(struct sl_engine *e, struct sl_group *g)
{
    const struct sl_lease *l = e->lease;
    uint32_t rank = sl_group_is_impaired(g) ? SL_OWNER_CANDIDATES_MAX : 0;
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        rank += sl_group_outranks(g, i, g->self) && g->candidates[i] != g->last_owner_id &&
                sl_engine_member_is_up(e, g->candidates[i]);
    }
    g->try_ns = sl_lease_max(l->now_ns, g->holdoff_ns) + rank * l->step_ns;
}

enum sl_owner_reason sl_group_blocker(const struct sl_engine *e, const struct sl_group *g)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return SL_OWNER_LEAVING;
    if (e->is_revoked)
        return SL_OWNER_REVOKED;
    if (sl_engine_slot_is_cert_expired(e, e->self_slot))
        return SL_OWNER_CERT_EXPIRED;
    if (e->stats.key_mismatch != 0)
        return SL_OWNER_KEY_MISMATCH;
    if (e->services[e->self_slot] == SL_SERVICE_UNHEALTHY)
        return SL_OWNER_CHECK_FAILED;
    if (e->services[e->self_slot] != SL_SERVICE_SERVING ||
        e->lease->drain.phase == SL_DRAIN_RELEASED)
        return SL_OWNER_NOT_SERVING;
    if ((g->blockers & ~SL_LEASE_IMPAIRMENTS) != 0)
        return (enum sl_owner_reason)__builtin_ctz(g->blockers & ~SL_LEASE_IMPAIRMENTS);
    if (g->until_ns == 0 && g->config->quorum == SL_QUORUM_REQUIRED &&
        sl_voters_have_list_conflict(e->lease, sl_lease_group_index(e->lease, g)))
        return SL_OWNER_VOTER_MISMATCH;
    return SL_LEASE_ELIGIBLE;
}

void sl_group_start_acquire(struct sl_lease *l, struct sl_group *g)
{
    if (!g->is_wanted)
        g->first_number = l->number + 1;
    g->is_wanted = l->must_send_ask = true;
    g->wanted_number = l->number;
    g->wanted_ns = l->now_ns;
    g->was_elected = false;
    g->try_ns = 0;
    g->try_end_ns = l->now_ns + SL_LEASE_SENDS * l->step_ns;
}

static void set_deadline(struct sl_lease *l, struct sl_group *g, uint64_t until_ns)
{
    __atomic_store_n(&g->until_ns, until_ns, __ATOMIC_RELEASE);
    if (l->config->set_deadline != NULL)
        l->config->set_deadline(l->config->context, sl_lease_group_index(l, g), until_ns);
}

void sl_group_open_fence(struct sl_engine *e, struct sl_group *g, uint64_t until_ns,
                         enum sl_owner_reason reason)
{
    const bool is_new = g->until_ns == 0;
    if (until_ns > g->until_ns)
        set_deadline(e->lease, g, until_ns);
    sl_lease_publish_owner_reason(g, reason);
    g->was_elected |= reason == SL_OWNER_MAJORITY;
    if (!is_new)
        return;
    SL_STAT(e, vip_acquisitions);
    SL_STAT(e, vip_groups_owned);
    sl_lease_publish_owner(e, g, e->self_id, 0, until_ns);
    report_event(e, g, SL_EVENT_VIP_ACQUIRED, e->self_id, reason);
}

void sl_group_close_fence(struct sl_engine *e, struct sl_group *g, enum sl_owner_reason reason)
{
    if (g->until_ns == 0)
        return;
    set_deadline(e->lease, g, 0);
    __atomic_store_n(&e->stats.vip_groups_owned, e->stats.vip_groups_owned - 1, __ATOMIC_RELAXED);
    sl_counter_add(&e->stats.vip_leases_expired, reason == SL_OWNER_EXPIRED);
    sl_lease_publish_owner_reason(g, SL_OWNER_REQUESTING);
    sl_lease_publish_owner(e, g, 0, 0, 0);
    report_event(e, g, SL_EVENT_VIP_RELEASED, e->self_id, reason);
}

void sl_group_release(struct sl_engine *e, struct sl_group *g, enum sl_owner_reason reason)
{
    struct sl_lease *l = e->lease;
    sl_group_close_fence(e, g, reason);
    g->is_wanted = false;
    for (uint32_t i = 0; i < l->voter_count; i++)
        l->voters[i].valid_ns[sl_lease_group_index(l, g)] = 0;
    l->must_send_ask = true;
    l->repeats = SL_LEASE_SENDS;
}

/* ---- Update loop and commands ---- */

void sl_lease_read_clock(struct sl_lease *l)
{
    l->now_ns = l->config->read_clock(l->config->context);
}

/*
 * Choose a new instance ID, so that this node inherits no votes. As a voter, it grants none until
 * all those that it may have granted earlier have expired.
 */
static void start_instance(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    sl_random_reseed(&e->random, l->now_ns ^ e->wall_us);
    l->instance_id = sl_random_next(&e->random);
    l->started_ns = l->now_ns;
    l->vote_table.ready_ns = l->now_ns + SL_LEASE_WAIT_NS;
    l->must_send_ask = true;
}

static void start_module(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    if (l == NULL)
        return;
    sl_module_timer_init(&l->timer, SL_MODULE_lease, 0);
    const struct sl_ownership_config *c = l->config = e->config.ownership;
    SL_ASSERT(c->read_clock != NULL && c->group_count <= SL_OWNER_GROUPS_MAX);
    sl_lease_read_clock(l);
    l->duration_ns = c->lease_duration_ns != 0
                         ? c->lease_duration_ns
                         : sl_ownership_default_lease_ns(e->config.max_pause_ns);
    start_instance(e);
    sl_voters_set(e, &c->voters);
    for (uint32_t i = 0; i < c->group_count; i++) {
        init_group(e, &l->groups[i], &c->groups[i]);
        l->is_candidate |= l->groups[i].self != SL_LEASE_NOBODY;
    }
    sl_voter_start(l);
    e->stats.vip_groups = c->group_count;
    sl_timer_set(&e->timers, &l->timer, e->now_ns);
}

/*
 * Report the owner of a group for which this node is not a candidate. Use the voters' replies if
 * they show a majority, or else this node's own vote.
 */
static void observe_group(struct sl_engine *e, struct sl_group *g, struct sl_lease_due *due)
{
    const struct sl_lease *l = e->lease;
    const struct sl_requester *holder = sl_voter_holder(l, sl_lease_group_index(l, g), NULL);
    const struct sl_votes votes = sl_voters_tally(e, sl_lease_group_index(l, g));
    if (votes.contender_votes >= sl_lease_majority(l)) {
        sl_lease_publish_owner(e, g, votes.contender_id, votes.contender_votes, votes.contender_ns);
    } else if (holder != NULL) {
        sl_lease_publish_owner(e, g, holder->id, 1, holder->until_ns);
        due->update_ns = sl_lease_min(due->update_ns, holder->until_ns);
    } else if (l->quorum_lost_ns == 0 || sl_lease_is_isolated(l) || !l->is_candidate) {
        sl_lease_publish_owner(e, g, 0, 0, 0);
    }
}

static struct sl_lease_due update_groups(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    struct sl_lease_due due = {SL_LEASE_NEVER, SL_LEASE_NEVER};
    sl_voters_update_reachability(e);
    sl_drain_advance(e, &due);
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        if (g->self == SL_LEASE_NOBODY)
            observe_group(e, g, &due);
        else
            sl_candidate_update_group(e, g, &due);
    }
    if (l->is_candidate)
        due.ask_ns = sl_lease_min(due.ask_ns, sl_candidate_next_ask_ns(l));
    return due;
}

void sl_lease_update(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    if (e->phase == SL_PHASE_LEFT)
        return;
    sl_lease_read_clock(l);
    struct sl_lease_due due = update_groups(e);
    if (due.ask_ns <= l->now_ns) {
        sl_candidate_send_ask(e);
        due = update_groups(e);
    }
    if (l->handover_ns != 0 && l->handover_ns <= l->now_ns)
        sl_handover_send(e);
    sl_lease_publish_voters(l);

    /* The timer is set with a relative delay, so the lease and engine clocks need not agree. */
    uint64_t next_ns = sl_lease_min(due.ask_ns, due.update_ns);
    next_ns = l->handover_ns != 0 ? sl_lease_min(next_ns, l->handover_ns) : next_ns;
    if (next_ns == SL_LEASE_NEVER)
        sl_timer_cancel(&e->timers, &l->timer);
    else
        sl_timer_set(&e->timers, &l->timer,
                     e->now_ns + (next_ns > l->now_ns ? next_ns - l->now_ns : 1));
}

/* Return true if a release or HANDOVER still has transmissions pending. */
static bool is_handover_pending(const struct sl_engine *e)
{
    return e->lease->repeats > 0 || e->lease->handover_ns != 0;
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

int sl_ownership_set_blocker(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                             uint32_t bytes)
{
    const struct sl_owner_blocker *o = arguments;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    const uint32_t count = e->lease->config->group_count;
    if (bytes != sizeof(*o) || o->reason < SL_OWNER_NO_CARRIER || o->reason > SL_OWNER_NO_FENCE ||
        (o->group >= count && o->group != SL_OWNER_ALL_GROUPS))
        return -EINVAL;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t *blockers = &e->lease->groups[i].blockers;
        if (o->group == i || o->group == SL_OWNER_ALL_GROUPS)
            *blockers =
                o->is_present ? *blockers | 1u << o->reason : *blockers & ~(1u << o->reason);
    }
    sl_lease_update(e);
    return 0;
}

int sl_ownership_reemit_acquired(struct sl_engine *e, uint64_t now_ns, const void *group,
                                 uint32_t bytes)
{
    const uint32_t *index = group;
    if (e->lease == NULL)
        return -ENOTSUP;
    SL_ASSERT(bytes == sizeof(*index) && *index < e->lease->config->group_count);
    const struct sl_group *g = &e->lease->groups[*index];
    e->now_ns = now_ns;
    if (g->until_ns != 0)
        report_event(e, g, SL_EVENT_VIP_ACQUIRED, e->self_id,
                     (enum sl_owner_reason)g->report.reason);
    return 0;
}

int sl_ownership_report_snapshot(struct sl_engine *e, uint64_t now_ns, const void *none,
                                 uint32_t bytes)
{
    (void)none;
    (void)bytes;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *l = e->lease;
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        if (l->groups[i].is_wanted)
            sl_group_release(e, &l->groups[i], SL_OWNER_EXPIRED);
    }
    for (uint32_t i = 0; i < l->voter_count; i++)
        l->voters[i].ask_sent_ns = 0;
    start_instance(e);
    sl_lease_update(e);
    return 0;
}

/* ---- the module ---- */

/* Reject groups whose hashed IDs collide, because voters would reject this node's ASKs. */
static int check_hash_collisions(const struct sl_config *c, char *errbuf, size_t errbuf_size)
{
    const struct sl_cluster cluster = sl_cluster_from_name(c->cluster_name);
    const struct sl_owner_group *groups = c->ownership->groups;
    struct sl_group_id ids[SL_OWNER_GROUPS_MAX];
    for (uint32_t i = 0; i < c->ownership->group_count; i++) {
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

static int check_config(const struct sl_config *c, char *errbuf, size_t errbuf_size)
{
    if (c->ownership == NULL)
        return 0;
    const int rc = sl_ownership_check(c->ownership, c->frame_bytes, errbuf, errbuf_size);
    return rc != 0 ? rc : check_hash_collisions(c, errbuf, errbuf_size);
}

static uint32_t count_timers(const struct sl_config *c)
{
    return c->ownership != NULL;
}

static bool create_module(struct sl_engine *e, struct sl_arena *arena,
                          const struct sl_items_shared *shared)
{
    (void)shared;
    if (e->config.ownership == NULL)
        return true;
    e->lease = sl_arena_alloc(arena, 1, sizeof(*e->lease));
    return e->lease != NULL;
}

static void on_timer(struct sl_engine *e, uint32_t index)
{
    (void)index;
    sl_lease_update(e);
}

/*
 * Consume a lease frame, or return false for any other frame. Validate the address of an ASK's
 * sender immediately, because GRANTs to unvalidated addresses are shortened and rate-limited.
 */
static bool handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    if (!sl_is_lease_record(input->records, input->records_bytes))
        return false;
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (sl_lease_handle_input(e, input) && slot != SL_SLOT_NONE)
        sl_probe_validate_address(e, slot);
    return true;
}

/* Update the SL_OWNER_UNREACHABLE blocker, and reevaluate which groups this node may own. */
static void on_eligibility_changed(struct sl_engine *e)
{
    if (e->lease == NULL)
        return;
    const uint32_t bit = 1u << SL_OWNER_UNREACHABLE;
    for (uint32_t i = 0; i < e->lease->config->group_count; i++) {
        struct sl_group *g = &e->lease->groups[i];
        g->blockers = e->stats.unreachable != 0 ? g->blockers | bit : g->blockers & ~bit;
    }
    sl_lease_update(e);
}

static bool delays_leave(const struct sl_engine *e)
{
    return e->lease != NULL && is_handover_pending(e);
}

const struct sl_module sl_lease_module = {
    .check = check_config,
    .count_timers = count_timers,
    .create = create_module,
    .start = start_module,
    .fire = on_timer,
    .consume_frame = handle_frame,
    .traffic_changed = on_eligibility_changed,
    .prepare_service = sl_drain_prepare_service,
    .delays_leave = delays_leave,
};
