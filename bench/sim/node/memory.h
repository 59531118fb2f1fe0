/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Node memory. Each node has a private region and a region for its engine's arrays. In a preloaded
 * cluster the arrays start out identical, so nodes map one copy-on-write image. Otherwise, 10,000
 * views of 10,000 members would need 3 GB.
 */
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

struct sim_memory {
    uint8_t *own, *arrays; /* the regions of all nodes, in node order */
    size_t own_bytes, array_bytes;
    uint32_t count;
    int image; /* memfd with the shared image, or -1 */
    size_t image_bytes;
};

/* Return false if out of memory. */
bool sim_memory_create(struct sim_memory *memory, uint32_t count, size_t own_bytes,
                       size_t array_bytes);
void sim_memory_destroy(struct sim_memory *memory);

/* Both regions are page-aligned and initially zero. */
static inline uint8_t *sim_memory_private_region(const struct sim_memory *memory, uint32_t node)
{
    return memory->own + node * memory->own_bytes;
}

static inline uint8_t *sim_memory_array_region(const struct sim_memory *memory, uint32_t node)
{
    return memory->arrays + node * memory->array_bytes;
}

/* Save a node's arrays as the shared image. */
bool sim_memory_save_image(struct sim_memory *memory, uint32_t node);
/* Map the shared image over a node's arrays, copy-on-write. */
bool sim_memory_map_image(struct sim_memory *memory, uint32_t node);
/* Reset both of a node's regions to zero. */
bool sim_memory_clear(struct sim_memory *memory, uint32_t node);

__END_DECLS
