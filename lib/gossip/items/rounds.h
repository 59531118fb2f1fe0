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
#include "lib/gossip/items/items.h"

__BEGIN_DECLS

void sl_rounds_run(struct sl_engine *e, struct sl_items *items);

/** Run the extra rounds that are due, up to a fixed number per engine step. */
void sl_rounds_run_extra(struct sl_engine *e, struct sl_items *items);

__END_DECLS
