/* SPDX-License-Identifier: BSD-3-Clause */
/* Matches anti-entropy replies to their exchanges, and continues the comparison. Engine thread. */
#include <string.h>

#include "lib/gossip/sync/sync_private.h"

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
        sl_sync_set_peer_count(e, sync, live_count < most ? live_count : most);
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
        sl_sync_fill_window(e, sync);
        return;
    }
    if (pull->kind == SL_PULL_OPENING && pull->turns == 0 && note_parts(sync, input)) {
        sl_sync_release(e, pull);
        sl_walk_begin(e, sync);
        sl_sync_fill_window(e, sync);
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
    sl_sync_fill_window(e, sync);
}
