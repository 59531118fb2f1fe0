/* SPDX-License-Identifier: BSD-3-Clause */
/* Neighbor cache state machine. */
#include "ports/packet_io/net/neighbor.h"

#include <rte_malloc.h>
#include <rte_random.h>
#include <string.h>

#include "ports/packet_io/net/arp.h"
#include "ports/packet_io/net/nd.h"
#include "ports/packet_io/net/neighbor_table.h"
#include "ports/packet_io/net/next_hop.h"

#define REACHABLE_NS     (30 * SL_SECOND_NS) /* RFC 4861's REACHABLE_TIME */
#define SWEEP_NS         (50 * SL_MILLISECOND_NS)
#define SWEEP_SLOTS      64 /* slots scanned every SWEEP_NS; the whole table takes 6.4 s */
#define RETRIES_PER_TICK 64
/* Minimum interval between verifications of an entry, which limits the effect of spoofed ARP. */
#define CONTEST_NS       (250 * SL_MILLISECOND_NS)

struct sl_neighbors *sl_neighbors_create(const struct sl_net *net,
                                         const struct sl_neighbor_host *host)
{
    struct sl_neighbors *cache = rte_zmalloc("neighbors", sizeof(*cache), 0);
    if (cache) {
        cache->table.slot = rte_zmalloc(
            "neighbor slots", SL_NEIGHBOR_SLOTS * sizeof(*cache->table.slot), RTE_CACHE_LINE_SIZE);
        cache->entry =
            rte_zmalloc("neighbor entries", SL_NEIGHBOR_SLOTS * sizeof(*cache->entry), 0);
    }
    if (!cache || !cache->table.slot || !cache->entry) {
        sl_neighbors_destroy(cache);
        return NULL;
    }
    cache->table.seed = (uint32_t)rte_rand();
    cache->net = net;
    cache->host = *host;
    TAILQ_INIT(&cache->soliciting);
    TAILQ_INIT(&cache->contested);
    return cache;
}

void sl_neighbors_destroy(struct sl_neighbors *cache)
{
    if (!cache)
        return;
    sl_neighbors_drop_queued_packets(cache);
    rte_free(cache->entry);
    rte_free(cache->table.slot);
    rte_free(cache);
}

void sl_neighbors_drop_queued_packets(struct sl_neighbors *cache)
{
    for (uint32_t i = 0; cache->entry && i < SL_NEIGHBOR_SLOTS; i++)
        sl_neighbor_entry_drop_queued_packets(&cache->entry[i]);
}

bool sl_neighbor_find(const struct sl_neighbors *cache, const uint8_t next_hop[16],
                      struct rte_ether_addr *mac)
{
    return cache->host.resolve != NULL ? cache->host.resolve(cache->host.context, next_hop, mac)
                                       : sl_neighbor_table_find_mac(&cache->table, next_hop, mac);
}

uint64_t sl_neighbors_unresolved_drops(const struct sl_neighbors *cache)
{
    return __atomic_load_n(&cache->unresolved_drops, __ATOMIC_RELAXED);
}

static bool send_with_external_resolver(struct sl_neighbors *cache, struct rte_mbuf *m,
                                        const struct sl_endpoint *to, const uint8_t next_hop[16],
                                        uint8_t lane)
{
    struct rte_ether_addr mac;
    if (!cache->host.resolve(cache->host.context, next_hop, &mac)) {
        rte_pktmbuf_free(m);
        return false;
    }
    sl_net_encapsulate(cache->net, m, to, &mac, lane);
    cache->host.transmit(cache->host.context, m);
    return true;
}

bool sl_neighbor_send(struct sl_neighbors *cache, struct rte_mbuf *m, const struct sl_endpoint *to,
                      uint8_t lane, uint64_t now_ns)
{
    uint8_t next_hop[16];
    if (cache->guard.state == SL_ADDRESS_DUPLICATE || !sl_net_next_hop(cache->net, to, next_hop)) {
        rte_pktmbuf_free(m);
        return false;
    }
    if (cache->host.resolve != NULL)
        return send_with_external_resolver(cache, m, to, next_hop, lane);
    struct sl_neighbor_entry *entry = sl_neighbor_entry_find(cache, next_hop);
    if (!entry)
        entry = sl_neighbor_entry_add(cache, next_hop, now_ns);
    entry->last_used_ns = now_ns;
    if (entry->state == SL_NEIGHBOR_RESOLVING)
        return sl_neighbor_entry_queue_packet(entry, m, to, lane);

    struct rte_ether_addr mac;
    sl_neighbor_table_get_mac(&cache->table, sl_neighbor_entry_slot(cache, entry), &mac);
    sl_net_encapsulate(cache->net, m, to, &mac, lane);
    cache->host.transmit(cache->host.context, m);
    if (entry->state == SL_NEIGHBOR_REACHABLE && now_ns >= entry->confirmed_ns + REACHABLE_NS)
        sl_neighbor_entry_start_soliciting(cache, entry, SL_NEIGHBOR_REFRESHING, now_ns);
    return true;
}

void sl_neighbor_resolve(struct sl_neighbors *cache, const uint8_t next_hop[16], uint64_t now_ns)
{
    struct sl_neighbor_entry *entry = sl_neighbor_entry_find(cache, next_hop);
    if (!entry)
        entry = sl_neighbor_entry_add(cache, next_hop, now_ns);
    entry->last_used_ns = now_ns;
}

void sl_neighbor_reverify(struct sl_neighbors *cache, const uint8_t next_hop[16], uint64_t now_ns)
{
    struct sl_neighbor_entry *entry = sl_neighbor_entry_find(cache, next_hop);
    if (!entry || entry->state != SL_NEIGHBOR_REACHABLE)
        return;
    entry->conflict_mac = (struct rte_ether_addr){{0}};
    sl_neighbor_entry_start_soliciting(cache, entry, SL_NEIGHBOR_CONTESTED, now_ns);
}

uint64_t sl_neighbor_confirmed_ns(struct sl_neighbors *cache, const uint8_t next_hop[16])
{
    const struct sl_neighbor_entry *entry = sl_neighbor_entry_find(cache, next_hop);
    return entry != NULL ? entry->confirmed_ns : 0;
}

static void confirm_entry(struct sl_neighbors *cache, struct sl_neighbor_entry *entry,
                          const struct rte_ether_addr *mac, uint64_t now_ns)
{
    struct sl_address_conflict conflict = {.mac = entry->conflict_mac};
    sl_neighbor_entry_cancel_retry(cache, entry);
    entry->state = SL_NEIGHBOR_REACHABLE;
    entry->confirmed_ns = now_ns;
    sl_neighbor_entry_send_queued_packets(cache, entry, mac);
    bool reported = entry->conflict_reported_ns != 0 &&
                    now_ns - entry->conflict_reported_ns < SL_ADDRESS_CONFLICT_NS;
    if (rte_is_zero_ether_addr(&entry->conflict_mac) || reported)
        return;
    entry->conflict_reported_ns = now_ns;
    sl_neighbor_table_get_ip(&cache->table, sl_neighbor_entry_slot(cache, entry), conflict.ip);
    cache->host.report_conflict(cache->host.context, &conflict);
}

/*
 * Handle a message that contradicts the cached MAC address. Keep the cached one as long as it
 * responds, or a single spoofed packet could divert our traffic. Otherwise switch to the new one
 * and verify it immediately.
 */
static void handle_mac_mismatch(struct sl_neighbors *cache, struct sl_neighbor_entry *entry,
                                const struct rte_ether_addr *mac, uint64_t now_ns)
{
    if (entry->state == SL_NEIGHBOR_CONTESTED)
        return;
    if (entry->state == SL_NEIGHBOR_REFRESHING && entry->tries > SL_NEIGHBOR_UNICAST) {
        sl_neighbor_table_set_mac(&cache->table, sl_neighbor_entry_slot(cache, entry), mac);
        entry->conflict_mac = (struct rte_ether_addr){{0}};
        sl_neighbor_entry_start_soliciting(cache, entry, SL_NEIGHBOR_CONTESTED, now_ns);
        return;
    }
    entry->conflict_mac = *mac;
    if (entry->contested_ns != 0 && now_ns - entry->contested_ns < CONTEST_NS)
        return;
    entry->contested_ns = now_ns;
    sl_neighbor_entry_start_soliciting(cache, entry, SL_NEIGHBOR_CONTESTED, now_ns);
}

uint32_t sl_neighbors_list_seen_hosts(const struct sl_neighbors *cache,
                                      uint8_t out[SL_SEEN_HOSTS_MAX][16])
{
    uint32_t count = SL_MIN(cache->seen_host_count, (uint32_t)SL_SEEN_HOSTS_MAX);
    memcpy(out, cache->seen_hosts, count * sizeof(out[0]));
    return count;
}

static void record_seen_host(struct sl_neighbors *cache, const uint8_t ip[16])
{
    static const uint8_t none[4];
    if (memcmp(ip + 12, none, sizeof(none)) == 0) /* ignore ARP probes, whose sender IP is 0 */
        return;
    uint32_t count = SL_MIN(cache->seen_host_count, (uint32_t)SL_SEEN_HOSTS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        if (memcmp(cache->seen_hosts[i], ip, sizeof(cache->seen_hosts[i])) == 0)
            return;
    }
    memcpy(cache->seen_hosts[cache->seen_host_count++ % SL_SEEN_HOSTS_MAX], ip,
           sizeof(cache->seen_hosts[0]));
}

/* Update existing entries only, so that unsolicited messages cannot fill the table. */
static void learn_mac(struct sl_neighbors *cache, const struct sl_neighbor_msg *msg,
                      uint64_t now_ns)
{
    struct sl_neighbor_entry *entry = sl_neighbor_entry_find(cache, msg->ip);
    if (!entry) {
        record_seen_host(cache, msg->ip);
        return;
    }
    struct rte_ether_addr known;
    if (entry->state == SL_NEIGHBOR_RESOLVING)
        sl_neighbor_table_set_mac(&cache->table, sl_neighbor_entry_slot(cache, entry), &msg->mac);
    sl_neighbor_table_get_mac(&cache->table, sl_neighbor_entry_slot(cache, entry), &known);
    if (rte_is_same_ether_addr(&known, &msg->mac))
        confirm_entry(cache, entry, &known, now_ns);
    else if (msg->overrides)
        handle_mac_mismatch(cache, entry, &msg->mac, now_ns);
}

void sl_neighbor_input(struct sl_neighbors *cache, struct rte_mbuf *m, const struct sl_net_l3 *l3,
                       uint64_t now_ns)
{
    struct sl_neighbor_msg msg = l3->is_v6 ? sl_nd_parse(m, l3) : sl_arp_parse(cache->net, m, l3);
    msg.is_multicast =
        rte_is_multicast_ether_addr(&rte_pktmbuf_mtod(m, const struct rte_ether_hdr *)->dst_addr);
    sl_address_guard_check_conflict(cache, &msg, now_ns);
    if (msg.has_mac)
        learn_mac(cache, &msg, now_ns);
    if (!msg.needs_reply || cache->guard.state != SL_ADDRESS_HELD) {
        rte_pktmbuf_free(m);
        return;
    }
    if (l3->is_v6)
        sl_nd_build_reply(cache->net, m, l3);
    else
        sl_arp_build_reply(cache->net, m, l3);
    cache->host.transmit(cache->host.context, m);
}

static void retry_requests(struct sl_neighbors *cache, const struct sl_neighbor_queue *queue,
                           uint64_t now_ns)
{
    for (unsigned i = 0; i < RETRIES_PER_TICK; i++) {
        struct sl_neighbor_entry *entry = TAILQ_FIRST(queue);
        if (!entry || entry->retry_ns > now_ns)
            return;
        if (entry->tries == SL_NEIGHBOR_TRIES) {
            sl_neighbor_entry_remove(cache, entry);
            continue;
        }
        sl_neighbor_entry_cancel_retry(cache, entry);
        if (entry->tries == SL_NEIGHBOR_UNICAST && entry->state == SL_NEIGHBOR_CONTESTED)
            entry->state = SL_NEIGHBOR_REFRESHING; /* unicast failed, so fall back to broadcast */
        sl_neighbor_entry_solicit(cache, entry, now_ns);
    }
}

static uint64_t first_retry_ns(const struct sl_neighbor_queue *queue)
{
    const struct sl_neighbor_entry *first = TAILQ_FIRST(queue);
    return first ? first->retry_ns : UINT64_MAX;
}

/* Scan part of the table for entries that workers have used, and refresh the stale ones. */
static void sweep_entries(struct sl_neighbors *cache, uint64_t now_ns)
{
    for (unsigned i = 0; i < SWEEP_SLOTS; i++) {
        struct sl_neighbor_entry *entry = &cache->entry[cache->sweep_at];
        uint32_t slot = cache->sweep_at;
        cache->sweep_at = (cache->sweep_at + 1) & (SL_NEIGHBOR_SLOTS - 1);
        if (entry->state == SL_NEIGHBOR_FREE)
            continue;
        if (sl_neighbor_table_test_and_clear_used(&cache->table, slot))
            entry->last_used_ns = now_ns;
        if (entry->state == SL_NEIGHBOR_REACHABLE && now_ns >= entry->confirmed_ns + REACHABLE_NS &&
            entry->last_used_ns > entry->confirmed_ns)
            sl_neighbor_entry_start_soliciting(cache, entry, SL_NEIGHBOR_REFRESHING, now_ns);
    }
}

void sl_neighbor_start_address_guard(struct sl_neighbors *cache, uint64_t now_ns)
{
    if (cache->host.resolve == NULL)
        sl_address_guard_start(cache, now_ns);
}

uint64_t sl_neighbor_tick(struct sl_neighbors *cache, uint64_t now_ns)
{
    uint64_t next_ns = sl_address_guard_tick(cache, now_ns);
    if (cache->guard.state == SL_ADDRESS_DUPLICATE)
        return next_ns;
    if (now_ns >= cache->sweep_ns && cache->known > 0) {
        sweep_entries(cache, now_ns);
        cache->sweep_ns = now_ns + SWEEP_NS;
    }
    retry_requests(cache, &cache->contested, now_ns);
    retry_requests(cache, &cache->soliciting, now_ns);
    if (cache->known == 0)
        return next_ns;
    next_ns = SL_MIN(next_ns, cache->sweep_ns);
    return RTE_MIN(next_ns,
                   RTE_MIN(first_retry_ns(&cache->contested), first_retry_ns(&cache->soliciting)));
}

static void announce_v6(struct sl_neighbors *cache, const uint8_t address[16])
{
    struct rte_mbuf *m = cache->host.allocate(cache->host.context);
    if (!m)
        return;
    sl_nd_build_announcement(cache->net, m, address);
    cache->host.transmit(cache->host.context, m);
}

void sl_neighbor_announce(struct sl_neighbors *cache)
{
    struct rte_mbuf *m = cache->net->v4.set ? cache->host.allocate(cache->host.context) : NULL;
    if (m) {
        /* An ARP announcement is a request for our own address (RFC 5227, section 3). */
        sl_arp_build_request(cache->net, m, cache->net->v4.address, NULL);
        cache->host.transmit(cache->host.context, m);
    }
    if (!cache->net->v6.set)
        return;
    announce_v6(cache, cache->net->v6.address);
    if (memcmp(cache->net->v6.address, cache->net->link_local, 16) != 0)
        announce_v6(cache, cache->net->link_local);
}
