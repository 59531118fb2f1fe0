/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Hard facts as a kind of owned items (lib/gossip/items/owned.h), all of which belong to the
 * authority. What programs use is in lib/modules/authority/hard_facts.h. The engine's thread. */
#include <stdbool.h>

#include "lib/api/arena.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

struct sl_engine;

/* Takes memory if this node knows an authority. Returns false if the arena is dry or too small. */
bool sl_facts_create(struct sl_engine *e, struct sl_arena *arena,
                     const struct sl_owned_shared *shared);
/* Runs once a second, for what changes with time alone. */
void sl_facts_fire(struct sl_engine *e);

__END_DECLS
