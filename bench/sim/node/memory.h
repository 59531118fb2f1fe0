/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Memory of the nodes. Each has a part of its own, and a part with the arrays of its engine.
 * In a formed cluster the arrays are the same for all at first, so the nodes share one
 * image, page by page, until they write there (10,000 views of 10,000 members would be 3 GB).
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

struct sim_memory {
    uint8_t *own, *arrays; /* these parts of all nodes, in the nodes' order */
    size_t own_bytes, array_bytes;
    uint32_t count;
    int image; /* file with one node's arrays, without the zeroes at their end; -1: none */
    size_t image_bytes;
};

/* false: no memory */
bool sim_memory_create(struct sim_memory *memory, uint32_t count, size_t own_bytes,
                       size_t array_bytes);
void sim_memory_destroy(struct sim_memory *memory);

/* A node's two parts, page aligned; zero unless written. */
static inline uint8_t *sim_memory_own(const struct sim_memory *memory, uint32_t node)
{
    return memory->own + node * memory->own_bytes;
}

static inline uint8_t *sim_memory_arrays(const struct sim_memory *memory, uint32_t node)
{
    return memory->arrays + node * memory->array_bytes;
}

/* Makes the image of a node's arrays. */
bool sim_memory_keep(struct sim_memory *memory, uint32_t node);
/* Replaces a node's arrays by a copy of the image. */
bool sim_memory_share(struct sim_memory *memory, uint32_t node);
/* Makes both parts zero again. */
bool sim_memory_clear(struct sim_memory *memory, uint32_t node);

__END_DECLS
