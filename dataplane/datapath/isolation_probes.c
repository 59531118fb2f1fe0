/* SPDX-License-Identifier: BSD-3-Clause */
/* Probe methods for the isolation check. */
#include <string.h>

#include "dataplane/datapath/isolation_check.h"
#include "ports/packet_io/net/next_hop.h"

/* ---- ARP and neighbor discovery ---- */

static uint32_t find_neighbors(struct sl_isolation_check *check, bool are_members_known,
                               struct sl_endpoint out[SL_ISOLATION_HOSTS_MAX])
{
    uint8_t all[SL_ISOLATION_HOSTS_MAX][16];
    uint32_t count = sl_net_list_gateways(check->net, all);
    /* Add other hosts seen on the link only if they can be told apart from the members. */
    if (are_members_known)
        count += sl_neighbors_list_seen_hosts(check->neighbors, &all[count]);
    for (uint32_t i = 0; i < count; i++)
        out[i] = sl_endpoint_v6(all[i], 0);
    return count;
}

/* Return true if the target is its own next hop. ARP and ND cannot reach one behind a gateway. */
static bool is_on_link(const struct sl_isolation_check *check, const struct sl_endpoint *target)
{
    uint8_t next_hop[16];
    return sl_net_next_hop(check->net, target, next_hop) &&
           memcmp(next_hop, target->ip, sizeof(next_hop)) == 0;
}

static void probe_neighbor(struct sl_isolation_check *check, const struct sl_endpoint *target,
                           uint64_t now_ns)
{
    sl_neighbor_resolve(check->neighbors, target->ip, now_ns);
    sl_neighbor_reverify(check->neighbors, target->ip, now_ns);
}

static bool has_neighbor_replied(struct sl_isolation_check *check, const struct sl_endpoint *target)
{
    return sl_neighbor_confirmed_ns(check->neighbors, target->ip) >= check->probed_ns;
}

const struct sl_isolation_ops sl_isolation_neighbor_ops = {find_neighbors, is_on_link,
                                                           probe_neighbor, has_neighbor_replied};

/* ---- ICMP echo ---- */

/*
 * Find the gateways on the members' interface. A reply from any other gateway would not show that
 * this node can still reach the members' network.
 */
static uint32_t find_gateways(struct sl_isolation_check *check, bool are_members_known,
                              struct sl_endpoint out[SL_ISOLATION_HOSTS_MAX])
{
    (void)are_members_known;
    return check->member_count == 0
               ? 0
               : sl_ping_find_gateways(check->ping, sl_ping_find_ifindex(&check->members[0]), out);
}

/* Probe only members that are on the same link as the first one. */
static bool is_on_same_link(const struct sl_isolation_check *check,
                            const struct sl_endpoint *target)
{
    const uint32_t link = sl_ping_find_ifindex(target);
    return link != 0 &&
           (check->member_count == 0 || link == sl_ping_find_ifindex(&check->members[0]));
}

static void send_ping(struct sl_isolation_check *check, const struct sl_endpoint *target,
                      uint64_t now_ns)
{
    sl_ping_send(check->ping, target, now_ns);
}

/* A host that replies to ping but no longer runs Starling counts as down. */
static bool has_ping_reply(struct sl_isolation_check *check, const struct sl_endpoint *target)
{
    return sl_ping_has_reply(check->ping, target, check->probed_ns) &&
           !sl_udp_socket_is_port_unreachable(check->port->udp[0], target);
}

const struct sl_isolation_ops sl_isolation_ping_ops = {find_gateways, is_on_same_link, send_ping,
                                                       has_ping_reply};
