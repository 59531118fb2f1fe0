/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The act stage of the fast path: validates a decrypted frame, dispatches on its type, and charges
 * it to the bandwidth limit.
 */
#include "lib/fastpath/backlog.h"
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/fastpath/sealed_private.h"
#include "lib/wire/frame_parse.h"
#include "lib/wire/lease_record.h"
#include "lib/wire/record_prefix.h"

/*
 * Minimum interval between view mismatch reports to the engine, which starts anti-entropy only if
 * the mismatch persists.
 */
#define MISMATCH_INTERVAL_NS (100 * SL_MILLISECOND_NS)

static const uint8_t class_of_type[] = {
#define CLASS(number, name, body, traffic, ...) [number] = SL_CLASS_##traffic,
    SL_FRAME_TYPES(CLASS)
#undef CLASS
};

static bool matches_ip(const struct sl_endpoint *own, const struct sl_endpoint *from)
{
    return sl_endpoint_is_set(own) && sl_ip_equal(own, from);
}

static bool is_own_address(const struct sl_fast *fast, const struct sl_endpoint *from)
{
    return matches_ip(&fast->self_v4, from) || matches_ip(&fast->self_v6, from) ||
           matches_ip(&fast->bound_v4, from) || matches_ip(&fast->bound_v6, from) ||
           matches_ip(&fast->self_second, from) || matches_ip(&fast->bound_second, from);
}

static enum sl_verdict mark_for_engine(struct sl_frame_ctx *ctx, bool urgent)
{
    ctx->to_engine = true;
    ctx->urgent |= urgent;
    return SL_VERDICT_DONE;
}

static inline bool may_send_ack(struct sl_frame_ctx *ctx)
{
    if (sl_backlog_is_draining(ctx->lane, ctx->now_ns) && !sl_backlog_may_ack(ctx))
        return false;
    return ctx->is_load_low || sl_frame_ctx_may_ack_under_load(ctx);
}

static inline enum sl_verdict reply_to_ping(struct sl_frame_ctx *ctx)
{
    const struct sl_probe_body *body = &ctx->body.probe;
    /*
     * Even without an ACK, a PING that reports this node as suspect or dead must reach the engine,
     * which refutes it.
     */
    if (!may_send_ack(ctx)) {
        ctx->to_engine = ctx->urgent = body->target_word > ctx->self_word;
        return SL_VERDICT_DONE;
    }
    bool is_accused = body->target_word > ctx->self_word;
    if (is_accused)
        ctx->to_engine = ctx->urgent = true;
    /*
     * Piggyback gossip only if the probe is direct and does not report this node as suspect or
     * dead. Otherwise an earlier probe has failed, possibly because the path drops large packets. A
     * node that was unreachable may also have wrongly declared others dead, and should not spread
     * that.
     */
    bool may_piggyback = !is_accused && ctx->frame->header.sender_id == body->prober_id;
    /*
     * In a name conflict, reply with this node's initial state word, because the node that started
     * first keeps the name.
     */
    bool name_is_disputed = body->prober_id == body->target_id;
    uint64_t word = name_is_disputed ? __atomic_load_n(&ctx->fast->initial_word, __ATOMIC_RELAXED)
                                     : ctx->self_word;
    sl_be64_store(ctx->io->bytes + SL_PROBE_WORD_AT, word);

    uint32_t length_bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    const struct sl_rumor_block *block = __atomic_load_n(&ctx->fast->block, __ATOMIC_ACQUIRE);
    if (block != NULL && may_piggyback)
        length_bytes = sl_frame_ctx_piggyback(ctx, block, length_bytes);
    sl_counter_add(&ctx->lane->counters->pings_answered, 1);
    if (body->target_word == ctx->self_word)
        sl_counter_add(&ctx->lane->counters->pings_current, 1);
    return sl_frame_ctx_reply(ctx, SL_FRAME_ACK, length_bytes, SL_CLASS_PROBE);
}

static enum sl_verdict on_ack(struct sl_frame_ctx *ctx)
{
    const struct sl_probe_body *body = &ctx->body.probe;
    if (body->prober_id == ctx->fast->self_id)
        return mark_for_engine(ctx, true);
    /*
     * Relay an ACK only if it comes directly from the target. Otherwise, two members with
     * inconsistent views could forward it in a loop.
     */
    if (body->target_id != ctx->frame->header.sender_id)
        return sl_frame_ctx_drop(ctx, SL_DROP_TARGET_MISMATCH);
    if (sl_frame_ctx_sender(ctx)->slot == SL_SLOT_NONE)
        return sl_frame_ctx_drop(ctx, SL_DROP_SENDER_UNVALIDATED);
    return sl_frame_ctx_relay(ctx, SL_FRAME_ACK, body->prober_id);
}

static enum sl_verdict on_probe(struct sl_frame_ctx *ctx)
{
    const struct sl_probe_body *body = &ctx->body.probe;
    switch (__builtin_expect(ctx->frame->header.type, SL_FRAME_PING)) {
    case SL_FRAME_PING:
        if (body->target_id != ctx->fast->self_id)
            return sl_frame_ctx_drop(ctx, SL_DROP_TARGET_MISMATCH);
        return reply_to_ping(ctx);
    case SL_FRAME_PING_REQ:
        if (body->prober_id != ctx->frame->header.sender_id)
            return sl_frame_ctx_drop(ctx, SL_DROP_WIRE_FIELD);
        return body->target_id == ctx->fast->self_id ? reply_to_ping(ctx)
                                                     : sl_frame_ctx_handle_ping_req(ctx);
    case SL_FRAME_ACK:
        return on_ack(ctx);
    default: /* NACK */
        if (body->prober_id != ctx->fast->self_id)
            return sl_frame_ctx_drop(ctx, SL_DROP_TARGET_MISMATCH);
        return mark_for_engine(ctx, true);
    }
}

/*
 * Handle a frame from another node with this node's ID. Reply to its PING so that both detect the
 * conflict, and to its SYNC_REQUEST because this node may be its only seed.
 */
static enum sl_verdict on_name_conflict(struct sl_frame_ctx *ctx)
{
    mark_for_engine(ctx, true);
    if (ctx->frame->header.type == SL_FRAME_PING && ctx->body.probe.target_id == ctx->fast->self_id)
        return reply_to_ping(ctx);
    if (ctx->frame->header.type == SL_FRAME_SYNC_REQUEST)
        return sl_frame_ctx_reply_sync(ctx);
    return SL_VERDICT_DONE;
}

/* The engine needs all records of a LOG frame, because a range also implies deletions. */
static enum sl_verdict on_log_frame(struct sl_frame_ctx *ctx)
{
    if (ctx->fast->stores[SL_STORE_KV] == NULL)
        return SL_VERDICT_DONE;
    if (sl_frame_ctx_sender(ctx)->trust < SL_SENDER_KNOWN)
        return sl_frame_ctx_drop(ctx, SL_DROP_TRANSITIVE_REJECTED);
    if (!sl_frame_ctx_copy_record(ctx, ctx->io->bytes + SL_HEADER_BYTES,
                                  ctx->received_bytes - SL_HEADER_BYTES))
        return sl_frame_ctx_drop(ctx, SL_DROP_TOO_MANY_RECORDS);
    return mark_for_engine(ctx, false);
}

static enum sl_verdict dispatch_frame(struct sl_frame_ctx *ctx)
{
    const uint8_t type = ctx->frame->header.type;
    if (ctx->frame->header.sender_id == ctx->fast->self_id)
        return on_name_conflict(ctx);
    if (type <= SL_FRAME_PING_REQ)
        return on_probe(ctx);
    if (type == SL_FRAME_GOSSIP)
        return SL_VERDICT_DONE;
    if (type == SL_FRAME_SYNC_REQUEST)
        return sl_frame_ctx_reply_sync(ctx);
    if (type == SL_FRAME_STATE_REQUEST)
        return sl_frame_ctx_reply_state(ctx);
    if (type == SL_FRAME_SYNC || type == SL_FRAME_STATE) {
        ctx->digest_bytes = (uint16_t)sl_frame_ctx_copy_digests(ctx);
        return mark_for_engine(ctx, false);
    }
    return type == SL_FRAME_LOG ? on_log_frame(ctx) : sl_frame_ctx_reply_pull(ctx);
}

/*
 * Compare view hashes if neither node has recent changes. A mismatch then means that records were
 * lost, so report it to the engine, at a limited rate.
 */
static void compare_view_hashes(struct sl_frame_ctx *ctx)
{
    const struct sl_view_summary *own = ctx->own;
    struct sl_lane *lane = ctx->lane;
    if (ctx->frame->header.unsettled != 0 ||
        __atomic_load_n(&own->unsettled, __ATOMIC_RELAXED) != 0)
        return;
    sl_counter_add(&lane->counters->view_comparisons, 1);
    if (ctx->frame->header.view_hash == __atomic_load_n(&own->view_hash, __ATOMIC_RELAXED))
        return;
    sl_counter_add(&lane->counters->view_mismatches, 1);
    if (lane->mismatch_reported_ns != 0 &&
        ctx->now_ns - lane->mismatch_reported_ns < MISMATCH_INTERVAL_NS)
        return;
    lane->mismatch_reported_ns = ctx->now_ns;
    ctx->to_engine = true;
}

static inline bool counts_against_bandwidth_limit(struct sl_frame_ctx *ctx)
{
    return __builtin_expect(ctx->is_load_low, 1) || sl_frame_ctx_sender_is_validated(ctx);
}

static void fill_engine_input(struct sl_frame_ctx *ctx)
{
    struct sl_input *input = ctx->input;
    input->received_ns = ctx->now_ns;
    input->header = ctx->frame->header;
    if (ctx->frame->header.type <= SL_FRAME_PING_REQ)
        input->body.probe = ctx->body.probe;
    else
        input->body.sync = ctx->body.sync;
    input->from = ctx->io->from;
    input->urgent = ctx->urgent;
    input->has_transitives = ctx->has_transitives;
    input->is_checked = input->used_cluster_key = false;
    if (ctx->lane->seal != NULL)
        sl_sealed_mark_key_type(ctx->lane->seal, input);
    const bool is_charged = counts_against_bandwidth_limit(ctx) && !ctx->is_excess;
    input->uncharged_bytes = is_charged ? 0 : ctx->received_bytes;
    input->reply_credit_bytes =
        ctx->received_bytes > ctx->sent_bytes ? ctx->received_bytes - ctx->sent_bytes : 0;
    input->record_count = ctx->new_count;
    input->records_bytes = (uint16_t)(ctx->new_bytes + ctx->digest_bytes);
    for (uint32_t i = 0; i < ctx->confirmed_count; i++)
        ctx->lane->confirmed[ctx->confirmed[i] >> 56] = ctx->confirmed[i];
    sl_counter_add(&ctx->lane->counters->records_new, ctx->new_count);
    ctx->io->to_engine = true;
}

static_assert(SL_LANE_CONFIRMED == 1 << (64 - 56), "the top byte is the index");

/* Parse the frame body. Return false if a field is invalid. */
static inline bool read_body(struct sl_frame_ctx *ctx, uint8_t type)
{
    struct sl_sync_body *sync = &ctx->body.sync;
    ctx->records_at = sl_frame_records_offset(type);
    if (type <= SL_FRAME_PING_REQ) {
        sl_probe_body_parse(ctx->io->bytes, &ctx->body.probe);
        return sl_probe_body_is_valid(&ctx->body.probe, type);
    }
    memset(&ctx->body, 0, sizeof(ctx->body));
    if (!sl_frame_has_body(type))
        return true;
    /*
     * Reject OLD_COUNTER frames. They must be encrypted, and the decryption stage has already
     * consumed those that were.
     */
    if (type == SL_FRAME_OLD_COUNTER)
        return false;
    sl_sync_body_read(ctx->io->bytes, sync);
    return sl_sync_body_is_valid(sync, type);
}

/* Return true for a PING or ACK that checks whether another node uses this node's name. */
static bool is_name_conflict_probe(const struct sl_frame_ctx *ctx, uint8_t type)
{
    const struct sl_probe_body *body = &ctx->body.probe;
    return (type == SL_FRAME_PING || type == SL_FRAME_ACK) &&
           body->prober_id == ctx->fast->self_id && body->target_id == ctx->fast->self_id;
}

static inline bool is_lease_frame(const struct sl_frame_ctx *ctx)
{
    return ctx->frame->header.type == SL_FRAME_GOSSIP &&
           sl_is_lease_record(ctx->io->bytes + SL_HEADER_BYTES,
                              ctx->received_bytes - SL_HEADER_BYTES);
}

/* Validate the body and filter the records. Return a drop reason, or SL_DROP_COUNT to accept. */
static inline enum sl_drop validate_frame(struct sl_frame_ctx *ctx)
{
    const struct sl_header *header = &ctx->frame->header;
    const uint8_t type = header->type;
    sl_header_parse_summary(ctx->io->bytes, &ctx->frame->header);
    if (!read_body(ctx, type))
        return SL_DROP_WIRE_FIELD;
    if (__builtin_expect(__atomic_load_n(&ctx->fast->is_rejoin_disabled, __ATOMIC_RELAXED), 0)) {
        if (!sl_frame_is_seed_query(type, &ctx->body.sync))
            return SL_DROP_LEFT_CLUSTER;
        /*
         * Hand the frame to the engine, so that sl_join_admit_frame() sees that another node is
         * trying to join through this one.
         */
        ctx->to_engine = true;
    }

    struct sl_counters *counters = ctx->lane->counters;
    sl_counter_add(&counters->rx_frames[class_of_type[type]], 1);
    sl_counter_add(&counters->rx_bytes[class_of_type[type]], ctx->received_bytes);
    if (__builtin_expect(header->sender_id == ctx->fast->self_id, 0)) {
        /*
         * Recognize this node's own frames by their boot salt, because an attacker can replay them
         * from any address.
         */
        if (header->boot_salt == sl_lane_boot_salt(ctx->lane, ctx->fast))
            return SL_DROP_FROM_SELF;
        if (is_own_address(ctx->fast, &ctx->io->from) && !is_name_conflict_probe(ctx, type))
            return SL_DROP_DUPLICATE_NODE;
    }
    return ctx->received_bytes == ctx->records_at || type == SL_FRAME_LOG || is_lease_frame(ctx) ||
                   sl_frame_ctx_filter_records(ctx)
               ? SL_DROP_COUNT
               : SL_DROP_RECORD_MALFORMED;
}

/*
 * Return true for gossip from a member whose address is not yet validated. This traffic must be
 * accounted for, because joining nodes concentrate their gossip on the few members that have
 * replied to them.
 */
static inline bool is_member_gossip(struct sl_frame_ctx *ctx)
{
    return !sl_frame_has_body(ctx->frame->header.type) &&
           sl_frame_ctx_sender(ctx)->trust == SL_SENDER_KNOWN;
}

/*
 * How long a lane tracks each member's load after the total was last high. Before it starts, one
 * member can exceed its share for a second.
 */
#define BUSY_NS (8 * SL_SECOND_NS)

static inline bool is_lane_busy(const struct sl_frame_ctx *ctx)
{
    return __builtin_expect(ctx->now_ns < ctx->lane->busy_end_ns, 0);
}

/* Add to the load of a validated sender, and return true if that exceeds its share. */
static __attribute__((noinline)) bool add_sender_load(struct sl_frame_ctx *ctx, uint32_t bytes)
{
    if (!sl_frame_ctx_sender_is_validated(ctx))
        return false;
    const uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    const uint64_t sum =
        sl_sender_quota_add(&ctx->lane->loads, ctx->frame->header.sender_id, ctx->now_ns, bytes);
    return sum * ctx->lane->lane_count * 16 > cap * SL_TRAFFIC(SENDER_LOAD).share;
}

static inline void assess_load(struct sl_frame_ctx *ctx)
{
    if (is_lane_busy(ctx))
        ctx->is_excess = add_sender_load(ctx, ctx->received_bytes);
    ctx->is_load_low = sl_frame_ctx_has_bandwidth(ctx, SL_HEADER_BYTES + SL_PROBE_BODY_BYTES,
                                                  SL_TRAFFIC(LOW_LOAD).load);
    if (__builtin_expect(!ctx->is_load_low, 0))
        ctx->lane->busy_end_ns = ctx->now_ns + BUSY_NS;
}

static inline void charge_bandwidth(struct sl_frame_ctx *ctx)
{
    struct sl_lane *lane = ctx->lane;
    uint32_t bytes = ctx->received_bytes + ctx->sent_bytes;
    if (!counts_against_bandwidth_limit(ctx)) {
        sl_counter_add(&lane->counters->unvalidated_bytes, bytes);
        sl_counter_add(&lane->counters->served_bytes,
                       is_member_gossip(ctx) ? bytes : ctx->sent_bytes);
        return;
    }
    if (is_lane_busy(ctx) && add_sender_load(ctx, ctx->sent_bytes)) {
        sl_meter_add(&lane->excess, ctx->now_ns, bytes);
        sl_counter_add(&lane->counters->served_bytes, bytes);
        return;
    }
    sl_meter_add(&lane->meter, ctx->now_ns, bytes);
    sl_counter_add(&lane->counters->charged_bytes, bytes);
}

static inline void count_records(struct sl_frame_ctx *ctx)
{
    struct sl_counters *counters = ctx->lane->counters;
    sl_counter_add(&counters->records_stale, ctx->stale_count);
    if (__builtin_expect((ctx->over_count | ctx->unknown_count | ctx->ahead_count) != 0, 0)) {
        sl_counter_add(&counters->drops[SL_DROP_TOO_MANY_RECORDS], ctx->over_count);
        sl_counter_add(&counters->drops[SL_DROP_MEMBER_UNKNOWN], ctx->unknown_count);
        sl_counter_add(&counters->drops[SL_DROP_FUTURE_GENERATION], ctx->ahead_count);
    }
}

/*
 * Charge a non-probe frame to its validated sender, and return true if that exceeds the sender's
 * quota. Unvalidated senders are limited by sl_frame_ctx_charge_unvalidated() instead.
 */
static __attribute__((noinline)) bool exceeds_sender_quota(struct sl_frame_ctx *ctx)
{
    const struct sl_header *header = &ctx->frame->header;
    uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    return header->type > SL_FRAME_PING_REQ && sl_frame_ctx_sender_is_validated(ctx) &&
           sl_sender_quota_charge(&ctx->lane->shares, header->sender_id, ctx->now_ns,
                                  ctx->received_bytes, cap);
}

static __attribute__((noinline)) enum sl_verdict handle_lease_frame(struct sl_frame_ctx *ctx)
{
    const enum sl_verdict verdict = sl_frame_ctx_handle_lease(ctx);
    if (verdict == SL_VERDICT_DONE)
        fill_engine_input(ctx);
    return verdict;
}

static inline bool is_message(const struct sl_frame_ctx *ctx)
{
    return ctx->frame->header.type == SL_FRAME_GOSSIP && ctx->received_bytes > SL_HEADER_BYTES &&
           ctx->io->bytes[SL_HEADER_BYTES] == SL_RECORD_MESSAGE;
}

/*
 * Per-sender RX limit in each worker, as a percentage of the message bandwidth limit. It exceeds
 * 100 because delayed messages can arrive in bursts.
 */
#define MESSAGE_SENDER_PERCENT 125

/* Other records must not reach the engine this way, which bypasses bandwidth_limit. */
static uint32_t leading_messages_bytes(const struct sl_frame_ctx *ctx)
{
    const uint8_t *frame = ctx->io->bytes;
    uint32_t at = SL_HEADER_BYTES, length = 1;
    for (; length != 0 && at < ctx->received_bytes && frame[at] == SL_RECORD_MESSAGE; at += length)
        length = sl_record_skippable_bytes(frame + at, ctx->received_bytes - at);
    return at - SL_HEADER_BYTES;
}

static __attribute__((noinline)) enum sl_verdict handle_message(struct sl_frame_ctx *ctx)
{
    const struct sl_cpu_account account = {&ctx->lane->messages,
                                           MESSAGE_SENDER_PERCENT * SL_CPU_SENDER_PARTS,
                                           sl_sender_quota_key(&ctx->frame->header)};
    /* Reject before charging, or a holder of the cluster key could spend every member's share. */
    const bool may_be_forged = (ctx->frame->header.lane & SL_LANE_PAIR) == 0 &&
                               __atomic_load_n(&ctx->fast->requires_pair_key, __ATOMIC_RELAXED);
    if (may_be_forged || sl_frame_ctx_sender(ctx)->trust < SL_SENDER_KNOWN || ctx->new_bytes != 0 ||
        !sl_frame_ctx_copy_record(ctx, ctx->io->bytes + SL_HEADER_BYTES,
                                  leading_messages_bytes(ctx)))
        return sl_frame_ctx_drop(ctx, SL_DROP_MESSAGE_REJECTED);
    if (!sl_cpu_has_credit(account, ctx->now_ns)) {
        sl_frame_drop(ctx->lane, ctx->frame, SL_DROP_MESSAGE_RATE);
        return SL_VERDICT_DROP;
    }
    sl_cpu_charge(account, ctx->now_ns, sl_message_cost_ns(ctx->fast, ctx->received_bytes));
    /*
     * Setting is_load_low marks the frame as already charged, so the engine does not count it
     * against the bandwidth limit. Direct messages have a separate limit.
     */
    ctx->is_load_low = true;
    fill_engine_input(ctx);
    return SL_VERDICT_DONE;
}

/* Like handle_message(), for a LOG frame if state has its own bandwidth limit. */
static __attribute__((noinline)) enum sl_verdict
handle_unmetered_log_frame(struct sl_frame_ctx *ctx)
{
    const struct sl_cpu_account account = {&ctx->lane->log_frames,
                                           MESSAGE_SENDER_PERCENT * SL_CPU_SENDER_PARTS,
                                           sl_sender_quota_key(&ctx->frame->header)};
    if (!sl_cpu_has_credit(account, ctx->now_ns)) {
        sl_frame_drop(ctx->lane, ctx->frame, SL_DROP_BANDWIDTH_LIMIT);
        return SL_VERDICT_DROP;
    }
    const enum sl_verdict verdict = on_log_frame(ctx);
    if (verdict == SL_VERDICT_DROP || !ctx->to_engine)
        return verdict;
    sl_cpu_charge(account, ctx->now_ns, sl_state_cost_ns(ctx->fast, ctx->received_bytes));
    ctx->is_load_low = true;
    fill_engine_input(ctx);
    return SL_VERDICT_DONE;
}

static inline enum sl_verdict process_frame(struct sl_frame_ctx *ctx)
{
    enum sl_drop refused = validate_frame(ctx);
    if (refused != SL_DROP_COUNT)
        return sl_frame_ctx_drop(ctx, refused);
    if (__builtin_expect(is_lease_frame(ctx), 0))
        return handle_lease_frame(ctx);
    if (__builtin_expect(is_message(ctx), 0))
        return handle_message(ctx);
    if (__builtin_expect(ctx->frame->header.type == SL_FRAME_LOG, 0) &&
        ctx->fast->state_bandwidth_limit != 0)
        return handle_unmetered_log_frame(ctx);
    sl_backlog_detect(ctx->lane, ctx->now_ns);
    assess_load(ctx);
    if (!ctx->is_load_low && exceeds_sender_quota(ctx))
        return sl_frame_ctx_drop(ctx, SL_DROP_SENDER_RATE_LIMIT);
    enum sl_verdict verdict = dispatch_frame(ctx);
    if (verdict == SL_VERDICT_DROP)
        return verdict;
    charge_bandwidth(ctx);
    compare_view_hashes(ctx);
    if (ctx->received_bytes != ctx->records_at)
        count_records(ctx);
    if (ctx->to_engine || ctx->new_count != 0)
        fill_engine_input(ctx);
    else if (ctx->frame->header.type == SL_FRAME_GOSSIP)
        sl_counter_add(&ctx->lane->counters->gossip_stale, 1);
    return verdict;
}

void sl_fast_act_on_frame(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                          struct sl_frame *frame, struct sl_input *input)
{
    struct sl_frame_ctx ctx; /* not zeroed as a whole: most of it is only used by rare frames */
    frame->io->to_engine = false;
    if (frame->verdict != SL_VERDICT_DONE)
        return;
    ctx.fast = fast;
    ctx.lane = lane;
    ctx.frame = frame;
    ctx.io = frame->io;
    ctx.input = input;
    ctx.now_ns = now_ns;
    ctx.own = fast->summary;
    ctx.self_word = __atomic_load_n(&ctx.own->self_word, __ATOMIC_RELAXED);
    ctx.is_load_low = ctx.to_engine = ctx.is_excess = ctx.urgent = false;
    ctx.has_transitives = ctx.has_prefetched = false;
    ctx.new_count = ctx.new_bytes = ctx.digest_bytes = 0;
    ctx.stale_count = ctx.over_count = ctx.unknown_count = ctx.ahead_count = ctx.confirmed_count =
        0;
    ctx.received_bytes = frame->io->length_bytes;
    ctx.sent_bytes = 0;
    frame->verdict = process_frame(&ctx);
}
