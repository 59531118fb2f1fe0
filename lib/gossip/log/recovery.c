/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/recovery.h"

#include <errno.h>

#include "lib/gossip/log/replica.h"
#include "lib/gossip/log/writer.h"

/* Frames per reply. Only one request is in flight, so no congestion control is needed. */
#define REPLY_FRAMES      8
/* Requests without progress until only small frames are requested, and until a peer is skipped. */
#define LARGE_FRAME_TRIES 10
#define TRIES_MAX         20
/* The tries must outlast a pause that a bandwidth or CPU limit causes. */
#define RETRY_NS_MIN      (100 * SL_MILLISECOND_NS)

static void restart_from_verified(struct sl_recovery *recovery)
{
    recovery->position = recovery->verified;
    recovery->retry_ns = recovery->tries = 0;
}

void sl_recovery_start(struct sl_engine *e, const struct sl_log *log)
{
    struct sl_recovery *recovery = &e->logs->recovery;
    const bool has_previous = !sl_order_is_empty(&log->previous);
    *recovery = (struct sl_recovery){.verified = has_previous ? log->previous_verified : 0};
    restart_from_verified(recovery);
    if (sl_log_is_writer_live(e, log) ||
        (has_previous && !e->logs->writers[log->writer_slot].is_evicted))
        recovery->peers_left = (uint8_t)sl_peers_pick(
            &e->peers, &e->random, log == e->logs->own ? SL_SLOT_NONE : log->writer_slot,
            recovery->peer_slots, SL_CATCHUP_PEERS);
}

static uint32_t current_peer(const struct sl_recovery *recovery)
{
    return recovery->peers_left > 0 ? recovery->peer_slots[recovery->peers_left - 1] : SL_SLOT_NONE;
}

static void select_next_peer(struct sl_recovery *recovery)
{
    recovery->peers_left--;
    recovery->has_progressed = true;
    restart_from_verified(recovery);
}

static void send_request(struct sl_engine *e, const struct sl_log *log)
{
    struct sl_recovery *recovery = &e->logs->recovery;
    const struct sl_position request = {
        .writer_id = log->head.writer_id,
        .run = log->head.run,
        .version = recovery->position,
        .frames = REPLY_FRAMES,
        .frame_bytes = (uint16_t)(recovery->tries < LARGE_FRAME_TRIES ? e->config.frame_bytes
                                                                      : SL_FRAME_BYTES_MIN),
        .wants_previous = true,
    };
    struct sl_log_tx tx = sl_log_tx_request(e, current_peer(recovery));
    uint8_t *out = sl_log_tx_reserve(e, &tx, SL_POSITION_BYTES);
    if (out != NULL)
        tx.length_bytes += sl_position_write(out, &request);
    sl_log_tx_flush(e, &tx);
    recovery->tries++;
    recovery->retry_ns = e->now_ns + SL_MAX(e->config.probe_try_interval_ns, RETRY_NS_MIN);
}

static void send_due_request(struct sl_engine *e, const struct sl_log *log)
{
    struct sl_recovery *recovery = &e->logs->recovery;
    const bool has_budget = sl_log_wait_ns(e, SL_LOG_RX, SL_CREDIT_REQUEST) == 0;
    while (recovery->peers_left > 0 && e->now_ns >= recovery->retry_ns && has_budget) {
        if (recovery->tries < TRIES_MAX && sl_log_is_peer(e, current_peer(recovery)))
            send_request(e, log);
        else
            select_next_peer(recovery);
    }
}

int sl_recovery_poll(struct sl_engine *e, const struct sl_log *log)
{
    struct sl_recovery *recovery = &e->logs->recovery;
    send_due_request(e, log);
    const int pending = recovery->has_progressed ? -EINPROGRESS : -EAGAIN;
    recovery->has_progressed = false;
    return recovery->peers_left > 0 ? pending : 0;
}

/* Store an entry as hidden, unless the current run has written its key. Return false to retry. */
static bool keep_entry(struct sl_engine *e, struct sl_log *log, struct sl_state_record *entry)
{
    struct sl_logs *logs = e->logs;
    entry->id = sl_item_id(&e->cluster, entry->originator_id, entry->text, entry->key_bytes);
    if (!sl_items_admit(e, logs->items, entry))
        return false;
    if (log == logs->own)
        sl_writer_supersede(e, entry);

    const uint64_t version = sl_item_version(entry->word);
    struct sl_item_ref ref = sl_items_find(logs->items, entry->id, log->writer_slot, SL_SLOT_NONE);
    const bool has_ended =
        entry->run != log->head.run && (log == logs->own || version < log->highest);
    const bool is_rewritten = ref.slot != SL_SLOT_NONE && !(ref.stored_word & SL_ITEM_HIDDEN);
    if (!has_ended || is_rewritten || version <= sl_item_version(ref.stored_word))
        return true;
    entry->hash = sl_log_entry_hash(&e->cluster, entry);
    entry->local_status = SL_ITEM_DELETED | SL_ITEM_HIDDEN;
    return sl_entry_put(e, log, &ref, entry) != SL_ITEMS_TRY_AGAIN;
}

static void merge_range(struct sl_engine *e, struct sl_log *log, struct sl_range *range)
{
    struct sl_recovery *recovery = &e->logs->recovery;
    const uint64_t start = recovery->position;
    struct sl_state_record entry;
    while (sl_range_next_entry(range, &entry)) {
        if (sl_item_version(entry.word) <= recovery->position)
            continue;
        if (!keep_entry(e, log, &entry))
            return;
        recovery->position = sl_item_version(entry.word);
        recovery->tries = 0;
        recovery->has_progressed = true;
    }
    recovery->position = SL_MAX(recovery->position, range->through);
    if (range->verified >= range->through && start <= recovery->verified)
        recovery->verified = SL_MAX(recovery->verified, range->through);
    if (recovery->position >= range->head.newest)
        select_next_peer(recovery);
    else if (range->flags & SL_RANGE_LAST && recovery->position > start)
        recovery->retry_ns = 0;
}

void sl_recovery_handle_range(struct sl_engine *e, uint32_t peer_slot, struct sl_range range)
{
    struct sl_logs *logs = e->logs;
    const bool is_expected =
        e->now_ns < logs->adopting_until_ns && range.head.writer_id == logs->adopted_id &&
        peer_slot == current_peer(&logs->recovery) && range.after <= logs->recovery.position;
    struct sl_log *log = is_expected ? sl_replica_open(e, logs->adopted_id) : NULL;
    if (log == NULL)
        return;
    if (log->cleanup == SL_CLEANUP_NONE)
        merge_range(e, log, &range);
    send_due_request(e, log);
    sl_log_close_if_idle(e, log);
}
