/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Allocation helpers for the simulator. They exit the process when memory runs out. */
#include <err.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

/* Return the result of an allocation, or exit if it is NULL. */
static inline void *sim_check_alloc(void *memory)
{
    if (memory == NULL)
        errx(1, "out of memory while recording observations; use a shorter run");
    return memory;
}

/* Grow an array, if necessary, so that it can hold one more element. */
static inline void *sim_array_grow(void *array, uint32_t count, uint32_t *capacity, size_t each)
{
    if (count < *capacity)
        return array;
    *capacity = *capacity == 0 ? 64 : 2 * *capacity;
    return sim_check_alloc(realloc(array, *capacity * each));
}
