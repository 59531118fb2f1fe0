/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Properties, link state, and counters of a running port. This is separate from port.c so that
 * applications that embed a node on their own ports do not have to link our drivers.
 */
#include <rte_ethdev.h>
#include <rte_ip.h>
#include <rte_udp.h>
#include <stdio.h>
#include <string.h>

#include "ports/packet_io/device/port.h"

void sl_port_set_driver(struct sl_port *port, const char *name)
{
    snprintf(port->driver, sizeof(port->driver), "%s", name);
    port->is_bond = strcmp(name, "net_bonding") == 0;
}

static void build_offloaded_ipv6_packet(struct rte_mbuf *m)
{
    m->l2_len = sizeof(struct rte_ether_hdr);
    m->l3_len = sizeof(struct rte_ipv6_hdr);
    m->ol_flags = RTE_MBUF_F_TX_IPV6 | RTE_MBUF_F_TX_UDP_CKSUM;
    m->pkt_len = m->data_len = (uint16_t)(m->l2_len + m->l3_len + sizeof(struct rte_udp_hdr));
    struct rte_ether_hdr *ether = memset(rte_pktmbuf_mtod(m, void *), 0, m->data_len);
    struct rte_ipv6_hdr *ip = rte_pktmbuf_mtod_offset(m, struct rte_ipv6_hdr *, m->l2_len);
    ether->ether_type = RTE_BE16(RTE_ETHER_TYPE_IPV6);
    ip->vtc_flow = RTE_BE32(6u << 28);
    ip->payload_len = RTE_BE16(sizeof(struct rte_udp_hdr));
    ip->proto = IPPROTO_UDP;
}

void sl_port_check_ipv6_checksum(struct sl_port *port, uint16_t tx_queue, struct rte_mempool *pool)
{
    struct rte_mbuf *m = port->tx_checksum_udp ? rte_pktmbuf_alloc(pool) : NULL;
    if (m != NULL)
        build_offloaded_ipv6_packet(m);
    port->tx_checksum_udp = m != NULL && rte_eth_tx_prepare(port->ethdev_id, tx_queue, &m, 1) == 1;
    rte_pktmbuf_free(m);
}

int sl_port_persistent_send_error(const struct sl_port *port)
{
    return port->udp[0] != NULL ? sl_udp_socket_persistent_send_error(port->udp[0]) : 0;
}

enum sl_link sl_port_effective_link_state(const struct sl_port *port)
{
    const enum sl_link link = sl_port_carrier(port);
    return link == SL_LINK_UP && sl_port_persistent_send_error(port) != 0 ? SL_LINK_DOWN : link;
}

enum sl_link sl_port_carrier(const struct sl_port *port)
{
    if (sl_port_is_lost(port))
        return SL_LINK_GONE;
    if (port->uses_kernel_link_state)
        return (enum sl_link)__atomic_load_n(&port->kernel_link, __ATOMIC_RELAXED);
    if (port->is_sampled)
        return (enum sl_link)__atomic_load_n(&port->sampled_link, __ATOMIC_RELAXED);
    return sl_port_query_link(port);
}

enum sl_link sl_port_query_link(const struct sl_port *port)
{
    struct rte_eth_link link;
    bool up =
        rte_eth_link_get_nowait(port->ethdev_id, &link) == 0 && link.link_status == RTE_ETH_LINK_UP;
    return up ? SL_LINK_UP : SL_LINK_DOWN;
}

/*
 * ECMP sockets are excluded. They are polled so rarely that a light flood overflows them, and
 * missed packets make the node report a stall, which delays failure detection.
 */
static struct sl_port_counts udp_counts(const struct sl_port *port)
{
    struct sl_port_counts all = {.missed = port->missed_before_reopen};
    for (uint16_t q = 0; q < port->queues; q++) {
        struct sl_udp_counts one = sl_udp_socket_counts(port->udp[q]);
        all.received += one.received;
        all.missed += one.missed;
    }
    return all;
}

struct sl_port_counts sl_port_counts(struct sl_port *port)
{
    struct sl_port_counts counts = {0};
    if (sl_port_is_lost(port))
        return (struct sl_port_counts){.missed = port->missed_before_reopen};
    if (port->udp[0] != NULL)
        return udp_counts(port);
    if (port->is_sampled) {
        counts.missed = __atomic_load_n(&port->sampled_counts.missed, __ATOMIC_RELAXED);
        counts.received = __atomic_load_n(&port->sampled_counts.received, __ATOMIC_RELAXED);
        counts.transmitted = __atomic_load_n(&port->sampled_counts.transmitted, __ATOMIC_RELAXED);
        counts.failed_allocations =
            __atomic_load_n(&port->sampled_counts.failed_allocations, __ATOMIC_RELAXED);
    } else {
        (void)sl_port_query_counts(port, &counts);
    }
    counts.missed += port->missed_before_reopen;
    return counts;
}

bool sl_port_query_counts(struct sl_port *port, struct sl_port_counts *counts)
{
    struct rte_eth_stats stats;
    if (rte_eth_stats_get(port->ethdev_id, &stats) != 0)
        return false;
    counts->received = stats.ipackets;
    counts->transmitted = stats.opackets;
    counts->failed_allocations = stats.rx_nombuf;
    counts->missed = stats.imissed + sl_kernel_drop_counter_read(&port->kernel_missed);
    return true;
}
