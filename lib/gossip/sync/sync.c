/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sync sessions make this node's store and another's equal. A session begins with digests of the
 * whole store. Parts that differ are compared in ever smaller parts, turn by turn (compare.h), in a
 * few exchanges at once. If more than half of the parts differ, or the store is too small to be
 * worth digests, a range walk takes their place (walk.c). Stores of other state than members
 * use another method (spans.c).
 *
 * One session is seldom enough. After a session with many changes, another one follows with another
 * member, until a session brings few. A joiner becomes a member after two sessions in a row with
 * few changes.
 */
#include "lib/gossip/sync/sync_private.h"

/* A joiner's range walk goes through many views at once: together they give it the whole view. One
 * member alone would be too slow to send a whole store of other state. */
static void choose_peer(struct sl_engine *e, const struct sl_sync *sync, struct sl_pull *pull)
{
    pull->to = sync->peer;
    pull->zone = sync->peer_zone;
    if ((pull->kind == SL_PULL_WALK && sync->joining) ||
        (pull->kind == SL_PULL_SPAN && sync->spans.is_behind))
        (void)sl_sync_pick_peer(e, sync, 0, &pull->to, &pull->zone);
}

/* Members answer requests for state only once they have validated the asker, and its first request
 * makes them do so. In a large cluster hardly any has validated a joiner. So that asks each member
 * twice, and stays with one that answers. In a small cluster, many joiners would overload the same
 * few members that way (writers_that_join.scenario). */
static bool holds_on_to_peers(const struct sl_engine *e, const struct sl_pull *pull)
{
    return pull->kind == SL_PULL_SPAN && e->phase == SL_PHASE_JOINING &&
           sl_sync_pulls_for(e->peers.count) > SL_PULLS_MIN;
}

void sl_sync_open(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull,
                  enum sl_pull_kind kind, uint64_t first_id, uint64_t last_id)
{
    const bool has_peer = holds_on_to_peers(e, pull);
    pull->kind = kind;
    pull->waits_to_ask = true;
    pull->failures = 0;
    pull->turns = 0;
    pull->number = sl_next_number(&e->random, sync->pull_count, (uint32_t)(pull - sync->pulls));
    pull->first_id = first_id;
    pull->last_id = last_id;
    if (!has_peer)
        choose_peer(e, sync, pull);
    sl_sync_send_request(e, sync, pull);
}

/* ---- sessions: their beginning, exchanges and end ---- */

/* Stores up to this size are compared by item: the hashes are shorter than digests. */
#define SMALL_STORE            64
/* Stores agree, apart from churn, if a session changed at most one in AGREEMENT_SHARE items. */
#define AGREEMENT_SHARE        1024
/* A joiner uses this share during a mass failure. Members die by the hundred or were invented,
 * and such churn continues. */
#define AGREEMENT_SHARE_SILENT 4
/* Stores of other state still agree if at most this many items changed. A session costs little if
 * little differs, and some values always change meanwhile. */
#define FEW_ITEMS              2
/* Sessions in a row that must agree: for a joiner, and for a member that repairs. */
#define AGREEMENTS_JOINING     2
#define AGREEMENTS_REPAIRING   1
/* Most sessions in a row. After them, a joiner's view is as current as the churn allows. */
#define SESSIONS_MAX_JOINING   64
#define SESSIONS_MAX_REPAIRING 8
/* Retries of one request, each with another member if possible. */
#define FAILURES_MAX           5
/* Retries for a joiner that knows only seeds, because this seed may be dead and another one
 * alive. */
#define FAILURES_MAX_ALONE     1
/* Longest wait before a retry. A missing answer may be a loss or a refusal, and a member that
 * refuses has room again within a second or so. The wait is random; its bound doubles each time. */
#define WAIT_NS_MAX            2000000000ull
/* The other side decides how little each answer covers, so only a limit in time ends every session.
 * The next one need not repeat what this one has brought. */
#define SESSION_NS_MAX         20000000000ull

void sl_sync_set_peer_count(struct sl_engine *e, struct sl_sync *sync, uint32_t count)
{
    sync->their_count = count;
    if (sl_sync_is_initial_view(sync))
        __atomic_store_n(&e->stats.join_members, count, __ATOMIC_RELAXED);
}

static void open_session(struct sl_engine *e, struct sl_sync *sync)
{
    sync->salt = sl_random_next(&e->random) | 1; /* 0 means a pull without a session */
    sync->sessions++;
    sync->learned_before = e->learned[sync->subject->kind];
    sync->records_sent = 0;
    sync->failed = false;
    sync->has_settled = false;
    sl_sync_set_peer_count(e, sync, 0);
    sync->part_bits = 0;
    sync->next_part = 1;
    sync->walk.active = false;
    sl_timer_set(&e->timers, &sync->timer, e->now_ns + SESSION_NS_MAX);
    SL_STAT(e, syncs_started);
    if (!sl_sync_is_of_members(sync))
        sl_spans_begin(e, sync);
    else if (sl_sync_totals(e, sync)->live_count <= SMALL_STORE)
        sl_walk_begin(e, sync);
    else
        sl_sync_open(e, sync, &sync->pulls[0], SL_PULL_OPENING, 0, UINT64_MAX);
}

void sl_sync_begin(struct sl_engine *e, struct sl_sync *sync, const struct sl_endpoint *peer,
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
    sync->is_known = e->now_ns >= e->validated_ns;
    open_session(e, sync);
}

static void end(struct sl_engine *e, struct sl_sync *sync, bool is_done)
{
    sl_timer_cancel(&e->timers, &sync->timer);
    sync->active = false;
    sl_sync_set_peer_count(e, sync, 0);
    sync->mismatch.peer_id = 0;
    sync->subject->ended(e, sync, is_done);
}

/* Changes of the store by syncs in this session. */
static uint32_t learned(const struct sl_engine *e, const struct sl_sync *sync)
{
    return e->learned[sync->subject->kind] - sync->learned_before;
}

static void count_session(struct sl_engine *e, struct sl_sync *sync)
{
    SL_STAT(e, syncs_finished);
    sl_count(&e->stats.syncs_failed, sync->failed);
    sl_count(&e->stats.syncs_updates_received, learned(e, sync));
}

/* Two joiners may agree on a view that has nobody but them: for a joiner, only an agreement with
 * a member that has its view counts. */
static bool counts(const struct sl_engine *e, const struct sl_sync *sync)
{
    return !sync->joining || sync->has_settled || sl_join_may_end(e);
}

static void close_session(struct sl_engine *e, struct sl_sync *sync)
{
    count_session(e, sync);
    bool is_churning = sync->joining && sl_health_is_mass_failure(&e->health);
    uint32_t share = is_churning ? AGREEMENT_SHARE_SILENT : AGREEMENT_SHARE;
    uint32_t few =
        sl_sync_is_of_members(sync) ? 1 + sl_sync_totals(e, sync)->live_count / share : FEW_ITEMS;
    uint32_t wanted = sync->joining ? AGREEMENTS_JOINING : AGREEMENTS_REPAIRING;
    uint32_t most = sync->joining || !sl_sync_is_of_members(sync) ? SESSIONS_MAX_JOINING
                                                                  : SESSIONS_MAX_REPAIRING;
    if (wanted > e->peers.count)
        wanted = e->peers.count;
    /* Records that a joiner sent do not count, because others will spread them; nor do those of
     * other state, which the other side may have no room for. Otherwise, a repair is over when
     * neither side lacks much. */
    bool counts_sent = sl_sync_is_of_members(sync) && !sync->joining;
    bool much = learned(e, sync) > few || (counts_sent && sync->records_sent > few);
    sync->is_quiet = !sync->failed && !much;
    sync->agreed = sync->is_quiet ? sync->agreed + counts(e, sync) : 0;
    if (sync->failed && e->peers.count == 0)
        end(e, sync, false);
    else if ((sync->agreed >= wanted && counts(e, sync)) || sync->sessions >= most)
        end(e, sync, true);
    else if (sync->agreed > 0 && sync->agreed < wanted)
        sl_timer_set(&e->timers, &sync->timer, e->now_ns);
    else /* the next session begins after a pause, in which other members learn as well */
        sl_timer_set(&e->timers, &sync->timer,
                     e->now_ns + sl_engine_jitter(e, e->config.gossip_interval_ns));
}

/* Does an exchange wait for the byte cap? Further ones would only wait, too. */
static bool lacks_room(const struct sl_sync *sync)
{
    for (uint32_t i = 0; i < sync->pull_count; i++) {
        if (sync->pulls[i].kind == SL_PULL_SPAN && sync->pulls[i].waits_to_ask)
            return true;
    }
    return false;
}

static uint32_t busy_pulls(const struct sl_sync *sync)
{
    uint32_t busy = 0;
    for (uint32_t i = 0; i < sync->pull_count; i++)
        busy += sync->pulls[i].kind != SL_PULL_FREE;
    return busy;
}

/* With an exchange for this many items, a join takes some 30 round trips at any size. */
#define ITEMS_PER_PULL 512

uint32_t sl_sync_pulls_for(uint32_t items)
{
    uint32_t pulls = SL_PULLS_MIN;
    while (pulls < SL_PULLS_MAX && pulls * ITEMS_PER_PULL < items)
        pulls *= 2;
    return pulls;
}

void sl_sync_fill_window(struct sl_engine *e, struct sl_sync *sync)
{
    uint32_t busy = busy_pulls(sync);
    for (uint32_t i = 0; i < sync->pull_count && busy < sync->window; i++) {
        struct sl_pull *pull = &sync->pulls[i];
        if (pull->kind != SL_PULL_FREE)
            continue;
        if (lacks_room(sync))
            break;
        if (sync->walk.active)
            sl_walk_go_on(e, sync, pull);
        else if (sync->spans.active)
            sl_spans_go_on(e, sync, pull);
        else if (sl_sync_find_part(sync))
            sl_sync_open(e, sync, pull, SL_PULL_FOLLOW, 0, UINT64_MAX);
        else
            break;
        busy += pull->kind != SL_PULL_FREE;
    }
    if (busy == 0)
        close_session(e, sync);
}

void sl_sync_release(struct sl_engine *e, struct sl_pull *pull)
{
    sl_timer_cancel(&e->timers, &pull->timer);
    pull->kind = SL_PULL_FREE;
}

static void time_out(struct sl_engine *e, struct sl_sync *sync)
{
    for (uint32_t i = 0; i < sync->pull_count; i++)
        sl_sync_release(e, &sync->pulls[i]);
    sync->failed = true;
    close_session(e, sync);
}

void sl_sync_session_fire(struct sl_engine *e, uint32_t kind)
{
    struct sl_sync *sync = sl_sync_row(e, (enum sl_store_kind)kind);
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    if (busy_pulls(sync) > 0)
        time_out(e, sync);
    else if (sl_join_select_peer(e, sync) ||
             sl_sync_pick_peer(e, sync, 0, &sync->peer, &sync->peer_zone))
        open_session(e, sync);
    else
        end(e, sync, false);
}

/* All other requests are answered, so there is room, and only this range keeps the session open. */
static bool is_last(const struct sl_sync *sync, const struct sl_pull *pull)
{
    return pull->kind == SL_PULL_WALK && !sync->walk.active && busy_pulls(sync) == 1;
}

/* Retries later, with another member of this view. A repair's first retry goes to the same address:
 * that may be a seed of another cluster, which is not in this view. */
static void postpone(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull)
{
    bool is_span = pull->kind == SL_PULL_SPAN;
    uint64_t most_ns = sl_sync_patience_ns(e, sync);
    /* The other side of a span changes, and the byte budget limits the retries. */
    if (is_span)
        most_ns /= 4;
    for (uint32_t i = 1; i < pull->failures && most_ns < WAIT_NS_MAX && !is_span; i++)
        most_ns *= 2;
    uint64_t bound_ns = is_last(sync, pull) ? 2 * sl_sync_patience_ns(e, sync) : WAIT_NS_MAX;
    if (most_ns > bound_ns)
        most_ns = bound_ns;
    if (holds_on_to_peers(e, pull) ? pull->failures % 2 == 0
                                   : sync->joining || pull->failures > 1 || is_span)
        (void)sl_sync_pick_peer(e, sync, pull->failures, &pull->to, &pull->zone);
    if (pull->kind == SL_PULL_OPENING) {
        sync->peer = pull->to;
        sync->peer_zone = pull->zone;
    }
    pull->waits_to_ask = true;
    sl_timer_set(&e->timers, &pull->timer, e->now_ns + sl_random_next(&e->random) % most_ns);
}

void sl_sync_fire(struct sl_engine *e, uint32_t index)
{
    struct sl_sync *sync = sl_sync_row(e, (enum sl_store_kind)(index / SL_PULLS_MAX));
    struct sl_pull *pull = &sync->pulls[index % SL_PULLS_MAX];
    if (!sync->active || pull->kind == SL_PULL_FREE || e->phase >= SL_PHASE_LEAVING)
        return;
    if (pull->waits_to_ask) {
        sl_sync_send_request(e, sync, pull);
        return;
    }
    sync->window = (sync->window + 1) / 2;
    /* The member may be silent, or the path may drop long frames. Only a probe shows which, because
     * it sends both lengths to one member. */
    if (pull->most_bytes > SL_FRAME_BYTES_MIN)
        sl_pmtu_doubt(e, pull->zone);
    /* An exchange that broke off in the middle is not repeated: the next session finds the rest.
     * A span begins again. */
    bool is_span = pull->kind == SL_PULL_SPAN;
    bool over = pull->kind == SL_PULL_FOLLOW || (pull->turns > 0 && !is_span);
    pull->turns = 0;
    bool alone = sync->joining && e->peers.count == 0 && e->sync->join.seed_count > 1;
    if (over || ++pull->failures > (alone ? FAILURES_MAX_ALONE : FAILURES_MAX)) {
        sync->failed = true;
        sl_sync_release(e, pull);
        sl_sync_fill_window(e, sync);
        return;
    }
    postpone(e, sync, pull);
}
