/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * From the workers to the engine's core: copied-out records (struct sl_input) in two rings, so that
 * a flood of records cannot drop an ACK, whole packets (neighbor discovery, relays whose next hop
 * is not resolved) in a third, and BFD packets as copies in a fourth, because strangers may send
 * many. Any number of producers, one consumer.
 */
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <rte_ring.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/modules/bfd/filter.h"
#include "lib/wire/input.h"
#include "ports/modules/bfd/bfd.h"

__BEGIN_DECLS

#define SL_UNCHECKED_PARTS 64 /* senders are divided into parts by their id */

struct sl_handoff {
    struct rte_mempool *inputs; /* enough for both rings, and a spare per worker and port */
    struct rte_ring *urgent;
    struct rte_ring *ordinary;
    struct rte_ring *packets;
    struct rte_ring *bfd; /* each a struct sl_net_bfd_rx; NULL: this node takes none */
    const struct sl_bfd_filter *bfd_filter; /* constant while workers run */
    struct rte_ring *unchecked; /* inputs for the checker (checker.h); NULL: no checker */
    /* Packets of sessions that found no room; all workers write it. What is written lies apart from
     * the pointers above, which all workers read. */
    uint64_t bfd_lost __attribute__((aligned(SL_CACHE_LINE)));
    /* Engine's core: how many inputs of each part of the senders the checker has, and the limit for
     * a part. The limit keeps a member with bad signatures from crowding out the others. */
    uint32_t unchecked_of[SL_UNCHECKED_PARTS], unchecked_share;
};

struct sl_handoff_config {
    const char *name; /* prefix of the DPDK objects' names: at most 16 bytes */
    uint32_t frame_bytes;
    unsigned workers;
    unsigned urgent_inputs, ordinary_inputs, packets; /* ring sizes, powers of two */
    unsigned unchecked_inputs;                        /* ring size; 0: there is no checker */
    unsigned bfd_packets;                             /* ring size; 0: there is no BFD */
};

/* 0 or -errno (nothing is left). Control thread. */
int sl_handoff_create(struct sl_handoff *h, const struct sl_handoff_config *config);

/* Frees the queued packets. Call it on the engine's core, or while that core is stopped. */
void sl_handoff_drop_packets(struct sl_handoff *h);

/* Frees what is still in the rings, then the rings. All workers must have returned their spares. */
void sl_handoff_destroy(struct sl_handoff *h);

/* A worker's spare input; NULL if none is free. */
struct sl_input *sl_handoff_borrow(struct sl_handoff *h);
void sl_handoff_return(struct sl_handoff *h, struct sl_input *input);

/* Hands over a filled input and returns the next spare. If the pool or the ring has no room the
   input's contents are dropped and counted, and the same buffer is the spare again. */
struct sl_input *sl_handoff_give(struct sl_handoff *h, struct sl_input *filled,
                                 struct sl_counters *counters);

/* Hands over an mbuf (see struct sl_packet_note); frees and counts it if the ring is full. */
void sl_handoff_give_packet(struct sl_handoff *h, struct rte_mbuf *m, struct sl_counters *counters);

/* Hands over a copy of a packet that may belong to a session; other packets are counted as drops.
 * Packets that name no session may fill only half of the ring, because anybody can send them. */
void sl_handoff_give_bfd(struct sl_handoff *h, const struct sl_net_bfd_rx *rx,
                         struct sl_counters *counters);

/* Engine's core: takes up to `count` inputs, urgent ones first. sl_handoff_done() returns them. */
unsigned sl_handoff_take(struct sl_handoff *h, struct sl_input **inputs, unsigned count);
void sl_handoff_done(struct sl_handoff *h, struct sl_input **inputs, unsigned count);
unsigned sl_handoff_take_packets(struct sl_handoff *h, struct rte_mbuf **packets, unsigned count);
unsigned sl_handoff_take_bfd(struct sl_handoff *h, struct sl_net_bfd_rx *packets, unsigned count);

/* Engine's core: a copy of an input, for the checker. If there is no room it is dropped and
 * counted. */
void sl_handoff_give_unchecked(struct sl_handoff *h, const struct sl_input *input,
                               struct sl_counters *counters);
/* Checker: returns the next input; NULL: there is none. */
struct sl_input *sl_handoff_take_unchecked(struct sl_handoff *h);
/* Checker: returns an input to the engine's core. false: the ring is full, and the checker keeps
 * the input. */
bool sl_handoff_give_checked(struct sl_handoff *h, struct sl_input *input);

__END_DECLS
