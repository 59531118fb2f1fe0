/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Requests to the kernel over rtnetlink(7). Each call waits for its answer. One thread. */
#include <linux/rtnetlink.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_netlink_request {
    struct nlmsghdr header;
    uint8_t room[240];
};

/* The attributes of a message, or those inside an attribute. */
struct sl_netlink_attributes {
    const uint8_t *at;
    size_t bytes;
};

typedef void (*sl_netlink_each_fn)(void *context, const struct nlmsghdr *message);

/* Opens a socket. With `groups` (RTMGRP_*) it receives the kernel's news, and never blocks. Returns
 * the descriptor, or -errno. */
int sl_netlink_open(uint32_t groups);

/* Begins a request with the fixed part of its type, such as a struct ifaddrmsg. */
void sl_netlink_begin(struct sl_netlink_request *request, uint16_t type, uint16_t flags,
                      const void *fixed, size_t fixed_bytes);

/* Appends an attribute. */
struct rtattr *sl_netlink_put(struct sl_netlink_request *request, uint16_t type, const void *value,
                              size_t bytes);

/* Makes all attributes after `outer` a part of it. */
void sl_netlink_enclose(const struct sl_netlink_request *request, struct rtattr *outer);

/* Sends the request, and calls `each` (unless it is NULL) for every message of the answer. `each`
 * must not use the socket. 0 or -errno. */
int sl_netlink_ask(int fd, struct sl_netlink_request *request, sl_netlink_each_fn each,
                   void *context);

/* Calls `each` for all news that wait. 0; -ENOBUFS: some were lost. */
int sl_netlink_take_news(int fd, sl_netlink_each_fn each, void *context);

struct sl_netlink_attributes sl_netlink_attributes_of(const struct nlmsghdr *message,
                                                      size_t fixed_bytes);

/* Returns the value of the attribute of this type; `at` is NULL if there is none. */
struct sl_netlink_attributes sl_netlink_find(struct sl_netlink_attributes all, uint16_t type);

/* Copies the first `bytes` bytes of an attribute's value; leaves `out` alone if there are fewer. */
void sl_netlink_get(struct sl_netlink_attributes all, uint16_t type, void *out, size_t bytes);

__END_DECLS
