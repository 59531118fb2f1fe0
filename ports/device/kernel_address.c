/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/kernel_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <string.h>

#include "lib/starling/endpoint.h"

struct wanted {
    const uint8_t *v4, *v6; /* NULL: none of that family */
    bool is_any;            /* any address by which other machines can reach this one */
};

static bool is_wanted(const struct sockaddr *address, const struct wanted *w,
                      char text[INET6_ADDRSTRLEN])
{
    const void *ip = &((const struct sockaddr_in6 *)address)->sin6_addr;
    const uint8_t *wanted = address->sa_family == AF_INET6 ? w->v6 : NULL;
    size_t bytes = 16;
    if (address->sa_family == AF_INET) {
        ip = &((const struct sockaddr_in *)address)->sin_addr;
        wanted = w->v4;
        bytes = 4;
    }
    if (w->is_any && (bytes == 4 || (address->sa_family == AF_INET6 && !sl_ip_is_link_local(ip))))
        wanted = ip;
    return wanted != NULL && memcmp(ip, wanted, bytes) == 0 &&
           inet_ntop(address->sa_family, ip, text, INET6_ADDRSTRLEN) != NULL;
}

static bool find(const char *interface, const struct wanted *w, char text[INET6_ADDRSTRLEN])
{
    struct ifaddrs *all;
    bool found = false;
    if (getifaddrs(&all) != 0)
        return false;
    for (const struct ifaddrs *a = all; a != NULL && !found; a = a->ifa_next)
        found = a->ifa_addr != NULL && strcmp(a->ifa_name, interface) == 0 &&
                is_wanted(a->ifa_addr, w, text);
    freeifaddrs(all);
    return found;
}

bool sl_kernel_has_address(const char *interface, const uint8_t *mine4, const uint8_t *mine6,
                           char text[INET6_ADDRSTRLEN])
{
    const struct wanted mine = {.v4 = mine4, .v6 = mine6};
    return find(interface, &mine, text);
}

bool sl_kernel_loses_address(const struct sl_port_spec *port, char text[INET6_ADDRSTRLEN])
{
    const struct wanted any = {.is_any = true};
    return port->kind == SL_PORT_AF_XDP && !port->is_shared &&
           strstr(port->options, "xdp_prog=") == NULL && find(port->device, &any, text);
}
