/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One frame on its way through the fast path's stages (stages.h), and the third of them. */
#include <stdint.h>

#include "lib/api/fast.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

enum sl_standing {
    SL_STANDING_OPEN, /* not looked up yet */
    SL_STANDING_UNVALIDATED,
    SL_STANDING_KNOWN, /* a member, and the frame came from its address, which may be second-hand */
    SL_STANDING_VALIDATED, /* a known member that has answered this node from that address */
};

/* What this node holds of a frame's sender. Looked up once, by the first stage that needs it: most
 * frames never do. */
struct sl_sender {
    enum sl_standing standing;
    uint32_t slot; /* SL_SLOT_NONE: not a member */
    uint64_t word; /* 0: not a member */
};

/* One frame on its way. */
struct sl_frame {
    struct sl_frame_io *io;  /* set by the caller before admit */
    struct sl_header header; /* a copy, because the answer overwrites the buffer */
    struct sl_sender sender;
    uint64_t relay_id;       /* RELAY only: the member that the frame goes to */
    enum sl_verdict verdict; /* DONE until act, unless an earlier stage decides */
};

/* Filters the records of an opened frame and writes the answer or relay in place. `now_ns` and
 * `input` as in sl_fast_frame(). */
void sl_fast_act(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                 struct sl_frame *frame, struct sl_input *input);

__END_DECLS
