/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Context for processing one decrypted frame. Private to lib/fastpath/ and modules. */
#include <stdint.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/meter.h"
#include "lib/fastpath/act.h"
#include "lib/fastpath/lane.h"
#include "lib/host/fast.h"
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
    uint32_t records_at; /* offset of the first record */
    /*
     * Traffic is below the LOW_LOAD threshold (base/bandwidth.h), so the frame counts against
     * the limit whoever sent it.
     */
    bool is_load_low;
    /* The fields from here to confirmed_count are adjacent so that a few stores can zero them. */
    bool to_engine;
    bool is_excess; /* the sender is a member that has exceeded SENDER_LOAD */
    bool urgent;
    bool has_transitives; /* the copied records include item or transitive records */
    bool has_prefetched;  /* table entries for the remaining records were prefetched */
    uint16_t new_count;   /* records copied to input->records */
    uint16_t new_bytes;
    /* Length of the anti-entropy digests that follow the new records in input->records. */
    uint16_t digest_bytes;
    uint32_t sent_bytes;
    uint32_t stale_count;
    uint32_t over_count;
    uint32_t unknown_count;
    uint32_t ahead_count;
    uint32_t confirmed_count;
    /* Record hashes to add to the lane's duplicate cache once the frame is handed to the engine. */
    uint64_t confirmed[SL_STEP_RECORDS_MAX];
};

/* Look up member `id` and check `from` against its known address. */
struct sl_sender sl_sender_find(const struct sl_fast *fast, uint64_t id,
                                const struct sl_endpoint *from);

/* Return the frame's sender, looking it up on first use. */
static inline const struct sl_sender *sl_frame_ctx_sender(struct sl_frame_ctx *ctx)
{
    if (ctx->frame->sender.trust == SL_SENDER_UNRESOLVED)
        ctx->frame->sender =
            sl_sender_find(ctx->fast, ctx->frame->header.sender_id, &ctx->io->from);
    return &ctx->frame->sender;
}

static inline bool sl_frame_ctx_sender_is_validated(struct sl_frame_ctx *ctx)
{
    return sl_frame_ctx_sender(ctx)->trust == SL_SENDER_VALIDATED;
}

/*
 * Copy the frame's new records to the engine input and count the stale ones. Return false if a
 * record is malformed, in which case the caller must drop the frame.
 */
bool sl_frame_ctx_filter_records(struct sl_frame_ctx *ctx);

/*
 * Handle a GOSSIP that starts with a lease record (lease_frames.c). Return DONE if it should
 * go to the engine.
 */
enum sl_verdict sl_frame_ctx_handle_lease(struct sl_frame_ctx *ctx);

/* Relays another node's probe to the member to_id, with this node's header. */
enum sl_verdict sl_frame_ctx_relay(struct sl_frame_ctx *ctx, uint8_t type, uint64_t to_id);
/* Handles a PING_REQ whose target is another member. */
enum sl_verdict sl_frame_ctx_handle_ping_req(struct sl_frame_ctx *ctx);

/* Reply to a PULL frame with the updates that are currently being gossiped. */
enum sl_verdict sl_frame_ctx_reply_pull(struct sl_frame_ctx *ctx);
/* Append rumors to a reply of `length_bytes` and return the new length. */
uint32_t sl_frame_ctx_piggyback(struct sl_frame_ctx *ctx, const struct sl_rumor_block *block,
                                uint32_t length_bytes);
/*
 * Apply the ACK rate limits that take effect above a quarter of the bandwidth limit. Return true if
 * the ACK may be sent.
 */
bool sl_frame_ctx_may_ack_under_load(struct sl_frame_ctx *ctx);
/*
 * Return the maximum reply size. To prevent amplification, a reply to an unvalidated address is no
 * larger than the request.
 */
uint32_t sl_frame_ctx_max_reply_bytes(struct sl_frame_ctx *ctx);
/*
 * Charge a reply to the budget for unvalidated senders, and return false if it does not fit. SYNC
 * replies are always charged. ACKs have a separate budget that applies only under load.
 */
bool sl_frame_ctx_charge_unvalidated(struct sl_frame_ctx *ctx, uint32_t bytes,
                                     enum sl_class traffic);

/* Reply to a SYNC_REQUEST from the membership view. */
enum sl_verdict sl_frame_ctx_reply_sync(struct sl_frame_ctx *ctx);
/* Reply to a STATE_REQUEST from a validated member, if the bandwidth and CPU budgets allow. */
enum sl_verdict sl_frame_ctx_reply_state(struct sl_frame_ctx *ctx);
/* Prefetch the first table entries needed for a SYNC_REQUEST, which may be malformed. */
void sl_sync_prefetch(const struct sl_fast *fast, const uint8_t *frame);
/* Append the frame's anti-entropy digests to the engine input. Return their total length. */
uint32_t sl_frame_ctx_copy_digests(struct sl_frame_ctx *ctx);

/*
 * Append a record to the engine input. Return false if the input is full, which can happen if the
 * sender uses larger frames than this node.
 */
static inline bool sl_frame_ctx_copy_record(struct sl_frame_ctx *ctx, const uint8_t *record,
                                            uint32_t length_bytes)
{
    if (ctx->new_bytes + length_bytes > ctx->fast->frame_bytes)
        return false;
    memcpy(ctx->input->records + ctx->new_bytes, record, length_bytes);
    ctx->new_bytes = (uint16_t)(ctx->new_bytes + length_bytes);
    return true;
}

static inline enum sl_verdict sl_frame_ctx_drop(struct sl_frame_ctx *ctx, enum sl_drop reason)
{
    sl_counter_add(&ctx->lane->counters->drops[reason], 1);
    return SL_VERDICT_DROP;
}

/*
 * Rewrite the header for transmission, preserving the probe number. The seal stage adds the lane
 * and counter.
 */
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
    sl_header_rewrite_for_reply(ctx->io->bytes, &out);
}

/* Set the length of the outgoing frame and update the TX counters. */
static inline void sl_frame_ctx_finish_tx(struct sl_frame_ctx *ctx, uint32_t length_bytes,
                                          enum sl_class traffic)
{
    struct sl_counters *counters = ctx->lane->counters;
    ctx->io->length_bytes = length_bytes;
    ctx->sent_bytes = length_bytes;
    sl_counter_add(&counters->tx_frames[traffic], 1);
    sl_counter_add(&counters->tx_bytes[traffic], length_bytes);
}

/* Finish a reply built in place. act.c then charges it to the bandwidth limit. */
static inline enum sl_verdict sl_frame_ctx_reply(struct sl_frame_ctx *ctx, uint8_t type,
                                                 uint32_t length_bytes, enum sl_class traffic)
{
    SL_ASSERT(length_bytes <= ctx->received_bytes || sl_frame_ctx_sender_is_validated(ctx));
    sl_frame_ctx_write_header(ctx, type);
    sl_frame_ctx_finish_tx(ctx, length_bytes, traffic);
    return SL_VERDICT_REPLY;
}

/*
 * Return true if the request and a reply of `bytes` fit within sixteenths/16 of this lane's part of
 * the bandwidth limit. Cross-multiplied to avoid a division per packet.
 */
static inline bool sl_frame_ctx_has_bandwidth(struct sl_frame_ctx *ctx, uint32_t bytes,
                                              uint32_t sixteenths)
{
    struct sl_lane *lane = ctx->lane;
    uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    uint64_t sum = sl_meter_sum(&lane->meter, ctx->now_ns) + ctx->received_bytes + bytes;
    if (__builtin_expect(ctx->is_excess, 0))
        sum += sl_meter_sum(&lane->excess, ctx->now_ns);
    return sum * lane->lane_count * 16 <= cap * sixteenths;
}
