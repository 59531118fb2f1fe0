/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Selects the local address of a node that uses kernel sockets: the daemon or an agent. */
#include "ports/os/dns/resolver.h"
#include "ports/os/own_address.h"

__BEGIN_DECLS

/* The address of a seed in one address family. */
struct sl_seed_family_address {
    bool exists;           /* the seed has, or may have, a remote address in this family */
    struct sl_endpoint at; /* one such address; the port is 0 if it is unknown */
};

/** The inputs of a selection. Arrays of two are indexed by family, IPv4 first. */
struct sl_address_query {
    const char *interface;            /**< Interface to select from, or empty for any. */
    struct sl_endpoint advertised[2]; /**< All zero if unset. */
    const char (*seeds)[SL_SEED_BYTES_MAX + 1];
    uint32_t seed_count;
    uint16_t udp_port;
    const struct sl_seed_family_address (
        *seed_addresses)[2]; /**< DNS results for each seed, or NULL. */
    /*
     * Index of the seed to try first, modulo seed_count. If is_named is set, values from seed_count
     * upward select a local address by index instead.
     */
    uint32_t attempt;
    bool is_named; /**< A seed resolves to loopback, so it is this host. */
};

struct sl_address_choice {
    struct sl_own_address own;
    const char *reason, *seed; /**< Concatenated, they explain the choice. */
};

/** Summarize a DNS result for sl_address_query::seed_addresses. */
struct sl_seed_family_address sl_seed_pick_resolved_address(const struct sl_seed_state *state,
                                                            bool is_v6);

/** Return a seed's address in one family. Set @p has_numeric_seed if the seed is not a name. */
struct sl_seed_family_address sl_seed_get_address_for_family(const struct sl_address_query *query,
                                                             uint32_t index, bool is_v6,
                                                             bool *has_numeric_seed);

/**
 * Select a local address of one family.
 *
 * Use the advertised address if it is local. Otherwise, use the source address of the route to the
 * first routable seed, or of the default route if no seed address is known. Without a route, the
 * result is a guess (own.is_guess). If there are seeds but none can have this family, only the
 * advertised address qualifies, because members might be unable to reach another.
 *
 * @param has_numeric_seed
 *   Set if a seed that was examined is an IP address. The caller should then reject a guess,
 *   because there is no route to that seed.
 */
struct sl_address_choice sl_address_select(const struct sl_address_query *query, bool is_v6,
                                           bool *has_numeric_seed);

__END_DECLS
