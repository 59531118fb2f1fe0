/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Allocator for cold records, the variable-length part of each item. It manages one region in
 * 8-byte units, with segregated free lists. Adjacent free blocks (holes) are coalesced to limit
 * fragmentation.
 *
 * A record must start with its nonzero item ID and a 4-byte link field, initialized to 0, that
 * belongs to the pool. Apart from the link, a record is immutable from its publication until the
 * end of its RCU grace period.
 *
 * Any thread may read records. Only the store's writer may allocate and free them.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

#define SL_COLD_UNIT_BYTES 8
#define SL_COLD_SIZE_WORDS 3
#define SL_COLD_UNITS_MAX  (SL_COLD_SIZE_WORDS * 64 - 5) /* maximum record size, in 8-byte units */
/* Flag in a record's link field: the block that precedes it in memory is free. */
#define SL_COLD_PREV_FREE  0x80000000u

/* Records are addressed by reference: an offset in units, below 2^31. Reference 0 is null. */
struct sl_cold_pool {
    uint64_t *region;
    uint32_t unit_count;
    uint32_t unused_from; /* start of the unallocated tail of the region */
    /*
     * Size, in units, of the smallest free block that fits any record and still leaves a usable
     * remainder.
     */
    uint32_t large;
    /*
     * Free list heads, indexed by block size in units. holes[large] also lists all larger blocks.
     */
    uint32_t *holes;
    uint64_t sizes[SL_COLD_SIZE_WORDS]; /* bitmap of nonempty free lists */
};

/*
 * Create a pool of `bytes` bytes for records of up to `max_record_bytes`. Returns false during a
 * sizing dry run or if the arena is too small.
 */
bool sl_cold_pool_create(struct sl_cold_pool *pool, struct sl_arena *arena, uint64_t bytes,
                         uint32_t max_record_bytes);

/* Allocate an uninitialized record. Returns its reference, or 0 if there is no space. */
uint32_t sl_cold_pool_alloc(struct sl_cold_pool *pool, size_t bytes);

/* Free a record. It must have been initialized, and no reader may still reference it. */
void sl_cold_pool_free(struct sl_cold_pool *pool, uint32_t reference, size_t bytes);

static inline void *sl_cold_pool_ptr(const struct sl_cold_pool *pool, uint32_t reference)
{
    return pool->region + reference;
}

/*
 * Return a pointer to a record's link field. It holds the SL_COLD_PREV_FREE flag and, once the
 * record is retired, the reference of the next retired record.
 */
static inline uint32_t *sl_cold_pool_link_ptr(const struct sl_cold_pool *pool, uint32_t reference)
{
    return (uint32_t *)(void *)(pool->region + reference + 1);
}

__END_DECLS
