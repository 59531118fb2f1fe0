/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The fast path in four stages over a group of frames: admit -> open -> act -> seal. For hosts that
 * receive bursts; sl_fast_frame() (api/fast.h) takes one frame through all of them. A stage skips
 * frames that an earlier one refused, so one bad frame does not disturb the others. Threads as in
 * fast.h.
 */
#include <stdint.h>

#include "lib/fastpath/act.h"

__BEGIN_DECLS

/* Checks the headers. What lies behind a header is not read yet, because it may be sealed. */
void sl_fast_admit(const struct sl_fast *fast, struct sl_lane *lane, struct sl_frame *frames,
                   uint32_t count);

/* Makes sealed frames readable, all of the group at once. If the lane has keys, it refuses frames
 * in the clear; else it refuses sealed ones. */
void sl_fast_open(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                  struct sl_frame *frames, uint32_t count);

/* Makes the answers and relays of the group ready to leave. */
void sl_fast_seal(struct sl_lane *lane, struct sl_frame *frames, uint32_t count);

__END_DECLS
