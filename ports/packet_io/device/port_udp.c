/* SPDX-License-Identifier: BSD-3-Clause */
/* Kernel UDP sockets as an ethdev. */
#include "ports/packet_io/device/port_udp.h"

#include <errno.h>
#include <netinet/in.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <rte_ring.h>
#include <stdio.h>
#include <string.h>

#include "ports/os/log.h"
#include "ports/packet_io/device/port_ring.h"

static int log_open_error(const struct sl_port_config *config, uint16_t port, int error)
{
    if (error == -EADDRINUSE)
        SL_LOG(SL_LOG_ERROR,
               "port %s: UDP port %u is in use by another process; find the process with `ss "
               "-ulpn` and stop it, or set port.udp_port",
               config->spec.text, port);
    else if (error == -EADDRNOTAVAIL)
        SL_LOG(SL_LOG_ERROR,
               "port %s: port.address is not an address of this host; remove the option, or choose "
               "an address from `ip address`",
               config->spec.text);
    else if (error == -EACCES && port < IPPORT_RESERVED)
        SL_LOG(SL_LOG_ERROR,
               "port %s: UDP port %u needs the capability CAP_NET_BIND_SERVICE; grant it, or set "
               "port.udp_port to %u or more",
               config->spec.text, port, IPPORT_RESERVED);
    else
        SL_LOG(SL_LOG_ERROR, "port %s: cannot open a UDP socket: %s", config->spec.text,
               strerror(-error));
    return error;
}

static int open_sockets(struct sl_port *port, const struct sl_port_config *config)
{
    struct sl_udp_config udp = {
        .v4 = config->v4, .v6 = config->v6, .dscp = config->dscp, .mac = port->mac};
    snprintf(udp.interface, sizeof(udp.interface), "%.15s", config->spec.device);
    for (uint16_t q = 0; q < port->queues; q++) {
        udp.port = (uint16_t)(config->udp_port + q);
        udp.pool = config->pool[q];
        int error = sl_udp_socket_open(&port->udp[q], &udp);
        if (error)
            return log_open_error(config, udp.port, error);
    }
    udp.pool = config->pool[0];
    udp.is_ecmp = true;
    port->first_ecmp_port = (uint16_t)(config->udp_port + port->queues);
    while (port->ecmp_count < config->ecmp_ports) {
        struct sl_udp_socket **ecmp = &port->udp_ecmp[port->ecmp_count];
        udp.port = (uint16_t)(port->first_ecmp_port + port->ecmp_count);
        int error = sl_udp_socket_open(ecmp, &udp);
        port->ecmp_count = (uint16_t)(port->ecmp_count + (error == 0));
        if (error == 0)
            error = sl_udp_socket_attach_ecmp(port->udp[0], *ecmp);
        if (error)
            return log_open_error(config, udp.port, error);
    }
    return 0;
}

int sl_port_udp_create(struct sl_port *port, const struct sl_port_config *config)
{
    int error = sl_port_ring_create(port, config);
    if (error)
        return error;
    sl_port_ring_assign_mac(port);
    port->uses_kernel_link_state =
        true; /* the control thread sets link state from the host's addresses */
    error = open_sockets(port, config);
    if (error)
        sl_port_udp_destroy(port);
    return error;
}

/*
 * Free packets that the TX callback has already sent through a socket. net_ring loops their mbufs
 * back to the RX side.
 */
static void free_sent_mbufs(struct rte_ring *ring)
{
    struct rte_mbuf *sent[SL_UDP_BURST];
    unsigned count;
    while ((count = rte_ring_dequeue_burst(ring, (void **)sent, SL_UDP_BURST, NULL)) > 0)
        rte_pktmbuf_free_bulk(sent, count);
}

static uint16_t rx_callback(uint16_t ethdev_id, uint16_t queue, struct rte_mbuf *packets[],
                            uint16_t count, uint16_t max_count, void *context)
{
    const struct sl_port *port = context;
    (void)ethdev_id;
    if (count > 0) {
        rte_pktmbuf_free_bulk(packets, count);
        free_sent_mbufs(port->ring[queue]);
    }
    count = sl_udp_socket_receive(port->udp[queue], packets, max_count);
    for (uint16_t i = 0; queue == 0 && i < port->ecmp_count && count < max_count; i++)
        count = (uint16_t)(count + sl_udp_socket_receive(port->udp_ecmp[i], packets + count,
                                                         (uint16_t)(max_count - count)));
    return count;
}

/* Sends each packet through the socket of its source port. */
static uint16_t send_by_source_port(const struct sl_port *port, struct rte_mbuf *packets[],
                                    uint16_t count)
{
    uint16_t done = 0, sent = 1;
    while (done < count && sent > 0) {
        const uint16_t from = sl_udp_socket_source_port(packets[done]);
        const uint16_t ecmp = (uint16_t)(from - port->first_ecmp_port);
        uint16_t run = 1;
        while (done + run < count && sl_udp_socket_source_port(packets[done + run]) == from)
            run++;
        sent = sl_udp_socket_send(ecmp < port->ecmp_count ? port->udp_ecmp[ecmp] : port->udp[0],
                                  packets + done, run);
        done = (uint16_t)(done + sent);
    }
    return done;
}

static uint16_t tx_callback(uint16_t ethdev_id, uint16_t queue, struct rte_mbuf *packets[],
                            uint16_t count, void *context)
{
    const struct sl_port *port = context;
    (void)ethdev_id;
    free_sent_mbufs(port->ring[queue]); /* or many bursts between two polls would empty the pool */
    if (queue == 0 && port->ecmp_count > 0)
        return send_by_source_port(port, packets, count);
    return sl_udp_socket_send(port->udp[queue], packets, count);
}

int sl_port_udp_install_callbacks(struct sl_port *port)
{
    for (uint16_t q = 0; q < port->queues; q++) {
        port->udp_receive[q] = rte_eth_add_rx_callback(port->ethdev_id, q, rx_callback, port);
        port->udp_send[q] = rte_eth_add_tx_callback(port->ethdev_id, q, tx_callback, port);
        if (port->udp_receive[q] == NULL || port->udp_send[q] == NULL)
            return -rte_errno;
    }
    return 0;
}

/* Remove the callbacks, which the next device with this port ID would otherwise inherit. */
static void remove_callbacks(struct sl_port *port)
{
    for (uint16_t q = 0; q < port->queues; q++) {
        if (port->udp_receive[q] != NULL)
            rte_eth_remove_rx_callback(port->ethdev_id, q, port->udp_receive[q]);
        if (port->udp_send[q] != NULL)
            rte_eth_remove_tx_callback(port->ethdev_id, q, port->udp_send[q]);
        rte_free((void *)(uintptr_t)port->udp_receive[q]);
        rte_free((void *)(uintptr_t)port->udp_send[q]);
    }
}

void sl_port_udp_destroy(struct sl_port *port)
{
    remove_callbacks(port);
    while (port->ecmp_count > 0)
        sl_udp_socket_close(port->udp_ecmp[--port->ecmp_count]);
    for (uint16_t q = 0; q < port->queues && port->udp[q] != NULL; q++) {
        sl_udp_socket_close(port->udp[q]);
        port->udp[q] = NULL;
    }
    sl_port_ring_destroy(port);
}
