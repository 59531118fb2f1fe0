/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tombstone expiry. A tombstone must outlast all gossip about the live item, which would otherwise
 * resurrect it. Used only by the store's writer.
 */
#include "lib/base/macros.h"
#include "lib/store/table/store.h"

__BEGIN_DECLS

struct sl_ages {
    uint32_t *since_s; /* per slot: time of the last state word change */
    uint32_t cursor;   /* slot where the next search begins */
};

/* Returns false during a sizing dry run or if the arena is too small. */
bool sl_ages_create(struct sl_ages *ages, struct sl_arena *arena, uint32_t max_items);

/* Record that a slot's state word has changed. All calls must use the same clock. */
static inline void sl_ages_record_change(struct sl_ages *ages, uint32_t slot, uint64_t now_ns)
{
    ages->since_s[slot] = (uint32_t)(now_ns / SL_SECOND_NS);
}

/*
 * Find a tombstone older than keep_ns[status]. Scans at most *slots slots, decrementing *slots for
 * each. Returns the tombstone's slot, or SL_SLOT_NONE.
 */
uint32_t sl_ages_next_expired(struct sl_ages *ages, const struct sl_store *store,
                              const uint64_t *keep_ns, uint64_t now_ns, uint32_t *slots);

__END_DECLS
