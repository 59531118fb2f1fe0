/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies the keys of an ended run into this node's log. Engine thread only. */
#include <errno.h>

#include "lib/api/kv_state.h"
#include "lib/gossip/log/replication.h"

/* Entries per call, in units of an unsigned write, which bounds its latency. */
#define WORK_MAX 256

/* Return true while more of the log is expected to arrive. */
static bool is_arriving(const struct sl_engine *e, const struct sl_log *log)
{
    if (log->cleanup == SL_CLEANUP_END_RUN)
        return true;
    return !sl_log_is_writer_live(e, log) && log->pull.state != SL_PULL_IDLE &&
           log->pull.failures < 2;
}

static bool should_adopt(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_items *items = e->logs->items;
    const struct sl_state_record entry = sl_items_slot_record(e, items, slot);
    const bool is_gone = entry.word & SL_ITEM_DELETED || (entry.has_ttl && entry.left_ms == 0);
    if (is_gone || sl_items_classify(items, entry.text, entry.key_bytes) != SL_KEY_ORDINARY)
        return false;
    const uint64_t own_id = sl_item_id(&e->cluster, e->self_id, entry.text, entry.key_bytes);
    return !sl_items_is_present(sl_table_word(&items->store.table, own_id));
}

/*
 * Return the next entry of the member's ended runs, or SL_SLOT_NONE. A run that ends moves its
 * entries to another tree, but they keep their versions, so an adoption continues across a restart.
 */
static uint32_t find_next_entry(const struct sl_engine *e, const struct sl_log *log)
{
    const struct sl_logs *logs = e->logs;
    const struct sl_order_tree *trees[] = {&log->previous, &log->absent, sl_log_entries(logs, log)};
    const size_t count = sl_log_is_writer_live(e, log) ? 1 : SL_COUNT_OF(trees);
    uint32_t next = SL_SLOT_NONE;
    for (size_t i = 0; i < count; i++) {
        const uint32_t slot = sl_order_seek(&logs->order, trees[i], logs->adopted_version);
        if (slot == SL_SLOT_NONE)
            continue;
        if (next == SL_SLOT_NONE ||
            sl_order_version(&logs->order, slot) < sl_order_version(&logs->order, next))
            next = slot;
    }
    return next;
}

static int adopt_entry(struct sl_engine *e, uint32_t slot)
{
    const uint64_t version = sl_order_version(&e->logs->order, slot);
    if (should_adopt(e, slot)) {
        const int error = sl_writer_append_copy(e, slot);
        if (error != 0)
            return error;
        SL_STAT(e, state_keys_adopted);
    }
    e->logs->adopted_version = version;
    return 0;
}

static int adopt_entries(struct sl_engine *e, struct sl_log *log)
{
    struct sl_logs *logs = e->logs;
    if (is_arriving(e, log))
        return -EAGAIN;
    for (uint32_t work = 0; work < WORK_MAX; work += sl_items_publish_cost(e)) {
        const uint32_t slot = find_next_entry(e, log);
        if (slot == SL_SLOT_NONE)
            return logs->adopted_version != 0 ? 0 : -ENOENT;
        int error = adopt_entry(e, slot);
        if (error == -ENOSPC && logs->adopted_version != 0)
            error = sl_entries_free_adopted(e, log); /* the next iteration retries the entry */
        if (error != 0)
            return error;
    }
    return -EINPROGRESS;
}

int sl_kv_adopt(struct sl_engine *e, uint64_t now_ns, const void *member_id, uint32_t bytes)
{
    struct sl_logs *logs = e->logs;
    uint64_t id;
    SL_ASSERT(bytes == sizeof(id) && now_ns >= e->now_ns);
    memcpy(&id, member_id, sizeof(id));
    e->now_ns = now_ns;
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (logs == NULL)
        return -EOPNOTSUPP;
    const bool is_other_running = logs->adopted_id != id && now_ns < logs->adopting_until_ns;
    const bool is_listed =
        logs->catchup.state >= SL_CATCHUP_FETCHING || e->stats.state_synchronized;
    if (is_other_running || !is_listed)
        return -EAGAIN;
    const uint32_t slot = sl_items_find_originator(logs->items, id);
    if (slot == SL_SLOT_NONE)
        return -ENOENT;

    struct sl_log *log = sl_log_open(e, slot);
    if (now_ns >= logs->adopting_until_ns) {
        logs->adopted_version = 0;
        sl_recovery_start(e, log);
    }
    logs->adopted_id = id;
    logs->adopting_until_ns = now_ns + SL_SECOND_NS;
    sl_entries_hold_previous(e, log);
    int result = sl_recovery_poll(e, log);
    if (result == 0)
        result = adopt_entries(e, log);
    sl_log_close_if_idle(e, log);
    if (result != -EINPROGRESS && result != -EAGAIN)
        logs->adopting_until_ns = 0;
    return result;
}
