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
#include <string.h>

#include "lib/gossip/sync/sync_private.h"

/* ---- requests: their contents and their receivers ---- */

#define NO_ROOM_WAIT_NS 50000000ull

uint64_t sl_sync_patience_ns(const struct sl_engine *e, const struct sl_sync *sync)
{
    const struct sl_config *c = &e->config;
    uint64_t most_ns = c->probe_tries * c->probe_try_interval_ns + c->probe_helper_wait_ns;
    uint64_t answers = 4;
    /* Members refuse such requests silently when they have no room, and any other member will
     * do. */
    if (!sl_sync_is_of_members(sync)) {
        most_ns = 2 * c->probe_try_interval_ns;
        answers = 2;
    }
    /* Workers answer at once; an answer that comes even later is still accepted. */
    uint64_t enough_ns = answers * sync->slowest_ns;
    if (enough_ns < 2 * c->gossip_interval_ns)
        enough_ns = 2 * c->gossip_interval_ns;
    return sync->slowest_ns != 0 && enough_ns < most_ns ? enough_ns : most_ns;
}

struct sl_compare sl_sync_comparison(const struct sl_engine *e, const struct sl_sync *sync,
                                     const struct sl_pull *pull, uint8_t *frame,
                                     uint32_t length_bytes)
{
    uint32_t live = sl_sync_totals(e, sync)->live_count;
    return (struct sl_compare){
        .store = e->stores[sync->subject->kind],
        .self_id = e->self_id,
        .now_ns = e->now_ns,
        .salt = sync->salt,
        .first_id = pull->first_id,
        .last_id = pull->last_id,
        .live_count = live > sync->their_count ? live : sync->their_count,
        .work = sl_sync_is_of_members(sync) ? SL_COMPARE_WORK : SL_COMPARE_WORK_STATE,
        .out = frame + length_bytes,
        .room_bytes = pull->most_bytes - length_bytes,
    };
}

/* Finds the next part that differs and that no exchange compares yet. false: there is none. */
static bool find_part(struct sl_sync *sync)
{
    for (; sync->next_part < 1u << sync->part_bits; sync->next_part++) {
        if ((sync->differs[sync->next_part / 8] & 0x80 >> sync->next_part % 8) != 0)
            return true;
    }
    return false;
}

static void write_parts(struct sl_sync *sync, struct sl_compare *compare)
{
    while (find_part(sync) &&
           sl_compare_write_digests(compare, sync->part_bits, sync->next_part, SL_FOLLOW_BITS))
        sync->next_part++;
}

static void write_opening(struct sl_compare *compare)
{
    uint32_t bits = SL_DIGEST_BITS_MAX;
    /* More parts than members are a waste; the smallest frame holds 2^6. */
    while (bits > SL_FOLLOW_BITS &&
           (compare->live_count >> bits == 0 || !sl_compare_write_digests(compare, 0, 0, bits)))
        bits--;
    if (compare->length_bytes == 0)
        (void)sl_compare_write_digests(compare, 0, 0, bits);
}

static void write_question(struct sl_sync *sync, struct sl_pull *pull, struct sl_compare *compare)
{
    if (pull->kind == SL_PULL_SPAN)
        sl_spans_ask(sync, pull, compare);
    else if (pull->kind == SL_PULL_OPENING)
        write_opening(compare);
    else if (pull->kind == SL_PULL_FOLLOW)
        write_parts(sync, compare);
    else
        (void)sl_compare_write_items(compare, 0, 0);
}

/* A member that has not validated this node answers with no more bytes than it got, and a joiner
 * asks many such members. It does not answer requests about other state at all. */
static bool may_be_unvalidated(const struct sl_sync *sync, const struct sl_pull *pull)
{
    return sl_sync_is_of_members(sync) && (pull->failures > 0 || sync->joining || !sync->is_known);
}

/* The length to which a request is padded, so that any claim fits the answer. Whole frames need
 * fewer round trips, but members cannot refuse them. So they wait until a wide window shows that
 * the cluster is large, and has room. */
static uint32_t padded_bytes(const struct sl_sync *sync, const struct sl_pull *pull)
{
    if (!may_be_unvalidated(sync, pull))
        return 0;
    if (sync->window <= SL_PULLS_MIN)
        return SL_FRAME_BYTES_MIN;
    return pull->most_bytes < SL_FRAME_BYTES ? pull->most_bytes : SL_FRAME_BYTES;
}

/* This node may be the only member that the other view lacks. So opening requests, and all requests
 * of a joiner, carry its claim. */
static bool needs_claim(const struct sl_sync *sync, const struct sl_pull *pull)
{
    bool is_opening = pull->kind == SL_PULL_OPENING || pull->kind == SL_PULL_WALK_OPENING;
    return may_be_unvalidated(sync, pull) || (is_opening && sl_sync_is_of_members(sync));
}

/* An exchange is a request, an answer, and then the records of both sides. Those under way have
 * most of that still to send. Requests about other state than members also leave room to answer
 * those of others: a node that asks up to its limit would refuse them all. */
static bool has_room(struct sl_engine *e, const struct sl_sync *sync, const struct sl_pull *pull)
{
    bool is_of_members = sl_sync_is_of_members(sync);
    uint64_t frames = is_of_members ? 2 : 4;
    for (uint32_t i = 0; i < sync->pull_count; i++) {
        const struct sl_pull *other = &sync->pulls[i];
        if (other != pull && other->kind != SL_PULL_FREE && !other->waits_to_ask)
            frames += is_of_members ? 4 : 1;
    }
    uint64_t bytes = frames * e->config.frame_bytes;
    return is_of_members ? sl_engine_has_room(e, bytes)
                         : sl_budget_state(e, bytes, sync->subject->kind == SL_STORE_FACTS);
}

/* Sessions about members go first. Those about other state use what is left of the byte cap, so
 * their waiting is not counted as a drop. Hard facts wait only for a joiner's first view, because a
 * liar could keep the members' sessions going, and so delay its own revocation. */
static bool may_ask(struct sl_engine *e, const struct sl_sync *sync, const struct sl_pull *pull)
{
    const struct sl_sync *members = sl_sync_row(e, SL_STORE_MEMBERS);
    if (sync != members && members->active &&
        (members->joining || sync->subject->kind != SL_STORE_FACTS))
        return false;
    if (has_room(e, sync, pull))
        return true;
    if (sl_sync_is_of_members(sync))
        sl_engine_drop(e, SL_DROP_BYTE_CAP);
    return false;
}

uint32_t sl_sync_begin_request(struct sl_engine *e, const struct sl_sync *sync,
                               const struct sl_pull *pull, struct sl_buffer *buffer,
                               bool with_claim)
{
    struct sl_sync_body body = {pull->first_id,   pull->last_id,
                                sync->salt,       sl_sync_totals(e, sync)->live_count,
                                pull->most_bytes, (uint8_t)sync->subject->kind};
    return sl_request_begin(e, buffer, pull->number, &body, with_claim);
}

void sl_sync_end_turn(struct sl_engine *e, const struct sl_sync *sync, const struct sl_pull *pull,
                      uint8_t *frame, uint32_t length_bytes)
{
    frame[SL_HEADER_TYPE_AT] = (uint8_t)sync->subject->answer;
    if (length_bytes > SL_FRAME_BYTES_MIN)
        sl_pmtu_doubt(e, pull->zone);
}

/* Sends the exchange's request, or waits for the byte cap. */
static void ask_now(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull)
{
    struct sl_buffer buffer;
    /* After a missing answer short frames are tried, because the path may drop long ones. The
     * first missing answer about state is more likely a refusal for lack of room. */
    bool is_short = pull->failures > (pull->kind == SL_PULL_SPAN ? 1 : 0);
    pull->most_bytes = is_short ? SL_FRAME_BYTES_MIN : sl_pmtu_bytes(e, pull->zone);
    uint64_t wait_ns = sl_sync_patience_ns(e, sync);
    uint32_t pad_bytes = padded_bytes(sync, pull);
    pull->waits_to_ask = !may_ask(e, sync, pull);
    if (pull->waits_to_ask) {
        wait_ns = NO_ROOM_WAIT_NS;
    } else {
        uint32_t length = sl_sync_begin_request(e, sync, pull, &buffer, needs_claim(sync, pull));
        if (length != 0) {
            struct sl_compare compare = sl_sync_comparison(e, sync, pull, buffer.bytes, length);
            write_question(sync, pull, &compare);
            pull->asked_ns = e->now_ns;
            pull->asked_bytes =
                sl_request_send(e, &buffer, length + compare.length_bytes, pad_bytes, &pull->to);
            if (!sl_sync_is_of_members(sync))
                sl_budget_repair_sent(e, pull->asked_bytes);
        }
    }
    sl_timer_set(&e->timers, &pull->timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}

static bool is_seed(const struct sl_engine *e, uint64_t id)
{
    for (uint32_t i = 0; i < e->sync->join.seed_count; i++) {
        if (e->sync->join.seed_ids[i] == id)
            return true;
    }
    return false;
}

/* A joiner that knows few members prefers seeds, because thousands that start at once know the same
 * few, and seeds have a higher byte cap. A silent seed may be out of reach for this node alone. */
#define FEW_MEMBERS    64
#define SILENCES_BORNE 1

static bool pick_responder(struct sl_engine *e, struct sl_endpoint *out, uint32_t *zone)
{
    const struct sl_responder *one = sl_responders_pick(&e->responders, &e->random);
    if (one == NULL)
        return false;
    uint64_t word;
    uint32_t slot = sl_view_find(e->view, one->id, &word);
    if (slot != SL_SLOT_NONE && !sl_word_is_live(word))
        return false;
    *out = one->endpoint;
    *zone = sl_pmtu_zone(e, slot);
    return true;
}

static bool pulls_first_view(const struct sl_sync *sync)
{
    return sync->joining && sl_sync_is_of_members(sync);
}

/* A member that has not answered may not be where it claims to be. A joiner must ask such members,
 * or the few that it has validated would have to serve all joiners; but it asks each address once.
 */
static bool may_be_asked(struct sl_engine *e, const struct sl_sync *sync, uint32_t slot)
{
    const struct sl_endpoint at = sl_engine_endpoint(e, slot);
    return sl_view_is_validated(e->view, slot) ||
           (pulls_first_view(sync) && (is_seed(e, sl_view_slot_id(e->view, slot)) ||
                                       sl_silent_addresses_sync(&e->silent, &at)));
}

static bool suits(const struct sl_engine *e, const struct sl_sync *sync, uint32_t slot,
                  bool wants_seed)
{
    if (!pulls_first_view(sync) && !sl_view_is_validated(e->view, slot))
        return false;
    /* A joiner's first views are full of seeds, so it spares them. With a whole view it does not,
     * because after a start of all nodes the seeds are the first members that have joined. */
    if (sync->joining && sync->is_quiet && !wants_seed)
        return true;
    return !sl_sync_is_of_members(sync) || is_seed(e, sl_view_slot_id(e->view, slot)) == wants_seed;
}

static bool pick_unequal(struct sl_engine *e, const struct sl_sync *sync, struct sl_endpoint *out,
                         uint32_t *zone)
{
    uint32_t count = sync->unequal_count;
    if (count == 0 || sync->spans.is_behind) /* then any other member has more items */
        return false;
    const struct sl_sync_peer *peer = &sync->unequal[sl_random_below(
        &e->random, count < SL_SYNC_UNEQUAL ? count : SL_SYNC_UNEQUAL)];
    *out = peer->endpoint;
    *zone = peer->zone;
    return true;
}

bool sl_sync_pick_peer(struct sl_engine *e, const struct sl_sync *sync, uint32_t silences,
                       struct sl_endpoint *out, uint32_t *zone)
{
    if (pick_unequal(e, sync, out, zone))
        return true;
    /* While most members are silent, all random picks may be dead or invented. */
    if (sl_health_is_mostly_silent(&e->health) && pick_responder(e, out, zone))
        return true;
    bool wants_seed = sync->joining && e->peers.count < FEW_MEMBERS && silences <= SILENCES_BORNE;
    uint32_t slots[SL_PICK_MAX];
    uint32_t count = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots, 4);
    uint32_t slot = SL_SLOT_NONE;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_endpoint endpoint = sl_engine_endpoint(e, slots[i]);
        if (!sl_endpoint_is_set(&endpoint))
            continue;
        slot = slots[i];
        if (suits(e, sync, slot, wants_seed))
            break;
    }
    if (slot == SL_SLOT_NONE)
        return false;
    if (!may_be_asked(e, sync, slot)) {
        sl_probe_validate(e, slot);
        if (sl_choice_validated(e, SL_SLOT_NONE, &slot, 1) == 0)
            return pick_responder(e, out, zone);
    }
    *out = sl_engine_endpoint(e, slot);
    *zone = sl_pmtu_zone(e, slot);
    return true;
}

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
    ask_now(e, sync, pull);
}

/* ---- sessions: their beginning, exchanges and end ---- */

/* Stores up to this size are compared by item: the hashes are shorter than digests. */
#define SMALL_STORE            64
/* Stores agree, apart from churn, if a session changed at most one in AGREEMENT_SHARE items. */
#define AGREEMENT_SHARE        1024
/* A joiner uses this share while most members are silent. They die by the hundred or were invented,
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

static void set_their_count(struct sl_engine *e, struct sl_sync *sync, uint32_t count)
{
    sync->their_count = count;
    if (pulls_first_view(sync))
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
    set_their_count(e, sync, 0);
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
    set_their_count(e, sync, 0);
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
    SL_STAT(e, syncs_ended);
    sl_count(&e->stats.syncs_failed, sync->failed);
    sl_count(&e->stats.sync_learned, learned(e, sync));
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
    bool is_churning = sync->joining && sl_health_is_mostly_silent(&e->health);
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

/* Assigns the parts or ranges that are left to free exchanges, up to the window. The window grows
 * by one with each answer, and halves after a missing one (Jacobson 1988). It begins with one,
 * because thousands of joiners that start at once know the same few members and would overload
 * them. */
static void assign_pulls(struct sl_engine *e, struct sl_sync *sync)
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
        else if (find_part(sync))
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
static void put_off(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull)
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
        ask_now(e, sync, pull);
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
        assign_pulls(e, sync);
        return;
    }
    put_off(e, sync, pull);
}

/* ---- handling answers ---- */

/* Turns of one exchange: opening, levels down to 2^-32 of all ids, items, wants. */
#define TURNS_MAX       12
/* Frames of one turn: the records of the widest range of a walk. */
#define TURN_FRAMES_MAX 6

static uint32_t count_bits(const uint8_t *map, uint32_t bytes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < bytes; i++)
        count += (uint32_t)__builtin_popcount(map[i]);
    return count;
}

/* Notes the parts that differ but did not fit into the answer, so that this node compares them.
 * true: there are too many for that. */
static bool note_parts(struct sl_sync *sync, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_digest d;
    while (sl_digest_next(&cursor, &d)) {
        if (d.type == SL_RECORD_DIFFERS && d.depth == 0) {
            memcpy(sync->differs, d.bytes, d.count / 8);
            if (2 * count_bits(sync->differs, d.count / 8) > d.count)
                return true;
            sync->part_bits = d.bits;
            sync->next_part = 0;
        } else if (sync->part_bits != 0 && d.depth == sync->part_bits) {
            sync->differs[d.bucket / 8] &= (uint8_t) ~(0x80 >> d.bucket % 8); /* in the answer */
        }
    }
    return false;
}

static bool has_digests(const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_digest digest;
    return sl_digest_next(&cursor, &digest);
}

/* Sends one frame of this side's turn. It goes where the request went, because the answer's source
 * address may be forged. */
static bool send_turn(struct sl_engine *e, const struct sl_sync *sync, struct sl_pull *pull,
                      const struct sl_input *input, uint32_t skip, struct sl_compare *compare)
{
    struct sl_buffer buffer;
    uint32_t length = sl_sync_begin_request(e, sync, pull, &buffer, false);
    if (length == 0)
        return false;
    *compare = sl_sync_comparison(e, sync, pull, buffer.bytes, length);
    compare->skip = skip;
    sl_compare_turn(compare, input->records, input->records_bytes);
    length += compare->length_bytes;
    if (compare->asks_bytes == 0)
        sl_sync_end_turn(e, sync, pull, buffer.bytes, length);
    sl_engine_send(e, &buffer, length, SL_CLASS_BULK, &pull->to, 1);
    return true;
}

/* Takes this side's turn, in a few frames if the other side wants many records. true: an answer
 * will follow. */
static bool take_turn(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull,
                      const struct sl_input *input)
{
    struct sl_compare compare = {.asks_bytes = 0};
    uint32_t written = 0;
    if (!has_digests(input))
        return false;
    for (uint32_t i = 0; i < TURN_FRAMES_MAX; i++) {
        bool sent = send_turn(e, sync, pull, input, written, &compare);
        written += compare.written;
        compare.left_out |= !sent;
        if (!sent || compare.asks_bytes != 0 || !compare.left_out)
            break;
    }
    sync->records_sent += written;
    sync->failed |= compare.left_out;
    return compare.asks_bytes != 0;
}

/* An answer longer than its request shows that this node is validated to the other one. An
 * incomplete answer that is not longer shows that it may not be. */
static void note_length(struct sl_sync *sync, const struct sl_pull *pull,
                        const struct sl_input *input)
{
    uint32_t least = sl_frame_records_at(SL_FRAME_SYNC) + input->records_bytes;
    if (least > pull->asked_bytes)
        sync->is_known = true;
    else if (input->body.sync.last_id < pull->last_id)
        sync->is_known = false;
}

/* Notes whether long frames pass. The answer may have been longer than `least`, because workers
 * drop records that are no news. */
static void note_path(struct sl_engine *e, const struct sl_pull *pull, const struct sl_input *input)
{
    uint32_t least = sl_frame_records_at(SL_FRAME_SYNC) + input->records_bytes;
    sl_pmtu_passed(e, pull->zone, least > pull->asked_bytes ? least : pull->asked_bytes);
}

/* The count decides how narrow ranges are. More items than this store can hold are of no use. */
static void note_count(struct sl_engine *e, struct sl_sync *sync, uint32_t live_count)
{
    const uint32_t most = e->stores[sync->subject->kind]->config.max_items;
    if (live_count > sync->their_count)
        set_their_count(e, sync, live_count < most ? live_count : most);
}

static bool is_answer(const struct sl_sync *sync, const struct sl_input *input)
{
    const struct sl_pull *pull = &sync->pulls[input->header.probe % sync->pull_count];
    const struct sl_sync_body *body = &input->body.sync;
    return sync->active && pull->kind != SL_PULL_FREE && pull->number == input->header.probe &&
           body->salt == sync->salt && body->first_id == pull->first_id;
}

/* Was its sender asked for a claim (gossip/member/admission.h)? */
static bool is_asked_claim(const struct sl_engine *e, const struct sl_input *input)
{
    return input->header.probe == sl_admission_question(e, input->header.sender_id, &input->from);
}

bool sl_sync_is_asked(const struct sl_engine *e, const struct sl_input *input)
{
    bool is_of_join = input->header.probe != 0 && input->header.probe == e->sync->join.ask_number;
    return is_of_join || is_asked_claim(e, input) ||
           is_answer(sl_sync_row(e, SL_STORE_MEMBERS), input);
}

bool sl_sync_is_reply(const struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_header *header = &input->header;
    if (header->type != SL_FRAME_SYNC && header->type != SL_FRAME_STATE)
        return false;
    if (e->phase == SL_PHASE_JOINING && header->probe != 0 &&
        header->probe == e->sync->join.ask_number)
        return true;
    const uint8_t kind = input->body.sync.kind;
    return kind < SL_STORE_KINDS && is_answer(sl_sync_row(e, (enum sl_store_kind)kind), input);
}

bool sl_sync_is_by_asked(const struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_sync *sync = sl_sync_row(e, SL_STORE_MEMBERS);
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (slot == SL_SLOT_NONE || input->is_by_group || !is_answer(sync, input))
        return false;
    struct sl_endpoint asked = sync->pulls[input->header.probe % sync->pull_count].to;
    struct sl_endpoint held = sl_engine_endpoint_in(e, slot, asked.plane);
    return sl_endpoint_equal(&asked, &held) && sl_ip_equal(&asked, &input->from);
}

void sl_sync_answer(struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_sync_body *body = &input->body.sync;
    if (body->kind >= SL_STORE_KINDS) {
        sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    struct sl_sync *sync = sl_sync_row(e, (enum sl_store_kind)body->kind);
    struct sl_pull *pull = &sync->pulls[input->header.probe % sync->pull_count];
    if (pull->number == input->header.probe) /* the exchange may be over for this node */
        sl_budget_answered(e, input);
    if (is_asked_claim(e, input)) {
        sl_member_validate(e, input->header.sender_id, &input->from);
        return;
    }
    if (!is_answer(sync, input)) {
        if (body->kind != SL_STORE_MEMBERS)
            sl_sync_note_repaired(sync);
        if (input->header.probe != 0) /* 0: a request that waits for no answer */
            sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    if (sl_ip_equal(&input->from, &pull->to))
        sl_member_validate(e, input->header.sender_id, &input->from);
    note_count(e, sync, body->live_count);
    if (pull->kind == SL_PULL_OPENING || pull->kind == SL_PULL_WALK_OPENING)
        sync->has_settled |= (input->header.unsettled & SL_UNSETTLED_JOINING) == 0;
    sl_timer_cancel(&e->timers, &pull->timer);
    note_length(sync, pull, input);
    note_path(e, pull, input);
    if (sync->window < sync->pull_count && sync->window < sl_sync_pulls_for(sync->their_count))
        sync->window++;
    if (e->now_ns - pull->asked_ns > sync->slowest_ns)
        sync->slowest_ns = e->now_ns - pull->asked_ns;
    if (pull->kind == SL_PULL_SPAN) {
        sl_spans_answer(e, sync, pull, input);
        assign_pulls(e, sync);
        return;
    }
    if (pull->kind == SL_PULL_OPENING && pull->turns == 0 && note_parts(sync, input)) {
        sl_sync_release(e, pull);
        sl_walk_begin(e, sync);
        assign_pulls(e, sync);
        return;
    }
    bool more = take_turn(e, sync, pull, input);
    pull->turns++;
    if (pull->kind == SL_PULL_WALK || pull->kind == SL_PULL_WALK_OPENING) {
        sl_walk_answer(e, sync, pull, input);
    } else if (more && pull->turns < TURNS_MAX) {
        sl_timer_set(&e->timers, &pull->timer, e->now_ns + sl_sync_patience_ns(e, sync));
    } else {
        sl_sync_release(e, pull);
    }
    assign_pulls(e, sync);
}
