/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Soft state as a kind of owned items (lib/gossip/items/owned.h). What programs use is in
 * lib/api/soft_state.h.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/node_access.h"
#include "lib/api/soft_state.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

struct sl_engine;

/* Returns false if the arena is dry or too small. */
bool sl_soft_create(struct sl_engine *e, struct sl_arena *arena,
                    const struct sl_owned_shared *shared);

/* sl_soft_set() for any key, also those that users cannot set. */
int sl_soft_write(struct sl_engine *e, uint64_t now_ns, const struct sl_soft_write *write);

/* ---- changes ---- */

/* What follows when soft state changes: watches get the change, and a member's announced service is
 * noted. The engine's thread, except where it says otherwise. */

/* Called when a tag (lib/api/tags.h) of a member has changed. Defined in gossip/engine/upcalls.c.
 */
typedef void (*sl_tag_observer_fn)(struct sl_engine *e, uint64_t owner_id);
extern const sl_tag_observer_fn sl_tag_observer;

__END_DECLS
