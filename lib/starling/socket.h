/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Endpoints for programs with sockets of the kernel. One socket of AF_INET6 serves both families,
 * if its option IPV6_V6ONLY is 0, as it is by default: it maps IPv4 addresses in the same way as
 * endpoints do. */
#include <netinet/in.h>
#include <string.h>

#include <starling/endpoint.h>

SL_INLINE struct sockaddr_in6 sl_endpoint_to_socket(const struct sl_endpoint *endpoint)
{
    struct sockaddr_in6 address;
    memset(&address, 0, sizeof(address));
    address.sin6_family = AF_INET6;
    address.sin6_port = htons(endpoint->port);
    memcpy(&address.sin6_addr, endpoint->ip, sizeof(endpoint->ip));
    return address;
}

SL_INLINE struct sl_endpoint sl_endpoint_from_socket(const struct sockaddr_in6 *address)
{
    return sl_endpoint_v6(address->sin6_addr.s6_addr, ntohs(address->sin6_port));
}
