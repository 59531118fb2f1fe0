/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessors for reading and watching key-value state. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/gossip/feed/watch.h"
#include "lib/host/owner_tag.h"
#include "ports/management/alarms/inspection_private.h"

/* Look up the name of the member that wrote the item. The thread must be RCU-online. */
static void fill_originator_name(const struct sl_inspection *inspection, struct sl_kv_item *item)
{
    const struct sl_view *view = sl_engine_view(inspection->reader.engine);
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
    const struct sl_engine *engine = inspection->reader.engine;
    const struct sl_kv *kv_store = sl_engine_find_kv(engine, originator_id);
    if (kv_store == NULL)
        return -EOPNOTSUPP;
    if (originator_id == 0)
        originator_id = sl_engine_self_id(engine);
    inspection->reader.rcu_online();
    bool is_found =
        sl_kv_get(kv_store, originator_id, key, key_bytes, inspection->read_clock(inspection), out);
    if (is_found)
        fill_originator_name(inspection, out);
    inspection->reader.rcu_offline();
    return is_found ? 0 : -ENOENT;
}

static int list_kv_items(void *context, const struct sl_kv_query *query, struct sl_kv_item *out,
                         uint32_t count)
{
    struct sl_inspection *inspection = context;
    const struct sl_kv *kv_store =
        sl_engine_find_kv(inspection->reader.engine, query->originator_id);
    if (kv_store == NULL)
        return -EOPNOTSUPP;
    inspection->reader.rcu_online();
    uint32_t found = sl_kv_list(kv_store, query, inspection->read_clock(inspection), out, count);
    for (uint32_t i = 0; i < found; i++)
        fill_originator_name(inspection, &out[i]);
    inspection->reader.rcu_offline();
    return (int)found;
}

static bool is_owner(void *context, uint64_t id, const char *group)
{
    const struct sl_inspection *inspection = context;
    inspection->reader.rcu_online();
    const bool matches = sl_owner_tag_matches(inspection->reader.engine, id, group,
                                              inspection->read_clock(inspection));
    inspection->reader.rcu_offline();
    return matches;
}

static void await_tables(void *context)
{
    const struct sl_inspection *inspection = context;
    sl_engine_await_tables(inspection->reader.engine, inspection->feed->wake);
}

static int list_tables(void *context, struct sl_node_table out[SL_TABLES_MAX])
{
    const struct sl_inspection *inspection = context;
    return (int)sl_engine_list_tables(inspection->reader.engine, out);
}

struct sl_node_watch {
    struct sl_watch watch;
    uint64_t ring[]; /* ring of key-value changes, sized by sl_broadcast_bytes() */
};

static int open_watch(void *context, const struct sl_kv_query *query, struct sl_node_watch **out)
{
    struct sl_inspection *inspection = context;
    if (sl_engine_kv_store(inspection->reader.engine) == NULL)
        return -EOPNOTSUPP;
    struct sl_node_watch *w = calloc(1, sizeof(*w) + sl_broadcast_bytes(SL_WATCH_BITS));
    if (w == NULL)
        return -ENOMEM;
    w->watch.query = *query;
    w->watch.ring = sl_broadcast_init(w->ring, SL_WATCH_BITS, inspection->feed->wake);
    if (!sl_watch_open(inspection->watches, &w->watch)) {
        free(w);
        return -EMFILE;
    }
    *out = w;
    return 0;
}

static int next_kv_change(void *context, struct sl_node_watch *watch, struct sl_node_change *out)
{
    const struct sl_inspection *inspection = context;
    if (!sl_watch_next(&watch->watch, out))
        return 0;
    inspection->reader.rcu_online();
    fill_originator_name(inspection, &out->item);
    inspection->reader.rcu_offline();
    return 1;
}

static void close_watch(void *context, struct sl_node_watch *watch)
{
    struct sl_inspection *inspection = context;
    sl_watch_close(inspection->watches, &watch->watch);
    inspection->wait_for_engine(inspection); /* it may still be writing to the ring */
    free(watch);
}

void sl_inspection_add_kv_state_ops(struct sl_node_access *access)
{
    access->get = get_kv_item;
    access->state = list_kv_items;
    access->is_owner = is_owner;
    access->await_tables = await_tables;
    access->tables = list_tables;
    access->watch = open_watch;
    access->watched = next_kv_change;
    access->unwatch = close_watch;
}
