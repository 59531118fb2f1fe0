/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Block layout of the cold pool (cold_pool.h). Private to this directory. */
#include "lib/store/table/cold_pool.h"

/* Minimum block size, in 8-byte units. It fits a free block's header and its trailing size. */
#define SL_COLD_UNITS_MIN 4

/* Marks a function that keeps the pool's own data in poisoned memory. */
#ifdef __SANITIZE_ADDRESS__
#define SL_COLD_USES_POISONED __attribute__((no_sanitize_address))
#else
#define SL_COLD_USES_POISONED
#endif

/*
 * Make AddressSanitizer report any access to memory that holds no record. Only free() would undo
 * that, so it is limited to an arena on the heap, where a red zone follows the region.
 */
static inline void sl_cold_poison(const struct sl_cold_pool *pool, uint32_t reference, size_t bytes)
{
#ifdef __SANITIZE_ADDRESS__
    if (__asan_address_is_poisoned(pool->region + pool->unit_count))
        ASAN_POISON_MEMORY_REGION(pool->region + reference, bytes);
#else
    (void)pool, (void)reference, (void)bytes;
#endif
}

static inline void sl_cold_unpoison(const struct sl_cold_pool *pool, uint32_t reference,
                                    size_t bytes)
{
#ifdef __SANITIZE_ADDRESS__
    ASAN_UNPOISON_MEMORY_REGION(pool->region + reference, bytes);
#else
    (void)pool, (void)reference, (void)bytes;
#endif
}
