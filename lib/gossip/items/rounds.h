/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Gossip rounds for item stores. They have their own timers and budgets, so that they never delay
 * membership gossip. Each frame starts with a summary of the sender's store, which reveals
 * persistent differences. Engine thread only.
 *
 * A round sends one frame to each of its peers. If the bandwidth limit allows more than one round
 * per gossip interval, extra rounds run whenever a frame's worth of updates is queued. They are
 * evenly paced, so a high limit causes neither long engine steps nor bursts that displace probes.
 *
 * A rumor's send count determines its stage:
 * - Below SL_SENDS_EAGER: the full record is pushed.
 * - Otherwise: the item is only announced with a HAVE (haves.h).
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/gossip/items/items.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_items;

#define SL_PIGGYBACK_INTERVAL_NS 200000000ull

void sl_rounds_run(struct sl_engine *e, struct sl_items *items);

/** Run the extra rounds that are due, up to a fixed number per engine step. */
void sl_rounds_run_extra(struct sl_engine *e, struct sl_items *items);

/** Return whether the bandwidth limit is high enough for extra rounds of this store. */
bool sl_rounds_may_run_extra(const struct sl_engine *e, const struct sl_items *items);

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
/* Make sure that rounds are running, so that peers see a summary of the store. */
void sl_rounds_resume(struct sl_engine *e, struct sl_items *items);

/* Schedule the next round as early as gossip_interval allows. */
void sl_rounds_expedite(struct sl_engine *e, struct sl_items *items);

__END_DECLS
