/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The ranges of IDs in which a copy has changed since an earlier position. A merge skips the
 * others, so that its cost depends on what the owner lacks and not on the size of the table. Engine
 * thread only.
 */
#include "lib/failover/tables/backlog.h"

__BEGIN_DECLS

/* Log2 of the number of ranges. In the largest table, a range has 256 entries. */
#define SL_CHANGED_RANGE_BITS 16

struct sl_changed_ranges {
    uint64_t last_id; /* all later IDs count as changed */
    uint64_t bits[(1u << SL_CHANGED_RANGE_BITS) / 64];
};

/* Mark the ranges of the sets after a backlog offset, for the IDs up to `last_id`. */
void sl_changed_ranges_collect(struct sl_changed_ranges *ranges, const struct sl_backlog *backlog,
                               uint64_t offset, uint64_t last_id);

/* Advance *after_id to just before the next changed range, and return that range's last ID. */
uint64_t sl_changed_ranges_seek(const struct sl_changed_ranges *ranges, uint64_t *after_id);

__END_DECLS
