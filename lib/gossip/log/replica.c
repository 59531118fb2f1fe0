/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/replica.h"

#include "lib/gossip/log/announce.h"
#include "lib/gossip/log/writer.h"
#include "lib/wire/input.h"

/* Entries per prefetch batch. A frame of the default size holds about 17 with short values. */
#define BATCH_SIZE            24
/* Stored entries that one range can mark as absent, which bounds its latency. */
#define ABSENT_PER_RANGE_MAX  1024
/* Passes that start at once: one from the verified version, and one rescan. */
#define IMMEDIATE_REWINDS     2
/* Later ones back off up to 2^REWIND_SHIFT_MAX gossip intervals, since the store may be full. */
#define REWIND_SHIFT_MAX      8
/* Any member can dispute a log, so each such rescan and each of its entries delay the next one. */
#define DISPUTE_COST_NS       (3 * SL_SECOND_NS)
#define DISPUTE_ENTRY_COST_NS SL_MILLISECOND_NS
#define DISPUTE_BURST_NS      (15 * SL_SECOND_NS)
/* Gossip intervals of silence after which a writer's stream counts as interrupted. */
#define STREAM_SILENCE_ROUNDS 2

/* What the source of an entry may change. */
struct source {
    enum sl_via via;
    /* The source has exactly the current entries up to this version, or 0 if it is not trusted. */
    uint64_t exact_through;
    bool is_forwarded; /* gossip the entry even if the log is incomplete */
    bool is_unproven;  /* only its signed entries count, and not the position that it claims */
    bool may_add;      /* it may add entries that this node would take for deleted or overwritten */
    bool may_roll_back; /* it may also replace an entry up to that version with an older one */
};

/* ---- Position ---- */

void sl_replica_drop_early_ranges(struct sl_logs *logs, const struct sl_log *log)
{
    for (uint32_t i = logs->early_count; i-- > 0;) {
        if (logs->early[i].writer_slot == log->writer_slot)
            logs->early[i] = logs->early[--logs->early_count];
    }
}

/* Record that a range has arrived. Return true if it closed a gap. */
static bool advance_position(struct sl_engine *e, struct sl_log *log, const struct sl_range *range)
{
    struct sl_logs *logs = e->logs;
    if (range->after > log->position) {
        const uint32_t i = logs->early_count < SL_WINDOW_FRAMES_MAX
                               ? logs->early_count++
                               : sl_random_below(&e->random, SL_WINDOW_FRAMES_MAX);
        logs->early[i] = (struct sl_early_range){log->writer_slot, range->after, range->through};
        return false;
    }
    log->position = SL_MAX(log->position, range->through);
    const uint32_t count_before = logs->early_count;
    for (uint32_t i = logs->early_count; i-- > 0;) {
        const struct sl_early_range early = logs->early[i];
        if (early.writer_slot != log->writer_slot || early.after > log->position)
            continue;
        log->position = SL_MAX(log->position, early.through);
        logs->early[i] = logs->early[--logs->early_count];
        i = logs->early_count;
    }
    return logs->early_count < count_before;
}

static void start_pass(struct sl_engine *e, struct sl_log *log, bool is_rescan)
{
    log->position = is_rescan ? 0 : log->verified;
    log->is_rescanning = is_rescan;
    log->is_pass_unreliable = log->lacks_space = false;
    sl_replica_drop_early_ranges(e->logs, log);
    if (is_rescan)
        SL_STAT(e, state_rescans);
}

/*
 * Start another pass, because this one did not reproduce the peer's copy. If no entry can have been
 * skipped, this node must have missed a deletion whose tombstone is gone, which takes a rescan.
 */
static void rewind_log(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot,
                       const struct sl_range *range)
{
    if (e->now_ns < log->rewind_ns)
        return;
    /* Differing from an incomplete copy is normal while the writer's changes are on their way. */
    const bool is_transient =
        range->verified < range->head.newest && !log->lacks_space && sl_log_is_writer_live(e, log);
    const bool may_have_skipped = log->is_pass_unreliable && log->rewinds == 0;
    start_pass(e, log,
               !may_have_skipped && !sl_log_is_complete(log) && range->verified > log->verified);
    const uint32_t max_rewinds = is_transient ? IMMEDIATE_REWINDS : REWIND_SHIFT_MAX;
    if (log->rewinds < max_rewinds)
        log->rewinds++;
    if (log->rewinds >= IMMEDIATE_REWINDS)
        log->rewind_ns = e->now_ns + (e->config.gossip_interval_ns << log->rewinds);
    sl_pull_rewind(e, log, log->rewinds == 1 ? peer_slot : SL_SLOT_NONE);
}

void sl_replica_dispute(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot,
                        uint32_t digest)
{
    /* Without the writer, nobody knows which copy is right, so the greater digest wins. */
    if (!sl_log_is_writer_live(e, log) && (digest < log->head.digest || peer_slot == SL_SLOT_NONE))
        return;
    const uint64_t cost_ns =
        DISPUTE_COST_NS +
        e->logs->items->originators[log->writer_slot].account.items * DISPUTE_ENTRY_COST_NS;
    if (!sl_log_is_complete(log) ||
        !sl_rate_admit(&e->logs->dispute_limiter, e->now_ns, cost_ns, DISPUTE_BURST_NS))
        return;
    log->is_disputed = true;
    log->disputer_slot = peer_slot;
    log->verified = 0;
    start_pass(e, log, true);
    sl_pull_rewind(e, log, peer_slot);
}

/* ---- Completeness ---- */

static void mark_verified(struct sl_engine *e, struct sl_log *log, uint64_t version)
{
    log->verified = SL_MAX(log->verified, version);
    log->floor = SL_MAX(log->floor, version);
    log->is_rescanning = false;
    if (!sl_order_is_empty(&log->absent)) {
        log->cleanup = SL_CLEANUP_DROP_ABSENT;
        sl_entries_clean_up(e, log);
    }
}

static bool is_being_emptied(const struct sl_log *log)
{
    return log->cleanup == SL_CLEANUP_END_RUN || log->cleanup == SL_CLEANUP_EVICT;
}

/* Compare the sum of the stored entries with the sum that the writer put in the newest one. */
static void check_digest(struct sl_engine *e, struct sl_log *log)
{
    const uint64_t newest = log->head.newest;
    if (newest == 0 || newest != log->highest || log->head.digest != log->expected_digest) {
        if (log->verified >= newest) /* a correction has changed the verified part */
            log->verified = 0;
        return;
    }
    if (log->is_disputed || is_being_emptied(log))
        return;
    if (log->verified != newest) {
        log->position = newest;
        log->is_pass_unreliable = log->lacks_space = false;
        log->rewind_ns = log->rewinds = 0;
    }
    mark_verified(e, log, newest);
}

/*
 * If the writer died with unsent entries, no copy is complete. An equal copy then settles the part
 * that it has verified. It says nothing about absent entries beyond that, which it may just lack.
 */
static bool is_final_copy(const struct sl_engine *e, const struct sl_log *log,
                          const struct source *source)
{
    const uint32_t slot = sl_order_last(&log->absent);
    if (sl_log_is_writer_live(e, log) || !source->may_roll_back || source->exact_through == 0 ||
        source->exact_through >= log->head.newest)
        return false;
    return slot == SL_SLOT_NONE || sl_order_version(&e->logs->order, slot) <= source->exact_through;
}

/* Compare the log with a peer's copy, all of which this pass has read. */
static void finish_pass(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot,
                        const struct sl_range *range, const struct source *source)
{
    if (range->head.newest < log->highest)
        return;
    log->is_disputed = false;
    check_digest(e, log);
    if (range->head.newest != log->head.newest || range->head.digest != log->head.digest) {
        rewind_log(e, log, peer_slot, range);
        return;
    }
    if (is_final_copy(e, log, source))
        mark_verified(e, log, source->exact_through);
    sl_log_set_awaited(e, log, false);
}

static bool needs_pull(const struct sl_engine *e, const struct sl_log *log)
{
    if (log == e->logs->own || e->logs->writers[log->writer_slot].is_evicted)
        return false;
    const bool is_empty = log->head.newest == 0 && sl_order_is_empty(&log->absent);
    return log->head.newest < SL_MAX(log->target, log->highest) ||
           !(is_empty || sl_log_is_complete(log));
}

void sl_replica_settle(struct sl_engine *e, struct sl_log *log)
{
    if (log != e->logs->own) {
        check_digest(e, log);
        sl_log_publish_head(e, log);
    }
    /* Forget a peer's unproven claim to have more, unless the entries came and were rejected. */
    const bool is_failing =
        log->pull.state != SL_PULL_IDLE && log->pull.failures >= SL_PULL_FAILURES_MANY;
    if (is_failing && !log->lacks_space)
        log->target = 0;
    const bool is_unobtainable =
        is_failing &&
        (!sl_log_is_writer_live(e, log) || sl_engine_slot_is_cert_expired(e, log->writer_slot));

    if (!needs_pull(e, log))
        sl_pull_stop(e, log);
    else if (log->pull.state == SL_PULL_IDLE)
        sl_pull_start(e, log, SL_SLOT_NONE, e->config.gossip_interval_ns);
    if (log->pull.state == SL_PULL_IDLE || is_unobtainable)
        sl_log_set_awaited(e, log, false);
    else if (e->logs->catchup.state == SL_CATCHUP_NOT_STARTED)
        sl_log_set_awaited(e, log, true);
    sl_log_close_if_idle(e, log);
}

static void raise_target(struct sl_log *log, uint64_t version)
{
    if (log->target == SL_LOG_TARGET_UNKNOWN || version > log->target)
        log->target = version;
}

/* ---- Entries ---- */

/* Switch to the entry's run if that is newer. Return true if the entry can be stored now. */
static bool enter_run(struct sl_engine *e, struct sl_log *log, const struct sl_state_record *entry)
{
    const uint64_t version = sl_item_version(entry->word);
    const bool is_newer =
        version > log->highest || (version == log->highest && entry->run > log->head.run);
    if (entry->run != log->head.run && is_newer && !is_being_emptied(log)) {
        if (sl_order_is_empty(&log->previous))
            log->previous_verified = log->verified;
        log->head.run = entry->run;
        log->highest = log->target = version;
        log->verified = log->floor = log->rewind_ns = log->rewinds = 0;
        log->is_disputed = false;
        start_pass(e, log, false);
        log->pull.requested_after = 0;
        log->cleanup = SL_CLEANUP_END_RUN;
        sl_entries_clean_up(e, log);
    }
    return entry->run == log->head.run && !is_being_emptied(log);
}

/* Return true if another current entry has this version, which only a forgery can cause. */
static bool is_version_taken(const struct sl_logs *logs, const struct sl_log *log, uint64_t version,
                             uint32_t own_slot)
{
    if (version > log->head.newest)
        return false;
    const uint32_t slot = sl_order_seek(&logs->order, sl_log_entries(logs, log), version - 1);
    return slot != own_slot && sl_order_version(&logs->order, slot) == version;
}

enum action { IGNORE, STORE, RESTORE };

static enum action choose_action(const struct sl_logs *logs, const struct sl_log *log,
                                 const struct sl_item_ref *ref, const struct sl_state_record *entry,
                                 const struct source *source)
{
    const uint64_t version = sl_item_version(entry->word),
                   stored = sl_item_version(ref->stored_word);
    const bool is_vouched_for = version <= source->exact_through;
    const bool may_add = is_vouched_for && source->may_add;
    if (is_version_taken(logs, log, version, ref->slot))
        return IGNORE;
    const bool is_new_key = ref->slot == SL_SLOT_NONE || ref->stored_word & SL_ITEM_HIDDEN;
    const uint64_t known_through = is_new_key ? log->floor : log->verified;
    if (is_new_key || version > stored)
        return version > known_through || may_add ? STORE : IGNORE;

    const struct sl_items_cold *cold = sl_items_slot_cold(logs->items, ref->slot);
    const bool is_same = version == stored && cold->originator_id == entry->originator_id &&
                         cold->hash == entry->hash && cold->digest == entry->digest;
    if (is_same)
        return is_vouched_for && sl_entry_place(logs, ref->slot) == SL_ENTRY_ABSENT ? RESTORE
                                                                                    : IGNORE;
    const bool rolls_back = source->may_roll_back && stored <= source->exact_through;
    /* Of two unverified entries with one version, all nodes keep the same. */
    const bool wins_tie = version == stored && version > log->floor && entry->hash > cold->hash;
    return rolls_back || wins_tie ? STORE : IGNORE;
}

/* Merge an entry of the log's run. Return the result of storing it, or SL_ITEMS_STORED if known. */
static enum sl_items_result merge_entry(struct sl_engine *e, struct sl_log *log,
                                        struct sl_state_record *entry, uint32_t slot_hint,
                                        const struct source *source)
{
    struct sl_items *items = e->logs->items;
    struct sl_item_ref ref = sl_items_find(items, entry->id, log->writer_slot, slot_hint);
    const enum action action = choose_action(e->logs, log, &ref, entry, source);
    if (action == RESTORE)
        sl_entry_restore(e, log, ref.slot);
    if (action != STORE)
        return SL_ITEMS_STORED;

    if (entry->has_ttl && entry->left_ms == 0)
        entry->local_status = SL_ITEM_DELETED;
    const enum sl_items_result result = sl_entry_put(e, log, &ref, entry);
    sl_items_count_result(e, items, log->writer_slot, entry, source->via, result);
    log->lacks_space |= result != SL_ITEMS_STORED;
    if (result == SL_ITEMS_STORED &&
        (source->is_forwarded || sl_announce_is_control_entry(items, entry)))
        sl_items_forward(e, items, &ref, entry, source->via);
    return result;
}

struct sl_log *sl_replica_open(struct sl_engine *e, uint64_t writer_id)
{
    const struct sl_logs *logs = e->logs;
    const uint32_t slot = sl_items_find_originator(logs->items, writer_id);
    if (slot == SL_SLOT_NONE || logs->writers[slot].is_evicted ||
        sl_originators_may_have_detached_items(logs->items, slot))
        return NULL;
    return sl_log_open(e, slot);
}

/*
 * Under a shared limit, rumors wait in queues and overtake each other. A gap in a log is then no
 * reason to hold a rumor back, or to pull at once.
 */
static bool is_paced_rumor(const struct sl_engine *e, enum sl_via via)
{
    return via != SL_VIA_SYNC && !sl_log_has_own_limit(e);
}

/* Handle an entry that has advanced the log, or that could not be stored although it would have. */
static void handle_new_entry(struct sl_engine *e, struct sl_log *log,
                             const struct sl_state_record *entry, enum sl_via via,
                             uint64_t sender_id)
{
    log->via = via;
    log->hops = entry->hops;
    e->learned[SL_STORE_KV] += via == SL_VIA_SYNC;
    check_digest(e, log);
    if (sl_log_is_complete(log) || e->now_ns < log->streamed_until_ns)
        return;
    /* A control entry overtakes the others, so its sender may not have them yet. */
    const bool is_early = via != SL_VIA_SYNC && sl_announce_is_control_entry(e->logs->items, entry);
    uint64_t delay_ns = is_early ? e->config.gossip_interval_ns : 0;
    if (is_paced_rumor(e, via))
        delay_ns = e->config.dissemination_ns;
    sl_pull_start(e, log, sl_view_find(e->view, sender_id, NULL), delay_ns);
}

static void dispute_conflicting_entry(struct sl_engine *e, struct sl_log *log,
                                      const struct sl_state_record *entry, uint64_t sender_id)
{
    if (sl_item_version(entry->word) != log->head.newest || entry->digest == log->expected_digest)
        return;
    const uint32_t peer_slot =
        e->evidence.is_signed ? SL_SLOT_NONE : sl_view_find(e->view, sender_id, NULL);
    sl_replica_dispute(e, log, peer_slot, entry->digest);
}

void sl_replica_merge_entry(struct sl_engine *e, struct sl_item_ref *ref,
                            struct sl_state_record *entry, enum sl_via via, uint64_t sender_id)
{
    if (ref->originator_slot == e->self_slot) {
        sl_writer_supersede(e, entry);
        return;
    }
    struct sl_log *log = sl_replica_open(e, entry->originator_id);
    if (log == NULL)
        return;
    const uint64_t version = sl_item_version(entry->word), highest = log->highest;
    const struct source source = {.via = via, .is_forwarded = is_paced_rumor(e, via)};
    if (enter_run(e, log, entry)) {
        dispute_conflicting_entry(e, log, entry, sender_id);
        entry->hash = sl_log_entry_hash(&e->cluster, entry);
        /* Earlier entries may free the space that this one needs. */
        if (merge_entry(e, log, entry, ref->slot, &source) != SL_ITEMS_STORED)
            raise_target(log, version);
    }
    if (log->highest > highest)
        handle_new_entry(e, log, entry, via, sender_id);
    check_digest(e, log);
    if (source.is_forwarded)
        log->announced = log->head.newest;
    else if (sl_log_is_complete(log))
        sl_announce_log(e, log);
    sl_replica_settle(e, log);
}

/* ---- Ranges ---- */

/* Mark the entries in (*after, through] as absent, except for key `id` at `through`. */
static bool mark_absent(struct sl_engine *e, struct sl_log *log, uint64_t *after, uint64_t through,
                        uint64_t id, uint32_t *work_left)
{
    const struct sl_logs *logs = e->logs;
    while (*after < through && *after < log->head.newest) {
        const uint32_t slot = sl_order_seek(&logs->order, sl_log_entries(logs, log), *after);
        const uint64_t version = sl_order_version(&logs->order, slot);
        if (version > through ||
            (version == through && sl_store_slot_id(&logs->items->store, slot) == id))
            break;
        if (*work_left == 0)
            return false;
        --*work_left;
        sl_entry_mark_absent(e, log, slot);
        *after = version;
    }
    *after = SL_MAX(*after, through);
    return true;
}

struct batch {
    uint32_t count;
    struct sl_state_record entries[BATCH_SIZE];
    uint64_t ids[BATCH_SIZE];
    uint32_t slots[BATCH_SIZE];
};

/* Parse the next entries, and prefetch in stages so that their cache misses overlap. */
static bool read_batch(const struct sl_engine *e, struct sl_range *rest, struct batch *batch)
{
    const struct sl_store *store = &e->logs->items->store;
    struct sl_state_record *entry = batch->entries;
    for (batch->count = 0; batch->count < BATCH_SIZE && sl_range_next_entry(rest, entry);
         batch->count++, entry++) {
        entry->id = sl_item_id(&e->cluster, entry->originator_id, entry->text, entry->key_bytes);
        batch->ids[batch->count] = entry->id;
        sl_store_prefetch_item(store, entry->id);
    }
    sl_entries_prefetch(e->logs, batch->ids, batch->count, batch->slots);
    for (uint32_t i = 0; i < batch->count; i++)
        batch->entries[i].hash = sl_log_entry_hash(&e->cluster, &batch->entries[i]);
    return batch->count > 0;
}

/*
 * Merge the entries of a range of the log's run, and lower range->through if that takes too long.
 * Return false if there was no space for one of them.
 */
static bool merge_entries(struct sl_engine *e, struct sl_log *log, struct sl_range *range,
                          const struct source *source)
{
    uint64_t compared = SL_MAX(range->after, log->position);
    uint32_t work_left = ABSENT_PER_RANGE_MAX;
    bool has_space = true;
    struct batch batch;
    while (read_batch(e, range, &batch)) {
        for (uint32_t i = 0; i < batch.count && !is_being_emptied(log); i++) {
            struct sl_state_record *entry = &batch.entries[i];
            const uint64_t version = sl_item_version(entry->word);
            if (!sl_items_admit(e, e->logs->items, entry)) {
                log->is_pass_unreliable = true;
                compared = SL_MAX(compared, version);
                continue;
            }
            if (!mark_absent(e, log, &compared, SL_MIN(version, source->exact_through), entry->id,
                             &work_left)) {
                range->through = compared;
                return has_space;
            }
            has_space &= merge_entry(e, log, entry, batch.slots[i], source) == SL_ITEMS_STORED;
        }
    }
    return has_space;
}

/* Return true if the range is of the log's run. Only an entry can prove that a new one began. */
static bool enter_range_run(struct sl_engine *e, struct sl_log *log, struct sl_range range)
{
    struct sl_state_record entry;
    while (range.head.run != log->head.run && sl_range_next_entry(&range, &entry)) {
        if (sl_items_admit(e, e->logs->items, &entry))
            (void)enter_run(e, log, &entry);
    }
    return range.head.run == log->head.run;
}

static struct source evaluate_source(const struct sl_engine *e, const struct sl_log *log,
                                     const struct sl_input *input, uint32_t peer_slot,
                                     const struct sl_range *range)
{
    const bool is_pushed = (range->flags & SL_RANGE_PUSHED) != 0;
    const bool is_authentic = !sl_log_may_be_spoofed(e, input);
    const bool is_substitute = is_authentic && !is_pushed && sl_pull_has_substitute(e, log);
    struct source source = {.via = is_pushed ? SL_VIA_GOSSIP : log->via,
                            .may_roll_back = !e->evidence.is_signed ||
                                             (is_authentic && peer_slot == log->writer_slot)};
    source.is_unproven = is_pushed && sl_log_avoids_pair_key(e, input, peer_slot);
    source.may_add = source.may_roll_back || log->is_disputed;
    const bool is_trusted = source.may_roll_back || is_substitute;
    if (is_trusted && range->verified >= log->floor)
        source.exact_through = range->verified;
    return source;
}

/* Return true if the range closed a gap. */
static bool apply_range(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot,
                        struct sl_range range, const struct source *source)
{
    const bool has_space = merge_entries(e, log, &range, source);
    if (is_being_emptied(log))
        return false;
    log->is_pass_unreliable |= range.through > log->position && range.verified < range.through;
    check_digest(e, log);
    if (source->is_unproven)
        return false;
    const bool closes_gap = advance_position(e, log, &range);
    raise_target(log, range.head.newest);
    if (log->position >= range.head.newest)
        finish_pass(e, log, peer_slot, &range, source);
    else if (!has_space && range.flags & SL_RANGE_PUSHED)
        rewind_log(e, log, peer_slot, &range); /* a stream that lags never ends its pass */
    return closes_gap;
}

static void send_ack(struct sl_engine *e, const struct sl_log *log, const struct sl_input *input,
                     bool has_gap)
{
    const struct sl_position ack = {.writer_id = log->head.writer_id,
                                    .run = log->head.run,
                                    .version = log->position,
                                    .has_gap = has_gap};
    struct sl_log_tx tx = sl_log_tx_reply(e, log->writer_slot, input);
    if (!sl_log_has_own_limit(e) && !sl_budget_allows_reply(e, SL_CLASS_BULK))
        return;
    uint8_t *out = sl_log_tx_reserve(e, &tx, SL_POSITION_BYTES);
    if (out != NULL)
        tx.length_bytes += sl_position_write(out, SL_RECORD_RANGE_ACK, &ack);
    if (!sl_log_has_own_limit(e))
        sl_meter_add(&e->reply_meters[SL_CLASS_BULK], e->now_ns, tx.length_bytes);
    sl_log_tx_flush(e, &tx);
    sl_items_validate_peer(e, log->writer_slot);
}

/* The writer retransmits what is missing, so pull only if its stream stops. */
static void follow_stream(struct sl_engine *e, struct sl_log *log, const struct sl_range *range)
{
    const uint64_t silence_ns = STREAM_SILENCE_ROUNDS * e->config.gossip_interval_ns;
    log->streamed_until_ns = e->now_ns + silence_ns;
    sl_pull_stop(e, log);
    if (needs_pull(e, log))
        sl_pull_start(e, log, SL_SLOT_NONE, silence_ns);
    log->via = SL_VIA_GOSSIP;
    log->hops = 1;
    if (range->flags & SL_RANGE_RELAY) {
        log->must_relay = true;
        sl_logs_expedite(e, &log->timer, e->now_ns + e->config.gossip_interval_ns / 2);
    } else if (!log->must_relay) {
        log->announced = log->head.newest;
    }
}

/*
 * If the highest version seen is not stored and the writer has not reached it in that run, it was
 * forged. A pushed range of another run proves nothing, because it may be a replay.
 */
static void forget_forged_version(struct sl_log *log, const struct sl_range *from_writer)
{
    const bool is_same_run = from_writer->head.run == log->head.run;
    const bool is_fresh = !(from_writer->flags & SL_RANGE_PUSHED) || is_same_run;
    const bool is_reached = is_same_run && from_writer->head.newest >= log->highest;
    if (!is_fresh || is_reached || log->head.newest >= log->highest || is_being_emptied(log))
        return;
    log->highest = log->head.newest;
    log->floor = SL_MIN(log->floor, log->highest);
}

static void finish_pushed_range(struct sl_engine *e, struct sl_log *log,
                                const struct sl_input *input, const struct sl_range *range,
                                uint64_t old_position, bool closes_gap)
{
    const bool has_gap = range->head.run != log->head.run || log->position < range->through;
    if (log->position != old_position && !sl_log_may_be_spoofed(e, input))
        follow_stream(e, log, range);
    if (range->flags & SL_RANGE_LAST || closes_gap || log->position < old_position)
        send_ack(e, log, input, has_gap);
}

void sl_replica_merge_range(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                            const struct sl_range *range)
{
    struct sl_log *log = sl_replica_open(e, range->head.writer_id);
    if (log == NULL)
        return;
    if (!(range->flags & SL_RANGE_PUSHED) && !sl_pull_is_source(log, peer_slot)) {
        sl_log_close_if_idle(e, log);
        return;
    }
    if (peer_slot == log->writer_slot && !sl_log_may_be_spoofed(e, input))
        forget_forged_version(log, range);

    const uint64_t position = log->position;
    bool closes_gap = false;
    if (range->head.run != 0 && enter_range_run(e, log, *range) &&
        log->cleanup == SL_CLEANUP_NONE) {
        const struct source source = evaluate_source(e, log, input, peer_slot, range);
        closes_gap = apply_range(e, log, peer_slot, *range, &source);
    }

    if (range->flags & SL_RANGE_PUSHED) {
        finish_pushed_range(e, log, input, range, position, closes_gap);
    } else {
        if (log->position >= range->head.newest && !is_being_emptied(log))
            sl_announce_log(e, log);
        sl_pull_handle_range(e, log, peer_slot, range);
    }
    sl_replica_settle(e, log);
}
