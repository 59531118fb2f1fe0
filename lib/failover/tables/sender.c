/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/sender.h"

#include "lib/failover/tables/peers.h"

/* Under a low rate limit, the allowed lag is what it carries in this part of a second. */
#define LAG_SHARE           4
#define LAG_BYTES_MIN       (256u << 10)
/*
 * A standby that is being swept or is catching up lets the writes use all but 1/N of what it
 * receives. It therefore gains on any load, and costs few writes at 90% of the limit.
 */
#define CATCH_UP_SHARE      8
/* A standby that applies nothing for this long and STUCK_ROUND_TRIPS holds no writes back. */
#define STUCK_NS            (100 * SL_MILLISECOND_NS)
#define STUCK_ROUND_TRIPS   4
/*
 * It also gets twice its longest recent pause, or the writes would outrun one that is slow or loses
 * packets. A pause counts up to PAUSE_NS_MAX, and fades by 1/PAUSE_DECAY of the time that follows.
 */
#define PAUSE_NS_MAX        SL_SECOND_NS
#define PAUSE_DECAY         32
/* A copy that has lacked a change for this long is behind. */
#define BEHIND_NS           SL_SECOND_NS
/* A replay is a refill if its backlog exceeds what the limit carries in this part of a second. */
#define SHORT_REPLAY_SHARE  2
/* Losses in a row of one large frame, while reports pass, that indicate a path with a small MTU. */
#define MTU_MISSES          8
#define AUDIT_INTERVAL_NS   SL_SECOND_NS
/* Frames per call of sl_senders_send(), and entries per frame. Both bound its latency. */
#define STEP_FRAMES_MAX     32
#define SCANNED_ENTRIES_MAX 1024
#define SCAN_BATCH          32
/* A merge may examine many entries per frame, so such a frame counts as this many. */
#define MERGE_FRAME_COST    8

/* ---- Beginning and ending ---- */

uint64_t sl_sender_max_lag_bytes(struct sl_engine *e)
{
    const uint64_t bytes = sl_budget_bulk_rate(e) / LAG_SHARE;
    return SL_MIN(SL_MAX(bytes, LAG_BYTES_MIN), SL_TABLE_LAG_BYTES_MAX);
}

/* Forgive a receiver's debt. One that has been pausing could not work off a new advance. */
static void reset_write_limit(struct sl_engine *e, const struct sl_table *table,
                              struct sl_sender *sender)
{
    const uint64_t advance_bytes = sender->pause_ns < STUCK_NS / 2 ? sl_sender_max_lag_bytes(e) : 0;
    sender->write_limit = table->backlog.head + advance_bytes;
}

static bool carries_changes(const struct sl_sender *sender)
{
    return sender->kind == SL_TRANSFER_REPLAY || sender->kind == SL_TRANSFER_SWEEP;
}

void sl_sender_end(struct sl_sender *sender)
{
    sender->kind = SL_TRANSFER_NONE;
    sl_send_buffer_reset(&sender->buffer);
}

/* Return true if a standby at this backlog offset lacks more than backpressure allows. */
static bool is_out_of_step(struct sl_engine *e, const struct sl_table *table, uint64_t cursor)
{
    return table->backlog.head - cursor > 2 * sl_sender_max_lag_bytes(e);
}

static bool is_sweep_shorter(struct sl_engine *e, const struct sl_table *table, uint64_t cursor)
{
    const struct sl_contents *contents = table->contents;
    const uint64_t sweep_bytes = contents->bytes + contents->key_count * SL_BACKLOG_HEAD_BYTES;
    return is_out_of_step(e, table, cursor) && table->backlog.head - cursor > sweep_bytes;
}

static enum sl_transfer_kind choose_kind(struct sl_engine *e, const struct sl_table *table,
                                         const struct sl_table_report *request, uint64_t *cursor)
{
    if (request->next_frame != 0 || request->buffered_bytes != 0)
        return SL_TRANSFER_NONE; /* it has frames that this sender does not remember */
    if (request->flags & SL_REPORT_MERGES)
        return SL_TRANSFER_MERGE;
    if (sl_backlog_find(&table->backlog, sl_history_position(&request->history), cursor) &&
        !is_sweep_shorter(e, table, *cursor))
        return SL_TRANSFER_REPLAY;
    *cursor = table->backlog.head;
    return SL_TRANSFER_SWEEP;
}

/* Copying replaces the receiver's entries, so it waits until this node has seen all of them. */
static bool may_accept_request(const struct sl_engine *e, const struct sl_table *table,
                               const struct sl_table_peer *peer)
{
    return peer->report.inbound_id != 0 && sl_peer_is_present(e, table, peer) &&
           peer->report.echoed_run == table->run &&
           (peer->report.flags & SL_REPORT_MERGES || !sl_peer_is_unseen(table, peer));
}

static void accept_request(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer)
{
    struct sl_sender *sender = &peer->sender;
    *sender = (struct sl_sender){
        .id = peer->report.inbound_id,
        .buffer = sender->buffer,
        .omitted = peer->report.note,
        .first_version = sl_history_position(&table->history).version,
        .audited = UINT64_MAX,
        .progress_ns = e->now_ns,
        .pause_ns = sender->pause_ns,
    };
    sender->kind = choose_kind(e, table, &peer->report, &sender->cursor);
    reset_write_limit(e, table, sender);
    sl_peer_announce(e, table, peer);
}

/* Return true if the receiver is so far behind that it should begin again with a sweep. */
static bool has_fallen_behind(struct sl_engine *e, const struct sl_table *table,
                              const struct sl_sender *sender)
{
    return (carries_changes(sender) && sender->cursor < table->backlog.tail) ||
           (sender->kind == SL_TRANSFER_REPLAY && is_sweep_shorter(e, table, sender->cursor));
}

static void follow_request(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer)
{
    struct sl_sender *sender = &peer->sender;
    if (peer->report.inbound_id != sender->id) {
        sl_sender_end(sender);
        if (may_accept_request(e, table, peer))
            accept_request(e, table, peer);
    } else if (has_fallen_behind(e, table, sender)) {
        sl_sender_end(sender);
        sl_peer_announce(e, table, peer);
    }
}

/* ---- Progress ---- */

static void record_progress(struct sl_engine *e, struct sl_sender *sender)
{
    const uint64_t pause_ns = SL_MIN(e->now_ns - sender->progress_ns, PAUSE_NS_MAX);
    sender->pause_ns = SL_MAX(sender->pause_ns, pause_ns) - pause_ns / PAUSE_DECAY;
    sender->progress_ns = e->now_ns;
    sender->misses = 0;
    if (sender->buffer.base >= sender->sweep_frames)
        sender->sweep_frames = 0;
}

/* A standby that merely keeps pace with the writes is never done, and neither is a full one. */
static bool is_being_refilled(struct sl_engine *e, const struct sl_table *table,
                              const struct sl_table_peer *peer)
{
    const enum sl_copy_state state = sl_sender_classify(e, table, peer);
    if (peer->report.flags & (SL_REPORT_NO_SPACE | SL_REPORT_LEAVING))
        return false;
    return state == SL_COPY_INCOMPLETE ||
           (state == SL_COPY_BEHIND &&
            (table->term_state != SL_TERM_OPEN || is_out_of_step(e, table, peer->sender.cursor)));
}

void sl_sender_handle_report(struct sl_engine *e, struct sl_table *table,
                             struct sl_table_peer *peer)
{
    struct sl_sender *sender = &peer->sender;
    const uint32_t base = sender->buffer.base;
    struct sl_table_path *path = sender->buffer.path;
    path->sharing_count = SL_MAX(e->tables->paths.count, peer->report.path_count);
    if (peer->rtt_ns != 0)
        sl_table_path_record_report(path, &e->config, peer->rtt_ns, e->now_ns);
    if (sender->kind == SL_TRANSFER_NONE || peer->report.inbound_id != sender->id)
        return;
    if (!sl_send_buffer_handle_report(&sender->buffer, &e->config, &peer->report,
                                      peer->confirmed_ns, e->now_ns)) {
        sl_sender_end(sender);
        sl_peer_announce(e, table, peer);
    } else if (sender->buffer.base != base) {
        record_progress(e, sender);
        if (is_being_refilled(e, table, peer))
            table->refilled_ns = e->now_ns;
    }
}

uint64_t sl_sender_lag_ns(const struct sl_engine *e, const struct sl_table *table,
                          const struct sl_sender *sender)
{
    uint32_t oldest_ms = sl_table_now_ms(e);
    if (!carries_changes(sender))
        return 0;
    if (!sl_send_buffer_is_empty(&sender->buffer))
        oldest_ms = sl_send_buffer_frame(&sender->buffer, sender->buffer.base)->oldest_ms;
    else if (sender->cursor >= table->backlog.tail && sender->cursor < table->backlog.head)
        oldest_ms = sl_backlog_time_ms(&table->backlog, sender->cursor);
    return (sl_table_now_ms(e) - oldest_ms) * SL_MILLISECOND_NS;
}

enum sl_copy_state sl_sender_classify(const struct sl_engine *e, const struct sl_table *table,
                                      const struct sl_table_peer *peer)
{
    const struct sl_sender *sender = &peer->sender;
    if (sender->kind != SL_TRANSFER_NONE && sender->misses >= MTU_MISSES)
        return SL_COPY_SMALL_MTU;
    /* An empty copy can be less than a second behind, if the table was filled just now. */
    if (!sl_sender_is_replaying(sender) ||
        sl_history_position(&peer->report.history).version < sender->first_version)
        return SL_COPY_INCOMPLETE;
    return sl_sender_lag_ns(e, table, sender) > BEHIND_NS ? SL_COPY_BEHIND : SL_COPY_VERIFIED;
}

bool sl_sender_is_short_replay(struct sl_engine *e, const struct sl_table *table,
                               const struct sl_table_peer *peer)
{
    const struct sl_sender *sender = &peer->sender;
    uint64_t cursor = sender->cursor;
    if (!sl_sender_is_replaying(sender) &&
        (carries_changes(sender) ||
         !sl_backlog_find(&table->backlog, sl_history_position(&peer->report.history), &cursor)))
        return false;
    return table->backlog.head - cursor <= sl_budget_bulk_rate(e) / SHORT_REPLAY_SHARE;
}

/* ---- Backpressure ---- */

/*
 * Return when the receiver will count as stuck, or UINT64_MAX. A transfer without frames of its own
 * may be waiting for those of other tables.
 */
static uint64_t stuck_ns(const struct sl_sender *sender)
{
    const struct sl_table_path *path = sender->buffer.path;
    const bool has_frames = !sl_send_buffer_is_empty(&sender->buffer);
    if (!has_frames && path->in_flight_count == 0)
        return UINT64_MAX;
    const uint64_t progress_ns = has_frames ? sender->progress_ns : path->progress_ns;
    return progress_ns + STUCK_NS + STUCK_ROUND_TRIPS * path->window.rtt_ns + 2 * sender->pause_ns;
}

/*
 * The writes keep pace with the fastest standby that has a whole copy, or else with the fastest
 * sweep. The others fall behind, and their debt is forgiven, so that they can take over at any
 * time.
 */
static void update_write_limit(struct sl_engine *e, struct sl_table *table)
{
    const uint64_t head = table->backlog.head, lag_bytes = sl_sender_max_lag_bytes(e);
    uint64_t of_replays = 0, of_sweeps = 0;
    SL_FOR_EACH_PEER (peer, table) {
        struct sl_sender *sender = &peer->sender;
        if (!carries_changes(sender) || !sl_peer_is_present(e, table, peer) ||
            e->now_ns >= stuck_ns(sender)) {
            reset_write_limit(e, table, sender);
            continue;
        }
        const bool is_replay = sender->kind == SL_TRANSFER_REPLAY;
        const uint64_t least =
            SL_MAX(is_replay ? sender->cursor + lag_bytes : 1, head - SL_MIN(head, lag_bytes));
        sender->write_limit = SL_MIN(SL_MAX(sender->write_limit, least), head + lag_bytes);
        uint64_t *best = is_replay ? &of_replays : &of_sweeps;
        *best = SL_MAX(*best, sender->write_limit);
        sl_table_schedule(e, table, stuck_ns(sender));
    }
    table->write_limit = of_replays != 0 ? of_replays : of_sweeps != 0 ? of_sweeps : UINT64_MAX;
}

static void earn_writes(struct sl_sender *sender, uint64_t sent_bytes)
{
    sender->write_limit += sent_bytes - sent_bytes / CATCH_UP_SHARE;
}

void sl_senders_update(struct sl_engine *e, struct sl_table *table)
{
    SL_FOR_EACH_PEER (peer, table) {
        struct sl_send_buffer *buffer = &peer->sender.buffer;
        follow_request(e, table, peer);
        if (!sl_peer_is_present(e, table, peer))
            sl_send_buffer_abandon_flight(buffer);
        sl_send_buffer_detect_losses(buffer, e->now_ns);
        if (sl_send_buffer_handle_timeout(buffer, e->now_ns))
            sl_peer_announce(e, table, peer);
        sl_table_schedule(e, table, sl_send_buffer_deadline_ns(buffer));
    }
    update_write_limit(e, table);
}

/* ---- Building frames ---- */

/* Return false if the changes after a position are not in the backlog, or are too many to visit. */
static bool find_recent_changes(const struct sl_table *table, struct sl_dot position,
                                uint64_t *offset)
{
    return sl_backlog_find(&table->backlog, position, offset) &&
           table->backlog.head - *offset <= 2 * SL_TABLE_LAG_BYTES_MAX;
}

/* An owner that has seen an earlier position of this copy lacks only what has changed since. */
static void choose_ranges(const struct sl_table *table, const struct sl_table_peer *peer)
{
    const struct sl_sender *sender = &peer->sender;
    struct sl_changed_ranges *ranges = &sender->buffer.ring->ranges;
    const struct sl_history *seen = &peer->report.history;
    uint64_t offset;
    ranges->last_id = 0;
    if (sender->kind != SL_TRANSFER_MERGE)
        return;
    for (uint32_t i = 0; i < seen->count; i++) {
        if (find_recent_changes(table, seen->dots[i], &offset)) {
            sl_changed_ranges_collect(ranges, &table->backlog, offset, UINT64_MAX);
            return;
        }
    }
    if (find_recent_changes(table, sl_history_position(&sender->omitted.history), &offset))
        sl_changed_ranges_collect(ranges, &table->backlog, offset, sender->omitted.swept_id);
}

/*
 * A merge adds the history that its source had at the beginning, since it may miss later changes.
 */
static void append_history(const struct sl_table *table, struct sl_op_writer *writer)
{
    struct sl_table_op op = {.type = SL_OP_BEGIN, .dot = table->history.origin};
    SL_ASSERT(sl_table_op_write(writer, &op));
    for (uint32_t i = 0; i < table->history.count; i++) {
        op = (struct sl_table_op){.type = SL_OP_COVER, .dot = table->history.dots[i]};
        SL_ASSERT(sl_table_op_write(writer, &op));
    }
}

/* Return true if no change is left. A sweep omits the effect of those that it has yet to reach. */
static bool append_changes(const struct sl_engine *e, const struct sl_table *table,
                           struct sl_sender *sender, struct sl_op_writer *writer)
{
    const uint32_t now_ms = sl_table_now_ms(e);
    while (sender->cursor < table->backlog.head) {
        struct sl_table_op change;
        const uint64_t next = sl_backlog_read(&table->backlog, sender->cursor, now_ms, &change);
        const bool is_omitted = sender->kind == SL_TRANSFER_SWEEP && change.id > sender->swept_id;
        change.type = is_omitted ? SL_OP_SKIP : change.type;
        if (!sl_table_op_write(writer, &change))
            return false;
        if (is_omitted)
            sender->write_limit += next - sender->cursor;
        else
            earn_writes(sender, next - sender->cursor);
        sender->cursor = next;
    }
    return true;
}

/* Return false if the frame is full. A merge omits the entries that the owner has seen. */
static bool append_entry(const struct sl_engine *e, struct sl_table_peer *peer,
                         struct sl_op_writer *writer, const struct sl_table_entry *entry)
{
    struct sl_sender *sender = &peer->sender;
    const struct sl_dot dot = sl_table_entry_dot(entry);
    if (sender->kind == SL_TRANSFER_MERGE && (sl_note_covers(&sender->omitted, entry->id, dot) ||
                                              sl_history_covers(&peer->report.history, dot)))
        return true;
    const struct sl_table_op op = sl_table_entry_to_op(entry, sl_table_now_ms(e));
    if (!sl_table_op_write(writer, &op))
        return false;
    earn_writes(sender, (uint64_t)SL_BACKLOG_HEAD_BYTES + op.key_bytes + op.value_bytes);
    sender->swept_id = entry->id;
    return true;
}

/* Entries show the copy at the backlog's head, so in a sweep, they follow all queued changes. */
static void append_entries(const struct sl_engine *e, const struct sl_table *table,
                           struct sl_table_peer *peer, struct sl_op_writer *writer)
{
    struct sl_sender *sender = &peer->sender;
    struct sl_table_op bound = {.type = SL_OP_BOUND, .id = sender->swept_id};
    for (uint32_t scanned = 0; scanned < SCANNED_ENTRIES_MAX && bound.id != UINT64_MAX;
         scanned += SCAN_BATCH) {
        const struct sl_table_entry *entries[SCAN_BATCH];
        const uint64_t last_id = sl_changed_ranges_seek(&sender->buffer.ring->ranges, &bound.id);
        const uint32_t count =
            sl_contents_scan(table->contents, &bound.id, last_id, entries, SCAN_BATCH);
        for (uint32_t i = 0; i < count; i++) {
            if (!append_entry(e, peer, writer, entries[i]))
                return;
        }
    }
    if (bound.id > sender->swept_id && sl_table_op_write(writer, &bound))
        sender->swept_id = bound.id;
}

static bool is_audit_due(const struct sl_engine *e, const struct sl_sender *sender)
{
    return sender->kind == SL_TRANSFER_REPLAY && sender->audited != sender->cursor &&
           e->now_ns >= sender->audit_ns;
}

static void append_audit(const struct sl_engine *e, const struct sl_table *table,
                         struct sl_sender *sender, struct sl_op_writer *writer)
{
    const struct sl_table_op audit = {.type = SL_OP_AUDIT, .digest = table->contents->digest};
    if (!sl_table_op_write(writer, &audit))
        return;
    sender->audited = sender->cursor;
    sender->audit_ns = e->now_ns + AUDIT_INTERVAL_NS;
}

static void append_ops(struct sl_engine *e, const struct sl_table *table,
                       struct sl_table_peer *peer, struct sl_op_writer *writer)
{
    struct sl_sender *sender = &peer->sender;
    if (carries_changes(sender) && !append_changes(e, table, sender, writer))
        return;
    if (sender->kind != SL_TRANSFER_REPLAY)
        append_entries(e, table, peer, writer);
    else
        sl_bulk_charge_partial(e, &sender->partial_limiter);
    if (sender->kind == SL_TRANSFER_SWEEP && sender->swept_id == UINT64_MAX) {
        sender->kind = SL_TRANSFER_REPLAY;
        sender->sweep_frames = sender->buffer.next + 1;
    }
    if (is_audit_due(e, sender))
        append_audit(e, table, sender, writer);
}

static void build_frame(struct sl_engine *e, const struct sl_table *table,
                        struct sl_table_peer *peer)
{
    struct sl_sender *sender = &peer->sender;
    struct sl_sent_frame *frame = sl_send_buffer_frame(&sender->buffer, sender->buffer.next);
    uint8_t *ops = sl_send_buffer_ops(&sender->buffer, sender->buffer.next);
    struct sl_op_writer writer = {.at = ops, .end = ops + SL_TABLE_DATA_BYTES_MAX};
    if (sender->kind != SL_TRANSFER_REPLAY && sender->buffer.next == 0) {
        sender->cursor = table->backlog.head;
        append_history(table, &writer);
        choose_ranges(table, peer);
    }
    const bool has_changes = carries_changes(sender) && sender->cursor < table->backlog.head;
    frame->oldest_ms =
        has_changes ? sl_backlog_time_ms(&table->backlog, sender->cursor) : sl_table_now_ms(e);
    append_ops(e, table, peer, &writer);
    frame->ops_bytes = (uint16_t)(writer.at - ops);
    SL_ASSERT(frame->ops_bytes > 0);
    if (sl_send_buffer_is_empty(&sender->buffer))
        sender->progress_ns = e->now_ns;
}

/* ---- Sending ---- */

/* A path with a small MTU passes the reports, but never a large frame. */
static void count_miss(struct sl_engine *e, struct sl_table_peer *peer)
{
    struct sl_sender *sender = &peer->sender;
    const struct sl_sent_frame *frame = sl_send_buffer_frame(&sender->buffer, sender->buffer.base);
    if (SL_HEADER_BYTES + SL_TABLE_DATA_HEAD_BYTES + frame->ops_bytes <= SL_FRAME_BYTES_MIN ||
        peer->heard_ns <= frame->sent_ns + sender->buffer.path->window.min_rtt_ns)
        return;
    if (++sender->misses == MTU_MISSES)
        sl_pmtu_request_test(e, sl_pmtu_zone_index(e, sl_view_find(e->view, peer->id, NULL)));
}

/* A frame that cannot be transmitted counts as lost on the way. */
static void send_frame(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer)
{
    struct sl_send_buffer *buffer = &peer->sender.buffer;
    const uint32_t number = sl_send_buffer_pick(buffer);
    if (number == buffer->next) {
        build_frame(e, table, peer);
    } else {
        SL_STAT(e, state_retransmissions);
        if (number == buffer->base)
            count_miss(e, peer);
    }
    sl_send_buffer_record_sent(buffer, &e->config, number, e->now_ns);
    sl_table_schedule(e, table, sl_send_buffer_deadline_ns(buffer));
    update_write_limit(e, table);

    struct sl_bulk_tx tx;
    uint8_t *record = sl_peer_begin_frame(e, peer, &tx);
    if (record == NULL)
        return;
    const struct sl_table_data data = {
        .transfer_id = peer->sender.id,
        .number = number,
        .ops = sl_send_buffer_ops(buffer, number),
        .ops_bytes = sl_send_buffer_frame(buffer, number)->ops_bytes,
        .wants_report = sl_table_path_is_full(buffer->path) &&
                        buffer->path->window.frames < SL_FRAMES_PER_REPORT,
    };
    tx.length_bytes += sl_table_data_write(record, &data);
    sl_bulk_charge_table(e, SL_BULK_TX, tx.length_bytes);
    sl_bulk_tx_flush(e, &tx);
}

/* Return when the sender has a frame to send, or UINT64_MAX if that depends on other events. */
static uint64_t next_frame_ns(struct sl_engine *e, const struct sl_table *table,
                              const struct sl_table_peer *peer)
{
    const struct sl_sender *sender = &peer->sender;
    if (sender->kind == SL_TRANSFER_NONE || !sl_send_buffer_may_send(&sender->buffer) ||
        !sl_peer_is_present(e, table, peer))
        return UINT64_MAX;
    if (sender->buffer.lost_count > 0)
        return 0;
    if (sender->kind != SL_TRANSFER_REPLAY)
        return sender->swept_id != UINT64_MAX ? 0 : UINT64_MAX;
    /* A change takes about half as many bytes in a frame as in the backlog. */
    const uint64_t queued_bytes = table->backlog.head - sender->cursor;
    if (queued_bytes >= 2 * SL_TABLE_DATA_BYTES_MAX)
        return 0;
    if (sl_send_buffer_has_unapplied(&sender->buffer))
        return UINT64_MAX; /* a partial frame would only wait behind those, and cost a header */
    if (queued_bytes > 0)
        return sl_bulk_partial_ready_ns(e, &sender->partial_limiter);
    return sender->audited != sender->cursor ? sender->audit_ns : UINT64_MAX;
}

/*
 * A successor that gets nothing for a second serves without the rest. A node that does not own the
 * group therefore skips the path's pause. It still shares the window, because one frame for each
 * transfer can queue for long enough to cost the node its next lease.
 */
static uint64_t path_ready_ns(const struct sl_engine *e, const struct sl_table *table,
                              const struct sl_send_buffer *buffer)
{
    if (table->term_state != SL_TERM_OPEN && buffer->path->in_flight_count == 0)
        return 0;
    return sl_table_path_ready_ns(buffer->path, &e->config);
}

struct choice {
    struct sl_table *table;
    struct sl_table_peer *peer; /* the ready one whose turn it is, or NULL */
    uint64_t next_ns;           /* when the first of the others is ready */
};

static struct choice choose_sender(struct sl_engine *e)
{
    struct choice choice = {.next_ns = UINT64_MAX};
    SL_FOR_EACH_TABLE (table, e) {
        SL_FOR_EACH_PEER (peer, table) {
            const uint64_t ready_ns = SL_MAX(next_frame_ns(e, table, peer),
                                             path_ready_ns(e, table, &peer->sender.buffer));
            if (ready_ns > e->now_ns)
                choice.next_ns = SL_MIN(choice.next_ns, ready_ns);
            else if (choice.peer == NULL || peer->sender.turn < choice.peer->sender.turn)
                choice = (struct choice){table, peer, choice.next_ns};
        }
    }
    return choice;
}

/* A standby that lacks more than the writes allow gets a little more of the limit, to catch up. */
static void take_turn(struct sl_engine *e, const struct sl_table *table, struct sl_sender *sender)
{
    const bool is_in_step =
        sender->kind == SL_TRANSFER_REPLAY && !is_out_of_step(e, table, sender->cursor);
    e->tables->turn = SL_MAX(e->tables->turn, sender->turn);
    sender->turn = e->tables->turn + CATCH_UP_SHARE - !is_in_step;
}

uint64_t sl_senders_send(struct sl_engine *e)
{
    for (uint32_t cost = 0;;) {
        const struct choice choice = choose_sender(e);
        uint64_t due_ns = choice.next_ns;
        if (choice.peer != NULL)
            due_ns = e->now_ns + sl_bulk_table_wait_ns(e, SL_BULK_TX);
        if (due_ns > e->now_ns || cost >= STEP_FRAMES_MAX)
            return due_ns;
        cost += choice.peer->sender.kind == SL_TRANSFER_MERGE ? MERGE_FRAME_COST : 1;
        take_turn(e, choice.table, &choice.peer->sender);
        send_frame(e, choice.table, choice.peer);
    }
}
