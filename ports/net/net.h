/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The layers below a gossip frame: Ethernet, 802.1Q, IPv4, IPv6, UDP. Runs on worker cores; touches
 * only the packet and the read-only `struct sl_net`. Checksums are the device's job if the port
 * offers it, else computed here: verified on every frame that the device did not verify, filled in
 * on every frame sent.
 */
#include <rte_ether.h>
#include <rte_mbuf.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/api/ip_address.h"
#include "ports/device/rss.h"

__BEGIN_DECLS

/* Ethernet + 802.1Q + IPv6 + UDP: headroom that a fresh frame needs. */
#define SL_NET_HEADERS_MAX (14 + 4 + 40 + 8)

struct sl_served; /* served.h */

struct sl_net_family {
    uint8_t address[16]; /* network order; IPv4 in the first 4 bytes */
    uint8_t gateway[16];
    uint8_t prefix_bits;
    bool set;
    bool has_gateway;
};

/* A node's addresses on its port. Filled before workers start, then read-only. */
struct sl_net {
    struct rte_ether_addr mac;
    struct sl_net_family v4, v6;
    uint8_t link_local[16]; /* fe80::/64 from the MAC (RFC 4291, appendix A) */
    uint16_t vlan_id;       /* 0 = untagged; else only frames with this tag are mine */
    uint8_t dscp;           /* 0..63; 48 = CS6 */
    uint8_t hop_limit;
    uint16_t udp_port;  /* frames to udp_port .. udp_port + udp_ports - 1 are gossip; lane i sends
                           from udp_port + i, or as `spread` says */
    uint16_t udp_ports; /* at least one per lane, and then the spare ones */
    const struct sl_rss *spread;    /* NULL: the receive queue of answers is unknown */
    const struct sl_served *served; /* addresses of groups on this port; NULL: none */
    uint16_t mtu;
    uint16_t plane; /* of the port, as in struct sl_endpoint */
    /* All frames are sealed, so received UDP checksums are not checked: the tags prove more. Sent
     * frames still have checksums, because NAT routers and hosts on the way need them. */
    bool is_sealed;
    /* Another program has the same IP addresses, and gets all packets except gossip (mine.h). */
    bool shares_address;
    bool takes_bfd; /* BFD packets to my MAC, whatever their IP address: the kernel may have it */
    bool rx_checksum, tx_checksum_ipv4, tx_checksum_udp; /* copied from struct sl_port */
    uint8_t ecmp_ports; /* UDP ports for copies of later tries (lib/embed/spare.h) */
};

enum sl_net_kind {
    SL_NET_GOSSIP,    /* payload is a gossip frame */
    SL_NET_NEIGHBOUR, /* ARP or neighbor discovery: for the neighbor table's owner */
    SL_NET_BFD,       /* for the core that has the sessions: bfd.h */
    SL_NET_ECHO,      /* ICMP or ICMPv6 echo request to me */
    SL_NET_DROP,      /* reason in `drop` */
};

/* The IP header or ARP message of a received packet. */
struct sl_net_l3 {
    uint16_t at; /* its offset in the mbuf's data */
    bool is_v6;
};

struct sl_net_rx {
    uint8_t *payload; /* GOSSIP: the frame */
    uint16_t payload_bytes;
    struct sl_net_l3 l3;
    enum sl_drop drop;
    struct sl_endpoint from;
};

/* Parses one received mbuf (first segment only; chained mbufs are dropped as malformed). The only
   function that decides what a packet is: the others below, and those for ICMP, ARP and neighbor
   discovery, rely on its result. */
enum sl_net_kind sl_net_classify(const struct sl_net *net, struct rte_mbuf *m,
                                 struct sl_net_rx *rx);

/* Turns a received GOSSIP mbuf, whose payload was replaced by payload_bytes of answer, into the
   datagram back to its sender: addresses and ports swapped, lengths, DSCP, hop limit and checksums
   set. */
void sl_net_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_rx *rx,
                  uint16_t payload_bytes);

/* Puts headers before a payload that starts at the mbuf's data and is pkt_len long. `lane` selects
 * the source port. */
void sl_net_wrap(const struct sl_net *net, struct rte_mbuf *m, const struct sl_endpoint *to,
                 const struct rte_ether_addr *next_hop, uint8_t lane);

/* Strips a received GOSSIP mbuf down to its payload (payload_bytes long), for relaying with
 * sl_net_wrap(). */
void sl_net_unwrap(struct rte_mbuf *m, const struct sl_net_rx *rx, uint16_t payload_bytes);

__END_DECLS
