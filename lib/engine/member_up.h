/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Emits the `up`, `down`, and `joined` events (lib/gossip/node/up_events.h). Engine thread only. */
#include "lib/gossip/node/core.h"

/* Member observer that queues a check of whether the changed member is now up or down. */
void sl_up_events_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/*
 * Emit `up` and `down` events for the members that were marked dirty. Called at the end of
 * sl_engine_step(). Return true if more members remain to be checked.
 */
bool sl_up_events_report(struct sl_engine *e);
