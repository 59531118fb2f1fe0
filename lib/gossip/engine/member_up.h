/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Emits the `up`, `down`, and `joined` events (lib/gossip/node/up_events.h). Engine thread only. */
#include "lib/gossip/node/core.h"

/* Member observer that marks the member for reevaluation. */
void sl_up_events_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* Reevaluate the dirty members at the end of a step. Return true if work remains. */
bool sl_up_events_report(struct sl_engine *e);
