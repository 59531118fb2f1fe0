/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/cold_pool.h"

#include <string.h>

#include "lib/base/assert.h"

/* Shorter records also take this many units, so that any hole can hold a record. */
#define UNITS_MIN 4

_Static_assert(SL_COLD_UNITS_MAX + UNITS_MIN < SL_COLD_SIZE_WORDS * 64, "each list has a bit");

/* Unused units between records. Two holes never touch, and none ends at unused_from. */
struct hole {
    uint64_t no_id; /* 0, where a record has its item's id */
    uint32_t next, previous;
    /* In units; repeated in the hole's last unit, where the record behind it can read it. */
    uint32_t size;
    uint32_t unused;
};

static uint32_t units(size_t bytes)
{
    uint32_t count = (uint32_t)((bytes + SL_COLD_UNIT_BYTES - 1) / SL_COLD_UNIT_BYTES);
    return count > UNITS_MIN ? count : UNITS_MIN;
}

bool sl_cold_pool_create(struct sl_cold_pool *pool, struct sl_arena *arena, uint64_t bytes,
                         uint32_t bytes_most)
{
    memset(pool, 0, sizeof(*pool));
    uint64_t count = 1 + (bytes + SL_COLD_UNIT_BYTES - 1) / SL_COLD_UNIT_BYTES;
    SL_ASSERT(count < SL_COLD_BEHIND_HOLE && units(bytes_most) <= SL_COLD_UNITS_MAX);
    pool->large = units(bytes_most) + UNITS_MIN;
    pool->holes = sl_arena_take(arena, pool->large + 1, sizeof(*pool->holes));
    pool->region = sl_arena_take(arena, count, sizeof(*pool->region));
    pool->unit_count = (uint32_t)count;
    pool->unused_from = 1;
    return pool->region != NULL && pool->holes != NULL;
}

static struct hole *hole_at(const struct sl_cold_pool *pool, uint32_t reference)
{
    return (struct hole *)(void *)(pool->region + reference);
}

static uint32_t hole_list(const struct sl_cold_pool *pool, uint32_t size)
{
    return size < pool->large ? size : pool->large;
}

static void hole_insert(struct sl_cold_pool *pool, uint32_t reference, uint32_t size)
{
    uint32_t list = hole_list(pool, size);
    uint32_t *first = &pool->holes[list];
    struct hole *hole = hole_at(pool, reference);
    *hole = (struct hole){.next = *first, .size = size};
    pool->region[reference + size - 1] = size;
    if (*first != 0)
        hole_at(pool, *first)->previous = reference;
    *first = reference;
    pool->sizes[list / 64] |= 1ull << list % 64;
}

static void hole_remove(struct sl_cold_pool *pool, uint32_t reference)
{
    const struct hole *hole = hole_at(pool, reference);
    if (hole->next != 0)
        hole_at(pool, hole->next)->previous = hole->previous;
    if (hole->previous != 0) {
        hole_at(pool, hole->previous)->next = hole->next;
        return;
    }
    uint32_t list = hole_list(pool, hole->size);
    pool->holes[list] = hole->next;
    if (hole->next == 0)
        pool->sizes[list / 64] &= ~(1ull << list % 64);
}

/* The smallest hole that fits and leaves no rest below UNITS_MIN; 0 if there is none. */
static uint32_t hole_find(const struct sl_cold_pool *pool, uint32_t size)
{
    if (pool->holes[size] != 0)
        return pool->holes[size];
    uint32_t larger = size + UNITS_MIN;
    uint64_t from = UINT64_MAX << larger % 64;
    for (uint32_t i = larger / 64; i < SL_COLD_SIZE_WORDS; i++, from = UINT64_MAX) {
        uint64_t sizes = pool->sizes[i] & from;
        if (sizes != 0)
            return pool->holes[i * 64 + (uint32_t)__builtin_ctzll(sizes)];
    }
    return 0;
}

uint32_t sl_cold_pool_take(struct sl_cold_pool *pool, size_t bytes)
{
    uint32_t size = units(bytes);
    SL_ASSERT(size + UNITS_MIN <= pool->large);
    uint32_t reference = hole_find(pool, size);
    if (reference != 0) {
        uint32_t rest = hole_at(pool, reference)->size - size;
        hole_remove(pool, reference);
        if (rest > 0)
            hole_insert(pool, reference + size, rest);
        else
            *sl_cold_link(pool, reference + size) &= ~SL_COLD_BEHIND_HOLE;
        return reference;
    }
    if (pool->unit_count - pool->unused_from < size)
        return 0;
    reference = pool->unused_from;
    pool->unused_from += size;
    return reference;
}

void sl_cold_pool_give(struct sl_cold_pool *pool, uint32_t reference, size_t bytes)
{
    uint32_t size = units(bytes);
    if (*sl_cold_link(pool, reference) & SL_COLD_BEHIND_HOLE) {
        uint32_t before = (uint32_t)pool->region[reference - 1];
        reference -= before;
        size += before;
        hole_remove(pool, reference);
    }
    uint32_t behind = reference + size;
    if (behind < pool->unused_from && hole_at(pool, behind)->no_id == 0) {
        size += hole_at(pool, behind)->size;
        hole_remove(pool, behind);
        behind = reference + size;
    }
    if (behind == pool->unused_from) {
        pool->unused_from = reference;
        return;
    }
    hole_insert(pool, reference, size);
    *sl_cold_link(pool, behind) |= SL_COLD_BEHIND_HOLE;
}
