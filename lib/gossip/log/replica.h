/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Merges received entries and ranges into this node's copies of other members' logs, and decides
 * when a copy is complete or must be read again. Engine thread only.
 */
#include "lib/gossip/log/entries.h"
#include "lib/gossip/log/pull.h"

__BEGIN_DECLS

/* Return the log, or NULL if the writer is unknown or its entries cannot be stored. */
struct sl_log *sl_replica_open(struct sl_engine *e, uint64_t writer_id);

/*
 * Check whether the log is complete, and start or stop its pull accordingly. Call this after every
 * change to a log. It may close the log.
 */
void sl_replica_settle(struct sl_engine *e, struct sl_log *log);

/* Merge a single entry. This is the `merge_entry` callback of struct sl_merge_source. */
void sl_replica_merge_entry(struct sl_engine *e, struct sl_item_ref *ref,
                            struct sl_state_record *entry, enum sl_via via, uint64_t sender_id);

/* The outcome of merging a RELAY. */
struct sl_relayed {
    uint32_t writer_slot; /* SL_SLOT_NONE unless this node has a replica of the range's run */
    uint32_t stored_count;
    bool lacks_space;
};

/* Merge a range that a peer has relayed. It only adds entries, and leaves all repair to pulls. */
struct sl_relayed sl_replica_merge_relayed(struct sl_engine *e, uint32_t peer_slot,
                                           const struct sl_range *range, uint8_t hops);

/* Merge a range that this node has requested. */
void sl_replica_merge_range(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                            const struct sl_range *range);

/* Read a complete log again, because a peer has other entries at its version. */
void sl_replica_dispute(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot);

__END_DECLS
