/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives ports access to soft state. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/monitor/inspection_private.h"
#include "lib/gossip/feed/watch.h"

int sl_inspection_get(void *context, uint64_t owner_id, const char *key, struct sl_soft_item *out)
{
    struct sl_inspection *n = context;
    const struct sl_engine *engine = n->runtime->loop.engine;
    const struct sl_soft *soft = sl_engine_soft(engine);
    if (soft == NULL)
        return -EOPNOTSUPP;
    if (owner_id == 0)
        owner_id = sl_engine_self_id(engine);
    urcu_qsbr_thread_online();
    bool is_found =
        sl_soft_get(soft, owner_id, key, strlen(key), sl_clock_now(&n->runtime->clock), out);
    urcu_qsbr_thread_offline();
    return is_found ? 0 : -ENOENT;
}

int sl_inspection_state(void *context, const struct sl_soft_query *query, struct sl_soft_item *out,
                        uint32_t count)
{
    struct sl_inspection *n = context;
    const struct sl_soft *soft = sl_engine_soft(n->runtime->loop.engine);
    if (soft == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    uint32_t found = sl_soft_list(soft, query, sl_clock_now(&n->runtime->clock), out, count);
    urcu_qsbr_thread_offline();
    return (int)found;
}

int sl_inspection_aggregate(void *context, const char *key, const char *zone,
                            struct sl_aggregate *out)
{
    struct sl_inspection *n = context;
    const struct sl_engine *engine = n->runtime->loop.engine;
    if (sl_engine_soft(engine) == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    if (!sl_aggregate_read(engine, key, strlen(key), zone[0] != '\0' ? zone : NULL, out))
        memset(out, 0, sizeof(*out));
    urcu_qsbr_thread_offline();
    return 0;
}

/* ---- watches ---- */

struct sl_node_watch {
    struct sl_watch watch;
    uint64_t ring[]; /* sl_broadcast_bytes() */
};

int sl_inspection_watch(void *context, const struct sl_soft_query *query,
                        struct sl_node_watch **out)
{
    struct sl_inspection *n = context;
    struct sl_engine *engine = n->runtime->loop.engine;
    if (sl_engine_soft(engine) == NULL)
        return -EOPNOTSUPP;
    struct sl_node_watch *w = calloc(1, sizeof(*w) + sl_broadcast_bytes(SL_WATCH_BITS));
    if (w == NULL)
        return -ENOMEM;
    w->watch.query = *query;
    w->watch.ring = sl_broadcast_init(w->ring, SL_WATCH_BITS, n->runtime->feed->wake);
    if (!sl_watch_open(sl_engine_watches(engine), &w->watch)) {
        free(w);
        return -EMFILE;
    }
    *out = w;
    return 0;
}

int sl_inspection_watched(void *context, struct sl_node_watch *watch, struct sl_node_change *out)
{
    (void)context;
    return sl_watch_next(&watch->watch, out) ? 1 : 0;
}

void sl_inspection_unwatch(void *context, struct sl_node_watch *watch)
{
    struct sl_inspection *n = context;
    sl_watch_close(sl_engine_watches(n->runtime->loop.engine), &watch->watch);
    urcu_qsbr_synchronize_rcu(); /* the engine may be adding a change */
    free(watch);
}
