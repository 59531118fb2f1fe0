/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * DPDK implementation of the engine's host interface (lib/host/host.h). It sends frames in mbufs,
 * adds events to the feed, and frees retired memory with call_rcu. Runs on the engine core.
 */
#include <rte_mempool.h>
#include <stdint.h>

#include "dataplane/datapath/handoff.h"
#include "dataplane/datapath/reclaim.h"
#include "dataplane/datapath/transmitter.h"
#include "lib/crypto/sign/ed25519.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/feed/feed.h"
#include "lib/host/fast.h"
#include "lib/host/host.h"
#include "lib/host/icmp_log.h"
#include "lib/store/view/published.h"
#include "ports/os/icmp/ping.h"
#include "ports/packet_io/device/port.h"
#include "ports/packet_io/net/neighbor.h"

__BEGIN_DECLS

/*
 * The engine core's TX state for one port. The mbuf pool must not be used while the port is closed
 * or missing (sl_port_is_lost()).
 */
struct sl_engine_port {
    struct sl_engine_host *host;
    struct sl_port *port;
    const struct sl_net *net;
    struct rte_mempool *pool;
    struct sl_neighbors *neighbors;
    struct sl_transmitter *transmitter;
    /* External next-hop resolver (see struct sl_neighbor_host), or NULL to use ARP and ND. */
    bool (*resolve)(void *context, const uint8_t next_hop[16], uint8_t mac[6]);
    void *resolve_context;
    bool is_down;         /* reported to the engine as down; used only with two planes */
    struct sl_ping *ping; /* ICMP sockets of a kernel UDP port, or NULL */
    /* A polled port sends and receives ICMP itself. */
    uint64_t echo_token; /* random payload of its echo requests */
    struct sl_icmp_log icmp;
};

struct sl_engine_host {
    uint64_t now_ns;  /* the engine's current time, which never goes backward */
    uint64_t date_ns; /* cached CLOCK_REALTIME for events, or 0 if not read yet */
    uint64_t sent;    /* packets sent so far */
    struct sl_engine_port ports[SL_PLANES];
    uint32_t port_count;
    const struct sl_view *view;
    struct sl_lane *lane;
    struct sl_counters *counters;
    struct sl_feed *feed;
    uint64_t self_id;
    uint32_t frame_bytes;
    struct sl_handoff *handoff;
    struct sl_reclaim *reclaim;
    const struct sl_private_key *node_key; /* NULL if signing is off */
};

struct sl_host sl_engine_host(struct sl_engine_host *host);

/* Timestamp an event and add it to the event feed, in the same way as the engine's own events. */
void sl_engine_host_emit_event(struct sl_engine_host *host, const struct sl_event *event);

/*
 * Report that another local process tried to use this node's address. `contender` describes that
 * process.
 */
void sl_engine_host_emit_address_conflict(struct sl_engine_host *host,
                                          const struct sl_endpoint *address, const char *contender);

/*
 * Return the callbacks with which the neighbor table sends on this port's mbuf pool and TX queue.
 */
struct sl_neighbor_host sl_engine_port_neighbor_ops(struct sl_engine_port *port);

/*
 * Return `m` if the port can send it, or else free it and return a copy from the port's pool. `m`
 * must have one segment. If the port is lost or its pool is empty, count a drop and return NULL.
 */
struct rte_mbuf *sl_engine_port_adopt_mbuf(struct sl_engine_port *port, struct rte_mbuf *m);

/*
 * Add headers to the UDP payload in `m` and send it on the plane of `to`, consuming `m`. `flow`
 * selects the source port (see struct sl_buffer) and must be 0 if the plane has no ECMP ports.
 */
void sl_engine_host_send(struct sl_engine_host *host, struct rte_mbuf *m,
                         const struct sl_endpoint *to, uint32_t flow);

/* Record an SL_NET_ICMP packet, and free it. */
void sl_engine_port_handle_icmp(struct sl_engine_port *port, struct rte_mbuf *m,
                                const struct sl_net_l3 *l3);

__END_DECLS
