/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stdlib.h>
#include <string.h>

#include "lib/base/arena.h"

/*
 * Back an arena with zeroed memory of the size that its dry run measured (arena.h). Return the
 * memory, which the caller frees, or NULL if allocation fails; the arena then stays in dry-run
 * mode.
 */
static inline void *sl_arena_allocate(struct sl_arena *arena)
{
    void *memory = aligned_alloc(SL_CACHE_LINE, arena->used_bytes);
    if (memory != NULL)
        memset(memory, 0, arena->used_bytes);
    *arena = (struct sl_arena){(uint8_t *)memory, arena->used_bytes, 0};
    return memory;
}
