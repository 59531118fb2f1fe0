/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/cold_pool.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/store/table/cold_block.h"

static_assert(SL_COLD_UNITS_MAX + SL_COLD_UNITS_MIN < SL_COLD_SIZE_WORDS * 64,
              "each list has a bit");

/*
 * Header of a free block. Freeing coalesces neighbors, so a free block never borders another one or
 * the pool's unallocated tail.
 */
struct hole {
    uint64_t no_id; /* always 0, which distinguishes a hole from a record */
    uint32_t next, previous;
    /* Size in units. It is repeated in the last unit as a boundary tag for coalescing. */
    uint32_t size;
    uint32_t unused;
};

static uint32_t bytes_to_units(size_t bytes)
{
    uint32_t count = (uint32_t)((bytes + SL_COLD_UNIT_BYTES - 1) / SL_COLD_UNIT_BYTES);
    return SL_MAX(count, SL_COLD_UNITS_MIN);
}

bool sl_cold_pool_create(struct sl_cold_pool *pool, struct sl_arena *arena, uint64_t bytes,
                         uint32_t max_record_bytes)
{
    memset(pool, 0, sizeof(*pool));
    uint64_t count = 1 + (bytes + SL_COLD_UNIT_BYTES - 1) / SL_COLD_UNIT_BYTES;
    SL_ASSERT(count < SL_COLD_PREV_FREE && bytes_to_units(max_record_bytes) <= SL_COLD_UNITS_MAX);
    pool->large = bytes_to_units(max_record_bytes) + SL_COLD_UNITS_MIN;
    pool->holes = sl_arena_alloc(arena, pool->large + 1, sizeof(*pool->holes));
    pool->region = sl_arena_alloc(arena, count, sizeof(*pool->region));
    pool->unit_count = (uint32_t)count;
    pool->unused_from = 1;
    if (pool->region == NULL || pool->holes == NULL)
        return false;
    sl_cold_poison(pool, 0, count * SL_COLD_UNIT_BYTES);
    return true;
}

static struct hole *get_free_block(const struct sl_cold_pool *pool, uint32_t reference)
{
    return (struct hole *)(void *)(pool->region + reference);
}

static uint32_t free_list_index(const struct sl_cold_pool *pool, uint32_t size)
{
    return SL_MIN(size, pool->large);
}

SL_COLD_USES_POISONED
static void insert_free_block(struct sl_cold_pool *pool, uint32_t reference, uint32_t size)
{
    uint32_t list = free_list_index(pool, size);
    uint32_t *first = &pool->holes[list];
    struct hole *hole = get_free_block(pool, reference);
    *hole = (struct hole){.next = *first, .size = size};
    pool->region[reference + size - 1] = size;
    if (*first != 0)
        get_free_block(pool, *first)->previous = reference;
    *first = reference;
    pool->sizes[list / 64] |= 1ull << list % 64;
}

SL_COLD_USES_POISONED
static void remove_free_block(struct sl_cold_pool *pool, uint32_t reference)
{
    const struct hole *hole = get_free_block(pool, reference);
    if (hole->next != 0)
        get_free_block(pool, hole->next)->previous = hole->previous;
    if (hole->previous != 0) {
        get_free_block(pool, hole->previous)->next = hole->next;
        return;
    }
    uint32_t list = free_list_index(pool, hole->size);
    pool->holes[list] = hole->next;
    if (hole->next == 0)
        pool->sizes[list / 64] &= ~(1ull << list % 64);
}

/*
 * Find a free block of exactly `size` units, or else the smallest that leaves at least
 * SL_COLD_UNITS_MIN when split. Return its offset, or 0 if there is none.
 */
static uint32_t find_free_block(const struct sl_cold_pool *pool, uint32_t size)
{
    if (pool->holes[size] != 0)
        return pool->holes[size];
    uint32_t larger = size + SL_COLD_UNITS_MIN;
    uint64_t from = UINT64_MAX << larger % 64;
    for (uint32_t i = larger / 64; i < SL_COLD_SIZE_WORDS; i++, from = UINT64_MAX) {
        uint64_t sizes = pool->sizes[i] & from;
        if (sizes != 0)
            return pool->holes[i * 64 + (uint32_t)__builtin_ctzll(sizes)];
    }
    return 0;
}

SL_COLD_USES_POISONED
uint32_t sl_cold_pool_alloc(struct sl_cold_pool *pool, size_t bytes)
{
    uint32_t size = bytes_to_units(bytes);
    SL_ASSERT(size + SL_COLD_UNITS_MIN <= pool->large);
    uint32_t reference = find_free_block(pool, size);
    if (reference != 0) {
        uint32_t rest = get_free_block(pool, reference)->size - size;
        remove_free_block(pool, reference);
        if (rest > 0)
            insert_free_block(pool, reference + size, rest);
        else
            *sl_cold_pool_link_ptr(pool, reference + size) &= ~SL_COLD_PREV_FREE;
    } else if (pool->unit_count - pool->unused_from >= size) {
        reference = pool->unused_from;
        pool->unused_from += size;
    } else {
        return 0;
    }
    sl_cold_unpoison(pool, reference, bytes);
    return reference;
}

SL_COLD_USES_POISONED
void sl_cold_pool_free(struct sl_cold_pool *pool, uint32_t reference, size_t bytes)
{
    uint32_t size = bytes_to_units(bytes);
    sl_cold_poison(pool, reference, size * SL_COLD_UNIT_BYTES);
    if (*sl_cold_pool_link_ptr(pool, reference) & SL_COLD_PREV_FREE) {
        uint32_t prev_size = (uint32_t)pool->region[reference - 1];
        reference -= prev_size;
        size += prev_size;
        remove_free_block(pool, reference);
    }
    uint32_t next_block = reference + size;
    if (next_block < pool->unused_from && get_free_block(pool, next_block)->no_id == 0) {
        size += get_free_block(pool, next_block)->size;
        remove_free_block(pool, next_block);
        next_block = reference + size;
    }
    if (next_block == pool->unused_from) {
        pool->unused_from = reference;
        return;
    }
    insert_free_block(pool, reference, size);
    *sl_cold_pool_link_ptr(pool, next_block) |= SL_COLD_PREV_FREE;
}
