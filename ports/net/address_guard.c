/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/net/address_guard.h"

#include <string.h>

#include "ports/net/arp.h"
#include "ports/net/mac.h"
#include "ports/net/nd.h"
#include "ports/net/neighbor_table.h"

static void set_state(struct sl_neighbors *n, enum sl_address_state state)
{
    __atomic_store_n(&n->guard.state, state, __ATOMIC_RELAXED);
}

static void ask_v4(struct sl_neighbors *n)
{
    struct rte_mbuf *m = n->net->v4.set ? n->host.allocate(n->host.context) : NULL;
    if (m == NULL)
        return;
    sl_arp_probe(n->net, m);
    n->host.transmit(n->host.context, m);
}

static void ask_v6(struct sl_neighbors *n)
{
    struct rte_mbuf *m = n->net->v6.set ? n->host.allocate(n->host.context) : NULL;
    if (m == NULL)
        return;
    sl_nd_probe(n->net, m, n->net->v6.address);
    n->host.transmit(n->host.context, m);
}

static void begin_to_ask(struct sl_neighbors *n, uint64_t now_ns)
{
    struct sl_address_guard *g = &n->guard;
    g->started_ns = now_ns;
    g->next_ns = now_ns;
    g->probes = 0;
    set_state(n, SL_ADDRESS_ASKING);
}

/* Tries again later: the other host may soon be gone, or a switch may have answered from its
 * cache. */
static void give_way(struct sl_neighbors *n, uint64_t now_ns)
{
    n->guard.next_ns = now_ns + SL_ADDRESS_WAIT_NS;
    set_state(n, SL_ADDRESS_TAKEN);
}

void sl_address_guard_start(struct sl_neighbors *n, uint64_t now_ns)
{
    struct sl_address_guard *g = &n->guard;
    if (g->started_ns != 0) { /* on a port that was opened again */
        sl_neighbor_announce(n);
        return;
    }
    begin_to_ask(n, now_ns);
}

static void ask_or_take(struct sl_neighbors *n, uint64_t now_ns)
{
    struct sl_address_guard *g = &n->guard;
    if (g->probes == SL_ADDRESS_PROBES) {
        __atomic_store_n(&g->rival, 0, __ATOMIC_RELAXED);
        set_state(n, SL_ADDRESS_HELD);
        sl_neighbor_announce(n);
        return;
    }
    ask_v4(n);
    ask_v6(n);
    g->probes++;
    g->next_ns = now_ns + SL_ADDRESS_PROBE_NS;
}

uint64_t sl_address_guard_tick(struct sl_neighbors *n, uint64_t now_ns)
{
    struct sl_address_guard *g = &n->guard;
    if (g->state == SL_ADDRESS_TAKEN && now_ns >= g->next_ns)
        begin_to_ask(n, now_ns);
    if (g->state == SL_ADDRESS_ASKING && now_ns >= g->next_ns)
        ask_or_take(n, now_ns);
    if (g->rival != 0 && now_ns - g->rival_ns >= SL_ADDRESS_RIVAL_NS)
        __atomic_store_n(&g->rival, 0, __ATOMIC_RELAXED);
    if (g->state == SL_ADDRESS_ASKING || g->state == SL_ADDRESS_TAKEN)
        return g->next_ns;
    return g->rival != 0 ? g->rival_ns + SL_ADDRESS_RIVAL_NS : UINT64_MAX;
}

static bool is_mine(const struct sl_net *net, const uint8_t ip[16])
{
    if (memcmp(ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX)) == 0)
        return net->v4.set && memcmp(ip + sizeof(SL_V4_PREFIX), net->v4.address, 4) == 0;
    return net->v6.set &&
           (memcmp(ip, net->v6.address, 16) == 0 || memcmp(ip, net->link_local, 16) == 0);
}

static void note_rival(struct sl_neighbors *n, const struct rte_ether_addr *mac, bool is_v4,
                       uint64_t now_ns)
{
    struct sl_address_guard *g = &n->guard;
    struct sl_contender rival = {.mac = *mac, .mine = true};
    g->rival_ns = now_ns;
    if (g->rival == sl_mac_pack(mac) ||
        (g->reported_ns != 0 && now_ns - g->reported_ns < SL_ADDRESS_REPORT_NS))
        return;
    g->reported_ns = now_ns;
    __atomic_store_n(&g->rival, sl_mac_pack(mac), __ATOMIC_RELAXED);
    memcpy(rival.ip, n->net->v6.address, sizeof(rival.ip));
    if (is_v4) {
        memcpy(rival.ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
        memcpy(rival.ip + sizeof(SL_V4_PREFIX), n->net->v4.address, 4);
    }
    n->host.rival(n->host.context, &rival);
}

/* If two nodes ask at the same moment, the one with the lower MAC address continues. Later only an
 * answer to our question counts: a stranger's false claim must not end a node. */
static bool gives_way(const struct sl_neighbors *n, const struct sl_neighbor_claim *claim,
                      uint64_t now_ns)
{
    const struct sl_address_guard *g = &n->guard;
    bool asking = g->state == SL_ADDRESS_ASKING;
    if (claim->probes_me)
        return asking && memcmp(&claim->mac, &n->net->mac, sizeof(claim->mac)) < 0;
    bool is_new = g->started_ns != 0 && now_ns - g->started_ns < SL_ADDRESS_NEW_NS;
    return asking || (claim->answers_probe && is_new);
}

/* Returns whether a claim under this node's own MAC address comes from a clone. Usually it is the
 * node's own frame coming back, but the node sends no claims before it holds the address, and no
 * probes after that. A unicast answer may come from a switch that speaks for this node, and the
 * link-local address is also the kernel's on this interface. */
static bool is_clones(const struct sl_neighbors *n, const struct sl_neighbor_claim *claim,
                      uint64_t now_ns)
{
    const struct sl_address_guard *g = &n->guard;
    if (!claim->is_v4 && memcmp(claim->ip, n->net->v6.address, sizeof(claim->ip)) != 0)
        return false;
    if (claim->probes_me)
        return g->state == SL_ADDRESS_HELD && now_ns - g->started_ns >= SL_ADDRESS_ECHO_NS;
    return g->state == SL_ADDRESS_ASKING && claim->to_many;
}

void sl_address_guard_note(struct sl_neighbors *n, const struct sl_neighbor_claim *claim,
                           uint64_t now_ns)
{
    struct sl_address_guard *g = &n->guard;
    bool claims = claim->has_mac && is_mine(n->net, claim->ip);
    bool own_mac = rte_is_same_ether_addr(&claim->mac, &n->net->mac);
    if ((!claims && !claim->probes_me) || (own_mac && !is_clones(n, claim, now_ns)))
        return;
    if (gives_way(n, claim, now_ns))
        give_way(n, now_ns);
    note_rival(n, &claim->mac, claim->is_v4, now_ns);
    /* An answer to one's own MAC address passes no switch. */
    if ((claims || own_mac) && g->state == SL_ADDRESS_HELD &&
        (g->defended_ns == 0 || now_ns - g->defended_ns >= SL_ADDRESS_DEFEND_NS)) {
        g->defended_ns = now_ns;
        sl_neighbor_announce(n);
    }
}

enum sl_address_state sl_neighbors_address(const struct sl_neighbors *n)
{
    return (enum sl_address_state)__atomic_load_n(&n->guard.state, __ATOMIC_RELAXED);
}

bool sl_neighbors_rival(const struct sl_neighbors *n, struct rte_ether_addr *mac)
{
    uint64_t rival = __atomic_load_n(&n->guard.rival, __ATOMIC_RELAXED);
    sl_mac_unpack(rival, mac);
    return rival != 0;
}
