/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/subscribers.h"

#include "lib/failover/tables/peers.h"

/* A subscription that has not been read for this long delays nothing, unless it takes part. */
#define READER_IDLE_NS SL_SECOND_NS
/* The interval at which the engine looks for the first read of a subscription. */
#define UNREAD_POLL_NS (20 * SL_MILLISECOND_NS)

/* ---- Notices ---- */

/* The term comes last, so that no reader takes an earlier checkpoint for the end of a new term. */
static void publish_notice(struct sl_engine *e, struct sl_table *table,
                           struct sl_table_notice notice)
{
    struct sl_table_notice *published = &table->subscribers.notice;
    if (memcmp(published, &notice, sizeof(notice)) == 0)
        return;
    sl_table_publish(&published->is_complete, notice.is_complete);
    sl_table_publish(&published->checkpoint, notice.checkpoint);
    sl_table_publish(&published->term, notice.term);
    sl_watches_publish_notice(&e->watches, table->contents->id, &notice);
}

struct sl_table_notice sl_subscribers_read_notice(const struct sl_table *table)
{
    const struct sl_table_notice *published = &table->subscribers.notice;
    struct sl_table_notice notice;
    do {
        notice.term = __atomic_load_n(&published->term, __ATOMIC_ACQUIRE);
        notice.checkpoint = __atomic_load_n(&published->checkpoint, __ATOMIC_ACQUIRE);
        notice.is_complete = __atomic_load_n(&published->is_complete, __ATOMIC_ACQUIRE);
    } while (notice.term != __atomic_load_n(&published->term, __ATOMIC_ACQUIRE));
    return notice;
}

/* ---- Checkpoints ---- */

static enum sl_readiness poll_checkpoint(const struct sl_engine *e, const struct sl_table *table,
                                         uint64_t asked_ns)
{
    const uint64_t since_ns =
        asked_ns != 0 ? asked_ns - SL_MIN(asked_ns, READER_IDLE_NS) : UINT64_MAX;
    const struct sl_confirmations found =
        sl_watches_find_confirmed(&e->watches, table->contents->id, since_ns);
    if (found.of_participants < table->subscribers.notice.checkpoint)
        return SL_READINESS_AWAITS_PARTICIPANT;
    if (found.of_readers < table->subscribers.notice.checkpoint)
        return SL_READINESS_AWAITS_READER;
    return SL_MIN(found.of_participants, found.of_readers) != UINT64_MAX
               ? SL_READINESS_CONFIRMED
               : SL_READINESS_NO_SUBSCRIBER;
}

static bool has_subscriber(const struct sl_engine *e, const struct sl_table *table,
                           uint64_t asked_ns)
{
    return poll_checkpoint(e, table, asked_ns) != SL_READINESS_NO_SUBSCRIBER;
}

static void request_checkpoint(struct sl_engine *e, struct sl_table *table)
{
    struct sl_table_notice notice = table->subscribers.notice;
    notice.checkpoint = ++table->subscribers.checkpoint_count;
    table->subscribers.checkpoint_position = sl_history_position(&table->history);
    publish_notice(e, table, notice);
}

bool sl_subscribers_have_confirmed(const struct sl_engine *e, const struct sl_table *table,
                                   uint64_t asked_ns)
{
    return poll_checkpoint(e, table, asked_ns) >= SL_READINESS_CONFIRMED;
}

bool sl_subscribers_request_writes(struct sl_engine *e, struct sl_table *table)
{
    if (!has_subscriber(e, table, e->now_ns))
        return false;
    request_checkpoint(e, table);
    return true;
}

/* While the notice has a term, a checkpoint would ask for its last writes. */
bool sl_subscribers_poll_caught_up(struct sl_engine *e, struct sl_table *table, uint64_t asked_ns)
{
    const struct sl_table_subscribers *subscribers = &table->subscribers;
    if (subscribers->notice.term != 0 || !has_subscriber(e, table, asked_ns))
        return true;
    if (subscribers->notice.checkpoint == 0 ||
        !sl_dot_equals(subscribers->checkpoint_position, sl_history_position(&table->history)))
        request_checkpoint(e, table);
    return sl_subscribers_have_confirmed(e, table, asked_ns);
}

/* ---- Barriers ---- */

void sl_subscribers_raise_barrier(struct sl_engine *e, struct sl_table *table)
{
    struct sl_table_subscribers *subscribers = &table->subscribers;
    subscribers->barrier = subscribers->barrier_count = subscribers->barrier_count % UINT32_MAX + 1;
    sl_peers_announce(e, table);
}

void sl_subscribers_lower_barrier(struct sl_engine *e, struct sl_table *table)
{
    if (table->subscribers.barrier != 0)
        sl_peers_announce(e, table);
    table->subscribers.barrier = 0;
}

enum sl_readiness sl_subscribers_readiness_of(const struct sl_table *table, uint32_t candidate)
{
    if (candidate == table->self)
        return table->term_state != SL_TERM_OPEN ? table->subscribers.readiness
                                                 : SL_READINESS_BEHIND;
    const struct sl_table_report *report = &table->peers[candidate].report;
    const bool is_answer = report->barrier != 0 && report->barrier == table->subscribers.barrier;
    return is_answer || report->readiness == SL_READINESS_UNREAD
               ? (enum sl_readiness)report->readiness
               : SL_READINESS_BEHIND;
}

bool sl_subscribers_take_part_on_standby(const struct sl_table *table)
{
    bool is_found = false;
    for (uint32_t i = 0; i < table->candidate_count; i++) {
        const enum sl_readiness readiness = sl_subscribers_readiness_of(table, i);
        is_found |= readiness > SL_READINESS_UNREAD && readiness < SL_READINESS_NO_SUBSCRIBER;
    }
    return is_found;
}

/* Return true once this copy has all that the owner had when it raised its barrier. */
static bool follow_barrier(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    struct sl_table_peer *source = receiver->source;
    if (source == NULL || table->term_state != SL_TERM_CLOSED)
        return false;
    const uint32_t barrier = sl_peer_is_owner(source) ? source->report.barrier : 0;
    if (barrier != receiver->barrier) {
        receiver->barrier = barrier;
        receiver->barrier_position = sl_history_position(&source->report.history);
        receiver->reached_ns = 0;
        receiver->has_checkpoint = false;
        sl_peer_announce(e, table, source);
    }
    if (barrier == 0 || sl_history_is_partial(&table->history) ||
        !sl_history_covers(&table->history, receiver->barrier_position))
        return false;
    if (receiver->reached_ns == 0)
        receiver->reached_ns = e->now_ns;
    return true;
}

static enum sl_readiness find_readiness(struct sl_engine *e, struct sl_table *table)
{
    struct sl_receiver *receiver = &table->receiver;
    const bool has_reached = follow_barrier(e, table);
    if (table->term_state != SL_TERM_OPEN &&
        sl_watches_have_unread(&e->watches, table->contents->id)) {
        sl_table_schedule(e, table, e->now_ns + UNREAD_POLL_NS);
        return SL_READINESS_UNREAD;
    }
    if (!has_reached)
        return SL_READINESS_BEHIND;
    if (!receiver->has_checkpoint && has_subscriber(e, table, receiver->reached_ns)) {
        request_checkpoint(e, table);
        receiver->has_checkpoint = true;
    }
    const enum sl_readiness readiness = poll_checkpoint(e, table, receiver->reached_ns);
    if (readiness < SL_READINESS_CONFIRMED)
        sl_table_schedule(e, table, e->now_ns + SL_SUBSCRIBERS_POLL_NS);
    return readiness;
}

void sl_subscribers_update(struct sl_engine *e, struct sl_table *table, bool is_verified)
{
    struct sl_table_subscribers *subscribers = &table->subscribers;
    struct sl_table_notice notice = subscribers->notice;
    notice.is_complete |= is_verified;
    notice.term = table->term_state != SL_TERM_CLOSED ? table->term : 0;
    if (notice.term != subscribers->notice.term)
        notice.checkpoint = 0;
    publish_notice(e, table, notice);

    const enum sl_readiness readiness = find_readiness(e, table);
    if (readiness == subscribers->readiness)
        return;
    subscribers->readiness = readiness;
    sl_peers_announce(e, table);
    e->tables->copy_changed(e);
}
