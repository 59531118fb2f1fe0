/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Memory and growing arrays for what is watched during a run. */
#include <err.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

/* Returns what an allocator has returned; ends the program if that is NULL. */
static inline void *sim_allocated(void *memory)
{
    if (memory == NULL)
        errx(1, "out of memory for what is watched: a shorter run would do");
    return memory;
}

/* Makes room for one more element; ends the program if out of memory. */
static inline void *sim_grow(void *array, uint32_t count, uint32_t *capacity, size_t each)
{
    if (count < *capacity)
        return array;
    *capacity = *capacity == 0 ? 64 : 2 * *capacity;
    return sim_allocated(realloc(array, *capacity * each));
}
