/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessors for reading and watching key-value state. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/engine/subscriber.h"
#include "lib/host/owner_tag.h"
#include "ports/management/alarms/inspection_private.h"

/* Look up a member's name, which is empty if unknown. The thread must be RCU-online. */
static void find_name(const struct sl_inspection *inspection, uint64_t id,
                      char name[SL_NAME_BYTES_MAX + 1])
{
    const struct sl_view *view = sl_engine_view(inspection->reader.engine);
    struct sl_view_range range;
    struct sl_view_item member;
    memset(name, 0, SL_NAME_BYTES_MAX + 1);
    sl_view_range_begin(&range, view, id, id);
    if (sl_view_range_next(&range, &member)) {
        const struct sl_identity identity = sl_cold_identity(member.cold);
        memcpy(name, identity.name, identity.name_bytes);
    }
}

static int get_kv_item(void *context, uint64_t originator_id, const char *key, size_t key_bytes,
                       struct sl_kv_item *out)
{
    struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->reader.engine;
    if (sl_engine_kv_store(engine) == NULL)
        return -EOPNOTSUPP;
    if (originator_id == 0)
        originator_id = sl_engine_self_id(engine);
    inspection->reader.rcu_online();
    const struct sl_kv *kv_store = sl_engine_find_kv(engine, originator_id);
    bool is_found =
        sl_kv_get(kv_store, originator_id, key, key_bytes, inspection->read_clock(inspection), out);
    if (is_found)
        find_name(inspection, out->originator_id, out->originator_name);
    inspection->reader.rcu_offline();
    return is_found ? 0 : -ENOENT;
}

static int list_kv_items(void *context, const struct sl_kv_query *query, struct sl_kv_item *out,
                         uint32_t count)
{
    struct sl_inspection *inspection = context;
    if (sl_engine_kv_store(inspection->reader.engine) == NULL)
        return -EOPNOTSUPP;
    inspection->reader.rcu_online();
    const struct sl_kv *kv_store =
        sl_engine_find_kv(inspection->reader.engine, query->originator_id);
    uint32_t found = sl_kv_list(kv_store, query, inspection->read_clock(inspection), out, count);
    for (uint32_t i = 0; i < found; i++)
        find_name(inspection, out[i].originator_id, out[i].originator_name);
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

struct candidacy_scan {
    const struct sl_inspection *inspection;
    sl_named_candidacy_fn visit;
    void *context;
};

static void visit_with_name(void *context, const struct sl_candidacy *candidacy)
{
    const struct candidacy_scan *scan = context;
    char name[SL_NAME_BYTES_MAX + 1];
    find_name(scan->inspection, candidacy->member_id, name);
    scan->visit(scan->context, candidacy, name);
}

static void scan_candidacies(void *context, sl_named_candidacy_fn visit, void *visit_context)
{
    const struct sl_inspection *inspection = context;
    inspection->reader.rcu_online();
    sl_candidacies_scan(inspection->reader.engine, inspection->read_clock(inspection),
                        visit_with_name,
                        &(struct candidacy_scan){inspection, visit, visit_context});
    inspection->reader.rcu_offline();
}

static void await_tables(void *context)
{
    const struct sl_inspection *inspection = context;
    sl_engine_await_tables(inspection->reader.engine, inspection->feed->wake);
}

static int list_tables(void *context, struct sl_node_table out[SL_TABLES_MAX])
{
    const struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->reader.engine;
    const uint32_t count = sl_engine_list_tables(engine, out);
    const bool is_stalled = sl_engine_is_stalled(engine, inspection->read_clock(inspection));
    for (uint32_t i = 0; i < count && is_stalled; i++) {
        sl_table_status_expire(&out[i].status);
        out[i].owner = SL_GROUP_CANDIDATES_MAX;
    }
    return (int)count;
}

static int open_watch(void *context, const struct sl_watch_config *config,
                      struct sl_subscriber **out)
{
    struct sl_inspection *inspection = context;
    struct sl_watch_config sized = *config;
    const ssize_t bytes = sl_subscriber_choose_size(inspection->engine, &sized);
    if (bytes < 0)
        return (int)bytes;
    struct sl_subscriber *watch = calloc(1, (size_t)bytes);
    if (watch == NULL)
        return -ENOMEM;
    if (!sl_subscriber_open(watch, inspection->engine, &sized, inspection->feed->wake)) {
        free(watch);
        return -EMFILE;
    }
    inspection->wait_for_engine(inspection);
    *out = watch;
    return 0;
}

static int read_watch(void *context, struct sl_subscriber *watch, struct sl_change *changes,
                      char (*members)[SL_NAME_BYTES_MAX + 1], unsigned capacity)
{
    const struct sl_inspection *inspection = context;
    if (!sl_subscriber_has_work(watch))
        return -EAGAIN;
    inspection->reader.rcu_online();
    const int count =
        sl_subscriber_read(watch, inspection->read_clock(inspection), changes, capacity);
    for (int i = 0; members != NULL && i < count; i++)
        find_name(inspection, changes[i].member_id, members[i]);
    inspection->reader.rcu_offline();
    return count;
}

static void close_watch(void *context, struct sl_subscriber *watch)
{
    struct sl_inspection *inspection = context;
    sl_subscriber_close(watch, inspection->engine);
    inspection->wait_for_engine(inspection);
    free(watch);
}

void sl_inspection_add_kv_state_ops(struct sl_node_access *access)
{
    access->get = get_kv_item;
    access->state = list_kv_items;
    access->is_owner = is_owner;
    access->candidacies = scan_candidacies;
    access->await_tables = await_tables;
    access->tables = list_tables;
    access->watch = open_watch;
    access->watched = read_watch;
    access->unwatch = close_watch;
}
