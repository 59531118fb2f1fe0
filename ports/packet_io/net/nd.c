/* SPDX-License-Identifier: BSD-3-Clause */
/* Neighbor discovery encoding and decoding. */
#include "ports/packet_io/net/nd.h"

#include <netinet/in.h>
#include <rte_ip.h>

#include "lib/base/assert.h"
#include "ports/packet_io/device/dpdk.h"
#include "ports/packet_io/net/link.h"

#define FLAG_SOLICITED 0x40000000u
#define FLAG_OVERRIDE  0x20000000u
#define OPTION_SOURCE  1 /* link-layer address of the sender */
#define OPTION_TARGET  2 /* link-layer address of the target */
#define OPTION_UNIT    8 /* option lengths are in units of 8 bytes */

struct option {
    uint8_t type;
    uint8_t units;
    struct rte_ether_addr mac;
};

static const uint8_t all_nodes[16] = {0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};

struct rte_ether_addr sl_nd_group_mac(const uint8_t group[16])
{
    struct rte_ether_addr mac = {{0x33, 0x33, group[12], group[13], group[14], group[15]}};
    return mac;
}

struct message {
    uint8_t type;
    uint8_t option; /* link-layer address option type, or 0 to omit it */
    uint32_t flags;
    const uint8_t *from, *to, *target;
    const struct rte_ether_addr *to_mac;
};

static uint16_t message_bytes(const struct message *msg)
{
    return (uint16_t)(sizeof(struct sl_nd_message) + (msg->option ? sizeof(struct option) : 0));
}

static void write_mac_option(struct option *option, const struct sl_net *net, uint8_t type)
{
    option->type = type;
    option->units = sizeof(*option) / OPTION_UNIT;
    option->mac = net->mac;
}

/* Write the Ethernet, IPv6, and ND headers. The addresses in `msg` must not point into `frame`. */
static void write_message(const struct sl_net *net, uint8_t *frame, uint16_t at,
                          const struct message *msg)
{
    sl_link_write_ether_header(net, frame, msg->to_mac, RTE_ETHER_TYPE_IPV6);
    struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)(frame + at);
    sl_link_write_ipv6_header(net, ip, IPPROTO_ICMPV6, message_bytes(msg), SL_ND_HOP_LIMIT);
    memcpy(&ip->src_addr, msg->from, 16);
    memcpy(&ip->dst_addr, msg->to, 16);

    struct sl_nd_message *nd = (struct sl_nd_message *)(ip + 1);
    nd->type = msg->type;
    nd->code = 0;
    nd->checksum = 0;
    nd->flags = rte_cpu_to_be_32(msg->flags);
    memcpy(nd->target, msg->target, 16);
    if (msg->option)
        write_mac_option((struct option *)(nd + 1), net, msg->option);
    /* Despite its name, rte_ipv6_udptcp_cksum() also works for ICMPv6. */
    nd->checksum = rte_ipv6_udptcp_cksum(ip, nd);
}

static void append_message(const struct sl_net *net, struct rte_mbuf *m, const struct message *msg)
{
    uint16_t at = sl_link_header_bytes(net);
    uint8_t *frame = (uint8_t *)rte_pktmbuf_append(
        m, (uint16_t)(at + sizeof(struct rte_ipv6_hdr) + message_bytes(msg)));
    SL_ASSERT(frame != NULL);
    write_message(net, frame, at, msg);
}

void sl_nd_solicited_group(uint8_t group[16], const uint8_t target[16])
{
    static const uint8_t prefix[13] = {0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff};
    memcpy(group, prefix, sizeof(prefix));
    memcpy(group + 13, target + 13, 3);
}

void sl_nd_build_probe(const struct sl_net *net, struct rte_mbuf *m, const uint8_t address[16])
{
    static const uint8_t unspecified[16];
    uint8_t group[16];
    sl_nd_solicited_group(group, address);
    struct rte_ether_addr mac = sl_nd_group_mac(group);
    struct message msg = {
        .type = SL_ND_SOLICITATION,
        .from = unspecified,
        .to = group,
        .target = address,
        .to_mac = &mac,
    };
    append_message(net, m, &msg);
}

void sl_nd_build_solicitation(const struct sl_net *net, struct rte_mbuf *m,
                              const uint8_t target[16], const struct rte_ether_addr *to_mac)
{
    uint8_t group[16];
    sl_nd_solicited_group(group, target);
    struct rte_ether_addr mac = to_mac ? *to_mac : sl_nd_group_mac(group);
    struct message msg = {
        .type = SL_ND_SOLICITATION,
        .option = OPTION_SOURCE,
        .from = sl_ip_is_link_local(target) ? net->link_local : net->v6.address,
        .to = to_mac ? target : group,
        .target = target,
        .to_mac = &mac,
    };
    append_message(net, m, &msg);
}

void sl_nd_build_announcement(const struct sl_net *net, struct rte_mbuf *m,
                              const uint8_t address[16])
{
    struct rte_ether_addr mac = sl_nd_group_mac(all_nodes);
    struct message msg = {
        .type = SL_ND_ADVERTISEMENT,
        .option = OPTION_TARGET,
        .flags = FLAG_OVERRIDE,
        .from = address,
        .to = all_nodes,
        .target = address,
        .to_mac = &mac,
    };
    append_message(net, m, &msg);
}

/* Find a link-layer address option. Fails if any option is malformed (RFC 4861, section 7.1). */
static bool find_mac_option(const uint8_t *options, uint32_t bytes, uint8_t wanted,
                            struct rte_ether_addr *mac)
{
    bool found = false;
    while (bytes >= OPTION_UNIT) {
        const struct option *option = (const struct option *)options;
        uint32_t length = option->units * (uint32_t)OPTION_UNIT;
        if (length == 0 || length > bytes)
            return false;
        if (option->type == wanted && length == sizeof(*option)) {
            *mac = option->mac;
            found = rte_is_valid_assigned_ether_addr(mac);
        }
        options += length;
        bytes -= length;
    }
    return found && bytes == 0;
}

static bool is_unspecified(const uint8_t address[16])
{
    static const uint8_t unspecified[16];
    return memcmp(address, unspecified, 16) == 0;
}

struct sl_neighbor_msg sl_nd_parse(const struct rte_mbuf *m, const struct sl_net_l3 *l3)
{
    const struct rte_ipv6_hdr *ip = rte_pktmbuf_mtod_offset(m, const struct rte_ipv6_hdr *, l3->at);
    const struct sl_nd_message *nd = (const struct sl_nd_message *)(ip + 1);
    bool is_solicitation = nd->type == SL_ND_SOLICITATION;
    bool is_multicast = sl_ipv6_destination(ip)[0] == 0xff;
    struct sl_neighbor_msg msg;
    memset(&msg, 0, sizeof(msg));
    memcpy(msg.ip, is_solicitation ? sl_ipv6_source(ip) : nd->target, 16);
    /* A solicitation from the unspecified address must be multicast (RFC 4861, 7.1.1). */
    msg.needs_reply = is_solicitation && (is_multicast || !is_unspecified(sl_ipv6_source(ip)));
    msg.overrides = is_solicitation || (nd->flags & rte_cpu_to_be_32(FLAG_OVERRIDE)) != 0;
    /* A DAD probe has no source address, so there is no binding to learn from it. */
    msg.has_mac = !is_unspecified(msg.ip) &&
                  find_mac_option((const uint8_t *)(nd + 1),
                                  rte_be_to_cpu_16(ip->payload_len) - (uint32_t)sizeof(*nd),
                                  is_solicitation ? OPTION_SOURCE : OPTION_TARGET, &msg.mac);
    msg.is_probe = msg.needs_reply && is_unspecified(msg.ip);
    if (msg.is_probe) {
        memcpy(msg.ip, nd->target, sizeof(msg.ip));
        msg.mac = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *)->src_addr;
    }
    return msg;
}

void sl_nd_build_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_l3 *l3)
{
    uint8_t *frame = rte_pktmbuf_mtod(m, uint8_t *);
    struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)(frame + l3->at);
    const struct sl_nd_message *nd = (const struct sl_nd_message *)(ip + 1);
    uint8_t target[16], requester[16];
    memcpy(target, nd->target, 16);
    memcpy(requester, &ip->src_addr, 16);
    struct rte_ether_addr requester_mac = ((struct rte_ether_hdr *)frame)->src_addr;
    struct rte_ether_addr all_nodes_mac = sl_nd_group_mac(all_nodes);

    /* Reply to the unspecified address by multicast (RFC 4861, 7.2.4). */
    bool is_probe = is_unspecified(requester);
    struct message msg = {
        .type = SL_ND_ADVERTISEMENT,
        .option = OPTION_TARGET,
        .flags = FLAG_OVERRIDE | (is_probe ? 0 : FLAG_SOLICITED),
        .from = target,
        .to = is_probe ? all_nodes : requester,
        .target = target,
        .to_mac = is_probe ? &all_nodes_mac : &requester_mac,
    };
    /*
     * Rebuild the packet from scratch, because the solicitation may be shorter than the reply, or
     * have an 802.1p priority tag that the reply omits.
     */
    uint16_t at = sl_link_header_bytes(net);
    sl_link_set_length(m, (uint16_t)(at + sizeof(*ip) + message_bytes(&msg)));
    write_message(net, frame, at, &msg);
}
