/* SPDX-License-Identifier: BSD-3-Clause */
/* The two ways to query hosts of the link when no member answers. */
#include <string.h>

#include "dataplane/datapath/isolation_check.h"
#include "ports/net/next_hop.h"

/* ---- by ARP and neighbor discovery ---- */

static uint32_t find_neighbors(struct sl_isolation_check *c, bool are_members_known,
                               struct sl_endpoint out[SL_ALONE_HOSTS_MAX])
{
    uint8_t all[SL_ALONE_HOSTS_MAX][16];
    uint32_t count = sl_net_gateways(c->net, all);
    if (are_members_known) /* else any host seen on the link may be a member */
        count += sl_neighbors_bystanders(c->neighbors, &all[count]);
    for (uint32_t i = 0; i < count; i++)
        out[i] = sl_endpoint_v6(all[i], 0);
    return count;
}

/* Members behind the gateway have no MAC address on this link. */
static bool has_mac(const struct sl_isolation_check *c, const struct sl_endpoint *who)
{
    uint8_t next_hop[16];
    return sl_net_next_hop(c->net, who, next_hop) &&
           memcmp(next_hop, who->ip, sizeof(next_hop)) == 0;
}

static void ask_neighbor(struct sl_isolation_check *c, const struct sl_endpoint *who,
                         uint64_t now_ns)
{
    sl_neighbor_resolve(c->neighbors, who->ip, now_ns);
    sl_neighbor_doubt(c->neighbors, who->ip, now_ns);
}

static bool has_neighbor_answered(struct sl_isolation_check *c, const struct sl_endpoint *who)
{
    return sl_neighbor_confirmed_ns(c->neighbors, who->ip) >= c->asked_ns;
}

const struct sl_alone_way sl_alone_by_neighbors = {find_neighbors, has_mac, ask_neighbor,
                                                   has_neighbor_answered};

/* ---- by ICMP ---- */

/* Only a gateway on the members' network shows that this node still reaches that network. */
static uint32_t find_gateways(struct sl_isolation_check *c, bool are_members_known,
                              struct sl_endpoint out[SL_ALONE_HOSTS_MAX])
{
    (void)are_members_known;
    return c->member_count == 0 ? 0
                                : sl_ping_gateways(c->ping, sl_ping_link_of(&c->members[0]), out);
}

/* All members that are asked are on the link of the first one. */
static bool is_near(const struct sl_isolation_check *c, const struct sl_endpoint *who)
{
    const uint32_t link = sl_ping_link_of(who);
    return link != 0 && (c->member_count == 0 || link == sl_ping_link_of(&c->members[0]));
}

static void ping(struct sl_isolation_check *c, const struct sl_endpoint *who, uint64_t now_ns)
{
    sl_ping_ask(c->ping, who, now_ns);
}

/* A machine on which the node's process is gone counts as down. */
static bool has_pinged_answered(struct sl_isolation_check *c, const struct sl_endpoint *who)
{
    return sl_ping_has_answered(c->ping, who, c->asked_ns) &&
           !sl_udp_socket_is_refused(c->port->udp[0], who->ip);
}

const struct sl_alone_way sl_alone_by_ping = {find_gateways, is_near, ping, has_pinged_answered};
