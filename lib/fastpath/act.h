/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Per-frame pipeline state, and the fast path's act stage, which handles a decrypted frame. */
#include <stdint.h>

#include "lib/host/fast.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

enum sl_sender_trust {
    SL_SENDER_UNRESOLVED, /* the sender has not been looked up in the member table yet */
    SL_SENDER_UNVALIDATED,
    SL_SENDER_KNOWN,     /* the source matches a member's address, which is not yet validated */
    SL_SENDER_VALIDATED, /* the member has replied to this node from this source address */
};

/* The sender's entry in the view. It is looked up lazily, because most frames do not need it. */
struct sl_sender {
    enum sl_sender_trust trust;
    uint32_t slot; /* SL_SLOT_NONE for a non-member */
    uint64_t word; /* state word, or 0 for a non-member */
};

/* A frame in the pipeline. */
struct sl_frame {
    struct sl_frame_io *io;  /* set by the caller before sl_fast_admit_burst() */
    struct sl_header header; /* copy of the received header, which a reply overwrites */
    struct sl_sender sender;
    uint64_t relay_id;       /* destination member ID, if the verdict is SL_VERDICT_RELAY */
    enum sl_verdict verdict; /* SL_VERDICT_DONE until the frame is dropped, answered, or relayed */
};

/*
 * Filter the records of a decrypted frame and build any reply or relay in place. See
 * sl_fast_process_frame() for `input`.
 */
void sl_fast_act_on_frame(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                          struct sl_frame *frame, struct sl_input *input);

__END_DECLS
