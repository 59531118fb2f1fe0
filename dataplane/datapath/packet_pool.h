/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Mbuf pools, and the metadata stored in the private area of mbufs passed to the engine core. */
#include <rte_mbuf.h>

#include "lib/base/ip_address.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

#define SL_BURST 32 /* maximum packets per RX burst or bulk free */

/* Why a packet goes to the engine's core. */
enum sl_packet_reason {
    SL_PACKET_RELAY,    /* a UDP payload to relay, still without headers */
    SL_PACKET_NEIGHBOR, /* an ARP or neighbor discovery frame, as received */
    SL_PACKET_ICMP,     /* an ICMP echo reply or error, as received */
};

/* Written by the worker that hands an mbuf to the engine's core, read there. */
struct sl_packet_meta {
    enum sl_packet_reason reason;
    uint16_t plane; /* ingress plane */
    union {
        struct sl_net_l3 l3;   /* the frame's network layer, as the worker classified it */
        struct sl_endpoint to; /* relay destination */
    };
};

#define SL_PACKET_META_BYTES 32

static inline struct sl_packet_meta *sl_packet_meta(struct rte_mbuf *m)
{
    return (struct sl_packet_meta *)rte_mbuf_to_priv(m);
}

static inline void sl_packet_set_rx_meta(struct rte_mbuf *m, enum sl_packet_reason reason,
                                         const struct sl_net_l3 *l3, uint16_t plane)
{
    sl_packet_meta(m)->plane = plane;
    sl_packet_meta(m)->reason = reason;
    sl_packet_meta(m)->l3 = *l3;
}

static inline void sl_packet_set_relay_meta(struct rte_mbuf *m, const struct sl_endpoint *to)
{
    sl_packet_meta(m)->reason = SL_PACKET_RELAY;
    sl_packet_meta(m)->to = *to;
}

/* Returns the bytes that one packet takes in a pool, with all overhead. */
unsigned sl_packet_pool_object_bytes(unsigned payload_bytes_max);

/*
 * Create an mbuf pool that tolerates thread preemption. `socket` is the preferred NUMA node or
 * SOCKET_ID_ANY. On failure, return NULL and set rte_errno.
 */
struct rte_mempool *sl_packet_pool_create(const char *name, unsigned packets,
                                          unsigned payload_bytes_max, int socket);

/*
 * Create a pool for socket-based ports, using about half the memory. Mbufs may cross page
 * boundaries, because there is no DMA. Per-lcore caches are omitted, because system calls dominate
 * the cost.
 */
struct rte_mempool *sl_packet_pool_create_dense(const char *name, unsigned packets,
                                                unsigned payload_bytes_max);

__END_DECLS
