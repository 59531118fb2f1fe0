/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Next hops' MAC addresses: ARP (RFC 826) and IPv6 neighbor discovery (RFC 4861), resolved by
 * ourselves because the kernel does not see the port's frames. One owner (the engine's core)
 * writes; workers look up lock-free. Addresses in the mapped form of struct sl_endpoint.
 */
#include <rte_ether.h>
#include <rte_mbuf.h>
#include <stdbool.h>
#include <stdint.h>

#include "ports/net/net.h"

__BEGIN_DECLS

#define SL_NEIGHBORS_MAX 4096 /* on-link next hops; a further one replaces the longest unused */
#define SL_NEIGHBOR_HOLD 2    /* packets held per unresolved next hop */

#define SL_BYSTANDERS_MAX 4 /* most hosts that are remembered although nothing is sent to them */

struct sl_neighbors; /* opaque */

/* A second MAC address that claims an address: this node's, or a neighbor's whose first one still
 * answers. */
struct sl_contender {
    uint8_t ip[16];
    struct rte_ether_addr mac;
    bool mine;
};

/* The host's functions by which the table sends, and reports rivals (once each). Owner's thread. */
struct sl_neighbor_host {
    void *context;
    struct rte_mbuf *(*allocate)(void *context);
    void (*transmit)(void *context, struct rte_mbuf *m);
    void (*rival)(void *context, const struct sl_contender *rival);
    /* Set by a program that shares its address with this node and resolves next hops itself; any
     * thread may call it. It returns false if the MAC is not known now. If NULL, this table
     * resolves next hops and answers for the address. */
    bool (*resolve)(void *context, const uint8_t next_hop[16], struct rte_ether_addr *mac);
};

enum sl_address_state {
    SL_ADDRESS_HELD,
    SL_ADDRESS_ASKING, /* probing; this node does not answer for it yet */
    SL_ADDRESS_TAKEN,  /* another host has it: this node only probes again */
};

struct sl_neighbors *sl_neighbors_create(const struct sl_net *net,
                                         const struct sl_neighbor_host *host);
void sl_neighbors_destroy(struct sl_neighbors *n); /* frees held packets */

/* Owner, or any thread while the owner is stopped: frees held packets. Known MACs and pending
 * requests stay. */
void sl_neighbors_drop_held(struct sl_neighbors *n);

/* Any thread: the MAC of a next hop, if resolved. */
bool sl_neighbor_find(const struct sl_neighbors *n, const uint8_t next_hop[16],
                      struct rte_ether_addr *mac);

/* Owner: sends `m` (payload only, no headers yet) to `to`, wrapping it; resolves the next hop first
   if need be, holding the packet meanwhile. Takes the mbuf. Returns false (and frees it) if it can
   neither be sent nor held. */
bool sl_neighbor_send(struct sl_neighbors *n, struct rte_mbuf *m, const struct sl_endpoint *to,
                      uint8_t lane, uint64_t now_ns);

/* Owner: begins to resolve a next hop that sl_neighbor_find() did not find. */
void sl_neighbor_resolve(struct sl_neighbors *n, const uint8_t next_hop[16], uint64_t now_ns);

/* Owner: a next hop seems silent, maybe because it has another MAC now. The known one is asked, and
 * if it does not answer, everybody is. */
void sl_neighbor_doubt(struct sl_neighbors *n, const uint8_t next_hop[16], uint64_t now_ns);

/* Owner: lists hosts that were lately seen on the link, and to which nothing is sent. Returns how
 * many. */
uint32_t sl_neighbors_bystanders(const struct sl_neighbors *n, uint8_t out[SL_BYSTANDERS_MAX][16]);

/* Owner: when the next hop last answered a question for its MAC; 0: never, or it is not known. */
uint64_t sl_neighbor_confirmed_ns(struct sl_neighbors *n, const uint8_t next_hop[16]);

/* Owner: an ARP or neighbor discovery frame, classified. Answers requests in place, learns,
 * releases held packets. Takes the mbuf. */
void sl_neighbor_input(struct sl_neighbors *n, struct rte_mbuf *m, const struct sl_net_l3 *l3,
                       uint64_t now_ns);

/* Owner: retries, refreshes entries in use before they go stale, and gives up. Returns the next
 * deadline, UINT64_MAX for none until the next send. */
uint64_t sl_neighbor_tick(struct sl_neighbors *n, uint64_t now_ns);

/* Any thread: held packets freed so far because their next hop did not answer. */
uint64_t sl_neighbors_unanswered(const struct sl_neighbors *n);

/* Owner, before the first turn: probes whether our addresses are free, then announces them. On a
 * reopened port it announces them at once. */
void sl_neighbor_start(struct sl_neighbors *n, uint64_t now_ns);

/* Owner: announces our own address to the link (gratuitous ARP, unsolicited neighbor
 * advertisement). */
void sl_neighbor_announce(struct sl_neighbors *n);

__END_DECLS
