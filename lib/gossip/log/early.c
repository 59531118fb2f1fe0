/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/early.h"

#include "lib/base/macros.h"

void sl_early_ranges_drop(struct sl_early_ranges *ranges, uint32_t writer_slot)
{
    for (uint32_t i = ranges->count; i-- > 0;) {
        if (ranges->all[i].writer_slot == writer_slot)
            ranges->all[i] = ranges->all[--ranges->count];
    }
}

/* Remove the ranges that touch one, and return their union. One gap thus needs one element. */
static struct sl_early_range absorb_neighbors(struct sl_early_ranges *ranges,
                                              struct sl_early_range range)
{
    for (uint32_t i = ranges->count; i-- > 0;) {
        const struct sl_early_range early = ranges->all[i];
        if (early.writer_slot != range.writer_slot || early.after > range.through ||
            range.after > early.through)
            continue;
        range.after = SL_MIN(range.after, early.after);
        range.through = SL_MAX(range.through, early.through);
        ranges->all[i] = ranges->all[--ranges->count];
    }
    return range;
}

uint64_t sl_early_ranges_advance(struct sl_early_ranges *ranges, struct sl_random *random,
                                 uint32_t writer_slot, uint64_t position,
                                 const struct sl_range *range)
{
    if (range->after <= position) {
        const struct sl_early_range read = {writer_slot, 0, SL_MAX(position, range->through)};
        return absorb_neighbors(ranges, read).through;
    }
    const struct sl_early_range joined = absorb_neighbors(
        ranges, (struct sl_early_range){writer_slot, range->after, range->through});
    const uint32_t i = ranges->count < SL_WINDOW_FRAMES_MAX
                           ? ranges->count++
                           : sl_random_below(random, SL_WINDOW_FRAMES_MAX);
    ranges->all[i] = joined;
    return position;
}
