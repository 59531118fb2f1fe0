/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* TX buffering for one queue. Used by a single thread. */
#include <rte_branch_prediction.h>
#include <rte_mbuf.h>
#include <stdint.h>

#include "dataplane/datapath/packet_pool.h"
#include "lib/host/counters.h"

__BEGIN_DECLS

/* Size of the TX buffer, in packets. Half of it is reserved for urgent packets, such as BFD. */
#define SL_TX_CAPACITY (2 * SL_BURST)
#define SL_TX_TRIES    4 /* TX attempts per flush while the queue is full */

struct sl_transmitter {
    struct sl_counters *counters;
    /* Replaces rte_eth_tx_burst(); may be NULL. */
    uint16_t (*transmit)(void *context, uint16_t queue, struct rte_mbuf **packets, uint16_t count);
    void *context;
    /* Packets that the queue accepted. Kept when the port is reopened; any thread may read it. */
    uint64_t sent_packets;
    uint16_t ethdev_id;
    uint16_t queue;
    bool prepare;   /* checksum offload requires rte_eth_tx_prepare() */
    bool backed_up; /* the last flush left packets unsent, so producers should pause */
    uint16_t count;
    struct rte_mbuf *packets[SL_TX_CAPACITY];
};

void sl_transmitter_init(struct sl_transmitter *t, uint16_t ethdev_id, uint16_t queue, bool prepare,
                         struct sl_counters *counters);

/* Transmit the buffered packets. Any that do not fit in the queue wait for the next flush. */
void sl_transmitter_flush(struct sl_transmitter *t);

/* Call the driver with an empty burst, so that it can send packets of its own. */
void sl_transmitter_poll_driver(struct sl_transmitter *t);

/* Flush one last time, and drop any unsent packets as TX_FULL. */
void sl_transmitter_stop(struct sl_transmitter *t);

/* Frees the packet and counts it as TX_FULL. */
void sl_transmitter_drop_packet(struct sl_transmitter *t, struct rte_mbuf *m);

/* Buffer an mbuf for transmission, or drop it if a full burst is already waiting. */
static inline void sl_transmitter_add(struct sl_transmitter *t, struct rte_mbuf *m)
{
    if (unlikely(t->count >= SL_BURST)) {
        sl_transmitter_drop_packet(t, m);
        return;
    }
    t->packets[t->count++] = m;
    if (t->count == SL_BURST)
        sl_transmitter_flush(t);
}

/*
 * Return true if the buffer has space for an urgent packet, which must be sent even under overload.
 */
static inline bool sl_transmitter_can_add_urgent(const struct sl_transmitter *t)
{
    return t->count < SL_TX_CAPACITY;
}

/* Buffer an urgent mbuf. The caller must have checked for space. */
static inline void sl_transmitter_add_urgent(struct sl_transmitter *t, struct rte_mbuf *m)
{
    t->packets[t->count++] = m;
    if (t->count == SL_BURST || t->count == SL_TX_CAPACITY)
        sl_transmitter_flush(t);
}

__END_DECLS
