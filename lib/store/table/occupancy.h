/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Bitmap of the nonempty 64-cell blocks of a table. It lets a range scan of a sparse table skip
 * 4,096 empty cells per bitmap word. One writer and any number of readers may use it concurrently.
 */
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

#define SL_BLOCK_CELLS 64

struct sl_occupancy {
    uint64_t *words; /* one bit per block: 1 = occupied */
    uint32_t cell_count;
};

/* Returns false during a sizing dry run or if the arena is too small. */
bool sl_occupancy_create(struct sl_occupancy *occupancy, struct sl_arena *arena,
                         uint32_t cell_count);

/* Mark the block that contains `cell` as occupied or empty. Writer only. */
void sl_occupancy_set(struct sl_occupancy *occupancy, uint64_t cell, bool occupied);

/* Return the first cell at or after `at` that is in an occupied block, or cell_count. */
uint64_t sl_occupancy_next(const struct sl_occupancy *occupancy, uint64_t at);

__END_DECLS
