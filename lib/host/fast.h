/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fast-path entry point: processes a received frame and returns a verdict. It builds replies and
 * relays in place, discards stale records, and copies new ones out for the engine.
 *
 * Any number of threads may call it, each with its own lane. Rejected frames are counted in the
 * lane's counters.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/counters.h"

struct sl_fast;  /* lib/store/view/published.h */
struct sl_input; /* lib/wire/input.h */
struct sl_lane;  /* lib/fastpath/lane.h */

__BEGIN_DECLS

enum sl_verdict {
    SL_VERDICT_DROP,  /* free the buffer; a rejected frame was already counted */
    SL_VERDICT_REPLY, /* the buffer holds a reply for the sender */
    SL_VERDICT_RELAY, /* the buffer now holds a frame for `to` */
    SL_VERDICT_DONE,  /* nothing to send: free the buffer */
};

struct sl_frame_io {
    uint8_t *bytes;          /* the received frame, overwritten by the reply or relay */
    uint32_t length_bytes;   /* in: received length; out: length of the reply or relay */
    uint32_t capacity_bytes; /* buffer size, measured from `bytes` */
    struct sl_endpoint from;
    struct sl_endpoint to; /* out: the destination, if the verdict is RELAY */
    bool to_engine;        /* out: `input` was filled and must reach the engine */
};

/* Initialize a lane. `counters` must outlive it. `lane_count` is the number of RX lanes. */
void sl_lane_init(struct sl_lane *lane, uint8_t id, uint8_t lane_count,
                  struct sl_counters *counters);

/*
 * Prefetch the table entries of the members in a frame, which may be malformed. This helps only if
 * sl_view_exceeds_cache(fast->view) and the caller processes other frames in between.
 */
void sl_fast_prefetch(const struct sl_fast *fast, const uint8_t *frame, uint32_t length_bytes);

/*
 * Process one frame inside an RCU read-side critical section. The whole buffer may be overwritten.
 * `input` must hold sl_input_bytes(fast->frame_bytes) bytes. Its contents are valid only if
 * io->to_engine is set on return, which never happens for DROP.
 */
enum sl_verdict sl_fast_process_frame(const struct sl_fast *fast, struct sl_lane *lane,
                                      uint64_t now_ns, struct sl_frame_io *io,
                                      struct sl_input *input);

__END_DECLS
