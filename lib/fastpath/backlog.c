/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/backlog.h"

#include "lib/base/mix.h"

#define ACKS_MAX 2

/*
 * Count ACKs separately per sender, key type, and plane. Key types are separate so that an
 * impersonator with only the cluster key cannot use up the quota of PINGs that use a pair key.
 * Planes are separate because one may have a broken return path.
 */
bool sl_backlog_may_ack(struct sl_frame_ctx *ctx)
{
    struct sl_lane *lane = ctx->lane;
    const struct sl_header *header = &ctx->frame->header;
    if (header->sender_id != ctx->body.probe.prober_id || !sl_frame_ctx_sender_is_validated(ctx))
        return true;
    const uint64_t sender = header->sender_id + ((header->lane & SL_LANE_PAIR) != 0);
    const uint64_t key = sl_hash_mix(sender, lane->backlog_end_ns + ctx->io->from.plane) & ~255ull;
    uint64_t *entry = &lane->acked[key >> 56];
    const uint64_t acks = (*entry & ~255ull) == key ? *entry & 255 : 0;
    if (acks == ACKS_MAX) {
        sl_counter_add(&lane->counters->drops[SL_DROP_PING_REDUNDANT], 1);
        return false;
    }
    *entry = key | (acks + 1);
    return true;
}
