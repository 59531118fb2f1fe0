/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/backlog.h"

#include "lib/base/mix.h"

#define DIRECT_ACKS_MAX  2
/*
 * An idle node cannot tell silence from a stall, so it still answers the usual helpers of a probe.
 */
#define RELAYED_ACKS_MAX 3

/*
 * Count ACKs separately per prober, key type, and plane, and for relayed PINGs. Key types and
 * relays are separate so that no other sender can use up the quota of a prober's own PINGs. Planes
 * are separate because one may have a broken return path.
 */
bool sl_backlog_may_ack(struct sl_frame_ctx *ctx)
{
    struct sl_lane *lane = ctx->lane;
    const struct sl_header *header = &ctx->frame->header;
    if (!sl_frame_ctx_sender_is_validated(ctx))
        return true;
    const uint64_t prober_id = ctx->body.probe.prober_id;
    const bool is_relayed = header->sender_id != prober_id;
    const uint64_t sender = prober_id + ((header->lane & SL_LANE_PAIR) != 0) + 2u * is_relayed;
    const uint64_t key = sl_hash_mix(sender, lane->backlog_end_ns + ctx->io->from.plane) & ~255ull;
    uint64_t *entry = &lane->acked[key >> 56];
    const uint64_t acks = (*entry & ~255ull) == key ? *entry & 255 : 0;
    if (acks == (is_relayed ? RELAYED_ACKS_MAX : DIRECT_ACKS_MAX)) {
        sl_counter_add(&lane->counters->drops[SL_DROP_PING_REDUNDANT], 1);
        return false;
    }
    *entry = key | (acks + 1);
    return true;
}
