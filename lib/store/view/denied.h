/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Members whose frames workers refuse before they open them. A small bitmap, which stays in the
 * core's cache, rules out nearly every other sender. Its bits and the list behind it change in
 * place, a word at a time, so readers need no grace period.
 *
 * Threads: one writer (the engine), any number of readers.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

struct sl_denied {
    uint64_t *bits; /* 16 bits per id of max_ids; ids are hashes already */
    uint64_t *ids;  /* two places per id of max_ids; 0: free */
    uint32_t bit_mask, place_mask;
    uint32_t count; /* used only by the writer */
};

#define SL_DENIED_GONE UINT64_MAX /* the place was used, so searches go on behind it */

/* Room for max_ids, a power of two from 4 up. false: the arena is dry or too small. */
bool sl_denied_create(struct sl_denied *denied, struct sl_arena *arena, uint32_t max_ids);

/* Denies an id, or allows it again. false: no room, and the id is not denied. */
bool sl_denied_set(struct sl_denied *denied, uint64_t id, bool is_denied);

/* Looks at the list itself. */
bool sl_denied_search(const struct sl_denied *denied, uint64_t id);

static inline bool sl_denied_has(const struct sl_denied *denied, uint64_t id)
{
    uint32_t bit = (uint32_t)id & denied->bit_mask;
    uint64_t word = __atomic_load_n(&denied->bits[bit / 64], __ATOMIC_ACQUIRE);
    return __builtin_expect(word >> bit % 64 & 1, 0) && sl_denied_search(denied, id);
}

__END_DECLS
