/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/writer.h"

#include <errno.h>

#include "lib/gossip/items/convert.h"

static int append_change(struct sl_engine *e, struct sl_state_record *change)
{
    struct sl_logs *logs = e->logs;
    struct sl_items *items = logs->items;
    struct sl_log *log = logs->own;
    change->originator_id = e->self_id;
    change->run = log->head.run;
    if (change->id == 0)
        change->id = sl_item_id(&e->cluster, e->self_id, change->text, change->key_bytes);
    sl_store_prefetch_item(&items->store, change->id);
    if (!sl_items_fits_frame(e, change, items->keeps_signatures))
        return -EMSGSIZE;
    change->word |= sl_items_next_version(e, items) << SL_ITEM_STATUS_BITS;
    change->hash = sl_log_entry_hash(&e->cluster, change);
    change->digest = log->head.digest + (uint32_t)change->hash;
    struct sl_item_ref ref = sl_items_find(items, change->id, e->self_slot, SL_SLOT_NONE);
    if (ref.slot != SL_SLOT_NONE && !(ref.stored_word & SL_ITEM_HIDDEN))
        change->digest -= (uint32_t)sl_items_slot_cold(items, ref.slot)->hash;

    struct sl_state_record entry = *change;
    uint8_t tail[SL_STATE_TAIL_BYTES];
    sl_items_finalize(e, items, &entry, tail);
    const enum sl_items_result result = sl_entry_put(e, log, &ref, &entry);
    if (result != SL_ITEMS_STORED)
        return sl_items_result_to_errno(result);
    log->verified = log->head.newest;
    if (sl_entry_is_gossiped(items, &entry))
        sl_updates_queue_local(e, items, &ref);
    else
        logs->streams.needed = log->head.newest;
    logs->streams.unrouted_bytes += sl_log_entry_bytes(&entry);
    sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
    return 0;
}

int sl_writer_append(struct sl_engine *e, struct sl_state_record *change)
{
    const struct sl_items *items = e->logs->items;
    const int error = append_change(e, change);
    return error != 0 ? sl_items_count_refusal(e, items, sl_items_own_usage(e, items), error) : 0;
}

void sl_writer_append_marker(struct sl_engine *e)
{
    struct sl_state_record marker = {
        .word = SL_ITEM_DELETED, .key_bytes = sizeof(SL_RUN_KEY) - 1, .text = SL_RUN_KEY};
    (void)sl_writer_append(e, &marker);
}

static int append_from_slot(struct sl_engine *e, uint32_t slot, bool is_expiry)
{
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
    struct sl_state_record change = sl_items_derive_change(sl_items_slot_cold(e->logs->items, slot),
                                                           e->now_ns, is_expiry, text);
    change.id = 0;
    return sl_writer_append(e, &change);
}

bool sl_writer_delete_expired(struct sl_engine *e, uint32_t slot)
{
    return append_from_slot(e, slot, true) == 0;
}

void sl_writer_republish(struct sl_engine *e)
{
    e->logs->republish_below = e->logs->own->head.newest + 1;
    sl_logs_schedule(e, SL_LOG_TIMER_REPUBLISH, 0);
}

void sl_writer_continue_republishing(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    for (uint32_t work = 0; work < SL_LOG_STEP_ENTRIES; work += sl_items_publish_cost(e)) {
        const uint32_t slot = sl_order_seek(&logs->order, sl_log_entries(logs, logs->own), 0);
        if (slot == SL_SLOT_NONE || sl_order_version(&logs->order, slot) >= logs->republish_below)
            return;
        if (append_from_slot(e, slot, false) != 0) {
            sl_logs_schedule(e, SL_LOG_TIMER_REPUBLISH, e->config.gossip_interval_ns);
            return;
        }
    }
    sl_logs_schedule(e, SL_LOG_TIMER_REPUBLISH, SL_LOG_PAUSE_NS);
}

void sl_writer_supersede(struct sl_engine *e, const struct sl_state_record *entry)
{
    struct sl_logs *logs = e->logs;
    const struct sl_log_head *head = &logs->own->head;
    const uint64_t version = sl_item_version(entry->word);
    const bool is_own_newest =
        version == head->newest && entry->run == head->run && entry->digest == head->digest;
    if (version < head->newest || is_own_newest || e->phase >= SL_PHASE_LEAVING)
        return;
    logs->items->version = SL_MAX(logs->items->version, version);
    /* Peers may also have higher versions of any key. An empty log needs some entry to send. */
    sl_writer_republish(e);
    if (head->newest == 0)
        sl_writer_append_marker(e);
}
