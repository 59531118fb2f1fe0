/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Bump allocator for a node's memory. Allocations are made at startup and never freed individually.
 *
 * A dry arena has no memory and only counts bytes. To size an arena, run the constructor on a dry
 * one and read used_bytes. Every constructor must therefore complete without memory: it uses a
 * struct on its stack, does not write through allocated pointers, and returns NULL.
 */
#include <stddef.h>
#include <stdint.h>

#define SL_CACHE_LINE 64

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#include <string.h>
#define SL_ARENA_RED_ZONE_BYTES SL_CACHE_LINE

/* Return the bytes from `at` to the end of its heap block, or 0 if it is not on the heap. Slow. */
static inline size_t sl_arena_heap_bytes(void *at)
{
    void *block = NULL;
    size_t bytes = 0;
    const char *kind = __asan_locate_address(at, NULL, 0, &block, &bytes);
    const size_t offset = (uintptr_t)at - (uintptr_t)block; /* ASan may return an adjacent block */
    return strcmp(kind, "heap") == 0 && offset < bytes ? bytes - offset : 0;
}
#else
#define SL_ARENA_RED_ZONE_BYTES 0
#endif

struct sl_arena {
    uint8_t *base;     /* cache-line aligned and zeroed by the host; NULL in a dry run */
    size_t size_bytes; /* SIZE_MAX in a dry run */
    size_t used_bytes;
};

static inline struct sl_arena sl_arena_for_sizing(void)
{
    struct sl_arena a = {NULL, SIZE_MAX, 0};
    return a;
}

/*
 * Allocate zeroed, cache-aligned memory. Return NULL if the arena is too small or is only being
 * sized; used_bytes grows regardless.
 */
static inline void *sl_arena_alloc(struct sl_arena *a, size_t count, size_t each_bytes)
{
    size_t bytes = (count * each_bytes + SL_CACHE_LINE - 1) & ~(size_t)(SL_CACHE_LINE - 1);
    bytes += SL_ARENA_RED_ZONE_BYTES;
    size_t at = a->used_bytes;
    a->used_bytes += bytes;
    if (a->base == NULL || a->used_bytes > a->size_bytes)
        return NULL;
#ifdef __SANITIZE_ADDRESS__
    /*
     * Add a red zone so that AddressSanitizer reports overruns. Only heap arenas are poisoned,
     * because only free() unpoisons them. The heap test is slow, so later allocations check for the
     * preceding red zone instead.
     */
    const int is_on_heap =
        at == 0 ? sl_arena_heap_bytes(a->base) > 0 : __asan_address_is_poisoned(a->base + at - 1);
    if (is_on_heap) {
        ASAN_POISON_MEMORY_REGION(a->base + at, bytes);
        ASAN_UNPOISON_MEMORY_REGION(a->base + at, count * each_bytes);
    }
#endif
    return a->base + at;
}
