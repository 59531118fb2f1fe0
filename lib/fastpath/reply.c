/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds replies and relays, and enforces their bandwidth and amplification limits. */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/store/view/paths.h"
#include "lib/wire/record.h"

/* Return the largest frame size that the path to the sender supports. */
static uint32_t pmtu_bytes(struct sl_frame_ctx *ctx)
{
    const struct sl_fast *fast = ctx->fast;
    uint32_t min_pmtu = __atomic_load_n(&fast->pmtu_bytes_min, __ATOMIC_RELAXED);
    if (min_pmtu == fast->frame_bytes || sl_frame_ctx_sender(ctx)->trust < SL_SENDER_KNOWN)
        return min_pmtu;
    uint32_t slot = sl_frame_ctx_sender(ctx)->slot;
    uint16_t zone = __atomic_load_n(&fast->zone_of_slot[slot], __ATOMIC_RELAXED);
    return __atomic_load_n(&fast->pmtu_bytes[zone], __ATOMIC_RELAXED);
}

uint32_t sl_frame_ctx_max_reply_bytes(struct sl_frame_ctx *ctx)
{
    const uint32_t pmtu = pmtu_bytes(ctx);
    const uint32_t limit = SL_MIN(ctx->io->capacity_bytes, pmtu);
    return ctx->received_bytes < limit && !sl_frame_ctx_sender_is_validated(ctx)
               ? ctx->received_bytes
               : limit;
}

/* Count a sync request for its source address, and return the sixteenths that it may use. */
static uint64_t unvalidated_sync_share(struct sl_frame_ctx *ctx, uint32_t bytes, uint64_t cap)
{
    struct sl_lane *lane = ctx->lane;
    const uint64_t sum = sl_sender_quota_add(
        &lane->loads, sl_cpu_sender_from_address(&ctx->io->from), ctx->now_ns, bytes);
    const bool is_light = sum * lane->lane_count * SL_LIGHT_JOINER_DIVISOR <= cap;
    return SL_TRAFFIC(UNVALIDATED_SYNCS).share - (is_light ? 0u : 1u);
}

bool sl_frame_ctx_charge_unvalidated(struct sl_frame_ctx *ctx, uint32_t bytes,
                                     enum sl_class traffic)
{
    struct sl_lane *lane = ctx->lane;
    bool is_ack = traffic == SL_CLASS_PROBE;
    if (is_ack && ctx->is_load_low)
        return true;
    struct sl_meter *meter = is_ack ? &lane->unvalidated_acks : &lane->unvalidated_syncs;
    uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    uint64_t share =
        is_ack ? SL_TRAFFIC(UNVALIDATED_ACKS).share : unvalidated_sync_share(ctx, bytes, cap);
    uint64_t sum = sl_meter_sum(meter, ctx->now_ns) + bytes;
    if (sum * lane->lane_count * 16 > cap * share) {
        sl_counter_add(&lane->counters->drops[SL_DROP_UNVALIDATED_LIMIT], 1);
        return false;
    }
    sl_meter_add(meter, ctx->now_ns, bytes);
    /* Count the request, assuming that it is as large as the reply. The reply is counted later. */
    if (!ctx->is_load_low)
        sl_counter_add(&lane->counters->served_bytes, bytes);
    return true;
}

/* Return the length of the longest prefix of whole records that fits in `capacity`. */
static uint32_t rumor_bytes_within_capacity(const struct sl_rumor_block *block, uint32_t capacity)
{
    if (block->bytes <= capacity)
        return block->bytes;
    uint32_t fit = 0, next = 0;
    while (next <= capacity) {
        fit = next;
        next += sl_be16_load(block->records + next + 2);
    }
    return fit;
}

/*
 * Return how many rumor bytes this reply may piggyback. A lane skips peers to which it recently
 * sent this block of rumors, so frequent PINGs from one sender cannot exhaust the quota.
 */
static uint32_t piggyback_limit(struct sl_frame_ctx *ctx, uint64_t key)
{
    struct sl_lane *lane = ctx->lane;
    if (lane->blocks_sent[key >> 54] == key ||
        !sl_frame_ctx_has_bandwidth(ctx, SL_RUMOR_BLOCK_BYTES, SL_TRAFFIC(PIGGYBACK).load))
        return 0;
    uint64_t quota = ctx->fast->piggyback_bytes_per_second / lane->lane_count;
    uint64_t sent = sl_meter_sum(&lane->piggybacked, ctx->now_ns);
    return sent < quota ? (uint32_t)(quota - sent) : 0;
}

static_assert(SL_LANE_BLOCKS == 1 << (64 - 54), "the top ten bits are the index");

uint32_t sl_frame_ctx_piggyback(struct sl_frame_ctx *ctx, const struct sl_rumor_block *block,
                                uint32_t length_bytes)
{
    uint64_t key =
        sl_lane_sent_block_hash(ctx->frame->header.sender_id, &ctx->io->from, block->number);
    uint32_t quota = piggyback_limit(ctx, key);
    uint32_t limit = sl_frame_ctx_max_reply_bytes(ctx);
    if (limit <= length_bytes)
        return length_bytes;
    uint32_t free_bytes = limit - length_bytes;
    uint32_t bytes = rumor_bytes_within_capacity(block, SL_MIN(free_bytes, quota));
    if (bytes == 0)
        return length_bytes;
    memcpy(ctx->io->bytes + length_bytes, block->records, bytes);
    ctx->lane->blocks_sent[key >> 54] = key;
    sl_meter_add(&ctx->lane->piggybacked, ctx->now_ns, bytes);
    return length_bytes + bytes;
}

/*
 * After a stall, the RX queue holds every retry of each probe, from the prober and all its helpers.
 * Above a quarter of the bandwidth limit, ACK a probe at most once directly and twice per helper
 * zone. Zones and planes are counted separately, because a one-way partition may block the return
 * path through one of them.
 */
#define ACKS_DIRECT  1
#define ACKS_RELAYED 2

static enum sl_ping_rank classify_ping(struct sl_frame_ctx *ctx, uint32_t bytes, uint64_t cap)
{
    const struct sl_header *header = &ctx->frame->header;
    if ((header->lane & SL_LANE_PAIR) == 0)
        return SL_PING_ANY;
    const bool is_over = sl_sender_quota_charge(
        &ctx->lane->ping_shares, header->sender_id, ctx->now_ns, bytes * ctx->lane->lane_count,
        cap * 16 / (SL_TRAFFIC(ONE_SENDER).share * SL_LOW_PING_RATE_DIVISOR));
    return is_over ? SL_PING_PAIRED : SL_PING_LOW_RATE;
}

static uint32_t sender_zone(struct sl_frame_ctx *ctx)
{
    return __atomic_load_n(&ctx->fast->zone_of_slot[sl_frame_ctx_sender(ctx)->slot],
                           __ATOMIC_RELAXED);
}

/* Charge an ACK to its budget. Return SL_DROP_COUNT if it may be sent, or else the drop reason. */
static __attribute__((noinline)) enum sl_drop charge_ack(struct sl_frame_ctx *ctx)
{
    const uint32_t bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    const struct sl_probe_body *body = &ctx->body.probe;
    struct sl_lane *lane = ctx->lane;
    uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    const enum sl_ping_rank rank = classify_ping(ctx, bytes, cap);
    uint64_t acks_bytes = sl_meter_sum(&lane->acks[rank], ctx->now_ns) + bytes;
    bool over_budget = acks_bytes * lane->lane_count * 16 > cap * SL_TRAFFIC(ACKS).reserved;
    if (over_budget && sl_word_status(body->target_word) == SL_DEAD)
        return SL_DROP_BANDWIDTH_LIMIT;
    bool direct = !over_budget && ctx->frame->header.sender_id == body->prober_id;
    uint64_t dedup_id = over_budget ? ctx->now_ns >> 30 : ctx->frame->header.probe;
    uint64_t path = (over_budget ? 0 : sender_zone(ctx) << 8) + 2 * rank + direct;
    path += (uint64_t)ctx->io->from.plane << 4;
    uint64_t key = sl_hash_mix(sl_hash_mix(body->prober_id, dedup_id), path) & ~255ull;
    uint64_t *entry = &lane->acked[key >> 56];
    uint64_t acks = (*entry & ~255ull) == key ? *entry & 255 : 0;
    const bool is_ack_rate_low = acks_bytes * lane->lane_count * SL_LOW_ACK_RATE_DIVISOR <= cap;
    const uint32_t max_relayed = is_ack_rate_low ? SL_HELPERS_MAX : ACKS_RELAYED;
    const uint32_t max_acks = direct || over_budget ? ACKS_DIRECT : max_relayed;
    if (acks >= max_acks)
        return over_budget ? SL_DROP_BANDWIDTH_LIMIT : SL_DROP_PING_REDUNDANT;
    *entry = key | (acks + 1);
    for (uint32_t i = 0; i <= rank; i++)
        sl_meter_add(&lane->acks[i], ctx->now_ns, bytes);
    return SL_DROP_COUNT;
}

bool sl_frame_ctx_may_ack_under_load(struct sl_frame_ctx *ctx)
{
    const uint32_t bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    if (!sl_frame_ctx_sender_is_validated(ctx))
        return sl_frame_ctx_charge_unvalidated(ctx, bytes, SL_CLASS_PROBE);
    const enum sl_drop refused = charge_ack(ctx);
    if (refused == SL_DROP_COUNT)
        return true;
    sl_counter_add(&ctx->lane->counters->drops[refused], 1);
    return false;
}

static_assert(SL_LANE_ACKED == 1 << (64 - 56), "the top byte is the index");

/* Reply to a PULL only if there are rumors to send. */
enum sl_verdict sl_frame_ctx_reply_pull(struct sl_frame_ctx *ctx)
{
    const struct sl_rumor_block *block = __atomic_load_n(&ctx->fast->block, __ATOMIC_ACQUIRE);
    if (block == NULL)
        return SL_VERDICT_DONE;
    uint32_t length_bytes = sl_frame_ctx_piggyback(ctx, block, SL_HEADER_BYTES);
    if (length_bytes == SL_HEADER_BYTES)
        return SL_VERDICT_DONE;
    return sl_frame_ctx_reply(ctx, SL_FRAME_GOSSIP, length_bytes, SL_CLASS_MEMBERSHIP);
}

/* ---- relaying the probes of other nodes ---- */

/*
 * Prefer to relay a PING on the network plane on which the PING_REQ arrived, because that plane is
 * known to work.
 */
static struct sl_endpoint select_relay_address(const struct sl_frame_ctx *ctx, uint8_t type,
                                               uint32_t slot, const struct sl_cold *cold)
{
    if (ctx->fast->paths != NULL && type == SL_FRAME_PING)
        return sl_paths_choose(ctx->fast, slot, cold, ctx->io->from.plane, false);
    return sl_paths_default_address(ctx->fast, slot, cold);
}

/*
 * Relay the probe without its piggybacked records, because this node has already processed them and
 * relayed frames must stay small.
 */
enum sl_verdict sl_frame_ctx_relay(struct sl_frame_ctx *ctx, uint8_t type, uint64_t to_id)
{
    uint64_t word;
    const struct sl_fast *fast = ctx->fast;
    uint32_t slot = sl_view_find(fast->view, to_id, &word);
    const struct sl_cold *cold =
        slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(fast->view, slot);
    if (cold == NULL || sl_word_status(word) == SL_LEFT)
        return sl_frame_ctx_drop(ctx, SL_DROP_TARGET_UNKNOWN);
    ctx->io->to = select_relay_address(ctx, type, slot, cold);
    if (!sl_endpoint_is_set(&ctx->io->to))
        return sl_frame_ctx_drop(ctx, SL_DROP_RELAY_UNREACHABLE);
    /*
     * Leave a PING to an unvalidated address to the engine, which validates the address before it
     * relays; see lib/gossip/detect/deferred_relays.h.
     */
    if (type == SL_FRAME_PING &&
        !sl_view_is_validated_in_plane(fast->view, slot, ctx->io->to.plane))
        return SL_VERDICT_DONE;
    ctx->frame->relay_id = to_id;
    sl_frame_ctx_write_header(ctx, type);
    sl_counter_add(&ctx->lane->counters->relays, 1);
    sl_frame_ctx_finish_tx(ctx, SL_HEADER_BYTES + SL_PROBE_BODY_BYTES, SL_CLASS_PROBE);
    return SL_VERDICT_RELAY;
}

/* Minimum cost of an indirect probe to the helper: PING, NACK, and the ACK in and out. */
#define RELAY_BYTES (4 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

/*
 * Return true if this node may relay the sender's PING_REQ. To prevent amplification, a member with
 * an unvalidated address must pad it to cover the size of the NACK and the relayed ACK.
 */
static bool may_relay_for_sender(struct sl_frame_ctx *ctx)
{
    if (sl_frame_ctx_sender_is_validated(ctx))
        return true;
    return ctx->received_bytes >= SL_PING_REQ_PADDED_BYTES &&
           sl_frame_ctx_sender(ctx)->trust == SL_SENDER_KNOWN;
}

/*
 * The target's address comes from this node's member table, so a requester cannot direct the PING
 * to an arbitrary address.
 */
enum sl_verdict sl_frame_ctx_handle_ping_req(struct sl_frame_ctx *ctx)
{
    const struct sl_probe_body *body = &ctx->body.probe;
    if (!may_relay_for_sender(ctx))
        return sl_frame_ctx_drop(ctx, SL_DROP_SENDER_UNVALIDATED);
    if (!sl_frame_ctx_has_bandwidth(ctx, RELAY_BYTES, SL_TRAFFIC(RELAYS).load))
        return sl_frame_ctx_drop(ctx, SL_DROP_BANDWIDTH_LIMIT);
    if (!sl_frame_ctx_sender_is_validated(ctx) &&
        !sl_frame_ctx_charge_unvalidated(ctx, RELAY_BYTES, SL_CLASS_PROBE))
        return SL_VERDICT_DROP;
    enum sl_verdict verdict = sl_frame_ctx_relay(ctx, SL_FRAME_PING, body->target_id);
    if (verdict != SL_VERDICT_DROP)
        ctx->to_engine = true;
    return verdict;
}
