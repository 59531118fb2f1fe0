/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/tables/source.h"

#include "lib/gossip/tables/append.h"

#define FOR_EACH_FOLLOWER(follower, table)                                     \
    for (__auto_type follower = (table)->followers + 0;                        \
         follower < (table)->followers + (table)->candidate_count; follower++) \
        if (follower != &(table)->followers[(table)->self])

static struct sl_follower *find_follower(struct sl_table *table, uint64_t id)
{
    FOR_EACH_FOLLOWER(follower, table)
    {
        if (follower->id == id)
            return follower;
    }
    return NULL;
}

/* Return the follower's member slot if it is live and may have the table, or else SL_SLOT_NONE. */
static uint32_t find_live_slot(const struct sl_engine *e, const struct sl_follower *follower)
{
    const uint32_t slot = sl_view_find(e->view, follower->id, NULL);
    return sl_member_is_replica(e, slot) && !sl_engine_slot_is_cert_expired(e, slot) ? slot
                                                                                     : SL_SLOT_NONE;
}

static bool is_following(const struct sl_engine *e, const struct sl_table *table,
                         const struct sl_follower *follower)
{
    return follower->pass != 0 && e->now_ns - follower->heard_ns < table->silence_ns;
}

/* ---- Sending ---- */

/* If this fails, the follower stalls, and then asks again. */
static void queue_rest(struct sl_engine *e, const struct sl_table *table,
                       struct sl_follower *follower, uint64_t after, uint64_t bytes)
{
    const uint32_t slot = find_live_slot(e, follower);
    struct sl_stream *stream =
        slot != SL_SLOT_NONE ? sl_stream_open(e, slot, SL_STREAM_OF_TABLES, true) : NULL;
    follower->queued = table->rank.version;
    if (stream == NULL)
        return;
    const uint32_t now_ms = sl_items_time_ms(e->now_ns);
    (void)sl_queue_add_essential(&e->logs->segments, &stream->queued,
                                 (struct sl_segment){.after = SL_MIN(after, table->rank.version),
                                                     .through = table->rank.version,
                                                     .writer_slot = table->index,
                                                     .run = follower->pass,
                                                     .bytes = (uint32_t)SL_MIN(bytes, UINT32_MAX),
                                                     .created_ms = now_ms,
                                                     .extended_ms = now_ms});
    sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
}

void sl_source_send(struct sl_engine *e, struct sl_table *table)
{
    FOR_EACH_FOLLOWER(follower, table)
    {
        sl_lag_update(&follower->lag, e->now_ns, follower->acknowledged, table->rank.version);
        if (is_following(e, table, follower) && follower->queued < table->rank.version)
            queue_rest(e, table, follower, follower->queued, table->unqueued_bytes);
    }
    table->unqueued_bytes = 0;
}

/*
 * Skipping an entry forces a rescan, so a large one goes alone even while the stream sends small
 * frames. One that is known to exceed the path's MTU is skipped, or it would block the stream.
 */
static bool append_entries(const struct sl_engine *e, struct sl_log_tx *tx,
                           const struct sl_contents *contents, struct sl_range *range, uint64_t end)
{
    const bool is_alone = tx->length_bytes == SL_TABLE_FRAME_HEAD_BYTES;
    const uint32_t pmtu_bytes = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, tx->peer_slot));
    uint32_t slot = sl_order_seek(&contents->order, &contents->log, range->after);
    for (; slot != SL_SLOT_NONE; slot = sl_order_next(&contents->order, slot)) {
        const struct sl_state_record entry =
            sl_items_to_record(sl_contents_cold(contents, slot),
                               sl_store_slot_word(&contents->store, slot), e->now_ns);
        if (sl_item_version(entry.word) > end)
            break;
        const uint32_t max_bytes =
            is_alone && range->entry_count == 0 ? pmtu_bytes : tx->frame_bytes;
        const uint32_t bytes = sl_log_entry_bytes(&entry);
        if (tx->length_bytes + bytes <= max_bytes)
            tx->length_bytes += sl_log_entry_write(tx->buffer.bytes + tx->length_bytes, &entry);
        else if (!is_alone || range->entry_count > 0)
            return range->entry_count > 0;
        range->through = sl_item_version(entry.word);
        range->entry_count++;
    }
    range->through = end;
    return true;
}

bool sl_source_write_segment(struct sl_engine *e, struct sl_log_tx *tx,
                             const struct sl_segment *segment, uint64_t *through)
{
    struct sl_table *table = &e->tables->all[segment->writer_slot];
    const struct sl_follower *follower =
        find_follower(table, sl_view_slot_id(e->view, tx->peer_slot));
    const uint32_t start = tx->length_bytes;
    *through = segment->through;
    if (follower->pass != segment->run || segment->through > table->rank.version)
        return true;
    struct sl_table_range out = {.pass = follower->pass,
                                 .is_from_owner = table->term_state == SL_TERM_OPEN,
                                 .rank = table->rank,
                                 .digest = table->contents.digest,
                                 .range = {.head.run = table->run, .after = segment->after}};
    out.rank.epoch = SL_MAX(out.rank.epoch, table->pending_epoch);
    tx->length_bytes += SL_TABLE_RANGE_HEAD_BYTES;
    if (tx->length_bytes > tx->frame_bytes ||
        !append_entries(e, tx, &table->contents, &out.range, segment->through)) {
        tx->length_bytes = start;
        return false;
    }
    if (e->evidence.is_signed && e->config.keys.count > 0) /* never fall back to the cluster key */
        tx->buffer.bytes[SL_HEADER_LANE_AT] = SL_LANE_PAIR;
    sl_table_range_write_head(tx->buffer.bytes + start, tx->length_bytes - start, &out);
    *through = out.range.through;
    return true;
}

/* ---- Followers ---- */

/*
 * A takeover's epoch counts once a standby has verified it, or a node that was cut off would
 * outrank those that served. It must exceed the standby's, which may come from a faster clock.
 */
static void update_epoch(struct sl_engine *e, struct sl_table *table,
                         const struct sl_follow *follow)
{
    if (follow->epoch == table->pending_epoch)
        table->rank.epoch = SL_MAX(table->rank.epoch, follow->epoch);
    if (table->term_state != SL_TERM_OPEN || follow->epoch <= table->pending_epoch ||
        !sl_table_is_plausible_version(e, follow->epoch))
        return;
    table->rank.version = SL_MAX(table->rank.version, follow->epoch);
    table->pending_epoch = sl_table_next_version(e, table);
    sl_table_schedule(e, table, 0);
}

void sl_source_handle_follow(struct sl_engine *e, struct sl_table *table, uint64_t sender_id,
                             const struct sl_follow *follow)
{
    struct sl_follower *follower = find_follower(table, sender_id);
    if (follower == NULL) {
        sl_engine_count_drop(e, SL_DROP_LEASE_REJECTED);
        return;
    }
    if (table->role == SL_TABLE_DETACHED && follow->flags & SL_FOLLOW_SEND)
        sl_table_seal(e, table);
    if (table->role != SL_TABLE_SOURCE)
        return;
    update_epoch(e, table, follow);

    const bool is_new_pass = follow->pass != follower->pass;
    const uint64_t verified =
        follow->run == table->run ? SL_MIN(follow->verified, table->rank.version) : 0;
    follower->acknowledged = is_new_pass ? verified : SL_MAX(follower->acknowledged, verified);
    follower->pass = follow->pass;
    follower->flags = verified != 0 ? follow->flags : follow->flags | SL_FOLLOW_INCOMPLETE;
    follower->heard_ns = e->now_ns;
    sl_lag_update(&follower->lag, e->now_ns, follower->acknowledged, table->rank.version);
    if (is_new_pass || follow->flags & SL_FOLLOW_SEND)
        queue_rest(e, table, follower, follow->position, e->config.frame_bytes);
    sl_source_publish(e, table);
}

void sl_source_stop(struct sl_table *table)
{
    FOR_EACH_FOLLOWER(follower, table)
    {
        *follower = (struct sl_follower){.id = follower->id};
        struct sl_table_copy *copy = &table->status.copies[follower - table->followers];
        sl_table_publish_copy(copy, SL_COPY_UNKNOWN, 0, 0);
    }
}

static enum sl_copy_state classify_follower(const struct sl_engine *e, const struct sl_table *table,
                                            const struct sl_follower *follower)
{
    return is_following(e, table, follower)
               ? sl_copy_classify(follower->flags, sl_lag_ns(&follower->lag, e->now_ns))
               : SL_COPY_UNKNOWN;
}

/*
 * As with Kafka's in-sync replicas, a standby that lags or restarts does not hold up the others. If
 * it takes over, it fetches their copy first.
 */
uint64_t sl_source_acknowledged(const struct sl_engine *e, const struct sl_table *table)
{
    uint64_t by_all_verified = UINT64_MAX, by_any = 0;
    bool has_standby = false;
    FOR_EACH_FOLLOWER(follower, table)
    {
        if (find_live_slot(e, follower) == SL_SLOT_NONE)
            continue;
        has_standby = true;
        const enum sl_copy_state state = classify_follower(e, table, follower);
        if (state == SL_COPY_VERIFIED)
            by_all_verified = SL_MIN(by_all_verified, follower->acknowledged);
        else if (state != SL_COPY_UNKNOWN)
            by_any = SL_MAX(by_any, follower->acknowledged);
    }
    return has_standby && by_all_verified == UINT64_MAX ? by_any : by_all_verified;
}

void sl_source_publish(const struct sl_engine *e, struct sl_table *table)
{
    FOR_EACH_FOLLOWER(follower, table)
    {
        sl_table_publish_copy(&table->status.copies[follower - table->followers],
                              classify_follower(e, table, follower), follower->acknowledged,
                              sl_lag_ns(&follower->lag, e->now_ns));
    }
    const uint64_t acknowledged = sl_source_acknowledged(e, table);
    sl_table_publish(&table->status.acknowledged, acknowledged != UINT64_MAX ? acknowledged : 0);
}
