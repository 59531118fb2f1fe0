/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Messages of any length from one thread to any number of readers. The writer never waits: when the
 * ring is full, the oldest messages are overwritten. Each reader has a cursor of its own; one that
 * is too slow goes on with the oldest message that is left and learns how many it has lost.
 *
 * Positions count 64-bit words from the start and never go back. A reader copies a message word by
 * word and then looks whether `oldest` has passed it. That suffices, because the writer moves
 * `oldest` before it overwrites, and stores each word with release.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/api/node_access.h"
#include "lib/api/wake.h"

__BEGIN_DECLS

#define SL_BROADCAST_MESSAGE_BYTES_MAX 1152

struct sl_broadcast {
    uint64_t next;     /* position after the newest message; writer: the owner */
    uint64_t oldest;   /* position of the oldest message that is whole; writer: the owner */
    uint64_t sequence; /* number of the newest message, from 1; writer: the owner */
    uint64_t mask;
    struct sl_wake *wake; /* called after each message; NULL: readers poll */
    uint64_t words[];     /* a message: sequence << 16 | bytes, then its bytes */
};

/* Memory of a ring with room for 2^bits words of messages. */
size_t sl_broadcast_bytes(unsigned bits);

/* memory: sl_broadcast_bytes(), aligned to 8. */
struct sl_broadcast *sl_broadcast_init(void *memory, unsigned bits, struct sl_wake *wake);

/* The owner's thread. Returns the message's sequence. */
uint64_t sl_broadcast_add(struct sl_broadcast *ring, const void *message, uint32_t bytes);

/* Any thread: the newest message's sequence, or 0. The caller then sees all that the owner did
 * before it added that message. */
uint64_t sl_broadcast_sequence(const struct sl_broadcast *ring);

/* Any thread: copies the message after the cursor and moves the cursor past it. Returns its bytes;
 * 0: there is none. `out` has room for the longest message. */
uint32_t sl_broadcast_read(const struct sl_broadcast *ring, struct sl_event_cursor *cursor,
                           uint64_t out[SL_BROADCAST_MESSAGE_BYTES_MAX / 8]);

__END_DECLS
