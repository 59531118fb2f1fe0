/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Multi-producer, single-consumer rings from the workers to the engine core:
 *
 * - `urgent` and `ordinary` carry copied records (struct sl_input). They are separate so that a
 *   flood of gossip cannot displace an ACK.
 * - `packets` carries mbufs for ARP, ND, and relays that a worker cannot send itself.
 * - `bfd` carries copies of BFD packets, which unauthenticated hosts can send in bulk.
 */
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <rte_ring.h>
#include <stdint.h>

#include "lib/base/wake.h"
#include "lib/host/counters.h"
#include "lib/modules/bfd/filter.h"
#include "lib/wire/input.h"
#include "ports/modules/bfd/bfd.h"

__BEGIN_DECLS

/*
 * Number of buckets into which sender IDs are divided. Each bucket has a quota of inputs awaiting
 * signature verification.
 */
#define SL_UNCHECKED_BUCKETS 64

struct sl_handoff {
    struct rte_mempool *inputs; /* pool of struct sl_input for the rings and the workers */
    struct rte_ring *urgent;
    struct rte_ring *ordinary;
    struct rte_ring *packets;
    struct rte_ring *bfd;                   /* struct sl_net_bfd_rx elements, or NULL without BFD */
    const struct sl_bfd_filter *bfd_filter; /* constant while workers run */
    struct rte_ring *unchecked;   /* inputs for the signature checker, or NULL without one */
    struct sl_wake *wake_checker; /* NULL if the engine core must not make system calls */
    /*
     * Packets of known BFD sessions dropped because the ring was full. All workers write this, so
     * it does not share a cache line with the read-only pointers above.
     */
    uint64_t bfd_lost __attribute__((aligned(SL_CACHE_LINE)));
    /*
     * Number of inputs awaiting signature verification in each sender bucket, and the limit per
     * bucket, which keeps one sender from filling the queue. Private to the engine core.
     */
    uint32_t unchecked_counts[SL_UNCHECKED_BUCKETS], unchecked_limit;
};

struct sl_handoff_config {
    const char *name; /* prefix of the DPDK objects' names: at most 16 bytes */
    uint32_t frame_bytes;
    unsigned workers;
    unsigned urgent_inputs, ordinary_inputs, packets; /* ring sizes, powers of two */
    unsigned unchecked_inputs; /* ring size, or 0 without a signature checker */
    unsigned bfd_packets;      /* ring size, or 0 without BFD */
};

/* Create the pool and rings on the control thread. Return 0, or -ENOMEM with nothing allocated. */
int sl_handoff_create(struct sl_handoff *h, const struct sl_handoff_config *config);

/* Frees the queued packets. Call it on the engine's core, or while that core is stopped. */
void sl_handoff_drop_packets(struct sl_handoff *h);

/* Free the rings and their contents. Workers must have freed their spare input buffers first. */
void sl_handoff_destroy(struct sl_handoff *h);

/* Allocate or free an input buffer. Allocation returns NULL if the pool is empty. */
struct sl_input *sl_handoff_alloc_input(struct sl_handoff *h);
void sl_handoff_free_input(struct sl_handoff *h, struct sl_input *input);

/*
 * Enqueue a filled input and return the buffer to fill next. If the pool is empty or the ring is
 * full, count a drop and return `filled` for reuse.
 */
struct sl_input *sl_handoff_enqueue_input(struct sl_handoff *h, struct sl_input *filled,
                                          struct sl_counters *counters);

/*
 * Enqueue an mbuf with its struct sl_packet_meta set. If the ring is full, free it and count a
 * drop.
 */
void sl_handoff_enqueue_packet(struct sl_handoff *h, struct rte_mbuf *m,
                               struct sl_counters *counters);

/*
 * Enqueue a copy of a BFD packet, or count a drop if the ring is full or the packet cannot belong
 * to any session. Packets without a valid discriminator are easy to forge, so they may fill only
 * half of the ring.
 */
void sl_handoff_enqueue_bfd(struct sl_handoff *h, const struct sl_net_bfd_rx *rx,
                            struct sl_counters *counters);

/*
 * Dequeue up to `count` inputs on the engine core, urgent ones first. Release them with
 * sl_handoff_release_inputs().
 */
unsigned sl_handoff_dequeue_inputs(struct sl_handoff *h, struct sl_input **inputs, unsigned count);
void sl_handoff_release_inputs(struct sl_handoff *h, struct sl_input **inputs, unsigned count);
unsigned sl_handoff_dequeue_packets(struct sl_handoff *h, struct rte_mbuf **packets,
                                    unsigned count);
unsigned sl_handoff_dequeue_bfd(struct sl_handoff *h, struct sl_net_bfd_rx *packets,
                                unsigned count);

/*
 * Queue a copy of an input for the signature checker. Count a drop if the ring is full, the pool is
 * empty, or the sender's bucket is at its limit. Engine core only.
 */
void sl_handoff_enqueue_for_verification(struct sl_handoff *h, const struct sl_input *input,
                                         struct sl_counters *counters);
/* Dequeue the next input on the checker thread. Return NULL if there is none. */
struct sl_input *sl_handoff_dequeue_for_verification(struct sl_handoff *h);
/*
 * Pass a checked input back to the engine core. If the ring is full, return false and leave the
 * input with the caller.
 */
bool sl_handoff_enqueue_checked_input(struct sl_handoff *h, struct sl_input *input);

__END_DECLS
