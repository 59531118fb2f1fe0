/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A pool: the members that are up and do one job, such as the caches of a zone, and a quick choice
 * among them. All nodes whose pools have the same members choose the same one for a key; when a
 * member goes or comes, nearly all keys stay where they are (Maglev hashing: Eisenbud et al., NSDI
 * 2016).
 *
 * Threads: one at a time refreshes a pool, which reads the node. Any thread may pick; the pointer
 * is valid until that thread's next quiescent state. `retire` waits for all of them (node.h).
 */
#include <stdint.h>

#include <starling/endpoint.h>
#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SL_POOL_MEMBERS_MAX 16384

struct sl_pool; /* opaque */

struct sl_pool_member {
    uint64_t id;
    struct sl_endpoint v4, v6; /* port 0: none */
    uint32_t number;           /* its place in the pool, from 0 */
    uint32_t is_self;          /* 1: this node */
};

/* Makes an empty pool of 2.6 MB. zone: only members of this zone; NULL: of all. tag: only members
 * with this tag, such as "role=cache"; NULL: all. A member takes that tag by setting its key
 * tag/role to the bytes "cache" (state.h). 0; -EINVAL: `zone` is too long, or `tag` malformed;
 * -ENOMEM. After an error *pool is NULL. */
int sl_pool_create(const struct sl_node *node, const char *zone, const char *tag,
                   struct sl_pool **pool);

/* From the next refresh on, this node may be in the pool, too, if it is up, and has the pool's zone
 * and tag. This is for members that share work among themselves. */
void sl_pool_include_self(struct sl_pool *pool);

/* Call it before the node is destroyed. NULL is ignored. No thread may pick any more, and no
 * `retire` may be pending: with liburcu, call rcu_barrier() first. */
void sl_pool_destroy(struct sl_pool *pool);

/* Applies the changes since the last call, in up to 3 ms. 1: the pool changed; 0: it did not;
 * -EAGAIN: an earlier call's `retire` is still pending; -E2BIG: there are more members than
 * SL_POOL_MEMBERS_MAX, and some were left out. */
int sl_pool_refresh(struct sl_pool *pool);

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
