/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A worker's UDP sockets, one for each address family, as a queue of packets: the kernel has the
 * address, routes and neighbors. Received datagrams get the headers that they would have on a link
 * of the node's own, and sent packets lose theirs, so that there is only one packet path above.
 * Owner: one thread, after it was opened.
 */
#include <stdbool.h>
#include <stdint.h>

#include <rte_ether.h>
#include <rte_mempool.h>

#include "ports/os/own_address.h"

__BEGIN_DECLS

#define SL_UDP_BURST 32 /* datagrams that one system call takes or gives */

struct sl_udp_config {
    struct sl_own_address v4, v6; /* the machine's addresses */
    uint16_t port;
    /* The kernel chooses the port on the wire, so that none is taken from another program. Packets
     * still have `port`. The socket is read seldom, unless it has just sent something. */
    bool is_spare;
    uint8_t dscp;
    char interface[16]; /* packets come and go only there; empty: as the kernel's routes say */
    struct rte_ether_addr mac;
    struct rte_mempool *pool;
};

struct sl_udp_socket; /* opaque */

/* 0, or -errno: EADDRINUSE: another process has this address and port. */
int sl_udp_socket_open(struct sl_udp_socket **s, const struct sl_udp_config *config);
void sl_udp_socket_close(struct sl_udp_socket *s);

/* Receives up to `room` packets, like rte_eth_rx_burst(). */
uint16_t sl_udp_socket_receive(struct sl_udp_socket *s, struct rte_mbuf **packets, uint16_t room);

/* Sends packets, which the caller keeps. Returns how many were consumed: fewer than `count` if the
 * kernel has no room. Packets that the kernel refuses are counted. */
uint16_t sl_udp_socket_send(struct sl_udp_socket *s, struct rte_mbuf **packets, uint16_t count);

/* Returns whether `ip` (in the form of struct sl_endpoint) lately answered "port unreachable". */
bool sl_udp_socket_is_refused(const struct sl_udp_socket *s, const uint8_t ip[16]);

/* The errno with which this machine has refused to send anything for a second; else 0. Any thread.
 */
int sl_udp_socket_refusal(const struct sl_udp_socket *s);

/* Readable when a datagram has come. */
int sl_udp_socket_bell(const struct sl_udp_socket *s);

struct sl_udp_counts {
    uint64_t received;
    uint64_t missed;  /* datagrams for which the kernel had no room */
    uint64_t refused; /* packets that the kernel did not send: no route, a firewall */
};

/* Any thread. */
struct sl_udp_counts sl_udp_socket_counts(const struct sl_udp_socket *s);

/* Makes the bell of `socket` ring for the datagrams of `other` as well. 0 or -errno. */
int sl_udp_socket_ring_for(struct sl_udp_socket *socket, const struct sl_udp_socket *other);
/* The source port of a packet that is to be sent; 0 if it is not UDP. */
uint16_t sl_udp_socket_source_port(const struct rte_mbuf *packet);

__END_DECLS
