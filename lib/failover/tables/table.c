/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/table.h"

#include "lib/failover/tables/clock.h"
#include "lib/failover/tables/growth.h"
#include "lib/failover/tables/owner.h"
#include "lib/failover/tables/peers.h"
#include "lib/failover/tables/receiver.h"
#include "lib/failover/tables/sender.h"
#include "lib/failover/tables/subscribers.h"
#include "lib/host/service.h"
#include "lib/wire/input.h"
#include "lib/wire/record_prefix.h"

/* Time for another thread to enqueue a write after it has last seen the lease. */
#define CLOSING_NS (5 * SL_MILLISECOND_NS)

/* ---- Setup ---- */

void sl_table_renew_run(struct sl_engine *e, struct sl_table *table)
{
    table->run = table->dot_run = 1 + sl_random_below(&e->random, UINT32_MAX);
    sl_receiver_restart(e, table, NULL);
    SL_FOR_EACH_PEER (peer, table) {
        sl_sender_end(&peer->sender);
        peer->confirmed_ns = 0;
    }
    sl_peers_announce(e, table);
}

void sl_engine_set_write_queues(struct sl_engine *e, sl_flush_writes_fn flush, void *context)
{
    if (e->tables == NULL)
        return;
    e->tables->flush_writes = flush;
    e->tables->flush_context = context;
}

/* ---- Terms ---- */

static void enter_term_state(struct sl_engine *e, struct sl_table *table, enum sl_term_state state)
{
    table->term_state = state;
    table->term_ns = e->now_ns;
    sl_receiver_restart(e, table, NULL);
    sl_peers_announce(e, table);
    sl_table_schedule(e, table, e->now_ns);
}

void sl_table_open(struct sl_engine *e, struct sl_table *table, uint64_t term,
                   enum sl_takeover takeover)
{
    const bool may_lack_keys = takeover != SL_TAKEOVER_FIRST && sl_table_may_lack_keys(e, table);
    if (may_lack_keys) {
        sl_table_publish(&table->status.unverified_keys, table->contents->key_count);
        SL_TABLE_COUNT(e, table, unverified_terms);
    }
    enter_term_state(e, table, SL_TERM_OPEN);
    table->missed = (struct sl_dot){0};
    table->unfed_by = 0;
    table->lacks_space = false;
    sl_owner_adopt_copy(e, table, takeover == SL_TAKEOVER_PLANNED && !may_lack_keys);
    table->term = term;
    sl_senders_update(e, table);
    sl_table_update_status(e, table);
    sl_table_publish(&table->status.term, table->term);
}

void sl_table_end_term(struct sl_engine *e, struct sl_table *table)
{
    sl_table_publish(&table->status.term, 0);
    table->verified_ns = e->now_ns;
    enter_term_state(e, table, SL_TERM_ENDED);
}

static void finish_closing(struct sl_engine *e, struct sl_table *table)
{
    enter_term_state(e, table, SL_TERM_CLOSED);
    e->tables->copy_changed(e);
}

void sl_table_close(struct sl_engine *e, struct sl_table *table)
{
    SL_ASSERT(table->term_state == SL_TERM_ENDED);
    table->term_state = SL_TERM_CLOSING;
    sl_table_schedule(e, table, e->now_ns);
    if (e->tables->flush_writes == NULL)
        finish_closing(e, table);
}

static void flush_write_queues(struct sl_engine *e, struct sl_table *table)
{
    const struct sl_tables *tables = e->tables;
    if (e->now_ns < table->term_ns + CLOSING_NS)
        sl_table_schedule(e, table, table->term_ns + CLOSING_NS);
    else if (!tables->flush_writes(tables->flush_context, e, e->now_ns))
        sl_table_schedule(e, table, e->now_ns + SL_MILLISECOND_NS);
    else
        finish_closing(e, table);
}

/* ---- Other copies ---- */

bool sl_table_can_catch_up(struct sl_engine *e, struct sl_table *table, uint32_t candidate,
                           struct sl_dot position)
{
    struct sl_table_peer *peer = &table->peers[candidate];
    if (sl_history_covers(&table->history, position))
        return false;
    if (sl_peer_is_active(e, table, peer) && sl_history_covers(&peer->report.history, position))
        return sl_peer_is_ahead(table, peer);
    if (peer->confirmed_ns >= peer->news_ns) /* only its next report can tell */
        sl_peer_announce(e, table, peer);
    return true;
}

/* A source accepts a transfer only once it has all of this copy. */
static bool is_source(const struct sl_table *table, const struct sl_table_peer *peer)
{
    return peer == table->receiver.source && table->receiver.next != 0 &&
           table->receiver.kind != SL_TRANSFER_MERGE;
}

/* While this node writes, a report is outdated as it arrives, so the transfer counts as well. */
static bool has_current_copy(const struct sl_engine *e, const struct sl_table *table,
                             const struct sl_table_peer *peer)
{
    const bool keeps_up =
        table->term_state == SL_TERM_OPEN && sl_sender_classify(e, table, peer) == SL_COPY_VERIFIED;
    return sl_peer_is_running(e, table, peer) &&
           (is_source(table, peer) || keeps_up ||
            sl_history_has_seen(&peer->report.history, &table->history));
}

bool sl_table_has_only_copy(const struct sl_engine *e, const struct sl_table *table)
{
    bool has_other = table->history.count == 0;
    SL_FOR_EACH_PEER (peer, table) {
        has_other |= has_current_copy(e, table, peer) &&
                     e->services[sl_view_find(e->view, peer->id, NULL)] != SL_SERVICE_MAINTENANCE;
    }
    return !has_other;
}

bool sl_table_is_copied(const struct sl_engine *e, const struct sl_table *table, uint64_t since_ns)
{
    bool has_other = table->history.count == 0;
    SL_FOR_EACH_PEER (peer, table)
        has_other |= peer->confirmed_ns >= since_ns && has_current_copy(e, table, peer);
    return has_other;
}

void sl_table_set_leaving(struct sl_engine *e, struct sl_table *table, bool is_leaving)
{
    table->leaving_ns = is_leaving ? e->now_ns : 0;
    table->acknowledged = table->history;
    sl_peers_announce(e, table);
}

bool sl_table_is_inherited_by(const struct sl_engine *e, const struct sl_table *table,
                              uint32_t candidate)
{
    const struct sl_table_peer *peer = &table->peers[candidate];
    return sl_peer_is_running(e, table, peer) && peer->confirmed_ns >= table->leaving_ns &&
           sl_history_has_seen(&peer->report.history, &table->acknowledged);
}

void sl_tables_announce_stop(struct sl_engine *e)
{
    if (e->tables == NULL)
        return;
    e->tables->is_stopping = true;
    SL_FOR_EACH_TABLE (table, e)
        sl_peers_announce(e, table);
}

/* Without a position in the backlog, all keys count. */
static uint64_t count_lacking(const struct sl_table *table, const struct sl_table_peer *peer)
{
    const struct sl_backlog *backlog = &table->backlog;
    uint64_t offset, count = 0;
    if (is_source(table, peer) || sl_history_has_seen(&peer->report.history, &table->history))
        return 0;
    if (!sl_backlog_find(backlog, sl_history_position(&peer->report.history), &offset))
        return table->contents->key_count;
    for (struct sl_table_op change; offset < backlog->head; count += change.type != SL_OP_SKIP)
        offset = sl_backlog_read(backlog, offset, 0, &change);
    return count;
}

uint64_t sl_tables_count_unconfirmed(const struct sl_engine *e)
{
    uint64_t total = 0;
    if (e->tables == NULL)
        return 0;
    SL_FOR_EACH_TABLE (table, e) {
        uint64_t least = UINT64_MAX;
        SL_FOR_EACH_PEER (peer, table) {
            const uint64_t count = count_lacking(table, peer);
            least = SL_MIN(least, count);
        }
        total += least != UINT64_MAX ? least : table->contents->key_count;
    }
    return total;
}

/* ---- Timers ---- */

static void send_report(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer)
{
    const uint64_t lag_ms = sl_sender_lag_ns(e, table, &peer->sender) / SL_MILLISECOND_NS;
    peer->reported_state = sl_table_copy_state(e, table, (uint32_t)(peer - table->peers));
    struct sl_table_report report = {
        .flags = peer->sender.kind == SL_TRANSFER_NONE ? SL_REPORT_ENDED : 0,
        .clock = sl_table_clock_read(e, table),
        .outbound_id = peer->sender.id,
        .state = (uint8_t)peer->reported_state,
        .lag_ms = (uint32_t)lag_ms,
        .readiness = (uint8_t)table->subscribers.readiness,
    };
    if (peer == table->receiver.source)
        sl_receiver_fill_report(table, &report);
    if (table->term_state == SL_TERM_OPEN)
        report.barrier = table->subscribers.barrier;
    sl_peer_send_report(e, table, peer, &report);
}

static void check_invariants(const struct sl_table *table)
{
    const struct sl_receiver *receiver = &table->receiver;
    const struct sl_dot position = sl_history_position(&table->history);
    const bool is_owner = table->term_state != SL_TERM_CLOSED;
    SL_ASSERT(sl_dot_equals(position, table->backlog.position));
    SL_ASSERT(position.version <= table->newest_version);
    SL_ASSERT(table->history.count <= SL_HISTORY_RUNS_MAX);
    SL_ASSERT(table->contents->key_count <=
              (uint64_t)SL_CONTENTS_QUOTAS * table->contents->max_keys);
    SL_ASSERT(!is_owner || !sl_history_is_partial(&table->history));
    SL_ASSERT((receiver->source == NULL) == (receiver->kind == SL_TRANSFER_NONE));
    SL_ASSERT(receiver->source == NULL || is_owner == (receiver->kind == SL_TRANSFER_MERGE));
    SL_ASSERT(receiver->kind != SL_TRANSFER_SWEEP || position.run == table->dot_run);
    SL_FOR_EACH_PEER (peer, table) {
        const struct sl_send_buffer *buffer = &peer->sender.buffer;
        SL_ASSERT(buffer->next - buffer->base <= SL_TRANSFER_FRAMES_MAX);
        SL_ASSERT(buffer->in_flight_count + buffer->lost_count <= buffer->next - buffer->base);
    }
}

/* A frame that stayed in its path's count would take a part of the window forever. */
static void check_path_invariants(const struct sl_engine *e)
{
    uint32_t of_paths = 0, of_transfers = 0;
    for (uint32_t i = 0; i < e->tables->paths.count; i++)
        of_paths += e->tables->paths.all[i].in_flight_count;
    SL_FOR_EACH_TABLE (table, e) {
        SL_FOR_EACH_PEER (peer, table)
            of_transfers += peer->sender.buffer.in_flight_count;
    }
    SL_ASSERT(of_paths == of_transfers);
}

static void run_table(struct sl_engine *e, struct sl_table *table)
{
    table->due_ns = UINT64_MAX;
    if (table->term_state == SL_TERM_CLOSING)
        flush_write_queues(e, table);
    struct sl_table_peer *source = sl_peers_choose_source(e, table);
    if (source != table->receiver.source)
        sl_receiver_restart(e, table, source);
    sl_receiver_run(e, table);
    sl_growth_continue(e, table);
    if (table->term_state == SL_TERM_OPEN) {
        sl_owner_expire_keys(e, table);
        sl_owner_complete_version(e, table);
    }
    sl_senders_update(e, table);
    sl_table_update_status(e, table);
    SL_FOR_EACH_PEER (peer, table) {
        if (e->now_ns >= peer->report_due_ns)
            send_report(e, table, peer);
        sl_table_schedule(e, table, peer->report_due_ns);
    }
    check_invariants(table);
}

void sl_tables_handle_timer(struct sl_engine *e)
{
    struct sl_tables *tables = e->tables;
    if (e->phase == SL_PHASE_LEFT)
        return;
    tables->first_index = (tables->first_index + 1) % tables->count;
    for (uint32_t i = 0; i < tables->count; i++) {
        struct sl_table *table = &tables->all[(tables->first_index + i) % tables->count];
        if (table->slot_state == SL_SLOT_ATTACHED && e->now_ns >= table->due_ns)
            run_table(e, table);
    }
    uint64_t due_ns = sl_senders_send(e);
    check_path_invariants(e);
    sl_tables_update_gauges(e);
    SL_FOR_EACH_TABLE (table, e)
        due_ns = SL_MIN(due_ns, table->due_ns);
    /* A deadline in the future lets the host receive frames first. */
    if (due_ns != UINT64_MAX)
        sl_timer_set(&e->timers, &tables->timer, SL_MAX(due_ns, e->now_ns + 1));
    else
        sl_timer_cancel(&e->timers, &tables->timer);
}

/* ---- Frames ---- */

static struct sl_table_peer *find_peer(struct sl_table *table, uint64_t id)
{
    SL_FOR_EACH_PEER (peer, table) {
        if (peer->id == id)
            return peer;
    }
    return NULL;
}

void sl_tables_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (e->tables == NULL || word == 0 || word == previous)
        return;
    SL_FOR_EACH_TABLE (table, e) {
        struct sl_table_peer *peer = find_peer(table, sl_view_slot_id(e->view, slot));
        if (peer != NULL)
            sl_peer_announce(e, table, peer);
    }
}

static void handle_report(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer,
                          const struct sl_table_report *report)
{
    const bool is_new_run = report->run != peer->report.run;
    const bool has_answered =
        report->barrier != peer->report.barrier || report->readiness != peer->report.readiness;
    if (!sl_peer_record_report(e, table, peer, report))
        return;
    if (has_answered)
        e->tables->copy_changed(e);
    if (sl_table_clock_is_plausible(e, report->clock))
        sl_table_clock_advance(e, table, report->clock);
    if (is_new_run)
        sl_sender_end(&peer->sender);
    sl_sender_handle_report(e, table, peer);
    const bool has_ended =
        report->flags & SL_REPORT_ENDED && report->outbound_id == table->receiver.id;
    if (peer == table->receiver.source && (is_new_run || has_ended))
        sl_receiver_restart(e, table, is_new_run ? NULL : peer);
    sl_table_schedule(e, table, e->now_ns);
}

/* Return why the record was dropped, or SL_DROP_COUNT. */
static enum sl_drop handle_record(struct sl_engine *e, uint64_t sender_id, const uint8_t *record,
                                  uint32_t length)
{
    struct sl_table_report report;
    struct sl_table_data data;
    const bool is_report = *record == SL_RECORD_TABLE_REPORT;
    if (is_report ? !sl_table_report_read(record, length, &report)
                  : !sl_table_data_read(record, length, &data))
        return SL_DROP_RECORD_MALFORMED;
    enum sl_drop reason = SL_DROP_LEASE_REJECTED;
    SL_FOR_EACH_TABLE (table, e) {
        struct sl_table_peer *peer = find_peer(table, sender_id);
        if (peer == NULL)
            continue;
        reason = SL_DROP_COUNT;
        if (is_report && report.table_id == table->contents->id)
            handle_report(e, table, peer, &report);
        else if (!is_report && peer == table->receiver.source &&
                 data.transfer_id == table->receiver.id)
            sl_receiver_handle_data(e, table, &data);
    }
    return reason;
}

/* Entries have no signatures, so the pair key is all that authenticates them. */
static bool is_authorized(const struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    return e->tables != NULL && slot != SL_SLOT_NONE && !sl_bulk_may_be_spoofed(e, input) &&
           !sl_engine_slot_is_revoked(e, slot) && !sl_engine_slot_is_cert_expired(e, slot);
}

bool sl_tables_handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    const uint8_t *record = input->records;
    const uint32_t length = sl_record_skippable_bytes(record, input->records_bytes);
    if (length == 0 || (*record != SL_RECORD_TABLE_REPORT && *record != SL_RECORD_TABLE_DATA))
        return false;
    const enum sl_drop reason = is_authorized(e, input)
                                    ? handle_record(e, input->header.sender_id, record, length)
                                    : SL_DROP_LEASE_REJECTED;
    if (reason != SL_DROP_COUNT)
        sl_engine_count_drop(e, reason);
    return true;
}
