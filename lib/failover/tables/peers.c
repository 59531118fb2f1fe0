/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/peers.h"

/*
 * Reports follow the lease's renewals, but no more slowly than this, so that a status stays fresh.
 */
#define INTERVAL_NS_MAX   (500 * SL_MILLISECOND_NS)
/* The shortest time between two reports. It delays an acknowledgment, but only under load. */
#define INTERVAL_NS_MIN   (400 * SL_MICROSECOND_NS)
/* A peer is present for this long and PRESENT_INTERVALS after it has confirmed a report. */
#define PRESENT_NS        SL_SECOND_NS
#define PRESENT_INTERVALS 4
/* An unconfirmed report is first repeated after an RTT and this fraction of a PING's timeout. */
#define RETRY_SHARE       10
/* A merge that delivers nothing for this long makes way for that of another candidate. */
#define MERGE_STUCK_NS    (3 * SL_SECOND_NS)

static uint64_t interval_for_lease_ns(uint64_t lease_duration_ns)
{
    return SL_MIN(lease_duration_ns / 4, INTERVAL_NS_MAX);
}

static uint64_t report_interval_ns(const struct sl_table *table)
{
    return interval_for_lease_ns(table->lease_duration_ns);
}

uint64_t sl_peer_report_rate(uint64_t lease_duration_ns)
{
    const uint64_t bytes =
        SL_HEADER_BYTES + SL_TABLE_REPORT_HEAD_BYTES + SL_HISTORY_RUNS_MAX * SL_DOT_BYTES;
    return bytes * SL_SECOND_NS / interval_for_lease_ns(lease_duration_ns);
}

/* An echo proves a report's age, which its arrival does not if this node has stalled. */
bool sl_peer_is_present(const struct sl_engine *e, const struct sl_table *table,
                        const struct sl_table_peer *peer)
{
    return peer->confirmed_ns != 0 &&
           e->now_ns - peer->confirmed_ns <
               PRESENT_NS + PRESENT_INTERVALS * report_interval_ns(table);
}

bool sl_peer_is_active(const struct sl_engine *e, const struct sl_table *table,
                       const struct sl_table_peer *peer)
{
    return sl_peer_is_present(e, table, peer) &&
           e->now_ns - peer->heard_ns < report_interval_ns(table) * 5 / 2;
}

/* Gossip can tell that a candidate has stopped or restarted before its reports are missed. */
bool sl_peer_is_running(const struct sl_engine *e, const struct sl_table *table,
                        const struct sl_table_peer *peer)
{
    const uint64_t word = sl_view_word(e->view, peer->id);
    return sl_peer_is_present(e, table, peer) && !sl_peer_is_leaving(peer) &&
           sl_word_is_live(word) && sl_word_generation(word) == peer->generation;
}

/* ---- Reports ---- */

static void schedule_report(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer,
                            uint64_t gap_ns)
{
    const uint64_t due_ns = SL_MAX(e->now_ns, peer->reported_ns + gap_ns);
    peer->report_due_ns = SL_MIN(peer->report_due_ns, due_ns);
    sl_table_schedule(e, table, peer->report_due_ns);
}

void sl_peer_expedite_ack(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer)
{
    schedule_report(e, table, peer, INTERVAL_NS_MIN);
}

void sl_peer_expedite_report(struct sl_engine *e, struct sl_table *table,
                             struct sl_table_peer *peer)
{
    schedule_report(e, table, peer, SL_MAX(INTERVAL_NS_MIN, peer->rtt_ns));
}

void sl_peer_announce(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer)
{
    peer->news_ns = SL_MAX(e->now_ns, peer->reported_ns + 1);
    sl_peer_expedite_report(e, table, peer);
}

void sl_peers_announce(struct sl_engine *e, struct sl_table *table)
{
    SL_FOR_EACH_PEER (peer, table)
        sl_peer_announce(e, table, peer);
}

/* As in RFC 3550, section 6.4.1. A long delay is inaccurate, because the clocks' rates differ. */
static void sample_rtt(const struct sl_engine *e, const struct sl_table *table,
                       struct sl_table_peer *peer)
{
    const uint64_t age_ns = e->now_ns - peer->confirmed_ns;
    const uint64_t delay_ns = peer->report.echo_delay_us * SL_MICROSECOND_NS;
    if (delay_ns <= 2 * report_interval_ns(table))
        peer->rtt_ns = age_ns - SL_MIN(age_ns, delay_ns);
}

bool sl_peer_record_report(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer,
                           const struct sl_table_report *report)
{
    const bool was_present = sl_peer_is_present(e, table, peer);
    if (report->run != peer->report.run) {
        /* Runs have no order. One that has ended cannot confirm a report from now on. */
        peer->met_ns = e->now_ns;
        peer->confirmed_ns = peer->rtt_ns = 0;
    } else if (report->time_ns <= peer->report.time_ns && was_present) {
        return false;
    }
    peer->report = *report;
    peer->received_ns = peer->heard_ns = e->now_ns;
    peer->generation = sl_word_generation(sl_view_word(e->view, peer->id));
    if (report->echoed_run == table->run && report->echoed_ns >= peer->met_ns) {
        peer->confirmed_ns = SL_MIN(report->echoed_ns, e->now_ns);
        sample_rtt(e, table, peer);
    }
    if (!sl_peer_is_owner(peer))
        peer->shared_sets = table->set_count;

    if (!sl_peer_is_present(e, table, peer))
        sl_peer_announce(e, table, peer);
    else if (report->flags & SL_REPORT_WANTS_REPLY)
        sl_peer_expedite_report(e, table, peer);
    return true;
}

uint8_t *sl_peer_begin_frame(struct sl_engine *e, const struct sl_table_peer *peer,
                             struct sl_bulk_tx *tx)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, peer->id, &word);
    if (slot == SL_SLOT_NONE || sl_view_cold_record(e->view, slot) == NULL ||
        sl_engine_slot_is_revoked(e, slot) || sl_engine_slot_is_cert_expired(e, slot))
        return NULL;
    *tx = sl_bulk_tx_push(e, slot, 0);
    tx->frame_bytes = SL_FRAME_BYTES;
    if (!sl_bulk_tx_may_push(e, tx)) {
        if (sl_word_is_live(word))
            sl_bulk_greet_peer(e, slot);
        return NULL;
    }
    uint8_t *record = sl_endpoint_is_set(&tx->to) ? sl_bulk_tx_reserve(e, tx, 0) : NULL;
    if (record != NULL && e->evidence.is_signed && e->config.keys.count > 0)
        tx->buffer.bytes[SL_HEADER_LANE_AT] = SL_LANE_PAIR; /* never fall back to the cluster key */
    return record;
}

/* A link that slows down makes all transfers time out at once, and their reports would fill it. */
static uint32_t count_timed_out_transfers(const struct sl_engine *e)
{
    uint32_t count = 0;
    SL_FOR_EACH_TABLE (table, e) {
        SL_FOR_EACH_PEER (peer, table)
            count += sl_send_buffer_has_timed_out(&peer->sender.buffer);
    }
    return count;
}

/*
 * Repeat an unconfirmed report with a delay that grows with the time already spent. An unknown RTT
 * counts as a PING's timeout, or the first reports of many tables would flood a slow link.
 */
static void schedule_next_report(const struct sl_engine *e, const struct sl_table *table,
                                 struct sl_table_peer *peer)
{
    peer->report_due_ns = e->now_ns + report_interval_ns(table);
    if (peer->confirmed_ns >= peer->news_ns)
        return;
    const uint64_t try_ns = e->config.probe_try_interval_ns;
    const uint64_t rtt_ns = peer->rtt_ns != 0 ? peer->rtt_ns : try_ns;
    const uint32_t timed_out_count = count_timed_out_transfers(e);
    const uint64_t retry_ns = rtt_ns + SL_MAX(timed_out_count, 1) * try_ns / RETRY_SHARE +
                              (peer->reported_ns - peer->news_ns);
    peer->report_due_ns = SL_MIN(peer->report_due_ns, e->now_ns + retry_ns);
}

static uint32_t echo_delay_us(const struct sl_engine *e, const struct sl_table_peer *peer)
{
    const uint64_t delay_us = (e->now_ns - peer->received_ns) / SL_MICROSECOND_NS;
    return peer->report.run != 0 ? (uint32_t)SL_MIN(delay_us, UINT32_MAX) : 0;
}

void sl_peer_send_report(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer,
                         struct sl_table_report *report)
{
    /* The peer can draw reports ahead of the interval, so it pays for those. */
    const uint64_t payer_id =
        e->now_ns < peer->reported_ns + report_interval_ns(table) ? peer->id : 0;
    peer->reported_ns = SL_MAX(e->now_ns, peer->reported_ns + 1);
    schedule_next_report(e, table, peer);
    report->table_id = table->contents->id;
    report->flags |= (table->term_state != SL_TERM_CLOSED ? SL_REPORT_OWNER : 0) |
                     (e->tables->is_stopping || table->leaving_ns != 0 ? SL_REPORT_LEAVING : 0) |
                     (peer->confirmed_ns < peer->news_ns ? SL_REPORT_WANTS_REPLY : 0) |
                     (table->lacks_space ? SL_REPORT_NO_SPACE : 0);
    report->run = table->run;
    report->time_ns = peer->reported_ns;
    report->echoed_run = peer->report.run;
    report->echoed_ns = peer->report.time_ns;
    report->echo_delay_us = echo_delay_us(e, peer);
    report->max_keys = table->contents->max_keys;
    report->max_bytes = (uint32_t)table->contents->max_bytes;
    report->path_count = (uint8_t)e->tables->paths.count;
    report->history = table->history;

    struct sl_bulk_tx tx;
    const uint32_t bytes = SL_HEADER_BYTES + sl_table_report_bytes(report);
    uint8_t *record =
        sl_budget_admit_bulk_ack(e, payer_id, bytes) ? sl_peer_begin_frame(e, peer, &tx) : NULL;
    if (record == NULL)
        return;
    tx.length_bytes += sl_table_report_write(record, report);
    sl_bulk_charge_report(e, tx.length_bytes);
    sl_bulk_tx_flush(e, &tx);
}

/* ---- Choosing a source ---- */

static bool is_active_owner(const struct sl_engine *e, const struct sl_table *table,
                            const struct sl_table_peer *peer)
{
    return peer != NULL && sl_peer_is_owner(peer) && sl_peer_is_active(e, table, peer);
}

static struct sl_table_peer *find_other_owner(const struct sl_engine *e, struct sl_table *table)
{
    SL_FOR_EACH_PEER (peer, table) {
        if (is_active_owner(e, table, peer))
            return peer;
    }
    return NULL;
}

static bool can_be_merged(const struct sl_engine *e, const struct sl_table *table,
                          const struct sl_table_peer *peer)
{
    return sl_peer_is_active(e, table, peer) && sl_peer_is_unseen(table, peer);
}

static struct sl_table_peer *find_leaving_source(const struct sl_engine *e, struct sl_table *table)
{
    SL_FOR_EACH_PEER (peer, table) {
        if (sl_peer_is_leaving(peer) && can_be_merged(e, table, peer))
            return peer;
    }
    return NULL;
}

/*
 * The candidates take turns, beginning after the one whose merge is stuck. One that is leaving
 * goes first, because it would stop before its turn.
 */
static struct sl_table_peer *choose_merge_source(const struct sl_engine *e, struct sl_table *table)
{
    struct sl_table_peer *current = table->receiver.source;
    if (find_other_owner(e, table) != NULL)
        return NULL;
    const bool is_wanted = current != NULL && sl_peer_is_unseen(table, current);
    struct sl_table_peer *leaving = find_leaving_source(e, table);
    if (leaving != NULL)
        return is_wanted && sl_peer_is_leaving(current) ? current : leaving;
    if (is_wanted && e->now_ns - table->receiver.progress_ns < MERGE_STUCK_NS)
        return current;
    const uint32_t first = current != NULL ? (uint32_t)(current - table->peers) + 1 : 0;
    for (uint32_t i = 0; i < table->candidate_count; i++) {
        struct sl_table_peer *peer = &table->peers[(first + i) % table->candidate_count];
        if (can_be_merged(e, table, peer))
            return peer;
    }
    return is_wanted ? current : NULL;
}

/* Prefer a whole copy to a partial one, and then the newer. */
static bool is_better_source(const struct sl_table_peer *peer, const struct sl_table_peer *than)
{
    const struct sl_history *a = &peer->report.history, *b = &than->report.history;
    if (sl_history_is_partial(a) != sl_history_is_partial(b))
        return sl_history_is_partial(b);
    return sl_dot_is_later(sl_history_position(a), sl_history_position(b));
}

/* Changing the source repeats a sweep, so a standby keeps it for as long as there is no better. */
static struct sl_table_peer *choose_copy_source(const struct sl_engine *e, struct sl_table *table)
{
    struct sl_table_peer *current = table->receiver.source, *best = NULL;
    if (is_active_owner(e, table, current))
        return current;
    struct sl_table_peer *owner = find_other_owner(e, table);
    if (owner != NULL)
        return owner;
    SL_FOR_EACH_PEER (peer, table) {
        if (!sl_peer_is_active(e, table, peer) || !sl_peer_is_ahead(table, peer))
            continue;
        if (peer == current)
            return current;
        best = best == NULL || is_better_source(peer, best) ? peer : best;
    }
    return best != NULL ? best : current;
}

struct sl_table_peer *sl_peers_choose_source(const struct sl_engine *e, struct sl_table *table)
{
    if (table->term_state >= SL_TERM_ENDED)
        return NULL;
    return table->term_state == SL_TERM_OPEN ? choose_merge_source(e, table)
                                             : choose_copy_source(e, table);
}
