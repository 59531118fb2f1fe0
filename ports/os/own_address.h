/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The address by which this machine reaches others, if the node has none of its own. */
#include <net/if.h>
#include <stdbool.h>
#include <stdint.h>

#include <linux/if_addr.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sl_own_address {
    uint8_t ip[16]; /* IPv4 in the first 4 bytes, network order */
    bool set;
    bool is_guess; /* not found by a route: it may reach only local containers */
};

/* Finds the machine's address of that family: the source of its packets to `towards` (unless its
 * port is 0), or else to the default route, or else the first address that is neither loopback nor
 * link-local. It avoids floating addresses, also if `towards` is one. A non-empty `interface`
 * limits the search. `set` is false if there is no address (yet). Any thread; sends nothing. */
struct sl_own_address sl_own_address_find(const char *interface, bool is_v6,
                                          const struct sl_endpoint *towards);

/* Returns the machine's address in the network of one of its addresses that have a link, which are
 * numbered from 0. */
struct sl_own_address sl_own_address_by_number(const char *interface, bool is_v6, uint32_t number);

/* Whether an IPv6 address is about to go, as after its network has got another prefix. */
bool sl_own_address_is_deprecated(const uint8_t ip[16]);

/* Returns the first address of that family on the interface that has the address `other`. */
struct sl_own_address sl_own_address_beside(const struct sl_own_address *other, bool is_v6);

enum sl_own_state {
    SL_OWN_MISSING,  /* no interface has it, or it may not be used (yet) */
    SL_OWN_UNLINKED, /* its interface is down or has no carrier */
    SL_OWN_USABLE,
};

/* Returns the state of an address of this machine. A non-empty `interface` limits the search. */
enum sl_own_state sl_own_address_state(const char *interface, bool is_v6, const uint8_t *ip);

/* Writes the name (IFNAMSIZ bytes) of an interface that has the address `ip`; only `wanted` counts,
 * unless that is empty. An address with a label has a name such as eth0:1. */
bool sl_own_address_interface(const char *wanted, bool is_v6, const uint8_t *ip, char *name);

struct sl_listed_address {
    struct sl_own_address address;
    struct ifaddrmsg about;
    struct ifreq interface; /* its flags, and its name or the address's label */
};

struct sl_address_list {
    struct sl_listed_address *all; /* the caller frees it */
    uint32_t count;
};

/* Lists the addresses of one family. getifaddrs() is slower, and overlooks an interrupted dump. */
struct sl_address_list sl_own_address_list(bool is_v6);

__END_DECLS
