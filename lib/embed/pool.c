/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/pool.h"

#include <errno.h>
#include <string.h>

#include "lib/api/tags.h"
#include "lib/base/mix.h"
#include "lib/embed/handle.h"
#include "lib/embed/pool_private.h"

/* ---- beginning and end ---- */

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

/* Writes to all pages of the views, so that no refresh waits for the kernel to provide many. */
static int make_tables(struct sl_pool *pool)
{
    struct sl_pool_tables *t = pool->tables = sl_node_allocate(&pool->options, sizeof(*t));
    if (t == NULL)
        return -ENOMEM;
    explicit_bzero(t->views, sizeof(t->views));
    pool->settled = t->views[0].list = &t->lists[0];
    pool->now = &t->views[0];
    return 0;
}

int sl_pool_create(const struct sl_node *node, const char *zone, const char *tag,
                   struct sl_pool **out)
{
    if (out == NULL)
        return -EINVAL;
    *out = NULL;
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    struct sl_pool *pool = sl_handle_create(sizeof(*pool));
    if (pool == NULL)
        return -ENOMEM;
    pool->node = (struct sl_node *)(uintptr_t)node; /* only sl_pool_restore() changes it */
    pool->options = node->options;
    pool->is_due = true;
    int rc = zone != NULL ? take_zone(pool, zone) : 0;
    if (rc == 0 && tag != NULL)
        rc = take_tag(pool, tag);
    if (rc == 0)
        rc = make_tables(pool);
    if (rc != 0)
        sl_handle_end(pool, sizeof(*pool));
    else
        *out = pool;
    return rc;
}

/* NULL: the pool is NULL, or was destroyed. */
static const struct sl_pool_view *view_of(const struct sl_pool *pool)
{
    return pool != NULL ? __atomic_load_n(&pool->now, __ATOMIC_ACQUIRE) : NULL;
}

void sl_pool_include_self(struct sl_pool *pool)
{
    if (view_of(pool) != NULL)
        pool->has_self = pool->is_due = true;
}

int sl_pool_destroy(struct sl_pool *pool)
{
    if (view_of(pool) == NULL)
        return pool == NULL ? 0 : -EBADF;
    if (pool->node->settle != NULL && sl_retire_is_pending(&pool->ticket))
        pool->node->settle();
    if (sl_retire_is_pending(&pool->ticket))
        return -EBUSY;
    sl_node_release(&pool->options, pool->tables);
    sl_handle_end(pool, sizeof(*pool));
    return 0;
}

/* ---- members of the program's last run ---- */

/* Takes members from all over the list, so that nodes with equal pools do not ask the same few. */
static int recall(struct sl_node *node, const struct sl_pool_member *members, unsigned count)
{
    struct sl_endpoint former[SL_FORMER_MAX];
    const bool has_v4 = sl_endpoint_is_set(&node->options.v4);
    const bool has_v6 = sl_endpoint_is_set(&node->options.v6);
    uint32_t found = 0;
    for (unsigned i = 0; i < count && found < SL_FORMER_MAX; i++) {
        const struct sl_pool_member *m =
            &members[(sl_engine_self_id(node->engine) % count + i) % count];
        if (has_v4 && sl_endpoint_is_set(&m->v4))
            former[found++] = m->v4;
        else if (has_v6 && sl_endpoint_is_set(&m->v6))
            former[found++] = m->v6;
    }
    return sl_node_run(node, 0, sl_engine_recall, former, found * (uint32_t)sizeof(*former));
}

int sl_pool_restore(struct sl_pool *pool, const struct sl_pool_member *members, unsigned count)
{
    if (view_of(pool) == NULL)
        return -EBADF;
    if (count > SL_POOL_MEMBERS_MAX || (members == NULL && count > 0))
        return -EINVAL;
    for (unsigned i = 1; i < count; i++) {
        if (members[i].id <= members[i - 1].id)
            return -EINVAL;
    }
    if (pool->was_refreshed)
        return -EALREADY;
    const int rc = count > 0 ? recall(pool->node, members, count) : 0;
    if (rc != 0 || count == 0)
        return rc;
    struct sl_pool_list *list = &pool->tables->lists[1];
    memcpy(list->members, members, count * sizeof(*members));
    list->count = count;
    pool->settled = list;
    return 0;
}

/* ---- readers ---- */

bool sl_pool_is_held(const struct sl_pool *pool)
{
    return view_of(pool) != NULL &&
           (__atomic_load_n(&pool->is_held, __ATOMIC_RELAXED) ||
            sl_guard_is_off(&pool->node->guard) || sl_node_engine(pool->node) == NULL);
}

uint32_t sl_pool_bucket(const struct sl_pool_view *view, const struct sl_endpoint *address)
{
    uint64_t words[2];
    memcpy(words, address->ip, sizeof(words));
    return (uint32_t)sl_mix(words[0], words[1]) & view->bucket_mask;
}

static bool is_at(const struct sl_endpoint *own, const struct sl_endpoint *address)
{
    return sl_endpoint_is_set(own) && sl_ip_equal(own, address);
}

const struct sl_pool_member *sl_pool_find(const struct sl_pool *pool,
                                          const struct sl_endpoint *address)
{
    const struct sl_pool_view *view = view_of(pool);
    if (view == NULL || address == NULL)
        return NULL;
    for (uint32_t at = sl_pool_bucket(view, address); view->buckets[at] != 0;
         at = (at + 1) & view->bucket_mask) {
        const struct sl_pool_member *member = &view->list->members[view->buckets[at] - 1];
        if (is_at(&member->v4, address) || is_at(&member->v6, address))
            return member;
    }
    return NULL;
}

static const struct sl_pool_member *pick(const struct sl_pool_view *view, uint64_t key)
{
    const uint64_t mixed = sl_mix(key, 0);
    if (view == NULL || view->list->count == 0)
        return NULL;
    return &view->list->members[view->places[(uint32_t)(((mixed >> 32) * SL_MAGLEV) >> 32)]];
}

const struct sl_pool_member *sl_pool_pick(const struct sl_pool *pool, uint64_t key)
{
    return pick(view_of(pool), key);
}

/* The members after the first are those with the greatest hashes of key and member (Thaler,
 * Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", 1998), which do not depend on who
 * else is there. */
unsigned sl_pool_pick_many(const struct sl_pool *pool, uint64_t key,
                           const struct sl_pool_member **out, unsigned count)
{
    const struct sl_pool_view *view = view_of(pool);
    const struct sl_pool_member *first = pick(view, key);
    unsigned found = 1;
    uint64_t least = 0; /* hash of the last one, once there are enough */
    if (first == NULL || out == NULL || count == 0)
        return 0;
    out[0] = first;
    for (uint32_t i = 0; i < view->list->count && count > 1; i++) {
        const struct sl_pool_member *member = &view->list->members[i];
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
    const struct sl_pool_view *view = view_of(pool);
    if (count != NULL)
        *count = view != NULL ? view->list->count : 0;
    return view != NULL ? view->list->members : NULL;
}
