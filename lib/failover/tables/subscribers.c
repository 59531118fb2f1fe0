/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/subscribers.h"

#include "lib/failover/tables/peers.h"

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
    sl_watches_publish_notice(&e->watches, table->contents.id, &notice);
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

static bool has_participant(const struct sl_engine *e, const struct sl_table *table)
{
    return sl_watches_find_confirmed(&e->watches, table->contents.id) != UINT64_MAX;
}

static void request_checkpoint(struct sl_engine *e, struct sl_table *table)
{
    struct sl_table_notice notice = table->subscribers.notice;
    notice.checkpoint = ++table->subscribers.checkpoint_count;
    table->subscribers.checkpoint_position = sl_history_position(&table->history);
    publish_notice(e, table, notice);
}

bool sl_subscribers_have_confirmed(const struct sl_engine *e, const struct sl_table *table)
{
    return sl_watches_find_confirmed(&e->watches, table->contents.id) >=
           table->subscribers.notice.checkpoint;
}

bool sl_subscribers_request_writes(struct sl_engine *e, struct sl_table *table)
{
    if (!has_participant(e, table))
        return false;
    request_checkpoint(e, table);
    return true;
}

bool sl_subscribers_poll_caught_up(struct sl_engine *e, struct sl_table *table)
{
    const struct sl_table_subscribers *subscribers = &table->subscribers;
    if (subscribers->notice.term != 0 || !has_participant(e, table))
        return sl_subscribers_have_confirmed(e, table);
    if (subscribers->notice.checkpoint == 0 ||
        !sl_dot_equals(subscribers->checkpoint_position, sl_history_position(&table->history)))
        request_checkpoint(e, table);
    return sl_subscribers_have_confirmed(e, table);
}

/* ---- Preparing the standbys ---- */

static bool is_unprepared_standby(const struct sl_table_peer *peer)
{
    return !sl_peer_is_owner(peer) && peer->report.flags & SL_REPORT_CHECKPOINT;
}

static bool has_unprepared_standby(const struct sl_table *table)
{
    bool is_found = false;
    SL_FOR_EACH_PEER (peer, table)
        is_found |= is_unprepared_standby(peer);
    return is_found;
}

bool sl_subscribers_take_part(const struct sl_engine *e, const struct sl_table *table)
{
    return has_participant(e, table) || has_unprepared_standby(table) ||
           e->now_ns < table->subscribers.prepare_until_ns;
}

void sl_subscribers_prepare_standbys(struct sl_engine *e, struct sl_table *table)
{
    if (table->term_state != SL_TERM_OPEN || !has_unprepared_standby(table))
        return;
    table->subscribers.prepare_until_ns = e->now_ns + SL_SUBSCRIBERS_WAIT_NS;
    sl_table_schedule(e, table, e->now_ns);
}

bool sl_subscribers_is_prepared(const struct sl_engine *e, const struct sl_table *table,
                                uint32_t candidate)
{
    return !is_unprepared_standby(&table->peers[candidate]) ||
           e->now_ns >= table->subscribers.prepare_until_ns;
}

/* Return true if this node has participants, unless they have done what the owner asks for. */
static bool follow_preparation(struct sl_engine *e, struct sl_table *table)
{
    const struct sl_table_peer *source = table->receiver.source;
    const bool is_asked =
        source != NULL && sl_peer_is_owner(source) && source->report.flags & SL_REPORT_CHECKPOINT;
    if (is_asked && !table->subscribers.is_asked)
        request_checkpoint(e, table);
    table->subscribers.is_asked = is_asked;
    if (!is_asked)
        return has_participant(e, table);
    if (sl_subscribers_have_confirmed(e, table))
        return false;
    sl_table_schedule(e, table, e->now_ns + SL_SUBSCRIBERS_POLL_NS);
    return true;
}

void sl_subscribers_update(struct sl_engine *e, struct sl_table *table, bool is_verified)
{
    struct sl_table_subscribers *subscribers = &table->subscribers;
    struct sl_table_notice notice = subscribers->notice;
    notice.is_complete |= is_verified;
    notice.term = table->term_state != SL_TERM_CLOSED ? table->term : 0;
    if (notice.term != subscribers->notice.term) {
        notice.checkpoint = subscribers->prepare_until_ns = 0;
        subscribers->is_asked = false;
    }
    publish_notice(e, table, notice);

    const bool has_flag =
        notice.term != 0 ? e->now_ns < subscribers->prepare_until_ns : follow_preparation(e, table);
    if (has_flag != subscribers->has_report_flag)
        sl_peers_announce(e, table);
    subscribers->has_report_flag = has_flag;
}
