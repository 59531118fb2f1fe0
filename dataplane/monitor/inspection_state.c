/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessors for reading and watching key-value state. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/monitor/inspection_private.h"
#include "lib/gossip/feed/watch.h"

/* Look up the name of the member that wrote the item. The thread must be RCU-online. */
static void fill_originator_name(const struct sl_inspection *inspection, struct sl_kv_item *item)
{
    const struct sl_view *view = sl_engine_view(inspection->runtime->loop.engine);
    struct sl_view_range range;
    struct sl_view_item originator;
    memset(item->originator_name, 0, sizeof(item->originator_name));
    sl_view_range_begin(&range, view, item->originator_id, item->originator_id);
    if (sl_view_range_next(&range, &originator)) {
        const struct sl_identity identity = sl_cold_identity(originator.cold);
        memcpy(item->originator_name, identity.name, identity.name_bytes);
    }
}

static int get_kv_item(void *context, uint64_t originator_id, const char *key, size_t key_bytes,
                       struct sl_kv_item *out)
{
    struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->runtime->loop.engine;
    const struct sl_kv *kv_store = sl_engine_find_kv(engine, originator_id);
    if (kv_store == NULL)
        return -EOPNOTSUPP;
    if (originator_id == 0)
        originator_id = sl_engine_self_id(engine);
    urcu_qsbr_thread_online();
    bool is_found = sl_kv_get(kv_store, originator_id, key, key_bytes,
                              sl_clock_now(&inspection->runtime->clock), out);
    if (is_found)
        fill_originator_name(inspection, out);
    urcu_qsbr_thread_offline();
    return is_found ? 0 : -ENOENT;
}

static int list_kv_items(void *context, const struct sl_kv_query *query, struct sl_kv_item *out,
                         uint32_t count)
{
    struct sl_inspection *inspection = context;
    const struct sl_kv *kv_store =
        sl_engine_find_kv(inspection->runtime->loop.engine, query->originator_id);
    if (kv_store == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    uint32_t found =
        sl_kv_list(kv_store, query, sl_clock_now(&inspection->runtime->clock), out, count);
    for (uint32_t i = 0; i < found; i++)
        fill_originator_name(inspection, &out[i]);
    urcu_qsbr_thread_offline();
    return (int)found;
}

static int list_tables(void *context, struct sl_node_table out[SL_TABLES_MAX])
{
    const struct sl_inspection *inspection = context;
    return (int)sl_engine_list_tables(inspection->runtime->loop.engine, out);
}

struct sl_node_watch {
    struct sl_watch watch;
    uint64_t ring[]; /* ring of key-value changes, sized by sl_broadcast_bytes() */
};

static int open_watch(void *context, const struct sl_kv_query *query, struct sl_node_watch **out)
{
    struct sl_inspection *inspection = context;
    struct sl_engine *engine = inspection->runtime->loop.engine;
    if (sl_engine_kv_store(engine) == NULL)
        return -EOPNOTSUPP;
    struct sl_node_watch *w = calloc(1, sizeof(*w) + sl_broadcast_bytes(SL_WATCH_BITS));
    if (w == NULL)
        return -ENOMEM;
    w->watch.query = *query;
    w->watch.ring = sl_broadcast_init(w->ring, SL_WATCH_BITS, inspection->runtime->feed->wake);
    if (!sl_watch_open(sl_engine_watches(engine), &w->watch)) {
        free(w);
        return -EMFILE;
    }
    *out = w;
    return 0;
}

static int next_kv_change(void *context, struct sl_node_watch *watch, struct sl_node_change *out)
{
    if (!sl_watch_next(&watch->watch, out))
        return 0;
    urcu_qsbr_thread_online();
    fill_originator_name(context, &out->item);
    urcu_qsbr_thread_offline();
    return 1;
}

static void close_watch(void *context, struct sl_node_watch *watch)
{
    struct sl_inspection *inspection = context;
    sl_watch_close(sl_engine_watches(inspection->runtime->loop.engine), &watch->watch);
    urcu_qsbr_synchronize_rcu(); /* wait until the engine has stopped writing to the ring */
    free(watch);
}

void sl_inspection_add_kv_state_ops(struct sl_node_access *access)
{
    access->get = get_kv_item;
    access->state = list_kv_items;
    access->tables = list_tables;
    access->watch = open_watch;
    access->watched = next_kv_change;
    access->unwatch = close_watch;
}
