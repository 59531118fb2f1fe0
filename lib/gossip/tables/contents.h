/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The entries of one table: a compacted log in a store of its own, so that no member's keys can
 * displace them and no gossip can reveal them. The engine thread writes. Any reader thread can use
 * the store as a struct sl_kv.
 */
#include "lib/gossip/items/cold.h"
#include "lib/gossip/log/order.h"

__BEGIN_DECLS

struct sl_engine;

/* Names a tombstone, unless its key has been written again. */
struct sl_tombstone_ref {
    uint32_t slot, version_low;
};

struct sl_contents {
    struct sl_store store; /* must be first */
    uint64_t id;
    uint32_t max_keys;
    uint64_t max_bytes;

    struct sl_order order;
    struct sl_order_tree log;
    /* Entries that the source has yet to confirm. They are readable, but not part of the log. */
    struct sl_order_tree absent;
    uint64_t digest; /* sum of the hashes of the log's entries */
    uint64_t bytes;  /* of the keys and values, without tombstones */

    /* A ring of the latest deletions. Each new one displaces the oldest. */
    struct sl_tombstone_ref *tombstones;
    uint32_t first_tombstone, tombstone_count, tombstones_max;

    uint32_t *expires_ms; /* by slot, as in a cold record, or 0; dense, so that scans are cheap */
    uint32_t expiring_count;
};

/* Allocate the entries. Return false if the arena is too small or is only being sized. */
bool sl_contents_create(struct sl_engine *e, struct sl_contents *contents, struct sl_arena *arena);

static inline const struct sl_items_cold *sl_contents_cold(const struct sl_contents *contents,
                                                           uint32_t slot)
{
    return (const struct sl_items_cold *)sl_store_cold_record(&contents->store, slot);
}

static inline bool sl_contents_is_absent(const struct sl_contents *contents, uint32_t slot)
{
    return contents->order.nodes[slot].label != 0;
}

/* Who causes a change. */
enum sl_change_cause {
    SL_CAUSE_WRITE, /* this node's application, which the quota limits */
    SL_CAUSE_LOG,   /* the log of a source, or the upkeep of this one */
};

/*
 * Add an entry to the log, in place of any version of its key, which is in `slot` or else
 * SL_SLOT_NONE. Its ID and hash must be set. Return 0 or:
 * - -EDQUOT: The table is full.
 * - -EAGAIN: No memory is free until an RCU grace period ends.
 */
int sl_contents_put(struct sl_engine *e, struct sl_contents *contents, uint32_t slot,
                    const struct sl_state_record *entry, enum sl_change_cause cause);

/* Move an entry between the log and the absent entries. */
void sl_contents_set_absent(struct sl_contents *contents, uint32_t slot, bool is_absent);

void sl_contents_erase(struct sl_engine *e, struct sl_contents *contents, uint32_t slot);

__END_DECLS
