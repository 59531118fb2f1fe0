/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/options/machine_address.h"

#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "ports/device/own_address.h"

/* Finds the machine's address of one family, by the route to the first seed that has a route. If
 * all seeds are addresses of the other family, the node takes no address of this family: others
 * might try it first and have no route to it. Sets `*has_seed` if a seed is an address. */
static struct sl_own_address find(const struct sl_options *o, bool is_v6, bool *has_seed)
{
    char why[256];
    const struct sl_endpoint nobody = {.port = 0};
    const struct sl_own_address none = {.set = false};
    struct sl_own_address found = sl_own_address_find(o->port.device, is_v6, &nobody);
    bool is_told = false, is_of_use = o->seed_count == 0;
    for (uint32_t i = 0; i < o->seed_count && !is_told; i++) {
        struct sl_seed seed = {.numeric = false};
        (void)sl_seed_parse(o->seeds[i], (uint16_t)o->udp_port, &seed, why, sizeof(why));
        *has_seed |= seed.numeric;
        if (seed.numeric && sl_endpoint_is_v4(&seed.endpoint) == is_v6)
            continue;
        is_of_use = true;
        if (!seed.numeric)
            continue;
        found = sl_own_address_find(o->port.device, is_v6, &seed.endpoint);
        is_told = found.set && !found.is_guess;
    }
    return is_of_use ? found : none;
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

/* Packets for a configured address may arrive on any interface, unless the port names one. */
bool sl_machine_address_has_link(const struct sl_options *o)
{
    bool has_ways = !o->finds_address && o->port.device[0] == '\0';
    return !o->lacks_address && (has_ways || (o->v4.set && state_of(o, false) == SL_OWN_USABLE) ||
                                 (o->v6.set && state_of(o, true) == SL_OWN_USABLE));
}

void sl_machine_address_say_lack(const struct sl_options *o, char *out, size_t bytes)
{
    const char *interface = o->port.device;
    if (interface[0] != '\0' && if_nametoindex(interface) == 0)
        snprintf(out, bytes, "an interface '%s' (port.spec; see `ip link`)", interface);
    else
        snprintf(out, bytes, "%s",
                 o->finds_address
                     ? "an address by which others could reach it (see `ip address`, `ip route`)"
                     : "the address of port.address (see `ip address`)");
}

bool sl_machine_address_take(struct sl_options *o)
{
    if (!o->finds_address) {
        o->lacks_address = lacks_configured(o);
        return false;
    }
    bool has_seed = false;
    struct sl_own_address v4 = find(o, false, &has_seed), v6 = find(o, true, &has_seed);
    struct sl_endpoint own4 = {.port = 0}, own6 = own4;
    const struct sl_own_address found4 = v4;
    o->had_route |= (v4.set && !v4.is_guess) || (v6.set && !v6.is_guess);
    judge_guess(o, false, &v4, &v6, has_seed);
    judge_guess(o, true, &v6, &found4, has_seed);
    o->lacks_address = !v4.set && !v6.set;
    if (o->lacks_address || (is_same(&o->v4, &v4) && is_same(&o->v6, &v6)))
        return false;
    take(&o->v4, &v4);
    take(&o->v6, &v6);
    if (v4.set)
        own4 = sl_endpoint_v4(v4.ip, (uint16_t)o->udp_port);
    if (v6.set)
        own6 = sl_endpoint_v6(v6.ip, (uint16_t)o->udp_port);
    claim(&own4, &o->advertise_v4, &o->config.v4, &o->config.bound_v4);
    claim(&own6, &o->advertise_v6, &o->config.v6, &o->config.bound_v6);
    return true;
}
