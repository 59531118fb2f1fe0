/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* User events as a kind of owned items (lib/gossip/items/owned.h), which all expire. What programs
 * use is in lib/api/user_event.h. One thread. */
#include <stdbool.h>

#include "lib/api/arena.h"
#include "lib/api/user_event.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

struct sl_engine;

/* Returns false if the arena is dry or too small. */
bool sl_events_create(struct sl_engine *e, struct sl_arena *arena,
                      const struct sl_owned_shared *shared);

struct sl_input;

/* Views pass on no dead or left member, so a repair may bring events of a member that this node
 * never knew. Asks for the first such sender; the next repair then brings its events again. */
void sl_events_ask_for_sender(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
