/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The context for acting on one frame, shared by this room's files. Not for other rooms. */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "lib/api/fast.h"
#include "lib/base/assert.h"
#include "lib/base/meter.h"
#include "lib/fastpath/act.h"
#include "lib/fastpath/lane.h"
#include "lib/store/view/published.h"
#include "lib/store/view/view.h"
#include "lib/wire/frame.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"

struct sl_frame_ctx {
    const struct sl_fast *fast;
    struct sl_lane *lane;
    struct sl_frame *frame;
    struct sl_frame_io *io; /* the frame's buffer */
    struct sl_input *input;
    const struct sl_view_summary *own;
    uint64_t now_ns;
    uint64_t self_word;
    union {
        struct sl_probe_body probe;
        struct sl_sync_body sync;
    } body;
    uint32_t received_bytes;
    uint32_t records_at; /* first byte behind the body */
    bool is_load_low;    /* so low that the sender's standing does not matter */
    /* Zero at first, from here to confirmed_count; side by side, so that few stores clear them. */
    bool to_engine;
    bool urgent;
    bool has_transitives; /* among the novel records */
    bool has_prefetched;  /* the cells of the following records were prefetched */
    uint16_t novel_count; /* records copied to input->records */
    uint16_t novel_bytes;
    uint16_t digest_bytes; /* comparison records behind the novel ones, for the engine */
    uint32_t sent_bytes;
    uint32_t stale_count;
    uint32_t over_count;
    uint32_t unknown_count;
    uint32_t ahead_count;
    uint32_t confirmed_count;
    uint64_t confirmed[SL_STEP_RECORDS_MAX]; /* to be remembered if the frame is not dropped */
};

/* sender.c: what this node holds of the member `id`, which sent from this address. */
struct sl_sender sl_sender_find(const struct sl_fast *fast, uint64_t id,
                                const struct sl_endpoint *from);

/* Looks the frame's sender up in the view, unless that was done before on the frame's way. */
static inline const struct sl_sender *sl_frame_ctx_sender(struct sl_frame_ctx *ctx)
{
    if (ctx->frame->sender.standing == SL_STANDING_OPEN)
        ctx->frame->sender =
            sl_sender_find(ctx->fast, ctx->frame->header.sender_id, &ctx->io->from);
    return &ctx->frame->sender;
}

static inline bool sl_frame_ctx_sender_is_validated(struct sl_frame_ctx *ctx)
{
    return sl_frame_ctx_sender(ctx)->standing == SL_STANDING_VALIDATED;
}

/* filter.c: sorts the frame's records into novel (copied out) and stale. false: one of them is
   malformed, and nothing outside the pass was changed. */
bool sl_frame_ctx_filter(struct sl_frame_ctx *ctx);

/* modules/lease/lane.c: takes a GOSSIP whose first record is one of leases. DONE: the engine is to
 * get it. */
enum sl_verdict sl_frame_ctx_take_lease(struct sl_frame_ctx *ctx);

/* Relays another node's probe to the member to_id, with this node's header. */
enum sl_verdict sl_frame_ctx_relay(struct sl_frame_ctx *ctx, uint8_t type, uint64_t to_id);
/* Handles a PING_REQ whose target is another member. */
enum sl_verdict sl_frame_ctx_help(struct sl_frame_ctx *ctx);

/* answer.c */
enum sl_verdict sl_frame_ctx_answer_pull(struct sl_frame_ctx *ctx);
/* Appends rumors to an answer of length_bytes. Returns its new length. */
uint32_t sl_frame_ctx_piggyback(struct sl_frame_ctx *ctx, const struct sl_rumor_block *block,
                                uint32_t length_bytes);
/* May a PING be answered although the load is not low? */
bool sl_frame_ctx_may_ack_under_load(struct sl_frame_ctx *ctx);
/* The longest frame that may answer this one. Anybody can forge a source address, so an unvalidated
 * one gets no more bytes than came from it. */
uint32_t sl_frame_ctx_answer_bytes(struct sl_frame_ctx *ctx);
/* May an unvalidated sender be sent `bytes` bytes? Once a quarter of the byte cap is used up,
 * traffic with such senders no longer counts towards it, and a share of its own limits their ACKs.
 * Another share always limits their SYNCs. */
bool sl_frame_ctx_may_serve(struct sl_frame_ctx *ctx, uint32_t bytes, enum sl_class traffic);

/* sync.c */
enum sl_verdict sl_frame_ctx_answer_sync(struct sl_frame_ctx *ctx);
/* Answers a STATE_REQUEST, but only from a validated member. */
enum sl_verdict sl_frame_ctx_answer_state(struct sl_frame_ctx *ctx);
/* Prefetches what the answer to this SYNC_REQUEST, which may be malformed, begins with. */
void sl_sync_prefetch(const struct sl_fast *fast, const uint8_t *frame);
/* Copies the frame's comparison records behind the novel ones in the input. Returns their bytes. */
uint32_t sl_frame_ctx_keep_digests(struct sl_frame_ctx *ctx);

/* Copies a record behind those that the engine gets. false: no room. That can happen with a frame
 * that is longer than this node's own frames. */
static inline bool sl_frame_ctx_keep(struct sl_frame_ctx *ctx, const uint8_t *record,
                                     uint32_t length_bytes)
{
    if (ctx->novel_bytes + length_bytes > ctx->fast->frame_bytes)
        return false;
    memcpy(ctx->input->records + ctx->novel_bytes, record, length_bytes);
    ctx->novel_bytes = (uint16_t)(ctx->novel_bytes + length_bytes);
    return true;
}

static inline enum sl_verdict sl_frame_ctx_drop(struct sl_frame_ctx *ctx, enum sl_drop reason)
{
    sl_count(&ctx->lane->counters->drops[reason], 1);
    return SL_VERDICT_DROP;
}

/* Makes the header in the buffer this node's, with this type; the probe number stays. Sealing adds
 * lane and counter. */
static inline void sl_frame_ctx_write_header(struct sl_frame_ctx *ctx, uint8_t type)
{
    const struct sl_view_summary *own = ctx->own;
    struct sl_header out;
    out.type = type;
    out.cluster_id = ctx->fast->cluster_id;
    out.sender_id = ctx->fast->self_id;
    out.boot_salt = ctx->fast->boot_salt;
    out.unsettled = __atomic_load_n(&own->unsettled, __ATOMIC_RELAXED);
    out.view_hash = __atomic_load_n(&own->view_hash, __ATOMIC_RELAXED);
    out.authority_revision = __atomic_load_n(&own->authority_revision, __ATOMIC_RELAXED);
    sl_header_turn(ctx->io->bytes, &out);
}

/* Sets the length of the frame that leaves in the buffer, and counts it. */
static inline void sl_frame_ctx_sent(struct sl_frame_ctx *ctx, uint32_t length_bytes,
                                     enum sl_class traffic)
{
    struct sl_counters *counters = ctx->lane->counters;
    ctx->io->length_bytes = length_bytes;
    ctx->sent_bytes = length_bytes;
    sl_count(&counters->tx_frames[traffic], 1);
    sl_count(&counters->tx_bytes[traffic], length_bytes);
}

/* Makes the frame in the buffer the answer, which act.c then charges to the byte cap. */
static inline enum sl_verdict sl_frame_ctx_answer(struct sl_frame_ctx *ctx, uint8_t type,
                                                  uint32_t length_bytes, enum sl_class traffic)
{
    SL_ASSERT(length_bytes <= ctx->received_bytes || sl_frame_ctx_sender_is_validated(ctx));
    sl_frame_ctx_write_header(ctx, type);
    sl_frame_ctx_sent(ctx, length_bytes, traffic);
    return SL_VERDICT_ANSWER;
}

/* Does an answer of this many bytes stay within this share of the byte cap? Each lane has an equal
 * part of the share. Multiplied out, because a division per packet is expensive. */
static inline bool sl_frame_ctx_has_room(struct sl_frame_ctx *ctx, uint32_t bytes,
                                         uint32_t sixteenths)
{
    struct sl_lane *lane = ctx->lane;
    uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    uint64_t sum = sl_meter_sum(&lane->meter, ctx->now_ns) + ctx->received_bytes + bytes;
    return sum * lane->lane_count * 16 <= cap * sixteenths;
}
