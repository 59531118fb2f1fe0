/* SPDX-License-Identifier: BSD-3-Clause */
/* The stage "seal" of a lane that has keys. An answer or relay is sealed with a pair's key if the
 * received frame was. */
#include "lib/fastpath/sealed_private.h"

static inline bool is_of_pair(const struct sl_header *header)
{
    return (header->lane & SL_LANE_PAIR) != 0;
}

static bool asks_either_way(const struct sl_header *header)
{
    return (header->probe & SL_PROBE_EITHER) != 0;
}

/* May the reply to a frame under the group key be sealed with a pair's key? An attacker may have
 * asked in the sender's name, to collect genuine answers. So such an ACK is marked with
 * SL_PROBE_EITHER. A SYNC is no evidence that a member lives. */
static bool may_be_paired(const struct sl_lane *lane, const struct sl_frame *frame)
{
    const struct sl_header *from = &frame->header;
    if (from->type == SL_FRAME_SYNC_REQUEST)
        return sl_seal_has_met(lane->seal, from->sender_id, from->boot_salt);
    return (from->type == SL_FRAME_PING && asks_either_way(from)) ||
           (from->type == SL_FRAME_PING_REQ && frame->verdict == SL_VERDICT_RELAY);
}

/* The one member that is to open the reply; 0: all. */
static inline uint64_t receiver_of(const struct sl_lane *lane, const struct sl_frame *frame)
{
    uint8_t *bytes = frame->io->bytes;
    const bool is_paired = is_of_pair(&frame->header);
    if (!is_paired && !may_be_paired(lane, frame))
        return 0;
    if (frame->verdict != SL_VERDICT_RELAY)
        return frame->header.sender_id;
    /* A relayed PING uses the key that its origin asked for; see lib/gossip/detect/answers.h. */
    if (!is_paired && bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING)
        sl_probe_set_either(bytes, true);
    return frame->relay_id;
}

static void close_group(struct sl_lane *lane, struct sl_frame *frames, uint32_t count)
{
    const bool has_pairs = lane->seal->node->pairs != NULL;
    struct sl_sealed sealed[SL_SEAL_GROUP];
    uint32_t taken = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct sl_frame *f = &frames[i];
        if (!sl_frame_leaves(f))
            continue;
        sealed[taken].frame = f->io->bytes;
        sealed[taken].length_bytes = f->io->length_bytes;
        sealed[taken++].to_id = has_pairs ? receiver_of(lane, f) : 0;
    }
    sl_seal_close(lane->seal, sealed, taken);
}

void sl_sealed_close(struct sl_lane *lane, struct sl_frame *frames, uint32_t count)
{
    for (uint32_t at = 0; at < count; at += SL_SEAL_GROUP)
        close_group(lane, frames + at, count - at < SL_SEAL_GROUP ? count - at : SL_SEAL_GROUP);
}
