/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/udp_refusals.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include <linux/errqueue.h> /* must follow the C library's time.h */

#include "lib/starling/endpoint.h"

#define LATELY_NS 5000000000ull
#define LONG_NS   1000000000ull /* a shorter refusal may concern only one member */

static uint64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

int sl_udp_refusals_want(int fd, bool is_v6)
{
    const int one = 1;
    int rc = is_v6 ? setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, &one, sizeof(one))
                   : setsockopt(fd, IPPROTO_IP, IP_RECVERR, &one, sizeof(one));
    return rc == 0 ? 0 : -errno;
}

static void note(struct sl_udp_refusals *r, const struct sockaddr_in6 *to)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)to;
    struct sl_endpoint at = to->sin6_family == AF_INET
                                ? sl_endpoint_v4((const uint8_t *)&v4->sin_addr, 0)
                                : sl_endpoint_v6(to->sin6_addr.s6_addr, 0);
    uint32_t i = 0;
    while (i < SL_UDP_REFUSALS_MAX && memcmp(r->all[i].ip, at.ip, sizeof(at.ip)) != 0)
        i++;
    if (i == SL_UDP_REFUSALS_MAX)
        i = r->next++ % SL_UDP_REFUSALS_MAX;
    memcpy(r->all[i].ip, at.ip, sizeof(at.ip));
    r->all[i].at_ns = now_ns();
}

static bool is_refusal(struct msghdr *message)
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

void sl_udp_refusals_read(struct sl_udp_refusals *r, int fd)
{
    for (;;) {
        _Alignas(struct cmsghdr) uint8_t control[256];
        struct sockaddr_in6 to; /* where the refused datagram went; room for either family */
        struct msghdr message = {.msg_name = &to,
                                 .msg_namelen = sizeof(to),
                                 .msg_control = control,
                                 .msg_controllen = sizeof(control)};
        if (recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
            return;
        if (is_refusal(&message))
            note(r, &to);
    }
}

bool sl_udp_refusals_has(const struct sl_udp_refusals *r, const uint8_t ip[16])
{
    for (uint32_t i = 0; i < SL_UDP_REFUSALS_MAX; i++) {
        if (memcmp(r->all[i].ip, ip, sizeof(r->all[i].ip)) == 0)
            return r->all[i].at_ns != 0 && now_ns() - r->all[i].at_ns < LATELY_NS;
    }
    return false;
}

void sl_udp_refusals_note_own(struct sl_udp_refusals *r, int error)
{
    if (error != 0 && r->own_error == 0)
        __atomic_store_n(&r->own_since_ns, now_ns(), __ATOMIC_RELAXED);
    if (error != r->own_error)
        __atomic_store_n(&r->own_error, error, __ATOMIC_RELEASE);
}

int sl_udp_refusals_own(const struct sl_udp_refusals *r)
{
    int error = __atomic_load_n(&r->own_error, __ATOMIC_ACQUIRE);
    if (error == 0 || now_ns() - __atomic_load_n(&r->own_since_ns, __ATOMIC_RELAXED) < LONG_NS)
        return 0;
    return error;
}
