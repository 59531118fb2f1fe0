/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * A cluster node that you drive from your own event loop.
 *
 * The node performs no I/O and has no threads, and a process can have any number of nodes. You pass
 * it the time and the frames (UDP payloads) that you receive, and it sends through a callback. For
 * a node with its own socket and thread, see agent.h; for one on a DPDK port, see dpdk.h.
 *
 * Call sl_node_create() and sl_node_join() at startup, sl_node_receive() for each frame, and
 * sl_node_poll() at each deadline. At shutdown, call sl_node_leave() and sl_node_destroy().
 *
 * @par Time
 * The node's clock is any monotonic clock that you choose, such as CLOCK_MONOTONIC. Agents and DPDK
 * nodes read their own clock and ignore `now_ns` arguments, so pass 0 to them.
 *
 * @par Thread safety
 * One thread at a time, *the node's thread*, calls the functions in this file. It is also the only
 * *reader thread*, unless sl_node_options::retire is set: then every thread that the callback waits
 * for can read members, values, pools, and counters concurrently. No function blocks. Agents and
 * DPDK nodes relax these rules; see sl_agent_node() and sl_dpdk_node().
 *
 * @par Lists
 * A function that returns a list copies up to `capacity` elements to an array, in whose first
 * element you set `size_bytes`, and returns how many it has copied. If that is less than
 * `capacity`, the list is complete. If the array is NULL and the capacity 0, it returns the length
 * of the list instead. A list that can be long is sorted by ID, and starts after `after_id`: pass 0
 * for the first page, and the last ID of a page for the next. An element that exists throughout
 * appears exactly once.
 *
 * @par Errors
 * Errors are negative errno values. In addition to those that it lists, any function that takes a
 * node or pool can return:
 * - -EBADF: The handle is NULL, was destroyed, or was inherited through fork().
 * - -EINVAL: A required pointer is NULL, or a `size_bytes` field is invalid.
 * - -EDEADLK: A callback other than `event` called the node.
 * - -ENOTRECOVERABLE: The node is disabled; see sl_node_options::failed.
 *
 * In these cases, a function that cannot return an error does nothing and returns 0, false, or
 * NULL.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <starling/endpoint.h>
#include <starling/event.h>
#include <starling/retire.h>
#include <starling/sizes.h>
#include <starling/version.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Opaque node handle. */
struct sl_node;
struct sl_failover_config;

/**
 * Options for sl_node_create().
 *
 * Zero-initialize this structure. Then set `size_bytes`, `cluster`, `name`, `v4` or `v6`, `send`,
 * and either `keys` or `is_insecure`. The node copies the options and all data that they point to,
 * except for `context`.
 *
 * Callbacks run on the node's thread unless stated otherwise. Only `event` may call the node, and
 * none may throw an exception.
 */
struct sl_node_options {
    /** Set to `sizeof(struct sl_node_options)`; see version.h. */
    size_t size_bytes;

    /** Cluster name. Must be the same on all members. */
    const char *cluster;
    /** Node name. Must be unique in the cluster. */
    const char *name;
    /** Failure domain. Defaults to "default" if NULL. */
    const char *zone;
    /** IPv4 address to advertise, if any. */
    struct sl_endpoint v4;
    /** IPv6 address to advertise, if any. */
    struct sl_endpoint v6;
    /** Network profile: "lan", "wan", "fast", or "metered". Defaults to "lan" if NULL. */
    const char *profile;
    /** Contents of the key file from `starling keygen`. Required unless `is_insecure` is set. */
    const char *keys;
    /**
     * Contents of this node's private key file from `starling cert`, or NULL if members do not
     * sign.
     */
    const char *node_key;
    /**
     * Contents of the public key file of the authority whose certificates and revocations this node
     * accepts, or NULL for none. During a rotation, concatenate both files.
     */
    const char *authority_key;
    /** Contents of this node's certificate file, or NULL for none. */
    const char *certificate;
    /** Current CLOCK_REALTIME, in nanoseconds. If 0, sl_node_create() reads the clock. */
    uint64_t unix_time_ns;

    /**
     * Fill `bytes` with `count` cryptographically secure random bytes during creation. They must
     * differ at every start, or nonces are reused. Defaults to getrandom(2) if NULL.
     */
    void (*random)(void *context, void *bytes, size_t count);

    /** First argument of every callback. */
    void *context;

    /**
     * Send a frame as one UDP datagram. The frame is valid only during the call. Drop it if you
     * cannot send it; the protocol tolerates loss. Queue frames for other nodes in the same
     * process, because an immediate reply would reenter this node.
     */
    void (*send)(void *context, const void *frame, size_t frame_bytes,
                 const struct sl_endpoint *to);

    /**
     * Return a buffer of `max_udp_payload` bytes for an outgoing frame, or NULL if none is
     * available. The node passes it to `send` one or more times, and then to `free_frame`. If this
     * callback is NULL, the node uses its own buffer.
     */
    void *(*alloc_frame)(void *context);
    /** Free a buffer from `alloc_frame`. Set both callbacks or neither. */
    void (*free_frame)(void *context, void *frame);

    /**
     * Handle an event, before the call that caused it returns. The event is valid only during the
     * callback, which may destroy the node. If NULL, use sl_node_next_event().
     */
    void (*event)(void *context, const struct sl_node_event *event);

    /**
     * Start an RCU grace period, and call sl_retire_done() when it ends. Required if other threads
     * read the node. Threads that refresh pools also invoke this callback.
     */
    void (*retire)(void *context, struct sl_retire_ticket *ticket);

    /**
     * Return zeroed memory that is aligned for any type. Called when a node, pool, or subscription
     * is created, and by the first sl_node_alarms(). Defaults to calloc() if NULL. Keys are kept in
     * separate mappings, which are excluded from core dumps.
     */
    void *(*allocate)(void *context, size_t bytes);
    /** Free memory from `allocate`. Set both callbacks or neither. */
    void (*release)(void *context, void *memory);

    /**
     * How long after startup a node with `node_key` still accepts members that do not sign, in
     * nanoseconds. Use this to enable signing in a running cluster.
     */
    uint64_t unsigned_for_ns;

    /**
     * Handle an internal assertion failure. Called at most once, from any thread. If NULL, the
     * reason is printed to stderr. Call abort() here to get a core dump.
     *
     * The node is then disabled: it neither sends nor receives, so the others declare it dead. Its
     * members and pools remain readable but no longer change. Destroy it after the callback has
     * returned, and create a new one.
     */
    void (*failed)(void *context, const char *reason);

    /**
     * NULL-terminated array of up to 256 member names to probe every few milliseconds, or NULL for
     * none. A member that stops responding is immediately down on this node, which reports
     * #SL_EVENT_NEIGHBOR_DOWN. The targets need no configuration.
     */
    const char *const *neighbors;
    /** Also send fast probes to members with this tag, such as `role=hop`. May be NULL. */
    const char *neighbor_tag;
    /** Fast probe interval, in nanoseconds: 3 to 50 ms. Defaults to 10 ms if 0. */
    uint64_t neighbor_interval_ns;
    /** Number of intervals without a reply until a member is down: 2 to 50. Defaults to 3 if 0. */
    uint64_t neighbor_multiplier;

    /**
     * Failover groups and voters (see group.h), or NULL if this node is neither a candidate nor a
     * voter.
     */
    const struct sl_failover_config *failover;

    /**
     * Address in a second network (plane b), if any. A member is up while it responds in either
     * plane. `send` must use the socket for `to->plane`, and you must set `from->plane` to 1 for
     * frames that arrive at this address.
     */
    struct sl_endpoint second;

    /** Local address, if NAT translates it to `v4` or `v6`. */
    struct sl_endpoint bound;

    /**
     * Send a copy of a retried probe from another UDP port, so that ECMP can choose another path.
     * `index` (0 or 1) selects one of two additional sockets in `to->plane`. Pass the frames that
     * they receive to sl_node_receive() too. The frame does not come from `alloc_frame`. If NULL,
     * no copies are sent.
     */
    void (*send_ecmp)(void *context, const void *frame, size_t frame_bytes,
                      const struct sl_endpoint *to, unsigned index);

    /**
     * NULL-terminated array of `NAME=VALUE` strings, such as "protocol.bandwidth_limit=1MB", or
     * NULL.
     *
     * The names, syntax, and validation are those of starlingd, and the section is optional. You
     * can set every `protocol` option, `join.bootstrap`, `node.start_drained`, and `port.dscp`,
     * which does not affect a socket that you provide.
     *
     * `max_members` sizes the member table, which is allocated up front. Use the same `max_pause`
     * and `max_udp_payload` on all members.
     *
     * To fail closed on stale policy, you can also set the `authority` options `on_stale`,
     * `stale_after` and `grace_period`.
     *
     * Agents and DPDK nodes also accept `crash_notice=yes`. It starts the companion process
     * `starling-notice`, which tells the other members at once if this process ends, or destroys
     * the node, without leaving. Startup fails with -ENOENT if that program is missing.
     */
    const char *const *settings;

    /**
     * Allow `keys` to be NULL. Packets are then neither encrypted nor authenticated. An agent uses
     * the field in its own options instead.
     */
    bool is_insecure;
    /** Padding. */
    uint8_t reserved[7];
};

/**
 * Create a node that has not yet joined a cluster.
 *
 * @param options
 *   Node options.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param[out] node
 *   Receives the node handle, or NULL on failure. Free the node with sl_node_destroy().
 * @param[out] errbuf
 *   Receives an error message on failure. May be NULL.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: An option is invalid.
 *   - -ENOMEM: Out of memory.
 */
int sl_node_create(const struct sl_node_options *options, uint64_t now_ns, struct sl_node **node,
                   char errbuf[SL_ERRBUF_SIZE]);

/**
 * Destroy a node. Unless it has left the cluster, the other members declare it dead.
 *
 * No other thread may be using the node. When called from the event callback, this function takes
 * effect as the call that caused the event returns.
 *
 * @param node
 *   Node handle. If NULL, the function does nothing.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EBUSY: A retire ticket is pending, so the node still exists. With liburcu, call
 *     rcu_barrier() first.
 *   - -EPERM: The node belongs to an agent or a DPDK port.
 */
int sl_node_destroy(struct sl_node *node);

/**
 * Start joining a cluster. The node retries until a seed responds, and reports
 * #SL_EVENT_SELF_JOINED. With no seeds and no members from sl_pool_restore(), it bootstraps a new
 * cluster.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param seeds
 *   Addresses of members, which are copied.
 * @param count
 *   Number of seeds, up to #SL_SEEDS_MAX.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: There are too many seeds, or one has no UDP port.
 *   - -ESHUTDOWN: The node is leaving.
 */
int sl_node_join(struct sl_node *node, uint64_t now_ns, const struct sl_endpoint *seeds,
                 unsigned count);

/**
 * Process a received frame. Invalid frames are counted and dropped.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param[in,out] frame
 *   The UDP payload. The node builds its reply in this buffer, and does not use it after the call.
 * @param frame_bytes
 *   Length of the payload, in bytes.
 * @param capacity_bytes
 *   Size of the buffer, in bytes. Must be at least `max_udp_payload`.
 * @param from
 *   Source address of the datagram.
 */
void sl_node_receive(struct sl_node *node, uint64_t now_ns, void *frame, size_t frame_bytes,
                     size_t capacity_bytes, const struct sl_endpoint *from);

/**
 * Report a plane's link state, so that the node switches planes without waiting for probes to fail.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param plane
 *   0 or 1.
 * @param has_link
 *   True if the link is up.
 * @return
 *   0 on success, or -EINVAL if @p plane is invalid or the node has only one plane.
 */
int sl_node_set_link(struct sl_node *node, uint64_t now_ns, unsigned plane, bool has_link);

/**
 * Run the node's expired timers.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @return
 *   The next deadline, as from sl_node_deadline().
 */
uint64_t sl_node_poll(struct sl_node *node, uint64_t now_ns);

/**
 * Get the time by which you must call sl_node_poll(). Any call that modifies the node can change
 * it.
 *
 * @param node
 *   Node handle.
 * @return
 *   A time on the node's clock, in nanoseconds, or UINT64_MAX if the node is destroyed or disabled.
 */
uint64_t sl_node_deadline(const struct sl_node *node);

/**
 * Update the node's wall-clock time. Call this function periodically, or after the clock is set.
 * An agent does so itself, and so does a DPDK node whose sl_node_options::unix_time_ns was 0.
 *
 * While the clock shows 1970, the node rejects other members' values. A jump can mean that a
 * virtual machine was restored from a snapshot, so the node derives new encryption keys.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param unix_time_ns
 *   Current CLOCK_REALTIME, in nanoseconds.
 * @return
 *   0 on success, or a negative errno value.
 */
int sl_node_set_unix_time(struct sl_node *node, uint64_t now_ns, uint64_t unix_time_ns);

/**
 * Replace the cluster keys. The node encrypts with the first key and accepts all of them.
 *
 * To rotate a key, complete each step on all members: append the new key, move it to the front, and
 * remove the old key. `starling keyring` shows when the next step is safe.
 *
 * @param node
 *   Node handle.
 * @param keys
 *   Contents of a key file. The string is not used after the call returns.
 * @param[out] errbuf
 *   Receives the error message for -EINVAL. May be NULL.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The keys are malformed, or the node was created without keys. Nothing has changed.
 *   - -EAGAIN: Retry later. The previous call's retire ticket is pending, or the node cannot yet
 *     announce which keys it has.
 */
int sl_node_set_cluster_keys(struct sl_node *node, const char *keys, char errbuf[SL_ERRBUF_SIZE]);

/**
 * Renew the node's certificate without a restart, before or after the current one expires.
 *
 * The threading rules of sl_node_set_cluster_keys() apply. Passing the current certificate has no
 * effect.
 *
 * @param node
 *   A node that was created with a certificate.
 * @param certificate
 *   The text that `starling cert sign` writes, for the node's key, cluster, name, and zone. It is
 *   not used after the call returns.
 * @param errbuf
 *   Receives the error message for -EINVAL. May be NULL.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The certificate is malformed, not this node's, or not valid now.
 *   - -ESHUTDOWN: The node is leaving the cluster.
 *   - -EBADF: The node is NULL or has been destroyed.
 */
int sl_node_set_certificate(struct sl_node *node, const char *certificate,
                            char errbuf[SL_ERRBUF_SIZE]);

/**
 * Start leaving the cluster. Keep the node running until it reports #SL_EVENT_SELF_LEFT.
 *
 * The node first hands over its failover groups. It keeps serving them until another candidate can,
 * for as long as that is receiving a table, and otherwise for up to 10 seconds. Keep serving and
 * reading your subscriptions meanwhile, or else set a blocker before this call.
 *
 * It then delivers its user events, and the latest values that it has written or relays, and no
 * longer learns of changes to other members. It gives up after a minute, or after 4 seconds without
 * progress. If anything remains, it logs a warning, and sl_node_counters() reports
 * `leave_unconfirmed_changes` or `leave_incomplete`.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @return
 *   0 on success, or -EALREADY if the node is already leaving.
 */
int sl_node_leave(struct sl_node *node, uint64_t now_ns);

/** A counter or gauge, as `starling stats` shows it. The library owns the strings. */
struct sl_counter {
    /** Set to `sizeof(struct sl_counter)`; see version.h. */
    size_t size_bytes;
    /** Name, such as "probes.failed" or "drops.count". */
    const char *name;
    /** Label that distinguishes counters with the same name, such as "CHECKSUM". May be empty. */
    const char *item;
    /** Current value. */
    uint64_t value;
};

/**
 * Read the node's counters. Any reader thread can call this function.
 *
 * @param node
 *   Node handle.
 * @param[in,out] counters
 *   Receives the counters; see "Lists" in node.h.
 * @param capacity
 *   Number of elements in the output array.
 * @return
 *   The number of counters, or a negative errno value.
 */
int sl_node_counters(const struct sl_node *node, struct sl_counter *counters, unsigned capacity);

/**
 * Dequeue the next event. Do not call this function if an event callback is set.
 *
 * The queue holds at least 256 events and drops the oldest on overflow. If you see a gap in
 * `event->sequence`, reread the members and values that you track.
 *
 * @param node
 *   Node handle.
 * @param[in,out] event
 *   Receives the event. Set its `size_bytes` first.
 * @return
 *   0 on success, or -EAGAIN if the queue is empty.
 */
int sl_node_next_event(struct sl_node *node, struct sl_node_event *event);

#ifdef __cplusplus
}
#endif
