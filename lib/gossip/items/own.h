/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* This node's own items, and those that its host brings. One thread. */
#include <stdint.h>

#include "lib/gossip/items/item.h"

__BEGIN_DECLS

/* The next version: the clock's time in microseconds, or more, because versions only rise. */
uint64_t sl_own_version(const struct sl_engine *e, struct sl_owned *o);
/* The cost of writing an item, in items of a sweep. It is higher if the item is signed. */
uint32_t sl_own_write_items(const struct sl_engine *e);
/* Writes an item of this node and spreads it. */
enum sl_owned_result sl_own_write(struct sl_engine *e, struct sl_owned *o,
                                  const struct sl_state_record *record);

/* These two return 0 or -errno, also -EMSGSIZE: no frame holds the record. */
/* Like sl_own_write(), for an operator's command. */
int sl_own_set(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *record);
/* Takes a sole owner's item, signed by that owner, and spreads it, unless it is known. */
int sl_own_bring(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *record);

__END_DECLS
