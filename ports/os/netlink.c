/* SPDX-License-Identifier: BSD-3-Clause */
/* Minimal rtnetlink client. */
#include "ports/os/netlink.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define DUMPS_MAX          16   /* maximum attempts at a dump that keeps being interrupted */
#define NOTIFICATION_BURST 1024 /* datagrams read per call; exceeds the default socket buffer */

/* The kernel puts at most 32 KiB of a dump into one datagram. */
union datagram {
    struct nlmsghdr first;
    uint8_t bytes[32768];
};

int sl_netlink_open(uint32_t groups)
{
    const struct sockaddr_nl own = {.nl_family = AF_NETLINK, .nl_groups = groups};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | (groups != 0 ? SOCK_NONBLOCK : 0),
                    NETLINK_ROUTE);
    if (fd < 0)
        return -errno;
    if (bind(fd, (const struct sockaddr *)&own, sizeof(own)) == 0)
        return fd;
    int error = -errno;
    close(fd);
    return error;
}

struct nlmsghdr *sl_netlink_init_request(struct sl_netlink_request *r, uint16_t type,
                                         uint16_t flags, const void *fixed, size_t fixed_bytes)
{
    struct nlmsghdr *m = memset(r, 0, sizeof(*r));
    m->nlmsg_len = (uint32_t)NLMSG_SPACE(fixed_bytes);
    m->nlmsg_type = type;
    /* A dump ends with NLMSG_DONE. Other requests need an ACK to mark the end of the reply. */
    m->nlmsg_flags = flags | NLM_F_REQUEST | (flags == NLM_F_DUMP ? 0 : NLM_F_ACK);
    memcpy(r->payload, fixed, fixed_bytes);
    return m;
}

/*
 * Return 1 if the reply continues, and otherwise 0 or -errno. Read an interrupted dump to its end,
 * so that the next request does not receive the remainder.
 */
static int read_datagram(const union datagram *d, int64_t bytes, sl_netlink_each_fn each,
                         void *context, bool *has_gap)
{
    for (const struct nlmsghdr *m = &d->first; NLMSG_OK(m, bytes); m = NLMSG_NEXT(m, bytes)) {
        *has_gap |= (m->nlmsg_flags & NLM_F_DUMP_INTR) != 0;
        if (m->nlmsg_type == NLMSG_ERROR || m->nlmsg_type == NLMSG_DONE) {
            const int *result = NLMSG_DATA(m);
            return m->nlmsg_len - sizeof(*m) >= sizeof(*result) && *result < 0 ? *result : 0;
        }
        if (each != NULL)
            each(context, m);
    }
    return bytes > 0 ? -EBADMSG : 1;
}

int sl_netlink_transact(int fd, struct sl_netlink_request *r, sl_netlink_each_fn each,
                        void *context)
{
    union datagram reply;
    bool has_gap = false;
    int result = 1;
    if (send(fd, r, r->header.nlmsg_len, 0) < 0)
        return -errno;
    while (result > 0) {
        ssize_t got = recv(fd, &reply, sizeof(reply), 0);
        if (got >= 0)
            result = read_datagram(&reply, got, each, context, &has_gap);
        else if (errno != EINTR)
            result = -errno;
    }
    return result == 0 && has_gap ? -EAGAIN : result;
}

int sl_netlink_transact_once(struct sl_netlink_request *r, sl_netlink_each_fn each, void *context)
{
    const int fd = sl_netlink_open(0);
    if (fd < 0)
        return fd;
    const int result = sl_netlink_transact(fd, r, each, context);
    close(fd);
    return result;
}

int sl_netlink_list_addresses(int fd, uint8_t family, sl_netlink_each_fn each, void *context,
                              uint32_t *count)
{
    struct sl_netlink_request request;
    const struct ifaddrmsg fixed = {.ifa_family = family};
    const uint32_t before = *count;
    int error = -EAGAIN;
    sl_netlink_init_request(&request, RTM_GETADDR, NLM_F_DUMP, &fixed, sizeof(fixed));
    for (int i = 0; i < DUMPS_MAX && error == -EAGAIN; i++) {
        *count = before;
        error = sl_netlink_transact(fd, &request, each, context);
    }
    return error;
}

int sl_netlink_read_notifications(int fd, sl_netlink_each_fn each, void *context)
{
    union datagram notification;
    bool has_gap = false;
    for (int i = 0; i < NOTIFICATION_BURST; i++) {
        ssize_t got = recv(fd, &notification, sizeof(notification), 0);
        if (got >= 0)
            read_datagram(&notification, got, each, context, &has_gap);
        else if (errno == ENOBUFS)
            has_gap = true;
        else
            break;
    }
    return has_gap ? -ENOBUFS : 0;
}

/* Search the attributes between two offsets of a message or nested attribute. */
static const struct nlattr *find_attribute(const void *base, size_t at, size_t end, uint16_t type)
{
    while (at + sizeof(struct nlattr) <= end) {
        const struct nlattr *attribute = (const void *)((const uint8_t *)base + at);
        if (attribute->nla_len < sizeof(*attribute) || attribute->nla_len > end - at)
            break;
        if ((attribute->nla_type & NLA_TYPE_MASK) == type)
            return attribute;
        at += NLMSG_ALIGN(attribute->nla_len);
    }
    return NULL;
}

const struct nlattr *sl_netlink_find_attr(const struct nlmsghdr *m, size_t fixed_bytes,
                                          uint16_t type)
{
    return find_attribute(m, NLMSG_SPACE(fixed_bytes), m->nlmsg_len, type);
}

const struct nlattr *sl_netlink_find_nested(const struct nlattr *nest, uint16_t type)
{
    return nest != NULL ? find_attribute(nest, sizeof(*nest), nest->nla_len, type) : NULL;
}

void sl_netlink_copy_attr(const struct nlattr *attribute, void *out, size_t bytes)
{
    if (attribute != NULL && attribute->nla_len >= sizeof(*attribute) + bytes)
        memcpy(out, attribute + 1, bytes);
}
