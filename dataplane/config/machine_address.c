/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/machine_address.h"

#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "ports/os/own_address.h"

#define OWN_ADDRESSES_MAX 8 /* addresses of the machine that a seed tries */
#define SILENT_PROBES     3 /* probes without an answer show that IPv4 does not work */

void sl_machine_address_note_seeds(struct sl_address_search *s, const struct sl_options *o,
                                   const struct sl_seed_state *states, uint32_t count)
{
    for (uint32_t i = 0; i < count && i < o->seed_count; i++) {
        if (states[i].count == 0 || strcmp(states[i].text, o->seeds[i]) != 0)
            continue;
        s->places[i][0] = sl_seed_place_of_name(&states[i], false);
        s->places[i][1] = sl_seed_place_of_name(&states[i], true);
        s->is_named |= sl_seed_is_loopback(&states[i].found[0]);
    }
}

static struct sl_address_query build_query(const struct sl_options *o,
                                           const struct sl_address_search *s)
{
    return (struct sl_address_query){
        .interface = o->port.device,
        .advertised = {o->advertise_v4, o->advertise_v6},
        .seeds = o->seeds,
        .seed_count = o->seed_count,
        .udp_port = (uint16_t)o->udp_port,
        .places = s != NULL ? s->places : NULL,
        .attempt = s != NULL ? s->turn : 0,
        .is_named = s != NULL && s->is_named,
    };
}

/* The kernel lends an interface without an address that of another one. With two planes, that is
 * the other plane's. */
static bool is_borrowed(const struct sl_options *o, bool is_v6, const struct sl_own_address *found)
{
    char name[IFNAMSIZ];
    return sl_options_has_planes(o) && found->set &&
           !sl_own_address_interface(o->port.device, is_v6, found->ip, name);
}

static struct sl_address_choice find(const struct sl_options *o, const struct sl_address_search *s,
                                     bool is_v6, bool *has_seed)
{
    const struct sl_address_query query = build_query(o, s);
    struct sl_address_choice c = sl_address_select(&query, is_v6, has_seed);
    if (is_borrowed(o, is_v6, &c.own))
        c.own = (struct sl_own_address){.set = false};
    return c;
}

static enum sl_own_state state_of(const struct sl_options *o, bool is_v6)
{
    const struct sl_options_family *f = is_v6 ? &o->v6 : &o->v4;
    return sl_own_address_state(o->port.device, is_v6, f->address);
}

/* A guessed address is accepted only while no route has shown a better one. Later a guess would
 * mislead: a machine that lost its address still has the address of a container bridge. */
static void judge_guess(const struct sl_options *o, bool is_v6, struct sl_own_address *found,
                        const struct sl_own_address *other, bool has_seed)
{
    const struct sl_options_family *now = is_v6 ? &o->v6 : &o->v4;
    if (!found->is_guess)
        return;
    /* Only the route is gone. */
    if (o->had_route && now->set && state_of(o, is_v6) != SL_OWN_MISSING)
        memcpy(found->ip, now->address, sizeof(found->ip));
    else if (other->set && !other->is_guess)
        *found = sl_own_address_beside(other, is_v6);
    else if (o->had_route || has_seed)
        found->set = false;
}

static bool is_same(const struct sl_options_family *f, const struct sl_own_address *found)
{
    return f->set == found->set &&
           (!f->set || memcmp(f->address, found->ip, sizeof(found->ip)) == 0);
}

static void take(struct sl_options_family *f, const struct sl_own_address *found)
{
    f->set = found->set;
    memcpy(f->address, found->ip, sizeof(f->address));
}

/* Behind a router that translates addresses, others reach the node elsewhere. */
static void claim(const struct sl_endpoint *own, const struct sl_endpoint *advertised,
                  struct sl_endpoint *claimed, struct sl_endpoint *bound)
{
    static const uint8_t nobody[16];
    bool is_translated =
        sl_endpoint_is_set(own) && memcmp(advertised->ip, nobody, sizeof(nobody)) != 0;
    *claimed = is_translated ? *advertised : *own;
    *bound = is_translated ? *own : (struct sl_endpoint){.port = 0};
    if (is_translated && claimed->port == 0)
        claimed->port = own->port;
}

/* Each address that is configured must be there, or its socket would not open. */
static bool lacks_configured(const struct sl_options *o)
{
    return (o->v4.set && state_of(o, false) == SL_OWN_MISSING) ||
           (o->v6.set && state_of(o, true) == SL_OWN_MISSING);
}

/* Packets for a configured address may arrive on any interface, unless the port names one, or is
 * one of two. */
bool sl_machine_address_has_link(const struct sl_options *o)
{
    bool has_ways = !o->finds_address && o->port.device[0] == '\0' && !sl_options_has_planes(o);
    return !o->lacks_address && (has_ways || (o->v4.set && state_of(o, false) == SL_OWN_USABLE) ||
                                 (o->v6.set && state_of(o, true) == SL_OWN_USABLE));
}

/* Reads the name and MTU of the interface that has the address `ip`. */
static bool read_mtu(bool is_v6, const uint8_t *ip, struct ifreq *interface)
{
    memset(interface, 0, sizeof(*interface));
    if (!sl_own_address_interface("", is_v6, ip, interface->ifr_name))
        return false;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_read = fd >= 0 && ioctl(fd, SIOCGIFMTU, interface) == 0;
    if (fd >= 0)
        close(fd);
    return is_read;
}

#define HEADERS_V4_BYTES 28 /* IP and UDP */
#define HEADERS_V6_BYTES 48

bool sl_machine_address_fits_frames(const struct sl_options *o, char *errbuf, size_t bytes)
{
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        const struct sl_options_family *f = is_v6 ? &o->v6 : &o->v4;
        uint32_t needed = o->config.frame_bytes + (is_v6 ? HEADERS_V6_BYTES : HEADERS_V4_BYTES);
        struct ifreq interface;
        if (!f->set || !read_mtu(is_v6, f->address, &interface) ||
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

void sl_machine_address_say_lack(const struct sl_options *o, char *out, size_t bytes)
{
    const char *interface = o->port.device;
    const char *section = o->plane == 0 ? "port" : "port.b";
    if (interface[0] != '\0' && if_nametoindex(interface) == 0)
        snprintf(out, bytes, "an interface '%s' (%s.device; see `ip link`)", interface, section);
    else if (o->finds_address)
        snprintf(out, bytes, "a routable address (see `ip address`, `ip route`)");
    else
        snprintf(out, bytes, "the address configured in %s.address (see `ip address`)", section);
}

/* A group's address comes and goes with its lease, so the node must not live on it. The kernel
 * offers it if the machine has no other address of that family or network. */
static void avoid_groups(const struct sl_options *o, bool is_v6, struct sl_own_address *found)
{
    const struct sl_options_family *now = is_v6 ? &o->v6 : &o->v4;
    for (uint32_t i = 0; i < o->ownership.group_count && found->set; i++) {
        if (!is_same(is_v6 ? &o->groups[i].v6 : &o->groups[i].v4, found))
            continue;
        found->set = now->set && state_of(o, is_v6) != SL_OWN_MISSING;
        memcpy(found->ip, now->address, sizeof(found->ip));
    }
}

static struct sl_prefix network_of(bool is_v6, const uint8_t *ip)
{
    struct sl_address_list list = sl_own_address_list(is_v6);
    struct sl_prefix network = {.bits = 128};
    memcpy(network.ip, sl_options_endpoint(ip, is_v6).ip, sizeof(network.ip));
    for (uint32_t i = 0; i < list.count; i++) {
        if (memcmp(list.all[i].address.ip, ip, is_v6 ? 16 : 4) == 0)
            network.bits = (uint8_t)(list.all[i].about.ifa_prefixlen + (is_v6 ? 0 : 96));
    }
    free(list.all);
    return network;
}

/* Whether a seed is in the network of this machine's address `ip`. */
static bool is_beside_seed(const struct sl_options *o, const struct sl_address_search *s,
                           bool is_v6, const uint8_t *ip)
{
    const struct sl_prefix network = network_of(is_v6, ip);
    const struct sl_address_query query = build_query(o, s);
    bool is_beside = false, has_seed = false;
    for (uint32_t i = 0; i < o->seed_count && !is_beside; i++) {
        const struct sl_seed_place place = sl_address_locate_seed(&query, i, is_v6, &has_seed);
        is_beside = place.exists && place.at.port != 0 && sl_prefix_has(&network, place.at.ip);
    }
    return is_beside;
}

/* Members may answer at a substitute too, such as a management card's address. The node leaves it
 * for the address that it has lost, or for one in its seeds' network that comes late. */
static bool is_better(const struct sl_options *o, const struct sl_address_search *s, bool is_v6,
                      const struct sl_own_address *found)
{
    const struct sl_options_family *now = is_v6 ? &o->v6 : &o->v4;
    if (!found->set || is_same(now, found) ||
        sl_own_address_state(o->port.device, is_v6, found->ip) != SL_OWN_USABLE)
        return false;
    return is_same(&s->lost[is_v6], found) ||
           (!is_beside_seed(o, s, is_v6, now->address) && is_beside_seed(o, s, is_v6, found->ip));
}

/* An address at which members have answered stays while the machine has it, and no better one. */
static void hold(const struct sl_options *o, const struct sl_address_search *s, bool is_v6,
                 struct sl_address_choice *c)
{
    const struct sl_options_family *now = is_v6 ? &o->v6 : &o->v4;
    if (!s->is_held[is_v6] || !now->set || state_of(o, is_v6) == SL_OWN_MISSING ||
        (is_v6 && c->own.set && sl_own_address_is_deprecated(now->address)) ||
        is_better(o, s, is_v6, &c->own))
        return;
    *c = (struct sl_address_choice){{.set = true}, "members have replied to that address", ""};
    memcpy(c->own.ip, now->address, sizeof(c->own.ip));
}

/* Finds the addresses of both families. Returns whether there is one. */
static bool find_both(struct sl_options *o, const struct sl_address_search *s,
                      struct sl_address_choice *v4, struct sl_address_choice *v6)
{
    bool has_seed = false;
    *v4 = find(o, s, false, &has_seed);
    *v6 = find(o, s, true, &has_seed);
    const struct sl_own_address found4 = v4->own;
    o->had_route |= (found4.set && !found4.is_guess) || (v6->own.set && !v6->own.is_guess);
    judge_guess(o, false, &v4->own, &v6->own, has_seed);
    judge_guess(o, true, &v6->own, &found4, has_seed);
    avoid_groups(o, false, &v4->own);
    avoid_groups(o, true, &v6->own);
    return v4->own.set || v6->own.set;
}

/* With two planes, all seeds may be in the other one. They then say nothing about this one. */
static void find_without_seeds(const struct sl_options *o, struct sl_own_address *v4,
                               struct sl_own_address *v6)
{
    const struct sl_endpoint nobody = {.port = 0};
    for (int is_v6 = 0; is_v6 < 2 && !v4->set; is_v6++) {
        struct sl_own_address *found = is_v6 ? v6 : v4;
        *found = sl_own_address_find(o->port.device, is_v6, &nobody);
        found->set &= !is_borrowed(o, is_v6, found);
        avoid_groups(o, is_v6, found);
    }
}

static void choose(struct sl_options *o, const struct sl_address_search *s,
                   struct sl_address_choice *v4, struct sl_address_choice *v6)
{
    /* A name server's answer must not take a working node's last address away. */
    if (!find_both(o, s, v4, v6))
        find_both(o, NULL, v4, v6);
    if (!v4->own.set && !v6->own.set && sl_options_has_planes(o))
        find_without_seeds(o, &v4->own, &v6->own);
    if (s == NULL)
        return;
    hold(o, s, false, v4);
    hold(o, s, true, v6);
    if (s->shuns_v4 && v6->own.set) {
        v4->own.set = false;
        *v6 = (struct sl_address_choice){v6->own, "members do not reply over IPv4", ""};
    }
}

bool sl_machine_address_take(struct sl_options *o, struct sl_address_search *s)
{
    if (!o->finds_address) {
        o->lacks_address = lacks_configured(o);
        return false;
    }
    struct sl_address_choice v4, v6;
    struct sl_endpoint own4 = {.port = 0}, own6 = own4;
    choose(o, s, &v4, &v6);
    const struct sl_address_choice *first = v4.own.set ? &v4 : &v6;
    snprintf(o->address_reason, sizeof(o->address_reason), "%s%.100s", first->reason, first->seed);
    o->lacks_address = !first->own.set;
    if (o->lacks_address || (is_same(&o->v4, &v4.own) && is_same(&o->v6, &v6.own)))
        return false;
    for (int is_v6 = 0; is_v6 < 2 && s != NULL; is_v6++) {
        const struct sl_options_family *now = is_v6 ? &o->v6 : &o->v4;
        if (s->is_held[is_v6] && now->set && state_of(o, is_v6) == SL_OWN_MISSING)
            s->lost[is_v6] = *now;
        s->is_held[is_v6] &= is_same(now, is_v6 ? &v6.own : &v4.own);
    }
    take(&o->v4, &v4.own);
    take(&o->v6, &v6.own);
    if (v4.own.set)
        own4 = sl_endpoint_v4(v4.own.ip, (uint16_t)o->udp_port);
    if (v6.own.set)
        own6 = sl_endpoint_v6(v6.own.ip, (uint16_t)o->udp_port);
    claim(&own4, &o->advertise_v4, &o->config.v4, &o->config.bound_v4);
    claim(&own6, &o->advertise_v6, &o->config.v6, &o->config.bound_v6);
    return true;
}

/* A node with both families asks its seeds in both, but probes members over IPv4 if they have it.
 * So it gives up IPv4 only after such probes have failed. With two planes, an answer says nothing
 * about the other port. */
bool sl_machine_address_try_next(struct sl_options *o, struct sl_address_search *s)
{
    if (!o->finds_address || sl_options_has_planes(o))
        return false;
    if (o->v4.set && o->v6.set && s->seen.answered_v4 == 0 &&
        s->seen.started_v4 - s->at_move.started_v4 >= SILENT_PROBES) {
        s->shuns_v4 = true;
        return sl_machine_address_take(o, s);
    }
    const uint32_t turns = o->seed_count + (s->is_named ? OWN_ADDRESSES_MAX : 0);
    for (uint32_t i = 0; i < turns && s->seen.answered == 0; i++) {
        s->shuns_v4 = false;
        s->turn = (s->turn + 1) % turns;
        if (sl_machine_address_take(o, s))
            return true;
    }
    return false;
}
