/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * All of a node's memory, allocated once at start. Parts are taken and never freed one by one.
 *
 * A dry arena (base NULL) only counts. To size an arena, run the same constructor with a dry one:
 * used_bytes then says how much it takes, so no other code has to compute the size. Every
 * constructor must therefore run to its end without memory. It works on a struct on its stack
 * (`dry`) where it got none, writes through no pointer that it took, and returns NULL at the end.
 */
#include <stddef.h>
#include <stdint.h>

#define SL_CACHE_LINE 64

#if defined(__SANITIZE_ADDRESS__)
#define SL_ARENA_HAS_RED_ZONES
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define SL_ARENA_HAS_RED_ZONES
#endif
#endif

#ifdef SL_ARENA_HAS_RED_ZONES
#include <sanitizer/asan_interface.h>
#include <string.h>
#define SL_ARENA_RED_ZONE_BYTES SL_CACHE_LINE

/* The bytes from `at` to the end of its block on the heap; 0: it lies in none. Slow. */
static inline size_t sl_arena_heap_bytes(void *at)
{
    void *block = NULL;
    size_t bytes = 0;
    const char *kind = __asan_locate_address(at, NULL, 0, &block, &bytes);
    const size_t offset = (uintptr_t)at - (uintptr_t)block; /* a block nearby is found, too */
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

static inline struct sl_arena sl_arena_dry(void)
{
    struct sl_arena a = {NULL, SIZE_MAX, 0};
    return a;
}

/* Returns zeroed memory aligned to a cache line; NULL if the arena is dry or too small (used_bytes
 * grows in both cases). */
static inline void *sl_arena_take(struct sl_arena *a, size_t count, size_t each_bytes)
{
    size_t bytes = (count * each_bytes + SL_CACHE_LINE - 1) & ~(size_t)(SL_CACHE_LINE - 1);
    bytes += SL_ARENA_RED_ZONE_BYTES;
    size_t at = a->used_bytes;
    a->used_bytes += bytes;
    if (a->base == NULL || a->used_bytes > a->size_bytes)
        return NULL;
#ifdef SL_ARENA_HAS_RED_ZONES
    /* AddressSanitizer then reports an access past the part's end. Only arenas on the heap get red
     * zones, because nothing but free() takes them away again. To find that out is slow, so later
     * parts look at the red zone before them. */
    if (at == 0 ? sl_arena_heap_bytes(a->base) > 0 : __asan_address_is_poisoned(a->base + at - 1)) {
        ASAN_POISON_MEMORY_REGION(a->base + at, bytes);
        ASAN_UNPOISON_MEMORY_REGION(a->base + at, count * each_bytes);
    }
#endif
    return a->base + at;
}
