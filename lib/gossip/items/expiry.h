/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Items that expire. Each is in one of 64 lists, by the second in which it is looked at next: when
 * it expires, but after a minute at the latest. Readers compare times themselves, so nobody sees an
 * expired value in between. One thread.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_owned;
struct sl_state_record;

/* An item that is in a list already stays there. */
void sl_expiry_add(struct sl_engine *e, struct sl_owned *o, uint32_t slot, uint32_t left_ms);
/* Takes the slot out of its list, if it is in one. */
void sl_expiry_remove(struct sl_owned *o, uint32_t slot);

/* ---- the sweep, a few items per step: expiry, items of owners that changed, floors ---- */

/* The sweep's timer fired: does a step, and sets the timer again. */
void sl_sweep_fire(struct sl_engine *e, struct sl_owned *o);

/**
 * Expire a signed key that a peer reports as expired, if the wall clock agrees.
 *
 * A copy that was queued during a stall would otherwise outlive the original. Neither source
 * suffices alone: the report is unsigned, and the clock may differ from the originator's.
 *
 * @param record
 *   An unsigned record from a peer.
 * @return
 *   True if the key has been expired.
 */
bool sl_expiry_confirm(struct sl_engine *e, struct sl_owned *o,
                       const struct sl_state_record *record);

__END_DECLS
