/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The histogram layout used to merge and report latencies. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/histogram.h"

/*
 * Allocate an empty histogram for 1 ns to 1 day with 1% precision. Release it with free(). Return
 * NULL if out of memory.
 */
static inline struct sl_histogram *sl_latency_histogram_alloc(void)
{
    static const struct sl_histogram_config config = {1, 86400000000000, 2};
    const size_t bytes = (sl_histogram_bytes(&config) | (SL_CACHE_LINE - 1)) + 1;
    struct sl_arena arena = {(uint8_t *)aligned_alloc(SL_CACHE_LINE, bytes), bytes, 0};
    if (arena.base != NULL)
        memset(arena.base, 0, bytes);
    return sl_histogram_create(&arena, &config);
}
