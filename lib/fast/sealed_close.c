/* SPDX-License-Identifier: BSD-3-Clause */
/* The stage "seal" of a lane that has keys. An answer or relay is sealed with a pair's key if the
 * received frame was. */
#include "lib/fast/sealed_private.h"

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

/* Does the reply need another key than the one that opened the received frame? */
static inline bool needs_key(const struct sl_lane *lane, uint16_t used_id,
                             const struct sl_frame *frame)
{
    if (!is_of_pair(&frame->header))
        return may_be_paired(lane, frame);
    return frame->pair == NULL || frame->verdict == SL_VERDICT_RELAY ||
           frame->header.key_id != used_id || lane->seal->pair_keys.has_replaced;
}

/* A relayed PING uses the key that its origin asked for; see lib/detect/answers.h. */
static bool is_for_all(const struct sl_frame *frame, bool has_key)
{
    uint8_t *bytes = frame->io->bytes;
    if (bytes[SL_HEADER_TYPE_AT] != SL_FRAME_PING)
        return false;
    if (is_of_pair(&frame->header) && !asks_either_way(&frame->header))
        return false;
    sl_probe_set_either(bytes, has_key);
    return true;
}

/* Seals the frames one by one, because each key that is prepared may take another one's place. */
static __attribute__((noinline)) void close_anew(struct sl_lane *lane, struct sl_frame **frames,
                                                 uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_frame *f = frames[i];
        struct sl_sealed sealed = {.frame = f->io->bytes, .length_bytes = f->io->length_bytes};
        sealed.pair_id = f->verdict == SL_VERDICT_RELAY ? f->relay_id : f->header.sender_id;
        sealed.pair = sl_seal_pair(lane->seal, sealed.pair_id);
        if (is_for_all(f, sealed.pair != NULL))
            sealed.pair = NULL;
        sl_seal_close(lane->seal, &sealed, 1);
    }
}

static void close_group(struct sl_lane *lane, struct sl_frame *frames, uint32_t count)
{
    const bool has_pairs = lane->seal->node->pairs != NULL;
    const uint16_t used_id = sl_seal_used_id(lane->seal);
    struct sl_sealed sealed[SL_SEAL_GROUP];
    struct sl_frame *others[SL_SEAL_GROUP];
    uint32_t taken = 0, left = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct sl_frame *f = &frames[i];
        if (!sl_frame_leaves(f))
            continue;
        if (has_pairs && needs_key(lane, used_id, f)) {
            others[left++] = f;
            continue;
        }
        sealed[taken].frame = f->io->bytes;
        sealed[taken].length_bytes = f->io->length_bytes;
        sealed[taken].pair = f->pair;
        sealed[taken++].pair_id = f->header.sender_id;
    }
    sl_seal_close(lane->seal, sealed, taken);
    close_anew(lane, others, left);
}

void sl_sealed_close(struct sl_lane *lane, struct sl_frame *frames, uint32_t count)
{
    for (uint32_t at = 0; at < count; at += SL_SEAL_GROUP)
        close_group(lane, frames + at, count - at < SL_SEAL_GROUP ? count - at : SL_SEAL_GROUP);
}
