/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/audit.h"

#include "lib/base/mix.h"

/* Idle gossip intervals between audits, which then add a few percent to the idle traffic. */
#define INTERVAL_ROUNDS 3
/* Entries per audit, and member slots searched for a log. Both bound the latency of an audit. */
#define ENTRIES_MAX     2048
#define SEARCHED_MAX    1024
/* Modeled CPU time per entry, most of which is cache misses. */
#define COST_ENTRY_NS   400ull

/*
 * Hash the entries after audit->after, up to *through or the limit, and set *through to the last
 * one hashed. Tombstones do not count, because nodes collect them at different times.
 */
static uint32_t hash_entries(const struct sl_logs *logs, const struct sl_log *log,
                             const struct sl_audit *audit, uint32_t max_entries, uint64_t *through)
{
    uint32_t slot = sl_order_seek(&logs->order, sl_log_entries(logs, log), audit->after);
    uint64_t hash = audit->salt;
    for (; slot != SL_SLOT_NONE && sl_order_version(&logs->order, slot) <= *through;
         slot = sl_order_next(&logs->order, slot)) {
        const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, slot);
        if (!cold->is_tombstone)
            hash = sl_hash_mix(hash, cold->hash);
        if (--max_entries == 0)
            *through = sl_order_version(&logs->order, slot);
    }
    return (uint32_t)hash;
}

static bool is_auditable(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_log_writer *writer = &e->logs->writers[slot];
    return !sl_order_is_empty(&writer->entries) &&
           sl_items_is_originator_live(e->logs->items, slot) &&
           !sl_engine_slot_is_cert_expired(e, slot);
}

/* Move the cursor to a log, unless it is in the middle of one. Return false if none was found. */
static bool find_log(const struct sl_engine *e, struct sl_audit_cursor *cursor)
{
    const uint32_t slots = e->logs->items->members->used_slots;
    if (cursor->after != 0 && is_auditable(e, cursor->writer_slot))
        return true;
    cursor->after = 0;
    for (uint32_t i = 0; i < SL_MIN(slots, SEARCHED_MAX); i++) {
        cursor->writer_slot = (cursor->writer_slot + 1) % slots;
        if (is_auditable(e, cursor->writer_slot))
            return true;
    }
    return false;
}

static void append_audit(struct sl_engine *e, struct sl_bulk_tx *tx)
{
    struct sl_audit_cursor *cursor = &e->logs->audit;
    uint8_t *out = find_log(e, cursor) ? sl_bulk_tx_reserve(e, tx, SL_AUDIT_BYTES) : NULL;
    if (out == NULL)
        return;
    struct sl_log *log = sl_log_open(e, cursor->writer_slot);
    struct sl_audit audit = {.head = log->head, .salt = (uint32_t)sl_random_next(&e->random)};
    if (sl_log_is_complete(log) && cursor->after < log->head.newest) {
        audit.after = cursor->after;
        audit.through = log->head.newest;
        audit.hash = hash_entries(e->logs, log, &audit, ENTRIES_MAX, &audit.through);
    }
    /* A busy log may grow faster than it is audited, so end where it ended at the start. */
    if (cursor->after == 0)
        cursor->end = log->head.newest;
    cursor->after = audit.through < cursor->end ? audit.through : 0;
    tx->length_bytes += sl_audit_write(out, &audit);
    sl_log_close_if_idle(e, log);
}

void sl_audit_send(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    if (e->phase > SL_PHASE_MEMBER || logs->items->store.totals.item_count == 0)
        return;
    sl_logs_schedule(e, SL_LOG_TIMER_AUDIT,
                     sl_engine_jitter(e, INTERVAL_ROUNDS * e->config.gossip_idle_interval_ns));
    const uint32_t peer_slot = sl_log_pick_peer(e, SL_SLOT_NONE);
    if (e->phase != SL_PHASE_MEMBER || peer_slot == SL_SLOT_NONE)
        return;
    struct sl_bulk_tx tx = sl_bulk_tx_push(e, peer_slot, 0);
    append_audit(e, &tx);
    sl_bulk_tx_flush(e, &tx);
}

/* Return true if two complete copies with the same newest version have different entries. */
static bool has_conflict(struct sl_engine *e, const struct sl_input *input,
                         const struct sl_log *log, const struct sl_audit *audit)
{
    if (audit->head.digest != log->head.digest)
        return true;
    /* This node may have more tombstones in the audited part than the sender. */
    const uint32_t max_entries =
        SL_MIN(2 * ENTRIES_MAX, e->logs->items->originators[log->writer_slot].account.items + 1);
    if (!sl_work_try_charge_cpu(e, sl_work_select_cpu_account(e, input, false),
                                max_entries * COST_ENTRY_NS))
        return false;
    uint64_t through = audit->through;
    return hash_entries(e->logs, log, audit, max_entries, &through) != audit->hash &&
           through == audit->through;
}

void sl_audit_handle(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                     const struct sl_audit *audit)
{
    const uint64_t writer_id = audit->head.writer_id;
    struct sl_log *log =
        sl_word_is_live(sl_view_word(e->view, writer_id)) ? sl_replica_open(e, writer_id) : NULL;
    if (log == NULL || log == e->logs->own)
        return;
    const bool is_level = audit->head.newest == log->head.newest;
    if (audit->head.newest > log->head.newest || (is_level && audit->head.run > log->head.run)) {
        /* Give the tree time to deliver what the peer has. */
        log->target = audit->head.newest + is_level;
        sl_pull_start(e, log, peer_slot, e->config.dissemination_ns);
    } else if (is_level && !sl_log_is_complete(log) && audit->head.digest != log->head.digest) {
        sl_pull_start(e, log, peer_slot, sl_pull_delay_ns(e));
    } else if (is_level && audit->through != 0 && has_conflict(e, input, log, audit)) {
        sl_replica_dispute(e, log, sl_bulk_may_be_spoofed(e, input) ? SL_SLOT_NONE : peer_slot);
    }
    sl_replica_settle(e, log);
}
