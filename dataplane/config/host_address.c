/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/host_address.h"

#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "lib/base/plane_table.h"
#include "ports/os/own_address.h"

#define OWN_ADDRESSES_MAX     8 /* maximum number of local addresses that a seed node tries */
#define UNANSWERED_PROBES_MAX 3 /* unanswered probes after which IPv4 is considered broken */

void sl_host_address_record_seeds(struct sl_address_search *search, const struct sl_options *o,
                                  const struct sl_seed_state *states, uint32_t count)
{
    for (uint32_t i = 0; i < count && i < o->seed_count; i++) {
        if (states[i].count == 0 || strcmp(states[i].text, o->seeds[i]) != 0)
            continue;
        search->seed_addresses[i][0] = sl_seed_pick_resolved_address(&states[i], false);
        search->seed_addresses[i][1] = sl_seed_pick_resolved_address(&states[i], true);
        search->is_seed |= sl_seed_is_loopback(&states[i].found[0]);
    }
}

static struct sl_address_query build_address_query(const struct sl_options *o,
                                                   const struct sl_address_search *search)
{
    return (struct sl_address_query){
        .interface = o->port.device,
        .advertised = {o->advertise_v4, o->advertise_v6},
        .seeds = o->seeds,
        .seed_count = o->seed_count,
        .udp_port = (uint16_t)o->udp_port,
        .seed_addresses = search != NULL ? search->seed_addresses : NULL,
        .attempt = search != NULL ? search->attempt : 0,
        .is_named = search != NULL && search->is_seed,
    };
}

/*
 * Return true if a node with two networks (planes) found a source address that is not on this
 * port's interface. If an interface has no address, the kernel picks another interface's, which may
 * belong to the other plane.
 */
static bool is_from_other_interface(const struct sl_options *o, bool is_v6,
                                    const struct sl_own_address *found)
{
    char name[IFNAMSIZ];
    return sl_options_has_plane_b(o) && found->set &&
           !sl_own_address_find_interface(o->port.device, is_v6, found->ip, name);
}

static struct sl_address_choice select_address(const struct sl_options *o,
                                               const struct sl_address_search *search, bool is_v6,
                                               bool *has_seed)
{
    const struct sl_address_query query = build_address_query(o, search);
    struct sl_address_choice c = sl_address_select(&query, is_v6, has_seed);
    if (is_from_other_interface(o, is_v6, &c.own))
        c.own = (struct sl_own_address){.set = false};
    return c;
}

static enum sl_own_state get_address_state(const struct sl_options *o, bool is_v6)
{
    const struct sl_options_family *family = is_v6 ? &o->v6 : &o->v4;
    struct sl_own_address own = {.set = true};
    memcpy(own.ip, family->address, sizeof(own.ip));
    if ((o->auto_address || family->is_auto) && is_from_other_interface(o, is_v6, &own))
        return SL_OWN_MISSING;
    return sl_own_address_state(o->port.device, is_v6, family->address);
}

/*
 * Replace or discard an address that was guessed rather than found by a route lookup. Once a route
 * has been seen, a guess could move the node to an unrelated address, such as a container bridge's.
 */
static void filter_guessed_address(const struct sl_options *o, bool is_v6,
                                   struct sl_own_address *found, const struct sl_own_address *other,
                                   bool has_seed)
{
    const struct sl_options_family *current = is_v6 ? &o->v6 : &o->v4;
    if (!found->is_guess)
        return;
    /* Keep the current address if only its route has disappeared. */
    if (o->had_route && current->set && get_address_state(o, is_v6) != SL_OWN_MISSING)
        memcpy(found->ip, current->address, sizeof(found->ip));
    else if (other->set && !other->is_guess)
        *found = sl_own_address_on_same_interface(other, is_v6);
    else if (o->had_route || has_seed)
        found->set = false;
}

static bool is_same_address(const struct sl_options_family *family,
                            const struct sl_own_address *found)
{
    return family->set == found->set &&
           (!family->set || memcmp(family->address, found->ip, sizeof(found->ip)) == 0);
}

static void set_address(struct sl_options_family *family, const struct sl_own_address *found)
{
    family->set = found->set;
    memcpy(family->address, found->ip, sizeof(family->address));
}

/* Set the advertised and bound endpoints, which differ if the node is behind NAT. */
static void set_endpoints(const struct sl_endpoint *own, const struct sl_endpoint *advertised,
                          struct sl_endpoint *claimed, struct sl_endpoint *bound)
{
    static const uint8_t unspecified[16];
    bool is_translated =
        sl_endpoint_is_set(own) && memcmp(advertised->ip, unspecified, sizeof(unspecified)) != 0;
    *claimed = is_translated ? *advertised : *own;
    *bound = is_translated ? *own : (struct sl_endpoint){.port = 0};
    if (is_translated && claimed->port == 0)
        claimed->port = own->port;
}

static bool is_configured(const struct sl_options *o, const struct sl_options_family *family)
{
    return family->set && !family->is_auto && !o->auto_address;
}

/* Return true if the host lacks a configured address, so that binding to it would fail. */
static bool is_configured_address_missing(const struct sl_options *o)
{
    return (is_configured(o, &o->v4) && get_address_state(o, false) == SL_OWN_MISSING) ||
           (is_configured(o, &o->v6) && get_address_state(o, true) == SL_OWN_MISSING);
}

bool sl_host_address_exists(const struct sl_options *o)
{
    return !o->lacks_address || (o->v4.set && get_address_state(o, false) != SL_OWN_MISSING) ||
           (o->v6.set && get_address_state(o, true) != SL_OWN_MISSING);
}

/*
 * Skip the link check for an explicitly configured address, because its packets can arrive on any
 * interface. That does not hold if the port is bound to one interface or the node has two planes.
 */
bool sl_host_address_has_link(const struct sl_options *o)
{
    bool any_interface =
        !o->auto_address && o->port.device[0] == '\0' && !sl_options_has_plane_b(o);
    return !o->lacks_address &&
           (any_interface || (o->v4.set && get_address_state(o, false) == SL_OWN_USABLE) ||
            (o->v6.set && get_address_state(o, true) == SL_OWN_USABLE));
}

/* Reads the name and MTU of the interface that has the address `ip`. */
static bool read_mtu(bool is_v6, const uint8_t *ip, struct ifreq *interface)
{
    memset(interface, 0, sizeof(*interface));
    if (!sl_own_address_find_interface("", is_v6, ip, interface->ifr_name))
        return false;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_read = fd >= 0 && ioctl(fd, SIOCGIFMTU, interface) == 0;
    if (fd >= 0)
        close(fd);
    return is_read;
}

#define HEADERS_V4_BYTES 28 /* size of the IPv4 and UDP headers */
#define HEADERS_V6_BYTES 48

bool sl_host_address_check_mtu(const struct sl_options *o, char *errbuf, size_t bytes)
{
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        const struct sl_options_family *family = is_v6 ? &o->v6 : &o->v4;
        uint32_t needed = o->config.frame_bytes + (is_v6 ? HEADERS_V6_BYTES : HEADERS_V4_BYTES);
        struct ifreq interface;
        if (!family->set || !read_mtu(is_v6, family->address, &interface) ||
            (uint32_t)interface.ifr_mtu >= needed)
            continue;
        snprintf(errbuf, bytes,
                 "interface %s has MTU %d, but max_udp_payload = %u requires %u, so large packets "
                 "are dropped; lower protocol.max_udp_payload on all nodes",
                 interface.ifr_name, interface.ifr_mtu, o->config.frame_bytes, needed);
        return false;
    }
    return true;
}

void sl_host_address_describe_missing(const struct sl_options *o, char *out, size_t bytes)
{
    const char *interface = o->port.device;
    const char *section = o->plane == 0 ? "port" : "port.b";
    if (interface[0] != '\0' && if_nametoindex(interface) == 0)
        snprintf(out, bytes, "an interface '%s' (%s.device; see `ip link`)", interface, section);
    else if (o->auto_address)
        snprintf(out, bytes, "a routable address (see `ip address`, `ip route`)");
    else
        snprintf(out, bytes, "the address configured in %s.address (see `ip address`)", section);
}

/*
 * Never use a VIP as the node's address, because it moves with the lease. The kernel selects a VIP
 * as the source if the host has no other address in that family or subnet.
 */
static void exclude_vips(const struct sl_options *o, bool is_v6, struct sl_own_address *found)
{
    const struct sl_options_family *current = is_v6 ? &o->v6 : &o->v4;
    for (uint32_t i = 0; i < o->failover.group_count && found->set; i++) {
        if (sl_group_find_vip(&o->groups[i], is_v6, found->ip) == NULL)
            continue;
        found->set = current->set && get_address_state(o, is_v6) != SL_OWN_MISSING;
        memcpy(found->ip, current->address, sizeof(found->ip));
    }
}

/*
 * An address on a loopback interface says nothing about the host's network, so it does not count.
 */
static bool is_own_address_on_link(const struct sl_options *o, const struct sl_listed_address *one,
                                   bool is_v6, uint32_t link)
{
    for (uint32_t i = 0; i < o->failover.group_count; i++) {
        if (sl_group_find_vip(&o->groups[i], is_v6, one->address.ip) != NULL)
            return false;
    }
    return one->about.ifa_index == link && !(one->interface.ifr_flags & IFF_LOOPBACK) &&
           sl_own_address_is_routable(&one->address, is_v6);
}

bool sl_host_address_is_beside_vip(const struct sl_options *o, const struct sl_options_group *g)
{
    bool found = false;
    for (uint32_t i = 0; i < g->vips.count && sl_group_is_fenced(g) && !found; i++) {
        const struct sl_options_vip *vip = &g->vips.all[i];
        const uint32_t link = if_nametoindex(vip->interface);
        const struct sl_address_list list = sl_own_address_list(vip->is_v6);
        for (uint32_t k = 0; k < list.count && !found; k++)
            found = is_own_address_on_link(o, &list.all[k], vip->is_v6, link);
        free(list.all);
    }
    return found;
}

bool sl_host_address_is_optional(const struct sl_options *o)
{
    for (uint32_t i = 0; i < o->failover.group_count; i++) {
        bool is_candidate = false;
        for (uint32_t k = 0; k < o->leases[i].candidate_count; k++)
            is_candidate |= strcmp(o->leases[i].candidates[k].name, o->config.name) == 0;
        if (is_candidate && sl_host_address_is_beside_vip(o, &o->groups[i]))
            return true;
    }
    return false;
}

static struct sl_prefix find_subnet(bool is_v6, const uint8_t *ip)
{
    struct sl_address_list list = sl_own_address_list(is_v6);
    struct sl_prefix network = sl_prefix_make(ip, is_v6 ? 128 : 32, is_v6);
    for (uint32_t i = 0; i < list.count; i++) {
        if (sl_ip_bytes_equal(list.all[i].address.ip, ip, is_v6))
            network = sl_prefix_make(ip, list.all[i].about.ifa_prefixlen, is_v6);
    }
    free(list.all);
    return network;
}

/* Return true if a seed is in the same subnet as the local address `ip`. */
static bool is_in_seed_subnet(const struct sl_options *o, const struct sl_address_search *search,
                              bool is_v6, const uint8_t *ip)
{
    const struct sl_prefix network = find_subnet(is_v6, ip);
    const struct sl_address_query query = build_address_query(o, search);
    bool in_subnet = false, has_seed = false;
    for (uint32_t i = 0; i < o->seed_count && !in_subnet; i++) {
        const struct sl_seed_family_address seed =
            sl_seed_get_address_for_family(&query, i, is_v6, &has_seed);
        in_subnet = seed.exists && seed.at.port != 0 && sl_prefix_contains(&network, seed.at.ip);
    }
    return in_subnet;
}

/*
 * Return true if `found` should replace the current address, even though members reply to that one.
 * The current address may be only a fallback, such as that of a management NIC, so prefer a lost
 * address that has returned, or an address in a seed's subnet.
 */
static bool is_better_address(const struct sl_options *o, const struct sl_address_search *search,
                              bool is_v6, const struct sl_own_address *found)
{
    const struct sl_options_family *current = is_v6 ? &o->v6 : &o->v4;
    if (!found->set || is_same_address(current, found) ||
        sl_own_address_state(o->port.device, is_v6, found->ip) != SL_OWN_USABLE)
        return false;
    return is_same_address(&search->lost[is_v6], found) ||
           (!is_in_seed_subnet(o, search, is_v6, current->address) &&
            is_in_seed_subnet(o, search, is_v6, found->ip));
}

/* Keep an address to which members have replied, unless it is gone or a better one exists. */
static void prefer_confirmed_address(const struct sl_options *o,
                                     const struct sl_address_search *search, bool is_v6,
                                     struct sl_address_choice *c)
{
    const struct sl_options_family *current = is_v6 ? &o->v6 : &o->v4;
    if (!search->is_confirmed[is_v6] || !current->set ||
        get_address_state(o, is_v6) == SL_OWN_MISSING ||
        (is_v6 && c->own.set && sl_own_address_is_deprecated(current->address)) ||
        is_better_address(o, search, is_v6, &c->own))
        return;
    *c = (struct sl_address_choice){{.set = true}, "members have replied to that address", ""};
    memcpy(c->own.ip, current->address, sizeof(c->own.ip));
}

/* Select an address in each family. Return true if at least one was found. */
static bool select_both_families(struct sl_options *o, const struct sl_address_search *search,
                                 struct sl_address_choice *v4, struct sl_address_choice *v6)
{
    bool has_seed = false;
    *v4 = select_address(o, search, false, &has_seed);
    *v6 = select_address(o, search, true, &has_seed);
    const struct sl_own_address found4 = v4->own;
    o->had_route |= (found4.set && !found4.is_guess) || (v6->own.set && !v6->own.is_guess);
    filter_guessed_address(o, false, &v4->own, &v6->own, has_seed);
    filter_guessed_address(o, true, &v6->own, &found4, has_seed);
    exclude_vips(o, false, &v4->own);
    exclude_vips(o, true, &v6->own);
    return v4->own.set || v6->own.set;
}

/* Select an address without regard to the seeds, which may all be on the other plane. */
static void select_address_without_seeds(const struct sl_options *o, struct sl_own_address *v4,
                                         struct sl_own_address *v6)
{
    const struct sl_endpoint unspecified = {.port = 0};
    for (int is_v6 = 0; is_v6 < 2 && !v4->set; is_v6++) {
        struct sl_own_address *found = is_v6 ? v6 : v4;
        *found = sl_own_address_find(o->port.device, is_v6, &unspecified);
        found->set &= !is_from_other_interface(o, is_v6, found);
        exclude_vips(o, is_v6, found);
    }
}

static void prefer_configured_address(const struct sl_options *o,
                                      const struct sl_options_family *family,
                                      struct sl_address_choice *c)
{
    if (!is_configured(o, family))
        return;
    *c = (struct sl_address_choice){{.set = true}, "it is configured", ""};
    memcpy(c->own.ip, family->address, sizeof(c->own.ip));
}

static void choose_addresses(struct sl_options *o, const struct sl_address_search *search,
                             struct sl_address_choice *v4, struct sl_address_choice *v6)
{
    /* Retry without DNS results, so that a DNS change cannot leave the node with no address. */
    if (!select_both_families(o, search, v4, v6))
        select_both_families(o, NULL, v4, v6);
    if (!v4->own.set && !v6->own.set && sl_options_has_plane_b(o))
        select_address_without_seeds(o, &v4->own, &v6->own);
    if (search != NULL) {
        prefer_confirmed_address(o, search, false, v4);
        prefer_confirmed_address(o, search, true, v6);
    }
    prefer_configured_address(o, &o->v4, v4);
    prefer_configured_address(o, &o->v6, v6);
    if (search != NULL && search->avoid_v4 && v6->own.set) {
        v4->own.set = false;
        *v6 = (struct sl_address_choice){v6->own, "members do not reply over IPv4", ""};
    }
}

static void record_replaced_address(const struct sl_options *o, struct sl_address_search *search,
                                    bool is_v6, const struct sl_own_address *next)
{
    const struct sl_options_family *current = is_v6 ? &o->v6 : &o->v4;
    if (!search->is_confirmed[is_v6])
        return;
    if (current->set && get_address_state(o, is_v6) == SL_OWN_MISSING)
        search->lost[is_v6] = *current;
    search->is_confirmed[is_v6] = is_same_address(current, next);
}

static bool has_ipv6_only_seed(const struct sl_options *o, const struct sl_address_search *search)
{
    const struct sl_address_query query = build_address_query(o, search);
    bool is_found = false, has_seed = false;
    for (uint32_t i = 0; i < o->seed_count && !is_found; i++)
        is_found = !sl_seed_get_address_for_family(&query, i, false, &has_seed).exists;
    return is_found;
}

/*
 * Return true if the node selects an address in at least one family. An operator who configures an
 * IPv4 address may not expect the node to listen on IPv6, so it does only if a seed requires that.
 */
static bool selects_address(const struct sl_options *o, const struct sl_address_search *search)
{
    return o->auto_address || o->v4.is_auto ||
           (o->v6.is_auto && (o->v6.set || has_ipv6_only_seed(o, search)));
}

bool sl_host_address_update(struct sl_options *o, struct sl_address_search *search)
{
    o->lacks_address = is_configured_address_missing(o);
    if (o->lacks_address || !selects_address(o, search))
        return false;
    struct sl_address_choice v4, v6;
    struct sl_endpoint own4 = {.port = 0}, own6 = own4;
    choose_addresses(o, search, &v4, &v6);
    const struct sl_address_choice *first =
        v4.own.set && !(o->v6.is_auto && v6.own.set) ? &v4 : &v6;
    snprintf(o->address_reason, sizeof(o->address_reason), "%s%.100s", first->reason, first->seed);
    o->lacks_address = !first->own.set;
    if (o->lacks_address || (is_same_address(&o->v4, &v4.own) && is_same_address(&o->v6, &v6.own)))
        return false;
    if (search != NULL) {
        record_replaced_address(o, search, false, &v4.own);
        record_replaced_address(o, search, true, &v6.own);
    }
    set_address(&o->v4, &v4.own);
    set_address(&o->v6, &v6.own);
    if (v4.own.set)
        own4 = sl_endpoint_v4(v4.own.ip, (uint16_t)o->udp_port);
    if (v6.own.set)
        own6 = sl_endpoint_v6(v6.own.ip, (uint16_t)o->udp_port);
    set_endpoints(&own4, &o->advertise_v4, &o->config.v4, &o->config.bound_v4);
    set_endpoints(&own6, &o->advertise_v6, &o->config.v6, &o->config.bound_v6);
    return true;
}

/*
 * A dual-stack node contacts its seeds over both families but prefers IPv4 for probes, so it
 * abandons IPv4 only after those probes fail. Skip the search with two planes, where a reply may
 * have used the other plane.
 */
bool sl_host_address_try_next_candidate(struct sl_options *o, struct sl_address_search *search)
{
    if (!selects_address(o, search) || sl_options_has_plane_b(o))
        return false;
    if (o->v4.set && o->v6.set && !is_configured(o, &o->v4) && search->seen.acked_v4 == 0 &&
        search->seen.started_v4 - search->counts_at_change.started_v4 >= UNANSWERED_PROBES_MAX) {
        search->avoid_v4 = true;
        return sl_host_address_update(o, search);
    }
    const uint32_t max_attempts = o->seed_count + (search->is_seed ? OWN_ADDRESSES_MAX : 0);
    for (uint32_t i = 0; i < max_attempts && search->seen.acked == 0; i++) {
        search->avoid_v4 = false;
        search->attempt = (search->attempt + 1) % max_attempts;
        if (sl_host_address_update(o, search))
            return true;
    }
    return false;
}
