/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A pool: the members that are up and do one job, such as the caches of a zone, and a quick choice
 * among them. All nodes whose pools have the same members choose the same one for a key; when a
 * member goes or comes, nearly all keys stay where they are (Maglev hashing: Eisenbud et al., NSDI
 * 2016). Only when a pool passes 16,384 or 262,144 members do all keys move.
 *
 * A pool fails static. A node that has lost only its gossip, such as by a firewall rule, declares
 * all members dead, although they may be well. So members that fall silent stay in the pool, or
 * return to it, while no member at all answers this node. When answers come again, the silent ones
 * have as long to return as the silence lasted, at most 5 s with the profile "edge" and 25 s with
 * "lan". Members that leave, drain or are revoked go at once. So do all members if the node has an
 * address of its own on a DPDK port, and finds that their machines do not answer ARP but others do.
 *
 * Threads: one at a time refreshes a pool, which reads the node. Any thread may pick; the pointer
 * is valid until that thread's next quiescent state. `retire` waits for all of them (node.h).
 */
#include <stdbool.h>
#include <stdint.h>

#include <starling/endpoint.h>
#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sl_pool; /* opaque */

struct sl_pool_member {
    uint64_t id;
    struct sl_endpoint v4, v6; /* port 0: none */
    uint32_t number;           /* its place in the pool, from 0 */
    uint32_t is_self;          /* 1: this node */
};

/* Makes an empty pool with room for the node's max_members: 3.9 MB, or 35 MB for 130,000.
 * zone: only members of this zone; NULL: of all. tag: only members
 * with this tag, such as "role=cache"; NULL: all. A member takes that tag by setting its key
 * tag/role to the bytes "cache" (state.h). 0; -EINVAL: `zone` is too long, or `tag` malformed;
 * -ENOMEM. After an error *pool is NULL. */
int sl_pool_create(const struct sl_node *node, const char *zone, const char *tag,
                   struct sl_pool **pool);

/* From the next refresh on, this node may be in the pool, too, if it is up, and has the pool's zone
 * and tag. This is for members that share work among themselves. A pool with this node in it does
 * not fail static, because the last survivor must take over. A node that has seeds and has not
 * joined is in no pool. */
void sl_pool_include_self(struct sl_pool *pool);

/* Gives a new pool the members that sl_pool_members() returned in the program's last run. The pool
 * has them from its first refresh until the node has joined, and the node also joins through them
 * if no seed answers. Call it like the functions of node.h, before sl_node_join(). 0; -EINVAL:
 * these are not the members of a pool; -EALREADY: the pool was refreshed. */
int sl_pool_restore(struct sl_pool *pool, const struct sl_pool_member *members, unsigned count);

/* No thread may pick any more. NULL is ignored. 0; -EBUSY: a `retire` is pending, and the pool
 * stays: with liburcu, call rcu_barrier() first. */
int sl_pool_destroy(struct sl_pool *pool);

/* Does one step of at most 50 us towards the present members. Call it in each round of your loop:
 * it takes a few nanoseconds if nothing has changed. A change takes about 200 steps (4,000 above
 * 16,384 members), and one more for every 16 members of the cluster; readers see the former members
 * until the last step.
 *
 * 1: the pool has changed; 0: it is up to date; -EINPROGRESS: call it again soon; -EAGAIN: the last
 * change's `retire` is still pending; -E2BIG: held and new members together exceed the room, and
 * some were left out. */
int sl_pool_refresh(struct sl_pool *pool);

/* Does the pool keep members of which this node cannot know whether they are up? That is so while
 * it fails static, while a restored pool's node joins, and when the node is switched off or has
 * ended. Any thread. */
bool sl_pool_is_held(const struct sl_pool *pool);

/* The member for a key, which should be a good hash; a random key gives a random member. NULL: the
 * pool is empty. */
const struct sl_pool_member *sl_pool_pick(const struct sl_pool *pool, uint64_t key);

/* Up to `count` different members for a key, such as those that keep copies. Returns how many. The
 * first is sl_pool_pick()'s. When one of them goes, the others stay. Looks at each member of the
 * pool. */
unsigned sl_pool_pick_many(const struct sl_pool *pool, uint64_t key,
                           const struct sl_pool_member **out, unsigned count);

/* The member at this address, whatever the port. NULL: none. */
const struct sl_pool_member *sl_pool_find(const struct sl_pool *pool,
                                          const struct sl_endpoint *address);

/* Returns the members and their number. */
const struct sl_pool_member *sl_pool_members(const struct sl_pool *pool, unsigned *count);

#ifdef __cplusplus
}
#endif
