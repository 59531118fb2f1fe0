/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Lock-free ring of variable-length messages, with one writer and any number of readers. The writer
 * never blocks and overwrites the oldest messages. Each reader has its own cursor; a slow one skips
 * to the oldest remaining message and learns how many it lost.
 *
 * Positions count 64-bit words and only increase. As with a seqlock, a reader copies a message and
 * then checks that `oldest` has not passed it. This is safe because the writer advances `oldest`
 * first and then overwrites with release stores.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/wake.h"
#include "lib/host/node_access.h"

__BEGIN_DECLS

#define SL_BROADCAST_MESSAGE_BYTES_MAX 1152

struct sl_broadcast {
    uint64_t next;     /* position after the newest message */
    uint64_t newest;   /* position of the newest message */
    uint64_t oldest;   /* position of the oldest intact message */
    uint64_t sequence; /* number of the newest message, starting at 1 */
    uint64_t mask;
    struct sl_wake *wake; /* signaled after each message; NULL if readers poll */
    uint64_t words[];     /* per message: a header (sequence << 16 | length), then the data */
};

/* Return the size of a ring of 2^bits words. */
size_t sl_broadcast_bytes(unsigned bits);

/* Initialize a ring in 8-byte-aligned memory of size sl_broadcast_bytes(). */
struct sl_broadcast *sl_broadcast_init(void *memory, unsigned bits, struct sl_wake *wake);

/* Append a message and return its sequence number. Writer thread only. */
uint64_t sl_broadcast_add(struct sl_broadcast *ring, const void *message, uint32_t bytes);

/* Return the newest sequence number, or 0. This is an acquire load and is safe on any thread. */
uint64_t sl_broadcast_sequence(const struct sl_broadcast *ring);

/*
 * Copy the next message, padded to a multiple of 8 bytes, and advance the cursor. Return its
 * length, or 0 if there is none. Safe on any thread.
 */
uint32_t sl_broadcast_read(const struct sl_broadcast *ring, struct sl_event_cursor *cursor,
                           void *out);

/* Move the cursor past the messages added so far. They do not count as lost. Safe on any thread. */
void sl_broadcast_skip_all(const struct sl_broadcast *ring, struct sl_event_cursor *cursor);

__END_DECLS
