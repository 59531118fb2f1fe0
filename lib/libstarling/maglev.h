/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Maglev consistent hashing (Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load
 * Balancer", NSDI 2016, section 3.4). Members claim table slots round-robin, each following its own
 * permutation. Shares differ by at most one slot, and removing a member moves few other slots.
 */
#include <stdint.h>

#define SL_MAGLEV_FREE UINT32_MAX

/* A member's position in its permutation of the slots. */
struct sl_maglev_permutation {
    uint32_t next, step;
};

/* Progress of an incremental table fill. Initialize it to zero. */
struct sl_maglev {
    uint32_t filled; /* slots assigned so far */
    uint32_t next_member;
};

/* A table size must be prime, so that every member's permutation covers all slots. */
bool sl_maglev_is_valid_size(uint32_t size);

struct sl_maglev_permutation sl_maglev_make_permutation(uint64_t id, uint32_t size);

/*
 * Continue assigning member indexes to slots, for about `budget` slot probes. Slots must start as
 * SL_MAGLEV_FREE. `orders` has `count` >= 1 entries, in the same order on every node. Return true
 * once the table is full.
 */
bool sl_maglev_fill(struct sl_maglev *progress, uint32_t *slots, uint32_t size,
                    struct sl_maglev_permutation *orders, uint32_t count, int32_t budget);
