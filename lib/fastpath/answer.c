/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/store/view/paths.h"
#include "lib/wire/record.h"

/* Longest frame that reaches the sender. */
static uint32_t pmtu_bytes(struct sl_frame_ctx *ctx)
{
    const struct sl_fast *fast = ctx->fast;
    uint32_t least = __atomic_load_n(&fast->pmtu_bytes_least, __ATOMIC_RELAXED);
    if (least == fast->frame_bytes || sl_frame_ctx_sender(ctx)->standing < SL_STANDING_KNOWN)
        return least;
    uint32_t slot = sl_frame_ctx_sender(ctx)->slot;
    uint16_t zone = __atomic_load_n(&fast->zone_of_slot[slot], __ATOMIC_RELAXED);
    return __atomic_load_n(&fast->pmtu_bytes[zone], __ATOMIC_RELAXED);
}

uint32_t sl_frame_ctx_answer_bytes(struct sl_frame_ctx *ctx)
{
    const uint32_t pmtu = pmtu_bytes(ctx);
    const uint32_t limit = ctx->io->room_bytes < pmtu ? ctx->io->room_bytes : pmtu;
    return ctx->received_bytes < limit && !sl_frame_ctx_sender_is_validated(ctx)
               ? ctx->received_bytes
               : limit;
}

/* Sixteenths of the byte cap that unvalidated senders may be sent in any second. The shares are
 * separate, so that thousands of joiners find room beside a flood of PINGs. They are small, because
 * requests are as long as answers and the refused ones must fit the cap as well. SYNCs count from
 * the first byte, ACKs once a quarter of the cap is used up. */
#define UNVALIDATED_ACKS_SIXTEENTHS  2
#define UNVALIDATED_SYNCS_SIXTEENTHS 3

bool sl_frame_ctx_may_serve(struct sl_frame_ctx *ctx, uint32_t bytes, enum sl_class traffic)
{
    struct sl_lane *lane = ctx->lane;
    bool is_ack = traffic == SL_CLASS_PROBE;
    if (is_ack && ctx->is_load_low)
        return true;
    struct sl_meter *meter = is_ack ? &lane->unvalidated_acks : &lane->unvalidated_syncs;
    uint64_t share = is_ack ? UNVALIDATED_ACKS_SIXTEENTHS : UNVALIDATED_SYNCS_SIXTEENTHS;
    uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    uint64_t sum = sl_meter_sum(meter, ctx->now_ns) + bytes;
    if (sum * lane->lane_count * 16 > cap * share) {
        sl_count(&lane->counters->drops[SL_DROP_UNVALIDATED_LIMIT], 1);
        return false;
    }
    sl_meter_add(meter, ctx->now_ns, bytes);
    if (!ctx->is_load_low) /* the request, which is as long; the answer counts when it is sent */
        sl_count(&lane->counters->served_bytes, bytes);
    return true;
}

/* Bytes of the whole records at the start of a block that fit into `room_bytes`. */
static uint32_t block_bytes_that_fit(const struct sl_rumor_block *block, uint32_t room_bytes)
{
    if (block->bytes <= room_bytes)
        return block->bytes;
    uint32_t fit = 0, next = 0;
    while (next <= room_bytes) {
        fit = next;
        next += sl_be16_load(block->records + next + 2);
    }
    return fit;
}

/* Bytes of rumors that this answer may piggyback. Each peer gets a block once per lane, so an
 * unvalidated sender that pings a lot cannot drain the quota for long. */
static uint32_t piggyback_limit(struct sl_frame_ctx *ctx, uint64_t key)
{
    struct sl_lane *lane = ctx->lane;
    if (lane->blocks_sent[key >> 54] == key ||
        !sl_frame_ctx_has_room(ctx, SL_RUMOR_BLOCK_BYTES, SL_BLOCKS_SIXTEENTHS))
        return 0;
    uint64_t quota = ctx->fast->piggyback_bytes_per_second / lane->lane_count;
    uint64_t sent = sl_meter_sum(&lane->piggybacked, ctx->now_ns);
    return sent < quota ? (uint32_t)(quota - sent) : 0;
}

_Static_assert(SL_LANE_BLOCKS == 1 << (64 - 54), "the top ten bits are the place");

uint32_t sl_frame_ctx_piggyback(struct sl_frame_ctx *ctx, const struct sl_rumor_block *block,
                                uint32_t length_bytes)
{
    uint64_t key = sl_lane_block_key(ctx->frame->header.sender_id, &ctx->io->from, block->number);
    uint32_t quota = piggyback_limit(ctx, key);
    uint32_t limit = sl_frame_ctx_answer_bytes(ctx);
    if (limit <= length_bytes)
        return length_bytes;
    uint32_t room = limit - length_bytes;
    uint32_t bytes = block_bytes_that_fit(block, room < quota ? room : quota);
    if (bytes == 0)
        return length_bytes;
    memcpy(ctx->io->bytes + length_bytes, block->records, bytes);
    ctx->lane->blocks_sent[key >> 54] = key;
    sl_meter_add(&ctx->lane->piggybacked, ctx->now_ns, bytes);
    return length_bytes + bytes;
}

/* After a pause the RX queue holds every try of each probe, from the prober and all its helpers.
 * Once a quarter of the byte cap is used, answer a probe at most once directly and twice through
 * helpers of each zone. Behind a cut of one direction, the nearest helpers cannot pass an ACK on.
 * Each plane counts by itself, because the way back may be cut in one of them.
 */
#define ACKS_DIRECT    1
#define ACKS_RELAYED   2
/* Soft state may keep the load above a quarter for good. So all helpers are answered while ACKs
 * have taken less than 1/FEW_ACKS_PARTS of the cap; under loss two of them are too few. */
#define FEW_ACKS_PARTS 32
/* ACKs to members have a share of the cap of their own, whatever the load, because others would
 * declare a silent node dead. After a long pause the queue holds probes of all members. Once they
 * have used up that share, answer each prober once a second, and none that holds this node dead,
 * because the refutation will reach it. */
#define ACK_SIXTEENTHS 3

/* A member is modest up to a 32nd of the cap, so three liars leave half of the ACKs' share. */
#define MODEST_PARTS 32

static enum sl_ping_rank rank_ping(struct sl_frame_ctx *ctx, uint32_t bytes, uint64_t cap)
{
    const struct sl_header *header = &ctx->frame->header;
    if ((header->lane & SL_LANE_PAIR) == 0)
        return SL_PING_ANY;
    const bool is_over = sl_share_take(&ctx->lane->ping_shares, header->sender_id, ctx->now_ns,
                                       bytes * ctx->lane->lane_count,
                                       cap * 16 / (SL_SHARE_SIXTEENTHS * MODEST_PARTS));
    return is_over ? SL_PING_PAIRED : SL_PING_MODEST;
}

static uint32_t zone_of_sender(struct sl_frame_ctx *ctx)
{
    return __atomic_load_n(&ctx->fast->zone_of_slot[sl_frame_ctx_sender(ctx)->slot],
                           __ATOMIC_RELAXED);
}

/* Returns why the PING gets no ACK, or SL_DROP_COUNT if it gets one. */
static __attribute__((noinline)) enum sl_drop take_ack(struct sl_frame_ctx *ctx)
{
    const uint32_t bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    const struct sl_probe_body *body = &ctx->body.probe;
    struct sl_lane *lane = ctx->lane;
    uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    const enum sl_ping_rank rank = rank_ping(ctx, bytes, cap);
    uint64_t acks_bytes = sl_meter_sum(&lane->acks[rank], ctx->now_ns) + bytes;
    bool scarce = acks_bytes * lane->lane_count * 16 > cap * ACK_SIXTEENTHS;
    if (scarce && sl_word_status(body->target_word) == SL_DEAD)
        return SL_DROP_BANDWIDTH_LIMIT;
    bool direct = !scarce && ctx->frame->header.sender_id == body->prober_id;
    uint64_t occasion = scarce ? ctx->now_ns >> 30 : ctx->frame->header.probe;
    uint64_t way = (scarce ? 0 : zone_of_sender(ctx) << 8) + 2 * rank + direct;
    way += (uint64_t)ctx->io->from.plane << 4;
    uint64_t key = sl_mix(sl_mix(body->prober_id, occasion), way) & ~255ull;
    uint64_t *place = &lane->acked[key >> 56];
    uint64_t acks = (*place & ~255ull) == key ? *place & 255 : 0;
    const bool are_few = acks_bytes * lane->lane_count * FEW_ACKS_PARTS <= cap;
    if (acks >= (direct || scarce ? ACKS_DIRECT : are_few ? SL_HELPERS_MAX : ACKS_RELAYED))
        return scarce ? SL_DROP_BANDWIDTH_LIMIT : SL_DROP_PING_REDUNDANT;
    *place = key | (acks + 1);
    for (uint32_t i = 0; i <= rank; i++)
        sl_meter_add(&lane->acks[i], ctx->now_ns, bytes);
    return SL_DROP_COUNT;
}

bool sl_frame_ctx_may_ack_under_load(struct sl_frame_ctx *ctx)
{
    const uint32_t bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    if (!sl_frame_ctx_sender_is_validated(ctx))
        return sl_frame_ctx_may_serve(ctx, bytes, SL_CLASS_PROBE);
    const enum sl_drop refused = take_ack(ctx);
    if (refused == SL_DROP_COUNT)
        return true;
    sl_count(&ctx->lane->counters->drops[refused], 1);
    return false;
}

_Static_assert(SL_LANE_ACKED == 1 << (64 - 56), "the top byte is the place");

/* Without news there is no answer. */
enum sl_verdict sl_frame_ctx_answer_pull(struct sl_frame_ctx *ctx)
{
    const struct sl_rumor_block *block = __atomic_load_n(&ctx->fast->block, __ATOMIC_ACQUIRE);
    if (block == NULL)
        return SL_VERDICT_DONE;
    uint32_t length_bytes = sl_frame_ctx_piggyback(ctx, block, SL_HEADER_BYTES);
    if (length_bytes == SL_HEADER_BYTES)
        return SL_VERDICT_DONE;
    return sl_frame_ctx_answer(ctx, SL_FRAME_GOSSIP, length_bytes, SL_CLASS_MEMBERSHIP);
}

/* ---- relaying the probes of other nodes ---- */

/* A PING stays in the plane of its request if it can, because that plane has just worked. */
static struct sl_endpoint address_of(const struct sl_frame_ctx *ctx, uint8_t type, uint32_t slot,
                                     const struct sl_cold *cold)
{
    if (ctx->fast->paths != NULL && type == SL_FRAME_PING)
        return sl_paths_choose(ctx->fast, slot, cold, ctx->io->from.plane, false);
    return sl_paths_usual(ctx->fast, slot, cold);
}

/* Relays no records: this node has filtered them, and a relay must not cost more than a probe. */
enum sl_verdict sl_frame_ctx_relay(struct sl_frame_ctx *ctx, uint8_t type, uint64_t to_id)
{
    uint64_t word;
    const struct sl_fast *fast = ctx->fast;
    uint32_t slot = sl_view_find(fast->view, to_id, &word);
    const struct sl_cold *cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold(fast->view, slot);
    if (cold == NULL || sl_word_status(word) == SL_LEFT)
        return sl_frame_ctx_drop(ctx, SL_DROP_TARGET_UNKNOWN);
    ctx->io->to = address_of(ctx, type, slot, cold);
    if (!sl_endpoint_is_set(&ctx->io->to))
        return sl_frame_ctx_drop(ctx, SL_DROP_RELAY_UNREACHABLE);
    /* An address that has not answered is left to the engine: lib/gossip/detect/deferred_relays.h.
     */
    if (type == SL_FRAME_PING && !sl_view_is_validated_in(fast->view, slot, ctx->io->to.plane))
        return SL_VERDICT_DONE;
    ctx->frame->relay_id = to_id;
    sl_frame_ctx_write_header(ctx, type);
    sl_count(&ctx->lane->counters->relays, 1);
    sl_frame_ctx_sent(ctx, SL_HEADER_BYTES + SL_PROBE_BODY_BYTES, SL_CLASS_PROBE);
    return SL_VERDICT_RELAY;
}

/* Bytes that a relayed probe costs the helper: PING, NACK, ACK in and out; more if the ACK carries
 * rumors. Limited, because a member that alone reaches both sides of a partition is asked by
 * all. */
#define RELAY_BYTES      (4 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))
#define RELAY_SIXTEENTHS 10

/* An asker that is not validated gets a NACK and the target's ACK, no more bytes than it sent. */
static bool may_help(struct sl_frame_ctx *ctx)
{
    if (sl_frame_ctx_sender_is_validated(ctx))
        return true;
    return ctx->received_bytes >= SL_PING_REQ_PADDED_BYTES &&
           sl_frame_ctx_sender(ctx)->standing == SL_STANDING_KNOWN;
}

/* The target's address comes from this node's table, so no packet can make it send to an address of
 * its choice. */
enum sl_verdict sl_frame_ctx_help(struct sl_frame_ctx *ctx)
{
    const struct sl_probe_body *body = &ctx->body.probe;
    if (!may_help(ctx))
        return sl_frame_ctx_drop(ctx, SL_DROP_SENDER_UNVALIDATED);
    if (!sl_frame_ctx_has_room(ctx, RELAY_BYTES, RELAY_SIXTEENTHS))
        return sl_frame_ctx_drop(ctx, SL_DROP_BANDWIDTH_LIMIT);
    if (!sl_frame_ctx_sender_is_validated(ctx) &&
        !sl_frame_ctx_may_serve(ctx, RELAY_BYTES, SL_CLASS_PROBE))
        return SL_VERDICT_DROP;
    enum sl_verdict verdict = sl_frame_ctx_relay(ctx, SL_FRAME_PING, body->target_id);
    if (verdict != SL_VERDICT_DROP)
        ctx->to_engine = true;
    return verdict;
}
