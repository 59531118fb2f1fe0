/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/gate/netlink.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"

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

void sl_netlink_begin(struct sl_netlink_request *r, uint16_t type, uint16_t flags,
                      const void *fixed, size_t fixed_bytes)
{
    memset(r, 0, sizeof(*r));
    r->header.nlmsg_len = (uint32_t)NLMSG_SPACE(fixed_bytes);
    r->header.nlmsg_type = type;
    r->header.nlmsg_flags = flags | NLM_F_REQUEST;
    memcpy(r->room, fixed, fixed_bytes);
}

struct rtattr *sl_netlink_put(struct sl_netlink_request *r, uint16_t type, const void *value,
                              size_t bytes)
{
    SL_ASSERT(r->header.nlmsg_len + RTA_SPACE(bytes) <= sizeof(*r));
    uint8_t *at = r->room + (r->header.nlmsg_len - sizeof(r->header));
    struct rtattr *attribute = (struct rtattr *)(void *)at;
    *attribute = (struct rtattr){.rta_len = (uint16_t)RTA_LENGTH(bytes), .rta_type = type};
    if (bytes > 0)
        memcpy(at + sizeof(*attribute), value, bytes);
    r->header.nlmsg_len += (uint32_t)RTA_SPACE(bytes);
    return attribute;
}

void sl_netlink_enclose(const struct sl_netlink_request *r, struct rtattr *outer)
{
    outer->rta_len = (uint16_t)((const uint8_t *)r + r->header.nlmsg_len - (uint8_t *)outer);
}

/* Returns 1 if more of the answer follows, else its result: 0 or -errno. */
static int read_datagram(const union datagram *d, size_t bytes, sl_netlink_each_fn each,
                         void *context)
{
    for (size_t at = 0; at + sizeof(struct nlmsghdr) <= bytes;) {
        const struct nlmsghdr *m = (const struct nlmsghdr *)(const void *)(d->bytes + at);
        int result = 0;
        if (m->nlmsg_len < sizeof(*m) || m->nlmsg_len > bytes - at)
            return -EBADMSG;
        if (m->nlmsg_type == NLMSG_ERROR || m->nlmsg_type == NLMSG_DONE) {
            if (m->nlmsg_len >= NLMSG_LENGTH(sizeof(result)))
                memcpy(&result, m + 1, sizeof(result));
            return result < 0 ? result : 0;
        }
        if (each != NULL)
            each(context, m);
        at += NLMSG_ALIGN(m->nlmsg_len);
    }
    return 1;
}

int sl_netlink_ask(int fd, struct sl_netlink_request *r, sl_netlink_each_fn each, void *context)
{
    union datagram answer;
    int result = 1;
    /* A dump ends with NLMSG_DONE, and gets no acknowledgement. */
    if (each == NULL)
        r->header.nlmsg_flags |= NLM_F_ACK;
    if (send(fd, r, r->header.nlmsg_len, 0) < 0)
        return -errno;
    while (result > 0) {
        ssize_t got = recv(fd, &answer, sizeof(answer), 0);
        if (got >= 0)
            result = read_datagram(&answer, (size_t)got, each, context);
        else if (errno != EINTR)
            result = -errno;
    }
    return result;
}

int sl_netlink_take_news(int fd, sl_netlink_each_fn each, void *context)
{
    union datagram news;
    int result = 0;
    for (;;) {
        ssize_t got = recv(fd, &news, sizeof(news), 0);
        if (got >= 0)
            read_datagram(&news, (size_t)got, each, context);
        else if (errno == ENOBUFS)
            result = -ENOBUFS;
        else
            return result;
    }
}

struct sl_netlink_attributes sl_netlink_attributes_of(const struct nlmsghdr *m, size_t fixed_bytes)
{
    const size_t before = NLMSG_SPACE(fixed_bytes);
    if (m->nlmsg_len < before)
        return (struct sl_netlink_attributes){NULL, 0};
    return (struct sl_netlink_attributes){(const uint8_t *)m + before, m->nlmsg_len - before};
}

struct sl_netlink_attributes sl_netlink_find(struct sl_netlink_attributes all, uint16_t type)
{
    struct rtattr one;
    for (size_t at = 0; at + sizeof(one) <= all.bytes; at += RTA_ALIGN((size_t)one.rta_len)) {
        memcpy(&one, all.at + at, sizeof(one));
        if (one.rta_len < sizeof(one) || one.rta_len > all.bytes - at)
            break;
        if ((one.rta_type & NLA_TYPE_MASK) == type)
            return (struct sl_netlink_attributes){all.at + at + sizeof(one),
                                                  one.rta_len - sizeof(one)};
    }
    return (struct sl_netlink_attributes){NULL, 0};
}

void sl_netlink_get(struct sl_netlink_attributes all, uint16_t type, void *out, size_t bytes)
{
    const struct sl_netlink_attributes value = sl_netlink_find(all, type);
    if (value.at != NULL && value.bytes >= bytes)
        memcpy(out, value.at, bytes);
}
