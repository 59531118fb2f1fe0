/* SPDX-License-Identifier: BSD-3-Clause */
/* A pool's next view is built in steps, because the caller may be a packet loop. */
#include <errno.h>
#include <string.h>

#include "lib/embed/pool_private.h"
#include "lib/starling/members.h"

/* Each of these takes about 10 us. */
#define STEP_CLEARED 16384u /* places, and buckets */
#define STEP_INDEXED 128u   /* members */
#define STEP_LOOKS   6000   /* looks at places */

static struct sl_pool_view *next_view(const struct sl_pool *pool)
{
    return &pool->tables->views[pool->now == &pool->tables->views[0]];
}

static int begin(struct sl_pool *pool)
{
    struct sl_pool_list *list = pool->tables->lists;
    if (sl_retire_is_pending(&pool->ticket))
        return -EAGAIN;
    while (list == pool->now->list || list == pool->settled)
        list++;
    list->count = 0;
    pool->work = (struct sl_pool_work){.stage = SL_POOL_COLLECT, .list = list};
    pool->generation = sl_node_generation(pool->node);
    pool->is_due = false;
    pool->was_refreshed = true;
    return -EINPROGRESS;
}

/* A held list has the silent members, too, so it can be the settled one. Members that come or leave
 * during a hold then count in the next one. */
static int finish(struct sl_pool *pool)
{
    const struct sl_pool_work *w = &pool->work;
    if (pool->silence.verdict != SL_POOL_LEAVE_OUT)
        pool->settled = pool->now->list;
    if (pool->silence.verdict == SL_POOL_SETTLE)
        pool->silence = (struct sl_pool_silence){.verdict = SL_POOL_SETTLE};
    __atomic_store_n(&pool->is_held, pool->silence.verdict == SL_POOL_HOLD, __ATOMIC_RELAXED);
    pool->work.stage = SL_POOL_IDLE;
    return w->is_too_small ? -E2BIG : w->differs;
}

/* The list was collected under the former verdict, so another verdict may need another list. */
static int collect(struct sl_pool *pool, const struct sl_engine *engine)
{
    struct sl_pool_work *w = &pool->work;
    struct sl_pool_silence *s = &pool->silence;
    const bool was_held = s->verdict == SL_POOL_HOLD;
    if (!sl_pool_collect(pool, engine))
        return -EINPROGRESS;
    const uint64_t now_ns = w->silent > 0 ? sl_node_now_ns(pool->node) : 0;
    if (w->silent > s->count)
        s->grown_ns = now_ns;
    s->count = w->silent;
    s->up = w->up;
    s->has_self = w->has_self;
    s->verdict = s->count > 0 ? sl_pool_judge(s, engine, now_ns) : SL_POOL_SETTLE;
    if (s->count > 0 && was_held != (s->verdict == SL_POOL_HOLD))
        return begin(pool);
    w->differs |= w->list->count != pool->now->list->count;
    if (!w->differs)
        return finish(pool);
    struct sl_pool_view *view = next_view(pool);
    view->list = w->list;
    for (view->bucket_mask = 1; view->bucket_mask + 1 < 4 * w->list->count;)
        view->bucket_mask = 2 * view->bucket_mask + 1;
    w->stage = SL_POOL_CLEAR;
    w->at = 0;
    return -EINPROGRESS;
}

static void clear_part(uint16_t *table, uint32_t count, uint32_t from, int byte)
{
    if (from < count)
        memset(table + from, byte,
               (count - from < STEP_CLEARED ? count - from : STEP_CLEARED) * sizeof(*table));
}

static void clear(struct sl_pool_work *w, struct sl_pool_view *view)
{
    clear_part(view->places, SL_MAGLEV, w->at, SL_MAGLEV_FREE & 0xff);
    clear_part(view->buckets, view->bucket_mask + 1, w->at, 0);
    w->at += STEP_CLEARED;
    if (w->at < SL_MAGLEV)
        return;
    w->stage = SL_POOL_INDEX;
    w->at = 0;
}

static void add_address(struct sl_pool_view *view, const struct sl_endpoint *address,
                        uint32_t number)
{
    if (!sl_endpoint_is_set(address))
        return;
    uint32_t at = sl_pool_bucket(view, address);
    while (view->buckets[at] != 0)
        at = (at + 1) & view->bucket_mask;
    view->buckets[at] = (uint16_t)(number + 1);
}

static void index_members(struct sl_pool *pool, struct sl_pool_view *view)
{
    struct sl_pool_work *w = &pool->work;
    for (uint32_t i = 0; i < STEP_INDEXED && w->at < w->list->count; i++, w->at++) {
        const struct sl_pool_member *member = &w->list->members[w->at];
        add_address(view, &member->v4, w->at);
        add_address(view, &member->v6, w->at);
        pool->tables->orders[w->at] = sl_maglev_order(member->id);
    }
    if (w->at == w->list->count)
        w->stage = SL_POOL_FILL;
}

static int fill(struct sl_pool *pool, struct sl_pool_view *view)
{
    struct sl_pool_work *w = &pool->work;
    if (w->list->count > 0 &&
        !sl_maglev_fill(&w->maglev, view->places, pool->tables->orders, w->list->count, STEP_LOOKS))
        return -EINPROGRESS;
    __atomic_store_n(&pool->now, view, __ATOMIC_RELEASE);
    pool->ticket.pending = 1;
    sl_node_retire(pool->node, &pool->ticket);
    return finish(pool);
}

/* Answers and time change the verdict on silent members, although no member changes. */
static bool is_due(struct sl_pool *pool, const struct sl_engine *engine)
{
    struct sl_pool_silence *s = &pool->silence;
    return pool->is_due || pool->generation != sl_node_generation(pool->node) ||
           (s->count > 0 && sl_pool_judge(s, engine, sl_node_now_ns(pool->node)) != s->verdict);
}

int sl_pool_refresh(struct sl_pool *pool)
{
    const struct sl_engine *engine = sl_node_engine(pool != NULL ? pool->node : NULL);
    if (engine == NULL)
        return -EBADF;
    if (sl_guard_is_off(&pool->node->guard))
        return -ENOTRECOVERABLE;
    switch (pool->work.stage) {
    case SL_POOL_IDLE:
        if (!is_due(pool, engine))
            return pool->work.is_too_small ? -E2BIG : 0;
        return begin(pool) == -EAGAIN ? -EAGAIN : collect(pool, engine);
    case SL_POOL_COLLECT:
        return collect(pool, engine);
    case SL_POOL_CLEAR:
        clear(&pool->work, next_view(pool));
        return -EINPROGRESS;
    case SL_POOL_INDEX:
        index_members(pool, next_view(pool));
        return -EINPROGRESS;
    default:
        return fill(pool, next_view(pool));
    }
}
