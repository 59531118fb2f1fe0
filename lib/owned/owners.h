/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The items of each owner. When an owner dies, comes back, is forgotten, or raises its floor, its
 * items are looked through, a bounded number per step: hidden, shown again or forgotten. One
 * thread.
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
/* Looks through items, at most *items of them, and subtracts them from *items. true: some owners
 * are left. */
bool sl_owners_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items);

__END_DECLS
