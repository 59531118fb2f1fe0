/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Conversions between endpoints and socket addresses. They are inline and thread-safe.
 *
 * One AF_INET6 socket serves both address families if IPV6_V6ONLY is off, which is the default.
 */
#include <netinet/in.h>
#include <string.h>

#include <starling/endpoint.h>

/**
 * Convert an endpoint to a socket address.
 *
 * @param endpoint
 *   Endpoint. Must not be NULL.
 * @return
 *   The address to pass to bind() or sendto().
 */
static inline struct sockaddr_in6 sl_endpoint_to_socket(const struct sl_endpoint *endpoint)
{
    struct sockaddr_in6 address;
    memset(&address, 0, sizeof(address));
    address.sin6_family = AF_INET6;
    address.sin6_port = htons(endpoint->port);
    memcpy(&address.sin6_addr, endpoint->ip, sizeof(endpoint->ip));
    return address;
}

/**
 * Convert a socket address to an endpoint.
 *
 * @param address
 *   Socket address, such as one from recvfrom(). Must not be NULL.
 * @return
 *   The endpoint, with `plane` set to 0 (plane a).
 */
static inline struct sl_endpoint sl_endpoint_from_socket(const struct sockaddr_in6 *address)
{
    return sl_endpoint_v6(address->sin6_addr.s6_addr, ntohs(address->sin6_port));
}
