/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Member addresses. All functions in this file are inline and thread-safe.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/** An IP address and UDP port. This layout will never change. */
struct sl_endpoint {
    /** IPv6 or IPv4-mapped address (RFC 4291, section 2.5.5.2), in network byte order. */
    uint8_t ip[16];
    /** UDP port, in host byte order. If 0, the endpoint is unset. */
    uint16_t port;
    /** Network that the address belongs to: 0 for plane a, or 1 for plane b. */
    uint16_t plane;
};

/** Maximum number of networks (planes) that a node can be attached to. */
#define SL_PLANES 2

/**
 * Check the address family of an endpoint.
 *
 * @param endpoint
 *   Endpoint. Must not be NULL.
 * @return
 *   True for IPv4, or false for IPv6.
 */
static inline bool sl_endpoint_is_v4(const struct sl_endpoint *endpoint)
{
    static const uint8_t prefix[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    return memcmp(endpoint->ip, prefix, sizeof(prefix)) == 0;
}

/**
 * Compare two endpoints.
 *
 * @param a
 *   First endpoint.
 * @param b
 *   Second endpoint.
 * @return
 *   True if their addresses, UDP ports, and planes are equal.
 */
static inline bool sl_endpoint_equal(const struct sl_endpoint *a, const struct sl_endpoint *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/**
 * Check whether an endpoint is set.
 *
 * @param endpoint
 *   Endpoint. Must not be NULL.
 * @return
 *   True if its UDP port is not 0.
 */
static inline bool sl_endpoint_is_set(const struct sl_endpoint *endpoint)
{
    return endpoint->port != 0;
}

/**
 * Build an IPv4 endpoint.
 *
 * @param address
 *   Address, in network byte order.
 * @param port
 *   UDP port, in host byte order.
 * @return
 *   The endpoint, with `plane` set to 0 (plane a).
 */
static inline struct sl_endpoint sl_endpoint_v4(const uint8_t address[4], uint16_t port)
{
    struct sl_endpoint e;
    uint32_t v4;
    memcpy(&v4, address, sizeof(v4));
    /*
     * Use two 64-bit stores, so that later 64-bit loads of the address benefit from store
     * forwarding.
     */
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

/**
 * Build an IPv6 endpoint.
 *
 * @param address
 *   Address, in network byte order.
 * @param port
 *   UDP port, in host byte order.
 * @return
 *   The endpoint, with `plane` set to 0 (plane a).
 */
static inline struct sl_endpoint sl_endpoint_v6(const uint8_t address[16], uint16_t port)
{
    struct sl_endpoint e;
    memcpy(e.ip, address, 16);
    e.port = port;
    e.plane = 0;
    return e;
}
