/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The ARP and ND packets of address probes, as seen by kernel interfaces and DPDK ports alike. */
#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/bytes.h"
#include "lib/host/ip_address.h"

/* Offsets from the start of the ARP message or IPv6 header. */
#define SL_ARP_SENDER_AT    14
#define SL_ARP_TARGET_AT    24
#define SL_IPV6_PROTOCOL_AT 6
#define SL_IPV6_SOURCE_AT   8
#define SL_ND_TYPE_AT       40
#define SL_ND_TARGET_AT     48

/* The most bytes that sl_probe_packet_parse() reads. */
#define SL_PROBE_PACKET_BYTES (SL_ND_TARGET_AT + 16)

enum sl_probe_packet_kind {
    SL_PROBE_PACKET_OTHER,
    SL_PROBE_PACKET_PROBE,  /* the sender wants to know whether anybody has the address */
    SL_PROBE_PACKET_ANSWER, /* the sender has the address */
};

static inline uint64_t sl_mac_number(const uint8_t mac[ETH_ALEN])
{
    return (uint64_t)sl_be16_load(mac) << 32 | sl_be32_load(mac + 2);
}

struct sl_mac_number_text {
    char text[3 * ETH_ALEN];
};

static inline struct sl_mac_number_text sl_mac_number_text(uint64_t mac)
{
    struct sl_mac_number_text out;
    uint8_t b[8];
    sl_be64_store(b, mac);
    snprintf(out.text, sizeof(out.text), "%02x:%02x:%02x:%02x:%02x:%02x", b[2], b[3], b[4], b[5],
             b[6], b[7]);
    return out;
}

/*
 * Write the source address of an IPv6 probe. It is link-local, because a reply to the unspecified
 * address is multicast and would redirect all hosts to the responder. It differs from the host's
 * own address, so that an owner can tell a probe from a client's solicitation.
 */
static inline void sl_probe_packet_source(uint8_t out[16], const uint8_t mac[ETH_ALEN])
{
    memset(out, 0, 16);
    sl_be16_store(out, 0xfe80);
    memcpy(out + 16 - ETH_ALEN, mac, ETH_ALEN);
}

/* An ARP probe has an all-zero sender IP address (RFC 5227, 2.1.1). */
static inline enum sl_probe_packet_kind sl_probe_packet_parse_arp(const uint8_t *arp,
                                                                  struct sl_endpoint *address)
{
    const bool is_probe = sl_be32_load(arp + SL_ARP_SENDER_AT) == 0;
    *address = sl_endpoint_v4(arp + (is_probe ? SL_ARP_TARGET_AT : SL_ARP_SENDER_AT), 0);
    return is_probe ? SL_PROBE_PACKET_PROBE : SL_PROBE_PACKET_ANSWER;
}

/* Classify the payload of an Ethernet frame from `mac`, and store the address that it is about. */
static inline enum sl_probe_packet_kind sl_probe_packet_parse(uint16_t ether_type,
                                                              const uint8_t mac[ETH_ALEN],
                                                              const uint8_t *l3, size_t bytes,
                                                              struct sl_endpoint *address)
{
    uint8_t source[16];
    if (ether_type == ETHERTYPE_ARP && bytes >= SL_ARP_TARGET_AT + 4)
        return sl_probe_packet_parse_arp(l3, address);
    if (ether_type != ETHERTYPE_IPV6 || bytes < SL_PROBE_PACKET_BYTES ||
        l3[SL_IPV6_PROTOCOL_AT] != IPPROTO_ICMPV6)
        return SL_PROBE_PACKET_OTHER;
    *address = sl_endpoint_v6(l3 + SL_ND_TARGET_AT, 0);
    if (l3[SL_ND_TYPE_AT] == ND_NEIGHBOR_ADVERT)
        return SL_PROBE_PACKET_ANSWER;
    sl_probe_packet_source(source, mac);
    const bool is_probe = l3[SL_ND_TYPE_AT] == ND_NEIGHBOR_SOLICIT &&
                          memcmp(l3 + SL_IPV6_SOURCE_AT, source, sizeof(source)) == 0;
    return is_probe ? SL_PROBE_PACKET_PROBE : SL_PROBE_PACKET_OTHER;
}
