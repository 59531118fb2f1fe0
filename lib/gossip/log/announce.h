/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Gossips the end of a log as rumors (lib/gossip/items/rounds.h). A short series of entries travels
 * whole. Of a longer one, only the newest does, and a node that receives it pulls the others from
 * the sender. Engine thread only.
 */
#include "lib/gossip/log/log.h"

__BEGIN_DECLS

/* Return true for an entry that is always gossiped at once, so that it overtakes bulk state. */
bool sl_announce_is_control_entry(const struct sl_items *items,
                                  const struct sl_state_record *entry);

/* Gossip the entries that have not been announced yet. */
void sl_announce_log(struct sl_engine *e, struct sl_log *log);

/* Announce this node's log as soon as pacing allows. Handles SL_LOG_TIMER_ANNOUNCE. */
void sl_announce_own_log(struct sl_engine *e);

/* Gossip the newest entry of a writer that has departed, so that all survivors fetch its log. */
void sl_announce_departure(struct sl_engine *e, const struct sl_log *log);

__END_DECLS
