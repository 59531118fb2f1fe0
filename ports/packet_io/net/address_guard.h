/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Duplicate address detection (RFC 5227 for IPv4; RFC 4862, section 5.4, for IPv6). The node probes
 * its addresses before using them, and afterward detects conflicts and defends them. Runs on the
 * engine thread, as part of the neighbor table.
 */
#include <rte_ether.h>
#include <stdint.h>

#include "lib/base/macros.h"
#include "ports/packet_io/net/neighbor.h"
#include "ports/packet_io/net/neighbor_msg.h"

__BEGIN_DECLS

/*
 * RFC 5227 spends up to seven seconds on three probes, but on a working link a reply takes about a
 * millisecond. To keep startup fast, we probe for only 150 ms, and still yield the address if an
 * ARP reply arrives within SL_ADDRESS_NEW_NS.
 */
#define SL_ADDRESS_PROBES   3
#define SL_ADDRESS_PROBE_NS (50 * SL_MILLISECOND_NS)
#define SL_ADDRESS_NEW_NS   (5 * SL_SECOND_NS)
#define SL_ADDRESS_WAIT_NS  (5 * SL_SECOND_NS) /* delay before probing again after a conflict */
#define SL_ADDRESS_ECHO_NS \
    (500 * SL_MILLISECOND_NS)                    /* time for our own probes to stop looping back */
#define SL_ADDRESS_DEFEND_NS (10 * SL_SECOND_NS) /* RFC 5227's DEFEND_INTERVAL */
#define SL_ADDRESS_CONFLICT_NS \
    (60 * SL_SECOND_NS)                   /* a conflict expires if not seen for this long */
#define SL_ADDRESS_REPORT_NS SL_SECOND_NS /* minimum interval between conflict reports */

struct sl_address_guard {
    uint32_t state; /* enum sl_address_state; readable by any thread */
    uint8_t probes;
    uint64_t conflict_mac; /* packed MAC of the conflicting host, or 0; readable by any thread */
    uint64_t conflict_ns, reported_ns;
    uint64_t started_ns; /* when probing started, or 0 */
    uint64_t next_ns;    /* when the next probe is sent, or probing ends; unused while HELD */
    uint64_t defended_ns;
};

void sl_address_guard_start(struct sl_neighbors *cache, uint64_t now_ns);

/* Run the timers. Returns the next deadline, or UINT64_MAX if there is none. */
uint64_t sl_address_guard_tick(struct sl_neighbors *cache, uint64_t now_ns);

/* Check a received ARP or ND message for a conflict with this node's addresses. */
void sl_address_guard_check_conflict(struct sl_neighbors *cache, const struct sl_neighbor_msg *msg,
                                     uint64_t now_ns);

/* Return the state of duplicate address detection. Thread-safe. */
enum sl_address_state sl_neighbors_address_state(const struct sl_neighbors *cache);

/*
 * Return true, and set *mac, if another host has recently used or probed one of our addresses.
 * Thread-safe.
 */
bool sl_neighbors_get_conflict(const struct sl_neighbors *cache, struct rte_ether_addr *mac);

__END_DECLS
