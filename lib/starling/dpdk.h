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
 * Workers: each thread of the program that receives is a worker of the node. Worker 0 also runs the
 * engine, which decides everything, in sl_dpdk_poll(). It need not receive: it may be a service
 * core or a control thread.
 *
 * Queues: worker i sends through TX queue first_queue + i. The worker's thread may send its own
 * packets there, too, but no other thread may. If one does, the node switches itself off (`failed`
 * in node.h), because two threads would corrupt the queue.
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
 * sl_pool_refresh() never waits; sl_pool_destroy() may wait for them.
 *
 * UDP ports: that of the node's address and, with several workers, up to 8 per worker from there
 * on. Firewalls must let them through. The node also takes the two ports after those of the
 * workers, for later tries of probes; firewalls may close these.
 *
 * Wrong calls are errors, as in node.h. -EBADF: `dpdk` is NULL or detached, or its port was closed.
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

#define SL_DPDK_WORKERS_MAX   32
#define SL_DPDK_BFD_PEERS_MAX 64

struct sl_dpdk; /* opaque */

/* The node's addresses of one family. */
struct sl_dpdk_route {
    uint8_t gateway[16]; /* network order, IPv4 in the first 4 bytes; all zero: none */
    uint8_t prefix_bits; /* prefix length of the port's network; not used with `resolve` */
    uint8_t reserved[7];
};

/* A router on the port's link that is no member, but speaks BFD (RFC 5881). */
struct sl_dpdk_bfd_peer {
    const char *name;           /* no member may have this name */
    struct sl_endpoint address; /* the port is ignored; `plane` is 1 if it is on the second link */
};

/* The port of `second` in the node's options. The fields are like those of struct sl_dpdk_options.
 * Each worker sends through both ports. If the program closes one (see sl_dpdk_end()), the node
 * goes on with the other. */
struct sl_dpdk_second_port {
    struct sl_dpdk_route route;
    struct rte_mempool *packets;
    uint16_t (*transmit)(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count);
    bool (*resolve)(void *context, const uint8_t ip[16], uint8_t mac[6]);
    void *context;
    uint16_t port_id, vlan_id, first_queue;
    uint8_t reserved[18];
};

/* Set all to zero first, then size_bytes, `node`, `workers`, `packets` and a prefix. */
struct sl_dpdk_options {
    size_t size_bytes; /* sizeof(struct sl_dpdk_options) */

    /* The options of sl_node_create(), except that `send`, `send_spare`, `lend`, `take_back`,
     * `event`, `retire`, `allocate` and `release` are not used. v4 and v6 must have the same port.
     */
    const struct sl_node_options *node;
    struct sl_dpdk_route v4, v6;

    struct rte_mempool
        *packets; /* the pool for the node's packets. Each needs room for frame_bytes of the node's
                     options and 128 bytes of headroom. It must be the RX queues' own pool if the
                     port has RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE, because packets that are answered
                     leave through the same queue */
    uint16_t port_id;     /* the port, which must be started */
    uint16_t workers;     /* 1..SL_DPDK_WORKERS_MAX */
    uint16_t vlan_id;     /* 0: untagged. The port may take tags off received packets */
    uint16_t first_queue; /* the TX queue of worker 0; the others follow */

    /* Sends packets instead of rte_eth_tx_burst(), and returns how many it took; called by
     * sl_dpdk_rx(), sl_dpdk_poll() and sl_dpdk_end(). NULL: the workers use their TX queues. */
    uint16_t (*transmit)(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count);
    void *context; /* passed to `transmit`, `resolve` and `log`, which must not change the node */

    /* Set it if v4 and v6 of the node are the program's own addresses. It writes the MAC address to
     * which packets for `ip` go now. ip: as in struct sl_endpoint. false: not known yet; the packet
     * is dropped, and the next packet asks again. Called by workers. The node then takes all
     * packets for its UDP ports from the program. */
    bool (*resolve)(void *context, const uint8_t ip[16], uint8_t mac[6]);

    bool has_rcu; /* the program's threads are registered with liburcu-qsbr already, and report
                     their quiescent states themselves. Must be equal for all nodes of a thread */
    bool has_telemetry; /* DPDK's telemetry gets /starling/info, members and stats. Only one node of
                           a process can have it */
    bool has_control_loop; /* the program calls sl_dpdk_control(), so no thread is started for it */
    uint8_t reserved[5];

    /* With one of `has_telemetry`, `control_socket` and `log`, operators can look inside. A thread
     * on DPDK's control CPUs then serves them, keeps the table of alarms, and adds the event
     * "traffic". */
    const char *control_socket; /* path for `starling --socket`, with mode 0660; NULL: none */
    const char *control_group;  /* the group of that file; NULL: that of the process */
    /* Gets the lines that starlingd would log. level: LOG_ERR to LOG_NOTICE of syslog(3). */
    void (*log)(void *context, int level, const char *line);

    /* The node keeps a BFD session with each of these routers. While it is up, sl_node_is_up() says
     * yes for the id of the router's name. Routers are in no list of members, and in no pool. */
    const struct sl_dpdk_bfd_peer *bfd_peers;
    uint32_t bfd_peer_count;  /* 0..SL_DPDK_BFD_PEERS_MAX */
    uint32_t bfd_multiplier;  /* missing packets after which a session is down, up to 255; 0: 3 */
    uint64_t bfd_interval_ns; /* time between two packets, 1 ms to 10 s; 0: 50 ms */

    const struct sl_dpdk_second_port *second; /* NULL: the node has one network */
};

/* Makes a node on a port. 0; -EINVAL: an option is wrong; -ENOMEM and others. After an error *dpdk
 * is NULL, and `why`, which may be NULL, has a sentence about it. */
int sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **dpdk,
                   char why[SL_WHY_BYTES]);

/* Destroys the node, and ends the workers of the calling thread. Call it before the port is closed
 * and before rte_eal_cleanup(): both stop the node, and the second takes its memory. NULL is
 * ignored. No other thread may be in a function of the node or its pools meanwhile, not even in
 * sl_dpdk_control(). 0; -EBUSY: a worker of another thread has not ended, and the node stays;
 * -EDEADLK: a function of the options, such as `failed` or `log`, is the caller. */
int sl_dpdk_detach(struct sl_dpdk *dpdk);

/* Serves operators once, if `has_control_loop` is set, and waits up to wait_ms for them, at most
 * 100. Call it at least every 100 ms. It makes system calls and may take milliseconds, so it is
 * better in no packet loop. What this thread has read is no longer valid afterwards. With `has_rcu`
 * the thread must be registered. 0; -EINVAL: the option is not set; -EBUSY: another call is under
 * way. */
int sl_dpdk_control(struct sl_dpdk *dpdk, unsigned wait_ms);

/* The node, for the functions of the other headers, which ignore now_ns.
 *
 * Any thread may change something (sl_node_join(), sl_node_leave(), sl_node_set()...). In worker 0,
 * and while there is none, that is done at once. Other threads wait until worker 0 has done it in
 * its next sl_dpdk_poll(), usually for a tenth of a millisecond. -ETIMEDOUT: it has not answered
 * for a second, and may still do it. sl_node_set_keys() is for one thread at a time.
 *
 * One thread reads events by sl_node_next_event(). sl_node_receive(), sl_node_poll(),
 * sl_node_deadline() and sl_node_destroy() do nothing for this node. */
struct sl_node *sl_dpdk_node(struct sl_dpdk *dpdk);

/* ---- workers: each function by the worker's own thread ----
 * A call by another thread, or for a worker that has not begun, does nothing; sl_dpdk_rx() then
 * frees the node's packets. */

/* A thread may work for several nodes. 0; -EINVAL: there is no such worker; -EALREADY: this thread
 * is that worker already; -EBUSY: another thread is; -ENOBUFS. */
int sl_dpdk_begin(struct sl_dpdk *dpdk, uint16_t worker);
/* End worker 0 before you stop, reset, or close a port: until then, a background thread reads the
 * port's link state and statistics. This call waits for a pending driver call. */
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

/* Like sl_dpdk_rx(), for a burst from the second port. */
uint16_t sl_dpdk_rx_second(struct sl_dpdk *dpdk, uint16_t worker, struct rte_mbuf **packets,
                           uint16_t count);

/* Sends what the node has to send, and in worker 0 does what is due: call it in each round
 * of the loop, and by sl_dpdk_deadline() at the latest. What this thread has read of members and
 * pools, of any node, is no longer valid afterwards. Returns whether there was anything to do. */
bool sl_dpdk_poll(struct sl_dpdk *dpdk, uint16_t worker);

/* Returns the time of CLOCK_MONOTONIC, in nanoseconds, by which a worker that sleeps must call
 * sl_dpdk_poll() again. A packet that arrives must wake it, too. UINT64_MAX: only a packet must.
 * Worker 0 sleeps for at most 20 ms, or 1 ms if other threads pass it frames. */
uint64_t sl_dpdk_deadline(const struct sl_dpdk *dpdk, uint16_t worker);

/* The MAC address to which packets for this address go now, in its plane: the host's own, or a
 * gateway's. false: it is not known yet; the node then asks for it, so try again. Any worker. */
bool sl_dpdk_mac(const struct sl_dpdk *dpdk, const struct sl_endpoint *to, uint8_t mac[6]);

#ifdef __cplusplus
}
#endif
