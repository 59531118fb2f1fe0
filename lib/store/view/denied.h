/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Denylist of members whose frames the workers drop before decryption. It is an open-addressing
 * hash set behind a small bitmap filter that rules out nearly all other senders.
 *
 * The engine is the only writer. Every update is an atomic 64-bit store, so readers need no RCU
 * grace period.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

struct sl_denied {
    uint64_t *bits; /* filter of 16 * max_ids bits, indexed by the low bits of the ID */
    uint64_t *ids;  /* hash set of 2 * max_ids entries; 0 marks an empty entry */
    uint32_t bit_mask, index_mask;
    uint32_t count; /* used only by the writer */
};

#define SL_DENIED_TOMBSTONE UINT64_MAX /* deleted entry; lookups probe past it */

/*
 * `max_ids` must be a power of two and at least 4. Returns false during a sizing dry run or if the
 * arena is too small.
 */
bool sl_denied_create(struct sl_denied *denied, struct sl_arena *arena, uint32_t max_ids);

/* Add or remove an ID. Returns false if it cannot be added because the list is full. */
bool sl_denied_set(struct sl_denied *denied, uint64_t id, bool is_denied);

/* Search the hash set, bypassing the bitmap filter. */
bool sl_denied_search(const struct sl_denied *denied, uint64_t id);

static inline bool sl_denied_contains_id(const struct sl_denied *denied, uint64_t id)
{
    uint32_t bit = (uint32_t)id & denied->bit_mask;
    uint64_t word = __atomic_load_n(&denied->bits[bit / 64], __ATOMIC_ACQUIRE);
    return __builtin_expect(word >> bit % 64 & 1, 0) && sl_denied_search(denied, id);
}

__END_DECLS
