/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Ethernet, 802.1Q, IPv4, IPv6, and UDP processing for gossip packets. Runs on worker cores, and
 * accesses only the packet and the read-only struct sl_net. Checksums are offloaded if the port
 * supports it, and computed in software otherwise.
 */
#include <rte_ether.h>
#include <rte_mbuf.h>
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/counters.h"
#include "ports/packet_io/device/rss.h"

__BEGIN_DECLS

/* Headroom needed for the Ethernet, 802.1Q, IPv6, and UDP headers. */
#define SL_NET_HEADERS_MAX (14 + 4 + 40 + 8)

struct sl_port_prober;   /* detects other hosts that have a VIP; see port_prober.h */
struct sl_vip_responder; /* answers ARP and ND for VIPs; see responder.h */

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
    /*
     * IPv6 link-local address, derived from the MAC (RFC 4291, appendix A). If the port is shared
     * with the kernel or an application, this is a copy of v6.address instead.
     */
    uint8_t link_local[16];
    uint16_t vlan_id; /* the only VLAN accepted, or 0 for untagged */
    uint8_t dscp;     /* DSCP of outgoing packets, 0..63; 48 is CS6 */
    uint8_t hop_limit;
    /* First gossip UDP port. Worker i sends from udp_port + i, unless `rss` selects the port. */
    uint16_t udp_port;
    uint16_t udp_ports;       /* number of UDP ports: at least one per worker, plus ECMP ports */
    const struct sl_rss *rss; /* for source port selection; NULL if RSS is unknown */
    const struct sl_vip_responder *served; /* VIPs served on this port, or NULL */
    struct sl_port_prober *prober;         /* NULL if no VIP is probed on this port */
    uint16_t mtu;
    uint16_t plane; /* the port's network plane, as in struct sl_endpoint */
    /*
     * Encryption is on, so skip UDP checksum verification for gossip; the AEAD tag is stronger.
     * Transmitted packets still need checksums for NAT devices and kernel receivers.
     */
    bool is_sealed;
    /* An application shares the IP addresses, and receives everything but gossip and BFD. */
    bool shares_address;
    /* Accept BFD packets for our MAC with any destination IP, which may be the kernel's. */
    bool accepts_bfd;
    bool rx_checksum, tx_checksum_ipv4, tx_checksum_udp; /* copied from struct sl_port */
    uint8_t ecmp_ports; /* number of extra source ports for probe retries */
};

enum sl_net_kind {
    SL_NET_GOSSIP,   /* payload is a gossip frame */
    SL_NET_NEIGHBOR, /* ARP or neighbor discovery, for the engine thread */
    SL_NET_BFD,      /* BFD, for the core that runs the sessions */
    SL_NET_ECHO,     /* ICMP or ICMPv6 echo request for this node */
    SL_NET_ICMP,     /* ICMP echo reply or port unreachable, for the engine thread */
    SL_NET_DROP,     /* drop the packet; sl_net_rx.drop has the reason */
};

/* The IP header or ARP message of a received packet. */
struct sl_net_l3 {
    uint16_t at; /* offset of the L3 header in the mbuf's data */
    bool is_v6;
};

struct sl_net_rx {
    uint8_t *payload; /* the UDP payload, for SL_NET_GOSSIP */
    uint16_t payload_bytes;
    struct sl_net_l3 l3;
    enum sl_drop drop;
    struct sl_endpoint from;
};

/*
 * Parse, validate, and classify a received packet. Chained mbufs are dropped as malformed. The
 * functions below and the ICMP, ARP, and ND code rely on this validation.
 */
enum sl_net_kind sl_net_classify(const struct sl_net *net, struct rte_mbuf *m,
                                 struct sl_net_rx *rx);

/*
 * Convert a received gossip packet into a reply, in place. The caller must already have written
 * payload_bytes of reply. Swaps addresses and ports, and sets lengths, DSCP, hop limit, and
 * checksums.
 */
void sl_net_rewrite_as_reply(const struct sl_net *net, struct rte_mbuf *m,
                             const struct sl_net_rx *rx, uint16_t payload_bytes);

/* Prepend Ethernet, IP, and UDP headers to the payload in `m`. `lane` selects the source port. */
void sl_net_encapsulate(const struct sl_net *net, struct rte_mbuf *m, const struct sl_endpoint *to,
                        const struct rte_ether_addr *next_hop, uint8_t lane);

/* Strip the headers from a received gossip packet, so that sl_net_encapsulate() can relay it. */
void sl_net_decapsulate(struct rte_mbuf *m, const struct sl_net_rx *rx, uint16_t payload_bytes);

__END_DECLS
