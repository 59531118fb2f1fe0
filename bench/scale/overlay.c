/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/scale/overlay.h"

#include <err.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define BLOCK_BYTES 32

struct block {
    uint32_t number;
    uint8_t bytes[BLOCK_BYTES];
};

enum state { UNLISTED, LOADED, WRITTEN };

static uint8_t *region, *base;
static uint8_t *states; /* an enum state for each 32-byte block of the region */
static size_t region_bytes;
static struct overlay *current; /* the loaded node, or NULL */

void *overlay_map_zeroed(size_t bytes)
{
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (at == MAP_FAILED)
        err(1, "%zu bytes of memory", bytes);
    return at;
}

uint8_t *overlay_create_region(size_t bytes)
{
    /*
     * Keep large freed allocations in the heap for reuse, because each new node briefly needs a
     * long list of modified blocks.
     */
    mallopt(M_MMAP_THRESHOLD, 1 << 24);
    mallopt(M_TRIM_THRESHOLD, 1 << 26);
    region_bytes = bytes;
    states = overlay_map_zeroed(bytes / BLOCK_BYTES);
    base = overlay_map_zeroed(bytes);
    return region = overlay_map_zeroed(bytes);
}

void overlay_set_base_image(void)
{
    memcpy(base, region, region_bytes);
}

static void resize_block_list(struct overlay *node)
{
    node->capacity = node->count + node->count / 4 + 64;
    node->all = reallocarray(node->all, node->capacity, sizeof(node->all[0]));
    if (node->all == NULL)
        err(1, "a node's memory");
}

void overlay_load_node(struct overlay *node)
{
    for (const struct block *block = node->all; block < node->all + node->count; block++) {
        memcpy(region + (size_t)block->number * BLOCK_BYTES, block->bytes, BLOCK_BYTES);
        states[block->number] = LOADED;
    }
    current = node;
}

void overlay_save_node(size_t kept_bytes)
{
    struct overlay *node = current;
    current = NULL;
    for (uint32_t i = node->count; i-- > 0;) {
        struct block *block = &node->all[i];
        const size_t number = block->number, at = number * BLOCK_BYTES;
        if (states[number] == WRITTEN) {
            memcpy(block->bytes, region + at, BLOCK_BYTES);
            if (at >= kept_bytes || memcmp(block->bytes, base + at, BLOCK_BYTES) == 0)
                *block = node->all[--node->count];
        }
        memcpy(region + at, base + at, BLOCK_BYTES);
        states[number] = UNLISTED;
    }
    if (node->capacity > 2 * node->count + 64)
        resize_block_list(node);
}

static inline void mark_dirty(const void *address, size_t bytes)
{
    const size_t at = (uintptr_t)address - (uintptr_t)region;
    if (at >= region_bytes || current == NULL)
        return;
    for (size_t number = at / BLOCK_BYTES; number * BLOCK_BYTES < at + bytes; number++) {
        if (states[number] == UNLISTED) {
            if (current->count == current->capacity)
                resize_block_list(current);
            current->all[current->count++].number = (uint32_t)number;
        }
        states[number] = WRITTEN;
    }
}

/* ---- instrumentation hooks ---- */

#pragma GCC diagnostic ignored "-Wmissing-prototypes"

#define DEFINE_STORE_HOOK(bytes)                 \
    void __asan_store##bytes##_noabort(void *to) \
    {                                            \
        mark_dirty(to, bytes);                   \
    }

DEFINE_STORE_HOOK(1)
DEFINE_STORE_HOOK(2)
DEFINE_STORE_HOOK(4)
DEFINE_STORE_HOOK(8)
DEFINE_STORE_HOOK(16)

void __asan_storeN_noabort(void *to, size_t bytes)
{
    mark_dirty(to, bytes);
}

void __asan_handle_no_return(void)
{
}

#define DEFINE_WRAPPER(name, type)                          \
    void *__real_##name(void *to, type from, size_t bytes); \
    void *__wrap_##name(void *to, type from, size_t bytes)  \
    {                                                       \
        mark_dirty(to, bytes);                              \
        return __real_##name(to, from, bytes);              \
    }

DEFINE_WRAPPER(memcpy, const void *)
DEFINE_WRAPPER(memmove, const void *)
DEFINE_WRAPPER(memset, int)
