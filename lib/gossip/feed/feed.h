/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Feed of recent events for the log, control socket clients, and embedding programs. The engine
 * thread writes, and any thread may read (broadcast.h). User messages have a separate ring, so
 * that a flood of them cannot overwrite other events.
 */
#include <stdint.h>

#include "lib/gossip/feed/broadcast.h"
#include "lib/host/engine_event.h"
#include "lib/host/node_access.h"

__BEGIN_DECLS

/* Log2 of the event ring's size in 64-bit words: 4 MB, which holds at least 4,096 events. */
#define SL_FEED_BITS         19
/*
 * Log2 of the message ring's size in 64-bit words: 1 MB. It is small because an in-order reader may
 * have to drain it before reaching the next membership event.
 */
#define SL_FEED_MESSAGE_BITS 17

/* Readers of messages that can slow their senders down. Further ones lose what they cannot read. */
#define SL_FEED_CONSUMERS_MAX 8

struct sl_feed_consumer {
    /* Written by the consumer, and read by the engine. */
    const void *owner; /* NULL if the entry is free */
    uint64_t position; /* in the message ring */
    /* Engine only: the last position that it saw, and since when. */
    uint64_t seen_position, seen_ns;
};

/* Senders whose unread messages are counted: those that have the most. */
#define SL_FEED_SENDERS_MAX 8

/*
 * An upper bound on one sender's unread messages, in words of the ring. They are counted in two
 * batches, and the older one is dropped from the count once all consumers have read it.
 */
struct sl_feed_sender {
    uint64_t id;
    struct {
        uint64_t words, end; /* `end` is the ring position after the batch's last message */
    } older, newer;
};

struct sl_feed {
    struct sl_broadcast *events, *messages;
    struct sl_wake *wake; /* signaled after each entry; may be NULL */
    uint64_t sequence;    /* number of the newest entry; any thread may read it */
    uint64_t last_event;  /* sequence number of the newest entry of `events`; engine only */
    uint64_t unread;      /* messages lost, summed over all subscribers; any thread adds to it */
    struct sl_feed_consumer consumers[SL_FEED_CONSUMERS_MAX];
    struct sl_feed_sender senders[SL_FEED_SENDERS_MAX]; /* engine only */
};

/** Return the size of a feed whose rings have 2^event_bits and 2^message_bits words. */
size_t sl_feed_bytes(unsigned event_bits, unsigned message_bits);

/** Create a feed at the start of @p memory, which has sl_feed_bytes() and is aligned to 8. */
struct sl_feed *sl_feed_init(void *memory, unsigned event_bits, unsigned message_bits,
                             struct sl_wake *wake);

/** Return the sequence number of the newest event or message, or 0. Any thread. */
uint64_t sl_feed_sequence(const struct sl_feed *feed);

/** Count messages that a subscriber lost because it read too slowly. Any thread. */
void sl_feed_count_unread(struct sl_feed *feed, uint64_t messages);

/** Return the total of sl_feed_count_unread(). Any thread. */
uint64_t sl_feed_unread(const struct sl_feed *feed);

/*
 * Record how far a consumer has read the message ring. `owner` is any pointer that identifies it.
 * The position UINT64_MAX removes the consumer. Any thread.
 */
void sl_feed_report_progress(struct sl_feed *feed, const void *owner, uint64_t position);

/* Return how many more bytes of messages this sender may queue. Engine thread only. */
uint64_t sl_feed_message_space(struct sl_feed *feed, uint64_t sender_id, uint64_t now_ns);

/*
 * Return true unless the event is a message whose sender has ignored flow control and exceeded its
 * share of the ring. Count such a message as unread. Engine thread only.
 */
bool sl_feed_admit(struct sl_feed *feed, const struct sl_event *event, uint64_t now_ns);

/* Append an event with a CLOCK_REALTIME timestamp. Engine thread only. */
void sl_feed_add(struct sl_feed *feed, const struct sl_event *event, uint64_t time_ns);

/**
 * Read the next event or message, in the order in which they were added. Any thread.
 *
 * If only messages were overwritten, the sequence numbers have a gap but `cursor->lost` is 0.
 *
 * @return
 *   False if there is nothing to read.
 */
bool sl_feed_next(const struct sl_feed *feed, struct sl_event_cursor *cursor,
                  struct sl_feed_event *out);

/** Like sl_feed_next(), but read only one of the feed's rings, with a cursor for that ring. */
bool sl_feed_read_ring(const struct sl_broadcast *ring, struct sl_event_cursor *cursor,
                       struct sl_feed_event *out);

/** Position of a reader that gives events priority over user messages. Initially all zero. */
struct sl_feed_reader {
    struct sl_event_cursor events, messages;
};

/**
 * Read the oldest unread event. Messages have a lower priority.
 *
 * Events are numbered in the order of delivery. The numbers have a gap if any were overwritten.
 * Overwritten messages are counted as unread.
 *
 * @return
 *   False if there is nothing to read.
 */
bool sl_feed_read(struct sl_feed *feed, struct sl_feed_reader *reader, struct sl_feed_event *out);

__END_DECLS
