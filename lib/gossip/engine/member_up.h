/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reports the events `up`, `down` and `joined` (lib/gossip/node/up_events.h). One thread. */
#include "lib/gossip/node/core.h"

/* One of sl_member_observers. */
void sl_up_events_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* Compares the noted members, at the end of a step. true: more are left for the next step. */
bool sl_up_events_report(struct sl_engine *e);
