/* SPDX-License-Identifier: BSD-3-Clause */
/* Neighbor cache state machine. */
#include "ports/net/neighbor.h"

#include <rte_malloc.h>
#include <rte_random.h>
#include <string.h>

#include "ports/net/arp.h"
#include "ports/net/nd.h"
#include "ports/net/neighbor_table.h"
#include "ports/net/next_hop.h"

#define REACHABLE_NS     30000000000ull /* RFC 4861's REACHABLE_TIME */
#define SWEEP_NS         50000000ull
#define SWEEP_SLOTS      64 /* slots scanned every SWEEP_NS; the whole table takes 6.4 s */
#define RETRIES_PER_TICK 64
/* Minimum interval between verifications of an entry, which limits the effect of spoofed ARP. */
#define CONTEST_NS       250000000ull

struct sl_neighbors *sl_neighbors_create(const struct sl_net *net,
                                         const struct sl_neighbor_host *host)
{
    struct sl_neighbors *n = rte_zmalloc("neighbors", sizeof(*n), 0);
    if (n) {
        n->table.slot = rte_zmalloc("neighbor slots", SL_NEIGHBOR_SLOTS * sizeof(*n->table.slot),
                                    RTE_CACHE_LINE_SIZE);
        n->entry = rte_zmalloc("neighbor entries", SL_NEIGHBOR_SLOTS * sizeof(*n->entry), 0);
    }
    if (!n || !n->table.slot || !n->entry) {
        sl_neighbors_destroy(n);
        return NULL;
    }
    n->table.seed = (uint32_t)rte_rand();
    n->net = net;
    n->host = *host;
    TAILQ_INIT(&n->soliciting);
    TAILQ_INIT(&n->contested);
    return n;
}

void sl_neighbors_destroy(struct sl_neighbors *n)
{
    if (!n)
        return;
    sl_neighbors_drop_held(n);
    rte_free(n->entry);
    rte_free(n->table.slot);
    rte_free(n);
}

void sl_neighbors_drop_held(struct sl_neighbors *n)
{
    for (uint32_t i = 0; n->entry && i < SL_NEIGHBOR_SLOTS; i++)
        sl_neighbor_entry_drop_held(&n->entry[i]);
}

bool sl_neighbor_find(const struct sl_neighbors *n, const uint8_t next_hop[16],
                      struct rte_ether_addr *mac)
{
    return n->host.resolve != NULL ? n->host.resolve(n->host.context, next_hop, mac)
                                   : sl_neighbor_table_find_mac(&n->table, next_hop, mac);
}

uint64_t sl_neighbors_unresolved_drops(const struct sl_neighbors *n)
{
    return __atomic_load_n(&n->unresolved_drops, __ATOMIC_RELAXED);
}

static bool send_with_external_resolver(struct sl_neighbors *n, struct rte_mbuf *m,
                                        const struct sl_endpoint *to, const uint8_t next_hop[16],
                                        uint8_t lane)
{
    struct rte_ether_addr mac;
    if (!n->host.resolve(n->host.context, next_hop, &mac)) {
        rte_pktmbuf_free(m);
        return false;
    }
    sl_net_encapsulate(n->net, m, to, &mac, lane);
    n->host.transmit(n->host.context, m);
    return true;
}

bool sl_neighbor_send(struct sl_neighbors *n, struct rte_mbuf *m, const struct sl_endpoint *to,
                      uint8_t lane, uint64_t now_ns)
{
    uint8_t next_hop[16];
    if (n->guard.state == SL_ADDRESS_DUPLICATE || !sl_net_next_hop(n->net, to, next_hop)) {
        rte_pktmbuf_free(m);
        return false;
    }
    if (n->host.resolve != NULL)
        return send_with_external_resolver(n, m, to, next_hop, lane);
    struct sl_neighbor_entry *e = sl_neighbor_entry_find(n, next_hop);
    if (!e)
        e = sl_neighbor_entry_add(n, next_hop, now_ns);
    e->last_used_ns = now_ns;
    if (e->state == SL_NEIGHBOR_RESOLVING)
        return sl_neighbor_entry_hold_packet(e, m, to, lane);

    struct rte_ether_addr mac;
    sl_neighbor_table_mac(&n->table, sl_neighbor_entry_slot(n, e), &mac);
    sl_net_encapsulate(n->net, m, to, &mac, lane);
    n->host.transmit(n->host.context, m);
    if (e->state == SL_NEIGHBOR_REACHABLE && now_ns >= e->confirmed_ns + REACHABLE_NS)
        sl_neighbor_entry_start_soliciting(n, e, SL_NEIGHBOR_REFRESHING, now_ns);
    return true;
}

void sl_neighbor_resolve(struct sl_neighbors *n, const uint8_t next_hop[16], uint64_t now_ns)
{
    struct sl_neighbor_entry *e = sl_neighbor_entry_find(n, next_hop);
    if (!e)
        e = sl_neighbor_entry_add(n, next_hop, now_ns);
    e->last_used_ns = now_ns;
}

void sl_neighbor_reverify(struct sl_neighbors *n, const uint8_t next_hop[16], uint64_t now_ns)
{
    struct sl_neighbor_entry *e = sl_neighbor_entry_find(n, next_hop);
    if (!e || e->state != SL_NEIGHBOR_REACHABLE)
        return;
    e->conflict_mac = (struct rte_ether_addr){{0}};
    sl_neighbor_entry_start_soliciting(n, e, SL_NEIGHBOR_CONTESTED, now_ns);
}

uint64_t sl_neighbor_confirmed_ns(struct sl_neighbors *n, const uint8_t next_hop[16])
{
    const struct sl_neighbor_entry *e = sl_neighbor_entry_find(n, next_hop);
    return e != NULL ? e->confirmed_ns : 0;
}

static void confirm_entry(struct sl_neighbors *n, struct sl_neighbor_entry *e,
                          const struct rte_ether_addr *mac, uint64_t now_ns)
{
    struct sl_address_conflict conflict = {.mac = e->conflict_mac};
    sl_neighbor_entry_cancel_retry(n, e);
    e->state = SL_NEIGHBOR_REACHABLE;
    e->confirmed_ns = now_ns;
    sl_neighbor_entry_send_held(n, e, mac);
    bool reported =
        e->conflict_reported_ns != 0 && now_ns - e->conflict_reported_ns < SL_ADDRESS_CONFLICT_NS;
    if (rte_is_zero_ether_addr(&e->conflict_mac) || reported)
        return;
    e->conflict_reported_ns = now_ns;
    sl_neighbor_table_ip(&n->table, sl_neighbor_entry_slot(n, e), conflict.ip);
    n->host.report_conflict(n->host.context, &conflict);
}

/*
 * Handle a message that contradicts the cached MAC address. Keep the cached one as long as it
 * responds, or a single spoofed packet could divert our traffic. Otherwise switch to the new one
 * and verify it immediately.
 */
static void handle_mac_mismatch(struct sl_neighbors *n, struct sl_neighbor_entry *e,
                                const struct rte_ether_addr *mac, uint64_t now_ns)
{
    if (e->state == SL_NEIGHBOR_CONTESTED)
        return;
    if (e->state == SL_NEIGHBOR_REFRESHING && e->tries > SL_NEIGHBOR_UNICAST) {
        sl_neighbor_table_set_mac(&n->table, sl_neighbor_entry_slot(n, e), mac);
        e->conflict_mac = (struct rte_ether_addr){{0}};
        sl_neighbor_entry_start_soliciting(n, e, SL_NEIGHBOR_CONTESTED, now_ns);
        return;
    }
    e->conflict_mac = *mac;
    if (e->contested_ns != 0 && now_ns - e->contested_ns < CONTEST_NS)
        return;
    e->contested_ns = now_ns;
    sl_neighbor_entry_start_soliciting(n, e, SL_NEIGHBOR_CONTESTED, now_ns);
}

uint32_t sl_neighbors_list_seen_hosts(const struct sl_neighbors *n,
                                      uint8_t out[SL_SEEN_HOSTS_MAX][16])
{
    uint32_t count = RTE_MIN(n->seen_host_count, (uint32_t)SL_SEEN_HOSTS_MAX);
    memcpy(out, n->seen_hosts, count * sizeof(out[0]));
    return count;
}

static void record_seen_host(struct sl_neighbors *n, const uint8_t ip[16])
{
    static const uint8_t none[4];
    if (memcmp(ip + 12, none, sizeof(none)) == 0) /* ignore ARP probes, whose sender IP is 0 */
        return;
    uint32_t count = RTE_MIN(n->seen_host_count, (uint32_t)SL_SEEN_HOSTS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        if (memcmp(n->seen_hosts[i], ip, sizeof(n->seen_hosts[i])) == 0)
            return;
    }
    memcpy(n->seen_hosts[n->seen_host_count++ % SL_SEEN_HOSTS_MAX], ip, sizeof(n->seen_hosts[0]));
}

/* Update existing entries only, so that unsolicited messages cannot fill the table. */
static void learn_mac(struct sl_neighbors *n, const struct sl_neighbor_msg *msg, uint64_t now_ns)
{
    struct sl_neighbor_entry *e = sl_neighbor_entry_find(n, msg->ip);
    if (!e) {
        record_seen_host(n, msg->ip);
        return;
    }
    struct rte_ether_addr known;
    if (e->state == SL_NEIGHBOR_RESOLVING)
        sl_neighbor_table_set_mac(&n->table, sl_neighbor_entry_slot(n, e), &msg->mac);
    sl_neighbor_table_mac(&n->table, sl_neighbor_entry_slot(n, e), &known);
    if (rte_is_same_ether_addr(&known, &msg->mac))
        confirm_entry(n, e, &known, now_ns);
    else if (msg->overrides)
        handle_mac_mismatch(n, e, &msg->mac, now_ns);
}

void sl_neighbor_input(struct sl_neighbors *n, struct rte_mbuf *m, const struct sl_net_l3 *l3,
                       uint64_t now_ns)
{
    struct sl_neighbor_msg msg = l3->is_v6 ? sl_nd_parse(m, l3) : sl_arp_parse(n->net, m, l3);
    msg.is_multicast =
        rte_is_multicast_ether_addr(&rte_pktmbuf_mtod(m, const struct rte_ether_hdr *)->dst_addr);
    sl_address_guard_check_conflict(n, &msg, now_ns);
    if (msg.has_mac)
        learn_mac(n, &msg, now_ns);
    if (!msg.needs_reply || n->guard.state != SL_ADDRESS_HELD) {
        rte_pktmbuf_free(m);
        return;
    }
    if (l3->is_v6)
        sl_nd_build_reply(n->net, m, l3);
    else
        sl_arp_build_reply(n->net, m, l3);
    n->host.transmit(n->host.context, m);
}

static void retry_requests(struct sl_neighbors *n, const struct sl_neighbor_queue *queue,
                           uint64_t now_ns)
{
    for (unsigned i = 0; i < RETRIES_PER_TICK; i++) {
        struct sl_neighbor_entry *e = TAILQ_FIRST(queue);
        if (!e || e->retry_ns > now_ns)
            return;
        if (e->tries == SL_NEIGHBOR_TRIES) {
            sl_neighbor_entry_remove(n, e);
            continue;
        }
        sl_neighbor_entry_cancel_retry(n, e);
        if (e->tries == SL_NEIGHBOR_UNICAST && e->state == SL_NEIGHBOR_CONTESTED)
            e->state = SL_NEIGHBOR_REFRESHING; /* unicast failed, so fall back to broadcast */
        sl_neighbor_entry_solicit(n, e, now_ns);
    }
}

static uint64_t first_retry_ns(const struct sl_neighbor_queue *queue)
{
    const struct sl_neighbor_entry *first = TAILQ_FIRST(queue);
    return first ? first->retry_ns : UINT64_MAX;
}

/* Scan part of the table for entries that workers have used, and refresh the stale ones. */
static void sweep_entries(struct sl_neighbors *n, uint64_t now_ns)
{
    for (unsigned i = 0; i < SWEEP_SLOTS; i++) {
        struct sl_neighbor_entry *e = &n->entry[n->sweep_at];
        uint32_t slot = n->sweep_at;
        n->sweep_at = (n->sweep_at + 1) & (SL_NEIGHBOR_SLOTS - 1);
        if (e->state == SL_NEIGHBOR_FREE)
            continue;
        if (sl_neighbor_table_test_and_clear_used(&n->table, slot))
            e->last_used_ns = now_ns;
        if (e->state == SL_NEIGHBOR_REACHABLE && now_ns >= e->confirmed_ns + REACHABLE_NS &&
            e->last_used_ns > e->confirmed_ns)
            sl_neighbor_entry_start_soliciting(n, e, SL_NEIGHBOR_REFRESHING, now_ns);
    }
}

void sl_neighbor_start_address_guard(struct sl_neighbors *n, uint64_t now_ns)
{
    if (n->host.resolve == NULL)
        sl_address_guard_start(n, now_ns);
}

uint64_t sl_neighbor_tick(struct sl_neighbors *n, uint64_t now_ns)
{
    uint64_t next_ns = sl_address_guard_tick(n, now_ns);
    if (n->guard.state == SL_ADDRESS_DUPLICATE)
        return next_ns;
    if (now_ns >= n->sweep_ns && n->known > 0) {
        sweep_entries(n, now_ns);
        n->sweep_ns = now_ns + SWEEP_NS;
    }
    retry_requests(n, &n->contested, now_ns);
    retry_requests(n, &n->soliciting, now_ns);
    if (n->known == 0)
        return next_ns;
    next_ns = RTE_MIN(next_ns, n->sweep_ns);
    return RTE_MIN(next_ns, RTE_MIN(first_retry_ns(&n->contested), first_retry_ns(&n->soliciting)));
}

static void announce_v6(struct sl_neighbors *n, const uint8_t address[16])
{
    struct rte_mbuf *m = n->host.allocate(n->host.context);
    if (!m)
        return;
    sl_nd_build_announcement(n->net, m, address);
    n->host.transmit(n->host.context, m);
}

void sl_neighbor_announce(struct sl_neighbors *n)
{
    struct rte_mbuf *m = n->net->v4.set ? n->host.allocate(n->host.context) : NULL;
    if (m) {
        /* An ARP announcement is a request for our own address (RFC 5227, section 3). */
        sl_arp_build_request(n->net, m, n->net->v4.address, NULL);
        n->host.transmit(n->host.context, m);
    }
    if (!n->net->v6.set)
        return;
    announce_v6(n, n->net->v6.address);
    if (memcmp(n->net->v6.address, n->net->link_local, 16) != 0)
        announce_v6(n, n->net->link_local);
}
