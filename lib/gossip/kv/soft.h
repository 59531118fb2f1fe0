/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Soft state as a kind of owned items (lib/gossip/items/owned.h). What programs use is in
 * lib/api/soft_state.h.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/soft_state.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

struct sl_engine;

/* Returns false if the arena is dry or too small. */
bool sl_soft_create(struct sl_engine *e, struct sl_arena *arena,
                    const struct sl_owned_shared *shared);

/* sl_soft_set() for any key, also those that users cannot set. */
int sl_soft_write(struct sl_engine *e, uint64_t now_ns, const struct sl_soft_write *write);

__END_DECLS
