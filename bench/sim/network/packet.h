/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Packet buffers: a pool that grows on demand, the replay queue and the adversary's tap. */
#include <stdint.h>
#include <string.h>

#include "bench/sim/base/wheel.h"

__BEGIN_DECLS

#define SIM_SIDE_NONE UINT32_MAX

struct sim_packet {
    /* Arrival timer, whose `owner` is the destination node. This must be the first field. */
    struct sim_timer timer;
    struct sim_packet *next; /* next packet in a queue or in the free list */
    uint64_t sent_ns;        /* simulator time */
    uint32_t from;           /* the sending node */
    uint32_t length_bytes;
    uint32_t side; /* receiving BFD endpoint, or SIM_SIDE_NONE for gossip */
    uint8_t plane, flow;
    bool is_metered; /* the receiver has counted its bytes */
    uint8_t bytes[]; /* payload; the packet pool determines its capacity */
};

/* A FIFO queue of packets. */
struct sim_packet_queue {
    struct sim_packet *first, *last;
    uint32_t count;
};

struct sim_packet_pool {
    struct sim_packet *unused;
    void **slabs;
    uint32_t slab_count;
    uint32_t capacity_bytes;
    uint64_t in_use; /* packets currently allocated */
};

void sim_packet_pool_create(struct sim_packet_pool *pool, uint32_t capacity_bytes);
void sim_packet_pool_destroy(struct sim_packet_pool *pool);
struct sim_packet *sim_packet_alloc(struct sim_packet_pool *pool); /* exits if out of memory */
void sim_packet_free(struct sim_packet_pool *pool, struct sim_packet *packet);

void sim_packet_enqueue(struct sim_packet_queue *queue, struct sim_packet *packet);
struct sim_packet *sim_packet_dequeue(struct sim_packet_queue *queue); /* NULL if empty */

/* A packet saved for replay. The queue is FIFO, so an entry can be delayed by earlier ones. */
struct sim_replay_entry {
    uint64_t due_ns;
    uint32_t from, to; /* node indexes */
    uint32_t length_bytes;
    uint32_t plane;
    uint8_t bytes[];
};

struct sim_replay_slab;

struct sim_replay {
    struct sim_replay_slab *first, *last;
    uint64_t count;
};

/* Append a copy of a packet to the replay queue. Exit if out of memory. */
void sim_replay_add(struct sim_replay *replay, const struct sim_replay_entry *head,
                    const uint8_t *bytes);
/* Return the head of the queue if it is due, or NULL. */
const struct sim_replay_entry *sim_replay_peek_due(const struct sim_replay *replay,
                                                   uint64_t now_ns);
void sim_replay_drop(struct sim_replay *replay); /* removes the head of the queue */
void sim_replay_destroy(struct sim_replay *replay);

/* Frames that the adversary has captured from the wire during the current tick. */
#define SIM_TAP_FRAMES 16
#define SIM_TAP_BYTES  1500

struct sim_tapped {
    uint32_t from, to; /* node indexes */
    uint32_t length_bytes;
    uint8_t bytes[SIM_TAP_BYTES];
};

struct sim_tap {
    bool is_on;
    uint32_t count;
    struct sim_tapped frames[SIM_TAP_FRAMES];
};

/* Capture a frame, unless the tap is disabled or full or the frame exceeds SIM_TAP_BYTES. */
static inline void sim_tap_capture_frame(struct sim_tap *tap, uint32_t from, uint32_t to,
                                         const uint8_t *bytes, uint32_t length_bytes)
{
    if (!tap->is_on || tap->count == SIM_TAP_FRAMES || length_bytes > SIM_TAP_BYTES)
        return;
    struct sim_tapped *captured = &tap->frames[tap->count++];
    captured->from = from;
    captured->to = to;
    captured->length_bytes = length_bytes;
    memcpy(captured->bytes, bytes, length_bytes);
}

__END_DECLS
