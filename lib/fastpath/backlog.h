/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Limits ACKs to PINGs that queued up during a stall. After a second, most of those probes have
 * timed out. If many members resumed together and acknowledged them all, the ACKs would exceed the
 * prober's bandwidth limit. Private to lib/fastpath/.
 */
#include "lib/base/macros.h"
#include "lib/fastpath/frame_ctx_private.h"

/* A gap this long between frames is treated as a possible stall. */
#define SL_BACKLOG_SILENCE_NS SL_SECOND_NS
/* Expected time to drain the RX queue after a stall. */
#define SL_BACKLOG_NS         (10 * SL_MILLISECOND_NS)

/* Detect the end of a stall. Call it for each frame or burst, before reading the lane's meter. */
static inline void sl_backlog_detect(struct sl_lane *lane, uint64_t now_ns)
{
    const uint64_t last_ns = lane->meter.end_ns;
    if (__builtin_expect(now_ns >= last_ns, 0) && last_ns != 0 &&
        now_ns - last_ns >= SL_BACKLOG_SILENCE_NS)
        lane->backlog_end_ns = now_ns + SL_BACKLOG_NS;
}

static inline bool sl_backlog_is_draining(const struct sl_lane *lane, uint64_t now_ns)
{
    return __builtin_expect(now_ns < lane->backlog_end_ns, 0);
}

/* Count a backlogged PING. Return false if its sender has already been sent enough ACKs. */
bool sl_backlog_may_ack(struct sl_frame_ctx *ctx);
