/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Soft state as a kind of owned items (lib/gossip/items/owned.h). What programs use is in
 * lib/api/soft_state.h.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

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

/* Keys that begin with this are Starling's own (wire/WIRE.md). Users cannot write them. */
#define SL_RESERVED_PREFIX "starling/"

/* Does the key begin with `prefix`, and go on after it? */
static inline bool sl_soft_is_under(const char *key, uint32_t key_bytes, const char *prefix)
{
    return key_bytes > strlen(prefix) && memcmp(key, prefix, strlen(prefix)) == 0;
}

__END_DECLS
