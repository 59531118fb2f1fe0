/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Queues updates, and sets the timers of the rounds that send them (rounds.h). Engine thread only.
 */
#include "lib/gossip/items/items.h"

__BEGIN_DECLS

/* Fanout at high update rates: one random peer and the next member in ID order (ring.h). */
#define SL_BUSY_PEERS 2

/*
 * Maximum extra gossip rounds per timer expiry. This bounds the CPU time, and the burst that
 * follows a late timer.
 */
#define SL_STEP_ROUNDS_MAX 4

/* Make sure that rounds are running, so that peers see a summary of the store. */
void sl_rounds_resume(struct sl_engine *e, struct sl_items *items);

/* Schedule the next round as early as gossip_interval allows. */
void sl_rounds_expedite(struct sl_engine *e, struct sl_items *items);

/** Return whether the bandwidth limit is high enough for extra rounds of this store. */
bool sl_rounds_may_run_extra(const struct sl_engine *e, const struct sl_items *items);

/** Return the earliest time at which the bandwidth limit allows an extra round. */
uint64_t sl_rounds_extra_ready_ns(const struct sl_engine *e, const struct sl_items *items);

/*
 * Arm the extra round timer for a future time, so that the host handles received frames before that
 * round.
 */
void sl_rounds_schedule_extra(struct sl_engine *e, struct sl_items *items);
/*
 * Postpone the next extra round to account for a round that was just sent. Regular rounds also
 * count but are sent regardless, so cap the delay that they can accumulate.
 */
void sl_rounds_postpone_extra(struct sl_engine *e, struct sl_items *items);

/* ---- Queueing updates ---- */

/*
 * Full copies of an item that each node pushes. These miss about e^-3, or 5%, of the members. HAVEs
 * reach the rest, so the number is independent of the cluster size.
 */
#define SL_SENDS_EAGER 3

/* Queue an item that this node has written. */
void sl_updates_queue_local(struct sl_engine *e, struct sl_items *items,
                            const struct sl_item_ref *ref);
/*
 * Queue a received item for forwarding. allows_have is true if a HAVE can distinguish this version
 * from the previous one.
 */
void sl_updates_forward(struct sl_engine *e, struct sl_items *items, const struct sl_item_ref *ref,
                        uint8_t hops, bool allows_have);
/*
 * Queue only an announcement (HAVE), not the full record, for an item that most members probably
 * have.
 */
void sl_updates_queue_have(struct sl_engine *e, struct sl_items *items,
                           const struct sl_item_ref *ref);

/*
 * For forwarded items that did not fit in this round, queue a short announcement (HAVE) instead of
 * the full record.
 */
void sl_updates_downgrade_to_haves(struct sl_items *items);

/*
 * Return how many members a new local update is first sent to (the initial burst), or 0 if a normal
 * gossip round is enough.
 */
uint32_t sl_updates_initial_fanout(const struct sl_engine *e, const struct sl_items *items);

__END_DECLS
