/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * User events, stored as items with a TTL (lib/gossip/items/items.h). The API is in
 * lib/host/user_event.h. Engine thread only.
 */

#include "lib/base/arena.h"
#include "lib/gossip/items/items.h"
#include "lib/host/user_event.h"

__BEGIN_DECLS

struct sl_engine;

/*
 * Create the user event store, if it is enabled. Return false if the arena is too small or is only
 * being sized.
 */
bool sl_events_create(struct sl_engine *e, struct sl_arena *arena,
                      const struct sl_items_shared *shared);

struct sl_input;

/*
 * Request the member record of each unknown originator of an event in a sync frame. Membership
 * syncs omit dead and left members, but event syncs include their events. Such events are dropped
 * now and redelivered by the next sync.
 */
void sl_events_request_unknown_originator(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
