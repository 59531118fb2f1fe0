/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Chained hash map from a member's slot to an entry index in a small pool, such as the rumors or
 * the suspicions. Not thread-safe.
 */
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

#define SL_ENTRY_NONE UINT32_MAX

struct sl_slot_map {
    uint32_t *heads; /* first entry of each chain */
    uint32_t *nexts; /* per entry: next entry in its chain or in the free list */
    uint32_t *slots; /* per entry: the member slot that is its key */
    uint32_t head_mask;
    uint32_t capacity;
    uint32_t count;
    uint32_t free_head;
};

void sl_slot_map_create(struct sl_slot_map *map, struct sl_arena *arena, uint32_t capacity);

/* Return the entry for a slot, or SL_ENTRY_NONE. */
uint32_t sl_slot_map_find(const struct sl_slot_map *map, uint32_t slot);

/* Allocate an entry for a slot that is not in the map. Returns SL_ENTRY_NONE if the map is full. */
uint32_t sl_slot_map_add(struct sl_slot_map *map, uint32_t slot);

void sl_slot_map_remove(struct sl_slot_map *map, uint32_t entry);

__END_DECLS
