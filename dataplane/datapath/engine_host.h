/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The engine's host (lib/api/host.h) in the daemon: frames go into mbufs, events into the
 * feed, retired memory to call_rcu. Owner: the engine's core. */
#include <rte_mempool.h>
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/handoff.h"
#include "dataplane/datapath/reclaim.h"
#include "dataplane/datapath/transmitter.h"
#include "lib/api/fast.h"
#include "lib/api/host.h"
#include "lib/crypto/sign/ed25519.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/feed/feed.h"
#include "lib/store/view/published.h"
#include "ports/device/port.h"
#include "ports/net/neighbor.h"

__BEGIN_DECLS

/* What the engine's core sends through in one plane. Each plane may have a pool of its own, which
 * nobody uses while the port is lost. */
struct sl_engine_port {
    struct sl_engine_host *host;
    struct sl_port *port;
    const struct sl_net *net;
    struct rte_mempool *pool;
    struct sl_neighbors *neighbors;
    struct sl_transmitter *transmitter;
    /* See struct sl_neighbor_host. NULL: the node resolves next hops itself. */
    bool (*resolve)(void *context, const uint8_t next_hop[16], uint8_t mac[6]);
    void *resolve_context;
    bool is_down; /* one of two planes, of which the engine knows that it has no link */
};

struct sl_engine_host {
    uint64_t now_ns;  /* time of the running step */
    uint64_t date_ns; /* now_ns by CLOCK_REALTIME; 0: no event has needed it yet */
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
    const struct sl_private_key *node_key; /* NULL: this node signs nothing */
};

struct sl_host sl_engine_host(struct sl_engine_host *host);

/* Adds an event to the feed, as the engine does. */
void sl_engine_host_notify(struct sl_engine_host *host, const struct sl_event *event);

/* Adds an address conflict event for another process of this host that wanted this node's address.
 * `rival` names the process, because it has no MAC address of its own. */
void sl_engine_host_notify_rival(struct sl_engine_host *host, const struct sl_endpoint *address,
                                 const char *rival);

/* Returns the send functions for the neighbor table; they use the same pool and queue. */
struct sl_neighbor_host sl_engine_port_neighbors(struct sl_engine_port *port);

/* Returns the packet, or a copy of it if it is not of the port's pool. Takes the packet, which has
 * one segment. NULL: the port is lost or its pool empty, which is counted. */
struct rte_mbuf *sl_engine_port_own(struct sl_engine_port *port, struct rte_mbuf *m);

/* Sends a bare payload in the plane of `to`, and takes it. flow: see struct sl_buffer; 0 if
 * the plane has no spare ports. */
void sl_engine_host_send(struct sl_engine_host *host, struct rte_mbuf *m,
                         const struct sl_endpoint *to, uint32_t flow);

__END_DECLS
