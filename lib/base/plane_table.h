/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Maps an address or interface to a plane, for seeds, BFD peers, and VIPs. */
#include <sys/cdefs.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

struct sl_prefix {
    uint8_t ip[16]; /* as in struct sl_endpoint; may include host bits */
    uint8_t bits;   /* prefix length, plus 96 for IPv4 */
};

/* Convert an address of 4 or 16 bytes and its prefix length. A length of 0 remains 0. */
struct sl_prefix sl_prefix_make(const uint8_t *address, uint32_t bits, bool is_v6);
bool sl_prefix_contains(const struct sl_prefix *prefix, const uint8_t ip[16]);

/* A set of planes has bit `1 << plane` for each of them. */
#define SL_PLANE_SET_A      1u
#define SL_PLANE_SET_B      2u
#define SL_PLANE_SET_BOTH   3u
/* Added to the result of a lookup if the table cannot rule out a plane that is not in the set. */
#define SL_PLANE_SET_UNSURE 4u

/* The arrays of two address families have IPv4 first. */
struct sl_plane_table {
    uint32_t count;
    uint32_t poll_mode;   /* the set of planes that do not use the kernel's network stack */
    uint32_t gateways[2]; /* the set of planes that have a gateway */
    const char *interfaces[SL_PLANES];      /* empty if the plane is not bound to an interface */
    struct sl_prefix subnets[SL_PLANES][2]; /* local addresses; `bits` is 0 if not configured */
};

/*
 * Return the set of planes that are bound to `interface`, or else whose subnets are the longest
 * match for `ip`. Either may be NULL. The result depends only on the table, because the kernel's
 * addresses and routes can disappear while a link is down.
 */
uint32_t sl_plane_lookup(const struct sl_plane_table *table, const char *interface,
                         const uint8_t *ip);

/*
 * Look up `ip` for a node whose addresses `a` and `b` are known, but not its subnets. These are
 * taken to be the shortest prefixes that separate the addresses. Either address may be unset.
 */
uint32_t sl_plane_lookup_between(const struct sl_endpoint *a, const struct sl_endpoint *b,
                                 const uint8_t ip[16]);

__END_DECLS
