/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Selects one of the host's addresses for a node that has none configured. Thread-safe; sends no
 * packets.
 */
#include <net/if.h>
#include <stdint.h>

#include <linux/if_addr.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

struct sl_own_address {
    uint8_t ip[16]; /* IPv4 in the first 4 bytes, network order */
    bool set;
    bool is_guess; /* chosen without a route lookup, so other hosts may not reach it */
};

/*
 * Select a local address of one family. In order of preference, use the source address for
 * `towards` (if its port is nonzero), the source address for the default route, or the first
 * address that is neither loopback nor link-local. Floating addresses are avoided. A nonempty
 * `interface` limits the search. `set` is false if nothing is found.
 */
struct sl_own_address sl_own_address_find(const char *interface, bool is_v6,
                                          const struct sl_endpoint *towards);

/*
 * Return the preferred source address in the subnet of the host's Nth usable address, counting from
 * 0 over interfaces that have a carrier.
 */
struct sl_own_address sl_own_address_select_by_index(const char *interface, bool is_v6,
                                                     uint32_t number);

/* Return true if the kernel has deprecated an IPv6 address, such as after renumbering. */
bool sl_own_address_is_deprecated(const uint8_t ip[16]);

/*
 * Return a routable address of the family `is_v6` on the interface that has `other`, which must be
 * of the opposite family. `set` is false if there is none.
 */
struct sl_own_address sl_own_address_on_same_interface(const struct sl_own_address *other,
                                                       bool is_v6);

enum sl_own_state {
    SL_OWN_MISSING,    /* not assigned, or cannot be bound, such as during IPv6 DAD */
    SL_OWN_NO_CARRIER, /* its interface is down or has no carrier */
    SL_OWN_USABLE,
};

/*
 * Return the state of a local address on any interface. It counts as missing unless a socket,
 * restricted to `interface` if that is nonempty, can bind to it.
 */
enum sl_own_state sl_own_address_state(const char *interface, bool is_v6, const uint8_t *ip);

/*
 * Find an interface that has `ip`, and copy its name or label (such as eth0:1) to `name`, which
 * holds IFNAMSIZ bytes. A nonempty `wanted` limits the search. Return false if there is none.
 */
bool sl_own_address_find_interface(const char *wanted, bool is_v6, const uint8_t *ip, char *name);

/* Return false for an unspecified, loopback, or link-local address. */
bool sl_own_address_is_routable(const struct sl_own_address *a, bool is_v6);

struct sl_listed_address {
    struct sl_own_address address;
    struct ifaddrmsg about;
    struct ifreq interface; /* interface flags, and the interface name or address label */
};

struct sl_address_list {
    struct sl_listed_address *all; /* the caller frees it */
    uint32_t count;
};

/*
 * List the host's addresses of one family. Unlike getifaddrs(), which is also slower, this retries
 * an interrupted netlink dump.
 */
struct sl_address_list sl_own_address_list(bool is_v6);

__END_DECLS
