/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* UDP socket and clock helpers for the examples that run their own event loop. */
#include <arpa/inet.h>
#include <poll.h>
#include <starling/node.h>
#include <starling/socket.h>
#include <time.h>
#include <unistd.h>

static inline uint64_t udp_now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static inline bool udp_parse_address(const char *ipv4, struct sl_endpoint *out)
{
    uint8_t ip[4];
    bool is_valid = inet_pton(AF_INET, ipv4, ip) == 1;
    *out = sl_endpoint_v4(ip, SL_UDP_PORT);
    return is_valid;
}

/* Returns a socket bound to the address, or -1 on error. */
static inline int udp_open(const struct sl_endpoint *local)
{
    struct sockaddr_in6 address = sl_endpoint_to_socket(local);
    int fd = socket(AF_INET6, SOCK_DGRAM, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
        return fd;
    close(fd);
    return -1;
}

/* The node's `send` callback. The context points to the socket descriptor. */
static inline void udp_send(void *fd, const void *frame, size_t bytes, const struct sl_endpoint *to)
{
    struct sockaddr_in6 address = sl_endpoint_to_socket(to);
    /* Never block: packets that wait for ARP can keep the send buffer full for seconds. */
    (void)!sendto(*(const int *)fd, frame, bytes, MSG_DONTWAIT, (struct sockaddr *)&address,
                  sizeof(address));
}

/* Runs the node's timers and receives its packets until until_ns. */
static inline void udp_serve(int fd, struct sl_node *node, uint64_t until_ns)
{
    uint8_t frame[SL_FRAME_BYTES];
    struct pollfd ready = {fd, POLLIN, 0};
    for (uint64_t now_ns; (now_ns = udp_now_ns()) < until_ns;) {
        uint64_t due_ns = sl_node_poll(node, now_ns);
        due_ns = due_ns < until_ns ? due_ns : until_ns;
        if (poll(&ready, 1, due_ns > now_ns ? (int)((due_ns - now_ns) / 1000000 + 1) : 0) <= 0)
            continue;
        struct sockaddr_in6 address;
        socklen_t address_bytes = sizeof(address);
        ssize_t bytes =
            recvfrom(fd, frame, sizeof(frame), 0, (struct sockaddr *)&address, &address_bytes);
        struct sl_endpoint from = sl_endpoint_from_socket(&address);
        if (bytes > 0)
            sl_node_receive(node, udp_now_ns(), frame, (size_t)bytes, sizeof(frame), &from);
    }
}
