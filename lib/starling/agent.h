/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Starling agent API.
 *
 * An agent runs a cluster node in the background. It owns a UDP socket and its own threads,
 * resolves seed names, joins the cluster, and reloads the key file when it changes. A process can
 * run multiple agents. To drive a node from your own event loop instead, use node.h.
 *
 * Call sl_agent_start() and sl_agent_wait_joined() at startup, and sl_agent_stop() and
 * sl_agent_destroy() at shutdown. Errors are returned as negative errno values.
 *
 * @par Thread safety
 * All functions can be called from any thread, including from the event callback. Do not cancel a
 * thread while it is inside one of them. See sl_agent_destroy() for the calls that may overlap it.
 *
 * @par Signals
 * Agent threads block all signals except fault signals such as SIGSEGV. No function in this file is
 * async-signal-safe.
 *
 * @par Forking
 * The agent does not run in a child process. Calls there behave as if the agent were NULL, so most
 * return -EBADF. The inherited sockets stay bound until the child calls exec or exits.
 */
#include <starling/alarm.h>
#include <starling/burst.h>
#include <starling/members.h>
#include <starling/pool.h>
#include <starling/state.h>
#include <starling/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Opaque agent handle. */
struct sl_agent;

/**
 * Options for sl_agent_start().
 *
 * Zero-initialize this structure before setting any fields. Set exactly one of `key_file`,
 * `node->keys`, and `is_insecure`.
 *
 * The agent copies the options and the data that they point to.
 */
struct sl_agent_options {
    /** Must be `sizeof(struct sl_agent_options)`. Allows later releases to add fields. */
    size_t size_bytes;

    /**
     * Node options. Only `size_bytes`, `cluster`, and `name` are required. The address fields must
     * be zero; use `listen` and `advertise` instead.
     *
     * All callbacks except `event` and those of `failover` are ignored. The event callback runs on
     * a dedicated thread, so a slow callback does not delay the protocol.
     */
    const struct sl_node_options *node;

    /**
     * Address to bind, as `HOST:PORT`, `[IPV6]:PORT`, or `:PORT`. Defaults to `:7947` if NULL. Port
     * 0 selects an ephemeral port.
     *
     * The agent always binds a single address. If the host is omitted or is a wildcard (`0.0.0.0`
     * or `[::]`), the agent selects one as starlingd does: `advertise` if that is a local address,
     * else the source address of the route to the first routable seed, else that of the default
     * route. For this, sl_agent_start() waits up to 1 second for the seeds' names to resolve. Until
     * the node has met a peer, it moves to another address if a name resolves late or
     * sl_agent_join() adds seeds.
     */
    const char *listen;

    /**
     * Address to advertise to other members when the node is behind NAT, in the same format and
     * address family as `listen`. Defaults to the bound address if NULL. If the port is 0 or
     * omitted, the bound port is used.
     */
    const char *advertise;

    /**
     * NULL-terminated array of up to 64 seeds, or NULL for none. Each seed is an IP address or DNS
     * name with an optional `:PORT` suffix (default: the port of `listen`, or 7947 if that is 0).
     *
     * The node bootstraps a new cluster if it has no seeds, or if it is a seed itself and has tried
     * all other seeds for at least 1 second. The setting `bootstrap=no` forbids this.
     */
    const char *const *seeds;

    /**
     * Path to a key file created by `starling keygen`. Changes to the file take effect within about
     * 1 second. If a reload fails, the agent raises an alarm and keeps its current keys.
     */
    const char *key_file;

    /** Up to 12 initial tags, such as `role=cache,rack=7`, or NULL for none. */
    const char *tags;

    /**
     * Path of a control socket for `starling --socket` and starling-web, or NULL for none. It gets
     * mode 0660 and the process's group, whose other users have read-only access. It replaces the
     * socket of a process that has crashed. A dedicated thread serves it, and also reports
     * #SL_EVENT_UP_SET_CHANGED.
     */
    const char *control_socket;

    /** Disable encryption and authentication. */
    bool is_insecure;
    /** Padding. */
    uint8_t reserved[7];
};

/**
 * Create an agent and start joining the cluster.
 *
 * This function does not wait for the join to complete; see sl_agent_wait_joined().
 *
 * @param options
 *   Agent options.
 * @param[out] agent
 *   Receives the agent handle, or NULL on failure. It is set before the first event callback. Free
 *   the agent with sl_agent_destroy().
 * @param[out] errbuf
 *   Receives an error message on failure. May be NULL.
 * @return
 *   0 on success, or a negative errno value, including:
 *   - -EINVAL: An argument or option is invalid.
 *   - -EADDRINUSE: The listen address or the control socket is already in use.
 *   - -EADDRNOTAVAIL: `listen` or `advertise` cannot be resolved, or `listen` is not local.
 *   - -ENOMEM: Out of memory.
 */
int sl_agent_start(const struct sl_agent_options *options, struct sl_agent **agent,
                   char errbuf[SL_ERRBUF_SIZE]);

/**
 * Add seeds to a running agent, like `starling join`.
 *
 * The node contacts them in the background, and merges with their cluster. This function returns
 * once the agent has accepted them; sl_agent_check_seeds() shows the result. An added seed
 * stays until newer ones overwrite it.
 *
 * @param agent
 *   Agent handle.
 * @param seeds
 *   NULL-terminated array in the format of sl_agent_options::seeds. It is copied.
 * @param[out] errbuf
 *   Receives the error message for -EINVAL. May be NULL.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The array is empty, a seed is malformed, or there are more than 64 in total.
 *   - -ESHUTDOWN: The agent was stopped, or the node is leaving.
 *   - -ENOTRECOVERABLE: The node has failed.
 *   - -EBADF: The agent is NULL.
 */
int sl_agent_join(struct sl_agent *agent, const char *const *seeds, char errbuf[SL_ERRBUF_SIZE]);

/**
 * Check whether the node has found a live member at any of the given seeds.
 *
 * This function sends nothing and does not wait. Its cost is linear in the size of the cluster.
 *
 * @param agent
 *   Agent handle.
 * @param seeds
 *   NULL-terminated array of seeds, spelled as in sl_agent_join() or sl_agent_options::seeds.
 * @return
 *   0 if a seed is another live member or all seeds are this node, or a negative errno value:
 *   - -EINPROGRESS: No such member is known yet, or the agent does not have these seeds.
 *   - -EINVAL: The array is NULL or empty.
 *   - -EBADF: The agent is NULL.
 */
int sl_agent_check_seeds(struct sl_agent *agent, const char *const *seeds);

/**
 * Wait until the node joins the cluster, a join error is detected, or the timeout expires.
 *
 * After a join error or timeout, the agent keeps retrying in the background until it is stopped.
 *
 * @param agent
 *   Agent handle.
 * @param timeout_ms
 *   Maximum time to wait, in milliseconds. Use 0 to return immediately or -1 to wait indefinitely.
 * @param[out] errbuf
 *   Receives an error message on any failure except -EBADF. May be NULL.
 * @return
 *   0 if the node has joined or bootstrapped a cluster, or a negative errno value:
 *   - -ETIMEDOUT: The timeout expired.
 *   - -EHOSTUNREACH: No seed has resolved or responded for 3 seconds. A wrong key or cluster name
 *     also causes this error, because members drop such packets without replying.
 *   - -ENOKEY: No seed has responded, and packets encrypted with an unknown key are arriving.
 *   - -EEXIST: A live member already uses this node's name.
 *   - -EKEYREJECTED: This node requires signing, but the other members do not sign or use a
 *     different authority. Or this node lacks the signature or certificate that they have, and none
 *     of them has probed it for 10 probe periods.
 *   - -ESHUTDOWN: The agent is stopped, or the node is leaving or has left.
 *   - -ENOTRECOVERABLE: The node was disabled by an internal error.
 *   - -EBADF: @p agent is NULL.
 */
int sl_agent_wait_joined(struct sl_agent *agent, int timeout_ms, char errbuf[SL_ERRBUF_SIZE]);

/**
 * Get the agent's node.
 *
 * Any thread can pass the node to the functions in members.h, pool.h, state.h, burst.h, group.h,
 * and table.h, and to sl_node_alarms(), sl_node_counters(), sl_node_set_cluster_keys(),
 * sl_node_set_certificate(), sl_node_join(), and sl_node_leave(). These functions ignore any
 * `now_ns` argument. Do not call other node.h functions on this node.
 *
 * Reads of members, pools, values, tables, subscriptions, and counters take no lock. Each call is
 * its own RCU read, so a reader thread neither registers nor reports quiescent states. Other calls
 * acquire the agent's lock.
 *
 * @note If `key_file` is set, its contents override keys installed with sl_node_set_cluster_keys().
 *
 * @param agent
 *   Agent handle.
 * @return
 *   The node, which is valid until the agent is destroyed, or NULL if @p agent is NULL.
 */
struct sl_node *sl_agent_node(const struct sl_agent *agent);

/**
 * Dequeue the next event.
 *
 * Do not call this function if an event callback is set. Log messages are delivered as events of
 * type SL_EVENT_LOG.
 *
 * The queue holds 256 KB of events and drops the oldest on overflow. If you see a gap in
 * `event->sequence`, reread the member list and any values that you track.
 *
 * @param agent
 *   Agent handle.
 * @param timeout_ms
 *   Maximum time to wait, in milliseconds. Use 0 to return immediately or -1 to wait indefinitely.
 * @param[in,out] event
 *   Receives a copy of the event. Set its `size_bytes` first.
 * @return
 *   0 on success, or a negative errno value:
 *   - -ETIMEDOUT: No event arrived before the timeout expired.
 *   - -ESHUTDOWN: The agent is stopped and the queue is empty.
 *   - -EINVAL: @p event is NULL or has an invalid size.
 *   - -EBADF: @p agent is NULL.
 */
int sl_agent_next_event(struct sl_agent *agent, int timeout_ms, struct sl_node_event *event);

/**
 * Get a file descriptor for waiting on events with poll() or epoll.
 *
 * The descriptor becomes readable when an event is queued and remains readable until
 * sl_agent_next_event() returns -ETIMEDOUT. Once the agent stops, it is always readable, so remove
 * it from your poll set on -ESHUTDOWN. Do not read from or close the descriptor.
 *
 * @param agent
 *   Agent handle.
 * @return
 *   The file descriptor, or -EBADF if @p agent is NULL.
 */
int sl_agent_fd(const struct sl_agent *agent);

/**
 * Leave the cluster gracefully and stop the agent.
 *
 * This function blocks while the node leaves, typically for a few hundred milliseconds, or until a
 * successor has its tables. It then closes its sockets and wakes all blocked callers. A node that
 * has not joined skips the leave.
 *
 * The node's state remains readable afterward, but calls that modify it return -ESHUTDOWN. Calling
 * this function more than once is safe.
 *
 * @param agent
 *   Agent handle. If NULL, the function does nothing.
 * @param leave_timeout_ms
 *   Maximum time to wait for the leave, in milliseconds, or -1 to wait indefinitely. If 0, the node
 *   stops without leaving, and the other members declare it dead. Prefer -1, because a leave
 *   ends by itself, and a timeout can lose changes; see sl_node_leave(). Shortly before the
 * timeout, the node gives up its groups even without a successor.
 */
void sl_agent_stop(struct sl_agent *agent, int leave_timeout_ms);

/**
 * Stop the agent and free its resources, including its remaining pools.
 *
 * This function does not leave the cluster. For a graceful shutdown, call sl_agent_stop() first.
 *
 * Only the reads that take no lock (see sl_agent_node()) may overlap or follow this call; they then
 * find nothing or return -EBADF. All other calls must have returned, which sl_agent_stop() hastens.
 *
 * If an event callback is set, this function blocks until all queued events are delivered. When
 * called from the callback itself, it discards them, and the agent is freed after the callback
 * returns.
 *
 * @param agent
 *   Agent handle. If NULL, the function does nothing.
 */
void sl_agent_destroy(struct sl_agent *agent);

/**
 * Get a descriptor for poll() that is readable while sl_subscription_read_burst() has work to do,
 * and once the agent has stopped. Call this on the subscription's thread.
 *
 * Do not use EPOLLET, because no new edge occurs while work remains, even after a read of 0
 * changes.
 *
 * @param subscription
 *   A subscription to an agent's node.
 * @return
 *   The descriptor, which sl_subscription_destroy() closes. Do not read it. On failure, a negative
 *   errno value: -EOPNOTSUPP if the node is not an agent's, or an error of eventfd(2).
 */
int sl_subscription_fd(struct sl_subscription *subscription);

/**
 * Wait until a standby has the writes to a table, which then survive a crash of this node.
 *
 * After an error, the next owner may or may not have the writes. Any thread can call this function.
 *
 * @param agent
 *   Agent handle.
 * @param group
 *   Index of the table's group.
 * @param term
 *   The term of the writes.
 * @param version
 *   A value of sl_table_status::version, or UINT64_MAX for all writes so far.
 * @param timeout_ms
 *   Maximum time to wait, in milliseconds. Use 0 to return immediately or -1 to wait indefinitely.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EHOSTDOWN: No standby can acknowledge, because none runs or it is being refilled. To stay
 *     available, continue without one. It gets the writes later.
 *   - -ESTALE: The term has ended.
 *   - -ETIMEDOUT: The timeout expired.
 *   - -ENOENT: This node has no table for the group.
 *   - -ESHUTDOWN: The agent has stopped.
 *   - -ENOTRECOVERABLE: The node was disabled by an internal error.
 *   - -EBADF: @p agent is NULL.
 */
int sl_agent_sync(struct sl_agent *agent, uint32_t group, uint64_t term, uint64_t version,
                  int timeout_ms);

#ifdef __cplusplus
}
#endif
