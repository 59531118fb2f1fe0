/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Addresses that this node puts on the kernel's interfaces. Each has a short lifetime, so that the
 * kernel removes it, and a routing daemon withdraws it, even if all of the node's processes are
 * killed. Addresses have the form of struct sl_endpoint. Changes need CAP_NET_ADMIN.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include <linux/netlink.h>

__BEGIN_DECLS

#define SL_ADDRESS_LIFETIME_S 6u

struct sl_link_address {
    uint8_t ip[16];
    uint8_t prefix_bits; /* out of 32 for IPv4 */
    uint32_t link;       /* the interface's index */
};

/* Adds the address, or renews its lifetime. 1: added; 0: renewed; or -errno. */
int sl_address_add(int netlink, const struct sl_link_address *address);

/* 0, also if the address or its interface is not there; or -errno. */
int sl_address_remove(int netlink, const struct sl_link_address *address);

/* Sets promote_secondaries on the interface. Without it the kernel removes, together with the first
 * IPv4 address of a network, all later ones: the machine's own, too. 0 or -errno. */
int sl_address_spare_others(int netlink, uint32_t link, bool enable);

/** Return whether promote_secondaries is set on @p link; true if the query fails. */
bool sl_address_promotes_secondaries(int netlink, uint32_t link);

/* Whether `news`, an RTM_NEWADDR, shows somebody else's address in the IPv4 network of `ours`, and
 * not as the first one there. */
bool sl_address_may_be_behind(const struct nlmsghdr *news, const struct sl_link_address *ours);

/* The machine's connections start from the first IPv4 address of a network. If addresses that a
 * node has added are first in the network of `ours`, this removes them, and returns true: the
 * caller then adds them again. It reads all of the machine's addresses, and needs Linux 5.18. */
bool sl_address_make_way(int netlink, const struct sl_link_address *ours);

/* Returns the index of an interface that has the address with a longer lifetime than
 * sl_address_add() gives, so that somebody else has configured it; 0: there is none; or -errno. */
int sl_address_find_foreign(int netlink, const uint8_t ip[16]);

/* Removes all addresses that a node has added. Before Linux 5.18 the kernel does not record who
 * added an address; there they end with their lifetime. 0 or -errno. */
int sl_address_remove_all(int netlink);

/* ---- interfaces ---- */

/* A kernel interface on which addresses are served: its state, and announcements to its hosts. */
struct sl_served_link {
    char name[16];
    uint32_t index; /* 0: there is no such interface */
    uint8_t mac[6];
    bool has_carrier;
    bool is_ethernet, is_loopback; /* the fence reads only the frames of these two kinds */
};

/* Reads the state of the interface `link->name`. fd: any socket. */
void sl_served_link_read(struct sl_served_link *link, int fd);

/* Opens a socket for announcements, which needs CAP_NET_RAW. Returns it, or -errno. */
int sl_served_link_open_announcer(void);

/* Sends a gratuitous ARP request (RFC 5227, 3) or an unsolicited neighbor advertisement (RFC 4861,
 * 7.2.6). It passes the fence like any frame. ip: in the form of struct sl_endpoint. */
void sl_served_link_announce(const struct sl_served_link *link, int announcer,
                             const uint8_t ip[16]);

/* Asks which other host has `ip`, of 4 or 16 bytes. The answer goes to this interface alone. */
void sl_served_link_ask(const struct sl_served_link *link, int announcer, bool is_v6,
                        const uint8_t *ip);

__END_DECLS
