/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How long a store keeps its gone items: until no rumor of their life can be under way. If they
 * were forgotten sooner, they would come back to life. One thread: the store's writer.
 */
#include "lib/api/macros.h"
#include "lib/store/table/store.h"

__BEGIN_DECLS

struct sl_ages {
    uint32_t *since_s; /* per slot: second in which its word last changed */
    uint32_t cursor;   /* slot where the next search begins */
};

/* Returns false if the arena is dry or too small. */
bool sl_ages_create(struct sl_ages *ages, struct sl_arena *arena, uint32_t max_items);

/* The word of this slot's item has changed. All times are of one clock. */
static inline void sl_ages_note(struct sl_ages *ages, uint32_t slot, uint64_t now_ns)
{
    ages->since_s[slot] = (uint32_t)(now_ns / SL_SECOND_NS);
}

/* Searches at most *slots slots, and subtracts them from *slots, for an item that has been gone for
 * longer than its status is kept: keep_ns[status]. Returns its slot, or SL_SLOT_NONE. */
uint32_t sl_ages_next_over(struct sl_ages *ages, const struct sl_store *store,
                           const uint64_t *keep_ns, uint64_t now_ns, uint32_t *slots);

__END_DECLS
