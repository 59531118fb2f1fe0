/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The offset of other members' clocks, as seen in the timestamps of their gossip. */
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

/** Report offsets above this, which is half of the smallest one at which signed items are lost. */
#define SL_CLOCK_SKEW_ALARM_S 30

struct sl_clock_skew {
    char name[SL_NAME_BYTES_MAX + 1];
    int32_t offset_s; /**< Positive if the member's clock is ahead of this node's. */
};

/**
 * Get one member whose clock differs from this node's, or return false if none is known. Call
 * it from any thread, inside a read-side critical section.
 */
bool sl_engine_find_clock_skew(const struct sl_engine *engine, uint64_t now_ns,
                               struct sl_clock_skew *out);

__END_DECLS
