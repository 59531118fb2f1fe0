/* SPDX-License-Identifier: BSD-3-Clause */
/* MLDv1 reports (RFC 2710). */
#include "ports/packet_io/net/mld.h"

#include <netinet/in.h>

#include "lib/base/assert.h"
#include "ports/packet_io/net/link.h"
#include "ports/packet_io/net/nd.h"

#define MLD_V1_REPORT 131 /* ICMPv6 type; both MLDv1 and MLDv2 switches accept it */
#define MLD_HOP_LIMIT 1

/* MLDv1 message format (RFC 2710, section 3). */
struct mld_message {
    uint8_t type, code;
    rte_be16_t checksum, max_delay, reserved;
    uint8_t group[16];
};

/* A Hop-by-Hop header with the Router Alert option for MLD (RFC 2711), padded to 8 bytes. */
static const uint8_t router_alert[8] = {IPPROTO_ICMPV6, 0, 5, 2, 0, 0, 1, 0};

static void append_bytes(struct rte_mbuf *m, const void *data, uint16_t size)
{
    void *tail = rte_pktmbuf_append(m, size);
    SL_ASSERT(tail != NULL);
    memcpy(tail, data, size);
}

void sl_mld_send_report(const struct sl_net *net, const struct sl_neighbor_host *host,
                        const uint8_t address[16])
{
    struct mld_message report = {.type = MLD_V1_REPORT};
    struct rte_ipv6_hdr ip;
    struct rte_mbuf *m = host->allocate(host->context);
    if (m == NULL)
        return;

    sl_nd_solicited_group(report.group, address);
    /*
     * The source must be link-local. Derive it from the MAC address, because net->link_local is not
     * a link-local address on a shared port.
     */
    sl_nd_derive_link_local((uint8_t *)&ip.src_addr, &net->mac);
    memcpy(&ip.dst_addr, report.group, sizeof(report.group));
    /* The checksum's pseudo-header describes the packet without its extension header. */
    sl_link_write_ipv6_header(net, &ip, IPPROTO_ICMPV6, sizeof(report), MLD_HOP_LIMIT);
    report.checksum = rte_ipv6_udptcp_cksum(&ip, &report);
    sl_link_write_ipv6_header(net, &ip, IPPROTO_HOPOPTS, sizeof(router_alert) + sizeof(report),
                              MLD_HOP_LIMIT);

    const struct rte_ether_addr mac = sl_nd_group_mac(report.group);
    sl_link_set_length(m, sl_link_header_bytes(net));
    sl_link_write_ether_header(net, rte_pktmbuf_mtod(m, uint8_t *), &mac, RTE_ETHER_TYPE_IPV6);
    append_bytes(m, &ip, sizeof(ip));
    append_bytes(m, router_alert, sizeof(router_alert));
    append_bytes(m, &report, sizeof(report));
    host->transmit(host->context, m);
}
