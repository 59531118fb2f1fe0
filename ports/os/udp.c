/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/udp.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "ports/os/socket_address.h"
#include "ports/os/udp_options.h"

/* A send fails once for each ICMP error that an earlier datagram has caused meanwhile. */
#define ICMP_RETRIES 2

/* ---- Setup ---- */

static bool set_option(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

static bool set_family_options(int fd, bool is_v6)
{
    if (!is_v6)
        return set_option(fd, IPPROTO_IP, IP_RECVERR, 1);
    return set_option(fd, IPPROTO_IPV6, IPV6_RECVERR, 1) &&
           set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
}

static bool bind_to_interface(int fd, const char *name)
{
    return name == NULL || name[0] == '\0' ||
           setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, name, (socklen_t)strlen(name) + 1) == 0;
}

static int open_socket(struct sl_udp_options *options, bool shares_port)
{
    union sl_sockaddr address = sl_endpoint_to_sockaddr(&options->local);
    socklen_t bytes = sizeof(address);
    const bool is_v6 = address.any.sa_family == AF_INET6;
    const int fd = socket(address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    (void)set_option(fd, SOL_SOCKET, SO_RCVBUF, SL_SOCKET_BUFFER_BYTES);
    (void)set_option(fd, SOL_SOCKET, SO_SNDBUF, SL_SOCKET_BUFFER_BYTES);
    const bool is_set_up = set_option(fd, SOL_SOCKET, SO_REUSEADDR, shares_port) &&
                           set_family_options(fd, is_v6) &&
                           sl_udp_set_ip_options(fd, is_v6, options->dscp) == 0 &&
                           bind_to_interface(fd, options->interface);
    if (!is_set_up || bind(fd, &address.any, bytes) != 0 ||
        getsockname(fd, &address.any, &bytes) != 0) {
        const int error = errno;
        close(fd);
        return -error;
    }
    options->local.port = sl_endpoint_from_sockaddr(&address).port;
    return fd;
}

int sl_udp_open(struct sl_udp_options *options)
{
    return open_socket(options, false);
}

/*
 * ---- Sending through a temporary socket ----
 *
 * A packet that waits for ARP or ND is charged to its socket for up to 3 seconds, and each
 * unresolved neighbor can hold 208 KiB (unres_qlen_bytes). No buffer size is thus enough, but a new
 * socket always has room. The kernel still limits the queue of each neighbor and each qdisc, and
 * delivers the queued packets after the socket is closed.
 *
 * The temporary socket needs the node's UDP port, but must not take any of its packets, and sharing
 * the node's address would let other processes share it too. It is therefore bound to a multicast
 * group that it never joins, and each message names its source address.
 */

/* Groups that are reserved for documentation (RFC 6676), so that no other program uses them. */
static const uint8_t UNUSED_GROUP_V4[4] = {233, 252, 0, 1};
static const uint8_t UNUSED_GROUP_V6[16] = {0xff, 0x0e, [10] = 0x0d, 0xb8, [15] = 1};

union source_control {
    struct cmsghdr header;
    uint8_t bytes[CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

static size_t fill_control(union source_control *control, int level, int type, const void *value,
                           size_t bytes)
{
    control->header =
        (struct cmsghdr){.cmsg_len = CMSG_LEN(bytes), .cmsg_level = level, .cmsg_type = type};
    memcpy(CMSG_DATA(&control->header), value, bytes);
    return CMSG_SPACE(bytes);
}

/* Build the control message that selects a source address, and return its length. */
static size_t build_source_control(union source_control *control, const struct sl_endpoint *source)
{
    const union sl_sockaddr address = sl_endpoint_to_sockaddr(source);
    if (sl_endpoint_is_v4(source)) {
        const struct in_pktinfo v4 = {.ipi_spec_dst = address.v4.sin_addr};
        return fill_control(control, IPPROTO_IP, IP_PKTINFO, &v4, sizeof(v4));
    }
    const struct in6_pktinfo v6 = {.ipi6_addr = address.v6.sin6_addr};
    return fill_control(control, IPPROTO_IPV6, IPV6_PKTINFO, &v6, sizeof(v6));
}

static int open_temporary_socket(struct sl_udp_options options)
{
    options.local = sl_endpoint_is_v4(&options.local)
                        ? sl_endpoint_v4(UNUSED_GROUP_V4, options.local.port)
                        : sl_endpoint_v6(UNUSED_GROUP_V6, options.local.port);
    return open_socket(&options, true);
}

static int send_messages(int fd, struct mmsghdr *messages, unsigned count)
{
    const int sent = sendmmsg(fd, messages, count, 0);
    return sent >= 0 ? sent : -errno;
}

static void set_control(struct mmsghdr *messages, unsigned count, void *control, size_t bytes)
{
    for (unsigned i = 0; i < count; i++) {
        messages[i].msg_hdr.msg_control = control;
        messages[i].msg_hdr.msg_controllen = bytes;
    }
}

static int send_messages_from(int fd, const struct sl_endpoint *source, struct mmsghdr *messages,
                              unsigned count)
{
    union source_control control = {.bytes = {0}};
    set_control(messages, count, &control, build_source_control(&control, source));
    const int result = send_messages(fd, messages, count);
    set_control(messages, count, NULL, 0);
    return result;
}

static bool may_be_icmp_error(int result)
{
    return result < 0 && result != -EAGAIN && result != -ENOBUFS;
}

int sl_udp_retry_send(int fd, const struct sl_udp_options *options, struct mmsghdr *messages,
                      unsigned count, int error)
{
    int result = -error;
    for (int i = 0; i < ICMP_RETRIES && may_be_icmp_error(result); i++)
        result = send_messages(fd, messages, count);
    if (result != -EAGAIN)
        return result;
    const int temporary = open_temporary_socket(*options);
    if (temporary < 0)
        return result;
    result = send_messages_from(temporary, &options->local, messages, count);
    close(temporary);
    return result;
}
