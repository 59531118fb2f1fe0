/* SPDX-License-Identifier: BSD-3-Clause */
/* Matches anti-entropy replies to their exchanges, and continues the comparison. Engine thread. */
#include <string.h>

#include "lib/gossip/sync/sync_private.h"

/* Round trips per exchange: enough to narrow down to 2^-32 of the ID space and transfer records. */
#define ROUND_TRIPS_MAX     12
/* Frames per round trip: enough for the records in the widest ID range that walk.c requests. */
#define RESPONSE_FRAMES_MAX 6

static uint32_t count_bits(const uint8_t *map, uint32_t bytes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < bytes; i++)
        count += (uint32_t)__builtin_popcount(map[i]);
    return count;
}

/*
 * Record the ID ranges (parts) that differ but for which the reply has no finer digests, for
 * follow-up exchanges. Return true if more than half differ, so that a range walk is cheaper.
 */
static bool record_differing_parts(struct sl_sync *sync, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_digest digest;
    while (sl_digest_next(&cursor, &digest)) {
        if (digest.type == SL_RECORD_DIFFERS && digest.depth == 0) {
            memcpy(sync->differs, digest.bytes, digest.count / 8);
            if (2 * count_bits(sync->differs, digest.count / 8) > digest.count)
                return true;
            sync->part_bits = digest.bits;
            sync->next_part = 0;
        } else if (sync->part_bits != 0 && digest.depth == sync->part_bits) {
            /* The reply already has finer digests for this part, so it needs no follow-up. */
            sync->differs[digest.bucket / 8] &= (uint8_t)~(0x80 >> digest.bucket % 8);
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

/* Send one follow-up frame. Use the request's destination, as the reply's source may be spoofed. */
static bool send_response_frame(struct sl_engine *e, const struct sl_sync *sync,
                                struct sl_exchange *exchange, const struct sl_input *input,
                                uint32_t skip, struct sl_compare *compare)
{
    struct sl_buffer buffer;
    uint32_t length = sl_sync_alloc_request(e, sync, exchange, &buffer, false);
    if (length == 0)
        return false;
    *compare = sl_sync_init_compare(e, sync, exchange, buffer.bytes, length);
    compare->skip = skip;
    sl_compare_build_reply(compare, input->records, input->records_bytes);
    length += compare->length_bytes;
    sl_sync_send_follow_up(e, sync, exchange, &buffer, length, compare->request_bytes != 0);
    return true;
}

/*
 * Respond to the peer's digests, in several frames if needed. Return true if a reply is expected.
 */
static bool continue_exchange(struct sl_engine *e, struct sl_sync *sync,
                              struct sl_exchange *exchange, const struct sl_input *input)
{
    struct sl_compare compare = {.request_bytes = 0};
    uint32_t written = 0;
    if (!has_digests(input))
        return false;
    for (uint32_t i = 0; i < RESPONSE_FRAMES_MAX; i++) {
        bool sent = send_response_frame(e, sync, exchange, input, written, &compare);
        written += compare.written;
        compare.is_truncated |= !sent;
        if (!sent || compare.request_bytes != 0 || !compare.is_truncated)
            break;
    }
    sync->records_sent += written;
    sync->failed |= compare.is_truncated;
    return compare.request_bytes != 0;
}

/*
 * A reply larger than its request proves that the peer has validated this node. A truncated reply
 * that is no larger suggests that it has not.
 */
static void infer_validated_by_peer(struct sl_sync *sync, const struct sl_exchange *exchange,
                                    const struct sl_input *input)
{
    uint32_t reply_bytes = sl_frame_records_offset(SL_FRAME_SYNC) + input->records_bytes;
    if (reply_bytes > exchange->request_bytes)
        sync->is_validated_by_peer = true;
    else if (input->body.sync.last_id < exchange->last_id)
        sync->is_validated_by_peer = false;
}

/*
 * Report the larger of the request and the reply as a working frame size. The reply's size is only
 * a lower bound, because workers strip records that are already known.
 */
static void update_pmtu(struct sl_engine *e, const struct sl_exchange *exchange,
                        const struct sl_input *input)
{
    uint32_t reply_bytes = sl_frame_records_offset(SL_FRAME_SYNC) + input->records_bytes;
    sl_pmtu_record_delivery(e, exchange->zone, SL_MAX(reply_bytes, exchange->request_bytes));
}

/*
 * Record the peer's item count, clamped to the local capacity. It determines the width of the ID
 * ranges to request.
 */
static void update_peer_count(struct sl_engine *e, struct sl_sync *sync, uint32_t live_count)
{
    const uint32_t max = sl_store_compared(e->stores[sync->subject->kind])->config.max_items;
    if (live_count > sync->their_count)
        sl_sync_set_peer_count(e, sync, SL_MIN(live_count, max));
}

static bool matches_exchange(const struct sl_sync *sync, const struct sl_input *input)
{
    const struct sl_exchange *exchange = &sync->pulls[input->header.probe % sync->exchange_count];
    const struct sl_sync_body *body = &input->body.sync;
    return sync->active && exchange->kind != SL_EXCHANGE_FREE &&
           exchange->number == input->header.probe && body->salt == sync->salt &&
           body->first_id == exchange->first_id;
}

/* Return true if the frame replies to a request for one member's claim. */
static bool is_claim_reply(const struct sl_engine *e, const struct sl_input *input)
{
    return sl_admission_has_cookie(e, input, input->header.sender_id);
}

static bool is_join_reply(const struct sl_engine *e, const struct sl_input *input)
{
    return e->phase == SL_PHASE_JOINING && input->header.probe != 0 &&
           input->header.probe == e->sync->join.query_number;
}

bool sl_sync_is_solicited(const struct sl_engine *e, const struct sl_input *input)
{
    return is_join_reply(e, input) || is_claim_reply(e, input) ||
           matches_exchange(sl_sync_get_run(e, SL_STORE_MEMBERS), input);
}

bool sl_sync_is_reply(const struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_header *header = &input->header;
    if (header->type != SL_FRAME_SYNC && header->type != SL_FRAME_STATE)
        return false;
    if (is_join_reply(e, input))
        return true;
    const uint8_t kind = input->body.sync.kind;
    return kind < SL_STORE_KINDS &&
           matches_exchange(sl_sync_get_run(e, (enum sl_store_kind)kind), input);
}

bool sl_sync_is_from_peer(const struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_sync *sync = sl_sync_get_run(e, SL_STORE_MEMBERS);
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (slot == SL_SLOT_NONE || input->used_cluster_key || !matches_exchange(sync, input))
        return false;
    struct sl_endpoint destination = sync->pulls[input->header.probe % sync->exchange_count].to;
    struct sl_endpoint stored = sl_engine_member_plane_endpoint(e, slot, destination.plane);
    return sl_endpoint_equal(&destination, &stored) && sl_ip_equal(&destination, &input->from);
}

static void advance_exchange(struct sl_engine *e, struct sl_sync *sync,
                             struct sl_exchange *exchange, const struct sl_input *input)
{
    if (exchange->kind == SL_EXCHANGE_SPAN) {
        sl_spans_handle_reply(e, sync, exchange, input);
        return;
    }
    if (exchange->kind == SL_EXCHANGE_OPENING && exchange->round_trips == 0 &&
        record_differing_parts(sync, input)) {
        sl_sync_release_exchange(e, exchange);
        sl_walk_start(e, sync);
        return;
    }
    bool more = continue_exchange(e, sync, exchange, input);
    exchange->round_trips++;
    if (exchange->kind == SL_EXCHANGE_WALK || exchange->kind == SL_EXCHANGE_WALK_OPENING)
        sl_walk_handle_reply(e, sync, exchange, input);
    else if (more && exchange->round_trips < ROUND_TRIPS_MAX)
        sl_timer_set(&e->timers, &exchange->timer, e->now_ns + sl_sync_timeout_ns(e, sync));
    else
        sl_sync_release_exchange(e, exchange);
}

void sl_sync_handle_reply(struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_sync_body *body = &input->body.sync;
    if (body->kind >= SL_STORE_KINDS) {
        sl_engine_count_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    struct sl_sync *sync = sl_sync_get_run(e, (enum sl_store_kind)body->kind);
    struct sl_exchange *exchange = &sync->pulls[input->header.probe % sync->exchange_count];
    /* Charge a reply to this node's request to the budget, even if its exchange has ended. */
    if (exchange->number == input->header.probe)
        sl_budget_charge_reply(e, input);
    /* A cookie names the peer, or the member whose claim it repeats (member/admission.c). */
    if (is_claim_reply(e, input) || sl_admission_has_cookie(e, input, body->first_id)) {
        sl_member_validate_address(e, input->header.sender_id, &input->from);
        return;
    }
    if (!matches_exchange(sync, input)) {
        if (body->kind != SL_STORE_MEMBERS)
            sl_sync_clear_mismatch(sync);
        if (input->header.probe != 0) /* requests outside an exchange have number 0 */
            sl_engine_count_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    if (sl_ip_equal(&input->from, &exchange->to))
        sl_member_validate_address(e, input->header.sender_id, &input->from);
    update_peer_count(e, sync, body->live_count);
    if (exchange->kind == SL_EXCHANGE_OPENING || exchange->kind == SL_EXCHANGE_WALK_OPENING)
        sync->is_peer_established |= (input->header.unsettled & SL_UNSETTLED_JOINING) == 0;
    sl_timer_cancel(&e->timers, &exchange->timer);
    infer_validated_by_peer(sync, exchange, input);
    update_pmtu(e, exchange, input);
    if (sync->window < sync->exchange_count &&
        sync->window < sl_sync_max_exchanges(sync->their_count))
        sync->window++;
    if (e->now_ns - exchange->requested_ns > sync->slowest_ns)
        sync->slowest_ns = e->now_ns - exchange->requested_ns;
    advance_exchange(e, sync, exchange, input);
    sl_sync_fill_window(e, sync);
}
