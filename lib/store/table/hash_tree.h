/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Merkle-style tree of item hashes. Bucket b at depth d contains the IDs whose top d bits equal b.
 * Each node is the sum of its items' hashes rather than a hash of its children, so an update is one
 * addition per level. The deepest stored level has about 64 items per bucket; deeper sums are
 * computed on demand (store.h).
 *
 * There is one writer. Concurrent readers may see a partially applied update.
 */
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

#define SL_HASH_TREE_FANOUT_BITS 4 /* only every fourth depth is stored */
/*
 * Range of the tree's depth. The minimum covers the up to 2^8 buckets with which an anti-entropy
 * session starts. The maximum gives 64 members per bucket at SL_MEMBERS_MAX.
 */
#define SL_HASH_TREE_DEPTH_MIN   8
#define SL_HASH_TREE_DEPTH_MAX   18
#define SL_HASH_TREE_LEVELS      5

struct sl_hash_tree {
    uint32_t depth; /* the deepest stored level */
    /* levels[i] holds the bucket sums at depth - 4 * i, or is NULL if that is not positive. */
    uint64_t *levels[SL_HASH_TREE_LEVELS];
};

static inline uint64_t sl_bucket_first_id(uint32_t depth, uint32_t bucket)
{
    return depth == 0 ? 0 : (uint64_t)bucket << (64 - depth);
}

static inline uint64_t sl_bucket_last_id(uint32_t depth, uint32_t bucket)
{
    return depth == 0 ? UINT64_MAX : sl_bucket_first_id(depth, bucket) | UINT64_MAX >> depth;
}

/* Return the bucket that contains an ID. Requires 0 < depth <= 32. */
static inline uint32_t sl_bucket_index(uint32_t depth, uint64_t id)
{
    return (uint32_t)(id >> (64 - depth));
}

/* Returns false during a sizing dry run or if the arena is too small. */
bool sl_hash_tree_create(struct sl_hash_tree *tree, struct sl_arena *arena, uint32_t max_items);

/* Add `hash`, modulo 2^64, to every bucket that contains the ID. Writer only. */
void sl_hash_tree_add(struct sl_hash_tree *tree, uint64_t id, uint64_t hash);

/* Return the sum of a bucket. Requires depth <= tree->depth. Safe for readers. */
uint64_t sl_hash_tree_sum(const struct sl_hash_tree *tree, uint32_t depth, uint32_t bucket);

__END_DECLS
