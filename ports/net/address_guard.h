/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Finds out whether this node's addresses are free (RFC 5227 for IPv4, RFC 4862 section 5.4 for
 * IPv6): asks before using them, and later notices and answers hosts that claim them. Part of the
 * neighbors' owner.
 */
#include <rte_ether.h>
#include <stdint.h>

#include "lib/api/macros.h"
#include "ports/net/claim.h"
#include "ports/net/neighbor.h"

__BEGIN_DECLS

/* RFC 5227 probes three times within seven seconds, because a bridge may take that long to forward.
 * On a working link a holder answers within a millisecond, and an edge cluster detects a death
 * within 110 ms. So the start waits for only three probes in 150 ms, and the new node still gives
 * way to an answer that comes within SL_ADDRESS_NEW_NS. */
#define SL_ADDRESS_PROBES    3
#define SL_ADDRESS_PROBE_NS  50000000ull
#define SL_ADDRESS_NEW_NS    5000000000ull
#define SL_ADDRESS_WAIT_NS   5000000000ull /* until an address that was in use is asked for again */
#define SL_ADDRESS_ECHO_NS   500000000ull  /* an own frame that loops is back by then */
#define SL_ADDRESS_DEFEND_NS (10 * SL_SECOND_NS) /* RFC 5227's DEFEND_INTERVAL */
#define SL_ADDRESS_RIVAL_NS  60000000000ull      /* a rival that is silent this long is gone */
#define SL_ADDRESS_REPORT_NS SL_SECOND_NS        /* between two reports of a rival */

struct sl_address_guard {
    uint32_t state; /* enum sl_address_state; owner writes, any thread reads */
    uint8_t probes;
    uint64_t rival; /* the rival's MAC, 0 = none; owner writes, any thread reads */
    uint64_t rival_ns, reported_ns;
    uint64_t started_ns; /* when it began to ask, 0 = not yet */
    uint64_t next_ns;    /* when the next probe is sent, or probing ends; unused while HELD */
    uint64_t defended_ns;
};

void sl_address_guard_start(struct sl_neighbors *n, uint64_t now_ns);

/* Returns the next deadline, UINT64_MAX for none. */
uint64_t sl_address_guard_tick(struct sl_neighbors *n, uint64_t now_ns);

/* Looks at every claim and question that comes in. */
void sl_address_guard_note(struct sl_neighbors *n, const struct sl_neighbor_claim *claim,
                           uint64_t now_ns);

/* Any thread. */
enum sl_address_state sl_neighbors_address(const struct sl_neighbors *n);

/* Any thread: returns whether another MAC address claims or probes an address of ours. */
bool sl_neighbors_rival(const struct sl_neighbors *n, struct rte_ether_addr *mac);

__END_DECLS
