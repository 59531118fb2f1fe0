/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/changed_ranges.h"

#include <string.h>

#include "lib/base/macros.h"

#define RANGE_SHIFT (64 - SL_CHANGED_RANGE_BITS)

void sl_changed_ranges_collect(struct sl_changed_ranges *ranges, const struct sl_backlog *backlog,
                               uint64_t offset, uint64_t last_id)
{
    memset(ranges->bits, 0, sizeof(ranges->bits));
    ranges->last_id = last_id;
    while (offset < backlog->head) {
        struct sl_table_op change;
        offset = sl_backlog_read(backlog, offset, 0, &change);
        const uint64_t range = change.id >> RANGE_SHIFT;
        ranges->bits[range / 64] |= (uint64_t)(change.key_bytes != 0) << range % 64;
    }
}

uint64_t sl_changed_ranges_seek(const struct sl_changed_ranges *ranges, uint64_t *after_id)
{
    while (*after_id < ranges->last_id) {
        const uint64_t range = (*after_id + 1) >> RANGE_SHIFT;
        const uint64_t later_bits = ranges->bits[range / 64] >> range % 64;
        if (later_bits & 1)
            return ((range + 1) << RANGE_SHIFT) - 1;
        const uint64_t skipped =
            later_bits != 0 ? (uint64_t)__builtin_ctzll(later_bits) : 64 - range % 64;
        *after_id = SL_MIN(((range + skipped) << RANGE_SHIFT) - 1, ranges->last_id);
    }
    return UINT64_MAX;
}
