/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The ARP, ND, and ICMP echo packets of address probes, for kernel interfaces and DPDK ports alike.
 * MAC addresses are 48-bit numbers, and the UDP port of each struct sl_endpoint is ignored.
 */
#include <net/ethernet.h>
#include <stdio.h>

#include "lib/base/bytes.h"
#include "lib/base/ip_address.h"

__BEGIN_DECLS

/* Offsets from the start of the ARP message or IP header. */
#define SL_ARP_SENDER_AT     14
#define SL_IPV4_PROTOCOL_AT  9
#define SL_IPV4_PAYLOAD_AT   20
#define SL_IPV6_PROTOCOL_AT  6
#define SL_IPV6_HOP_LIMIT_AT 7
#define SL_IPV6_PAYLOAD_AT   40
/* Offsets from the start of the ICMP message. */
#define SL_ECHO_ID_AT        4
#define SL_ND_TARGET_AT      8

/* Room for any packet that a probe sends, and for an advertisement with several options. */
#define SL_PROBE_PACKET_BYTES 128

static inline uint64_t sl_mac_number(const uint8_t mac[ETH_ALEN])
{
    return (uint64_t)sl_be16_load(mac) << 32 | sl_be32_load(mac + 2);
}

static inline void sl_mac_number_store(uint8_t out[ETH_ALEN], uint64_t mac)
{
    sl_be16_store(out, (uint16_t)(mac >> 32));
    sl_be32_store(out + 2, (uint32_t)mac);
}

struct sl_mac_number_text {
    char text[3 * ETH_ALEN];
};

static inline struct sl_mac_number_text sl_mac_number_text(uint64_t mac)
{
    struct sl_mac_number_text out;
    uint8_t b[ETH_ALEN];
    sl_mac_number_store(b, mac);
    snprintf(out.text, sizeof(out.text), "%02x:%02x:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3],
             b[4], b[5]);
    return out;
}

/* The payload of an Ethernet frame to send. */
struct sl_probe_packet {
    uint64_t to_mac;
    uint16_t ether_type, length_bytes;
    uint8_t l3[SL_PROBE_PACKET_BYTES];
};

/* What an echo reply returns: the ICMP identifier and sequence number, and the data. */
struct sl_echo_token {
    uint32_t id;
    uint64_t data;
};

/* Build a broadcast ARP request or a multicast neighbor solicitation. */
struct sl_probe_packet sl_probe_packet_build_solicitation(uint64_t own_mac,
                                                          const struct sl_endpoint *from,
                                                          const struct sl_endpoint *target);

/* Build a gratuitous ARP request (RFC 5227, 3) or neighbor advertisement (RFC 4861, 7.2.6). */
struct sl_probe_packet
sl_probe_packet_build_announcement(uint64_t own_mac, const struct sl_endpoint *at, bool is_router);

/* Build an echo request that no router forwards, so that its token stays on the link. */
struct sl_probe_packet sl_probe_packet_build_echo(const struct sl_endpoint *from,
                                                  const struct sl_endpoint *to,
                                                  struct sl_echo_token token);

enum sl_probe_reply_kind {
    SL_PROBE_REPLY_NONE,
    SL_PROBE_REPLY_CLAIM, /* an ARP reply, gratuitous ARP, or neighbor advertisement */
    SL_PROBE_REPLY_ECHO,
};

struct sl_probe_reply {
    enum sl_probe_reply_kind kind;
    struct sl_endpoint address; /* the one that is claimed, or that replies */
    struct sl_endpoint to;      /* only in an echo reply, like `token` */
    struct sl_echo_token token;
};

/* Parse the payload of an Ethernet frame. One that an IP stack would discard has the kind NONE. */
struct sl_probe_reply sl_probe_packet_parse(uint16_t ether_type, const uint8_t *l3, size_t bytes);

__END_DECLS
