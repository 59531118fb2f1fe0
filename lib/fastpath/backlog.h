/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * PINGs that waited in a queue while the node stood still. After a second most of their probes are
 * over. If many members wake at once and each answers all of them, the answers overrun the prober's
 * byte cap. So each prober gets only a few. Private to lib/fastpath/.
 */
#include "lib/api/macros.h"
#include "lib/fastpath/frame_ctx_private.h"

/* A lane that has had no frame for this long may have stood still. */
#define SL_BACKLOG_SILENCE_NS SL_SECOND_NS
/* It then empties its queue within this time. */
#define SL_BACKLOG_NS         10000000ull

/* Call it for each frame or burst, before the lane's meter is read. */
static inline void sl_backlog_note_frame(struct sl_lane *lane, uint64_t now_ns)
{
    const uint64_t last_ns = lane->meter.end_ns;
    if (__builtin_expect(now_ns >= last_ns, 0) && last_ns != 0 &&
        now_ns - last_ns >= SL_BACKLOG_SILENCE_NS)
        lane->backlog_end_ns = now_ns + SL_BACKLOG_NS;
}

static inline bool sl_backlog_is_read(const struct sl_lane *lane, uint64_t now_ns)
{
    return __builtin_expect(now_ns < lane->backlog_end_ns, 0);
}

/* Counts a PING of the backlog. false: its sender has had its answers. */
bool sl_backlog_may_ack(struct sl_frame_ctx *ctx);
