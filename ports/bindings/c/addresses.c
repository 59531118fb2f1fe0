/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns an agent's options `listen`, `advertise`, and `seeds` into addresses. */
#include <errno.h>

#include "lib/gossip/node/core.h"
#include "ports/bindings/c/agent_private.h"
#include "ports/os/dns/address_select.h"

/*
 * How long startup waits for the seeds' DNS results before selecting a local address. A later
 * result can still change the address, but the application may have read it by then.
 */
#define DNS_TIMEOUT_NS SL_SECOND_NS

struct host_port {
    char host[SL_HOST_BYTES_MAX + 1];
    uint16_t port;
};

static int parse_host_port(const char *text, bool needs_port, struct host_port *out, char *errbuf)
{
    const char *digits;
    uint64_t port = 0;
    bool is_valid = sl_host_port_split(text, out->host, &digits) && (digits != NULL || !needs_port);
    if (is_valid && digits != NULL)
        is_valid = sl_digits_parse(&digits, &port) && *digits == '\0' && port <= UINT16_MAX;
    if (!is_valid)
        return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE,
                         "invalid address '%.80s': expected HOST:PORT, [IPV6]:PORT, or :PORT",
                         text);
    out->port = (uint16_t)port;
    return 0;
}

static bool is_wildcard_host(const char *host, bool is_v6)
{
    return host[0] == '\0' || strcmp(host, is_v6 ? "::" : "0.0.0.0") == 0;
}

/* Resolve `host` to one address. For an empty or wildcard host, leave `out` unchanged. */
static int resolve_host(const char *host, struct sl_endpoint *out, char *errbuf)
{
    if (is_wildcard_host(host, false) || is_wildcard_host(host, true) ||
        sl_dns_lookup_host(host, SL_UDP_PORT, out, 1) == 1)
        return 0;
    return sl_errorf(EADDRNOTAVAIL, errbuf, SL_ERRBUF_SIZE,
                     "cannot resolve '%.80s'; use an IP address", host);
}

/*
 * Wait for the next DNS result. Return false if all lookups have ended or the deadline has passed.
 */
static bool await_dns_result(struct sl_resolver *resolver, struct sl_seed_state *states,
                             uint64_t deadline_ns)
{
    struct pollfd fd = {.fd = sl_resolver_fd(resolver), .events = POLLIN};
    struct sl_endpoint unused[SL_SEEDS_MAX];
    bool is_pending = false;
    /* Discard the endpoints: this call only clears the readiness of the resolver's descriptor. */
    (void)sl_resolver_collect_endpoints(resolver, unused);
    for (uint32_t i = sl_resolver_get_seed_states(resolver, states); i-- > 0;)
        is_pending |= states[i].looking_up;
    const uint64_t now_ns = sl_loop_now_ns();
    return is_pending && now_ns < deadline_ns &&
           poll(&fd, 1, (int)((deadline_ns - now_ns) / SL_MILLISECOND_NS)) != 0;
}

/* Resolve the seeds for address selection. If that fails, the default route is used instead. */
static void resolve_seeds(const struct sl_agent *agent, struct sl_seed_state *states)
{
    const uint64_t deadline_ns = sl_loop_now_ns() + DNS_TIMEOUT_NS;
    const char *texts[SL_SEEDS_MAX] = {NULL};
    struct sl_resolver *resolver;
    for (uint32_t i = 0; i < agent->seed_count; i++) {
        texts[i] = agent->seeds[i];
        strcpy(states[i].text, agent->seeds[i]);
    }
    if (sl_resolver_create(&resolver, agent->seed_port, NULL) != 0)
        return;
    (void)sl_resolver_set_seeds(resolver, texts, agent->seed_count, NULL, 0);
    while (await_dns_result(resolver, states, deadline_ns))
        continue;
    sl_resolver_destroy(resolver);
}

/*
 * Select a local address of one family. Use loopback if the first seed is on loopback and no
 * address is advertised, because test clusters of agents often run there.
 */
static struct sl_own_address select_address_for_family(const struct sl_address_query *query,
                                                       bool is_v6, bool *has_numeric_seed)
{
    static const struct sl_own_address loopback[] = {{.ip = {127, 0, 0, 1}, .set = true},
                                                     {.ip = {[15] = 1}, .set = true}};
    if (query->seed_count > 0 && !sl_endpoint_is_set(&query->advertised[is_v6])) {
        const struct sl_seed_family_address first =
            sl_seed_get_address_for_family(query, 0, is_v6, has_numeric_seed);
        if (first.exists && sl_seed_is_loopback(&first.at))
            return loopback[is_v6];
    }
    return sl_address_select(query, is_v6, has_numeric_seed).own;
}

/*
 * Select one local address, because an agent has only one socket. Prefer an address that has a
 * route, and then IPv4.
 */
static int select_address(const struct sl_agent *agent, const struct sl_seed_state *states,
                          uint32_t count, struct sl_endpoint *out, char *errbuf)
{
    const struct sl_endpoint *advertised = &agent->address.advertised;
    char seeds[SL_SEEDS_MAX][SL_SEED_BYTES_MAX + 1];
    struct sl_seed_family_address seed_addresses[SL_SEEDS_MAX][2] = {0};
    struct sl_address_query query = {.interface = "",
                                     .seeds = seeds,
                                     .seed_count = count,
                                     .udp_port = agent->seed_port,
                                     .seed_addresses = seed_addresses};
    struct sl_own_address found[2] = {0};
    bool has_numeric_seed = false;
    query.advertised[!sl_endpoint_is_v4(advertised)] = *advertised;
    for (uint32_t i = 0; i < count; i++) {
        strcpy(seeds[i], states[i].text);
        seed_addresses[i][0] = sl_seed_pick_resolved_address(&states[i], false);
        seed_addresses[i][1] = sl_seed_pick_resolved_address(&states[i], true);
    }
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        if (agent->address.allows_family[is_v6] && !sl_endpoint_is_set(&query.advertised[!is_v6]))
            found[is_v6] = select_address_for_family(&query, is_v6, &has_numeric_seed);
    }
    const bool use_v6 = !found[0].set || (found[0].is_guess && found[1].set && !found[1].is_guess);
    if (!found[use_v6].set || (found[use_v6].is_guess && has_numeric_seed))
        return sl_errorf(EADDRNOTAVAIL, errbuf, SL_ERRBUF_SIZE,
                         "no local address has a route to the seeds; check the routes and the "
                         "address family, or listen on a specific address");
    *out = use_v6 ? sl_endpoint_v6(found[1].ip, 0) : sl_endpoint_v4(found[0].ip, 0);
    return 0;
}

static int select_first_address(struct sl_agent *agent, const char *wildcard,
                                const struct sl_endpoint *advertised, struct sl_endpoint *out,
                                char *errbuf)
{
    struct sl_seed_state states[SL_SEEDS_MAX] = {0};
    agent->address = (struct sl_agent_address){
        .may_change = true,
        .allows_family = {is_wildcard_host(wildcard, false), is_wildcard_host(wildcard, true)},
        .advertised = *advertised,
    };
    resolve_seeds(agent, states);
    return select_address(agent, states, agent->seed_count, out, errbuf);
}

bool sl_agent_reselect_address(struct sl_agent *agent)
{
    struct sl_agent_address *address = &agent->address;
    const struct sl_endpoint previous = address->candidate, *bound = &agent->node->options.bound;
    struct sl_seed_state states[SL_SEEDS_MAX];
    char errbuf[SL_ERRBUF_SIZE];
    address->may_change &= agent->node->engine->peers.count == 0;
    if (!address->may_change)
        return false;
    const uint32_t count = sl_resolver_get_seed_states(agent->joiner.resolver, states);
    bool has_seed_address = false;
    for (uint32_t i = 0; i < count; i++)
        has_seed_address |= states[i].count > 0;
    if (!has_seed_address || select_address(agent, states, count, &address->candidate, errbuf) != 0)
        return false;
    address->candidate.port = bound->port;
    /* Wait for a second equal result, so that a join from the current address can finish first. */
    return sl_endpoint_equal(&address->candidate, &previous) &&
           !sl_endpoint_equal(&previous, bound);
}

int sl_agent_parse_addresses(struct sl_agent *agent, const struct sl_agent_options *options,
                             struct sl_endpoint *local, struct sl_endpoint *advertised,
                             char *errbuf)
{
    struct host_port listen = {"", SL_UDP_PORT}, advertise = {"", 0};
    *local = *advertised = (struct sl_endpoint){.port = 0};
    int rc = options->listen != NULL ? parse_host_port(options->listen, true, &listen, errbuf) : 0;
    if (rc == 0 && options->advertise != NULL)
        rc = parse_host_port(options->advertise, false, &advertise, errbuf);
    agent->seed_port = listen.port != 0 ? listen.port : SL_UDP_PORT;
    for (const char *const *seed = options->seeds; rc == 0 && seed != NULL && *seed != NULL; seed++)
        rc = sl_seed_append(agent->seeds, &agent->seed_count, *seed, agent->seed_port, errbuf,
                            SL_ERRBUF_SIZE);
    if (rc == 0)
        rc = resolve_host(advertise.host, advertised, errbuf);
    if (rc == 0)
        rc = resolve_host(listen.host, local, errbuf);
    if (rc == 0 && !sl_endpoint_is_set(local))
        rc = select_first_address(agent, listen.host, advertised, local, errbuf);
    if (!sl_endpoint_is_set(advertised))
        *advertised = *local;
    local->port = listen.port;
    advertised->port = advertise.port;
    return rc;
}
