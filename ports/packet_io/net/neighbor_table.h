/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Storage for the neighbor cache: an eight-way set-associative table from IP to MAC address, with
 * one writer and lock-free readers. A full bucket evicts its least recently used entry. Entries
 * never move, so the slot index identifies an entry.
 *
 * Except for sl_neighbor_table_find_mac(), only the engine thread may call these functions.
 */
#include <stdint.h>
#include <sys/queue.h>

#include <rte_ether.h>

#include "ports/packet_io/net/address_guard.h"
#include "ports/packet_io/net/neighbor.h"

__BEGIN_DECLS

#define SL_NEIGHBOR_WAYS  8
#define SL_NEIGHBOR_SLOTS (2 * SL_NEIGHBORS_MAX) /* 50% nominal load, so few buckets overflow */
#define SL_NEIGHBOR_NONE  UINT32_MAX

struct sl_neighbor_slot {
    uint64_t ip[2]; /* written only while `mac` is invalid */
    uint64_t mac;   /* VALID bit | 15-bit reuse counter | 48-bit MAC address */
    uint32_t used;  /* set by readers, cleared by the engine thread */
    uint32_t pad;
};

struct sl_neighbor_table {
    struct sl_neighbor_slot *slot;
    uint32_t seed;
};

/* Look up a MAC address and mark the slot as used. Lock-free and safe on any thread. */
bool sl_neighbor_table_find_mac(const struct sl_neighbor_table *table, const uint8_t ip[16],
                                struct rte_ether_addr *mac);

/* Return the index of the first slot in the address's bucket. */
uint32_t sl_neighbor_table_bucket(const struct sl_neighbor_table *table, const uint8_t ip[16]);

/* Return the slot that holds `ip`, resolved or not, or SL_NEIGHBOR_NONE. */
uint32_t sl_neighbor_table_find_slot(const struct sl_neighbor_table *table, const uint8_t ip[16]);

/* Assign a slot to an address and invalidate its MAC. An all-zero address frees the slot. */
void sl_neighbor_table_assign_slot(struct sl_neighbor_table *table, uint32_t slot,
                                   const uint8_t ip[16]);

/* Set the slot's MAC address and make it visible to readers. */
void sl_neighbor_table_set_mac(struct sl_neighbor_table *table, uint32_t slot,
                               const struct rte_ether_addr *mac);
bool sl_neighbor_table_get_mac(const struct sl_neighbor_table *table, uint32_t slot,
                               struct rte_ether_addr *mac);
void sl_neighbor_table_get_ip(const struct sl_neighbor_table *table, uint32_t slot, uint8_t ip[16]);

/* Return true if a reader has used the slot since the last call. */
bool sl_neighbor_table_test_and_clear_used(struct sl_neighbor_table *table, uint32_t slot);

/* ---- Resolution state (engine thread only) ---- */

#define SL_NEIGHBOR_TRIES   4 /* requests before an entry is removed */
#define SL_NEIGHBOR_UNICAST 2 /* unicast requests before falling back to broadcast */

enum sl_neighbor_state {
    SL_NEIGHBOR_FREE,
    SL_NEIGHBOR_RESOLVING,  /* MAC unknown; requests in progress */
    SL_NEIGHBOR_REACHABLE,  /* MAC known; refreshed if used past REACHABLE_NS */
    SL_NEIGHBOR_REFRESHING, /* MAC known; requests in progress */
    SL_NEIGHBOR_CONTESTED,  /* MAC in doubt; being verified with fast unicast requests */
};

struct sl_neighbor_held {
    struct rte_mbuf *m;
    struct sl_endpoint to;
    uint8_t lane;
};

/* Per-slot state that only the engine thread uses: retries and queued packets. */
struct sl_neighbor_entry {
    TAILQ_ENTRY(sl_neighbor_entry) retry_link;
    enum sl_neighbor_state state;
    uint8_t tries;
    uint8_t held_count;
    uint64_t retry_ns;
    uint64_t confirmed_ns;
    uint64_t last_used_ns;
    uint64_t contested_ns;              /* when a conflicting message last triggered verification */
    struct rte_ether_addr conflict_mac; /* all zero if there is no conflict */
    uint64_t conflict_reported_ns;
    struct sl_neighbor_held held[SL_NEIGHBOR_HOLD];
};

/* Retry queue. All its entries have the same timeout, so FIFO order is also deadline order. */
TAILQ_HEAD(sl_neighbor_queue, sl_neighbor_entry);

struct sl_neighbors {
    struct sl_neighbor_table table;
    const struct sl_net *net;
    struct sl_neighbor_host host;
    struct sl_address_guard guard;
    struct sl_neighbor_entry *entry;
    struct sl_neighbor_queue soliciting, contested;
    uint32_t known; /* number of entries in use */
    uint8_t seen_hosts[SL_SEEN_HOSTS_MAX][16];
    uint32_t seen_host_count; /* hosts ever added to the circular buffer seen_hosts */
    uint32_t sweep_at;
    uint64_t sweep_ns;
    uint64_t unresolved_drops; /* packets dropped while awaiting a MAC; readable by any thread */
};

struct sl_neighbor_entry *sl_neighbor_entry_find(struct sl_neighbors *cache, const uint8_t ip[16]);

/* Create an entry, evicting the bucket's LRU entry if necessary, and start resolving it. */
struct sl_neighbor_entry *sl_neighbor_entry_add(struct sl_neighbors *cache, const uint8_t ip[16],
                                                uint64_t now_ns);

void sl_neighbor_entry_remove(struct sl_neighbors *cache, struct sl_neighbor_entry *entry);

/* Sends one request, and appends the entry to its retry queue. */
void sl_neighbor_entry_solicit(struct sl_neighbors *cache, struct sl_neighbor_entry *entry,
                               uint64_t now_ns);
/* Removes the entry from its retry queue. Call it before changing the entry's state. */
void sl_neighbor_entry_cancel_retry(struct sl_neighbors *cache, struct sl_neighbor_entry *entry);
void sl_neighbor_entry_start_soliciting(struct sl_neighbors *cache, struct sl_neighbor_entry *entry,
                                        enum sl_neighbor_state state, uint64_t now_ns);

/* Queue a packet until the MAC is resolved. If the queue is full, free it and return false. */
bool sl_neighbor_entry_queue_packet(struct sl_neighbor_entry *entry, struct rte_mbuf *m,
                                    const struct sl_endpoint *to, uint8_t lane);
void sl_neighbor_entry_send_queued_packets(struct sl_neighbors *cache,
                                           struct sl_neighbor_entry *entry,
                                           const struct rte_ether_addr *mac);
void sl_neighbor_entry_drop_queued_packets(struct sl_neighbor_entry *entry);

static inline uint32_t sl_neighbor_entry_slot(const struct sl_neighbors *cache,
                                              const struct sl_neighbor_entry *entry)
{
    return (uint32_t)(entry - cache->entry);
}

static inline bool sl_neighbor_entry_is_soliciting(const struct sl_neighbor_entry *entry)
{
    return entry->state >= SL_NEIGHBOR_RESOLVING && entry->state != SL_NEIGHBOR_REACHABLE;
}

__END_DECLS
