/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * One bit per block of a table's cells: does an item lie in it? A range of ids is a run of cells.
 * In a large table with few items that run is long, so readers skip 64 * 64 empty cells per word.
 *
 * Threads: one writer; any number of readers of sl_occupancy_next().
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

#define SL_BLOCK_CELLS 64

struct sl_occupancy {
    uint64_t *words; /* one bit per block: 1 = occupied */
    uint32_t cell_count;
};

/* Returns false if the arena is dry or too small. */
bool sl_occupancy_create(struct sl_occupancy *occupancy, struct sl_arena *arena,
                         uint32_t cell_count);

/* Writer. Marks this cell's block as occupied or empty. */
void sl_occupancy_set(struct sl_occupancy *occupancy, uint64_t cell, bool inhabited);

/* Reader. The first cell from `at` on in an occupied block; cell_count if there is none. */
uint64_t sl_occupancy_next(const struct sl_occupancy *occupancy, uint64_t at);

__END_DECLS
