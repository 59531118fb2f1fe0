/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Next hop -> MAC, read by any thread while one thread writes. Internal to the neighbor layer.
 *
 * Buckets of eight slots, two to a cache line; a full bucket makes room by forgetting its
 * longest unused entry, so nothing moves and a slot's number is an entry's name for its life.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include <rte_ether.h>

#include "ports/net/address_guard.h"
#include "ports/net/neighbor.h"

__BEGIN_DECLS

#define SL_NEIGHBOR_WAYS  8
#define SL_NEIGHBOR_SLOTS (2 * SL_NEIGHBORS_MAX) /* half full at most: few buckets overflow */
#define SL_NEIGHBOR_NONE  UINT32_MAX

struct sl_neighbor_slot {
    uint64_t ip[2]; /* the owner writes, with `mac` invalid */
    uint64_t mac;   /* VALID | replacements of this slot (15 bits) | MAC (48 bits); owner writes */
    uint32_t used;  /* any thread sets it if it is clear; the owner clears it */
    uint32_t pad;
};

struct sl_neighbor_table {
    struct sl_neighbor_slot *slot;
    uint32_t seed;
};

/* Any thread. */
bool sl_neighbor_table_find(const struct sl_neighbor_table *t, const uint8_t ip[16],
                            struct rte_ether_addr *mac);

/* Owner. The first slot of the address's bucket. */
uint32_t sl_neighbor_table_bucket(const struct sl_neighbor_table *t, const uint8_t ip[16]);

/* Owner. The slot that holds `ip`, valid or not, or SL_NEIGHBOR_NONE. */
uint32_t sl_neighbor_table_lookup(const struct sl_neighbor_table *t, const uint8_t ip[16]);

/* Owner. Gives the slot to another address, without a MAC yet; all zero frees it. */
void sl_neighbor_table_assign(struct sl_neighbor_table *t, uint32_t slot, const uint8_t ip[16]);

/* Owner. Sets the slot's MAC address. */
void sl_neighbor_table_set_mac(struct sl_neighbor_table *t, uint32_t slot,
                               const struct rte_ether_addr *mac);
bool sl_neighbor_table_mac(const struct sl_neighbor_table *t, uint32_t slot,
                           struct rte_ether_addr *mac);
void sl_neighbor_table_ip(const struct sl_neighbor_table *t, uint32_t slot, uint8_t ip[16]);

/* Owner. Returns whether the slot was used since the last call. */
bool sl_neighbor_table_take_used(struct sl_neighbor_table *t, uint32_t slot);

/* ---- entries: only for the owner, because workers only read the table ---- */

#define SL_NEIGHBOR_TRIES   4 /* questions before a next hop is given up */
#define SL_NEIGHBOR_UNICAST 2 /* questions that go to the known MAC; the rest are broadcast */

enum sl_neighbor_state {
    SL_NEIGHBOR_FREE,
    SL_NEIGHBOR_RESOLVING,  /* no MAC, questions under way */
    SL_NEIGHBOR_REACHABLE,  /* MAC known; refreshed if used past REACHABLE_NS */
    SL_NEIGHBOR_REFRESHING, /* MAC known, questions under way */
    SL_NEIGHBOR_CONTESTED,  /* another MAC claims the address: the known one is asked quickly */
};

struct sl_neighbor_held {
    struct rte_mbuf *m;
    struct sl_endpoint to;
    uint8_t lane;
};

/* The owner's part of a slot: open questions, and frames that wait for the answer. */
struct sl_neighbor_entry {
    TAILQ_ENTRY(sl_neighbor_entry) asking;
    enum sl_neighbor_state state;
    uint8_t tries;
    uint8_t held_count;
    uint64_t retry_ns;
    uint64_t confirmed_ns;
    uint64_t last_used_ns;
    uint64_t contested_ns;       /* when a claim of another MAC last made us ask */
    struct rte_ether_addr rival; /* the other MAC; zero: none since the known one was found gone */
    uint64_t rival_reported_ns;
    struct sl_neighbor_held held[SL_NEIGHBOR_HOLD];
};

/* Sorted by retry_ns. That is also the order of insertion, because all entries wait equally
 * long. */
TAILQ_HEAD(sl_neighbor_queue, sl_neighbor_entry);

struct sl_neighbors {
    struct sl_neighbor_table table;
    const struct sl_net *net;
    struct sl_neighbor_host host;
    struct sl_address_guard guard;
    struct sl_neighbor_entry *entry;
    struct sl_neighbor_queue asking, contested;
    uint32_t known; /* entries not SL_NEIGHBOR_FREE */
    uint8_t bystanders[SL_BYSTANDERS_MAX][16];
    uint32_t bystander_count; /* total so far; the next replaces the oldest */
    uint32_t sweep_at;
    uint64_t sweep_ns;
    uint64_t unanswered; /* owner writes, any thread reads */
};

struct sl_neighbor_entry *sl_neighbor_entry_find(struct sl_neighbors *n, const uint8_t ip[16]);

/* Takes a free slot of the address's bucket, else its longest unused, and asks. */
struct sl_neighbor_entry *sl_neighbor_entry_add(struct sl_neighbors *n, const uint8_t ip[16],
                                                uint64_t now_ns);

void sl_neighbor_entry_forget(struct sl_neighbors *n, struct sl_neighbor_entry *e);

/* Sends one request, and appends the entry to its retry queue. */
void sl_neighbor_entry_ask(struct sl_neighbors *n, struct sl_neighbor_entry *e, uint64_t now_ns);
/* Removes the entry from its retry queue. Call it before changing the entry's state. */
void sl_neighbor_entry_stop_asking(struct sl_neighbors *n, struct sl_neighbor_entry *e);
void sl_neighbor_entry_start_asking(struct sl_neighbors *n, struct sl_neighbor_entry *e,
                                    enum sl_neighbor_state state, uint64_t now_ns);

/* Keeps a frame until the MAC is known, and owns it from here. false: no room, it was dropped. */
bool sl_neighbor_entry_hold(struct sl_neighbor_entry *e, struct rte_mbuf *m,
                            const struct sl_endpoint *to, uint8_t lane);
void sl_neighbor_entry_release_held(struct sl_neighbors *n, struct sl_neighbor_entry *e,
                                    const struct rte_ether_addr *mac);
void sl_neighbor_entry_drop_held(struct sl_neighbor_entry *e);

static inline uint32_t sl_neighbor_entry_slot(const struct sl_neighbors *n,
                                              const struct sl_neighbor_entry *e)
{
    return (uint32_t)(e - n->entry);
}

static inline bool sl_neighbor_entry_is_asking(const struct sl_neighbor_entry *e)
{
    return e->state >= SL_NEIGHBOR_RESOLVING && e->state != SL_NEIGHBOR_REACHABLE;
}

__END_DECLS
