/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member of a cluster inside a DPDK program that owns its port. The program receives as always
 * and passes each burst to sl_dpdk_rx(), which takes the node's packets and leaves the rest.
 *
 * Either the node has IP addresses of its own on that port, and answers for them (ARP, neighbour
 * discovery, ping); or it shares those of a program that has a network stack: then only gossip is
 * the node's, and the program says where packets go (`resolve`).
 *
 * Workers: each thread of the program that receives is a worker of the node, with the number of its
 * queue. Worker 0 also runs the engine, which decides everything, in sl_dpdk_poll(). It need not
 * receive: it may be a service core or a control thread.
 *
 *   sl_dpdk_begin(dpdk, worker);
 *   while (...) {
 *       n = rte_eth_rx_burst(port, queue, packets, 32);
 *       n = sl_dpdk_rx(dpdk, worker, packets, n);
 *       ... the program's own work, with members.h and pool.h ...
 *       sl_dpdk_poll(dpdk, worker);
 *   }
 *   sl_dpdk_end(dpdk, worker);
 *
 * Readers: each worker that has begun may call the functions that read members, state and pools.
 * Other threads that do so register with liburcu (urcu_qsbr_register_thread()). The node reuses
 * what it has replaced when all these threads have reported a quiescent state, workers by
 * sl_dpdk_poll(): one that neither does so nor pauses or ends holds up news and refreshed pools.
 * sl_pool_refresh() never waits, but computes for up to 3 ms; sl_pool_destroy() may wait for them.
 *
 * UDP ports: that of the node's address and, with several workers, up to 8 per worker from there
 * on. Firewalls must let them through.
 *
 * This is in libstarling-dpdk (pkg-config starling-dpdk), which also has all functions of
 * the other headers: do not link libstarling as well. The program starts EAL and the port.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

struct rte_mbuf;
struct rte_mempool;

#define SL_DPDK_WORKERS_MAX 32

struct sl_dpdk; /* opaque */

/* The node's addresses of one family. */
struct sl_dpdk_route {
    uint8_t gateway[16]; /* network order, IPv4 in the first 4 bytes; all zero: none */
    uint8_t prefix_bits; /* prefix length of the port's network; not used with `resolve` */
    uint8_t reserved[7];
};

/* Set all to zero first, then size_bytes, `node`, `workers`, `packets` and a prefix. */
struct sl_dpdk_options {
    size_t size_bytes; /* sizeof(struct sl_dpdk_options) */

    /* The options of sl_node_create(), except that `send`, `lend`, `take_back`, `event`, `retire`,
     * `allocate` and `release` are not used. v4 and v6 must have the same port. */
    const struct sl_node_options *node;
    struct sl_dpdk_route v4, v6;

    struct rte_mempool
        *packets; /* the pool for the node's packets. Each needs room for frame_bytes of the node's
                     options and 128 bytes of headroom. It must be the RX queues' own pool if the
                     port has RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE, because packets that are answered
                     leave through the same queue */
    uint16_t port_id; /* the port, which must be started */
    uint16_t workers; /* 1..SL_DPDK_WORKERS_MAX; worker i sends through TX queue i */
    uint16_t vlan_id; /* 0: untagged. The port may take tags off received packets */
    uint16_t unused;

    /* Sends packets instead of rte_eth_tx_burst(), and returns how many it took; called by
     * sl_dpdk_rx(), sl_dpdk_poll() and sl_dpdk_end(). NULL: the queue is the node's to use. */
    uint16_t (*transmit)(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count);
    void *context; /* passed to `transmit` and `resolve`, which must not change the node */

    /* Set it if v4 and v6 of the node are the program's own addresses. It writes the MAC address to
     * which packets for `ip` go now. ip: as in struct sl_endpoint. false: not known yet; the packet
     * is dropped, and the next packet asks again. Called by workers. The node then takes all
     * packets for its UDP ports from the program. */
    bool (*resolve)(void *context, const uint8_t ip[16], uint8_t mac[6]);

    bool has_rcu; /* the program's threads are registered with liburcu-qsbr already, and report
                     their quiescent states themselves. Must be equal for all nodes of a thread */
    uint8_t reserved[7];
};

/* Makes a node on a port. 0; -EINVAL: an option is wrong; -ENOMEM and others. After an error *dpdk
 * is NULL, and `why`, which may be NULL, has a sentence about it. */
int sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **dpdk,
                   char why[SL_WHY_BYTES]);

/* Destroys the node, after all workers have ended. Call it before rte_eal_cleanup(), which frees
 * the node's memory; afterwards it does nothing. NULL is ignored. */
void sl_dpdk_detach(struct sl_dpdk *dpdk);

/* The node, for the functions of the other headers, which ignore now_ns.
 *
 * Any thread may change something (sl_node_join(), sl_node_leave(), sl_node_set()...). In worker 0,
 * and while there is none, that is done at once. Other threads wait until worker 0 has done it in
 * its next sl_dpdk_poll(), usually for a tenth of a millisecond. -ETIMEDOUT: it has not answered
 * for a second, and may still do it. sl_node_set_keys() is for one thread at a time.
 *
 * One thread reads events by sl_node_next_event(). sl_node_receive(), sl_node_poll(),
 * sl_node_deadline() and sl_node_destroy() must not be called for this node. */
struct sl_node *sl_dpdk_node(struct sl_dpdk *dpdk);

/* ---- workers: each function by the worker's own thread ---- */

/* A thread may work for several nodes. 0; -EINVAL: there is no such worker; -ENOBUFS. */
int sl_dpdk_begin(struct sl_dpdk *dpdk, uint16_t worker);
void sl_dpdk_end(struct sl_dpdk *dpdk, uint16_t worker);

/* Call these before a worker sleeps and after it wakes, so that no thread waits for it. In between
 * the worker calls no function of any node, and what it had read is no longer valid. */
void sl_dpdk_pause(struct sl_dpdk *dpdk, uint16_t worker);
void sl_dpdk_resume(struct sl_dpdk *dpdk);

/* Takes the node's packets out of a burst, moves the others to its beginning in their order, and
 * returns how many remain. The node writes answers over packets that it takes, and uses their
 * private area, so nobody else may hold them. Each must lie in one segment. */
uint16_t sl_dpdk_rx(struct sl_dpdk *dpdk, uint16_t worker, struct rte_mbuf **packets,
                    uint16_t count);

/* Sends what the node has to send, and in worker 0 does what is due: call it at least every
 * millisecond. What this thread has read of members and pools, of any node, is no longer valid
 * afterwards. Returns whether there was anything to do. */
bool sl_dpdk_poll(struct sl_dpdk *dpdk, uint16_t worker);

/* The MAC address to which packets for this address go now: the host's own, or a gateway's. false:
 * it is not known. It is known for members, because the node sends to them. Any worker. */
bool sl_dpdk_mac(const struct sl_dpdk *dpdk, const struct sl_endpoint *to, uint8_t mac[6]);

#ifdef __cplusplus
}
#endif
