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

enum sl_soft_scope {
    SL_SOFT_ALL_KEYS,
    SL_SOFT_TAGS, /* all tags, and any other keys that were added before the newest tag */
};

/**
 * Visit each live item of one member, in a single pass and in no particular order. sl_soft_list()
 * instead scans all of the member's items for every page. `soft` may be NULL. Any thread can call
 * this inside a read-side critical section.
 */
void sl_soft_for_each(const struct sl_soft *soft, uint64_t owner_id, enum sl_soft_scope scope,
                      uint64_t now_ns,
                      void (*visit)(void *context, const struct sl_soft_item *item), void *context);

/* Keys that begin with this are Starling's own (wire/WIRE.md). Users cannot write them. */
#define SL_RESERVED_PREFIX "starling/"

/* Does the key begin with `prefix`, and go on after it? */
static inline bool sl_soft_is_under(const char *key, uint32_t key_bytes, const char *prefix)
{
    return key_bytes > strlen(prefix) && memcmp(key, prefix, strlen(prefix)) == 0;
}

__END_DECLS
