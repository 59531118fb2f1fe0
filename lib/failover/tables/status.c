/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/status.h"

#include <errno.h>

#include "lib/base/wake.h"
#include "lib/base/words.h"
#include "lib/failover/tables/peers.h"
#include "lib/failover/tables/sender.h"
#include "lib/failover/tables/subscribers.h"

/* A failover takes up to two leases and this long. Meanwhile, nobody can have written the table. */
#define FAILOVER_NS SL_SECOND_NS

/* ---- The state of a copy ---- */

/* A source that is no owner cannot vouch for more than it knows about its own copy. */
static bool may_vouch(const struct sl_engine *e, const struct sl_table *table)
{
    return table->term_state != SL_TERM_CLOSED || !sl_table_may_lack_keys(e, table);
}

static enum sl_copy_state classify_peer(const struct sl_engine *e, const struct sl_table *table,
                                        const struct sl_table_peer *peer)
{
    if (!sl_peer_is_running(e, table, peer))
        return SL_COPY_UNKNOWN;
    if (peer->report.flags & SL_REPORT_NO_SPACE)
        return SL_COPY_NO_SPACE;
    const enum sl_copy_state state = sl_sender_classify(e, table, peer);
    return state == SL_COPY_VERIFIED && !may_vouch(e, table) ? SL_COPY_UNKNOWN : state;
}

/* Return the source's latest report if it describes the current transfer, or else NULL. */
static const struct sl_table_report *find_verdict(const struct sl_engine *e,
                                                  const struct sl_table *table)
{
    const struct sl_table_peer *source = table->receiver.source;
    const bool is_current = source != NULL && sl_peer_is_present(e, table, source) &&
                            source->report.outbound_id == table->receiver.id &&
                            source->report.state <= SL_COPY_SMALL_MTU;
    return is_current ? &source->report : NULL;
}

static bool follows_owner(const struct sl_engine *e, const struct sl_table *table)
{
    const struct sl_table_peer *source = table->receiver.source;
    return table->term_state == SL_TERM_CLOSED && source != NULL && sl_peer_is_owner(source) &&
           sl_peer_is_present(e, table, source);
}

/* Return the ID of an owner that feeds this standby neither directly nor through another, or 0. */
static uint64_t find_detached_owner(const struct sl_engine *e, const struct sl_table *table)
{
    const struct sl_group_report *report = table->group_report;
    const struct sl_table_report *verdict = find_verdict(e, table);
    const bool is_relayed = verdict != NULL && verdict->state == SL_COPY_VERIFIED;
    const bool is_in_contact =
        report->owner == table->self ||
        (report->owner < table->candidate_count &&
         (is_relayed || sl_peer_is_active(e, table, &table->peers[report->owner])));
    return table->term_state == SL_TERM_CLOSED && !is_in_contact ? report->owner_id : 0;
}

static enum sl_copy_state classify_own_copy(const struct sl_engine *e, const struct sl_table *table)
{
    const struct sl_table_report *verdict = find_verdict(e, table);
    if (table->lacks_space)
        return SL_COPY_NO_SPACE;
    if (follows_owner(e, table) && verdict != NULL && verdict->state == SL_COPY_SMALL_MTU)
        return SL_COPY_SMALL_MTU;
    if (sl_history_is_partial(&table->history))
        return SL_COPY_INCOMPLETE;
    if (follows_owner(e, table))
        return verdict != NULL ? verdict->state : SL_COPY_INCOMPLETE;

    bool are_all_active = true, lacks_entries = !sl_history_covers(&table->history, table->missed);
    SL_FOR_EACH_PEER (peer, table) {
        const bool is_active = sl_peer_is_active(e, table, peer);
        are_all_active &= is_active;
        lacks_entries |= is_active && sl_peer_is_unseen(table, peer);
    }
    if (lacks_entries)
        return SL_COPY_INCOMPLETE;
    if (table->unfed_by != 0 || find_detached_owner(e, table) != 0)
        return SL_COPY_UNKNOWN;
    /* A silent candidate may be an owner that this node cannot reach. */
    const bool has_proof = table->term_state != SL_TERM_CLOSED || are_all_active ||
                           (verdict != NULL && verdict->state == SL_COPY_VERIFIED);
    return has_proof ? SL_COPY_VERIFIED : SL_COPY_UNKNOWN;
}

enum sl_copy_state sl_table_copy_state(const struct sl_engine *e, const struct sl_table *table,
                                       uint32_t candidate)
{
    return candidate == table->self ? classify_own_copy(e, table)
                                    : classify_peer(e, table, &table->peers[candidate]);
}

/* Return true if the owner is silent, and this whole copy competes only with partial ones. */
static bool is_best_whole_copy(const struct sl_engine *e, const struct sl_table *table)
{
    if (follows_owner(e, table) || table->lacks_space || table->history.count == 0 ||
        sl_history_is_partial(&table->history) ||
        !sl_history_covers(&table->history, table->missed))
        return false;
    bool has_partial_peer = false;
    SL_FOR_EACH_PEER (peer, table) {
        if (!sl_peer_is_active(e, table, peer))
            continue;
        if (sl_history_is_partial(&peer->report.history))
            has_partial_peer = true;
        else if (sl_peer_is_unseen(table, peer))
            return false;
    }
    return has_partial_peer;
}

static bool was_verified_recently(const struct sl_engine *e, const struct sl_table *table)
{
    return table->verified_ns != 0 &&
           e->now_ns - table->verified_ns < FAILOVER_NS + 2 * table->lease_duration_ns;
}

/* Return true if a copy that is verified, or that of the owner in question, has nothing more. */
static bool has_made_up_for_owner(const struct sl_engine *e, const struct sl_table *table)
{
    const struct sl_table_report *verdict = find_verdict(e, table);
    bool is_level = verdict != NULL && verdict->state == SL_COPY_VERIFIED;
    SL_FOR_EACH_PEER (peer, table) {
        is_level |= peer->id == table->unfed_by && sl_peer_is_active(e, table, peer) &&
                    !sl_peer_is_unseen(table, peer);
    }
    return is_level;
}

/*
 * The doubt outlasts such an owner, because the remaining copies then agree with each other. A
 * listed owner that has just fallen silent has usually failed.
 */
static void track_detached_owner(const struct sl_engine *e, struct sl_table *table)
{
    const uint64_t owner_id = find_detached_owner(e, table);
    const bool is_listed = table->group_report->owner < table->candidate_count;
    if (owner_id != 0 && (!is_listed || !was_verified_recently(e, table)))
        table->unfed_by = owner_id;
    else if (table->unfed_by != 0 && has_made_up_for_owner(e, table))
        table->unfed_by = 0;
}

/* Remember what a takeover will need to know once the owner has fallen silent. */
static void record_evidence(const struct sl_engine *e, struct sl_table *table,
                            enum sl_copy_state state)
{
    const struct sl_table_peer *owner = follows_owner(e, table) ? table->receiver.source : NULL;
    if (state == SL_COPY_VERIFIED) {
        table->verified_ns = owner != NULL ? owner->heard_ns : e->now_ns;
        table->missed = (struct sl_dot){0};
    } else if (owner != NULL) {
        table->missed = sl_history_position(&owner->report.history);
    }
}

/* Return true if this copy has caught up since the owner's last report, which may find fault. */
static bool has_outrun_verdict(const struct sl_engine *e, const struct sl_table *table)
{
    return follows_owner(e, table) && !table->lacks_space &&
           !sl_history_is_partial(&table->history) &&
           !sl_peer_is_unseen(table, table->receiver.source);
}

bool sl_table_may_lack_keys(const struct sl_engine *e, const struct sl_table *table)
{
    const enum sl_copy_state state = classify_own_copy(e, table);
    const bool is_recent = was_verified_recently(e, table);
    const bool is_whole =
        state == SL_COPY_VERIFIED || state == SL_COPY_UNKNOWN || has_outrun_verdict(e, table);
    return !is_whole || table->unfed_by != 0 ||
           !(is_recent || (state == SL_COPY_VERIFIED && !follows_owner(e, table)));
}

/* ---- Publishing ---- */

static void publish_copy(struct sl_table_copy *out, struct sl_table_copy copy)
{
    sl_table_publish(&out->state, copy.state);
    sl_table_publish(&out->acknowledged, copy.acknowledged);
    sl_table_publish(&out->lag_ns, copy.lag_ns);
}

/* A position is an acknowledgment, provided that this copy has passed through it. */
static struct sl_table_copy describe_peer(const struct sl_engine *e, const struct sl_table *table,
                                          const struct sl_table_peer *peer)
{
    struct sl_table_copy copy = {.state = classify_peer(e, table, peer),
                                 .lag_ns = sl_sender_lag_ns(e, table, &peer->sender)};
    if (copy.state != SL_COPY_UNKNOWN && sl_sender_is_replaying(&peer->sender))
        copy.acknowledged =
            sl_version_completed_us(SL_MIN(sl_history_position(&peer->report.history).version,
                                           sl_history_position(&table->history).version));
    return copy;
}

static bool is_able_to_acknowledge(struct sl_engine *e, const struct sl_table *table,
                                   const struct sl_table_peer *peer, enum sl_copy_state state)
{
    return state == SL_COPY_VERIFIED || state == SL_COPY_BEHIND ||
           (state == SL_COPY_INCOMPLETE && sl_sender_is_short_replay(e, table, peer));
}

/*
 * Admit no more than every standby can store. One that is already too small does not count, or its
 * start would stop all writes.
 */
static void limit_admission(const struct sl_engine *e, const struct sl_table *table)
{
    struct sl_contents *contents = table->contents;
    contents->admitted_keys = contents->max_keys;
    contents->admitted_bytes = contents->max_bytes;
    SL_FOR_EACH_PEER (peer, table) {
        const uint64_t keys = (uint64_t)SL_CONTENTS_QUOTAS * peer->report.max_keys;
        const uint64_t bytes = (uint64_t)SL_CONTENTS_QUOTAS * peer->report.max_bytes;
        if (!sl_peer_is_present(e, table, peer) || contents->key_count > keys ||
            contents->bytes > bytes)
            continue;
        contents->admitted_keys = SL_MIN(contents->admitted_keys, keys);
        contents->admitted_bytes = SL_MIN(contents->admitted_bytes, bytes);
    }
}

/* Return true if the state of any standby's copy has changed. */
static bool publish_peers(struct sl_engine *e, struct sl_table *table)
{
    uint64_t acknowledged = 0;
    bool has_changed = false, has_standby = false;
    SL_FOR_EACH_PEER (peer, table) {
        const size_t i = (size_t)(peer - table->peers);
        const bool is_present = sl_peer_is_present(e, table, peer);
        struct sl_table_copy copy = describe_peer(e, table, peer);
        if (copy.state != peer->reported_state && peer->sender.kind != SL_TRANSFER_NONE)
            sl_peer_expedite_report(e, table, peer);
        if (table->term_state == SL_TERM_CLOSED)
            copy = (struct sl_table_copy){.state = SL_COPY_UNKNOWN};
        has_changed |= copy.state != table->status.copies[i].state;
        has_standby |= is_able_to_acknowledge(e, table, peer, (enum sl_copy_state)copy.state);
        acknowledged = SL_MAX(acknowledged, copy.acknowledged);
        publish_copy(&table->status.copies[i], copy);
        sl_table_publish(&table->quotas[i].max_keys, is_present ? peer->report.max_keys : 0);
        sl_table_publish(&table->quotas[i].max_bytes, is_present ? peer->report.max_bytes : 0);
    }
    sl_table_publish(&table->status.acknowledged, acknowledged);
    __atomic_store_n(&table->can_acknowledge, has_standby, __ATOMIC_RELEASE);
    return has_changed;
}

void sl_table_update_status(struct sl_engine *e, struct sl_table *table)
{
    track_detached_owner(e, table);
    limit_admission(e, table);
    const struct sl_table_report *verdict = find_verdict(e, table);
    const uint64_t position = sl_history_position(&table->history).version;
    /* A standby cannot tell whether more changes share the microsecond of its last. */
    const uint64_t version = table->term_state != SL_TERM_CLOSED
                                 ? sl_version_to_us(position)
                                 : sl_version_completed_us(position);
    const struct sl_table_copy own = {
        .state = classify_own_copy(e, table),
        .acknowledged = sl_history_is_partial(&table->history) ? 0 : version,
        .lag_ns = verdict != NULL ? verdict->lag_ms * SL_MILLISECOND_NS : 0,
    };
    const bool was_best_whole = table->is_best_whole;
    table->is_best_whole = is_best_whole_copy(e, table);
    const bool has_changed = own.state != table->status.copies[table->self].state ||
                             table->is_best_whole != was_best_whole;
    record_evidence(e, table, (enum sl_copy_state)own.state);
    sl_table_publish_size(table);
    sl_table_publish(&table->status.version, version);
    publish_copy(&table->status.copies[table->self], own);
    sl_subscribers_update(e, table, own.state == SL_COPY_VERIFIED && follows_owner(e, table));
    if (publish_peers(e, table) || has_changed)
        e->tables->copy_changed(e);
    sl_wake_signal(__atomic_exchange_n(&e->tables->waiter, NULL, __ATOMIC_ACQ_REL));
}

void sl_tables_update_gauges(struct sl_engine *e)
{
    uint64_t keys = 0, lag_ns = 0, unverified_count = 0;
    SL_FOR_EACH_TABLE (table, e) {
        keys += table->contents->key_count;
        for (uint32_t i = 0; i < table->candidate_count; i++) {
            if (table->status.term == 0 && i != table->self)
                continue;
            lag_ns = SL_MAX(lag_ns, table->status.copies[i].lag_ns);
            unverified_count += table->status.copies[i].state != SL_COPY_VERIFIED;
        }
    }
    sl_table_publish(&e->stats.table_keys, keys);
    sl_table_publish(&e->stats.table_lag_ns, lag_ns);
    sl_table_publish(&e->stats.table_copies_unverified, unverified_count);
}

/* ---- Any thread ---- */

const struct sl_kv *sl_table_kv(const struct sl_table *table)
{
    return &table->kv;
}

struct sl_table *sl_engine_find_table(const struct sl_engine *e, uint64_t id)
{
    const struct sl_tables *tables = e->tables;
    const uint32_t count =
        tables != NULL && id != 0 ? __atomic_load_n(&tables->count, __ATOMIC_SEQ_CST) : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (__atomic_load_n(&tables->ids[i], __ATOMIC_SEQ_CST) == id)
            return &tables->all[i];
    }
    return NULL;
}

void sl_table_read_status(const struct sl_table *table, struct sl_table_status *out)
{
    do
        sl_words_load(out, &table->status, sizeof(*out));
    while (out->term != __atomic_load_n(&table->status.term, __ATOMIC_ACQUIRE));
}

bool sl_table_can_acknowledge(const struct sl_table *table)
{
    return __atomic_load_n(&table->can_acknowledge, __ATOMIC_ACQUIRE);
}

int sl_table_check_sync(const struct sl_table_status *status, bool can_acknowledge, uint64_t term,
                        uint64_t version)
{
    if (term == 0 || term != status->term)
        return -ESTALE;
    if (status->acknowledged >= version)
        return 0;
    return can_acknowledge ? -EINPROGRESS : -EHOSTDOWN;
}

void sl_engine_await_tables(const struct sl_engine *e, struct sl_wake *wake)
{
    if (e->tables != NULL)
        (void)__atomic_exchange_n(&e->tables->waiter, wake, __ATOMIC_ACQ_REL);
}
