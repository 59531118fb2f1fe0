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
                  struct sl_feed_event *out);

/** The position of a reader that gets all other events before messages. Initially all zero. */
struct sl_feed_reader {
    struct sl_event_cursor events, messages;
    uint64_t sequence; /* of the last event returned */
};

/**
 * Read the oldest unread event that is not a message, or else the oldest unread message.
 *
 * Events are numbered in the order of delivery. The numbers have a gap if anything other than a
 * message may have been overwritten.
 *
 * @return
 *   False if there is nothing to read.
 */
bool sl_feed_read(const struct sl_broadcast *feed, struct sl_feed_reader *reader,
                  struct sl_feed_event *out);

__END_DECLS
