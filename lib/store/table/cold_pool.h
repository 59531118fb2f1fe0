/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Memory for cold records: what a store keeps of an item beside its word. The pool cuts them from
 * one region in 8-byte units, with a list of holes per size. Adjacent holes merge, so records may
 * change for years without fragmenting the region.
 *
 * A record begins with its item's id, never 0, and four bytes that belong to the pool, written as
 * 0. The rest belongs to the kind of item. A record is immutable (except for the pool's bytes) from
 * its publication until its grace period has ended.
 *
 * Threads: records are read by any thread; the pool is the writer's.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

#define SL_COLD_UNIT_BYTES  8
#define SL_COLD_SIZE_WORDS  3
#define SL_COLD_UNITS_MAX   (SL_COLD_SIZE_WORDS * 64 - 5) /* the longest record of any pool */
#define SL_COLD_BEHIND_HOLE 0x80000000u /* in a link: the units before this record are a hole */

/* A reference is an offset in units, below 2^31; 0 = none. */
struct sl_cold_pool {
    uint64_t *region;
    uint32_t unit_count;
    uint32_t unused_from; /* units from here on are in no record and no hole */
    uint32_t large;  /* size in units of a hole from which any record can be cut, so that the rest
                        still holds a record */
    uint32_t *holes; /* first hole of each size in units; the last list, `large`, has all larger
                        ones, too */
    uint64_t sizes[SL_COLD_SIZE_WORDS]; /* one bit per list of holes: 1 = has some */
};

/* Creates a pool with room for `bytes` bytes of records, each of at most bytes_most. Returns false
 * if the arena is dry or too small. */
bool sl_cold_pool_create(struct sl_cold_pool *pool, struct sl_arena *arena, uint64_t bytes,
                         uint32_t bytes_most);

/* Returns a reference to unwritten memory for `bytes`, at most bytes_most; 0 if none is free. */
uint32_t sl_cold_pool_take(struct sl_cold_pool *pool, size_t bytes);

/* Takes back a written record of `bytes` bytes that no reader holds. */
void sl_cold_pool_give(struct sl_cold_pool *pool, uint32_t reference, size_t bytes);

static inline void *sl_cold_at(const struct sl_cold_pool *pool, uint32_t reference)
{
    return pool->region + reference;
}

/* The pool's bytes of a record: SL_COLD_BEHIND_HOLE, and the next record of a list. */
static inline uint32_t *sl_cold_link(const struct sl_cold_pool *pool, uint32_t reference)
{
    return (uint32_t *)(void *)(pool->region + reference + 1);
}

__END_DECLS
