/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/catchup.h"

#include "lib/gossip/member/admission.h"

/* Requests for one page. It is repeated while the claims of its members are being fetched. */
#define TRIES_MAX       (4 + SL_DEPARTED_IDS_MAX)
/* Time for one peer's list, which a liar could make endless. It allows for about 300 members. */
#define PEER_TIMEOUT_NS (30 * SL_SECOND_NS)
/* Member slots searched for one page, which bounds its latency. */
#define SEARCHED_MAX    16384

static void report_synchronized(struct sl_engine *e, bool is_synchronized)
{
    __atomic_store_n(&e->stats.state_synchronized, is_synchronized, __ATOMIC_RELEASE);
}

static void select_next_peer(struct sl_engine *e)
{
    struct sl_catchup *catchup = &e->logs->catchup;
    catchup->cursor = catchup->tries = 0;
    catchup->peer_until_ns = e->now_ns + PEER_TIMEOUT_NS;
    if (catchup->peers_left == 0)
        catchup->state = SL_CATCHUP_FETCHING;
    else
        catchup->peer_slot = catchup->peer_slots[--catchup->peers_left];
    sl_logs_schedule(e, SL_LOG_TIMER_CATCHUP, 0);
}

void sl_catchup_start(struct sl_engine *e)
{
    struct sl_catchup *catchup = &e->logs->catchup;
    if (catchup->state != SL_CATCHUP_NOT_STARTED)
        return;
    catchup->state = SL_CATCHUP_LISTING;
    catchup->peers_left = (uint8_t)sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE,
                                                 catchup->peer_slots, SL_CATCHUP_PEERS);
    report_synchronized(e, false);
    select_next_peer(e);
}

void sl_catchup_handle_bootstrap(struct sl_engine *e)
{
    if (e->logs == NULL || e->logs->catchup.state == SL_CATCHUP_NOT_STARTED)
        report_synchronized(e, true);
}

static void send_request(struct sl_engine *e)
{
    const struct sl_catchup *catchup = &e->logs->catchup;
    if (!sl_view_is_validated(e->view, catchup->peer_slot)) {
        sl_items_validate_peer(e, catchup->peer_slot);
        return;
    }
    struct sl_log_tx tx = sl_log_tx_request(e, catchup->peer_slot);
    uint8_t *out = sl_log_tx_reserve(e, &tx, SL_DEPARTED_BYTES);
    if (out != NULL)
        tx.length_bytes += sl_departed_write(out, &(struct sl_departed){.cursor = catchup->cursor});
    sl_log_tx_flush(e, &tx);
}

void sl_catchup_handle_timer(struct sl_engine *e)
{
    struct sl_catchup *catchup = &e->logs->catchup;
    if (catchup->state == SL_CATCHUP_FETCHING && catchup->awaited_count == 0) {
        catchup->state = SL_CATCHUP_DONE;
        report_synchronized(e, true);
    }
    if (catchup->state != SL_CATCHUP_LISTING || e->phase >= SL_PHASE_LEAVING)
        return;
    if (catchup->tries++ == TRIES_MAX || e->now_ns >= catchup->peer_until_ns ||
        !sl_log_is_peer(e, catchup->peer_slot)) {
        select_next_peer(e);
        return;
    }
    send_request(e);
    sl_logs_schedule(e, SL_LOG_TIMER_CATCHUP, e->config.probe_try_interval_ns);
}

static void fetch_log(struct sl_engine *e, uint64_t writer_id, uint32_t peer_slot)
{
    struct sl_log *log = sl_replica_open(e, writer_id);
    if (log == NULL || log == e->logs->own)
        return;
    if (log->pull.state == SL_PULL_IDLE)
        log->target = SL_LOG_TARGET_UNKNOWN;
    sl_log_set_awaited(e, log, true);
    sl_pull_start(e, log, peer_slot, 0);
}

void sl_catchup_handle_reply(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                             const struct sl_departed *reply)
{
    struct sl_catchup *catchup = &e->logs->catchup;
    if (catchup->state != SL_CATCHUP_LISTING || peer_slot != catchup->peer_slot)
        return;
    for (uint32_t i = 0; i < reply->count; i++) {
        /* Membership syncs omit departed members, and only one claim can be requested at a time. */
        if (sl_view_word(e->view, reply->ids[i]) == 0 && catchup->tries < TRIES_MAX) {
            sl_admission_request_claim(e, input, reply->ids[i]);
            return;
        }
    }
    for (uint32_t i = 0; i < reply->count; i++)
        fetch_log(e, reply->ids[i], peer_slot);
    if (reply->cursor == 0) {
        select_next_peer(e);
    } else if (reply->cursor > catchup->cursor) {
        catchup->cursor = reply->cursor;
        catchup->tries = 0;
        sl_logs_schedule(e, SL_LOG_TIMER_CATCHUP, 0);
    }
}

/* ---- Serving ---- */

static bool has_application_keys(const struct sl_engine *e, const struct sl_order_tree *tree)
{
    const struct sl_logs *logs = e->logs;
    uint32_t slot = sl_order_last(tree);
    for (uint32_t i = 0; i < SL_LOG_STEP_ENTRIES && slot != SL_SLOT_NONE; i++) {
        const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, slot);
        if (!cold->is_tombstone &&
            sl_items_classify(logs->items, cold->text, cold->key_bytes) == SL_KEY_ORDINARY)
            return true;
        slot = sl_order_previous(&logs->order, slot);
    }
    return slot != SL_SLOT_NONE;
}

bool sl_catchup_should_offer(const struct sl_engine *e, const struct sl_log *log)
{
    return !sl_log_is_complete(log) || has_application_keys(e, sl_log_entries(e->logs, log));
}

void sl_catchup_serve(struct sl_engine *e, struct sl_log_tx *tx, const struct sl_departed *request)
{
    const struct sl_logs *logs = e->logs;
    struct sl_departed reply = {.is_reply = true, .cursor = request->cursor};
    const uint32_t slots = logs->items->members->used_slots;
    const uint32_t end = SL_MIN(slots, request->cursor + SEARCHED_MAX);
    for (; reply.cursor < end && reply.count < SL_DEPARTED_IDS_MAX; reply.cursor++) {
        const struct sl_log_writer *writer = &logs->writers[reply.cursor];
        if (writer->is_offered && !writer->is_evicted &&
            !sl_engine_slot_is_revoked(e, reply.cursor))
            reply.ids[reply.count++] = sl_view_slot_id(e->view, reply.cursor);
    }
    if (reply.cursor >= slots)
        reply.cursor = 0;
    uint8_t *out = sl_log_tx_reserve(e, tx, SL_DEPARTED_BYTES);
    if (out != NULL)
        tx->length_bytes += sl_departed_write(out, &reply);
}
