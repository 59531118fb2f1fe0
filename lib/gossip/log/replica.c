/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/replica.h"

#include "lib/gossip/log/catchup.h"
#include "lib/gossip/log/gateway.h"
#include "lib/gossip/log/writer.h"
#include "lib/host/clock_skew.h"
#include "lib/wire/input.h"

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

/* What the source of an entry may change. */
struct source {
    enum sl_via via;
    /* The source has exactly the current entries up to this version, or 0 if it is not trusted. */
    uint64_t exact_through;
    uint8_t hops;
    bool may_add; /* it may add entries that this node would take for deleted or overwritten */
    bool may_roll_back; /* it may also replace an entry up to that version with an older one */
};

/* What the entries of a range have caused. */
struct outcome {
    uint32_t stored_count;
    bool lacks_space;
};

/* ---- Position ---- */

static void advance_position(struct sl_engine *e, struct sl_log *log, const struct sl_range *range)
{
    log->position =
        sl_early_ranges_advance(e->logs->early, &e->random, log->writer_slot, log->position, range);
}

static void start_pass(struct sl_engine *e, struct sl_log *log, enum sl_pass_kind kind)
{
    log->position = kind == SL_PASS_CATCH_UP ? log->verified : 0;
    log->pass = kind;
    log->is_pass_unreliable = log->lacks_space = false;
    sl_early_ranges_drop(e->logs->early, log->writer_slot);
    if (kind != SL_PASS_CATCH_UP)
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
    const bool is_transient = range->verified < range->head.newest && !log->lacks_space;
    if (is_transient && e->now_ns < log->pull.tree_until_ns) /* the tree is still delivering */
        return;
    const bool may_have_skipped = log->is_pass_unreliable && log->rewinds == 0;
    /*
     * A copy that has no space for any later entry stays complete, but outdated keys may fill it.
     */
    const bool may_have_outdated_keys = !sl_log_is_complete(log) || log->lacks_space;
    const bool needs_rescan =
        !may_have_skipped && may_have_outdated_keys && range->verified > log->verified;
    start_pass(e, log, needs_rescan ? SL_PASS_RESCAN : SL_PASS_CATCH_UP);
    const uint32_t max_rewinds = is_transient ? IMMEDIATE_REWINDS : REWIND_SHIFT_MAX;
    if (log->rewinds < max_rewinds)
        log->rewinds++;
    if (log->rewinds >= IMMEDIATE_REWINDS)
        log->rewind_ns = e->now_ns + (e->config.gossip_interval_ns << log->rewinds);
    /* Complete copies may be rare, so stay with one, unless it has appointed itself again. */
    const bool keeps_source =
        log->rewinds == 1 || (log->pull.origin != SL_SOURCE_OFFERED && !is_transient);
    sl_pull_rewind(e, log, keeps_source ? peer_slot : SL_SLOT_NONE);
}

void sl_replica_dispute(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot)
{
    const uint64_t cost_ns =
        DISPUTE_COST_NS +
        e->logs->items->originators[log->writer_slot].account.items * DISPUTE_ENTRY_COST_NS;
    if (!sl_log_is_complete(log) || !sl_log_is_writer_live(e, log) ||
        !sl_rate_admit(&e->logs->dispute_limiter, e->now_ns, cost_ns, DISPUTE_BURST_NS))
        return;
    log->disputer_slot = peer_slot;
    log->verified = 0;
    start_pass(e, log, SL_PASS_DISPUTE);
    sl_pull_rewind(e, log, peer_slot);
}

/* ---- Completeness ---- */

static void mark_verified(struct sl_engine *e, struct sl_log *log, uint64_t version)
{
    log->verified = SL_MAX(log->verified, version);
    log->floor = SL_MAX(log->floor, version);
    log->pass = SL_PASS_CATCH_UP;
    if (!sl_order_is_empty(&log->absent)) {
        log->cleanup = SL_CLEANUP_DROP_ABSENT;
        sl_entries_clean_up(e, log);
    }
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
    if (log->pass == SL_PASS_DISPUTE || sl_log_is_being_emptied(log))
        return;
    if (log->verified != newest) {
        log->position = newest;
        log->is_pass_unreliable = log->lacks_space = false;
        log->rewind_ns = log->rewinds = 0;
    }
    mark_verified(e, log, newest);
}

/* Compare the log with a peer's copy, all of which this pass has read. */
static void finish_pass(struct sl_engine *e, struct sl_log *log, uint32_t peer_slot,
                        const struct sl_range *range)
{
    if (range->head.newest < log->highest)
        return;
    if (log->pass == SL_PASS_DISPUTE)
        log->pass = SL_PASS_RESCAN;
    check_digest(e, log);
    if (range->head.newest != log->head.newest || range->head.digest != log->head.digest)
        rewind_log(e, log, peer_slot, range);
}

static bool needs_pull(const struct sl_engine *e, const struct sl_log *log)
{
    return sl_log_lacks_entries(e->logs, log) && sl_log_is_repaired(e, log);
}

void sl_replica_settle(struct sl_engine *e, struct sl_log *log)
{
    if (log != e->logs->own) {
        check_digest(e, log);
        sl_log_publish_head(e, log);
    }
    const uint64_t grace_ns = sl_log_grace_ns(e, log);
    if (grace_ns > 0)
        sl_timer_expedite(&e->timers, &log->timer, e->now_ns + grace_ns);
    /* Forget a peer's unproven claim to have more, unless the entries came and were rejected. */
    if (log->pull.state != SL_PULL_IDLE && log->pull.failures >= SL_PULL_FAILURES_MANY &&
        !log->lacks_space)
        log->target = 0;
    if (!needs_pull(e, log))
        sl_pull_stop(e, log);
    else if (log->pull.state == SL_PULL_IDLE)
        sl_pull_start(e, log, SL_SLOT_NONE, e->config.gossip_interval_ns);
    sl_catchup_update(e, log);
    sl_log_close_if_idle(e, log);
}

static void raise_target(struct sl_log *log, uint64_t version)
{
    log->target = SL_MAX(log->target, version);
}

/* ---- Runs ---- */

/* What shows that an entry of another run, with a higher version, is really of a later one. */
enum run_evidence {
    RUN_HEARSAY, /* nothing: a peer has it, and the writer's clock may have been set back since */
    RUN_PUSHED,  /* it is being disseminated */
    RUN_CONFIRMED,
};

/* Return true if the entry was written after this node learned of the stored run, by its clock. */
static bool is_recent(const struct sl_engine *e, const struct sl_log *log, uint64_t version)
{
    const uint64_t written_s = sl_version_to_us(version) / SL_SECOND_US;
    return written_s > e->logs->writers[log->writer_slot].run_seen_s &&
           written_s <= sl_engine_wall_us(e) / SL_SECOND_US + SL_CLOCK_SKEW_ALARM_S;
}

/* If the entry is of an earlier run, it makes the writer raise its versions above that run's. */
static void question_writer(struct sl_engine *e, struct sl_log *log,
                            const struct sl_state_record *entry)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (log->rival_run != 0 || !sl_log_is_peer(e, log->writer_slot))
        return;
    log->rival_run = entry->run;
    sl_pull_rewind(e, log, SL_SLOT_NONE);
    if (sl_budget_kv_priority_bytes(e) == 0 ||
        !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    const struct sl_endpoint to = sl_engine_member_endpoint(e, log->writer_slot);
    length += sl_state_record_write(buffer.bytes + length, e->config.frame_bytes - length,
                                    SL_RECORD_STATE, entry);
    sl_engine_send(e, &buffer, length, SL_CLASS_STATE, &to, 1);
}

static void begin_run(struct sl_engine *e, struct sl_log *log, const struct sl_state_record *entry)
{
    e->logs->writers[log->writer_slot].run_seen_s = sl_engine_timestamp_s(e);
    log->head.run = entry->run;
    log->highest = log->target = sl_item_version(entry->word);
    log->verified = log->floor = log->rewind_ns = log->rewinds = 0;
    log->rival_run = 0;
    start_pass(e, log, SL_PASS_CATCH_UP);
    log->pull.requested_after = 0;
    log->cleanup = SL_CLEANUP_END_RUN;
    sl_entries_clean_up(e, log);
}

/* Switch to the entry's run if that is newer. Return true if the entry can be stored now. */
static bool enter_run(struct sl_engine *e, struct sl_log *log, const struct sl_state_record *entry,
                      enum run_evidence evidence)
{
    const uint64_t version = sl_item_version(entry->word);
    const bool is_higher =
        version > log->highest || (version == log->highest && entry->run > log->head.run);
    const bool is_first = log->head.run == 0 && !e->logs->writers[log->writer_slot].forgot_run;
    if (entry->run != log->head.run && is_higher && !sl_log_is_being_emptied(log)) {
        if (is_first || evidence == RUN_CONFIRMED ||
            (evidence == RUN_PUSHED && is_recent(e, log, version)))
            begin_run(e, log, entry);
        else
            question_writer(e, log, entry);
    }
    return entry->run == log->head.run && !sl_log_is_being_emptied(log);
}

/* ---- Entries ---- */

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

/* Merge an entry of the log's run. */
static void merge_entry(struct sl_engine *e, struct sl_log *log, struct sl_state_record *entry,
                        uint32_t slot_hint, const struct source *source, struct outcome *outcome)
{
    struct sl_items *items = e->logs->items;
    struct sl_item_ref ref = sl_items_find(items, entry->id, log->writer_slot, slot_hint);
    const enum action action = choose_action(e->logs, log, &ref, entry, source);
    if (action == RESTORE)
        sl_entry_restore(e, log, ref.slot);
    if (action != STORE)
        return;

    if (entry->has_ttl && entry->left_ms == 0)
        entry->local_status = SL_ITEM_DELETED;
    const enum sl_items_result result = sl_entry_put(e, log, &ref, entry);
    sl_items_count_result(e, items, log->writer_slot, entry, source->via, result);
    if (result != SL_ITEMS_STORED) {
        log->lacks_space = log->lag.lacks_space = outcome->lacks_space = true;
        return;
    }
    outcome->stored_count++;
    if (e->evidence.keeps_signatures)
        sl_catchup_count_signed_entry(e, log);
    if (sl_entry_is_gossiped(items, entry))
        sl_items_forward(e, items, &ref, entry, source->via);
}

struct sl_log *sl_replica_open(struct sl_engine *e, uint64_t writer_id)
{
    const struct sl_logs *logs = e->logs;
    const uint32_t slot = sl_items_find_originator(logs->items, writer_id);
    if (slot == SL_SLOT_NONE || logs->writers[slot].is_evicted ||
        sl_member_has_field(e, slot, SL_FIELD_NO_STORE) ||
        sl_originators_may_have_detached_items(logs->items, slot))
        return NULL;
    return sl_log_open(e, slot);
}

/* Handle an entry that has advanced the log, or that could not be stored although it would have. */
static void handle_new_entry(struct sl_engine *e, struct sl_log *log, enum sl_via via,
                             uint64_t sender_id)
{
    /* A recent entry is probably on its way, and no reason to prolong anti-entropy. */
    const bool is_overdue =
        sl_version_to_us(log->highest) + e->config.dissemination_ns / 1000 < sl_engine_wall_us(e);
    e->learned[SL_STORE_KV] += via == SL_VIA_SYNC && is_overdue;
    check_digest(e, log);
    /* A rumor overtakes the other entries, so its sender may not have them yet. */
    if (!sl_log_is_complete(log))
        sl_pull_start(e, log, sl_view_find(e->view, sender_id, NULL),
                      via == SL_VIA_SYNC ? sl_pull_delay_ns(e) : e->config.dissemination_ns);
}

static void dispute_conflicting_entry(struct sl_engine *e, struct sl_log *log,
                                      const struct sl_state_record *entry, uint64_t sender_id)
{
    if (sl_item_version(entry->word) != log->head.newest || entry->digest == log->expected_digest)
        return;
    const uint32_t peer_slot =
        e->evidence.is_signed ? SL_SLOT_NONE : sl_view_find(e->view, sender_id, NULL);
    sl_replica_dispute(e, log, peer_slot);
}

static enum run_evidence evaluate_sender(const struct sl_log *log, enum sl_via via,
                                         uint64_t sender_id)
{
    if (sender_id == log->head.writer_id)
        return RUN_CONFIRMED;
    return via == SL_VIA_SYNC ? RUN_HEARSAY : RUN_PUSHED;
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
    const struct source source = {.via = via};
    struct outcome outcome = {0};
    if (enter_run(e, log, entry, evaluate_sender(log, via, sender_id))) {
        dispute_conflicting_entry(e, log, entry, sender_id);
        entry->hash = sl_log_entry_hash(&e->cluster, entry);
        merge_entry(e, log, entry, ref->slot, &source, &outcome);
    }
    if (outcome.lacks_space) /* earlier entries may free the space that this one needs */
        raise_target(log, version);
    /* Anti-entropy takes DEAD and LEFT for equal, so a node that was cut off never learns which. */
    if (via == SL_VIA_SYNC && sl_log_lacks_entries(e->logs, log))
        log->may_have_left = !sl_log_is_writer_live(e, log);
    if (log->highest > highest)
        handle_new_entry(e, log, via, sender_id);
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

/*
 * Merge the entries of a range of the log's run, and lower range->through if that takes too long.
 */
static struct outcome merge_entries(struct sl_engine *e, struct sl_log *log, struct sl_range *range,
                                    const struct source *source)
{
    uint64_t compared = SL_MAX(range->after, log->position);
    uint32_t work_left = ABSENT_PER_RANGE_MAX;
    struct outcome outcome = {0};
    struct sl_entry_batch batch;
    while (sl_entries_read_batch(e, range, &batch)) {
        for (uint32_t i = 0; i < batch.count && !sl_log_is_being_emptied(log); i++) {
            struct sl_state_record *entry = &batch.entries[i];
            const uint64_t version = sl_item_version(entry->word);
            entry->hops = source->hops;
            if (!sl_items_admit(e, e->logs->items, entry)) {
                log->is_pass_unreliable = true;
                compared = SL_MAX(compared, version);
                continue;
            }
            if (!mark_absent(e, log, &compared, SL_MIN(version, source->exact_through), entry->id,
                             &work_left)) {
                range->through = compared;
                return outcome;
            }
            merge_entry(e, log, entry, batch.slots[i], source, &outcome);
        }
    }
    return outcome;
}

/* Return true if the range is of the log's run. Only an entry can prove that a new one began. */
static bool enter_range_run(struct sl_engine *e, struct sl_log *log, struct sl_range range,
                            enum run_evidence evidence)
{
    struct sl_state_record entry;
    while (range.head.run != log->head.run && sl_range_next_entry(&range, &entry)) {
        if (sl_items_admit(e, e->logs->items, &entry))
            (void)enter_run(e, log, &entry, evidence);
    }
    return range.head.run != 0 && range.head.run == log->head.run && !sl_log_is_being_emptied(log);
}

struct sl_relayed sl_replica_merge_relayed(struct sl_engine *e, uint32_t peer_slot,
                                           const struct sl_range *range, uint8_t hops)
{
    struct sl_relayed result = {.writer_slot = SL_SLOT_NONE};
    struct sl_log *log = sl_replica_open(e, range->head.writer_id);
    if (log == NULL || log == e->logs->own)
        return result;
    if (!enter_range_run(e, log, *range,
                         peer_slot == log->writer_slot ? RUN_CONFIRMED : RUN_PUSHED)) {
        sl_replica_settle(e, log);
        return result;
    }
    const struct source source = {.via = SL_VIA_GOSSIP, .hops = hops};
    const uint64_t position = log->position;
    struct sl_range rest = *range;
    const struct outcome outcome = merge_entries(e, log, &rest, &source);
    /* Only a stored entry proves that the writer has reached the end of the range. */
    rest.through = SL_MIN(rest.through, log->highest);
    result.writer_slot = log->writer_slot;
    result.stored_count = outcome.stored_count;
    result.lacks_space = outcome.lacks_space;
    if (rest.through > SL_MAX(rest.after, position)) {
        log->is_pass_unreliable = true;
        advance_position(e, log, &rest);
    }
    if (outcome.lacks_space)
        raise_target(log, range->through);
    check_digest(e, log);
    /* A range after a gap shows that the tree has passed that gap, and may never fill it. */
    if (range->after <= position)
        sl_gateway_await_tree(e, log, range->through);
    if (log->position > position)
        sl_pull_postpone(e, log, (uint32_t)(range->entries.end - range->entries.at));
    /* A gap is usually a frame that is about to be retransmitted. */
    if (needs_pull(e, log) && log->pull.state == SL_PULL_IDLE)
        sl_pull_start(e, log, peer_slot, e->config.dissemination_ns);
    sl_replica_settle(e, log);
    return result;
}

static struct source evaluate_source(const struct sl_engine *e, const struct sl_log *log,
                                     const struct sl_input *input, uint32_t peer_slot,
                                     const struct sl_range *range)
{
    const bool is_authentic = !sl_bulk_may_be_spoofed(e, input);
    struct source source = {.via = SL_VIA_SYNC,
                            .may_roll_back = !e->evidence.is_signed ||
                                             (is_authentic && peer_slot == log->writer_slot)};
    source.may_add = source.may_roll_back || log->pass == SL_PASS_DISPUTE;
    const bool is_trusted =
        source.may_roll_back || (is_authentic && sl_pull_has_substitute(e, log));
    if (is_trusted && range->verified >= log->floor)
        source.exact_through = range->verified;
    return source;
}

static void apply_range(struct sl_engine *e, struct sl_log *log, const struct sl_input *input,
                        uint32_t peer_slot, struct sl_range range)
{
    const struct source source = evaluate_source(e, log, input, peer_slot, &range);
    const struct outcome outcome = merge_entries(e, log, &range, &source);
    sl_log_charge_writer(e, input, true, log->head.writer_id, outcome.stored_count);
    if (sl_log_is_being_emptied(log))
        return;
    if (outcome.stored_count > 0 && !sl_member_is_remote(e, peer_slot))
        sl_gateway_await_zone(e, log);
    log->is_pass_unreliable |= range.through > log->position && range.verified < range.through;
    check_digest(e, log);
    advance_position(e, log, &range);
    raise_target(log, range.head.newest);
    if (log->position >= range.head.newest)
        finish_pass(e, log, peer_slot, &range);
    else if (outcome.lacks_space && log->pass == SL_PASS_CATCH_UP)
        rewind_log(e, log, peer_slot, &range); /* keys whose tombstones are gone may fill it */
}

/* If the highest version seen is not stored and the writer has not reached it, it was forged. */
static void forget_forged_version(struct sl_log *log, const struct sl_range *from_writer)
{
    const bool is_reached =
        from_writer->head.run == log->head.run && from_writer->head.newest >= log->highest;
    if (is_reached || log->head.newest >= log->highest || sl_log_is_being_emptied(log))
        return;
    log->highest = log->head.newest;
    log->floor = SL_MIN(log->floor, log->highest);
}

void sl_replica_merge_range(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                            const struct sl_range *range)
{
    struct sl_log *log = sl_replica_open(e, range->head.writer_id);
    if (log == NULL)
        return;
    if (!sl_pull_is_source(log, peer_slot)) {
        sl_log_close_if_idle(e, log);
        return;
    }
    if (peer_slot == log->writer_slot && !sl_bulk_may_be_spoofed(e, input))
        forget_forged_version(log, range);
    const bool knows_run = peer_slot == log->writer_slot || sl_pull_has_substitute(e, log);
    if (knows_run)
        log->rival_run = 0;
    if (enter_range_run(e, log, *range, knows_run ? RUN_CONFIRMED : RUN_HEARSAY) &&
        log->cleanup == SL_CLEANUP_NONE)
        apply_range(e, log, input, peer_slot, *range);
    sl_pull_handle_range(e, log, peer_slot, range);
    sl_replica_settle(e, log);
}
