/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/pool.h"

#include <errno.h>
#include <string.h>

#include "lib/api/tags.h"
#include "lib/base/assert.h"
#include "lib/base/mix.h"
#include "lib/embed/embedded.h"
#include "lib/embed/maglev.h"
#include "lib/starling/members.h"
#include "lib/starling/state.h"

#define BUCKETS (4 * SL_POOL_MEMBERS_MAX) /* a power of two; members may have two addresses */

/* What readers see at one time. Does not change once it is published. */
struct pool_view {
    uint32_t count;
    uint16_t places[SL_MAGLEV]; /* numbers of members */
    uint16_t buckets[BUCKETS];  /* by address: a member's number plus 1; 0: none. Open addressing */
    struct sl_pool_member members[SL_POOL_MEMBERS_MAX]; /* in the order of ids */
};

struct sl_pool {
    const struct sl_node *node;
    bool has_self; /* this node may be in it */
    char zone[SL_ZONE_BYTES_MAX + 1];
    char tag_key[SL_KEY_BYTES_MAX + 1]; /* empty: any member */
    char tag_value[SL_VALUE_BYTES_MAX + 1];
    const struct pool_view *now;    /* one of `views`; the refreshing thread stores, readers load */
    struct sl_retire_ticket ticket; /* retires the other view */
    struct pool_view views[2];
    uint64_t ids[SL_POOL_MEMBERS_MAX];
    struct sl_place_order orders[SL_POOL_MEMBERS_MAX];
};

/* ---- membership ---- */

static int take_zone(struct sl_pool *pool, const char *zone)
{
    if (strlen(zone) > SL_ZONE_BYTES_MAX)
        return -EINVAL;
    strcpy(pool->zone, zone);
    return 0;
}

static int take_tag(struct sl_pool *pool, const char *tag)
{
    const char *equals = strchr(tag, '=');
    const size_t key_bytes = equals != NULL ? (size_t)(equals - tag) : 0;
    if (key_bytes == 0 || key_bytes > SL_TAG_KEY_BYTES_MAX ||
        strlen(equals + 1) > SL_VALUE_BYTES_MAX)
        return -EINVAL;
    memcpy(pool->tag_key, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES);
    memcpy(pool->tag_key + SL_TAG_PREFIX_BYTES, tag, key_bytes);
    strcpy(pool->tag_value, equals + 1);
    return 0;
}

static bool has_tag(const struct sl_pool *pool, uint64_t id)
{
    char value[SL_VALUE_BYTES_MAX];
    if (pool->tag_key[0] == 0)
        return true;
    const int bytes = sl_node_get(pool->node, id, pool->tag_key, value, sizeof(value));
    return bytes >= 0 && (size_t)bytes == strlen(pool->tag_value) &&
           memcmp(value, pool->tag_value, (size_t)bytes) == 0;
}

static bool is_wanted(const struct sl_pool *pool, const struct sl_member *member)
{
    return member->is_up && (!member->is_self || pool->has_self) &&
           (pool->zone[0] == 0 || strcmp(pool->zone, member->zone) == 0) &&
           has_tag(pool, member->id);
}

/* false: there are more than a pool has room for. */
static bool collect(const struct sl_pool *pool, struct pool_view *view)
{
    struct sl_member members[32];
    unsigned found = sizeof(members) / sizeof(members[0]);
    uint64_t after_id = 0;
    view->count = 0;
    while (found == sizeof(members) / sizeof(members[0])) {
        found = sl_node_members(pool->node, after_id, members, found);
        for (unsigned i = 0; i < found; i++) {
            const struct sl_member *m = &members[i];
            after_id = m->id;
            if (!is_wanted(pool, m))
                continue;
            if (view->count == SL_POOL_MEMBERS_MAX)
                return false;
            view->members[view->count] =
                (struct sl_pool_member){m->id, m->v4, m->v6, view->count, m->is_self};
            view->count++;
        }
    }
    return true;
}

/* ---- look-up by address ---- */

static uint32_t bucket_of(const struct sl_endpoint *address)
{
    uint64_t words[2];
    memcpy(words, address->ip, sizeof(words));
    return (uint32_t)(sl_mix(words[0], words[1]) % BUCKETS);
}

static void add_address(struct pool_view *view, const struct sl_endpoint *address, uint32_t number)
{
    uint32_t at = bucket_of(address);
    if (!sl_endpoint_is_set(address))
        return;
    while (view->buckets[at] != 0)
        at = (at + 1) % BUCKETS;
    view->buckets[at] = (uint16_t)(number + 1);
}

static bool is_at(const struct sl_endpoint *own, const struct sl_endpoint *address)
{
    return sl_endpoint_is_set(own) && sl_ip_equal(own, address);
}

const struct sl_pool_member *sl_pool_find(const struct sl_pool *pool,
                                          const struct sl_endpoint *address)
{
    const struct pool_view *view = __atomic_load_n(&pool->now, __ATOMIC_ACQUIRE);
    for (uint32_t at = bucket_of(address); view->buckets[at] != 0; at = (at + 1) % BUCKETS) {
        const struct sl_pool_member *member = &view->members[view->buckets[at] - 1];
        if (is_at(&member->v4, address) || is_at(&member->v6, address))
            return member;
    }
    return NULL;
}

/* ---- the pool ---- */

int sl_pool_create(const struct sl_node *node, const char *zone, const char *tag,
                   struct sl_pool **out)
{
    *out = NULL;
    struct sl_pool *pool = sl_node_allocate(&node->options, sizeof(*pool));
    if (pool == NULL)
        return -ENOMEM;
    pool->node = node;
    pool->now = &pool->views[0];
    int rc = zone != NULL ? take_zone(pool, zone) : 0;
    if (rc == 0 && tag != NULL)
        rc = take_tag(pool, tag);
    if (rc != 0)
        sl_node_release(&node->options, pool);
    else
        *out = pool;
    return rc;
}

void sl_pool_include_self(struct sl_pool *pool)
{
    pool->has_self = true;
}

void sl_pool_destroy(struct sl_pool *pool)
{
    if (pool == NULL)
        return;
    if (pool->node->settle != NULL && sl_retire_is_pending(&pool->ticket))
        pool->node->settle();
    SL_ASSERT(!sl_retire_is_pending(&pool->ticket) && "wait for sl_retire_done() first");
    sl_node_release(&pool->node->options, pool);
}

static bool is_equal(const struct pool_view *a, const struct pool_view *b)
{
    return a->count == b->count &&
           memcmp(a->members, b->members, a->count * sizeof(a->members[0])) == 0;
}

static void arrange(struct sl_pool *pool, struct pool_view *view)
{
    memset(view->buckets, 0, sizeof(view->buckets));
    for (uint32_t i = 0; i < view->count; i++) {
        add_address(view, &view->members[i].v4, i);
        add_address(view, &view->members[i].v6, i);
        pool->ids[i] = view->members[i].id;
    }
    if (view->count > 0)
        sl_maglev_fill(view->places, pool->ids, pool->orders, view->count);
}

int sl_pool_refresh(struct sl_pool *pool)
{
    struct pool_view *next = &pool->views[pool->now == &pool->views[0]];
    if (sl_retire_is_pending(&pool->ticket))
        return -EAGAIN;
    const bool is_whole = collect(pool, next);
    const bool is_new = !is_equal(next, pool->now);
    if (is_new) {
        arrange(pool, next);
        __atomic_store_n(&pool->now, next, __ATOMIC_RELEASE);
        pool->ticket.pending = 1;
        sl_node_retire(pool->node, &pool->ticket);
    }
    return is_whole ? is_new : -E2BIG;
}

static const struct sl_pool_member *pick(const struct pool_view *view, uint64_t key)
{
    const uint64_t mixed = sl_mix(key, 0);
    if (view->count == 0)
        return NULL;
    return &view->members[view->places[(uint32_t)(((mixed >> 32) * SL_MAGLEV) >> 32)]];
}

const struct sl_pool_member *sl_pool_pick(const struct sl_pool *pool, uint64_t key)
{
    return pick(__atomic_load_n(&pool->now, __ATOMIC_ACQUIRE), key);
}

/* The members after the first are those with the greatest hashes of key and member (Thaler,
 * Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", 1998), which do not depend on who
 * else is there. */
unsigned sl_pool_pick_many(const struct sl_pool *pool, uint64_t key,
                           const struct sl_pool_member **out, unsigned count)
{
    const struct pool_view *view = __atomic_load_n(&pool->now, __ATOMIC_ACQUIRE);
    const struct sl_pool_member *first = pick(view, key);
    unsigned found = 1;
    uint64_t least = 0; /* hash of the last one, once there are enough */
    if (first == NULL || count == 0)
        return 0;
    out[0] = first;
    for (uint32_t i = 0; i < view->count && count > 1; i++) {
        const struct sl_pool_member *member = &view->members[i];
        const uint64_t hash = sl_mix(member->id, key);
        if (member == first || (found == count && hash <= least))
            continue;
        unsigned at = found < count ? found++ : count - 1;
        for (; at > 1 && hash > sl_mix(out[at - 1]->id, key); at--)
            out[at] = out[at - 1];
        out[at] = member;
        least = sl_mix(out[found - 1]->id, key);
    }
    return found;
}

const struct sl_pool_member *sl_pool_members(const struct sl_pool *pool, unsigned *count)
{
    const struct pool_view *view = __atomic_load_n(&pool->now, __ATOMIC_ACQUIRE);
    *count = view->count;
    return view->members;
}
