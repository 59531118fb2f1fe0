/* SPDX-License-Identifier: BSD-3-Clause */
/* The third stage: acts on one opened frame. */
#include "lib/fastpath/backlog.h"
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/fastpath/sealed_private.h"
#include "lib/modules/lease/lease_record.h"
#include "lib/wire/frame_take.h"

/* Least time between two reports to the engine that settled views differ; it acts once they differ
 * for longer than the spread time. */
#define MISMATCH_INTERVAL_NS 100000000ull

static const uint8_t class_of_type[] = {
#define CLASS(number, name, body, traffic, ...) [number] = SL_CLASS_##traffic,
    SL_FRAME_TYPES(CLASS)
#undef CLASS
};

static bool is_of(const struct sl_endpoint *own, const struct sl_endpoint *from)
{
    return sl_endpoint_is_set(own) && sl_ip_equal(own, from);
}

static bool is_own_address(const struct sl_fast *fast, const struct sl_endpoint *from)
{
    return is_of(&fast->self_v4, from) || is_of(&fast->self_v6, from) ||
           is_of(&fast->bound_v4, from) || is_of(&fast->bound_v6, from) ||
           is_of(&fast->self_second, from) || is_of(&fast->bound_second, from);
}

static enum sl_verdict hand_to_engine(struct sl_frame_ctx *pass, bool urgent)
{
    pass->to_engine = true;
    pass->urgent |= urgent;
    return SL_VERDICT_DONE;
}

static inline bool may_ack(struct sl_frame_ctx *pass)
{
    if (sl_backlog_is_read(pass->lane, pass->now_ns) && !sl_backlog_may_ack(pass))
        return false;
    return pass->is_load_low || sl_frame_ctx_may_ack_under_load(pass);
}

static inline enum sl_verdict answer_ping(struct sl_frame_ctx *pass)
{
    const struct sl_probe_body *body = &pass->body.probe;
    /* Even without an ACK, the frame's records count, and so does its word for this node. */
    if (!may_ack(pass)) {
        pass->to_engine = pass->urgent = body->target_word > pass->self_word;
        return SL_VERDICT_DONE;
    }
    bool is_accused = body->target_word > pass->self_word;
    if (is_accused)
        pass->to_engine = pass->urgent = true;
    /* A long answer may be lost on the path, so only a direct question without an accusation gets
     * rumors. Besides, if others hold this node dead, it may have declared them dead by mistake,
     * and such rumors must not spread. */
    bool may_piggyback = !is_accused && pass->frame->header.sender_id == body->prober_id;
    /* If another node of the same name asks, answer with this life's first word: the node that
     * started first keeps the name. */
    bool name_is_disputed = body->prober_id == body->target_id;
    uint64_t word = name_is_disputed ? __atomic_load_n(&pass->fast->birth_word, __ATOMIC_RELAXED)
                                     : pass->self_word;
    sl_be64_store(pass->io->bytes + SL_PROBE_WORD_AT, word);

    uint32_t length_bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    const struct sl_rumor_block *block = __atomic_load_n(&pass->fast->block, __ATOMIC_ACQUIRE);
    if (block != NULL && may_piggyback)
        length_bytes = sl_frame_ctx_piggyback(pass, block, length_bytes);
    sl_count(&pass->lane->counters->pings_answered, 1);
    return sl_frame_ctx_answer(pass, SL_FRAME_ACK, length_bytes, SL_CLASS_PROBE);
}

static enum sl_verdict on_ack(struct sl_frame_ctx *pass)
{
    const struct sl_probe_body *body = &pass->body.probe;
    if (body->prober_id == pass->fast->self_id)
        return hand_to_engine(pass, true);
    /* Relays only the target's own ACK, so only once. Otherwise two members with crossed views
     * could relay it for ever. */
    if (body->target_id != pass->frame->header.sender_id)
        return sl_frame_ctx_drop(pass, SL_DROP_TARGET_MISMATCH);
    if (sl_frame_ctx_sender(pass)->slot == SL_SLOT_NONE)
        return sl_frame_ctx_drop(pass, SL_DROP_SENDER_UNVALIDATED);
    return sl_frame_ctx_relay(pass, SL_FRAME_ACK, body->prober_id);
}

static enum sl_verdict on_probe(struct sl_frame_ctx *pass)
{
    const struct sl_probe_body *body = &pass->body.probe;
    switch (__builtin_expect(pass->frame->header.type, SL_FRAME_PING)) {
    case SL_FRAME_PING:
        if (body->target_id != pass->fast->self_id)
            return sl_frame_ctx_drop(pass, SL_DROP_TARGET_MISMATCH);
        return answer_ping(pass);
    case SL_FRAME_PING_REQ:
        if (body->prober_id != pass->frame->header.sender_id)
            return sl_frame_ctx_drop(pass, SL_DROP_WIRE_FIELD);
        return body->target_id == pass->fast->self_id ? answer_ping(pass) : sl_frame_ctx_help(pass);
    case SL_FRAME_ACK:
        return on_ack(pass);
    default: /* NACK */
        if (body->prober_id != pass->fast->self_id)
            return sl_frame_ctx_drop(pass, SL_DROP_TARGET_MISMATCH);
        return hand_to_engine(pass, true);
    }
}

/* Another node uses this node's id. Its PING to that id is answered, so that both learn of the
 * conflict. Its SYNC_REQUEST is answered as well, because this node may be its only seed. */
static enum sl_verdict on_conflict(struct sl_frame_ctx *pass)
{
    hand_to_engine(pass, true);
    if (pass->frame->header.type == SL_FRAME_PING &&
        pass->body.probe.target_id == pass->fast->self_id)
        return answer_ping(pass);
    if (pass->frame->header.type == SL_FRAME_SYNC_REQUEST)
        return sl_frame_ctx_answer_sync(pass);
    return SL_VERDICT_DONE;
}

static enum sl_verdict dispatch(struct sl_frame_ctx *pass)
{
    const uint8_t type = pass->frame->header.type;
    if (pass->frame->header.sender_id == pass->fast->self_id)
        return on_conflict(pass);
    if (type <= SL_FRAME_PING_REQ)
        return on_probe(pass);
    if (type == SL_FRAME_GOSSIP)
        return SL_VERDICT_DONE;
    if (type == SL_FRAME_SYNC_REQUEST)
        return sl_frame_ctx_answer_sync(pass);
    if (type == SL_FRAME_STATE_REQUEST)
        return sl_frame_ctx_answer_state(pass);
    if (type == SL_FRAME_SYNC || type == SL_FRAME_STATE) {
        pass->digest_bytes = (uint16_t)sl_frame_ctx_keep_digests(pass);
        return hand_to_engine(pass, false);
    }
    return sl_frame_ctx_answer_pull(pass);
}

/* Two members without recent changes must agree; if they do not, records were lost. */
static void compare_views(struct sl_frame_ctx *pass)
{
    const struct sl_view_summary *own = pass->own;
    struct sl_lane *lane = pass->lane;
    if (pass->frame->header.unsettled != 0 ||
        __atomic_load_n(&own->unsettled, __ATOMIC_RELAXED) != 0)
        return;
    sl_count(&lane->counters->view_comparisons, 1);
    if (pass->frame->header.view_hash == __atomic_load_n(&own->view_hash, __ATOMIC_RELAXED))
        return;
    sl_count(&lane->counters->view_mismatches, 1);
    if (lane->mismatch_reported_ns != 0 &&
        pass->now_ns - lane->mismatch_reported_ns < MISMATCH_INTERVAL_NS)
        return;
    lane->mismatch_reported_ns = pass->now_ns;
    pass->to_engine = true;
}

static inline bool is_charged(struct sl_frame_ctx *pass)
{
    return __builtin_expect(pass->is_load_low, 1) || sl_frame_ctx_sender_is_validated(pass);
}

static void hand_over(struct sl_frame_ctx *pass)
{
    struct sl_input *input = pass->input;
    input->received_ns = pass->now_ns;
    input->header = pass->frame->header;
    if (pass->frame->header.type <= SL_FRAME_PING_REQ)
        input->body.probe = pass->body.probe;
    else
        input->body.sync = pass->body.sync;
    input->from = pass->io->from;
    input->urgent = pass->urgent;
    input->has_transitives = pass->has_transitives;
    input->is_checked = input->is_by_group = false;
    if (pass->lane->seal != NULL)
        sl_sealed_note_key(pass->lane->seal, input);
    input->uncharged_bytes = is_charged(pass) ? 0 : pass->received_bytes;
    input->unanswered_bytes =
        pass->received_bytes > pass->sent_bytes ? pass->received_bytes - pass->sent_bytes : 0;
    input->record_count = pass->novel_count;
    input->records_bytes = (uint16_t)(pass->novel_bytes + pass->digest_bytes);
    for (uint32_t i = 0; i < pass->confirmed_count; i++)
        pass->lane->confirmed[pass->confirmed[i] >> 56] = pass->confirmed[i];
    sl_count(&pass->lane->counters->records_new, pass->novel_count);
    pass->io->to_engine = true;
}

_Static_assert(SL_LANE_CONFIRMED == 1 << (64 - 56), "the top byte is the place");

/* false: a field has a forbidden value. */
static inline bool read_body(struct sl_frame_ctx *pass, uint8_t type)
{
    struct sl_sync_body *sync = &pass->body.sync;
    pass->records_at = sl_frame_records_at(type);
    if (type <= SL_FRAME_PING_REQ) {
        sl_probe_body_take(pass->io->bytes, &pass->body.probe);
        return sl_probe_body_is_good(&pass->body.probe, type);
    }
    memset(&pass->body, 0, sizeof(pass->body));
    if (sl_frame_is_gossip(type))
        return true;
    if (type == SL_FRAME_OLD_COUNTER) /* in the clear: a sealed one ends when it is opened */
        return false;
    sl_sync_body_read(pass->io->bytes, sync);
    return sl_sync_body_is_good(sync, type);
}

/* Is this a PING that looks for another node of this name at this address, or the answer to one? */
static bool is_of_conflict(const struct sl_frame_ctx *pass, uint8_t type)
{
    const struct sl_probe_body *body = &pass->body.probe;
    return (type == SL_FRAME_PING || type == SL_FRAME_ACK) &&
           body->prober_id == pass->fast->self_id && body->target_id == pass->fast->self_id;
}

static inline bool is_of_lease(const struct sl_frame_ctx *pass)
{
    return pass->frame->header.type == SL_FRAME_GOSSIP &&
           sl_lease_record_is(pass->io->bytes + SL_HEADER_BYTES,
                              pass->received_bytes - SL_HEADER_BYTES);
}

/* The last checks that may refuse a frame, once its body and records can be read and before it has
 * any effect. */
static inline enum sl_drop accept(struct sl_frame_ctx *pass)
{
    const struct sl_header *header = &pass->frame->header;
    const uint8_t type = header->type;
    sl_header_take_summary(pass->io->bytes, &pass->frame->header);
    if (!read_body(pass, type))
        return SL_DROP_WIRE_FIELD;
    if (__builtin_expect(__atomic_load_n(&pass->fast->stays_out, __ATOMIC_RELAXED), 0)) {
        if (!sl_frame_is_seed_query(type, &pass->body.sync))
            return SL_DROP_LEFT_CLUSTER;
        pass->to_engine = true; /* for sl_join_admit() */
    }

    struct sl_counters *counters = pass->lane->counters;
    sl_count(&counters->rx_frames[class_of_type[type]], 1);
    sl_count(&counters->rx_bytes[class_of_type[type]], pass->received_bytes);
    if (__builtin_expect(header->sender_id == pass->fast->self_id, 0)) {
        /* An attacker can replay this node's own frames from any address. */
        if (header->boot_salt == sl_lane_boot_salt(pass->lane, pass->fast))
            return SL_DROP_FROM_SELF;
        if (is_own_address(pass->fast, &pass->io->from) && !is_of_conflict(pass, type))
            return SL_DROP_DUPLICATE_NODE;
    }
    return pass->received_bytes == pass->records_at || is_of_lease(pass) || sl_frame_ctx_filter(pass)
               ? SL_DROP_COUNT
               : SL_DROP_RECORD_MALFORMED;
}

/* Many joiners send their gossip to the few members that have answered them. Such a member must
 * save these bytes elsewhere, although it has not validated the senders yet. */
static inline bool is_member_gossip(struct sl_frame_ctx *pass)
{
    return sl_frame_is_gossip(pass->frame->header.type) &&
           sl_frame_ctx_sender(pass)->standing == SL_STANDING_KNOWN;
}

static inline void charge(struct sl_frame_ctx *pass)
{
    struct sl_lane *lane = pass->lane;
    uint32_t bytes = pass->received_bytes + pass->sent_bytes;
    if (!is_charged(pass)) {
        sl_count(&lane->counters->unvalidated_bytes, bytes);
        sl_count(&lane->counters->served_bytes, is_member_gossip(pass) ? bytes : pass->sent_bytes);
        return;
    }
    sl_meter_add(&lane->meter, pass->now_ns, bytes);
    sl_count(&lane->counters->charged_bytes, bytes);
}

static inline void count_records(struct sl_frame_ctx *pass)
{
    struct sl_counters *counters = pass->lane->counters;
    sl_count(&counters->records_stale, pass->stale_count);
    if (__builtin_expect((pass->over_count | pass->unknown_count | pass->ahead_count) != 0, 0)) {
        sl_count(&counters->drops[SL_DROP_TOO_MANY_RECORDS], pass->over_count);
        sl_count(&counters->drops[SL_DROP_MEMBER_UNKNOWN], pass->unknown_count);
        sl_count(&counters->drops[SL_DROP_FUTURE_GENERATION], pass->ahead_count);
    }
}

/* Unvalidated senders' frames have shares of their own (sl_frame_ctx_may_serve()). */
static __attribute__((noinline)) bool is_beyond_share(struct sl_frame_ctx *pass)
{
    const struct sl_header *header = &pass->frame->header;
    uint64_t cap = __atomic_load_n(&pass->fast->bandwidth_limit, __ATOMIC_RELAXED);
    return header->type > SL_FRAME_PING_REQ && sl_frame_ctx_sender_is_validated(pass) &&
           sl_share_take(&pass->lane->shares, header->sender_id, pass->now_ns, pass->received_bytes,
                         cap);
}

static __attribute__((noinline)) enum sl_verdict act_on_lease(struct sl_frame_ctx *pass)
{
    const enum sl_verdict verdict = sl_frame_ctx_take_lease(pass);
    if (verdict == SL_VERDICT_DONE)
        hand_over(pass);
    return verdict;
}

static inline bool is_message(const struct sl_frame_ctx *pass)
{
    return pass->frame->header.type == SL_FRAME_GOSSIP && pass->received_bytes > SL_HEADER_BYTES &&
           pass->io->bytes[SL_HEADER_BYTES] == SL_RECORD_MESSAGE;
}

/* A worker accepts this percentage of the message bandwidth limit from each sender. The margin
 * keeps a sender at its limit from losing messages that were delayed on the way. */
#define MESSAGE_SENDER_PERCENT 125

static __attribute__((noinline)) enum sl_verdict act_on_message(struct sl_frame_ctx *pass)
{
    const struct sl_cpu_account account = {&pass->lane->messages,
                                           MESSAGE_SENDER_PERCENT * SL_CPU_SENDER_PARTS,
                                           sl_share_id(&pass->frame->header)};
    if (sl_frame_ctx_sender(pass)->standing < SL_STANDING_KNOWN || pass->novel_bytes != 0 ||
        !sl_frame_ctx_keep(pass, pass->io->bytes + SL_HEADER_BYTES,
                      sl_be16_load(pass->io->bytes + SL_HEADER_BYTES + 2)))
        return sl_frame_ctx_drop(pass, SL_DROP_MESSAGE_REJECTED);
    if (!sl_cpu_has_credit(account, pass->now_ns)) {
        sl_frame_refuse(pass->lane, pass->frame, SL_DROP_MESSAGE_RATE);
        return SL_VERDICT_DROP;
    }
    sl_cpu_charge(account, pass->now_ns, sl_message_cost_ns(pass->fast, pass->received_bytes));
    pass->is_load_low = true; /* the engine has no bytes to charge to the byte cap */
    hand_over(pass);
    return SL_VERDICT_DONE;
}

static inline enum sl_verdict act(struct sl_frame_ctx *pass)
{
    enum sl_drop refused = accept(pass);
    if (refused != SL_DROP_COUNT)
        return sl_frame_ctx_drop(pass, refused);
    if (__builtin_expect(is_of_lease(pass), 0))
        return act_on_lease(pass);
    if (__builtin_expect(is_message(pass), 0))
        return act_on_message(pass);
    sl_backlog_note_frame(pass->lane, pass->now_ns);
    pass->is_load_low =
        sl_frame_ctx_has_room(pass, SL_HEADER_BYTES + SL_PROBE_BODY_BYTES, SL_LOW_LOAD_SIXTEENTHS);
    if (!pass->is_load_low && is_beyond_share(pass))
        return sl_frame_ctx_drop(pass, SL_DROP_SENDER_RATE_LIMIT);
    enum sl_verdict verdict = dispatch(pass);
    if (verdict == SL_VERDICT_DROP)
        return verdict;
    charge(pass);
    compare_views(pass);
    if (pass->received_bytes != pass->records_at)
        count_records(pass);
    if (pass->to_engine || pass->novel_count != 0)
        hand_over(pass);
    else if (pass->frame->header.type == SL_FRAME_GOSSIP)
        sl_count(&pass->lane->counters->gossip_stale, 1);
    return verdict;
}

void sl_fast_act(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                 struct sl_frame *frame, struct sl_input *input)
{
    struct sl_frame_ctx pass; /* not zeroed as a whole: most of it is only used by rare frames */
    frame->io->to_engine = false;
    if (frame->verdict != SL_VERDICT_DONE)
        return;
    pass.fast = fast;
    pass.lane = lane;
    pass.frame = frame;
    pass.io = frame->io;
    pass.input = input;
    pass.now_ns = now_ns;
    pass.own = fast->own;
    pass.self_word = __atomic_load_n(&pass.own->self_word, __ATOMIC_RELAXED);
    pass.is_load_low = pass.to_engine = pass.urgent = false;
    pass.has_transitives = pass.has_prefetched = false;
    pass.novel_count = pass.novel_bytes = pass.digest_bytes = 0;
    pass.stale_count = pass.over_count = pass.unknown_count = pass.ahead_count =
        pass.confirmed_count = 0;
    pass.received_bytes = frame->io->length_bytes;
    pass.sent_bytes = 0;
    frame->verdict = act(&pass);
}
