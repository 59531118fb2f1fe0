/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/embed/program_port.h"

#include <rte_ethdev.h>

#include "lib/embed/node_options.h"

/* An offload that the driver does not report counts as absent: the node then computes checksums
 * itself. */
static void read_offloads(struct sl_port *port, bool sends, uint16_t tx_queue)
{
    const uint64_t checksums = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
    struct rte_eth_rxq_info rx;
    struct rte_eth_txq_info tx;
    if (rte_eth_rx_queue_info_get(port->ethdev_id, 0, &rx) == 0)
        port->rx_checksum = (rx.conf.offloads & checksums) == checksums;
    /* Packets that the program sends itself are whole. */
    if (!sends || rte_eth_tx_queue_info_get(port->ethdev_id, tx_queue, &tx) != 0)
        return;
    port->tx_checksum_ipv4 = (tx.conf.offloads & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM) != 0;
    port->tx_checksum_udp = (tx.conf.offloads & RTE_ETH_TX_OFFLOAD_UDP_CKSUM) != 0;
}

/* With MBUF_FAST_FREE a driver returns all packets of a queue to one pool. */
static bool mixes_pools(const struct sl_dpdk_options *o, uint16_t worker)
{
    struct rte_eth_rxq_info rx;
    struct rte_eth_txq_info tx;
    return rte_eth_tx_queue_info_get(o->port_id, (uint16_t)(o->first_queue + worker), &tx) == 0 &&
           (tx.conf.offloads & RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE) != 0 &&
           rte_eth_rx_queue_info_get(o->port_id, worker, &rx) == 0 && rx.mp != NULL &&
           rx.mp != o->packets;
}

static int check_port(const struct sl_dpdk_options *o, uint16_t tx_queues, char *why)
{
    if (o->transmit != NULL)
        return 0;
    if (o->first_queue + o->workers > tx_queues)
        return sl_node_refuse(
            why,
            "options.workers: the port needs a TX queue for each, from options.first_queue on");
    for (uint16_t worker = 0; worker < o->workers; worker++) {
        if (mixes_pools(o, worker))
            return sl_node_refuse(why, "options.packets is not the RX queues' pool, but the port "
                                       "has RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE");
    }
    return 0;
}

int sl_dpdk_port_read(struct sl_port *port, const struct sl_dpdk_options *o, uint16_t udp_port,
                      char *why)
{
    struct rte_eth_dev_info info;
    *port = (struct sl_port){.is_open = true, .ethdev_id = o->port_id, .queues = o->workers};
    if (!rte_eth_dev_is_valid_port(o->port_id) || rte_eth_dev_info_get(o->port_id, &info) != 0 ||
        rte_eth_macaddr_get(o->port_id, &port->mac) != 0 ||
        rte_eth_dev_get_mtu(o->port_id, &port->mtu) != 0)
        return sl_node_refuse(why, "options.port_id: there is no such port");
    const int rc = check_port(o, info.nb_tx_queues, why);
    if (rc != 0)
        return rc;
    read_offloads(port, o->transmit == NULL, o->first_queue);
    if (o->workers > 1)
        sl_spread_read(&port->spread, o->port_id, o->workers, udp_port);
    return 0;
}
