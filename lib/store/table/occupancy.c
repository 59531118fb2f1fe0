/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/occupancy.h"

static uint64_t word_count(const struct sl_occupancy *occupancy)
{
    return occupancy->cell_count / (SL_BLOCK_CELLS * 64) + 1;
}

bool sl_occupancy_create(struct sl_occupancy *occupancy, struct sl_arena *arena,
                         uint32_t cell_count)
{
    occupancy->cell_count = cell_count;
    occupancy->words = sl_arena_alloc(arena, word_count(occupancy), sizeof(*occupancy->words));
    return occupancy->words != NULL;
}

void sl_occupancy_set(struct sl_occupancy *occupancy, uint64_t cell, bool occupied)
{
    uint64_t block = cell / SL_BLOCK_CELLS;
    uint64_t *word = &occupancy->words[block / 64];
    uint64_t bit = 1ull << block % 64;
    __atomic_store_n(word, occupied ? *word | bit : *word & ~bit, __ATOMIC_RELAXED);
}

uint64_t sl_occupancy_next(const struct sl_occupancy *occupancy, uint64_t at)
{
    uint64_t block = at / SL_BLOCK_CELLS;
    uint64_t number = block / 64;
    uint64_t word = __atomic_load_n(&occupancy->words[number], __ATOMIC_RELAXED) >> block % 64;
    if (word & 1)
        return at;
    while (word == 0 && ++number < word_count(occupancy)) {
        word = __atomic_load_n(&occupancy->words[number], __ATOMIC_RELAXED);
        block = number * 64;
    }
    if (word == 0)
        return occupancy->cell_count;
    return (block + (uint64_t)__builtin_ctzll(word)) * SL_BLOCK_CELLS;
}
