/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/merge.h"

#include "lib/api/macros.h"
#include "lib/crypto/sign/check.h"
#include "lib/gossip/items/items_state.h"
#include "lib/store/table/capacity.h"

/* ---- Quotas ---- */

/*
 * Manifests (lists of a member's live keys) allow tombstones to be freed, so they bypass the store
 * quota, up to one part per this many items. A genuine manifest has at least 22 keys per part.
 */
#define KEYS_PER_PART 16

static bool is_urgent(const struct sl_items *items, const struct sl_originator *originator,
                      const struct sl_state_record *record)
{
    if (sl_state_record_is_manifest(record))
        return sl_manifest_part_index(record) * KEYS_PER_PART <= originator->item_count;
    return items->config.is_urgent != NULL &&
           items->config.is_urgent(record->text, record->key_bytes);
}

/*
 * Return an originator's extra quota for tombstones and manifest parts. Tombstones can match the
 * live items in number before a manifest collects them. A store that removes tombstones after a
 * fixed time (kept_ms) gets no extra quota.
 */
static uint32_t tombstone_quota(const struct sl_items *items)
{
    return items->config.kept_ms == 0 ? items->config.max_items_per_originator +
                                            SL_MANIFEST_TOMBSTONES_MIN + items->manifest.parts_max
                                      : 0;
}

static bool is_within_originator_quota(const struct sl_items *items,
                                       const struct sl_originator *originator,
                                       const struct sl_state_record *record, uint64_t stored,
                                       uint32_t before_bytes)
{
    uint32_t after_bytes = (uint32_t)record->key_bytes + record->value_bytes;
    uint32_t max = items->config.max_items_per_originator;
    bool grows = after_bytes > before_bytes,
         revives = sl_items_is_present(record->word) && !sl_items_is_present(stored);
    if (sl_state_record_is_manifest(record))
        return sl_manifest_part_index(record) < items->manifest.parts_max;
    if (is_urgent(items, originator, record))
        max += items->config.urgent_items;
    else if (grows &&
             originator->bytes - before_bytes + after_bytes > items->config.bytes_per_originator)
        return false;
    return (!revives || originator->live_count < max) &&
           (stored != 0 || originator->item_count < max + tombstone_quota(items));
}

/*
 * Return true if the originator stores so little that it may use the store's reserve. Without the
 * reserve, a few members could fill the store and lock out the rest.
 */
static bool is_low_usage_originator(const struct sl_items *items,
                                    const struct sl_originator *originator,
                                    const struct sl_state_record *record, uint64_t stored,
                                    uint32_t before_bytes)
{
    const uint32_t bytes =
        originator->bytes - before_bytes + record->key_bytes + record->value_bytes;
    return items->config.sole_originator_id == 0 && !sl_state_record_is_manifest(record) &&
           bytes <= SL_LIGHT_USER_BYTES &&
           originator->live_count + !sl_items_is_present(stored) <= SL_LIGHT_USER_ITEMS;
}

/*
 * Return true if the record fits within the store's item and byte limits. Capacity beyond them is a
 * reserve, of which may_use_reserve permits an extra 1/SL_LIGHT_USER_SHARE of each limit.
 */
static bool is_within_store_quota(const struct sl_items *item_store, uint64_t used_items,
                                  uint64_t used_bytes, const struct sl_state_record *record,
                                  uint64_t stored, uint32_t before_bytes, bool may_use_reserve)
{
    const uint64_t more = may_use_reserve ? SL_LIGHT_USER_SHARE : UINT64_MAX;
    uint64_t items = used_items + (stored == 0);
    uint64_t text_bytes = used_bytes - before_bytes + record->key_bytes + record->value_bytes;
    bool grows = stored == 0 || (uint32_t)record->key_bytes + record->value_bytes > before_bytes;
    return !grows || (items <= item_store->config.max_items + item_store->config.max_items / more &&
                      text_bytes + items * sizeof(struct sl_items_cold) <=
                          item_store->config.bytes + item_store->config.bytes / more);
}

/* Start freeing space. Return SL_ITEMS_TRY_AGAIN if that may succeed, or else `result`. */
static enum sl_items_result handle_full_store(struct sl_engine *e, struct sl_items *items,
                                              enum sl_items_result result)
{
    sl_eviction_start(e, items);
    return sl_originators_any_sweep_pending(items) ? SL_ITEMS_TRY_AGAIN : result;
}

enum sl_items_result sl_items_put_within_quota(struct sl_engine *e, struct sl_items *items,
                                               struct sl_item_ref *ref,
                                               const struct sl_state_record *record)
{
    SL_ASSERT((record->word | SL_ITEM_HIDDEN) >= ref->stored_word);
    const struct sl_items_cold *before =
        ref->slot == SL_SLOT_NONE ? NULL
                                  : sl_items_cold(items, ref->slot, record->id, ref->stored_word);
    if (before != NULL && before->originator_id != record->originator_id)
        return SL_ITEMS_ID_CONFLICT;
    uint32_t before_bytes = sl_items_text_bytes(before, ref->stored_word);
    const struct sl_originator *originator = &items->originators[ref->originator_slot];
    if (!is_within_originator_quota(items, originator, record, ref->stored_word, before_bytes))
        return SL_ITEMS_OVER_QUOTA;
    /*
     * An item whose TTL is only extended can stay in its timer wheel bucket. Any other must be
     * rescheduled, because its bucket may be too late.
     */
    const bool is_renewed = record->has_ttl && sl_items_is_present(ref->stored_word) &&
                            before->has_ttl &&
                            sl_items_ttl_left_ms(before, e->now_ns) <= record->left_ms;
    enum sl_items_result result = SL_ITEMS_FULL;
    /*
     * A member whose tags are pending may use the store's reserve, because it is not reported as up
     * until they arrive.
     */
    const bool is_pending = items->config.kind == SL_STORE_KV &&
                            e->pending.states[ref->originator_slot] != SL_PENDING_NOT;
    if (is_urgent(items, originator, record) ||
        is_within_store_quota(
            items, items->store.totals.item_count, items->text_bytes, record, ref->stored_word,
            before_bytes,
            is_pending ||
                is_low_usage_originator(items, originator, record, ref->stored_word, before_bytes)))
        result = sl_items_insert_or_replace(e, items, ref, record, before);
    if (result != SL_ITEMS_STORED)
        return handle_full_store(e, items, result);
    if (record->has_ttl && !is_renewed)
        sl_expiry_remove(items, ref->slot);
    if (record->has_ttl)
        sl_expiry_add(e, items, ref->slot, record->left_ms);
    return SL_ITEMS_STORED;
}

/* ---- Planning several local writes ---- */

struct sl_items_plan sl_items_plan_start(const struct sl_engine *e, const struct sl_items *items)
{
    return (struct sl_items_plan){.self = items->originators[e->self_slot],
                                  .item_count = items->store.totals.item_count,
                                  .text_bytes = items->text_bytes};
}

enum sl_items_result sl_items_plan_add(struct sl_engine *e, struct sl_items *items,
                                       struct sl_items_plan *plan,
                                       const struct sl_state_record *record)
{
    uint64_t stored;
    const uint32_t slot = sl_store_find(&items->store, record->id, &stored);
    const struct sl_items_cold *before =
        slot == SL_SLOT_NONE ? NULL : sl_items_cold(items, slot, record->id, stored);
    if (before != NULL && before->originator_id != record->originator_id)
        return SL_ITEMS_ID_CONFLICT;
    const uint32_t before_bytes = sl_items_text_bytes(before, stored);
    if (!is_within_originator_quota(items, &plan->self, record, stored, before_bytes))
        return SL_ITEMS_OVER_QUOTA;
    const bool may_use_reserve =
        is_low_usage_originator(items, &plan->self, record, stored, before_bytes);
    if (!is_within_store_quota(items, plan->item_count, plan->text_bytes, record, stored,
                               before_bytes, may_use_reserve))
        return handle_full_store(e, items, SL_ITEMS_FULL);
    const uint32_t after_bytes = (uint32_t)record->key_bytes + record->value_bytes;
    plan->self.item_count += stored == 0;
    plan->self.live_count += sl_items_is_present(record->word) - sl_items_is_present(stored);
    plan->self.bytes += after_bytes - before_bytes;
    plan->item_count += stored == 0;
    plan->text_bytes += (uint64_t)after_bytes - before_bytes;
    plan->record_count++;
    if (sl_items_cold_bytes_needed(record) > plan->max_cold_bytes)
        plan->max_cold_bytes = sl_items_cold_bytes_needed(record);
    return SL_ITEMS_STORED;
}

enum sl_items_result sl_items_plan_check_memory(struct sl_engine *e, struct sl_items *items,
                                                const struct sl_items_plan *plan)
{
    struct sl_store *store = &items->store;
    const size_t tail_bytes = items->keeps_signatures ? SL_STATE_TAIL_BYTES : 0;
    if (sl_store_has_free_slots(store, (uint32_t)plan->item_count - store->totals.item_count) &&
        sl_store_has_free_records(store, plan->record_count, plan->max_cold_bytes + tail_bytes))
        return SL_ITEMS_STORED;
    return handle_full_store(e, items, SL_ITEMS_TRY_AGAIN);
}

/* ---- Merging one record ---- */

/* Records per prefetch batch. A frame holds about a dozen with short values. */
#define BATCH_SIZE 16

/* An update is assumed to have reached most members after this many dissemination times. */
#define RECENT_DISSEMINATIONS 4

static enum sl_store_kind record_type_to_store_kind(uint8_t type)
{
    switch (type) {
#define KIND(number, name, kind) \
    case number:                 \
        return kind;
        SL_STATE_RECORDS(KIND)
#undef KIND
    default:
        return SL_STORE_MEMBERS;
    }
}

/* Check the record's limits, and that its ID is the hash of its originator and key. */
static bool is_valid_item(const struct sl_engine *e, const struct sl_items *items,
                          const struct sl_state_record *record)
{
    if (sl_state_record_is_manifest(record))
        return items->manifest.parts_max != 0 &&
               record->id == sl_manifest_part_id(&e->cluster, record->originator_id,
                                                 sl_manifest_part_index(record));
    return record->id ==
               sl_item_id(&e->cluster, record->originator_id, record->text, record->key_bytes) &&
           sl_items_fits_frame(e, record, record->tail != NULL) &&
           (items->config.is_within_limits == NULL || items->config.is_within_limits(record));
}

static enum sl_drop result_to_drop_reason(enum sl_items_result result)
{
    return result == SL_ITEMS_ID_CONFLICT ? SL_DROP_RECORD_MALFORMED : SL_DROP_STATE_FULL;
}

/*
 * Record the age and hop count of a gossiped update. A timestamp in the future is counted
 * separately, as a sign of clock skew.
 */
static void record_update_age(struct sl_engine *e, struct sl_items *items,
                              const struct sl_state_record *record)
{
    uint64_t now_us = sl_engine_wall_us(e), written_us = sl_item_version(record->word);
    if (items->age_ns == NULL)
        return;
    SL_STAT(e, state_updates_received);
    sl_counter_add(&e->stats.state_hops, record->hops);
    if (written_us <= now_us)
        sl_histogram_record(items->age_ns, (now_us - written_us) * 1000);
    else
        SL_STAT(e, state_future_timestamps);
}

/*
 * Record an update's propagation delay. Skip items written before this node started, whose age is
 * not such a delay.
 */
static void record_propagation_delay(struct sl_engine *e, struct sl_items *items,
                                     const struct sl_state_record *record)
{
    const uint64_t now_us = sl_engine_wall_us(e), written_us = sl_item_version(record->word);
    if (items->config.kind == SL_STORE_KV && e->phase == SL_PHASE_MEMBER &&
        written_us >= e->wall_us + e->started_ns / 1000)
        sl_delays_add_sample(&items->delays, e->now_ns,
                             written_us < now_us ? now_us - written_us : 0);
}

/*
 * Return true if an item that this node had to fetch is probably known to most members. Policy
 * records have no timestamp, so they count as old only during the join grace period.
 */
static bool is_probably_disseminated(const struct sl_engine *e, struct sl_items *items,
                                     const struct sl_state_record *record)
{
    uint64_t recent_us = RECENT_DISSEMINATIONS * e->config.dissemination_ns / 1000;
    if (sl_items_is_policy(items))
        return e->now_ns - e->started_ns < e->config.join_grace_ns;
    return sl_items_is_busy(e, items) ||
           sl_item_version(record->word) + recent_us < sl_engine_wall_us(e);
}

/*
 * Maximum RX queueing delay at which items with a TTL are still forwarded. It matches the
 * resolution of the expiry timer wheel.
 */
#define TTL_TOLERANCE_NS SL_SECOND_NS

/* How a record came to this node. */
enum via { VIA_GOSSIP, VIA_WANT, VIA_SYNC };

/*
 * Queue a received item for gossip. While pacing is active, skip items found by anti-entropy,
 * because forwarding them would bypass the originator's pacing delay.
 */
static void forward_item(struct sl_engine *e, struct sl_items *items, const struct sl_item_ref *ref,
                         const struct sl_state_record *record, enum via via)
{
    if (via == VIA_SYNC && items->pace.gap_ns != 0)
        return;
    /*
     * After a local stall, this copy's TTL may be too long, so leave gossip to nodes that kept
     * running.
     */
    if (record->has_ttl && sl_engine_max_queue_delay_ns(e) > TTL_TOLERANCE_NS)
        return;
    /*
     * A joiner does not forward old items, or it would offer the whole store to members that
     * already have it.
     */
    if (via == VIA_SYNC && e->phase == SL_PHASE_JOINING && !sl_items_is_policy(items) &&
        is_probably_disseminated(e, items, record))
        return;
    if (via != VIA_SYNC)
        sl_pace_add_update(
            e, &items->pace,
            sl_state_record_bytes(record->key_bytes, record->value_bytes, record->tail != NULL));
    /*
     * A HAVE announcement encodes the version timestamp in units of 65 ms, so it cannot distinguish
     * writes that are closer together.
     */
    const bool allows_have =
        sl_items_is_policy(items) || ref->stored_word == 0 ||
        sl_have_version_delta(sl_have_from_item(record->id, record->word), ref->stored_word) != 0;
    if (via != VIA_GOSSIP && allows_have && is_probably_disseminated(e, items, record))
        sl_updates_queue_have(e, items, ref);
    else
        sl_updates_forward(e, items, ref, record->hops, allows_have);
}

static bool lacks_valid_certificate(const struct sl_engine *e, const struct sl_items *items,
                                    const struct sl_state_record *record)
{
    return sl_engine_id_is_cert_expired(e, record->originator_id) &&
           (items->config.ignores_cert_expiry == NULL ||
            !items->config.ignores_cert_expiry(record->text, record->key_bytes));
}

static void store_and_forward(struct sl_engine *e, struct sl_items *items, struct sl_item_ref *ref,
                              const struct sl_state_record *record, enum via via)
{
    if (lacks_valid_certificate(e, items, record)) {
        sl_engine_count_drop(e, SL_DROP_CERT_EXPIRED);
        e->refused[items->config.kind]++; /* refused items make anti-entropy back off */
        return;
    }
    enum sl_items_result result = sl_items_put_within_quota(e, items, ref, record);
    if (result != SL_ITEMS_STORED) {
        sl_engine_count_drop(e, result_to_drop_reason(result));
        e->refused[items->config.kind]++;
        sl_originators_count_rejected(items, ref->originator_slot);
        return;
    }
    e->learned[items->config.kind] += via == VIA_SYNC;
    if (via != VIA_SYNC)
        record_update_age(e, items, record);
    record_propagation_delay(e, items, record);
    if (sl_state_record_is_manifest(record))
        sl_originators_schedule_sweep(e, items, ref->originator_slot);
    /*
     * Do not forward a record that replaced one of the same version, because receivers would drop
     * it as a duplicate. Items of departed originators are the exception.
     */
    if (record->word > ref->stored_word || (ref->stored_word & SL_ITEM_HIDDEN) != 0)
        forward_item(e, items, ref, record, via);
}

/* A parsed record and its lookup results. */
struct incoming {
    struct sl_items *o;
    struct sl_state_record record;
    uint32_t originator_slot, slot; /* SL_SLOT_NONE if unknown */
};

/*
 * Of two live records with the same version, the greater content hash wins. For this node's own
 * keys, a losing record counts as an update too, so that the node publishes a new version, which
 * propagates faster.
 */
static bool is_update(const struct sl_engine *e, const struct sl_items *items,
                      const struct sl_item_ref *ref, const struct sl_state_record *record)
{
    if (record->word != (ref->stored_word & ~(uint64_t)SL_ITEM_HIDDEN) ||
        record->word & SL_ITEM_DELETED)
        return record->word > ref->stored_word;
    const int order = sl_store_compare_content(&items->store, ref->slot,
                                               sl_state_content_hash(&e->cluster, record));
    const bool can_overwrite = record->originator_id == e->self_id && items->config.kept_ms == 0;
    return can_overwrite ? order != 0 : order > 0;
}

static void merge_item(struct sl_engine *e, const struct incoming *in, bool is_repair)
{
    const struct sl_state_record *record = &in->record;
    const bool was_requested = sl_wants_complete(&in->o->wants, record);
    const enum via via = is_repair ? VIA_SYNC : was_requested ? VIA_WANT : VIA_GOSSIP;
    if (in->originator_slot == SL_SLOT_NONE) {
        sl_engine_count_drop(e, SL_DROP_MEMBER_UNKNOWN);
        return;
    }
    /* With even one item of an evicted originator, anti-entropy would restore all the others. */
    if (in->o->originators[in->originator_slot].is_evicted)
        return;
    struct sl_item_ref ref = sl_items_find(in->o, record->id, in->originator_slot, in->slot);
    const bool is_new = ref.stored_word == 0;
    /* Ignore an unknown item that has expired but that the sender has not removed yet. */
    if (is_new && record->has_ttl && record->left_ms == 0)
        return;
    /*
     * Check new items against the originator's manifest. Stored items need that check only until
     * the sweep has applied a new manifest.
     */
    const bool may_be_invalid =
        is_new || sl_originators_is_sweep_pending(in->o, in->originator_slot);
    if (!is_update(e, in->o, &ref, record) ||
        (may_be_invalid && sl_manifest_invalidates_item(in->o, record)))
        return;
    /*
     * An expired record has no key, so its ID cannot be verified. It must not create an item, or a
     * member could squat on another's ID. User events expire only by the local clock.
     */
    const bool is_expired = record->key_bytes == 0 && !sl_state_record_is_manifest(record);
    if (!is_expired && !is_valid_item(e, in->o, record))
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
    else if (record->originator_id == e->self_id && in->o->config.kept_ms == 0)
        sl_manifest_supersede_item(e, in->o, record);
    else if (is_expired && is_new)
        sl_engine_count_drop(e, SL_DROP_MEMBER_UNKNOWN);
    else if (!is_expired || in->o->config.kept_ms == 0)
        store_and_forward(e, in->o, &ref, record, via);
}

/* ---- Batch processing ---- */

/*
 * Return true if the record may have expired in the RX queue during a stall. It is then dropped,
 * and anti-entropy fetches it again if it is live. Reducing the TTL is not an option, because
 * queued records cannot be told from fresh ones.
 */
static bool may_have_expired(const struct sl_engine *e, const struct sl_state_record *record)
{
    return record->has_ttl && record->left_ms * 1000000ull < sl_engine_max_queue_delay_ns(e);
}

/*
 * Return the highest acceptable version. If the clock is unset, use SL_GENERATION_EPOCH_S instead,
 * or this node would reject all items, including its own earlier ones.
 */
static uint64_t max_version(const struct sl_engine *e)
{
    const uint64_t epoch_us = SL_GENERATION_EPOCH_S * 1000000, now_us = sl_engine_wall_us(e);
    return (now_us > epoch_us ? now_us : epoch_us) + SL_ITEM_AHEAD_US;
}

/* Parse and screen a record. Return false if it is not to be merged. */
static bool parse_item(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes,
                       bool is_checked, struct incoming *in)
{
    in->o = sl_items_get_store(e, record_type_to_store_kind(*record));
    /*
     * Skip a record whose store is disabled or whose signature is still unverified. The host
     * resubmits the record after verifying it.
     */
    if (in->o == NULL ||
        (!is_checked && sl_sign_must_verify_record(record, e->evidence.keeps_signatures)))
        return false;
    const bool is_well_formed = sl_state_record_read(record, length_bytes, &in->record);
    if (e->evidence.is_signed && !sl_record_is_signed(record)) {
        if (!is_well_formed || !sl_expiry_confirm(e, in->o, &in->record))
            sl_engine_count_drop(e, SL_DROP_CLAIM_UNSIGNED);
        return false;
    }
    if (!is_well_formed) {
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
        return false;
    }
    if (!in->o->keeps_signatures)
        in->record.tail = NULL;
    if (sl_item_version(in->record.word) > max_version(e)) {
        sl_engine_count_drop(e, SL_DROP_FUTURE_GENERATION);
        return false;
    }
    in->record.hops = (uint8_t)(in->record.hops + (in->record.hops < UINT8_MAX));
    return !may_have_expired(e, &in->record);
}

/* Prefetch in stages for the whole batch, so that the cache misses overlap. */
static void prefetch_batch(const struct sl_engine *e, struct incoming *in, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        sl_store_prefetch_item(&in[i].o->store, in[i].record.id);
        sl_store_prefetch_item(sl_view_get_store(e->view), in[i].record.originator_id);
    }
    for (uint32_t i = 0; i < count; i++) {
        in[i].originator_slot = sl_items_find_originator(in[i].o, in[i].record.originator_id);
        in[i].slot = sl_store_find(&in[i].o->store, in[i].record.id, NULL);
        if (in[i].originator_slot != SL_SLOT_NONE)
            __builtin_prefetch(&in[i].o->originators[in[i].originator_slot]);
        if (in[i].slot != SL_SLOT_NONE)
            sl_store_prefetch_slot(&in[i].o->store, in[i].slot);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (in[i].slot != SL_SLOT_NONE)
            sl_store_prefetch_cold(&in[i].o->store, in[i].slot);
    }
}

void sl_items_merge(struct sl_engine *e, const uint8_t *records, uint32_t bytes,
                    struct sl_merge_source source)
{
    struct incoming in[BATCH_SIZE];
    struct sl_record_cursor cursor = {records, records + bytes};
    uint32_t length;
    do {
        uint32_t count = 0;
        while (count < BATCH_SIZE && (length = sl_record_next_transitive(&cursor)) != 0) {
            const uint8_t *record = cursor.at - length;
            count += sl_record_is_state(*record) &&
                     parse_item(e, record, length, source.is_checked, &in[count]);
        }
        prefetch_batch(e, in, count);
        for (uint32_t i = 0; i < count; i++)
            merge_item(e, &in[i], source.is_repair);
    } while (length != 0);
}
