/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/time_histogram.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"

static const struct sl_histogram_config config = {1, 1000000000, 3};

struct sl_histogram *bench_histogram_create(void)
{
    size_t bytes = (sl_histogram_bytes(&config) + SL_CACHE_LINE - 1) & ~(size_t)(SL_CACHE_LINE - 1);
    struct sl_arena arena = {.base = aligned_alloc(SL_CACHE_LINE, bytes), .size_bytes = bytes};
    SL_ASSERT(arena.base != NULL);
    memset(arena.base, 0, bytes);
    return sl_histogram_create(&arena, &config);
}

/* The histogram is the start of its arena. */
void bench_histogram_destroy(struct sl_histogram *histogram)
{
    free(histogram);
}
