/* SPDX-License-Identifier: BSD-3-Clause */
/* Neighbor table storage and entry management. */
#include "ports/packet_io/net/neighbor_table.h"

#include <string.h>

#include <rte_jhash.h>

#include "ports/packet_io/net/arp.h"
#include "ports/packet_io/net/mac.h"
#include "ports/packet_io/net/nd.h"

#define VALID           (1ull << 63)
#define MAC_BITS        48
#define MAC_MASK        ((1ull << MAC_BITS) - 1)
#define REUSE_INCREMENT (1ull << MAC_BITS)
#define REUSE_MASK      (VALID - REUSE_INCREMENT)

uint32_t sl_neighbor_table_bucket(const struct sl_neighbor_table *table, const uint8_t ip[16])
{
    return rte_jhash(ip, 16, table->seed) & (SL_NEIGHBOR_SLOTS - SL_NEIGHBOR_WAYS);
}

bool sl_neighbor_table_find_mac(const struct sl_neighbor_table *table, const uint8_t ip[16],
                                struct rte_ether_addr *mac)
{
    uint64_t wanted[2];
    memcpy(wanted, ip, sizeof(wanted));
    struct sl_neighbor_slot *s = &table->slot[sl_neighbor_table_bucket(table, ip)];
    for (unsigned i = 0; i < SL_NEIGHBOR_WAYS; i++, s++) {
        /*
         * Seqlock-style read: if `mac` is unchanged afterward, the IP address belongs to it. The
         * writer invalidates `mac` and increments its reuse counter before changing the address.
         */
        uint64_t before = __atomic_load_n(&s->mac, __ATOMIC_ACQUIRE);
        uint64_t low = __atomic_load_n(&s->ip[0], __ATOMIC_ACQUIRE);
        uint64_t high = __atomic_load_n(&s->ip[1], __ATOMIC_ACQUIRE);
        if (low != wanted[0] || high != wanted[1])
            continue;
        if (!(before & VALID) || __atomic_load_n(&s->mac, __ATOMIC_RELAXED) != before)
            return false;
        sl_mac_unpack(before & MAC_MASK, mac);
        if (__atomic_load_n(&s->used, __ATOMIC_RELAXED) == 0)
            __atomic_store_n(&s->used, 1, __ATOMIC_RELAXED);
        return true;
    }
    return false;
}

uint32_t sl_neighbor_table_find_slot(const struct sl_neighbor_table *table, const uint8_t ip[16])
{
    uint32_t first = sl_neighbor_table_bucket(table, ip);
    for (uint32_t i = first; i < first + SL_NEIGHBOR_WAYS; i++) {
        if (memcmp(table->slot[i].ip, ip, 16) == 0)
            return i;
    }
    return SL_NEIGHBOR_NONE;
}

void sl_neighbor_table_assign_slot(struct sl_neighbor_table *table, uint32_t slot,
                                   const uint8_t ip[16])
{
    struct sl_neighbor_slot *s = &table->slot[slot];
    uint64_t halves[2];
    memcpy(halves, ip, sizeof(halves));
    uint64_t reuse_count = (s->mac + REUSE_INCREMENT) & REUSE_MASK;
    __atomic_store_n(&s->mac, reuse_count, __ATOMIC_RELAXED);
    __atomic_store_n(&s->ip[0], halves[0], __ATOMIC_RELEASE);
    __atomic_store_n(&s->ip[1], halves[1], __ATOMIC_RELEASE);
    __atomic_store_n(&s->used, 0, __ATOMIC_RELAXED);
}

void sl_neighbor_table_set_mac(struct sl_neighbor_table *table, uint32_t slot,
                               const struct rte_ether_addr *mac)
{
    struct sl_neighbor_slot *s = &table->slot[slot];
    uint64_t word = VALID | (s->mac & REUSE_MASK) | sl_mac_pack(mac);
    __atomic_store_n(&s->mac, word, __ATOMIC_RELEASE);
}

bool sl_neighbor_table_get_mac(const struct sl_neighbor_table *table, uint32_t slot,
                               struct rte_ether_addr *mac)
{
    sl_mac_unpack(table->slot[slot].mac & MAC_MASK, mac);
    return (table->slot[slot].mac & VALID) != 0;
}

void sl_neighbor_table_get_ip(const struct sl_neighbor_table *table, uint32_t slot, uint8_t ip[16])
{
    memcpy(ip, table->slot[slot].ip, 16);
}

bool sl_neighbor_table_test_and_clear_used(struct sl_neighbor_table *table, uint32_t slot)
{
    return __atomic_exchange_n(&table->slot[slot].used, 0, __ATOMIC_RELAXED) != 0;
}

/* ---- Entries ---- */

/*
 * Retry interval. It is shorter than RFC 1122's one second, because a lost request would otherwise
 * use up the failure detection time of a fast cluster.
 */
#define RETRY_NS (250 * SL_MILLISECOND_NS)

static struct sl_neighbor_queue *select_retry_queue(struct sl_neighbors *cache,
                                                    const struct sl_neighbor_entry *entry)
{
    return entry->state == SL_NEIGHBOR_CONTESTED ? &cache->contested : &cache->soliciting;
}

static bool is_v4(const uint8_t ip[16])
{
    return memcmp(ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX)) == 0;
}

void sl_neighbor_entry_solicit(struct sl_neighbors *cache, struct sl_neighbor_entry *entry,
                               uint64_t now_ns)
{
    struct rte_ether_addr mac;
    const struct rte_ether_addr *to = NULL;
    if (entry->state != SL_NEIGHBOR_RESOLVING && entry->tries < SL_NEIGHBOR_UNICAST &&
        sl_neighbor_table_get_mac(&cache->table, sl_neighbor_entry_slot(cache, entry), &mac))
        to = &mac;

    struct rte_mbuf *m = cache->host.allocate(cache->host.context);
    if (m) { /* if out of mbufs, rely on the next retry */
        uint8_t ip[16];
        sl_neighbor_table_get_ip(&cache->table, sl_neighbor_entry_slot(cache, entry), ip);
        if (is_v4(ip))
            sl_arp_build_request(cache->net, m, ip + sizeof(SL_V4_PREFIX), to);
        else
            sl_nd_build_solicitation(cache->net, m, ip, to);
        cache->host.transmit(cache->host.context, m);
    }
    entry->tries++;
    /*
     * Retry sooner if the cached MAC is in doubt, because traffic may be going to the wrong host.
     */
    entry->retry_ns =
        now_ns + (entry->state == SL_NEIGHBOR_CONTESTED ? SL_ADDRESS_PROBE_NS : RETRY_NS);
    TAILQ_INSERT_TAIL(select_retry_queue(cache, entry), entry, retry_link);
}

void sl_neighbor_entry_cancel_retry(struct sl_neighbors *cache, struct sl_neighbor_entry *entry)
{
    if (sl_neighbor_entry_is_soliciting(entry))
        TAILQ_REMOVE(select_retry_queue(cache, entry), entry, retry_link);
}

void sl_neighbor_entry_start_soliciting(struct sl_neighbors *cache, struct sl_neighbor_entry *entry,
                                        enum sl_neighbor_state state, uint64_t now_ns)
{
    sl_neighbor_entry_cancel_retry(cache, entry);
    entry->state = state;
    entry->tries = 0;
    sl_neighbor_entry_solicit(cache, entry, now_ns);
}

void sl_neighbor_entry_remove(struct sl_neighbors *cache, struct sl_neighbor_entry *entry)
{
    static const uint8_t unspecified[16];
    sl_neighbor_entry_cancel_retry(cache, entry);
    __atomic_store_n(&cache->unresolved_drops, cache->unresolved_drops + entry->held_count,
                     __ATOMIC_RELAXED);
    sl_neighbor_entry_drop_queued_packets(entry);
    sl_neighbor_table_assign_slot(&cache->table, sl_neighbor_entry_slot(cache, entry), unspecified);
    memset(entry, 0, sizeof(*entry));
    cache->known--;
}

/* Return a free entry in the address's bucket, evicting the least recently used if necessary. */
static struct sl_neighbor_entry *alloc_entry(struct sl_neighbors *cache, const uint8_t ip[16])
{
    struct sl_neighbor_entry *first = &cache->entry[sl_neighbor_table_bucket(&cache->table, ip)];
    struct sl_neighbor_entry *oldest = first;
    for (struct sl_neighbor_entry *entry = first; entry < first + SL_NEIGHBOR_WAYS; entry++) {
        if (entry->state == SL_NEIGHBOR_FREE)
            return entry;
        if (entry->last_used_ns < oldest->last_used_ns)
            oldest = entry;
    }
    sl_neighbor_entry_remove(cache, oldest);
    return oldest;
}

struct sl_neighbor_entry *sl_neighbor_entry_add(struct sl_neighbors *cache, const uint8_t ip[16],
                                                uint64_t now_ns)
{
    struct sl_neighbor_entry *entry = alloc_entry(cache, ip);
    sl_neighbor_table_assign_slot(&cache->table, sl_neighbor_entry_slot(cache, entry), ip);
    cache->known++;
    sl_neighbor_entry_start_soliciting(cache, entry, SL_NEIGHBOR_RESOLVING, now_ns);
    return entry;
}

struct sl_neighbor_entry *sl_neighbor_entry_find(struct sl_neighbors *cache, const uint8_t ip[16])
{
    uint32_t slot = sl_neighbor_table_find_slot(&cache->table, ip);
    if (slot == SL_NEIGHBOR_NONE || cache->entry[slot].state == SL_NEIGHBOR_FREE)
        return NULL;
    return &cache->entry[slot];
}

bool sl_neighbor_entry_queue_packet(struct sl_neighbor_entry *entry, struct rte_mbuf *m,
                                    const struct sl_endpoint *to, uint8_t lane)
{
    if (entry->held_count == SL_NEIGHBOR_HOLD) {
        rte_pktmbuf_free(m);
        return false;
    }
    struct sl_neighbor_held *h = &entry->held[entry->held_count++];
    h->m = m;
    h->to = *to;
    h->lane = lane;
    return true;
}

void sl_neighbor_entry_drop_queued_packets(struct sl_neighbor_entry *entry)
{
    for (unsigned i = 0; i < entry->held_count; i++)
        rte_pktmbuf_free(entry->held[i].m);
    entry->held_count = 0;
}

void sl_neighbor_entry_send_queued_packets(struct sl_neighbors *cache,
                                           struct sl_neighbor_entry *entry,
                                           const struct rte_ether_addr *mac)
{
    for (unsigned i = 0; i < entry->held_count; i++) {
        struct sl_neighbor_held *h = &entry->held[i];
        sl_net_encapsulate(cache->net, h->m, &h->to, mac, h->lane);
        cache->host.transmit(cache->host.context, h->m);
    }
    entry->held_count = 0;
}
