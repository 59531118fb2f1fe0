/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "lib/base/ip_address.h"
#include "lib/starling/socket.h"

/* Use AF_INET for IPv4 instead of mapped addresses, because the kernel may lack IPv6. */
union sl_sockaddr {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static inline union sl_sockaddr sl_endpoint_to_sockaddr(const struct sl_endpoint *endpoint)
{
    union sl_sockaddr address = {.v6 = sl_endpoint_to_socket(endpoint)};
    if (sl_endpoint_is_v4(endpoint)) {
        address.v4.sin_family = AF_INET;
        memcpy(&address.v4.sin_addr, endpoint->ip + sizeof(SL_V4_PREFIX), 4);
    }
    return address;
}

static inline struct sl_endpoint sl_endpoint_from_sockaddr(const union sl_sockaddr *a)
{
    if (a->any.sa_family == AF_INET6)
        return sl_endpoint_from_socket(&a->v6);
    return sl_endpoint_v4((const uint8_t *)&a->v4.sin_addr, ntohs(a->v4.sin_port));
}
