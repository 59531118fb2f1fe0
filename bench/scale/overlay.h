/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Time-shares one memory region among many nodes. Each node stores only the 32-byte blocks in which
 * it differs from a base image: about 12 KB instead of several megabytes.
 *
 * Writes are tracked by compiling lib/ with KASAN instrumentation, which calls a hook before each
 * store, and by wrapping memcpy(), memmove() and memset(). Uninstrumented code must not write to
 * the region while a node is loaded. Not thread-safe.
 */
#include <stddef.h>
#include <stdint.h>

struct overlay {
    struct block *all;
    uint32_t count, capacity;
};

/* Map zeroed memory that is never freed. Exit on failure. */
void *overlay_map_zeroed(size_t bytes);

/* Allocate the shared region. Call this only once. */
uint8_t *overlay_create_region(size_t bytes);

/* Make the current contents of the region the base image. No node may be loaded. */
void overlay_set_base_image(void);

/* Load a node's memory into the region. */
void overlay_load_node(struct overlay *node);

/* Save the node's changes to the first `kept_bytes`, and restore the base image. */
void overlay_save_node(size_t kept_bytes);
