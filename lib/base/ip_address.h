/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Address helpers that are not part of the public API. */
#include "lib/starling/endpoint.h"

static const uint8_t SL_V4_PREFIX[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

/* Compare two addresses of one family, which have 4 or 16 bytes. */
static inline bool sl_ip_bytes_equal(const uint8_t *a, const uint8_t *b, bool is_v6)
{
    return memcmp(a, b, is_v6 ? 16 : 4) == 0;
}

/* Compares the IP addresses only, not the ports. */
static inline bool sl_ip_equal(const struct sl_endpoint *a, const struct sl_endpoint *b)
{
    return memcmp(a->ip, b->ip, sizeof(a->ip)) == 0;
}

/* Compares IP addresses and ports, ignoring the plane. */
static inline bool sl_ip_and_port_equal(const struct sl_endpoint *a, const struct sl_endpoint *b)
{
    return sl_ip_equal(a, b) && a->port == b->port;
}

/* Return true for an IPv6 link-local address, fe80::/10 (RFC 4291, section 2.5.6). */
static inline bool sl_ip_is_link_local(const uint8_t ip[16])
{
    return ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80;
}
