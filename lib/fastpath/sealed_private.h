/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The fast path's decryption (open) and encryption (seal) stages, used if encryption is on. */
#include "lib/fastpath/act.h"
#include "lib/fastpath/lane.h"

/* Drop a frame: count it, sample its source, and make later stages skip it. */
static inline void sl_frame_drop(struct sl_lane *lane, struct sl_frame *frame, enum sl_drop reason)
{
    frame->verdict = SL_VERDICT_DROP;
    frame->header.suite = 0; /* so that later stages do not treat the frame as encrypted */
    sl_drop_sample_record(&lane->refused[reason], &frame->io->from,
                          reason == SL_DROP_KEY_UNKNOWN ? frame->header.key_id : 0);
    sl_counter_add(&lane->counters->drops[reason], 1);
}

static inline bool sl_frame_needs_tx(const struct sl_frame *frame)
{
    return frame->verdict == SL_VERDICT_REPLY || frame->verdict == SL_VERDICT_RELAY;
}

/* Count a frame that is encrypted with an unknown key, if it came from a seed's address. */
void sl_sealed_count_unknown_key(const struct sl_fast *fast, struct sl_lane *lane,
                                 const struct sl_frame *frame);

void sl_sealed_decrypt_burst(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                             struct sl_frame *frames, uint32_t count);
void sl_sealed_encrypt_burst(struct sl_lane *lane, struct sl_frame *frames, uint32_t count);

/* Flag the input if it used the cluster key although pair keys are enabled. */
void sl_sealed_mark_key_type(const struct sl_seal *seal, struct sl_input *input);
