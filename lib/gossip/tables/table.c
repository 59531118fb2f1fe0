/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/tables/table.h"

#include <errno.h>

#include "lib/gossip/log/inbound.h"
#include "lib/gossip/tables/append.h"
#include "lib/gossip/tables/source.h"
#include "lib/gossip/tables/standby.h"
#include "lib/wire/input.h"
#include "lib/wire/record_prefix.h"

/* How often the status is brought up to date, even if nothing happens. */
#define TICK_NS    (100 * SL_MILLISECOND_NS)
/* Time for another thread to enqueue a write after it has last seen the lease. */
#define CLOSING_NS (5 * SL_MILLISECOND_NS)

#define FOR_EACH_TABLE(table, e)                                                                   \
    for (struct sl_table *table = (e)->tables->all; table < (e)->tables->all + (e)->tables->count; \
         table++)

/* ---- Setup ---- */

static bool create_table(struct sl_engine *e, struct sl_table *table, struct sl_arena *arena,
                         const struct sl_owner_group *group)
{
    struct sl_contents *contents = &table->contents;
    const uint64_t hash =
        sl_cluster_hash(&e->cluster, SL_HASH_TABLE_ID, group->table, strlen(group->table));
    contents->id = hash != 0 ? hash : 1;
    contents->max_keys = group->table_max_keys != 0 ? group->table_max_keys : SL_TABLE_DEFAULT_KEYS;
    contents->max_bytes = group->table_max_bytes != 0
                              ? group->table_max_bytes
                              : (uint64_t)contents->max_keys * SL_TABLE_DEFAULT_BYTES_PER_KEY;
    table->group = group;
    table->candidate_count = group->candidate_count;
    table->status = (struct sl_table_status){
        .id = contents->id, .max_keys = contents->max_keys, .max_bytes = contents->max_bytes};
    return sl_contents_create(e, contents, arena);
}

bool sl_tables_create(struct sl_engine *e, struct sl_arena *arena,
                      const struct sl_owner_group *const *groups, uint32_t count)
{
    if (count == 0)
        return true;
    struct sl_tables *tables = sl_arena_alloc(arena, 1, sizeof(*tables));
    struct sl_table dry, *all = sl_arena_alloc(arena, count, sizeof(*all));
    bool ok = true;
    for (uint32_t i = 0; i < count; i++)
        ok &= create_table(e, all != NULL ? &all[i] : &dry, arena, groups[i]);
    if (!ok)
        return false;
    *tables = (struct sl_tables){.count = count, .all = all};
    e->tables = tables;
    return true;
}

void sl_table_start(struct sl_engine *e, struct sl_table *table, const uint64_t *candidate_ids,
                    const struct sl_owner_report *report, uint64_t lease_duration_ns)
{
    table->report = report;
    e->logs->streams.writers[SL_STREAM_OF_TABLES] = sl_source_write_segment;
    table->index = table->term = (uint32_t)(table - e->tables->all);
    table->contents.order.secret = sl_random_next(&e->random);
    /* A dead owner is silent for a lease before anyone knows that it is gone. */
    table->silence_ns = 2 * SL_TABLE_IDLE_NS + 2 * lease_duration_ns;
    for (uint32_t i = 0; i < table->candidate_count; i++) {
        table->followers[i].id = candidate_ids[i];
        if (candidate_ids[i] == e->self_id)
            table->self = i;
    }
}

void sl_engine_set_write_queues(struct sl_engine *e, sl_flush_writes_fn flush, void *context)
{
    if (e->tables == NULL)
        return;
    e->tables->flush_writes = flush;
    e->tables->flush_context = context;
}

/* ---- Status ---- */

static void publish_status(const struct sl_engine *e, struct sl_table *table)
{
    struct sl_table_status *status = &table->status;
    const bool is_source = table->role >= SL_TABLE_SEALING;
    sl_table_publish(&status->version,
                     SL_MAX(table->rank.version, is_source ? 0 : table->pass.position));
    sl_table_publish_copy(&status->copies[table->self], table->state, table->rank.version,
                          table->role == SL_TABLE_FOLLOWING ? sl_lag_ns(&table->lag, e->now_ns)
                                                            : 0);
    if (is_source)
        sl_source_publish(e, table);
}

static void publish_stats(struct sl_engine *e)
{
    uint64_t keys = 0, lag_ns = 0, unverified_copies = 0, unverified_terms = 0, diverged_keys = 0;
    FOR_EACH_TABLE(table, e)
    {
        const struct sl_table_status *status = &table->status;
        keys += table->contents.store.totals.live_count;
        unverified_terms += status->unverified_terms;
        diverged_keys += status->diverged_keys;
        for (uint32_t i = 0; i < table->candidate_count; i++) {
            if (status->term == 0 && i != table->self)
                continue;
            lag_ns = SL_MAX(lag_ns, status->copies[i].lag_ns);
            unverified_copies += status->copies[i].state != SL_COPY_VERIFIED;
        }
    }
    sl_table_publish(&e->stats.table_keys, keys);
    sl_table_publish(&e->stats.table_lag_ns, lag_ns);
    sl_table_publish(&e->stats.table_copies_unverified, unverified_copies);
    sl_table_publish(&e->stats.table_unverified_terms, unverified_terms);
    sl_table_publish(&e->stats.table_diverged_keys, diverged_keys);
    e->tables->stats_ns = e->now_ns + TICK_NS / 2;
}

void sl_table_read_status(const struct sl_table *table, struct sl_table_status *out)
{
    const uint64_t *fields = (const uint64_t *)(const void *)&table->status;
    do {
        for (size_t i = 0; i < sizeof(*out) / sizeof(*fields); i++)
            ((uint64_t *)(void *)out)[i] = __atomic_load_n(&fields[i], __ATOMIC_ACQUIRE);
    } while (out->term != sl_table_read_term(table));
    out->keys = __atomic_load_n(&table->contents.store.totals.live_count, __ATOMIC_RELAXED);
    out->bytes = __atomic_load_n(&table->contents.bytes, __ATOMIC_RELAXED);
}

uint32_t sl_table_read_term(const struct sl_table *table)
{
    return (uint32_t)__atomic_load_n(&table->status.term, __ATOMIC_ACQUIRE);
}

const struct sl_table *sl_engine_table(const struct sl_engine *e, uint32_t index)
{
    return e->tables != NULL && index < e->tables->count ? &e->tables->all[index] : NULL;
}

uint32_t sl_engine_list_tables(const struct sl_engine *e, struct sl_node_table out[SL_TABLES_MAX])
{
    uint32_t count = 0;
    for (const struct sl_table *table; (table = sl_engine_table(e, count)) != NULL; count++) {
        out[count].group = table->group;
        out[count].self = table->self;
        out[count].owner = (uint32_t)__atomic_load_n(&table->report->owner, __ATOMIC_RELAXED);
        sl_table_read_status(table, &out[count].status);
    }
    return count;
}

const struct sl_kv *sl_table_kv(const struct sl_table *table)
{
    return (const struct sl_kv *)(const void *)&table->contents.store;
}

const struct sl_kv *sl_engine_find_kv(const struct sl_engine *e, uint64_t writer_id)
{
    for (uint32_t i = 0; e->tables != NULL && i < e->tables->count; i++) {
        if (e->tables->all[i].contents.id == writer_id)
            return sl_table_kv(&e->tables->all[i]);
    }
    return (const struct sl_kv *)(const void *)e->stores[SL_STORE_KV];
}

/* ---- Terms ---- */

/* If no candidate has anything, as when all have just started, nothing can be missing either. */
static bool may_lack_keys(const struct sl_engine *e, const struct sl_table *table,
                          enum sl_takeover takeover)
{
    if (takeover == SL_TAKEOVER_INFERIOR)
        return true;
    const bool is_pristine =
        takeover == SL_TAKEOVER_BEST && table->rank.version == 0 && table->pass.source_id == 0;
    return (table->state != SL_COPY_VERIFIED || sl_table_is_out_of_touch(e, table)) && !is_pristine;
}

void sl_table_open(struct sl_engine *e, struct sl_table *table, enum sl_takeover takeover)
{
    struct sl_table_status *status = &table->status;
    if (may_lack_keys(e, table, takeover)) {
        sl_table_publish(&status->unverified_keys, table->contents.store.totals.live_count);
        sl_table_publish(&status->unverified_terms, status->unverified_terms + 1);
    }
    sl_standby_flush_ack(e, table);
    sl_table_seal(e, table);
    table->rank.version = SL_MAX(table->rank.version, table->rank.epoch);
    table->pending_epoch = sl_table_next_version(e, table);
    table->state = SL_COPY_VERIFIED;
    table->was_verified = true;
    table->term_state = SL_TERM_OPEN;
    table->term_ns = table->heard_ns = e->now_ns;
    do
        table->term += SL_TABLES_MAX;
    while (table->term == 0);
    sl_table_publish(&status->acknowledged, 0);
    publish_status(e, table);
    sl_table_publish(&status->term, table->term);
    sl_table_schedule(e, table, 0);
}

void sl_table_close(struct sl_engine *e, struct sl_table *table)
{
    sl_table_publish(&table->status.term, 0);
    table->term_state = e->tables->flush_writes != NULL ? SL_TERM_CLOSING : SL_TERM_CLOSED;
    table->term_ns = e->now_ns;
    sl_table_schedule(e, table, 0);
}

static void continue_closing(struct sl_engine *e, struct sl_table *table)
{
    const struct sl_tables *tables = e->tables;
    if (e->now_ns < table->term_ns + CLOSING_NS) {
        sl_logs_expedite(e, &table->timer, table->term_ns + CLOSING_NS);
    } else if (!tables->flush_writes(tables->flush_context, e, e->now_ns)) {
        sl_table_schedule(e, table, SL_MILLISECOND_NS);
    } else {
        table->term_state = SL_TERM_CLOSED;
        tables->copy_changed(e);
    }
}

void sl_table_follow(struct sl_engine *e, struct sl_table *table, uint64_t source_id)
{
    if (table->term_state != SL_TERM_CLOSED)
        return;
    if (source_id == 0) {
        if (table->role == SL_TABLE_FOLLOWING)
            table->role = SL_TABLE_DETACHED;
        return;
    }
    if (table->role >= SL_TABLE_SEALING) {
        sl_source_stop(table);
        table->verified_run = 0;
    }
    sl_standby_attach(e, table, source_id);
    sl_table_schedule(e, table, TICK_NS);
}

void sl_table_confirm(const struct sl_engine *e, struct sl_table *table)
{
    if (table->role != SL_TABLE_FOLLOWING && !sl_table_is_out_of_touch(e, table))
        table->heard_ns = e->now_ns;
}

bool sl_table_has_undelivered_changes(const struct sl_engine *e, const struct sl_table *table)
{
    return table->term_state != SL_TERM_CLOSED ||
           (table->role >= SL_TABLE_SEALING &&
            sl_source_acknowledged(e, table) < table->rank.version);
}

uint64_t sl_tables_count_unconfirmed(const struct sl_engine *e)
{
    uint64_t count = 0;
    for (uint32_t i = 0; e->tables != NULL && i < e->tables->count; i++) {
        const struct sl_table *table = &e->tables->all[i];
        const struct sl_order *order = &table->contents.order;
        uint64_t acknowledged = 0;
        for (uint32_t k = 0; k < table->candidate_count; k++)
            acknowledged = SL_MAX(acknowledged, table->followers[k].acknowledged);
        uint32_t slot = sl_order_seek(order, &table->contents.log, acknowledged);
        for (; table->role >= SL_TABLE_SEALING && slot != SL_SLOT_NONE; count++)
            slot = sl_order_next(order, slot);
    }
    return count;
}

/* ---- Dispatch ---- */

void sl_table_handle_timer(struct sl_engine *e, uint32_t index)
{
    struct sl_table *table = &e->tables->all[index];
    if (e->phase == SL_PHASE_LEFT)
        return;
    if (table->term_state == SL_TERM_CLOSING)
        continue_closing(e, table);
    if (table->role == SL_TABLE_SEALING)
        sl_table_continue_sealing(e, table);
    if (table->role == SL_TABLE_SOURCE && table->term_state == SL_TERM_OPEN)
        sl_table_sweep(e, table);
    if (table->role == SL_TABLE_SOURCE)
        sl_source_send(e, table);
    else if (table->role != SL_TABLE_SEALING)
        sl_standby_run(e, table);
    publish_status(e, table);
    if (e->now_ns >= e->tables->stats_ns)
        publish_stats(e);
    sl_table_schedule(e, table, TICK_NS);
}

static bool handle_range(struct sl_engine *e, uint64_t sender_id, const uint8_t *record,
                         uint32_t length)
{
    struct sl_table_range range;
    if (!sl_table_range_read(record, length, &range) ||
        !sl_table_is_plausible_version(e, SL_MAX(range.rank.version, range.rank.epoch)))
        return false;
    FOR_EACH_TABLE(table, e)
    {
        if (table->pass.source_id == sender_id && table->pass.number == range.pass &&
            range.pass != 0)
            sl_standby_handle_range(e, table, &range);
    }
    return true;
}

static bool handle_follow(struct sl_engine *e, uint64_t sender_id, const uint8_t *record,
                          uint32_t length)
{
    struct sl_follow follow;
    if (!sl_follow_read(record, length, &follow))
        return false;
    FOR_EACH_TABLE(table, e)
    {
        if (table->contents.id == follow.table_id)
            sl_source_handle_follow(e, table, sender_id, &follow);
    }
    return true;
}

static void handle_records(struct sl_engine *e, const struct sl_input *input)
{
    const uint64_t sender_id = input->header.sender_id;
    const uint8_t *end = input->records + input->records_bytes;
    for (const uint8_t *at = input->records; at < end;) {
        const uint32_t length = sl_record_skippable_bytes(at, (size_t)(end - at));
        if (length == 0 ||
            (*at == SL_RECORD_TABLE_RANGE && !handle_range(e, sender_id, at, length)) ||
            (*at == SL_RECORD_FOLLOW && !handle_follow(e, sender_id, at, length))) {
            sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
            return;
        }
        at += length;
    }
}

static bool is_from_candidate(const struct sl_engine *e, uint64_t sender_id)
{
    FOR_EACH_TABLE(table, e)
    {
        for (uint32_t i = 0; i < table->candidate_count; i++) {
            if (i != table->self && table->followers[i].id == sender_id)
                return true;
        }
    }
    return false;
}

/* Entries have no signatures, so the pair key is all that authenticates them. */
static bool is_authorized(const struct sl_engine *e, const struct sl_input *input, uint32_t slot)
{
    return e->tables != NULL && slot != SL_SLOT_NONE &&
           is_from_candidate(e, input->header.sender_id) && !sl_log_may_be_spoofed(e, input) &&
           !sl_engine_slot_is_revoked(e, slot) && !sl_engine_slot_is_cert_expired(e, slot);
}

bool sl_tables_handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    const bool is_stream = sl_inbound_frame_kind(input) == SL_STREAM_OF_TABLES;
    if (!is_stream && (input->records_bytes == 0 || input->records[0] != SL_RECORD_FOLLOW))
        return false;
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (!is_authorized(e, input, slot))
        sl_engine_count_drop(e, SL_DROP_LEASE_REJECTED);
    else if (!is_stream || sl_inbound_admit_frame(e, input, slot))
        handle_records(e, input);
    return true;
}

bool sl_tables_reclaim(struct sl_engine *e)
{
    bool more = false;
    FOR_EACH_TABLE(table, e)
    {
        struct sl_store *store = &table->contents.store;
        if (sl_items_needs_reclaim(store))
            more |= sl_items_reclaim_store(store, e->now_ns - table->written_ns);
    }
    return more;
}
