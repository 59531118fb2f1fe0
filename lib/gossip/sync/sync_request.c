/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds anti-entropy requests and sends them within the bandwidth limit. Engine thread. */
#include "lib/gossip/sync/sync_private.h"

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

bool sl_sync_find_part(struct sl_sync *sync)
{
    for (; sync->next_part < 1u << sync->part_bits; sync->next_part++) {
        if ((sync->differs[sync->next_part / 8] & 0x80 >> sync->next_part % 8) != 0)
            return true;
    }
    return false;
}

static void write_parts(struct sl_sync *sync, struct sl_compare *compare)
{
    while (sl_sync_find_part(sync) &&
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
                         : sl_budget_state(e, bytes, sync->subject->kind == SL_STORE_POLICIES);
}

/* Sessions about members go first. Those about other state use what is left of the byte cap, so
 * their waiting is not counted as a drop. Hard facts wait only for a joiner's first view, because a
 * liar could keep the members' sessions going, and so delay its own revocation. */
static bool may_ask(struct sl_engine *e, const struct sl_sync *sync, const struct sl_pull *pull)
{
    const struct sl_sync *members = sl_sync_row(e, SL_STORE_MEMBERS);
    if (sync != members && members->active &&
        (members->joining || sync->subject->kind != SL_STORE_POLICIES))
        return false;
    if (has_room(e, sync, pull))
        return true;
    if (sl_sync_is_of_members(sync))
        sl_engine_drop(e, SL_DROP_BANDWIDTH_LIMIT);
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

void sl_sync_send_request(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull)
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
