/* SPDX-License-Identifier: BSD-3-Clause */
/* Local address selection. */
#include "ports/dns/address_select.h"

#include <string.h>

/* Pick the lowest address for a stable result, because DNS servers rotate their records. */
struct sl_seed_family_address sl_seed_pick_resolved_address(const struct sl_seed_state *state,
                                                            bool is_v6)
{
    struct sl_seed_family_address address = {.exists = false};
    uint32_t others = is_v6 ? state->v6 : state->v4;
    for (uint32_t i = 0; i < state->count; i++) {
        const struct sl_endpoint *e = &state->found[i];
        if (sl_endpoint_is_v4(e) == is_v6)
            continue;
        if (sl_seed_is_loopback(e))
            others--;
        else if (address.at.port == 0 || memcmp(e->ip, address.at.ip, sizeof(e->ip)) < 0)
            address.at = *e;
    }
    address.exists = others > 0;
    return address;
}

struct sl_seed_family_address sl_address_of_seed_in_family(const struct sl_address_query *q,
                                                           uint32_t index, bool is_v6,
                                                           bool *has_numeric_seed)
{
    char errbuf[256];
    struct sl_seed seed = {.numeric = false};
    (void)sl_seed_parse(q->seeds[index], q->udp_port, &seed, errbuf, sizeof(errbuf));
    *has_numeric_seed |= seed.numeric;
    if (seed.numeric)
        return (struct sl_seed_family_address){sl_endpoint_is_v4(&seed.endpoint) != is_v6,
                                               seed.endpoint};
    if (q->seed_addresses != NULL &&
        (q->seed_addresses[index][0].exists || q->seed_addresses[index][1].exists))
        return q->seed_addresses[index][is_v6];
    /* An unresolved name may turn out to have either family. */
    return (struct sl_seed_family_address){.exists = true};
}

static struct sl_address_choice select_by_route(const struct sl_address_query *q, bool is_v6,
                                                bool *has_numeric_seed)
{
    const struct sl_endpoint none = {.port = 0};
    /* A socket that is bound to an interface gets a source address even without a route. */
    const char *reason = q->interface[0] != '\0' ? "the kernel prefers it on the port's interface"
                                                 : "it is the source address of the default route";
    struct sl_address_choice c = {sl_own_address_find(q->interface, is_v6, &none), reason, ""};
    bool has_route = false, needs_family = q->seed_count == 0;
    for (uint32_t i = 0; i < q->seed_count && !has_route; i++) {
        const uint32_t index = (q->attempt + i) % q->seed_count;
        const struct sl_seed_family_address address =
            sl_address_of_seed_in_family(q, index, is_v6, has_numeric_seed);
        needs_family |= address.exists;
        if (!address.exists || address.at.port == 0)
            continue;
        c = (struct sl_address_choice){sl_own_address_find(q->interface, is_v6, &address.at),
                                       "it is the source address of the route to seed ",
                                       q->seeds[index]};
        has_route = c.own.set && !c.own.is_guess;
    }
    if (q->is_named && q->attempt >= q->seed_count)
        c = (struct sl_address_choice){
            sl_own_address_nth(q->interface, is_v6, q->attempt - q->seed_count),
            "a seed name refers to this host, possibly in this subnet", ""};
    else if (c.own.is_guess)
        c = (struct sl_address_choice){c.own, "no route indicates a better address", ""};
    if (!needs_family)
        c.own = (struct sl_own_address){.set = false};
    return c;
}

struct sl_address_choice sl_address_select(const struct sl_address_query *q, bool is_v6,
                                           bool *has_numeric_seed)
{
    static const uint8_t unset[16];
    struct sl_address_choice c = {{.set = true}, "it is the advertised address", ""};
    char interface[IFNAMSIZ];
    memcpy(c.own.ip, q->advertised[is_v6].ip + (is_v6 ? 0 : 12), is_v6 ? 16 : 4);
    if (memcmp(c.own.ip, unset, sizeof(unset)) != 0 &&
        sl_own_address_interface(q->interface, is_v6, c.own.ip, interface) &&
        sl_own_address_state(q->interface, is_v6, c.own.ip) != SL_OWN_MISSING)
        return c;
    return select_by_route(q, is_v6, has_numeric_seed);
}
