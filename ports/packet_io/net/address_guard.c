/* SPDX-License-Identifier: BSD-3-Clause */
/* Duplicate address detection and address defense. */
#include "ports/packet_io/net/address_guard.h"

#include <string.h>

#include "ports/packet_io/net/arp.h"
#include "ports/packet_io/net/mac.h"
#include "ports/packet_io/net/nd.h"
#include "ports/packet_io/net/neighbor_table.h"

static void set_state(struct sl_neighbors *cache, enum sl_address_state state)
{
    __atomic_store_n(&cache->guard.state, state, __ATOMIC_RELAXED);
}

static void send_arp_probe(struct sl_neighbors *cache)
{
    struct rte_mbuf *m = cache->net->v4.set ? cache->host.allocate(cache->host.context) : NULL;
    if (m == NULL)
        return;
    sl_arp_build_probe(cache->net, m);
    cache->host.transmit(cache->host.context, m);
}

static void send_nd_probe(struct sl_neighbors *cache)
{
    struct rte_mbuf *m = cache->net->v6.set ? cache->host.allocate(cache->host.context) : NULL;
    if (m == NULL)
        return;
    sl_nd_build_probe(cache->net, m, cache->net->v6.address);
    cache->host.transmit(cache->host.context, m);
}

static void start_probing(struct sl_neighbors *cache, uint64_t now_ns)
{
    struct sl_address_guard *guard = &cache->guard;
    guard->started_ns = now_ns;
    guard->next_ns = now_ns;
    guard->probes = 0;
    set_state(cache, SL_ADDRESS_PROBING);
}

/*
 * Stop using the address, but probe again later: the other host may go away, or the reply may have
 * come from a switch's stale cache.
 */
static void yield_address(struct sl_neighbors *cache, uint64_t now_ns)
{
    cache->guard.next_ns = now_ns + SL_ADDRESS_WAIT_NS;
    set_state(cache, SL_ADDRESS_DUPLICATE);
}

void sl_address_guard_start(struct sl_neighbors *cache, uint64_t now_ns)
{
    struct sl_address_guard *guard = &cache->guard;
    if (guard->started_ns != 0) { /* the port was reopened, so do not probe again */
        sl_neighbor_announce(cache);
        return;
    }
    start_probing(cache, now_ns);
}

static void probe_or_acquire_address(struct sl_neighbors *cache, uint64_t now_ns)
{
    struct sl_address_guard *guard = &cache->guard;
    if (guard->probes == SL_ADDRESS_PROBES) {
        __atomic_store_n(&guard->conflict_mac, 0, __ATOMIC_RELAXED);
        set_state(cache, SL_ADDRESS_HELD);
        sl_neighbor_announce(cache);
        return;
    }
    send_arp_probe(cache);
    send_nd_probe(cache);
    guard->probes++;
    guard->next_ns = now_ns + SL_ADDRESS_PROBE_NS;
}

uint64_t sl_address_guard_tick(struct sl_neighbors *cache, uint64_t now_ns)
{
    struct sl_address_guard *guard = &cache->guard;
    if (guard->state == SL_ADDRESS_DUPLICATE && now_ns >= guard->next_ns)
        start_probing(cache, now_ns);
    if (guard->state == SL_ADDRESS_PROBING && now_ns >= guard->next_ns)
        probe_or_acquire_address(cache, now_ns);
    if (guard->conflict_mac != 0 && now_ns - guard->conflict_ns >= SL_ADDRESS_CONFLICT_NS)
        __atomic_store_n(&guard->conflict_mac, 0, __ATOMIC_RELAXED);
    if (guard->state == SL_ADDRESS_PROBING || guard->state == SL_ADDRESS_DUPLICATE)
        return guard->next_ns;
    return guard->conflict_mac != 0 ? guard->conflict_ns + SL_ADDRESS_CONFLICT_NS : UINT64_MAX;
}

static bool is_local_address(const struct sl_net *net, const uint8_t ip[16])
{
    if (memcmp(ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX)) == 0)
        return net->v4.set && memcmp(ip + sizeof(SL_V4_PREFIX), net->v4.address, 4) == 0;
    return net->v6.set &&
           (memcmp(ip, net->v6.address, 16) == 0 || memcmp(ip, net->link_local, 16) == 0);
}

static void report_conflict(struct sl_neighbors *cache, const struct rte_ether_addr *mac,
                            bool is_v4, uint64_t now_ns)
{
    struct sl_address_guard *guard = &cache->guard;
    struct sl_address_conflict conflict = {.mac = *mac, .is_local = true};
    guard->conflict_ns = now_ns;
    if (guard->conflict_mac == sl_mac_pack(mac) ||
        (guard->reported_ns != 0 && now_ns - guard->reported_ns < SL_ADDRESS_REPORT_NS))
        return;
    guard->reported_ns = now_ns;
    __atomic_store_n(&guard->conflict_mac, sl_mac_pack(mac), __ATOMIC_RELAXED);
    memcpy(conflict.ip, cache->net->v6.address, sizeof(conflict.ip));
    if (is_v4) {
        memcpy(conflict.ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
        memcpy(conflict.ip + sizeof(SL_V4_PREFIX), cache->net->v4.address, 4);
    }
    cache->host.report_conflict(cache->host.context, &conflict);
}

/*
 * If two nodes probe at the same time, the lower MAC address wins. After probing, yield only to a
 * late reply to our probe, so that a spoofed announcement cannot take a running node offline.
 */
static bool should_yield_address(const struct sl_neighbors *cache,
                                 const struct sl_neighbor_msg *msg, uint64_t now_ns)
{
    const struct sl_address_guard *guard = &cache->guard;
    bool is_probing = guard->state == SL_ADDRESS_PROBING;
    if (msg->is_probe)
        return is_probing && memcmp(&msg->mac, &cache->net->mac, sizeof(msg->mac)) < 0;
    bool is_new = guard->started_ns != 0 && now_ns - guard->started_ns < SL_ADDRESS_NEW_NS;
    return is_probing || (msg->is_probe_reply && is_new);
}

/*
 * Return true if a message with our own MAC address comes from a cloned host and is not our own
 * looped-back packet. We never announce while probing, and never probe while holding the address.
 * Ignore unicast replies, which may come from a proxying switch, and the link-local address, which
 * the kernel also uses.
 */
static bool is_from_host_with_same_mac(const struct sl_neighbors *cache,
                                       const struct sl_neighbor_msg *msg, uint64_t now_ns)
{
    const struct sl_address_guard *guard = &cache->guard;
    if (!msg->is_v4 && memcmp(msg->ip, cache->net->v6.address, sizeof(msg->ip)) != 0)
        return false;
    if (msg->is_probe)
        return guard->state == SL_ADDRESS_HELD && now_ns - guard->started_ns >= SL_ADDRESS_ECHO_NS;
    return guard->state == SL_ADDRESS_PROBING && msg->is_multicast;
}

void sl_address_guard_check_conflict(struct sl_neighbors *cache, const struct sl_neighbor_msg *msg,
                                     uint64_t now_ns)
{
    struct sl_address_guard *guard = &cache->guard;
    bool uses_our_address = msg->has_mac && is_local_address(cache->net, msg->ip);
    bool own_mac = rte_is_same_ether_addr(&msg->mac, &cache->net->mac);
    if ((!uses_our_address && !msg->is_probe) ||
        (own_mac && !is_from_host_with_same_mac(cache, msg, now_ns)))
        return;
    if (should_yield_address(cache, msg, now_ns))
        yield_address(cache, now_ns);
    report_conflict(cache, &msg->mac, msg->is_v4, now_ns);
    /*
     * Defend the address with a rate-limited announcement. Also do so for a probe from a cloned
     * host with our MAC address, because switches would not forward a unicast reply to it.
     */
    if ((uses_our_address || own_mac) && guard->state == SL_ADDRESS_HELD &&
        (guard->defended_ns == 0 || now_ns - guard->defended_ns >= SL_ADDRESS_DEFEND_NS)) {
        guard->defended_ns = now_ns;
        sl_neighbor_announce(cache);
    }
}

enum sl_address_state sl_neighbors_address_state(const struct sl_neighbors *cache)
{
    return (enum sl_address_state)__atomic_load_n(&cache->guard.state, __ATOMIC_RELAXED);
}

bool sl_neighbors_get_conflict(const struct sl_neighbors *cache, struct rte_ether_addr *mac)
{
    uint64_t conflict = __atomic_load_n(&cache->guard.conflict_mac, __ATOMIC_RELAXED);
    sl_mac_unpack(conflict, mac);
    return conflict != 0;
}
