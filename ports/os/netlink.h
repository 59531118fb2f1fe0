/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Requests to the kernel over rtnetlink(7), and its news. Each request waits for its answer. One
 * thread for each socket. Callers may use libmnl on the messages. This file does not, because it is
 * part of libstarling, and distributions ship no static libmnl. */
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <linux/rtnetlink.h>

__BEGIN_DECLS

struct sl_netlink_request {
    struct nlmsghdr header;
    uint8_t room[240]; /* mnl_attr_put() does not check that an attribute fits */
};

typedef void (*sl_netlink_each_fn)(void *context, const struct nlmsghdr *message);

/* Opens a socket. With `groups` (RTMGRP_*) it receives the kernel's news, and never blocks. Returns
 * the descriptor, or -errno. */
int sl_netlink_open(uint32_t groups);

/* Begins a request with the fixed part of its type, such as a struct ifaddrmsg. Returns the
 * message, for mnl_attr_put(). */
struct nlmsghdr *sl_netlink_begin(struct sl_netlink_request *request, uint16_t type, uint16_t flags,
                                  const void *fixed, size_t fixed_bytes);

/* Sends the request, and calls `each` (unless it is NULL) for every message of the answer. `each`
 * must not use the socket. 0 or -errno; -EAGAIN: a change has interrupted the dump, which may lack
 * entries, so ask again. */
int sl_netlink_ask(int fd, struct sl_netlink_request *request, sl_netlink_each_fn each,
                   void *context);

/* Like sl_netlink_ask(), on a socket that exists only for this request. */
int sl_netlink_ask_once(struct sl_netlink_request *request, sl_netlink_each_fn each, void *context);

/* Dumps the addresses of one family, because a dump of all can hide that it was interrupted.
 * Repeats an interrupted dump, and first resets *count, in which `each` counts its finds. 0 or
 * -errno. */
int sl_netlink_list_addresses(int fd, uint8_t family, sl_netlink_each_fn each, void *context,
                              uint32_t *count);

/* Calls `each` for a bounded number of the news that wait. 0; -ENOBUFS: some were lost, or a
 * dump among them was interrupted. */
int sl_netlink_take_news(int fd, sl_netlink_each_fn each, void *context);

/* Both return the attribute of this type, or NULL. `nest` may be NULL. */
const struct nlattr *sl_netlink_find(const struct nlmsghdr *message, size_t fixed_bytes,
                                     uint16_t type);
const struct nlattr *sl_netlink_find_in(const struct nlattr *nest, uint16_t type);

/* Copies the first `bytes` bytes of an attribute's value. Leaves `out` alone if there are fewer, or
 * `attribute` is NULL. */
void sl_netlink_get(const struct nlattr *attribute, void *out, size_t bytes);

__END_DECLS
