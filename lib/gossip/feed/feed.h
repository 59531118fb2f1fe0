/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node's latest events, for any number of subscribers: the log, clients of the control socket,
 * programs that embed the library. The engine's thread adds them; see broadcast.h for readers.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/engine_event.h"
#include "lib/api/node_access.h"
#include "lib/gossip/feed/broadcast.h"

__BEGIN_DECLS

/* The size for sl_broadcast_init(): 4 MB, which remembers at least 4,096 events. */
#define SL_FEED_BITS 19

/* The engine's thread. time_ns: CLOCK_REALTIME, stamped once, so that an event's time never moves.
 */
void sl_feed_add(struct sl_broadcast *feed, const struct sl_event *event, uint64_t time_ns);

/* Any thread: the event after the cursor; false: there is none yet. */
bool sl_feed_next(const struct sl_broadcast *feed, struct sl_event_cursor *cursor,
                  struct sl_node_event *out);

__END_DECLS
