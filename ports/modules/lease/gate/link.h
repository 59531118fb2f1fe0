/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A kernel interface on which addresses are served: its state, and announcements to its hosts. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_served_link {
    char name[16];
    uint32_t index; /* 0: there is no such interface */
    uint8_t mac[6];
    bool has_carrier;
    bool is_ethernet, is_loopback; /* the gate reads only the frames of these two kinds */
};

/* Reads the state of the interface `link->name`. fd: any socket. */
void sl_served_link_read(struct sl_served_link *link, int fd);

/* Opens a socket for announcements, which needs CAP_NET_RAW. Returns it, or -errno. */
int sl_served_link_open_announcer(void);

/* Sends a gratuitous ARP request (RFC 5227, 3) or an unsolicited neighbour advertisement (RFC 4861,
 * 7.2.6). It passes the gate like any frame. ip: in the form of struct sl_endpoint. */
void sl_served_link_announce(const struct sl_served_link *link, int announcer,
                             const uint8_t ip[16]);

__END_DECLS
