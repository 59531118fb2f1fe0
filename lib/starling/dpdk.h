/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * A cluster node inside a DPDK application that owns its port.
 *
 * Your application initializes the EAL and the port, and passes each received burst to
 * sl_dpdk_rx(), which removes the node's packets. The node either has its own IP addresses, for
 * which it handles ARP, neighbor discovery, and ping, or shares those of your network stack; see
 * sl_dpdk_options::resolve.
 *
 * Link with libstarling-dpdk (`pkg-config starling-dpdk`). It contains the whole API, so do not
 * also link with libstarling.
 *
 * @par Workers
 * Each receiving thread is a worker. Worker 0 also runs the protocol engine, in sl_dpdk_poll(). It
 * does not have to receive, so it can be a service core or a control thread.
 * @code
 * sl_dpdk_begin(dpdk, worker);
 * while (running) {
 *     n = rte_eth_rx_burst(port, queue, packets, 32);
 *     n = sl_dpdk_rx(dpdk, worker, packets, n);
 *     forward(packets, n);
 *     sl_dpdk_poll(dpdk, worker);
 * }
 * sl_dpdk_end(dpdk, worker);
 * @endcode
 *
 * Worker `i` sends on TX queue `first_queue + i`. Its thread may send its own packets on that
 * queue. If another thread does, the node disables itself to avoid corrupting the queue; see
 * sl_node_options::failed.
 *
 * @par Thread safety
 * Call the functions that take a worker index from that worker's thread, after sl_dpdk_begin().
 * Otherwise they do nothing, except that sl_dpdk_rx() frees the node's packets.
 *
 * Every worker is a reader thread (see node.h). Other readers must call
 * urcu_qsbr_register_thread(). All readers must report quiescent states, as sl_dpdk_poll() does, or
 * pause; one that does neither stalls membership and pool updates. sl_pool_refresh() never blocks,
 * but sl_pool_destroy() can wait for readers.
 *
 * @par UDP ports
 * The node uses the UDP port of its address and, with several workers, up to 8 consecutive ports
 * per worker from there. Firewalls must allow them. It also uses the next two ports for probe
 * retries; firewalls may block those.
 *
 * @par Errors
 * The common errors in node.h apply. -EBADF means that the handle is NULL or detached, or that its
 * port was closed.
 */
#include <starling/burst.h>
#include <starling/node.h>
#include <starling/table.h>

#ifdef __cplusplus
extern "C" {
#endif

struct rte_mbuf;
struct rte_mempool;

/** Maximum number of workers per node. */
#define SL_DPDK_WORKERS_MAX   32
/** Maximum number of BFD peers per node. */
#define SL_DPDK_BFD_PEERS_MAX 64

/** Opaque handle of a node that is attached to a port. */
struct sl_dpdk;

/** Routing information for one address family. This layout will never change. */
struct sl_dpdk_route {
    /** Gateway in network byte order, or all zeros for none. IPv4 uses the first 4 bytes. */
    uint8_t gateway[16];
    /** Prefix length of the port's subnet. Ignored if `resolve` is set. */
    uint8_t prefix_bits;
    /** Padding. */
    uint8_t reserved[7];
};

/** A directly connected router that is not a member but supports BFD (RFC 5880 and RFC 5881). */
struct sl_dpdk_bfd_peer {
    /** Set to `sizeof(struct sl_dpdk_bfd_peer)`; see version.h. */
    size_t size_bytes;
    /** Name of the peer. Must differ from all member names. */
    const char *name;
    /** Address of the peer. The UDP port is ignored. Set `plane` to 1 for the second port. */
    struct sl_endpoint address;
    /** Padding. */
    uint8_t reserved[4];
};

/**
 * The port for sl_node_options::second.
 *
 * Every worker sends on both ports. If you close one (see sl_dpdk_end()), the node continues on the
 * other.
 */
struct sl_dpdk_second_port {
    /** Set to `sizeof(struct sl_dpdk_second_port)`; see version.h. */
    size_t size_bytes;
    /** Routing information for the family of the second address. */
    struct sl_dpdk_route route;
    /** Mempool for the node's packets on this port; see sl_dpdk_options::packets. */
    struct rte_mempool *packets;
    /** Optional replacement for rte_eth_tx_burst(); see sl_dpdk_options::transmit. */
    uint16_t (*transmit)(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count);
    /** Optional next-hop MAC address lookup; see sl_dpdk_options::resolve. */
    bool (*resolve)(void *context, const uint8_t ip[16], uint8_t mac[6]);
    /** First argument of both callbacks. */
    void *context;
    /** DPDK port ID. The port must be started. */
    uint16_t port_id;
    /** VLAN ID, or 0 for untagged. */
    uint16_t vlan_id;
    /** TX queue of worker 0 on this port. */
    uint16_t first_queue;
    /** Padding. */
    uint8_t reserved[2];
};

/**
 * Options for sl_dpdk_attach().
 *
 * Zero-initialize this structure. Then set `size_bytes`, `node`, `workers`, `packets`, and a prefix
 * length. The options are copied, but the mempools and contexts must outlive the node.
 *
 * Unless `has_control_loop` is set, the node starts a thread on DPDK's control CPUs, which serves
 * operators, evaluates alarms, follows the system clock, and reports #SL_EVENT_UP_SET_CHANGED.
 */
struct sl_dpdk_options {
    /** Set to `sizeof(struct sl_dpdk_options)`; see version.h. */
    size_t size_bytes;

    /**
     * Node options. Of the callbacks, only `random` and `failed` are used. `v4` and `v6` must have
     * the same UDP port.
     */
    const struct sl_node_options *node;
    /** IPv4 routing information. */
    struct sl_dpdk_route v4;
    /** IPv6 routing information. */
    struct sl_dpdk_route v6;

    /**
     * Mempool for the node's packets. Each mbuf needs 128 bytes of headroom and space for
     * `max_udp_payload`. With RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE, this must be the RX queues'
     * mempool, because replies reuse received mbufs.
     */
    struct rte_mempool *packets;
    /** Port ID. The port must be started. */
    uint16_t port_id;
    /** Number of workers, from 1 to #SL_DPDK_WORKERS_MAX. */
    uint16_t workers;
    /** VLAN ID, or 0 for untagged. The port may strip tags on receive. */
    uint16_t vlan_id;
    /** TX queue of worker 0. */
    uint16_t first_queue;

    /**
     * Send packets in place of rte_eth_tx_burst(), and return the number consumed. Called from
     * sl_dpdk_rx(), sl_dpdk_poll(), and sl_dpdk_end(). If NULL, workers use their TX queues.
     */
    uint16_t (*transmit)(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count);
    /** First argument of `transmit`, `resolve`, and `log`, none of which may modify the node. */
    void *context;

    /**
     * Write the next-hop MAC address for `ip`, which has the format of sl_endpoint::ip. Return
     * false if it is unresolved; the packet is then dropped. Called by workers.
     *
     * Set this callback if the node shares your application's addresses. The node then consumes
     * only the packets for its UDP ports.
     */
    bool (*resolve)(void *context, const uint8_t ip[16], uint8_t mac[6]);

    /**
     * Set if your threads already register with liburcu-qsbr and report their own quiescent states.
     * Must be the same for all nodes that share a thread.
     */
    bool has_rcu;
    /**
     * Register the DPDK telemetry commands `/starling/info`, `/starling/members`, and
     * `/starling/stats`. Only one node per process can set this.
     */
    bool has_telemetry;
    /** Set if you call sl_dpdk_control() yourself. The node then starts no control thread. */
    bool has_control_loop;
    /** Padding. */
    uint8_t reserved[5];

    /** Path of the socket for `starling --socket`, which gets mode 0660, or NULL for none. */
    const char *control_socket;
    /** Group that may change the node through the socket. If NULL, that of the process may only
     * read. */
    const char *control_group;
    /**
     * Log a message that starlingd would log. `level` ranges from LOG_ERR to LOG_NOTICE of
     * syslog(3). May be NULL.
     */
    void (*log)(void *context, int level, const char *line);

    /**
     * Array of routers to run BFD sessions with. While a session is up, sl_node_is_up() returns
     * true for the ID of the peer's name. Peers do not appear in member lists or pools.
     */
    const struct sl_dpdk_bfd_peer *bfd_peers;
    /** Number of BFD peers, up to #SL_DPDK_BFD_PEERS_MAX. */
    uint32_t bfd_peer_count;
    /** BFD detection multiplier, up to 255. Defaults to 3 if 0. */
    uint32_t bfd_multiplier;
    /** BFD packet interval, in nanoseconds: 1 ms to 10 s. Defaults to 50 ms if 0. */
    uint64_t bfd_interval_ns;

    /** Port for the second network (plane b), or NULL if the node has one plane. */
    const struct sl_dpdk_second_port *second;
};

/**
 * Create a node on a port.
 *
 * @param options
 *   Port and node options.
 * @param[out] dpdk
 *   Receives the handle, or NULL on failure. Free it with sl_dpdk_detach().
 * @param[out] errbuf
 *   Receives an error message on failure. May be NULL.
 * @return
 *   0 on success, or a negative errno value, including:
 *   - -EINVAL: An option is invalid, or the port does not support it.
 *   - -ENOMEM: Out of memory.
 */
int sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **dpdk,
                   char errbuf[SL_ERRBUF_SIZE]);

/**
 * End the calling thread's workers and destroy the node.
 *
 * Call this function before you close the port or call rte_eal_cleanup(): both stop the node, and
 * the latter frees its memory. No other thread may be using the node or its pools, or be in
 * sl_dpdk_control().
 *
 * Writes that are still queued are discarded without a callback. To account for all of them, wait
 * until sl_write_queue_poll() returns true before you end worker 0.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach(). If NULL, the function does nothing.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EBUSY: Another thread's worker has not ended, so the node still exists.
 *   - -EDEADLK: The caller is a callback, such as `failed` or `log`.
 */
int sl_dpdk_detach(struct sl_dpdk *dpdk);

/**
 * Run one iteration of the control loop. With `has_control_loop`, call this at least every 100 ms.
 *
 * This function makes system calls and can take milliseconds, so keep it out of packet loops. It is
 * a quiescent state for the calling thread, which must be registered if `has_rcu` is set.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param wait_ms
 *   Maximum time to wait for a request, in milliseconds. Capped at 100.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: `has_control_loop` is not set.
 *   - -EBUSY: Another call is in progress.
 */
int sl_dpdk_control(struct sl_dpdk *dpdk, unsigned wait_ms);

/**
 * Get the node, for use with the functions in the other headers, which ignore `now_ns`.
 *
 * Any thread can modify the node. A call runs immediately on worker 0, or while there is no worker
 * 0. Otherwise, it blocks until worker 0 runs it in sl_dpdk_poll(), typically for 0.1 ms. After 1
 * second it returns -ETIMEDOUT, but it can still take effect. To publish values without blocking,
 * see sl_write_queue_create().
 *
 * Only one thread at a time may call sl_node_set_cluster_keys() or sl_node_next_event().
 * sl_node_receive(), sl_node_poll(), sl_node_deadline(), and sl_node_destroy() have no effect on
 * this node.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @return
 *   The node, which is valid until it is detached.
 */
struct sl_node *sl_dpdk_node(struct sl_dpdk *dpdk);

/**
 * Register the calling thread as a worker. A thread can be a worker of several nodes.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the calling worker.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The worker does not exist.
 *   - -EALREADY: This thread is already that worker.
 *   - -EBUSY: Another thread is that worker.
 *   - -ENOBUFS: The worker's buffers cannot be allocated.
 */
int sl_dpdk_begin(struct sl_dpdk *dpdk, uint16_t worker);

/**
 * Unregister a worker.
 *
 * End worker 0 before you stop, reset, or close a port: until then, a background thread reads the
 * port's link state and statistics. This call waits for a pending driver call.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the calling worker.
 */
void sl_dpdk_end(struct sl_dpdk *dpdk, uint16_t worker);

/**
 * Mark the calling thread as offline before it sleeps, so that no other thread waits for it.
 *
 * This is a quiescent state. Until sl_dpdk_resume(), the thread must not call any node.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the calling worker.
 */
void sl_dpdk_pause(struct sl_dpdk *dpdk, uint16_t worker);

/**
 * Mark the calling thread as online again after sl_dpdk_pause().
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 */
void sl_dpdk_resume(struct sl_dpdk *dpdk);

/**
 * Remove the node's packets from a burst and process them.
 *
 * The node takes ownership of those mbufs and overwrites their data and private area, so they must
 * have a single segment and no other references.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the calling worker.
 * @param[in,out] packets
 *   The burst. The remaining packets are moved to the front, in their original order.
 * @param count
 *   Number of packets in the burst.
 * @return
 *   The number of remaining packets, which you still own.
 */
uint16_t sl_dpdk_rx(struct sl_dpdk *dpdk, uint16_t worker, struct rte_mbuf **packets,
                    uint16_t count);

/**
 * Process a burst from the second port.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the calling worker.
 * @param[in,out] packets
 *   The burst, as for sl_dpdk_rx().
 * @param count
 *   Number of packets in the burst.
 * @return
 *   The number of remaining packets, which you still own.
 */
uint16_t sl_dpdk_rx_second(struct sl_dpdk *dpdk, uint16_t worker, struct rte_mbuf **packets,
                           uint16_t count);

/**
 * Send the node's pending packets and, on worker 0, run the engine.
 *
 * Call this function in every iteration of your loop, and no later than sl_dpdk_deadline(). It is a
 * quiescent state: it invalidates the pointers that this thread has obtained from any pool.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the calling worker.
 * @return
 *   True if there was work to do.
 */
bool sl_dpdk_poll(struct sl_dpdk *dpdk, uint16_t worker);

/**
 * Get the time by which a sleeping worker must call sl_dpdk_poll().
 *
 * An arriving packet must also wake the worker. Worker 0 can sleep for up to 20 ms, or 1 ms if
 * the node has other workers or write queues, or verifies signatures.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the calling worker.
 * @return
 *   A time in nanoseconds of CLOCK_MONOTONIC, or UINT64_MAX if the worker can sleep until a packet
 *   arrives.
 */
uint64_t sl_dpdk_deadline(const struct sl_dpdk *dpdk, uint16_t worker);

/**
 * Look up the next-hop MAC address for a destination. Any worker can call this function.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param to
 *   Destination address and plane.
 * @param[out] mac
 *   Receives the MAC address of the destination or of the gateway.
 * @return
 *   True on success. False if there is no route or the next hop is unresolved. In the latter case,
 *   retry later: unless sl_dpdk_options::resolve is set, the node starts resolving it.
 */
bool sl_dpdk_mac(const struct sl_dpdk *dpdk, const struct sl_endpoint *to, uint8_t mac[6]);

/** Opaque handle of a queue of writes from one lcore to worker 0. */
struct sl_write_queue;

/**
 * Handle a queued write that the node has rejected with @p error, which is one of sl_node_set().
 *
 * The callback runs on the queue's thread, inside its next call for the queue, and must not use the
 * queue. @p write is valid only during the callback.
 */
typedef void (*sl_write_rejected_fn)(void *context, const struct sl_write *write, int error);

/**
 * Create a queue through which one thread at a time publishes values. That thread needs to be
 * neither a worker nor registered with RCU. Any thread can call this function.
 *
 * Worker 0 applies each queue's writes in order, in sl_dpdk_poll() and before the node leaves. Only
 * then do lookups see them. Queues are not ordered among each other, so send all writes of a key
 * through the same one.
 *
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param queue_bytes
 *   Size of the queue, up to 1 GiB, which is rounded up to a power of two. Defaults to 256 KiB if
 *   0. A write takes about 24 bytes plus its key and value.
 * @param rejected
 *   Called once for each rejected write; see also sl_dpdk_detach(). Must not be NULL.
 * @param context
 *   First argument of @p rejected.
 * @param[out] queue
 *   Receives the handle, or NULL on failure. It is valid until the node is detached.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The queue is too long.
 *   - -ENOMEM: Out of memory.
 */
int sl_write_queue_create(struct sl_dpdk *dpdk, size_t queue_bytes, sl_write_rejected_fn rejected,
                          void *context, struct sl_write_queue **queue);

/**
 * Queue writes. This takes no lock, makes no system call, and allocates no memory.
 *
 * @param queue
 *   Handle from sl_write_queue_create().
 * @param writes
 *   The writes. Names and contents are copied. A malformed write is consumed and rejected.
 * @param count
 *   Number of writes.
 * @return
 *   The number of writes consumed, which is less than @p count only if the queue is full.
 */
unsigned sl_write_queue_enqueue_burst(struct sl_write_queue *queue, const struct sl_write *writes,
                                      unsigned count);

/**
 * Report the writes that have been rejected. Call this function while you have nothing to queue.
 *
 * @param queue
 *   Handle from sl_write_queue_create().
 * @return
 *   True if every queued write has been applied or reported as rejected.
 */
bool sl_write_queue_poll(struct sl_write_queue *queue);

/**
 * Find out which writes to a table are safe, without blocking. Like sl_write_queue_poll(), this
 * reports rejected writes.
 *
 * The count advances only while you call this function repeatedly. Use it for one table per queue.
 *
 * @param queue
 *   Queue handle.
 * @param table_id
 *   The table's ID.
 * @param term
 *   The result of sl_group_term().
 * @param[out] count
 *   Receives a count N, also with an error. Of the first N writes that the queue has accepted, all
 * those of this term have been either rejected, or acknowledged as in
 * sl_table_status::acknowledged.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EHOSTDOWN: No standby runs, or it is being refilled. To stay available, stop waiting for the
 *     other writes.
 *   - -ESTALE: The term has ended, or the node has no such table.
 *   - -EINVAL: An argument is NULL, or the queue's callback is the caller.
 */
int sl_write_queue_acknowledged(struct sl_write_queue *queue, uint64_t table_id, uint64_t term,
                                uint64_t *count);

#ifdef __cplusplus
}
#endif
