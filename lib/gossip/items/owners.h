/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The items of each owner. When an owner dies, comes back, is forgotten, or raises its floor, its
 * items are looked through, a bounded number per step: hidden, shown again or forgotten. One
 * thread.
 *
 * A dead member's items stay readable until the member is forgotten, which may take an hour, but
 * are evicted if another item needs the room. Comparisons leave such items out, so no other node
 * brings them back. If the member returns, repair restores them.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_owned;

/* Counts a record of the owner that found no room. */
void sl_owners_refuse(struct sl_owned *o, uint32_t owner_slot);
/* The owner's items will be looked through soon. */
void sl_owners_note(struct sl_engine *e, struct sl_owned *o, uint32_t owner_slot);
/* Are any owner's items to be looked through or forgotten? That may make room. */
bool sl_owners_are_due(const struct sl_owned *o);
/* Are this owner's items waiting to be looked through, or being looked through? */
bool sl_owners_is_due(const struct sl_owned *o, uint32_t owner_slot);
/* One of sl_member_life_observers, for all kinds of owned items. */
void sl_owners_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* Comparisons leave out the items of gone owners, so a change that only some members got would stay
 * with these, and so would conflicting contents. Each node therefore gossips a gone owner's keys
 * once more, or under load only names its last changes. Call it in each round. */
void sl_owners_recall_gone(struct sl_engine *e, struct sl_owned *o);
/* Looks through items, at most *items of them, and subtracts them from *items. true: some owners
 * are left. */
bool sl_owners_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items);

/* ---- eviction: room for live members' items ---- */

/* An item found no room. */
void sl_eviction_begin(struct sl_engine *e, struct sl_owned *o);
/* Looks for members that are gone, at a cost of at most *items items, which it subtracts. true:
 * more is to be done. */
bool sl_eviction_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items);

__END_DECLS
