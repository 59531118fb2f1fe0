/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* IP and UDP encapsulation of BFD packets (RFC 5881, RFC 5883). Runs on packet cores. */
#include <rte_ether.h>
#include <rte_mbuf.h>
#include <stdint.h>

#include "lib/modules/bfd/session.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

/* A copy of a received BFD packet, which allows its mbuf to be freed. */
struct sl_net_bfd_rx {
    struct sl_bfd_path path; /* the caller sets path.interface */
    uint16_t echo_port;      /* source port of an echo packet; 0 for a control packet */
    uint8_t ttl;
    uint8_t payload_bytes;
    uint8_t payload[SL_BFD_PACKET_BYTES_MAX]; /* longer packets are truncated */
};

/*
 * Return the interface number that BFD sessions use for a network plane. Unlike an ifindex, it
 * survives recreation of the interface. Single-plane nodes use 0, which matches any interface.
 */
static inline uint32_t sl_net_bfd_plane_to_interface(uint32_t plane)
{
    return plane + 1;
}

static inline uint32_t sl_net_bfd_interface_to_plane(uint32_t interface)
{
    return interface == sl_net_bfd_plane_to_interface(1);
}

/* Parse a packet that sl_net_classify() identified as BFD. */
void sl_net_bfd_parse_headers(const struct rte_mbuf *m, const struct sl_net_l3 *l3,
                              struct sl_net_bfd_rx *rx);

/*
 * Find the next hop, or return false if there is none. Single-hop peers are always treated as
 * on-link.
 */
bool sl_net_bfd_next_hop(const struct sl_net *net, const struct sl_bfd_path *path,
                         uint8_t next_hop[16]);

/*
 * Prepend Ethernet, IP, and UDP headers to a BFD control packet, with the path's addresses and TTL
 * 255.
 */
void sl_net_bfd_encapsulate(const struct sl_net *net, struct rte_mbuf *m,
                            const struct sl_bfd_path *path, const struct rte_ether_addr *next_hop,
                            uint16_t source_port);

/* Prepend the headers described by `head` to an echo packet. */
void sl_net_bfd_encapsulate_echo(const struct sl_net *net, struct rte_mbuf *m,
                                 const struct sl_bfd_echo_head *head,
                                 const struct rte_ether_addr *next_hop);

__END_DECLS
