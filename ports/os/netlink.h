/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Synchronous rtnetlink(7) requests, and notifications. Use each socket from one thread. Callers
 * may use libmnl on the messages, but this file cannot: it is part of libstarling, and
 * distributions ship no static libmnl.
 */
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <linux/rtnetlink.h>

__BEGIN_DECLS

struct sl_netlink_request {
    struct nlmsghdr header;
    uint8_t payload[240]; /* mnl_attr_put() does not check that an attribute fits */
};

typedef void (*sl_netlink_each_fn)(void *context, const struct nlmsghdr *message);

/*
 * Open a socket, or return -errno. If `groups` (RTMGRP_*) is nonzero, the socket is nonblocking and
 * subscribes to those notifications.
 */
int sl_netlink_open(uint32_t groups);

/*
 * Initialize a request with its family-specific header, such as a struct ifaddrmsg. Return the
 * message, to which the caller can add attributes with mnl_attr_put().
 */
struct nlmsghdr *sl_netlink_init_request(struct sl_netlink_request *request, uint16_t type,
                                         uint16_t flags, const void *fixed, size_t fixed_bytes);

/*
 * Send a request and call `each`, if not NULL, for every reply message. The callback must not use
 * the socket. Return 0, -EAGAIN if a dump was interrupted and must be repeated, or another -errno.
 */
int sl_netlink_transact(int fd, struct sl_netlink_request *request, sl_netlink_each_fn each,
                        void *context);

/* Like sl_netlink_transact(), on a socket that exists only for this request. */
int sl_netlink_transact_once(struct sl_netlink_request *request, sl_netlink_each_fn each,
                             void *context);

/*
 * Dump the addresses of one family; a dump of all families can hide an interruption. Retry an
 * interrupted dump after restoring *count, the callback's result counter. Return 0 or -errno.
 */
int sl_netlink_list_addresses(int fd, uint8_t family, sl_netlink_each_fn each, void *context,
                              uint32_t *count);

/*
 * Call `each` for a bounded number of pending notifications. Return 0, or -ENOBUFS if some were
 * lost or a dump was interrupted.
 */
int sl_netlink_read_notifications(int fd, sl_netlink_each_fn each, void *context);

/* Find an attribute by type in a message or in `nest`, which may be NULL. Return NULL if absent. */
const struct nlattr *sl_netlink_find_attr(const struct nlmsghdr *message, size_t fixed_bytes,
                                          uint16_t type);
const struct nlattr *sl_netlink_find_nested(const struct nlattr *nest, uint16_t type);

/*
 * Copy the first `bytes` bytes of an attribute's value. `out` is unchanged if the attribute is NULL
 * or too short.
 */
void sl_netlink_copy_attr(const struct nlattr *attribute, void *out, size_t bytes);

__END_DECLS
