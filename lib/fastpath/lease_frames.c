/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fast-path handling of lease frames, which go to the engine as urgent. Only the per-sender quota
 * applies. They are exempt from the bandwidth limit, so other traffic cannot delay a renewal and a
 * busy voter keeps its gossip budget.
 */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/wire/lease_record.h"

enum sl_verdict sl_frame_ctx_handle_lease(struct sl_frame_ctx *ctx)
{
    const uint8_t *record = ctx->io->bytes + ctx->records_at;
    const uint64_t cap = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED);
    if (sl_frame_ctx_sender(ctx)->trust == SL_SENDER_UNVALIDATED)
        return sl_frame_ctx_drop(ctx, SL_DROP_LEASE_REJECTED);
    if (sl_sender_quota_charge(&ctx->lane->shares, sl_sender_quota_key(&ctx->frame->header),
                               ctx->now_ns, ctx->received_bytes, cap))
        return sl_frame_ctx_drop(ctx, SL_DROP_SENDER_RATE_LIMIT);
    if (!sl_frame_ctx_copy_record(ctx, record, sl_be16_load(record + 2)))
        return sl_frame_ctx_drop(ctx, SL_DROP_LEASE_REJECTED);
    ctx->urgent = true;
    ctx->is_load_low = true; /* Keep the engine from charging this frame to the bandwidth limit. */
    return SL_VERDICT_DONE;
}
