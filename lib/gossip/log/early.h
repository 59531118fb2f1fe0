/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Remembers ranges that arrive before their predecessors, so that a position can skip them later.
 */
#include "lib/base/random.h"
#include "lib/gossip/bulk/window.h"
#include "lib/wire/log_record.h"

__BEGIN_DECLS

struct sl_early_range {
    uint32_t writer_slot;
    uint64_t after, through;
};

/* A zeroed set is empty. If it is full, a random range makes way, and must be read again. */
struct sl_early_ranges {
    uint32_t count;
    struct sl_early_range all[SL_WINDOW_FRAMES_MAX];
};

/*
 * Record that a range of a log has arrived, and return how far the log is now read without a gap.
 */
uint64_t sl_early_ranges_advance(struct sl_early_ranges *ranges, struct sl_random *random,
                                 uint32_t writer_slot, uint64_t position,
                                 const struct sl_range *range);

void sl_early_ranges_drop(struct sl_early_ranges *ranges, uint32_t writer_slot);

__END_DECLS
