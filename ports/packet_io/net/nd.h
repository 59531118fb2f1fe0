/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Building and parsing of IPv6 neighbor discovery messages (RFC 4861). */
#include <rte_byteorder.h>
#include <stdint.h>
#include <string.h>

#include "ports/packet_io/net/neighbor_msg.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

#define SL_ICMP6_ECHO_REQUEST 128
#define SL_ICMP6_ECHO_REPLY   129
#define SL_ND_SOLICITATION    135
#define SL_ND_ADVERTISEMENT   136

/* Common layout of neighbor solicitations and advertisements. Options follow it. */
struct sl_nd_message {
    uint8_t type;
    uint8_t code;
    rte_be16_t checksum;
    rte_be32_t flags; /* advertisements: Router, Solicited, and Override in the top bits */
    uint8_t target[16];
} __attribute__((packed));

/* Derive the link-local address from a MAC address (modified EUI-64; RFC 4291, appendix A). */
static inline void sl_nd_derive_link_local(uint8_t address[16], const struct rte_ether_addr *mac)
{
    memset(address, 0, 16);
    address[0] = 0xfe;
    address[1] = 0x80;
    memcpy(address + 8, mac->addr_bytes, 3);
    address[8] ^= 2;
    address[11] = 0xff;
    address[12] = 0xfe;
    memcpy(address + 13, mac->addr_bytes + 3, 3);
}

/* Return true for ff02::1 and for the solicited-node groups of the node's addresses. */
static inline bool sl_nd_is_my_group(const struct sl_net *net, const uint8_t group[16])
{
    static const uint8_t all_nodes[16] = {0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    static const uint8_t solicited[13] = {0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff};
    if (memcmp(group, all_nodes, 16) == 0)
        return true;
    return memcmp(group, solicited, sizeof(solicited)) == 0 &&
           (memcmp(group + 13, net->v6.address + 13, 3) == 0 ||
            memcmp(group + 13, net->link_local + 13, 3) == 0);
}

/** Write the solicited-node group of @p target to @p group (RFC 4291, 2.7.1). */
void sl_nd_solicited_group(uint8_t group[16], const uint8_t target[16]);

/** Return the MAC address of the multicast @p group (RFC 2464, section 7). */
struct rte_ether_addr sl_nd_group_mac(const uint8_t group[16]);

/* Build a solicitation for `target` in an empty mbuf. If to_mac is NULL, it is multicast. */
void sl_nd_build_solicitation(const struct sl_net *net, struct rte_mbuf *m,
                              const uint8_t target[16], const struct rte_ether_addr *to_mac);

/* Build a duplicate address detection probe in an empty mbuf (RFC 4862, section 5.4.2). */
void sl_nd_build_probe(const struct sl_net *net, struct rte_mbuf *m, const uint8_t address[16]);

/* Parse a neighbor discovery packet that sl_net_classify() has validated. */
struct sl_neighbor_msg sl_nd_parse(const struct rte_mbuf *m, const struct sl_net_l3 *l3);

/* Convert a solicitation for one of the node's addresses into an advertisement, in place. */
void sl_nd_build_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_l3 *l3);

/* Build an unsolicited advertisement for `address` in an empty mbuf. */
void sl_nd_build_announcement(const struct sl_net *net, struct rte_mbuf *m,
                              const uint8_t address[16]);

__END_DECLS
