/* SPDX-License-Identifier: BSD-3-Clause */
/* ARP encoding and decoding. */
#include "ports/packet_io/net/arp.h"

#include <rte_arp.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ports/packet_io/net/link.h"

static const struct rte_ether_addr broadcast_mac = {{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};

static struct rte_arp_hdr *build_arp_request(const struct sl_net *net, struct rte_mbuf *m,
                                             const uint8_t target[4],
                                             const struct rte_ether_addr *to_mac)
{
    uint16_t at = sl_link_header_bytes(net);
    uint8_t *frame = (uint8_t *)rte_pktmbuf_append(m, (uint16_t)(at + sizeof(struct rte_arp_hdr)));
    SL_ASSERT(frame != NULL);
    sl_link_write_ether_header(net, frame, to_mac ? to_mac : &broadcast_mac, RTE_ETHER_TYPE_ARP);

    struct rte_arp_hdr *arp = (struct rte_arp_hdr *)(frame + at);
    arp->arp_hardware = rte_cpu_to_be_16(RTE_ARP_HRD_ETHER);
    arp->arp_protocol = rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4);
    arp->arp_hlen = RTE_ETHER_ADDR_LEN;
    arp->arp_plen = sizeof(rte_be32_t);
    arp->arp_opcode = rte_cpu_to_be_16(RTE_ARP_OP_REQUEST);
    arp->arp_data.arp_sha = net->mac;
    memcpy(&arp->arp_data.arp_sip, net->v4.address, 4);
    memset(&arp->arp_data.arp_tha, 0, sizeof(arp->arp_data.arp_tha));
    memcpy(&arp->arp_data.arp_tip, target, 4);
    return arp;
}

void sl_arp_build_request(const struct sl_net *net, struct rte_mbuf *m, const uint8_t target[4],
                          const struct rte_ether_addr *to_mac)
{
    build_arp_request(net, m, target, to_mac);
}

void sl_arp_build_probe(const struct sl_net *net, struct rte_mbuf *m)
{
    build_arp_request(net, m, net->v4.address, NULL)->arp_data.arp_sip = 0;
}

/*
 * An ARP probe is a broadcast with the sender's own MAC address (RFC 5227, section 1.1). This
 * excludes the device tracking probes of switches, which are unicast or use another host's MAC.
 */
static bool is_probe(const struct rte_ether_hdr *ether, const struct rte_arp_hdr *arp)
{
    return arp->arp_data.arp_sip == 0 && rte_is_broadcast_ether_addr(&ether->dst_addr) &&
           rte_is_same_ether_addr(&ether->src_addr, &arp->arp_data.arp_sha);
}

struct sl_neighbor_msg sl_arp_parse(const struct sl_net *net, const struct rte_mbuf *m,
                                    const struct sl_net_l3 *l3)
{
    const struct rte_arp_hdr *arp = rte_pktmbuf_mtod_offset(m, const struct rte_arp_hdr *, l3->at);
    struct sl_neighbor_msg msg = {0};
    memcpy(msg.ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
    memcpy(msg.ip + sizeof(SL_V4_PREFIX), &arp->arp_data.arp_sip, 4);
    msg.mac = arp->arp_data.arp_sha;
    msg.has_mac = rte_is_valid_assigned_ether_addr(&msg.mac);
    msg.is_v4 = true;
    msg.overrides = true;
    msg.is_probe_reply = arp->arp_opcode == rte_cpu_to_be_16(RTE_ARP_OP_REPLY) &&
                         arp->arp_data.arp_tip == 0 &&
                         rte_is_same_ether_addr(&arp->arp_data.arp_tha, &net->mac);
    msg.needs_reply = msg.has_mac && arp->arp_opcode == rte_cpu_to_be_16(RTE_ARP_OP_REQUEST) &&
                      memcmp(&arp->arp_data.arp_tip, net->v4.address, 4) == 0;
    msg.is_probe =
        msg.needs_reply && is_probe(rte_pktmbuf_mtod(m, const struct rte_ether_hdr *), arp);
    return msg;
}

void sl_arp_build_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_l3 *l3)
{
    struct rte_arp_hdr *arp = rte_pktmbuf_mtod_offset(m, struct rte_arp_hdr *, l3->at);
    struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    ether->dst_addr = arp->arp_data.arp_sha;
    ether->src_addr = net->mac;
    arp->arp_opcode = rte_cpu_to_be_16(RTE_ARP_OP_REPLY);
    arp->arp_data.arp_tha = arp->arp_data.arp_sha;
    arp->arp_data.arp_tip = arp->arp_data.arp_sip;
    arp->arp_data.arp_sha = net->mac;
    memcpy(&arp->arp_data.arp_sip, net->v4.address, 4);
    sl_link_set_length(m, (uint16_t)(l3->at + sizeof(*arp)));
}
