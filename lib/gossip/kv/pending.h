/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps a member from being reported as up until its tags have arrived.
 *
 * The tag info in an ALIVE record lists the member's tags and a digest of their values (WIRE.md). A
 * new or returning member is pending while a listed tag is missing or the digest differs, and this
 * node requests the tags from peers. If the record says that the member is not serving, its service
 * key is required too.
 *
 * Pending members are awaited in batches. A wait ends when all are complete, or when none has
 * completed for SL_TAGS_TIMEOUT_NS; the rest become overdue. A join completes after the first wait.
 * Engine thread only.
 */
#include "lib/gossip/items/items.h"

__BEGIN_DECLS

/* Member observer that marks a changed member as pending if some of its tags are missing. */
void sl_pending_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* Handle a change to a local or remote tag. */
void sl_pending_handle_tag_change(struct sl_engine *e, const struct sl_items_change *change);
/*
 * Request missing tags from peers. Mark the awaited members as overdue if none has become complete
 * for SL_TAGS_TIMEOUT_NS.
 */
void sl_pending_handle_timer(struct sl_engine *e);
/*
 * Return an item's contribution to the tag digest. This is the kv store's `compute_digest`
 * callback.
 */
uint32_t sl_pending_tag_digest(const struct sl_engine *e, const struct sl_items_cold *cold);
/* Update this node's ALIVE record to match its tags and service state. */
void sl_pending_update_claim(struct sl_engine *e);

__END_DECLS
