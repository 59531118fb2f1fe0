/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Load-balancing pools with consistent hashing.
 *
 * A pool contains the members that are up and match a filter, such as the caches in one zone. Pools
 * with the same members and table size map a hash to the same member, on every node and in every
 * library version. When a member is added or removed, nearly all other hashes keep their member.
 * The algorithm is Maglev hashing (Eisenbud et al., NSDI 2016, section 3.4).
 *
 * @par Failing static
 * A node that loses only its gossip traffic, for example to a firewall rule, declares healthy
 * members dead. Unresponsive members therefore stay in the pool, or return to it, while no member
 * at all responds. Once replies resume, they have as long as the outage lasted to recover, up to 5
 * seconds with the "fast" profile and 25 seconds with "lan". Members that leave, drain, or are
 * revoked are removed immediately. A node with its own address on a DPDK port also removes
 * unresponsive members if they do not reply to ARP while other hosts do.
 *
 * @par Thread safety
 * Any reader thread (see node.h) can call the functions that take a const pool. One reader at a
 * time may refresh a pool. All of these calls are lock-free.
 *
 * @par Agents
 * An agent refreshes the pools of its node in the background, and any thread can use them. They are
 * empty until the node has joined and after the agent stops. sl_agent_destroy() destroys those that
 * remain.
 */
#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Default number of lookup table slots, which is enough for 16,384 members. */
#define SL_POOL_TABLE_SIZE_DEFAULT 65537
/** Maximum number of lookup table slots. */
#define SL_POOL_TABLE_SIZE_MAX     16777259

/** Opaque pool handle. */
struct sl_pool;

/** Options for sl_pool_create(). The pool copies them. */
struct sl_pool_options {
    /** Set to `sizeof(struct sl_pool_options)`; see version.h. */
    size_t size_bytes;
    /** Include only members in this zone. Use NULL for all zones. */
    const char *zone;
    /**
     * Include only members with this tag, such as `role=cache`. Use NULL to ignore tags. A member
     * counts as unhealthy while a health check for this tag fails.
     * `starling/owner=GROUP` selects the owner of a failover group.
     */
    const char *tag;
    /**
     * Number of lookup table slots: a prime up to #SL_POOL_TABLE_SIZE_MAX, or 0 for
     * #SL_POOL_TABLE_SIZE_DEFAULT. Use the same size on all nodes. The table is never resized,
     * because that would remap nearly all hashes.
     *
     * Members' shares differ by one slot, so 100 slots per member balance the load to 1%. With
     * fewer than 4 slots per member, the pool is outgrown; see sl_pool_is_outgrown(). Each slot
     * costs 8 bytes, and refresh time grows with the size. 1048583 slots are enough for 262,000
     * members.
     */
    uint32_t table_size;
    /**
     * Make the local node eligible too, except while it is joining. Use this for members that share
     * work among themselves. A pool that contains the local node drops unresponsive members even if
     * the node is isolated, because the last survivor must take over.
     */
    bool include_self;
    /**
     * If no matching member is up, use those that are down only because a health check fails. This
     * keeps the failure of a shared dependency from emptying the pool. Drained members stay out.
     */
    bool fallback;
    /** Padding. */
    uint8_t reserved[2];
};

/** A member of a pool. Pass its ID to sl_node_member() for its name or its address on plane b. */
struct sl_pool_member {
    /** Set to `sizeof(struct sl_pool_member)`; see version.h. */
    size_t size_bytes;
    /** Member ID. */
    uint64_t id;
    /** IPv4 address, if any. */
    struct sl_endpoint v4;
    /** IPv6 address, if any. */
    struct sl_endpoint v6;
    /** Position in the result of sl_pool_members(). It can change when the pool changes. */
    uint32_t index;
    /** True for the local node. */
    bool is_self;
    /** Padding. */
    uint8_t reserved[3];
};

/**
 * Create a pool. Unless the node belongs to an agent, the pool is empty until you refresh it.
 *
 * All memory is allocated up front: 4.3 MB by default, or 31 MB if `max_members` is 130,000.
 *
 * @param node
 *   Node handle.
 * @param options
 *   Pool options, or NULL for the defaults.
 * @param[out] pool
 *   Receives the pool handle, or NULL on failure. Free the pool with sl_pool_destroy().
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The zone is too long, the tag is malformed, or the table size is not a prime or too
 *     large.
 *   - -ENOMEM: Out of memory.
 */
int sl_pool_create(struct sl_node *node, const struct sl_pool_options *options,
                   struct sl_pool **pool);

/**
 * Preload a new pool with the members that it had in the program's previous run.
 *
 * The pool contains them from its first refresh until the node has joined. The node also joins
 * through the first 16 members that are restored to its pools, at their addresses on plane a; with
 * two planes, list seeds in both. Call this function from the node's thread, before sl_node_join().
 *
 * @param pool
 *   Pool handle.
 * @param members
 *   The saved result of sl_pool_members(), which is copied.
 * @param count
 *   Number of members.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: There are too many members, or they are not sorted by ID.
 *   - -EALREADY: The pool has already been refreshed, or an agent refreshes it.
 */
int sl_pool_restore(struct sl_pool *pool, const struct sl_pool_member *members, unsigned count);

/**
 * Destroy a pool. No other thread may be using it, except to read a pool of an agent.
 *
 * @param pool
 *   Pool handle. If NULL, the function does nothing.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EBUSY: A retire ticket is pending, so the pool still exists. With liburcu, call
 *     rcu_barrier() first.
 */
int sl_pool_destroy(struct sl_pool *pool);

/**
 * Do up to about 50 microseconds of work to bring the pool up to date.
 *
 * Call this function in every iteration of your loop; it takes a few nanoseconds if nothing has
 * changed. An update takes about 200 calls with the default table size, plus one per 16 cluster
 * members. Readers see the previous members until the last call.
 *
 * @param pool
 *   Pool handle.
 * @return
 *   1 if the pool has changed, 0 if it is up to date or an agent refreshes it, or a negative errno
 *   value:
 *   - -EINPROGRESS: An update is in progress. Call again soon.
 *   - -EAGAIN: The retire ticket of the previous update is still pending.
 *   - -E2BIG: Retained unresponsive members and new members together exceed the pool's capacity,
 *     so some were omitted.
 */
int sl_pool_refresh(struct sl_pool *pool);

/**
 * Check whether the pool holds members whose state this node cannot determine.
 *
 * @param pool
 *   Pool handle.
 * @return
 *   True while the pool retains unresponsive members (see "Failing static"), while the node of a
 *   restored pool is joining, and once the node is disabled or destroyed.
 */
bool sl_pool_is_held(const struct sl_pool *pool);

/**
 * Check whether the pool has outgrown its lookup table.
 *
 * An outgrown pool keeps working, but members' shares differ by more than 25%. If there are more
 * members than slots, some are never picked. Recreate the pool on all nodes with a larger
 * sl_pool_options::table_size.
 *
 * @param pool
 *   Pool handle.
 * @return
 *   True if the table has fewer than 4 slots per member.
 */
bool sl_pool_is_outgrown(const struct sl_pool *pool);

/**
 * Select a member for a hash, or several distinct ones, for example to place replicas.
 *
 * The first takes constant time, and a random hash selects a random member. The rest are ranked by
 * rendezvous hashing (Thaler and Ravishankar, 1998), so they stay selected when another one is
 * removed. That takes time linear in the size of the pool.
 *
 * @param pool
 *   Pool handle.
 * @param hash
 *   Hash of the flow or object to place.
 * @param[in,out] members
 *   Receives the members. Set `size_bytes` in the first element.
 * @param count
 *   Number of members to select.
 * @return
 *   The number of members copied, which is less than @p count if the pool is smaller, or a
 *   negative errno value.
 */
int sl_pool_pick(const struct sl_pool *pool, uint64_t hash, struct sl_pool_member *members,
                 unsigned count);

/**
 * Look up a pool member by IP address.
 *
 * @param pool
 *   Pool handle.
 * @param address
 *   Address to look up. Its UDP port is ignored.
 * @param[in,out] member
 *   Receives the member. Set its `size_bytes` first.
 * @return
 *   True if the pool has a member with that address.
 */
bool sl_pool_find(const struct sl_pool *pool, const struct sl_endpoint *address,
                  struct sl_pool_member *member);

/**
 * List the pool's members in ascending order of ID. Each call reads one version of the pool.
 *
 * @param pool
 *   Pool handle.
 * @param after_id
 *   0 to start, or the last ID of the previous page to continue.
 * @param[in,out] members
 *   Receives the members; see "Lists" in node.h.
 * @param capacity
 *   Number of elements in the output array.
 * @return
 *   The number of members, or a negative errno value.
 */
int sl_pool_members(const struct sl_pool *pool, uint64_t after_id, struct sl_pool_member *members,
                    unsigned capacity);

#ifdef __cplusplus
}
#endif
