/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/gate/address.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/starling/endpoint.h"
#include "ports/gate/netlink.h"

#define OUR_PROTOCOL 83 /* the value of IFA_PROTO; the kernel's own are below 4 */
#define OURS_MAX     256

static void begin(struct sl_netlink_request *request, uint16_t type, uint16_t flags,
                  const struct sl_link_address *a, bool *is_v4)
{
    const struct sl_endpoint at = sl_endpoint_v6(a->ip, 0);
    *is_v4 = sl_endpoint_is_v4(&at);
    const size_t bytes = *is_v4 ? 4 : 16;
    /* The lease has shown that the address is free, and detecting duplicates takes a second. */
    const struct ifaddrmsg fixed = {.ifa_family = *is_v4 ? AF_INET : AF_INET6,
                                    .ifa_prefixlen = a->prefix_bits,
                                    .ifa_flags = *is_v4 ? 0 : IFA_F_NODAD,
                                    .ifa_index = a->link};
    sl_netlink_begin(request, type, flags, &fixed, sizeof(fixed));
    sl_netlink_put(request, IFA_LOCAL, a->ip + 16 - bytes, bytes);
}

int sl_address_add(int netlink, const struct sl_link_address *a)
{
    struct sl_netlink_request request;
    const uint8_t protocol = OUR_PROTOCOL;
    bool is_v4;
    begin(&request, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, a, &is_v4);
    /* The machine's own connections must not start from an address that moves. IPv6 avoids an
     * address that is not preferred, and IPv4 takes the first one of a network. */
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = is_v4 ? SL_ADDRESS_LIFETIME_S : 0,
                                           .ifa_valid = SL_ADDRESS_LIFETIME_S};
    sl_netlink_put(&request, IFA_CACHEINFO, &lifetime, sizeof(lifetime));
    sl_netlink_put(&request, IFA_PROTO, &protocol, sizeof(protocol));
    return sl_netlink_ask(netlink, &request, NULL, NULL);
}

int sl_address_remove(int netlink, const struct sl_link_address *a)
{
    struct sl_netlink_request request;
    bool is_v4;
    begin(&request, RTM_DELADDR, 0, a, &is_v4);
    int error = sl_netlink_ask(netlink, &request, NULL, NULL);
    return error == -EADDRNOTAVAIL || error == -ENODEV || error == -ENXIO ? 0 : error;
}

struct search {
    const uint8_t *ip; /* NULL: the search is for our addresses */
    uint32_t count;
    struct sl_link_address found[OURS_MAX];
};

static void note(void *context, const struct nlmsghdr *message)
{
    struct search *s = context;
    const struct ifaddrmsg *fixed = (const struct ifaddrmsg *)(const void *)(message + 1);
    const struct sl_netlink_attributes all = sl_netlink_attributes_of(message, sizeof(*fixed));
    struct ifa_cacheinfo lifetime = {.ifa_valid = UINT32_MAX};
    uint8_t protocol = 0;
    if (all.at == NULL || s->count == OURS_MAX ||
        (fixed->ifa_family != AF_INET && fixed->ifa_family != AF_INET6))
        return;
    struct sl_link_address one = {.prefix_bits = fixed->ifa_prefixlen, .link = fixed->ifa_index};
    const size_t bytes = fixed->ifa_family == AF_INET ? 4 : 16;
    memcpy(one.ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
    sl_netlink_get(all, IFA_ADDRESS, one.ip + 16 - bytes, bytes);
    sl_netlink_get(all, IFA_LOCAL, one.ip + 16 - bytes, bytes); /* differs on a link to a peer */
    sl_netlink_get(all, IFA_CACHEINFO, &lifetime, sizeof(lifetime));
    sl_netlink_get(all, IFA_PROTO, &protocol, sizeof(protocol));
    const bool is_brief = lifetime.ifa_valid <= SL_ADDRESS_LIFETIME_S;
    if (s->ip != NULL ? !is_brief && memcmp(one.ip, s->ip, sizeof(one.ip)) == 0
                      : is_brief && protocol == OUR_PROTOCOL)
        s->found[s->count++] = one;
}

static int search(int netlink, struct search *s)
{
    struct sl_netlink_request request;
    const struct ifaddrmsg any = {.ifa_family = AF_UNSPEC};
    sl_netlink_begin(&request, RTM_GETADDR, NLM_F_DUMP, &any, sizeof(any));
    return sl_netlink_ask(netlink, &request, note, s);
}

uint32_t sl_address_find_foreign(int netlink, const uint8_t ip[16])
{
    struct search s = {.ip = ip};
    search(netlink, &s);
    return s.found[0].link;
}

int sl_address_remove_all(int netlink)
{
    struct search s = {.ip = NULL};
    int error = search(netlink, &s);
    for (uint32_t i = 0; i < s.count && error == 0; i++)
        error = sl_address_remove(netlink, &s.found[i]);
    return error;
}
