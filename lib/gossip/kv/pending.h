/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member is up only with its tags. Its claim has a note that names them (WIRE.md, "State"), and
 * it is pending at a node that lacks one. That node asks other members for it. The note also has a
 * digest of their values, so a member that returns is pending until its present tags have arrived.
 * A claim that says that its member does not serve names the key of the service in the same way.
 *
 * A node waits for all members that are pending at one moment, until none of them is left or none
 * has become whole for SL_TAGS_PATIENCE_NS. The rest is then overdue, and the next wait begins. A
 * joiner is ready after its first wait. The engine's thread.
 */
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

/* One of sl_member_observers. */
void sl_pending_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* A tag of any member, also of this node, has changed. */
void sl_pending_note_tag(struct sl_engine *e, const struct sl_owned_change *change);
/* Asks for missing tags, and ends a wait that has lasted too long. */
void sl_pending_fire(struct sl_engine *e);
/* The `digest_of` of soft state. */
uint32_t sl_pending_digest(const struct sl_engine *e, const struct sl_owned_cold *cold);
/* Makes this node's claim agree with its tags and its service. */
void sl_pending_claim_fire(struct sl_engine *e);

__END_DECLS
