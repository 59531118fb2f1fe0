/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/scale/pieces.h"

#include <err.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define PIECE_BYTES 32

struct piece {
    uint32_t number;
    uint8_t bytes[PIECE_BYTES];
};

enum state { UNLISTED, LOADED, WRITTEN };

static uint8_t *region, *base;
static uint8_t *states; /* an enum state for each piece of the region */
static size_t region_bytes;
static struct pieces *current; /* the loaded node, or NULL */

void *pieces_map(size_t bytes)
{
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (at == MAP_FAILED)
        err(1, "%zu bytes of memory", bytes);
    return at;
}

uint8_t *pieces_create(size_t bytes)
{
    /*
     * Keep large freed blocks in the heap for reuse, because each new node briefly needs a long
     * list of pieces.
     */
    mallopt(M_MMAP_THRESHOLD, 1 << 24);
    mallopt(M_TRIM_THRESHOLD, 1 << 26);
    region_bytes = bytes;
    states = pieces_map(bytes / PIECE_BYTES);
    base = pieces_map(bytes);
    return region = pieces_map(bytes);
}

void pieces_set_base(void)
{
    memcpy(base, region, region_bytes);
}

static void resize_list(struct pieces *node)
{
    node->capacity = node->count + node->count / 4 + 64;
    node->all = reallocarray(node->all, node->capacity, sizeof(node->all[0]));
    if (node->all == NULL)
        err(1, "a node's memory");
}

void pieces_load(struct pieces *node)
{
    for (const struct piece *p = node->all; p < node->all + node->count; p++) {
        memcpy(region + (size_t)p->number * PIECE_BYTES, p->bytes, PIECE_BYTES);
        states[p->number] = LOADED;
    }
    current = node;
}

void pieces_save(size_t kept_bytes)
{
    struct pieces *node = current;
    current = NULL;
    for (uint32_t i = node->count; i-- > 0;) {
        struct piece *p = &node->all[i];
        const size_t number = p->number, at = number * PIECE_BYTES;
        if (states[number] == WRITTEN) {
            memcpy(p->bytes, region + at, PIECE_BYTES);
            if (at >= kept_bytes || memcmp(p->bytes, base + at, PIECE_BYTES) == 0)
                *p = node->all[--node->count];
        }
        memcpy(region + at, base + at, PIECE_BYTES);
        states[number] = UNLISTED;
    }
    if (node->capacity > 2 * node->count + 64)
        resize_list(node);
}

static inline void mark_dirty(const void *address, size_t bytes)
{
    const size_t at = (uintptr_t)address - (uintptr_t)region;
    if (at >= region_bytes || current == NULL)
        return;
    for (size_t number = at / PIECE_BYTES; number * PIECE_BYTES < at + bytes; number++) {
        if (states[number] == UNLISTED) {
            if (current->count == current->capacity)
                resize_list(current);
            current->all[current->count++].number = (uint32_t)number;
        }
        states[number] = WRITTEN;
    }
}

/* ---- instrumentation hooks ---- */

#pragma GCC diagnostic ignored "-Wmissing-prototypes"

#define BEFORE_STORE(bytes)                      \
    void __asan_store##bytes##_noabort(void *to) \
    {                                            \
        mark_dirty(to, bytes);                   \
    }

BEFORE_STORE(1)
BEFORE_STORE(2)
BEFORE_STORE(4)
BEFORE_STORE(8)
BEFORE_STORE(16)

void __asan_storeN_noabort(void *to, size_t bytes)
{
    mark_dirty(to, bytes);
}

void __asan_handle_no_return(void)
{
}

#define INSTEAD_OF(name, type)                              \
    void *__real_##name(void *to, type from, size_t bytes); \
    void *__wrap_##name(void *to, type from, size_t bytes)  \
    {                                                       \
        mark_dirty(to, bytes);                              \
        return __real_##name(to, from, bytes);              \
    }

INSTEAD_OF(memcpy, const void *)
INSTEAD_OF(memmove, const void *)
INSTEAD_OF(memset, int)
