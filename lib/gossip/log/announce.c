/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/announce.h"

#include "lib/gossip/log/transmit.h"

/* More new entries than this cost less to pull once than to gossip several times. */
#define RUMORS_MAX 4
/* Under a shared limit, a writer gossips all entries of a batch that is smaller than this. */
#define BATCH_MAX  256

bool sl_announce_is_control_entry(const struct sl_items *items, const struct sl_state_record *entry)
{
    return sl_items_classify(items, entry->text, entry->key_bytes) == SL_KEY_TAG ||
           items->config.is_urgent(entry->text, entry->key_bytes);
}

static void queue_entry(struct sl_engine *e, const struct sl_log *log, uint32_t slot)
{
    struct sl_items *items = e->logs->items;
    const struct sl_item_ref ref = {log->writer_slot, slot, log->announced << SL_ITEM_STATUS_BITS};
    struct sl_state_record entry = sl_items_slot_record(e, items, slot);
    entry.hops = log->hops;
    if (sl_announce_is_control_entry(items, &entry))
        return;
    if (log == e->logs->own)
        sl_updates_queue_local(e, items, &ref);
    else
        sl_items_forward(e, items, &ref, &entry, log->via);
}

/* Charge the entries that peers will pull to the pacing of gossip, whose limit they share. */
static void charge_pulled_entries(struct sl_engine *e, const struct sl_log *log,
                                  const uint32_t *slots, uint32_t count)
{
    struct sl_items *items = e->logs->items;
    uint32_t bytes = 2 * SL_HEADER_BYTES + SL_POSITION_BYTES + SL_RANGE_HEAD_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_state_record entry = sl_items_slot_record(e, items, slots[i]);
        bytes += sl_log_entry_bytes(&entry);
    }
    const uint32_t cost = sl_pace_add_update(e, &items->pace, bytes);
    if (log == e->logs->own)
        items->pace.batch_bytes += cost;
}

void sl_announce_log(struct sl_engine *e, struct sl_log *log)
{
    const struct sl_order *order = &e->logs->order;
    const bool is_paced = !sl_log_has_own_limit(e) && log->via != SL_VIA_SYNC;
    const uint32_t max = is_paced ? BATCH_MAX : RUMORS_MAX + 1;
    uint32_t slots[BATCH_MAX], count = 0;
    uint32_t slot = sl_order_last(sl_log_entries(e->logs, log));
    while (count < max && slot != SL_SLOT_NONE && sl_order_version(order, slot) > log->announced) {
        slots[count++] = slot;
        slot = sl_order_previous(order, slot);
    }
    const bool is_whole_batch = is_paced && log == e->logs->own && count < BATCH_MAX;
    if (count > RUMORS_MAX && !is_whole_batch) {
        if (is_paced)
            charge_pulled_entries(e, log, slots, count);
        count = 1;
    }
    /* The rumor queue is last in, first out, so this sends the oldest entry first. */
    for (uint32_t i = 0; i < count; i++)
        queue_entry(e, log, slots[i]);
    log->announced = log->head.newest;
}

void sl_announce_own_log(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    if (logs->own->announced == logs->own->head.newest)
        return;
    if (e->phase >= SL_PHASE_LEAVING || sl_pace_start_batch(e, &logs->items->pace))
        sl_announce_log(e, logs->own);
    /* While the timer is armed, further writes wait for it. */
    sl_logs_schedule(e, SL_LOG_TIMER_ANNOUNCE, e->config.gossip_interval_ns);
}

void sl_announce_departure(struct sl_engine *e, const struct sl_log *log)
{
    const struct sl_item_ref ref = {log->writer_slot, sl_order_last(sl_log_entries(e->logs, log)),
                                    0};
    if (ref.slot != SL_SLOT_NONE && !sl_engine_slot_is_cert_expired(e, log->writer_slot))
        sl_updates_forward(e, e->logs->items, &ref, 1, true);
}
