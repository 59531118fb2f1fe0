/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The layers below a BFD packet (RFC 5881, RFC 5883). Runs on packet cores. */
#include <rte_ether.h>
#include <rte_mbuf.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/bfd/session.h"
#include "ports/net/net.h"

__BEGIN_DECLS

/* All that a session needs of a packet, so that its buffer is free again. */
struct sl_net_bfd_rx {
    struct sl_bfd_path path; /* its interface is left to the caller */
    uint16_t echo_port;      /* an echo packet's source port; 0: a control packet */
    uint8_t ttl;
    uint8_t payload_bytes;
    uint8_t payload[SL_BFD_PACKET_BYTES_MAX]; /* the rest of a longer packet is not needed */
};

/* Sessions name a port by this number, because the kernel's index changes when an interface is made
 * again. Those of a node with one plane have 0, which stands for any. */
static inline uint32_t sl_net_bfd_interface(uint32_t plane)
{
    return plane + 1;
}

static inline uint32_t sl_net_bfd_plane(uint32_t interface)
{
    return interface == sl_net_bfd_interface(1);
}

/* A packet that sl_net_classify() took for BFD. */
void sl_net_bfd_read(const struct rte_mbuf *m, const struct sl_net_l3 *l3,
                     struct sl_net_bfd_rx *rx);

/* A direct neighbor is its own next hop, whatever the port's network is. false: there is none. */
bool sl_net_bfd_next_hop(const struct sl_net *net, const struct sl_bfd_path *path,
                         uint8_t next_hop[16]);

/* Works like sl_net_wrap(), with the path's addresses and TTL 255. */
void sl_net_bfd_wrap(const struct sl_net *net, struct rte_mbuf *m, const struct sl_bfd_path *path,
                     const struct rte_ether_addr *next_hop, uint16_t source_port);

/* Puts the headers in `head` before an echo packet. */
void sl_net_bfd_wrap_echo(const struct sl_net *net, struct rte_mbuf *m,
                          const struct sl_bfd_echo_head *head,
                          const struct rte_ether_addr *next_hop);

__END_DECLS
