/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Pseudorandom number generator: SipHash of a counter under a secret key. Outputs that appear in
 * frames do not let peers predict other outputs. The same key reproduces the same sequence. Not
 * thread-safe.
 */
#include <stdint.h>

#include "lib/base/hash.h"

struct sl_random {
    struct sl_hash_key key; /* the seed, which the caller supplies */
    uint64_t count;
};

static inline uint64_t sl_random_next(struct sl_random *r)
{
    r->count++;
    return sl_hash(&r->key, &r->count, sizeof(r->count));
}

/* Uniform in [0, bound), with a bias below 2^-32. bound > 0. */
static inline uint32_t sl_random_below(struct sl_random *r, uint32_t bound)
{
    return (uint32_t)((unsigned __int128)sl_random_next(r) * bound >> 64);
}

/* Generate a secret key for a hash or for another generator. */
static inline struct sl_hash_key sl_random_key(struct sl_random *r)
{
    struct sl_hash_key key;
    key.k0 = sl_random_next(r);
    key.k1 = sl_random_next(r);
    return key;
}

/*
 * Mix `value` into the state, so that a VM restored from a snapshot does not repeat its sequence.
 */
static inline void sl_random_reseed(struct sl_random *r, uint64_t value)
{
    r->count = value;
    r->key = sl_random_key(r);
}
