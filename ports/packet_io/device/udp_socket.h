/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Presents a worker's IPv4 and IPv6 UDP sockets as an mbuf queue pair. Received datagrams get
 * synthetic Ethernet, IP, and UDP headers, and the headers of transmitted packets are stripped, so
 * that the code above needs only one packet path. Unless noted otherwise, only the owning worker
 * may use an open socket.
 */
#include <stdint.h>

#include <rte_ether.h>
#include <rte_mempool.h>

#include "lib/base/ip_address.h"
#include "ports/os/own_address.h"

__BEGIN_DECLS

#define SL_UDP_BURST 32 /* maximum datagrams per system call */

struct sl_udp_config {
    struct sl_own_address v4, v6; /* local addresses to bind to */
    uint16_t port;
    /*
     * Set for an extra socket whose source port varies the ECMP path of probe retries. It binds to
     * an ephemeral port to avoid conflicts with other programs, but its mbufs still carry `port`.
     * It is polled infrequently unless it has just sent a packet.
     */
    bool is_ecmp;
    uint8_t dscp;
    char interface[16]; /* for SO_BINDTODEVICE; empty to use any interface */
    struct rte_ether_addr mac;
    struct rte_mempool *pool;
};

struct sl_udp_socket; /* opaque */

/* Open and bind the sockets. Returns 0 or a negative errno value, such as -EADDRINUSE. */
int sl_udp_socket_open(struct sl_udp_socket **sock, const struct sl_udp_config *config);
void sl_udp_socket_close(struct sl_udp_socket *sock);

/* Receive up to max_count packets, like rte_eth_rx_burst(). */
uint16_t sl_udp_socket_receive(struct sl_udp_socket *sock, struct rte_mbuf **packets,
                               uint16_t max_count);

/*
 * Send packets without freeing them. Returns the number consumed, which is less than `count` only
 * if the socket buffer is full and no temporary socket can be opened. Packets that fail with other
 * errors are consumed and counted.
 */
uint16_t sl_udp_socket_send(struct sl_udp_socket *sock, struct rte_mbuf **packets, uint16_t count);

/* Return true if a datagram to `at` drew an ICMP port unreachable in the last 5 s. */
bool sl_udp_socket_is_port_unreachable(const struct sl_udp_socket *sock,
                                       const struct sl_endpoint *at);
void sl_udp_socket_forget_closed_port(struct sl_udp_socket *sock, const struct sl_endpoint *at);

/* Return the errno value if all sends have failed for at least 1 s, or else 0. Thread-safe. */
int sl_udp_socket_persistent_send_error(const struct sl_udp_socket *sock);

/* Return a descriptor that is readable when a datagram has arrived. */
int sl_udp_socket_poll_fd(const struct sl_udp_socket *sock);

struct sl_udp_counts {
    uint64_t received;
    uint64_t missed;  /* dropped because the receive buffer was full */
    uint64_t refused; /* send failures, for example no route or a firewall rule */
};

/* Return the socket's packet counters. Thread-safe. */
struct sl_udp_counts sl_udp_socket_counts(const struct sl_udp_socket *sock);

/*
 * Make `sock` also signal the datagrams of `ecmp` on its poll descriptor, and report its closed
 * ports. One thread must use both. Returns 0 or -errno.
 */
int sl_udp_socket_attach_ecmp(struct sl_udp_socket *sock, struct sl_udp_socket *ecmp);
/* Return the UDP source port of an outgoing packet, or 0 if it is not UDP. */
uint16_t sl_udp_socket_source_port(const struct rte_mbuf *packet);

__END_DECLS
