/* SPDX-License-Identifier: BSD-3-Clause */
/* Local address selection. */
#include "ports/os/dns/address_select.h"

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

struct sl_seed_family_address sl_seed_get_address_for_family(const struct sl_address_query *query,
                                                             uint32_t index, bool is_v6,
                                                             bool *has_numeric_seed)
{
    char errbuf[256];
    struct sl_seed seed = {.numeric = false};
    (void)sl_seed_parse(query->seeds[index], query->udp_port, &seed, errbuf, sizeof(errbuf));
    *has_numeric_seed |= seed.numeric;
    if (seed.numeric)
        return (struct sl_seed_family_address){sl_endpoint_is_v4(&seed.endpoint) != is_v6,
                                               seed.endpoint};
    if (query->seed_addresses != NULL &&
        (query->seed_addresses[index][0].exists || query->seed_addresses[index][1].exists))
        return query->seed_addresses[index][is_v6];
    /* The seed's name is not resolved yet, so assume that it has an address of this family. */
    return (struct sl_seed_family_address){.exists = true};
}

static struct sl_address_choice select_by_route(const struct sl_address_query *query, bool is_v6,
                                                bool *has_numeric_seed)
{
    const struct sl_endpoint none = {.port = 0};
    /*
     * Start with the kernel's default source address. With an interface configured, the kernel
     * selects one even if there is no route.
     */
    const char *reason = query->interface[0] != '\0'
                             ? "the kernel prefers it on the port's interface"
                             : "it is the source address of the default route";
    struct sl_address_choice choice = {sl_own_address_find(query->interface, is_v6, &none), reason,
                                       ""};
    bool has_route = false, needs_family = query->seed_count == 0;
    for (uint32_t i = 0; i < query->seed_count && !has_route; i++) {
        const uint32_t index = (query->attempt + i) % query->seed_count;
        const struct sl_seed_family_address address =
            sl_seed_get_address_for_family(query, index, is_v6, has_numeric_seed);
        needs_family |= address.exists;
        if (!address.exists || address.at.port == 0)
            continue;
        choice = (struct sl_address_choice){
            sl_own_address_find(query->interface, is_v6, &address.at),
            "it is the source address of the route to seed ", query->seeds[index]};
        has_route = choice.own.set && !choice.own.is_guess;
    }
    if (query->is_named && query->attempt >= query->seed_count)
        choice = (struct sl_address_choice){
            sl_own_address_select_by_index(query->interface, is_v6,
                                           query->attempt - query->seed_count),
            "a seed name refers to this host, possibly in this subnet", ""};
    else if (choice.own.is_guess)
        choice = (struct sl_address_choice){choice.own, "no route indicates a better address", ""};
    if (!needs_family)
        choice.own = (struct sl_own_address){.set = false};
    return choice;
}

struct sl_address_choice sl_address_select(const struct sl_address_query *query, bool is_v6,
                                           bool *has_numeric_seed)
{
    static const uint8_t unset[16];
    struct sl_address_choice choice = {{.set = true}, "it is the advertised address", ""};
    char interface[IFNAMSIZ];
    memcpy(choice.own.ip, query->advertised[is_v6].ip + (is_v6 ? 0 : 12), is_v6 ? 16 : 4);
    if (memcmp(choice.own.ip, unset, sizeof(unset)) != 0 &&
        sl_own_address_find_interface(query->interface, is_v6, choice.own.ip, interface) &&
        sl_own_address_state(query->interface, is_v6, choice.own.ip) != SL_OWN_MISSING)
        return choice;
    return select_by_route(query, is_v6, has_numeric_seed);
}
