/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/icmp/udp_errors.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

#include <linux/errqueue.h> /* must follow the C library's time.h */

#define BURST_ERRORS 64 /* errors per call, so that a flood cannot occupy the thread */

static bool is_port_unreachable(struct msghdr *message)
{
    for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c != NULL; c = CMSG_NXTHDR(message, c)) {
        struct sock_extended_err error;
        bool is_error = (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_RECVERR) ||
                        (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_RECVERR);
        if (!is_error)
            continue;
        memcpy(&error, CMSG_DATA(c), sizeof(error));
        return error.ee_errno == ECONNREFUSED;
    }
    return false;
}

static struct sl_endpoint sockaddr_to_endpoint(const struct sockaddr_in6 *address)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)address;
    if (address->sin6_family == AF_INET)
        return sl_endpoint_v4((const uint8_t *)&v4->sin_addr, ntohs(v4->sin_port));
    return sl_endpoint_v6(address->sin6_addr.s6_addr, ntohs(address->sin6_port));
}

bool sl_udp_errors_read(int fd, struct sl_icmp_log *log, uint64_t now_ns)
{
    for (int i = 0; i < BURST_ERRORS; i++) {
        alignas(struct cmsghdr) uint8_t control[256];
        struct sockaddr_in6 to; /* destination of the failed datagram, in either family */
        struct msghdr message = {.msg_name = &to,
                                 .msg_namelen = sizeof(to),
                                 .msg_control = control,
                                 .msg_controllen = sizeof(control)};
        if (recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
            return false;
        if (!is_port_unreachable(&message))
            continue;
        const struct sl_endpoint at = sockaddr_to_endpoint(&to);
        sl_icmp_log_add_closed_port(log, &at, now_ns);
    }
    return true;
}
