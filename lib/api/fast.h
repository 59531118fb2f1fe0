/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The fast path is the first of the library's two doors: it takes a received frame and returns a
 * verdict. It writes answers and relays into the received buffer, drops stale records, and copies
 * out records that only the engine may decide on. Threads: any number, each with a lane of its own;
 * it writes no other shared memory. It returns no errors: refused frames are counted in the lane's
 * counters.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/api/ip_address.h"

struct sl_fast;  /* lib/store/view/published.h */
struct sl_input; /* lib/wire/input.h */
struct sl_lane;  /* lib/fastpath/lane.h */

__BEGIN_DECLS

enum sl_verdict {
    SL_VERDICT_DROP,   /* free the buffer; the reason is counted */
    SL_VERDICT_ANSWER, /* the buffer now holds the answer: send it to the sender */
    SL_VERDICT_RELAY,  /* the buffer now holds a frame for `to` */
    SL_VERDICT_DONE,   /* nothing to send: free the buffer */
};

struct sl_frame_io {
    uint8_t *bytes;        /* in: the frame; out: the answer or relay, in place */
    uint32_t length_bytes; /* in and out */
    uint32_t room_bytes;   /* bytes the buffer can hold from `bytes` on */
    struct sl_endpoint from;
    struct sl_endpoint to; /* out, RELAY only */
    bool to_engine;        /* out: `input` was filled and must reach the engine */
};

/* Resets a lane, which keeps `counters`: they must outlive it. lane_count: lanes of this node that
 * receive. */
void sl_lane_init(struct sl_lane *lane, uint8_t id, uint8_t lane_count,
                  struct sl_counters *counters);

/* Prefetches what sl_fast_frame() will read first of the members that this frame names. Worth it if
   sl_view_is_far(fast->view) and the caller handles other frames first. The frame may be
   malformed. */
void sl_fast_prefetch(const struct sl_fast *fast, const uint8_t *frame, uint32_t length_bytes);

/* now_ns: the time of this burst of frames. `input` is a spare buffer of
   sl_input_bytes(fast->frame_bytes) bytes; it is valid only if to_engine comes out true, which
   never happens with DROP. The bytes from length_bytes up to room_bytes may be overwritten. Must
   run inside a read-side critical section. */
enum sl_verdict sl_fast_frame(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                              struct sl_frame_io *io, struct sl_input *input);

__END_DECLS
