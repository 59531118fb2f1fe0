/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Writing, reading, and following keys in bursts, for state that changes at packet rates.
 *
 * The keys are those of state.h. A burst shares the cost of the call, and overlaps its cache
 * misses; 32 elements get most of the gain. DPDK applications also have a write queue for each
 * lcore; see sl_write_queue_create().
 *
 * The elements of a burst have no size field, and their layout will never change.
 * Zero-initialize them: an unknown flag or a nonzero reserved word is rejected with -EINVAL.
 *
 * @par Thread safety
 * Any reader thread (see node.h) can look keys up and read a subscription. This takes no lock,
 * allocates no memory, and makes no system call except to reset sl_subscription_fd().
 */
#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What a write does. */
enum sl_write_type {
    /** Publish `value`. */
    SL_WRITE_SET,
    /** Delete the key. This also succeeds if it does not exist, because it may have expired. */
    SL_WRITE_DELETE,
};

/** A write to one of this node's keys, or to a table that it owns. */
struct sl_write {
    /** The key, which can contain any bytes. */
    const void *key;
    /** The value, for #SL_WRITE_SET. May be NULL if the length is 0. */
    const void *value;
    /** The table's ID (sl_table_status::id), or 0 for this node's own keys. */
    uint64_t table_id;
    /** For a table, the result of sl_group_term(). The write fails with -ESTALE in any other. */
    uint64_t term;
    /** Time until the key expires, in nanoseconds, up to 24 days. If 0, it does not expire. */
    uint64_t ttl_ns;
    /** Length of the key: 1 to #SL_KEY_BYTES_MAX bytes. */
    uint32_t key_bytes;
    /** Length of `value`, up to #SL_VALUE_BYTES_MAX bytes. */
    uint32_t value_bytes;
    /** A value of #sl_write_type. */
    uint32_t type;
    /** Must be 0. No flags are defined yet. */
    uint32_t flags;
    /** Must be 0. */
    uint64_t reserved;
};

/**
 * Apply writes in order, up to the first one that fails, like sendmmsg(2).
 *
 * A burst is not a transaction: readers can see a part of it. The threading rules of sl_node_set()
 * apply, so on a DPDK node, this function blocks unless worker 0 calls it.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param writes
 *   The writes. Keys and values are copied.
 * @param count
 *   Number of writes.
 * @return
 *   The number of writes that were applied, or an error of sl_node_set() if the first one failed.
 *   For a table, the error is -ESTALE if the term has ended, and -EAGAIN while no standby can keep
 *   up. After a short count, pass the remaining writes again to get the error.
 */
int sl_node_write_burst(struct sl_node *node, uint64_t now_ns, const struct sl_write *writes,
                        unsigned count);

/** A request for one member's value. */
struct sl_lookup {
    /** ID of the member that wrote the key, or of its table. */
    uint64_t member_id;
    /** The key. */
    const void *key;
    /** Receives the value, truncated to fit. May be NULL if the capacity is 0. */
    void *value;
    /** Length of the key, in bytes. */
    uint32_t key_bytes;
    /** Size of the buffer `value`, in bytes. */
    uint32_t capacity_bytes;
    /** Receives the result of sl_node_get(): the full length of the value, -ENOENT, or -EINVAL. */
    int32_t result;
    /** Must be 0. No flags are defined yet. */
    uint32_t flags;
    /** Must be 0. */
    uint64_t reserved;
};

/**
 * Read values from the local view.
 *
 * @param node
 *   Node handle.
 * @param[in,out] lookups
 *   The requests, which also receive the results.
 * @param count
 *   Number of requests.
 * @return
 *   The number of keys that were found, or a negative errno value.
 */
int sl_node_lookup_burst(const struct sl_node *node, struct sl_lookup *lookups, unsigned count);

/**
 * What a subscription reports. Ignore the types that you do not know. Those from
 * #SL_CHANGE_SNAPSHOT_BEGIN on are markers, which have no key. An overflow loses none that you
 * need.
 */
enum sl_change_type {
    /** The value is now `value`. */
    SL_CHANGE_SET,
    /** Its writer deleted the key, or it expired. */
    SL_CHANGE_DELETE,
    /**
     * The member that wrote the key has restarted or departed, or this node's copy is outdated and
     * at that member's quota. In the latter case, a key that still exists returns when the copy has
     * caught up. Tables never report this.
     */
    SL_CHANGE_DROP,
    /**
     * All keys follow, mixed with new changes, because the subscription is new or its queue has
     * overflowed. Increment a generation number, and store it with each entry that is set. The
     * snapshot advances while you read faster than changes arrive. An overflow starts it again.
     */
    SL_CHANGE_SNAPSHOT_BEGIN,
    /**
     * All keys have been reported, so delete the entries of older generations. For a table, this
     * also waits until the copy is complete: an owner has verified it, or this node is the owner.
     */
    SL_CHANGE_SNAPSHOT_END,
    /**
     * This node owns the table in `term`, and all keys and earlier changes have been reported. If
     * this arrives during the first snapshot, it takes the place of #SL_CHANGE_SNAPSHOT_END, so
     * delete the reported entries of older generations. Entries that you had before you subscribed
     * may then be all that is left, so write them to the table.
     */
    SL_CHANGE_TERM_BEGIN,
    /** The table accepts no more writes of `term`. This node may have stopped serving earlier. */
    SL_CHANGE_TERM_END,
    /**
     * With #SL_SUBSCRIBE_HANDOVERS: this node has stopped serving in a planned move. Make your last
     * writes of `term`, and then read again. The successor waits for that, for up to 750 ms.
     */
    SL_CHANGE_TERM_ENDING,
    /**
     * With #SL_SUBSCRIBE_HANDOVERS: this node may be about to serve. Finish applying the changes so
     * far, and then read again. The owner keeps serving until then, and a takeover waits for up
     * to 2 s.
     */
    SL_CHANGE_CHECKPOINT,
};

/** Bits of sl_change::flags. Ignore those that you do not know. */
enum sl_change_flag {
    /** This node's application made this change to a table. Never set while keys are listed. */
    SL_CHANGE_OWN_WRITE = 1,
    /** The key was deleted because its TTL ran out. */
    SL_CHANGE_EXPIRED = 2,
};

/** A change to a key, or a marker. Fields that do not apply to its type are zero. */
struct sl_change {
    /** ID of the member that wrote the key, which can be this node, or of its table. */
    uint64_t member_id;
    /** The key. Not NUL-terminated or aligned. */
    const void *key;
    /** The value, for #SL_CHANGE_SET. Not NUL-terminated or aligned. */
    const void *value;
    /** The value's version, which follows its writer's Unix time in microseconds. */
    uint64_t version;
    /** This node's term, from #SL_CHANGE_TERM_BEGIN through #SL_CHANGE_TERM_END, or else 0. */
    uint64_t term;
    /** TTL that remained when the change was queued, in nanoseconds, or 0 if it has none. */
    uint64_t ttl_ns;
    /** Length of the key, in bytes. */
    uint32_t key_bytes;
    /** Length of `value`, in bytes. */
    uint32_t value_bytes;
    /** A value of #sl_change_type. */
    uint32_t type;
    /** Bits of #sl_change_flag. */
    uint32_t flags;
    /** For later versions. */
    uint64_t reserved;
};

/** Bits of sl_subscription_options::flags. */
enum sl_subscription_flag {
    /**
     * Take part in the handovers of the table, by receiving #SL_CHANGE_TERM_ENDING and
     * #SL_CHANGE_CHECKPOINT. Each is the last change of its burst, and the next read confirms it.
     * A move or drain to this node fails unless you confirm in time.
     */
    SL_SUBSCRIBE_HANDOVERS = 1,
};

/** What a subscription selects. Zeros select the keys of all members. */
struct sl_subscription_options {
    /** Set to `sizeof(struct sl_subscription_options)`; see version.h. */
    size_t size_bytes;
    /** The table to follow (sl_table_status::id), or 0 for the members' keys. */
    uint64_t table_id;
    /** Report only the keys that start with these bytes, such as "tag/" for tags. May be NULL. */
    const void *prefix;
    /** Length of the prefix, up to #SL_KEY_BYTES_MAX bytes. */
    size_t prefix_bytes;
    /**
     * Size of the queue, up to 1 GiB, which is rounded up to a power of two. A change takes about
     * 48 bytes plus its key and value. The default is 8 bytes per key of the quota, from 2 to 64
     * MiB.
     */
    size_t queue_bytes;
    /** Bits of #sl_subscription_flag. */
    uint64_t flags;
};

/** Opaque handle of a queue of changes. One thread at a time may use it. */
struct sl_subscription;

/**
 * Subscribe to a table or to the members' keys, starting with a snapshot of the current ones.
 *
 * A subscription has its own queue, which only the selected keys fill, so a slow consumer delays
 * no write. It can skip values that have been overwritten, repeat a value, and report the deletion
 * of one that it has skipped. It reports an older value after a newer one only if a table's new
 * owner lacks the newer one. Reserved keys are omitted.
 *
 * Until a table's subscription is first read, no move or drain hands the group to this node. If it
 * has been read in the last second, a planned handover waits for it: up to 2 s at each of two steps
 * for a successor to catch up, and up to 750 ms for an owner, which can write until it reads again
 * after a count of 0.
 *
 * The threading rules of sl_node_set() apply.
 *
 * @param node
 *   Node handle.
 * @param options
 *   The options, which are copied.
 * @param[out] subscription
 *   Receives the handle, or NULL on failure. Free it with sl_subscription_destroy().
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: An option is invalid, or #SL_SUBSCRIBE_HANDOVERS is set without a table.
 *   - -ENOENT: This node has no such table.
 *   - -ENOMEM: Out of memory.
 *   - -EMFILE: The node has 256 subscriptions, including those of `starling kv watch`.
 *   - -EOPNOTSUPP: Keys are disabled, because protocol.max_kv_keys is 0.
 */
int sl_subscription_create(struct sl_node *node, const struct sl_subscription_options *options,
                           struct sl_subscription **subscription);

/**
 * Dequeue changes without blocking. With an agent, you can wait for them on sl_subscription_fd().
 *
 * @param subscription
 *   Subscription handle.
 * @param[out] changes
 *   Receives the changes. Their keys and values are valid until the next call for this
 *   subscription.
 * @param capacity
 *   Number of elements in the output array.
 * @return
 *   The number of changes, or a negative errno value: -ESHUTDOWN once the agent has stopped and all
 *   changes have been read, or -ENOENT once the node has ceased to store the table. The work per
 * call is bounded, so more can follow even a count of 0.
 */
int sl_subscription_read_burst(struct sl_subscription *subscription, struct sl_change *changes,
                               unsigned capacity);

/**
 * Free a subscription, before or after its node. The threading rules of sl_node_set() apply.
 *
 * @param subscription
 *   Subscription handle. If NULL, the function does nothing.
 * @return
 *   0 on success. After -EDEADLK, or -ETIMEDOUT or -EAGAIN from a DPDK node, the subscription has
 *   ended but is not freed; call the function again.
 */
int sl_subscription_destroy(struct sl_subscription *subscription);

#ifdef __cplusplus
}
#endif
