/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Neighbor cache: resolves next hops with ARP (RFC 826) and IPv6 neighbor discovery (RFC 4861),
 * because the port bypasses the kernel. IPv4 addresses are in IPv4-mapped form.
 *
 * The engine thread owns the cache, and only it may call these functions unless noted otherwise.
 * Workers perform lock-free lookups.
 */
#include <rte_ether.h>
#include <rte_mbuf.h>
#include <stdint.h>

#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

#define SL_NEIGHBORS_MAX 4096 /* nominal capacity; a full bucket evicts its LRU entry */
#define SL_NEIGHBOR_HOLD 2    /* packets held per unresolved next hop */

/* Number of recent ARP and ND senders to remember among those that have no cache entry. */
#define SL_SEEN_HOSTS_MAX 4

struct sl_neighbors; /* opaque */

/*
 * An address conflict: `mac` claims an address of this node, or of a neighbor whose cached MAC
 * address still responds.
 */
struct sl_address_conflict {
    uint8_t ip[16];
    struct rte_ether_addr mac;
    bool is_local;
};

/* Callbacks for sending packets and reporting address conflicts, called on the engine thread. */
struct sl_neighbor_host {
    void *context;
    struct rte_mbuf *(*allocate)(void *context);
    void (*transmit)(void *context, struct rte_mbuf *m);
    void (*report_conflict)(void *context, const struct sl_address_conflict *conflict);
    /*
     * Optional external resolver, for an application that shares its address with the node and
     * handles ARP and ND itself. Returns false if the MAC address is unknown. Must be thread-safe.
     */
    bool (*resolve)(void *context, const uint8_t next_hop[16], struct rte_ether_addr *mac);
};

enum sl_address_state {
    SL_ADDRESS_HELD,
    SL_ADDRESS_PROBING,   /* duplicate address detection is in progress */
    SL_ADDRESS_DUPLICATE, /* another host uses the address; the node only retries the probes */
};

struct sl_neighbors *sl_neighbors_create(const struct sl_net *net,
                                         const struct sl_neighbor_host *host);
void sl_neighbors_destroy(struct sl_neighbors *cache); /* also frees packets awaiting resolution */

/*
 * Free the packets that await resolution, but keep the entries. Any thread may call this while the
 * engine is stopped.
 */
void sl_neighbors_drop_queued_packets(struct sl_neighbors *cache);

/* Look up a next hop's MAC address. Returns false if it is unresolved. Thread-safe. */
bool sl_neighbor_find(const struct sl_neighbors *cache, const uint8_t next_hop[16],
                      struct rte_ether_addr *mac);

/*
 * Add headers to the payload in `m` and send it, or queue it until the next hop is resolved. Always
 * consumes the mbuf. Returns false if the packet was dropped.
 */
bool sl_neighbor_send(struct sl_neighbors *cache, struct rte_mbuf *m, const struct sl_endpoint *to,
                      uint8_t lane, uint64_t now_ns);

/* Start resolving a next hop that sl_neighbor_find() did not find. */
void sl_neighbor_resolve(struct sl_neighbors *cache, const uint8_t next_hop[16], uint64_t now_ns);

/*
 * Reverify an unresponsive next hop, whose MAC address may have changed. Sends unicast requests
 * first, then broadcasts.
 */
void sl_neighbor_reverify(struct sl_neighbors *cache, const uint8_t next_hop[16], uint64_t now_ns);

/* List recently seen on-link hosts that had no cache entry, and return their number. */
uint32_t sl_neighbors_list_seen_hosts(const struct sl_neighbors *cache,
                                      uint8_t out[SL_SEEN_HOSTS_MAX][16]);

/*
 * Return when the next hop's MAC address was last confirmed, or 0 if it is not cached or not yet
 * resolved.
 */
uint64_t sl_neighbor_confirmed_ns(struct sl_neighbors *cache, const uint8_t next_hop[16]);

/*
 * Handle a classified ARP or ND packet: update the cache, send any queued packets, and reply to
 * requests. Consumes the mbuf.
 */
void sl_neighbor_input(struct sl_neighbors *cache, struct rte_mbuf *m, const struct sl_net_l3 *l3,
                       uint64_t now_ns);

/*
 * Retry requests, refresh entries that are in use, and remove those that failed. Returns the next
 * deadline, or UINT64_MAX if nothing is due before the next send.
 */
uint64_t sl_neighbor_tick(struct sl_neighbors *cache, uint64_t now_ns);

/*
 * Return the number of queued packets dropped because resolution failed or their entry was evicted.
 * Thread-safe.
 */
uint64_t sl_neighbors_unresolved_drops(const struct sl_neighbors *cache);

/*
 * Start duplicate address detection, after which the addresses are announced. Call this before the
 * first tick. On a reopened port, it announces them immediately. Does nothing if there is an
 * external resolver.
 */
void sl_neighbor_start_address_guard(struct sl_neighbors *cache, uint64_t now_ns);

/* Send a gratuitous ARP and unsolicited neighbor advertisements for the node's addresses. */
void sl_neighbor_announce(struct sl_neighbors *cache);

__END_DECLS
