/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Index of the items that found no free cell within the table's probe limit. Random IDs practically
 * never overflow, but an adversary can choose names or keys whose IDs cluster. Rejecting such items
 * would let it block other members' keys, and nodes would diverge.
 *
 * The index is a crit-bit tree (PATRICIA, Morrison 1968), so its depth is at most 64 for any IDs.
 * Each node caches the hash sum of its subtree, so anti-entropy need not scan a crowded range. Each
 * slot has one leaf and one inner node, which are reused only after the slot's grace period.
 *
 * One writer and any number of readers may use the tree concurrently.
 */
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

struct sl_overflow {
    struct sl_overflow_node *nodes; /* not accessed until the first insertion */
    uint32_t root;                  /* 0 if the tree is empty */
};

/* Returns false during a sizing dry run or if the arena is too small. */
bool sl_overflow_create(struct sl_overflow *tree, struct sl_arena *arena, uint32_t max_items);

/* Insert a new, nonzero ID with a hash of 0. Writer only. */
void sl_overflow_insert(struct sl_overflow *tree, uint64_t id, uint32_t slot);
/* Remove an existing ID, whose hash must have been subtracted first. Writer only. */
void sl_overflow_remove(struct sl_overflow *tree, uint64_t id);
/* Add `change`, modulo 2^64, to the hash of an ID if it is in the tree. Writer only. */
void sl_overflow_add_hash(struct sl_overflow *tree, uint64_t id, uint64_t change);

/* Find the slot of the lowest ID in first_id..last_id. Returns false if the range is empty. */
bool sl_overflow_find_first(const struct sl_overflow *tree, uint64_t first_id, uint64_t last_id,
                            uint32_t *slot);
/* Return the hash sum of first_id..last_id. A concurrent update may make the result inaccurate. */
uint64_t sl_overflow_sum(const struct sl_overflow *tree, uint64_t first_id, uint64_t last_id);

__END_DECLS
