/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fast hash of two integers (the MurmurHash3 finalizer), for small caches in which a collision is
 * cheap. It is unkeyed, so it does not resist chosen inputs.
 */
#include <stdint.h>

static inline uint64_t sl_hash_mix(uint64_t a, uint64_t b)
{
    uint64_t x = a ^ b * 0x9e3779b97f4a7c15ull;
    x = (x ^ x >> 33) * 0xff51afd7ed558ccdull;
    x = (x ^ x >> 33) * 0xc4ceb9fe1a85ec53ull;
    return x ^ x >> 33;
}
