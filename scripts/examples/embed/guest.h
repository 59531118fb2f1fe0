/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Embeds a node on port 0 of a single-core forwarder. Include it in one C file. It is configured
 * through the environment, so the application's command line is unchanged:
 *
 *     STARLING_NAME, STARLING_ADDRESS, STARLING_SEED   required; the network is a /24
 *     STARLING_KEYS        the text of the cluster's key file
 *     STARLING_INSECURE    if set, the node may run without keys, and so without encryption
 *     STARLING_FAST        if set, enables fast probing of the next hops
 *     STARLING_SOCKET      path of a control socket
 *     STARLING_TELEMETRY   if set, DPDK's telemetry shows the node
 *     STARLING_SAVED       file in which the next hops persist across restarts
 *
 * Next hops are the members with the tag role=hop. docs/l3fwd.md explains the parts. */
#include <arpa/inet.h>
#include <rte_cycles.h>
#include <rte_ethdev.h>
#include <starling/dpdk.h>
#include <starling/pool.h>
#include <stdio.h>
#include <stdlib.h>

#define GUEST_BURST  32
#define GUEST_ROUNDS 64 /* under full load, poll the node once in this many iterations */

static struct {
    struct sl_dpdk *dpdk; /* NULL if startup failed, which makes all calls no-ops */
    struct sl_pool *hops;
    unsigned rounds;
    bool is_behind; /* the last burst was full, so more packets are queued */
} guest;

static inline struct sl_endpoint guest_endpoint_from_env(const char *variable)
{
    const in_addr_t ip = inet_addr(getenv(variable) != NULL ? getenv(variable) : "0.0.0.0");
    return sl_endpoint_v4((const uint8_t *)&ip, SL_UDP_PORT);
}

static inline FILE *guest_open_saved_hops(const char *mode)
{
    return getenv("STARLING_SAVED") != NULL ? fopen(getenv("STARLING_SAVED"), mode) : NULL;
}

static inline void guest_log(void *context, int level, const char *line)
{
    (void)context;
    fprintf(stderr, "<%d>starling: %s\n", level, line);
}

/* Call this on the forwarding thread. tx_queue is that thread's TX queue on port 0. */
static inline void guest_open(struct rte_mempool *packets, uint16_t tx_queue)
{
    const struct sl_node_options node = {
        .size_bytes = sizeof(node),
        .cluster = "demo",
        .name = getenv("STARLING_NAME"),
        .v4 = guest_endpoint_from_env("STARLING_ADDRESS"),
        .profile = "fast",
        .keys = getenv("STARLING_KEYS"),
        .is_insecure = getenv("STARLING_INSECURE") != NULL,
        .neighbor_tag = getenv("STARLING_FAST") != NULL ? "role=hop" : NULL,
    };
    const struct sl_dpdk_options options = {
        .size_bytes = sizeof(options),
        .node = &node,
        .v4.prefix_bits = 24,
        .packets = packets,
        .workers = 1,
        .first_queue = tx_queue,
        .has_telemetry = getenv("STARLING_TELEMETRY") != NULL,
        .control_socket = getenv("STARLING_SOCKET"),
        .log = guest_log,
    };
    const struct sl_endpoint seed = guest_endpoint_from_env("STARLING_SEED");
    const struct sl_pool_options filter = {.size_bytes = sizeof(filter), .tag = "role=hop"};
    struct sl_pool_member saved[64];
    char errbuf[SL_ERRBUF_SIZE];
    if (sl_dpdk_attach(&options, &guest.dpdk, errbuf) != 0)
        fprintf(stderr, "starling: %s\n", errbuf);
    sl_pool_create(sl_dpdk_node(guest.dpdk), &filter, &guest.hops);
    FILE *file = guest_open_saved_hops("rb");
    if (file != NULL) {
        sl_pool_restore(guest.hops, saved, (unsigned)fread(saved, sizeof(*saved), 64, file));
        fclose(file);
    }
    sl_dpdk_begin(guest.dpdk, 0);
    sl_node_join(sl_dpdk_node(guest.dpdk), 0, &seed, 1);
}

static inline uint16_t guest_rx(uint16_t port, struct rte_mbuf **packets, uint16_t count)
{
    guest.is_behind |= count >= GUEST_BURST;
    return port == 0 ? sl_dpdk_rx(guest.dpdk, 0, packets, count) : count;
}

/* Call this in every loop iteration. Returns false if polling was skipped due to an RX backlog. */
static inline bool guest_poll(void)
{
    const bool must_wait = guest.is_behind && ++guest.rounds % GUEST_ROUNDS != 0;
    guest.is_behind = false;
    if (must_wait)
        return false;
    sl_pool_refresh(guest.hops);
    sl_dpdk_poll(guest.dpdk, 0);
    return true;
}

/* Writes the MAC address of the next hop for a key. Without a next hop it writes the port's own, so
 * that the switch drops the packets. */
static inline void guest_next_hop(uint64_t key, uint8_t mac[6])
{
    struct sl_pool_member hop = {.size_bytes = sizeof(hop)};
    if (sl_pool_pick(guest.hops, key, &hop, 1) != 1 || !sl_dpdk_mac(guest.dpdk, &hop.v4, mac))
        rte_eth_macaddr_get(0, (struct rte_ether_addr *)mac);
}

static inline bool guest_has_left(void)
{
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    return sl_node_next_event(sl_dpdk_node(guest.dpdk), &event) == 0 &&
           event.type == SL_EVENT_SELF_LEFT;
}

/* Leaves the cluster gracefully, so that other members do not have to detect a failure. */
static inline void guest_close(void)
{
    struct rte_mbuf *packets[GUEST_BURST];
    struct sl_pool_member hops[64] = {{.size_bytes = sizeof(hops[0])}};
    const int count = sl_pool_members(guest.hops, 0, hops, 64);
    FILE *file = count > 0 ? guest_open_saved_hops("wb") : NULL;
    if (file != NULL) {
        fwrite(hops, sizeof(*hops), (size_t)count, file);
        fclose(file);
    }
    const uint64_t end = rte_rdtsc() + 65 * rte_get_tsc_hz(); /* a leave can take a minute */
    const bool leaves = sl_node_leave(sl_dpdk_node(guest.dpdk), 0) == 0;
    while (leaves && !guest_has_left() && rte_rdtsc() < end) {
        const uint16_t received = rte_eth_rx_burst(0, 0, packets, GUEST_BURST);
        rte_pktmbuf_free_bulk(packets, sl_dpdk_rx(guest.dpdk, 0, packets, received));
        sl_dpdk_poll(guest.dpdk, 0);
    }
    sl_pool_destroy(guest.hops);
    sl_dpdk_detach(guest.dpdk);
}
