/* SPDX-License-Identifier: BSD-3-Clause */
/* The fast path's header validation, decryption, and encryption stages; see stages.h. */
#include "lib/fastpath/stages.h"

#include <string.h>

#include "lib/fastpath/sealed_private.h"
#include "lib/store/view/published.h"
#include "lib/wire/frame_parse.h"

static const uint8_t error_to_drop_reason[] = {
    [SL_WIRE_SHORT] = SL_DROP_WIRE_TRUNCATED,   [SL_WIRE_VERSION_UNKNOWN] = SL_DROP_WIRE_VERSION,
    [SL_WIRE_TYPE_UNKNOWN] = SL_DROP_WIRE_TYPE, [SL_WIRE_FLAGS_UNKNOWN] = SL_DROP_WIRE_FLAGS,
    [SL_WIRE_FIELD_BAD] = SL_DROP_WIRE_FIELD,
};

void sl_lane_init(struct sl_lane *lane, uint8_t id, uint8_t lane_count,
                  struct sl_counters *counters)
{
    memset(lane, 0, sizeof(*lane));
    lane->id = id;
    lane->lane_count = lane_count;
    lane->counters = counters;
}

static inline bool is_sender_denied(const struct sl_fast *fast, uint64_t sender_id)
{
    const struct sl_denied *denied = __atomic_load_n(&fast->denied, __ATOMIC_ACQUIRE);
    return __builtin_expect(denied != NULL, 0) && sl_denied_contains_id(denied, sender_id);
}

static inline void admit_frame(const struct sl_fast *fast, struct sl_lane *lane,
                               struct sl_frame *frame)
{
    const struct sl_frame_io *io = frame->io;
    enum sl_wire_error error = sl_header_parse(io->bytes, io->length_bytes, &frame->header);
    frame->sender.trust = SL_SENDER_UNRESOLVED;
    frame->verdict = SL_VERDICT_DONE;
    if (__builtin_expect(error != SL_WIRE_OK, 0))
        sl_frame_drop(lane, frame, (enum sl_drop)error_to_drop_reason[error]);
    else if (__builtin_expect(frame->header.cluster_id != fast->cluster_id, 0))
        sl_frame_drop(lane, frame, SL_DROP_CLUSTER_MISMATCH);
    else if (__builtin_expect(is_sender_denied(fast, frame->header.sender_id), 0))
        sl_frame_drop(lane, frame, SL_DROP_DENIED);
}

void sl_fast_admit_burst(const struct sl_fast *fast, struct sl_lane *lane, struct sl_frame *frames,
                         uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        admit_frame(fast, lane, &frames[i]);
}

static inline void drop_if_encrypted(const struct sl_fast *fast, struct sl_lane *lane,
                                     struct sl_frame *frame)
{
    if (__builtin_expect(frame->header.suite != 0, 0)) {
        sl_frame_drop(lane, frame, SL_DROP_KEY_UNKNOWN);
        sl_sealed_count_unknown_key(fast, lane, frame);
    }
}

void sl_fast_decrypt_burst(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                           struct sl_frame *frames, uint32_t count)
{
    if (lane->seal != NULL) {
        sl_sealed_decrypt_burst(fast, lane, now_ns, frames, count);
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        drop_if_encrypted(fast, lane, &frames[i]);
}

void sl_fast_encrypt_burst(struct sl_lane *lane, struct sl_frame *frames, uint32_t count)
{
    if (lane->seal != NULL) {
        sl_sealed_encrypt_burst(lane, frames, count);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (sl_frame_needs_tx(&frames[i]))
            sl_header_set_counter(frames[i].io->bytes, lane->id, ++lane->counter);
    }
}

enum sl_verdict sl_fast_process_frame(const struct sl_fast *fast, struct sl_lane *lane,
                                      uint64_t now_ns, struct sl_frame_io *io,
                                      struct sl_input *input)
{
    struct sl_frame frame;
    frame.io = io;
    admit_frame(fast, lane, &frame);
    if (lane->seal != NULL)
        sl_sealed_decrypt_burst(fast, lane, now_ns, &frame, 1);
    else
        drop_if_encrypted(fast, lane, &frame);
    sl_fast_act_on_frame(fast, lane, now_ns, &frame, input);
    sl_fast_encrypt_burst(lane, &frame, 1);
    return frame.verdict;
}
