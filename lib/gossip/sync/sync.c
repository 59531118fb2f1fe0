/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A membership session starts with digests of the whole view and recursively subdivides the parts
 * that differ (compare.h). If more than half of them differ, or the view is small, it uses a range
 * walk instead (walk.c). Item stores use spans (spans.c).
 *
 * A run continues with other peers until a session finds few differences. A joiner needs two such
 * sessions in a row.
 */
#include "lib/gossip/sync/sync_private.h"

/* Distribute bulk transfers over many members, since one would be limited by its bandwidth. */
static void choose_peer(struct sl_engine *e, const struct sl_sync *sync,
                        struct sl_exchange *exchange)
{
    exchange->to = sync->peer;
    exchange->zone = sync->peer_zone;
    if ((exchange->kind == SL_EXCHANGE_WALK && sync->joining) ||
        (exchange->kind == SL_EXCHANGE_SPAN && sync->spans.is_behind))
        (void)sl_sync_pick_peer(e, sync, 0, &exchange->to, &exchange->zone);
}

/*
 * Members serve state requests only from validated senders, and the first request triggers the
 * validation. In a large cluster, a joiner therefore tries each member twice and sticks with one
 * that replies. In a small one, that would overload a few members (writers_that_join.scenario).
 */
static bool should_reuse_peer(const struct sl_engine *e, const struct sl_exchange *exchange)
{
    return exchange->kind == SL_EXCHANGE_SPAN && e->phase == SL_PHASE_JOINING &&
           sl_sync_max_exchanges(e->peers.count) > SL_EXCHANGES_MIN;
}

void sl_sync_start_exchange(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange,
                            enum sl_exchange_kind kind, uint64_t first_id, uint64_t last_id)
{
    const bool has_peer = should_reuse_peer(e, exchange);
    exchange->kind = kind;
    exchange->is_send_pending = true;
    exchange->failures = 0;
    exchange->round_trips = 0;
    exchange->number = sl_generate_request_number(&e->random, sync->exchange_count,
                                                  (uint32_t)(exchange - sync->pulls));
    exchange->first_id = first_id;
    exchange->last_id = last_id;
    if (!has_peer)
        choose_peer(e, sync, exchange);
    sl_sync_send_request(e, sync, exchange);
}

/* ---- Session lifecycle ---- */

/* Views with up to this many members are compared by item hashes, which is cheaper than digests. */
#define SMALL_STORE             64
/* Views count as converged if a session changed at most about 1/AGREEMENT_SHARE of the members. */
#define AGREEMENT_SHARE         1024
/* Looser threshold for a joiner during a mass failure, when heavy churn is expected to continue. */
#define AGREEMENT_SHARE_SILENT  4
/* Item stores count as converged after at most this many changes, to allow for ongoing writes. */
#define CONVERGED_CHANGES_MAX   2
/* Consecutive sessions with few changes that end a sync run, for a join and for a repair. */
#define AGREEMENTS_JOINING      2
#define AGREEMENTS_REPAIRING    1
/*
 * Maximum sessions per run, so that churn cannot prolong it forever. Item stores always use
 * SESSIONS_MAX_JOINING.
 */
#define SESSIONS_MAX_JOINING    64
#define SESSIONS_MAX_REPAIRING  8
/* Retries of one request, each with another member if possible. */
#define FAILURES_MAX            5
/* Retries for a joiner that knows only seeds, so that it quickly moves on from a dead one. */
#define FAILURES_MAX_SEEDS_ONLY 1
/*
 * Cap on the randomized exponential backoff between retries. A peer that ignored a request for lack
 * of budget recovers within about a second.
 */
#define WAIT_NS_MAX             (2 * SL_SECOND_NS)
/*
 * Session timeout. The peer controls how much each reply covers, so only a time limit guarantees
 * termination. Records that were already received are kept.
 */
#define SESSION_NS_MAX          (20 * SL_SECOND_NS)

void sl_sync_set_peer_count(struct sl_engine *e, struct sl_sync *sync, uint32_t count)
{
    sync->their_count = count;
    if (sl_sync_is_initial_member_sync(sync))
        __atomic_store_n(&e->stats.join_members, count, __ATOMIC_RELAXED);
}

static void open_session(struct sl_engine *e, struct sl_sync *sync)
{
    /* never 0, which marks requests outside a session */
    sync->salt = sl_random_next(&e->random) | 1;
    /* A timestamp lets the peer accept pushed claims and events without confirming them. */
    if (sl_sync_is_membership(sync) || sync->subject->kind == SL_STORE_EVENTS)
        sync->salt = (uint64_t)sl_engine_timestamp_s(e) << 32 | (uint32_t)sync->salt;
    sync->sessions++;
    sync->learned_before = e->learned[sync->subject->kind];
    sync->records_sent = 0;
    sync->failed = false;
    sync->is_peer_established = false;
    sl_sync_set_peer_count(e, sync, 0);
    sync->part_bits = 0;
    sync->next_part = 1;
    sync->walk.active = false;
    sl_timer_set(&e->timers, &sync->timer, e->now_ns + SESSION_NS_MAX);
    SL_STAT(e, syncs_started);
    if (!sl_sync_is_membership(sync))
        sl_spans_start(e, sync);
    else if (sl_sync_totals(e, sync)->live_count <= SMALL_STORE)
        sl_walk_start(e, sync);
    else
        sl_sync_start_exchange(e, sync, &sync->pulls[0], SL_EXCHANGE_OPENING, 0, UINT64_MAX);
}

void sl_sync_start_run(struct sl_engine *e, struct sl_sync *sync, const struct sl_endpoint *peer,
                       uint32_t zone, bool joining)
{
    SL_ASSERT(!sync->active);
    sync->active = true;
    sync->joining = joining;
    sync->is_quiet = false;
    sync->agreed = 0;
    sync->sessions = 0;
    sync->learned_first = e->learned[sync->subject->kind];
    sync->peer = *peer;
    sync->peer_zone = zone;
    sync->window = 1;
    sync->unequal_count = 0;
    sync->slowest_ns = 0;
    sync->is_validated_by_peer = e->now_ns >= e->validated_ns;
    open_session(e, sync);
}

static void end_run(struct sl_engine *e, struct sl_sync *sync, bool is_done)
{
    sl_timer_cancel(&e->timers, &sync->timer);
    sync->active = false;
    sl_sync_set_peer_count(e, sync, 0);
    sync->mismatch.peer_id = 0;
    sync->subject->ended(e, sync, is_done);
}

/* Return the number of changes that anti-entropy made to the store during this session. */
static uint32_t session_change_count(const struct sl_engine *e, const struct sl_sync *sync)
{
    return e->learned[sync->subject->kind] - sync->learned_before;
}

static void update_session_stats(struct sl_engine *e, struct sl_sync *sync)
{
    SL_STAT(e, syncs_finished);
    sl_counter_add(&e->stats.syncs_failed, sync->failed);
    sl_counter_add(&e->stats.syncs_updates_received, session_change_count(e, sync));
}

/*
 * Two joiners could converge on a view of only themselves, so require a peer that already has the
 * full view, unless the search for one is over.
 */
static bool is_agreement_conclusive(const struct sl_engine *e, const struct sl_sync *sync)
{
    return !sync->joining || sync->is_peer_established || sl_join_may_complete(e);
}

/*
 * Records sent to the peer count as changes only in a membership repair. A joiner's records
 * also reach the peer through other nodes. For item stores, the peer may keep rejecting the
 * same items for lack of space.
 */
static bool has_many_changes(struct sl_engine *e, const struct sl_sync *sync)
{
    if (!sl_sync_is_membership(sync))
        return session_change_count(e, sync) > CONVERGED_CHANGES_MAX;
    bool is_churning = sync->joining && sl_health_is_mass_failure(&e->health);
    uint32_t share = is_churning ? AGREEMENT_SHARE_SILENT : AGREEMENT_SHARE;
    uint32_t threshold = 1 + sl_sync_totals(e, sync)->live_count / share;
    return session_change_count(e, sync) > threshold ||
           (!sync->joining && sync->records_sent > threshold);
}

static void close_session(struct sl_engine *e, struct sl_sync *sync)
{
    update_session_stats(e, sync);
    uint32_t wanted = sync->joining ? AGREEMENTS_JOINING : AGREEMENTS_REPAIRING;
    uint32_t max_sessions = sync->joining || !sl_sync_is_membership(sync) ? SESSIONS_MAX_JOINING
                                                                          : SESSIONS_MAX_REPAIRING;
    wanted = SL_MIN(wanted, e->peers.count);
    sync->is_quiet = !sync->failed && !has_many_changes(e, sync);
    sync->agreed = sync->is_quiet ? sync->agreed + is_agreement_conclusive(e, sync) : 0;
    bool has_converged = sync->agreed >= wanted && is_agreement_conclusive(e, sync);
    if (sync->failed && e->peers.count == 0)
        end_run(e, sync, false);
    else if (has_converged || sync->sessions >= max_sessions)
        end_run(e, sync, true);
    else if (sync->agreed > 0 && sync->agreed < wanted)
        sl_timer_set(&e->timers, &sync->timer, e->now_ns);
    else /* pause before the next session, so that other members can catch up */
        sl_timer_set(&e->timers, &sync->timer,
                     e->now_ns + sl_engine_jitter(e, e->config.gossip_interval_ns));
}

/*
 * Return true if an item store exchange is waiting for budget or a retry. No more exchanges should
 * be started in that case.
 */
static bool has_blocked_exchange(const struct sl_sync *sync)
{
    for (uint32_t i = 0; i < sync->exchange_count; i++) {
        if (sync->pulls[i].kind == SL_EXCHANGE_SPAN && sync->pulls[i].is_send_pending)
            return true;
    }
    return false;
}

static uint32_t count_active_exchanges(const struct sl_sync *sync)
{
    uint32_t busy = 0;
    for (uint32_t i = 0; i < sync->exchange_count; i++)
        busy += sync->pulls[i].kind != SL_EXCHANGE_FREE;
    return busy;
}

/* Items per parallel exchange. This keeps a join at about 30 round trips as the cluster grows. */
#define ITEMS_PER_EXCHANGE 512

uint32_t sl_sync_max_exchanges(uint32_t items)
{
    uint32_t pulls = SL_EXCHANGES_MIN;
    while (pulls < SL_EXCHANGES_MAX && pulls * ITEMS_PER_EXCHANGE < items)
        pulls *= 2;
    return pulls;
}

void sl_sync_fill_window(struct sl_engine *e, struct sl_sync *sync)
{
    uint32_t busy = count_active_exchanges(sync);
    for (uint32_t i = 0; i < sync->exchange_count && busy < sync->window; i++) {
        struct sl_exchange *exchange = &sync->pulls[i];
        if (exchange->kind != SL_EXCHANGE_FREE)
            continue;
        if (has_blocked_exchange(sync))
            break;
        if (sync->walk.active)
            sl_walk_request_next_range(e, sync, exchange);
        else if (sync->spans.active)
            sl_spans_start_next_region(e, sync, exchange);
        else if (sl_sync_find_differing_part(sync))
            sl_sync_start_exchange(e, sync, exchange, SL_EXCHANGE_FOLLOW, 0, UINT64_MAX);
        else
            break;
        busy += exchange->kind != SL_EXCHANGE_FREE;
    }
    if (busy == 0)
        close_session(e, sync);
}

void sl_sync_release_exchange(struct sl_engine *e, struct sl_exchange *exchange)
{
    sl_timer_cancel(&e->timers, &exchange->timer);
    exchange->kind = SL_EXCHANGE_FREE;
}

static void abort_session(struct sl_engine *e, struct sl_sync *sync)
{
    for (uint32_t i = 0; i < sync->exchange_count; i++)
        sl_sync_release_exchange(e, &sync->pulls[i]);
    sync->failed = true;
    close_session(e, sync);
}

void sl_sync_handle_session_timer(struct sl_engine *e, uint32_t kind)
{
    struct sl_sync *sync = sl_sync_get_run(e, (enum sl_store_kind)kind);
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    if (count_active_exchanges(sync) > 0)
        abort_session(e, sync);
    else if (sl_join_select_peer(e, sync) ||
             sl_sync_pick_peer(e, sync, 0, &sync->peer, &sync->peer_zone))
        open_session(e, sync);
    else
        end_run(e, sync, false);
}

/*
 * Return true if this is the only outstanding ID range of a range-by-range sync (walk.c), which
 * should be retried quickly.
 */
static bool is_last_range(const struct sl_sync *sync, const struct sl_exchange *exchange)
{
    return exchange->kind == SL_EXCHANGE_WALK && !sync->walk.active &&
           count_active_exchanges(sync) == 1;
}

/*
 * Schedule a retry, usually with another member. A repair first retries the same address, which may
 * be a seed that is not in the view.
 */
static void schedule_retry(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange)
{
    bool is_span = exchange->kind == SL_EXCHANGE_SPAN;
    uint64_t max_ns = sl_sync_timeout_ns(e, sync);
    /*
     * Item store exchanges do not back off, because their retries rotate among peers and are
     * limited by the budget.
     */
    if (is_span)
        max_ns /= 4;
    for (uint32_t i = 1; i < exchange->failures && max_ns < WAIT_NS_MAX && !is_span; i++)
        max_ns *= 2;
    uint64_t bound_ns =
        is_last_range(sync, exchange) ? 2 * sl_sync_timeout_ns(e, sync) : WAIT_NS_MAX;
    max_ns = SL_MIN(max_ns, bound_ns);
    bool switches_peer = should_reuse_peer(e, exchange)
                             ? exchange->failures % 2 == 0
                             : sync->joining || exchange->failures > 1 || is_span;
    if (switches_peer)
        (void)sl_sync_pick_peer(e, sync, exchange->failures, &exchange->to, &exchange->zone);
    if (exchange->kind == SL_EXCHANGE_OPENING) {
        sync->peer = exchange->to;
        sync->peer_zone = exchange->zone;
    }
    exchange->is_send_pending = true;
    sl_timer_set(&e->timers, &exchange->timer, e->now_ns + sl_random_next(&e->random) % max_ns);
}

void sl_sync_handle_exchange_timer(struct sl_engine *e, uint32_t index)
{
    struct sl_sync *sync = sl_sync_get_run(e, (enum sl_store_kind)(index / SL_EXCHANGES_MAX));
    struct sl_exchange *exchange = &sync->pulls[index % SL_EXCHANGES_MAX];
    if (!sync->active || exchange->kind == SL_EXCHANGE_FREE || e->phase >= SL_PHASE_LEAVING)
        return;
    if (exchange->is_send_pending) {
        sl_sync_send_request(e, sync, exchange);
        return;
    }
    sync->window = (sync->window + 1) / 2;
    /*
     * The timeout may be due to a PMTU black hole, so request a probe with both large and small
     * PINGs.
     */
    if (exchange->max_bytes > SL_FRAME_BYTES_MIN)
        sl_pmtu_request_test(e, exchange->zone);
    /*
     * Leave an interrupted membership exchange to the next session, but restart an item store
     * exchange.
     */
    bool is_span = exchange->kind == SL_EXCHANGE_SPAN;
    bool is_abandoned =
        exchange->kind == SL_EXCHANGE_FOLLOW || (exchange->round_trips > 0 && !is_span);
    exchange->round_trips = 0;
    bool has_only_seeds = sync->joining && e->peers.count == 0 && e->sync->contacts.seed_count > 1;
    uint32_t max_failures = has_only_seeds ? FAILURES_MAX_SEEDS_ONLY : FAILURES_MAX;
    if (is_abandoned || ++exchange->failures > max_failures) {
        sync->failed = true;
        sl_sync_release_exchange(e, exchange);
        sl_sync_fill_window(e, sync);
        return;
    }
    schedule_retry(e, sync, exchange);
}
