/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stdlib.h>
#include <string.h>

#include "lib/api/arena.h"

/* After a dry run (arena.h): gives the arena the memory that the run counted. Returns it, for
 * free(). NULL: there is none, and the arena stays dry, so the next run fails as well. */
static inline void *sl_arena_allocate(struct sl_arena *arena)
{
    void *memory = aligned_alloc(SL_CACHE_LINE, arena->used_bytes);
    if (memory != NULL)
        memset(memory, 0, arena->used_bytes);
    *arena = (struct sl_arena){(uint8_t *)memory, arena->used_bytes, 0};
    return memory;
}
