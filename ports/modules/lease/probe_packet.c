/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/probe_packet.h"

#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <string.h>

#include "lib/base/cksum.h"

#define BROADCAST_MAC      0xffffffffffffull
#define IPV6_MULTICAST_MAC 0x333300000000ull /* plus the last 32 bits of the group (RFC 2464) */
#define ND_HOP_LIMIT       255 /* proves that the packet was not routed (RFC 4861, 7.1.2) */

/* Offsets from the start of the ARP message, IP header, or ICMP message. */
enum { ARP_OPERATION_AT = 6, ARP_SENDER_MAC_AT = 8, ARP_TARGET_AT = 24, ARP_BYTES = 28 };
enum { V4_LENGTH_AT = 2, V4_FRAGMENT_AT = 6, V4_TTL_AT = 8, V4_CHECKSUM_AT = 10 };
enum { V4_SOURCE_AT = 12, V4_DESTINATION_AT = 16, V4_VERSION_AND_LENGTH = 0x45 };
enum { V6_LENGTH_AT = 4, V6_SOURCE_AT = 8, V6_DESTINATION_AT = 24 };
enum { ICMP_CODE_AT = 1, ICMP_CHECKSUM_AT = 2, ECHO_DATA_AT = 8, ECHO_BYTES = 16 };
enum { ND_FLAGS_AT = 4, ND_OPTION_AT = 24, ND_BYTES = 32 };

/* The hardware and protocol types of ARP for IPv4 over Ethernet, and their address lengths. */
static const uint8_t ARP_PREFIX[ARP_OPERATION_AT] = {0, ARPHRD_ETHER, 0x08, 0x00, ETH_ALEN, 4};

static const uint8_t *ipv4_of(const struct sl_endpoint *at)
{
    return at->ip + sizeof(SL_V4_PREFIX);
}

/* RFC 4443, 2.3: the sum covers both addresses, the length, the protocol, and the message. */
static uint64_t sum_icmpv6(const uint8_t *l3)
{
    const uint16_t bytes = sl_be16_load(l3 + V6_LENGTH_AT);
    return sl_cksum_raw(l3 + V6_SOURCE_AT, 2 * 16u + bytes) + htons(bytes) + htons(IPPROTO_ICMPV6);
}

/* ---- Building ---- */

static void store_checksum(uint8_t *field, uint64_t sum)
{
    const uint16_t checksum = (uint16_t)~sl_cksum_fold(sum);
    memcpy(field, &checksum, sizeof(checksum));
}

static struct sl_probe_packet build_arp_request(uint64_t own_mac, const struct sl_endpoint *from,
                                                const struct sl_endpoint *target)
{
    struct sl_probe_packet packet = {BROADCAST_MAC, ETHERTYPE_ARP, ARP_BYTES, {0}};
    memcpy(packet.l3, ARP_PREFIX, sizeof(ARP_PREFIX));
    sl_be16_store(packet.l3 + ARP_OPERATION_AT, ARPOP_REQUEST);
    sl_mac_number_store(packet.l3 + ARP_SENDER_MAC_AT, own_mac);
    memcpy(packet.l3 + SL_ARP_SENDER_AT, ipv4_of(from), 4);
    memcpy(packet.l3 + ARP_TARGET_AT, ipv4_of(target), 4);
    return packet;
}

/* Wrap an ICMPv6 message in an IPv6 header. The packet's `to_mac` suits a multicast `to`. */
static struct sl_probe_packet build_icmpv6(const uint8_t from[16], const uint8_t to[16],
                                           uint8_t hop_limit, const uint8_t *icmp, uint16_t bytes)
{
    struct sl_probe_packet packet = {IPV6_MULTICAST_MAC | sl_be32_load(to + 12),
                                     ETHERTYPE_IPV6,
                                     SL_IPV6_PAYLOAD_AT + bytes,
                                     {6 << 4}};
    sl_be16_store(packet.l3 + V6_LENGTH_AT, bytes);
    packet.l3[SL_IPV6_PROTOCOL_AT] = IPPROTO_ICMPV6;
    packet.l3[SL_IPV6_HOP_LIMIT_AT] = hop_limit;
    memcpy(packet.l3 + V6_SOURCE_AT, from, 16);
    memcpy(packet.l3 + V6_DESTINATION_AT, to, 16);
    memcpy(packet.l3 + SL_IPV6_PAYLOAD_AT, icmp, bytes);
    store_checksum(packet.l3 + SL_IPV6_PAYLOAD_AT + ICMP_CHECKSUM_AT, sum_icmpv6(packet.l3));
    return packet;
}

static void write_nd_body(uint8_t *nd, const uint8_t target[16], uint8_t option, uint64_t own_mac)
{
    memcpy(nd + SL_ND_TARGET_AT, target, 16);
    nd[ND_OPTION_AT] = option;
    nd[ND_OPTION_AT + 1] = 1; /* the length, in units of 8 bytes */
    sl_mac_number_store(nd + ND_OPTION_AT + 2, own_mac);
}

struct sl_probe_packet sl_probe_packet_build_solicitation(uint64_t own_mac,
                                                          const struct sl_endpoint *from,
                                                          const struct sl_endpoint *target)
{
    if (sl_endpoint_is_v4(target))
        return build_arp_request(own_mac, from, target);
    const uint8_t *ip = target->ip;
    const uint8_t solicited_node[16] = {0xff, 0x02, [11] = 1, 0xff, ip[13], ip[14], ip[15]};
    uint8_t nd[ND_BYTES] = {ND_NEIGHBOR_SOLICIT};
    write_nd_body(nd, ip, ND_OPT_SOURCE_LINKADDR, own_mac);
    return build_icmpv6(from->ip, solicited_node, ND_HOP_LIMIT, nd, sizeof(nd));
}

struct sl_probe_packet
sl_probe_packet_build_announcement(uint64_t own_mac, const struct sl_endpoint *at, bool is_router)
{
    static const uint8_t all_nodes[16] = {0xff, 0x02, [15] = 1};
    if (sl_endpoint_is_v4(at))
        return build_arp_request(own_mac, at, at);
    const uint32_t flags = ND_NA_FLAG_OVERRIDE | (is_router ? ND_NA_FLAG_ROUTER : 0);
    uint8_t nd[ND_BYTES] = {ND_NEIGHBOR_ADVERT};
    memcpy(nd + ND_FLAGS_AT, &flags, sizeof(flags)); /* the constants are in network byte order */
    write_nd_body(nd, at->ip, ND_OPT_TARGET_LINKADDR, own_mac);
    return build_icmpv6(at->ip, all_nodes, ND_HOP_LIMIT, nd, sizeof(nd));
}

struct sl_probe_packet sl_probe_packet_build_echo(const struct sl_endpoint *from,
                                                  const struct sl_endpoint *to,
                                                  struct sl_echo_token token)
{
    uint8_t echo[ECHO_BYTES] = {sl_endpoint_is_v4(to) ? ICMP_ECHO : ICMP6_ECHO_REQUEST};
    sl_be32_store(echo + SL_ECHO_ID_AT, token.id);
    sl_be64_store(echo + ECHO_DATA_AT, token.data);
    if (!sl_endpoint_is_v4(to))
        return build_icmpv6(from->ip, to->ip, 1, echo, sizeof(echo));
    struct sl_probe_packet packet = {
        0, ETHERTYPE_IP, SL_IPV4_PAYLOAD_AT + ECHO_BYTES, {V4_VERSION_AND_LENGTH}};
    sl_be16_store(packet.l3 + V4_LENGTH_AT, packet.length_bytes);
    packet.l3[V4_TTL_AT] = 1;
    packet.l3[SL_IPV4_PROTOCOL_AT] = IPPROTO_ICMP;
    memcpy(packet.l3 + V4_SOURCE_AT, ipv4_of(from), 4);
    memcpy(packet.l3 + V4_DESTINATION_AT, ipv4_of(to), 4);
    store_checksum(packet.l3 + V4_CHECKSUM_AT, sl_cksum_raw(packet.l3, SL_IPV4_PAYLOAD_AT));
    store_checksum(echo + ICMP_CHECKSUM_AT, sl_cksum_raw(echo, sizeof(echo)));
    memcpy(packet.l3 + SL_IPV4_PAYLOAD_AT, echo, sizeof(echo));
    return packet;
}

/* ---- Parsing ---- */

static const struct sl_probe_reply NO_REPLY = {.kind = SL_PROBE_REPLY_NONE};

static struct sl_probe_reply make_claim(struct sl_endpoint address)
{
    return (struct sl_probe_reply){.kind = SL_PROBE_REPLY_CLAIM, .address = address};
}

static struct sl_probe_reply make_echo_reply(struct sl_endpoint from, struct sl_endpoint to,
                                             const uint8_t *echo)
{
    const struct sl_echo_token token = {sl_be32_load(echo + SL_ECHO_ID_AT),
                                        sl_be64_load(echo + ECHO_DATA_AT)};
    return (struct sl_probe_reply){SL_PROBE_REPLY_ECHO, from, to, token};
}

/* Ignore ordinary requests, which this host may have sent from another interface on the switch. */
static struct sl_probe_reply parse_arp(const uint8_t *arp, size_t bytes)
{
    if (bytes < ARP_BYTES || memcmp(arp, ARP_PREFIX, sizeof(ARP_PREFIX)) != 0)
        return NO_REPLY;
    const uint16_t operation = sl_be16_load(arp + ARP_OPERATION_AT);
    const bool is_gratuitous =
        operation == ARPOP_REQUEST && memcmp(arp + SL_ARP_SENDER_AT, arp + ARP_TARGET_AT, 4) == 0;
    if (operation != ARPOP_REPLY && !is_gratuitous)
        return NO_REPLY;
    return make_claim(sl_endpoint_v4(arp + SL_ARP_SENDER_AT, 0));
}

static bool is_complete_ipv4_echo(const uint8_t *l3, size_t bytes)
{
    return bytes >= SL_IPV4_PAYLOAD_AT + ECHO_BYTES && l3[SL_IPV4_PROTOCOL_AT] == IPPROTO_ICMP &&
           l3[0] == V4_VERSION_AND_LENGTH &&
           sl_be16_load(l3 + V4_LENGTH_AT) == SL_IPV4_PAYLOAD_AT + ECHO_BYTES &&
           (sl_be16_load(l3 + V4_FRAGMENT_AT) & (IP_MF | IP_OFFMASK)) == 0 &&
           sl_cksum_is_valid(sl_cksum_raw(l3, SL_IPV4_PAYLOAD_AT));
}

static struct sl_probe_reply parse_ipv4(const uint8_t *l3, size_t bytes)
{
    if (!is_complete_ipv4_echo(l3, bytes))
        return NO_REPLY;
    const uint8_t *echo = l3 + SL_IPV4_PAYLOAD_AT;
    if (echo[0] != ICMP_ECHOREPLY || !sl_cksum_is_valid(sl_cksum_raw(echo, ECHO_BYTES)))
        return NO_REPLY;
    return make_echo_reply(sl_endpoint_v4(l3 + V4_SOURCE_AT, 0),
                           sl_endpoint_v4(l3 + V4_DESTINATION_AT, 0), echo);
}

static struct sl_probe_reply parse_ipv6(const uint8_t *l3, size_t bytes)
{
    if (bytes < SL_IPV6_PAYLOAD_AT + ECHO_BYTES || l3[SL_IPV6_PROTOCOL_AT] != IPPROTO_ICMPV6 ||
        l3[0] >> 4 != 6)
        return NO_REPLY;
    const uint8_t *icmp = l3 + SL_IPV6_PAYLOAD_AT;
    const size_t icmp_bytes = sl_be16_load(l3 + V6_LENGTH_AT);
    const bool is_echo = icmp[0] == ICMP6_ECHO_REPLY && icmp_bytes == ECHO_BYTES;
    const bool is_advertisement = icmp[0] == ND_NEIGHBOR_ADVERT && icmp[ICMP_CODE_AT] == 0 &&
                                  icmp_bytes >= ND_OPTION_AT &&
                                  l3[SL_IPV6_HOP_LIMIT_AT] == ND_HOP_LIMIT;
    if (!(is_echo || is_advertisement) || SL_IPV6_PAYLOAD_AT + icmp_bytes > bytes ||
        !sl_cksum_is_valid(sum_icmpv6(l3)))
        return NO_REPLY;
    const struct sl_endpoint address =
        sl_endpoint_v6(is_echo ? l3 + V6_SOURCE_AT : icmp + SL_ND_TARGET_AT, 0);
    if (sl_endpoint_is_v4(&address)) /* an IPv4-mapped address must not pass for an IPv4 VIP */
        return NO_REPLY;
    return is_echo ? make_echo_reply(address, sl_endpoint_v6(l3 + V6_DESTINATION_AT, 0), icmp)
                   : make_claim(address);
}

struct sl_probe_reply sl_probe_packet_parse(uint16_t ether_type, const uint8_t *l3, size_t bytes)
{
    if (ether_type == ETHERTYPE_IP)
        return parse_ipv4(l3, bytes);
    if (ether_type == ETHERTYPE_IPV6)
        return parse_ipv6(l3, bytes);
    return ether_type == ETHERTYPE_ARP ? parse_arp(l3, bytes) : NO_REPLY;
}
