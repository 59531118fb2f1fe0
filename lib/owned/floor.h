/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An owner's floor is an item without key and value, whose id is the owner's own. It makes every
 * older item of the owner void. So a deleted key need not be remembered for the unknown time that a
 * partition may last: a node that comes back with the key learns of the floor first, or finds the
 * key refused.
 *
 * An owner raises its floor when more of its items are gone than live. First it writes the live
 * ones again, because the floor would make them void, too: so a deletion costs at most one such
 * write on average. It also raises the floor when it receives unknown items of its own earlier
 * life. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

/* With fewer gone items a floor is not worth its own record. */
#define SL_FLOOR_GONE_MIN 16

struct sl_engine;
struct sl_owned;
struct sl_state_record;

/* Begins to raise this node's floor if too many of its items are gone. */
void sl_floor_check(struct sl_engine *e, struct sl_owned *o);
/* Writes all of this node's items again, because others may lack their signatures. */
void sl_floor_renew(struct sl_engine *e, struct sl_owned *o);
/* Handles a received item that this node owns but does not hold. */
void sl_floor_heard(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *r);
/* Writes at most *items live items again and subtracts them from *items; then writes the floor.
 * true: more is to be done. */
bool sl_floor_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items);

__END_DECLS
