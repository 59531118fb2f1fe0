/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Kernel UDP sockets for gossip, on which traffic for one destination cannot block traffic for
 * another. Used by the daemon, the agent, and the sender of crash notices.
 */
#include <stdint.h>
#include <sys/socket.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

/*
 * Requested size of a socket's buffers, which the kernel may cap. The receive buffer absorbs bursts
 * while the thread is busy, and the send buffer holds the packets that wait for ARP or ND.
 */
#define SL_SOCKET_BUFFER_BYTES (4 << 20)

struct sl_udp_options {
    struct sl_endpoint local;
    uint32_t dscp;
    const char *interface; /* for SO_BINDTODEVICE; NULL or empty to use any interface */
};

/*
 * Open and bind a nonblocking socket, and replace port 0 in options->local with the actual port.
 * The socket never fragments, so that the engine detects a small path MTU, and it queues ICMP
 * errors (see sl_udp_errors_read()). Return the descriptor, or -errno.
 */
int sl_udp_open(struct sl_udp_options *options);

/*
 * Repeat a send on `fd` that has failed with the errno value `error`, because the cause may be
 * another destination: an ICMP error, or packets that fill the send buffer while they wait for ARP
 * or ND. Return the number of leading messages that were sent, or -errno for the first one. ENOBUFS
 * means that a qdisc or filter dropped it, which is ordinary packet loss and is not retried.
 */
int sl_udp_retry_send(int fd, const struct sl_udp_options *options, struct mmsghdr *messages,
                      unsigned count, int error);

__END_DECLS
