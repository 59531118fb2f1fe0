/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The IP address and UDP port at which a member receives. IPv4 is held as ::ffff:a.b.c.d (RFC 4291,
 * 2.5.5.2). */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include <starling/inline.h>

struct sl_endpoint {
    uint8_t ip[16]; /* network byte order; IPv4 in its mapped form */
    uint16_t port;  /* host byte order; 0 = no endpoint */
    uint16_t plane; /* the network that the address is in: 0 for plane a, 1 for plane b */
};

#define SL_PLANES 2 /* networks that a node can be in: a and b */

static const uint8_t SL_V4_PREFIX[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

SL_INLINE bool sl_endpoint_is_v4(const struct sl_endpoint *e)
{
    return memcmp(e->ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX)) == 0;
}

SL_INLINE bool sl_endpoint_equal(const struct sl_endpoint *a, const struct sl_endpoint *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/* Compares the IP addresses only, not the ports. */
SL_INLINE bool sl_ip_equal(const struct sl_endpoint *a, const struct sl_endpoint *b)
{
    return memcmp(a->ip, b->ip, sizeof(a->ip)) == 0;
}

/* Compares IP addresses and ports, in whatever plane. */
SL_INLINE bool sl_ip_and_port_equal(const struct sl_endpoint *a, const struct sl_endpoint *b)
{
    return sl_ip_equal(a, b) && a->port == b->port;
}

/* fe80::/10: routers do not forward it (RFC 4291, 2.5.6). */
SL_INLINE bool sl_ip_is_link_local(const uint8_t ip[16])
{
    return ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80;
}

SL_INLINE bool sl_endpoint_is_set(const struct sl_endpoint *e)
{
    return e->port != 0;
}

/* address: four bytes in network order. */
SL_INLINE struct sl_endpoint sl_endpoint_v4(const uint8_t address[4], uint16_t port)
{
    struct sl_endpoint e;
    uint32_t v4;
    memcpy(&v4, address, sizeof(v4));
    /* Stores two whole words, because comparisons load words next. */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    uint64_t high = 0, low = (uint64_t)v4 << 32 | 0xffff0000u;
#else
    uint64_t high = 0, low = 0xffffull << 32 | v4;
#endif
    memcpy(e.ip, &high, sizeof(high));
    memcpy(e.ip + sizeof(high), &low, sizeof(low));
    e.port = port;
    e.plane = 0;
    return e;
}

SL_INLINE struct sl_endpoint sl_endpoint_v6(const uint8_t address[16], uint16_t port)
{
    struct sl_endpoint e;
    memcpy(e.ip, address, 16);
    e.port = port;
    e.plane = 0;
    return e;
}
