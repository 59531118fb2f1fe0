/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Makes room for live members' items. A dead member's items stay readable until the member is
 * forgotten, which may take an hour, but only while no other item needs the room. Comparisons leave
 * such items out, so no other node brings them back. If the member returns, repair restores them.
 * One thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_owned;

/* An item found no room. */
void sl_eviction_begin(struct sl_engine *e, struct sl_owned *o);
/* Looks for members that are gone, at a cost of at most *items items, which it subtracts. true:
 * more is to be done. */
bool sl_eviction_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items);

__END_DECLS
