/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What follows when soft state changes: watches get the change, and a member's announced service is
 * noted. The engine's thread, except where it says otherwise. */
#include "lib/api/node_access.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

/* Copies everything except the value, which stands behind the key in the cold record. Any
 * thread. */
void sl_soft_describe(const struct sl_owned_cold *cold, uint64_t word, uint64_t now_ns,
                      struct sl_soft_item *out);

/* Called when a tag (lib/api/tags.h) of a member has changed. Defined in gossip/engine/upcalls.c.
 */
typedef void (*sl_tag_observer_fn)(struct sl_engine *e, uint64_t owner_id);
extern const sl_tag_observer_fn sl_tag_observer;

/* The sl_owned_changed_fn of soft state. */
void sl_soft_changed(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_change *change);

__END_DECLS
