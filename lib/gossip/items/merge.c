/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/merge.h"

#include "lib/base/macros.h"
#include "lib/crypto/sign/check.h"
#include "lib/gossip/items/originators.h"
#include "lib/gossip/items/quota.h"
#include "lib/gossip/items/schedule.h"
#include "lib/gossip/items/wants.h"
#include "lib/gossip/node/core.h"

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

static bool is_within_limits(const struct sl_engine *e, const struct sl_items *items,
                             const struct sl_state_record *record)
{
    return sl_items_fits_frame(e, record, record->tail != NULL) &&
           (items->config.is_within_limits == NULL || items->config.is_within_limits(record));
}

static enum sl_drop result_to_drop_reason(enum sl_items_result result)
{
    return result == SL_ITEMS_ID_CONFLICT ? SL_DROP_RECORD_MALFORMED : SL_DROP_STATE_FULL;
}

void sl_items_record_age(struct sl_engine *e, struct sl_items *items, uint64_t written_us)
{
    const uint64_t now_us = sl_engine_wall_us(e);
    if (written_us > now_us)
        SL_STAT(e, state_future_timestamps);
    else if (items->age_ns != NULL)
        sl_histogram_record(items->age_ns, (now_us - written_us) * 1000);
}

/*
 * Record an update's propagation delay. Skip items written before this node started, whose age is
 * not such a delay.
 */
static void record_propagation_delay(struct sl_engine *e, struct sl_items *items,
                                     const struct sl_state_record *record)
{
    const uint64_t now_us = sl_engine_wall_us(e), written_us = sl_item_written_us(record->word);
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
           sl_item_written_us(record->word) + recent_us < sl_engine_wall_us(e);
}

/*
 * Maximum RX queueing delay at which items with a TTL are still forwarded. It matches the
 * resolution of the expiry timer wheel.
 */
#define TTL_TOLERANCE_NS SL_SECOND_NS

void sl_items_forward(struct sl_engine *e, struct sl_items *items, const struct sl_item_ref *ref,
                      const struct sl_state_record *record, enum sl_via via)
{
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
    if (via == SL_VIA_SYNC && e->phase == SL_PHASE_JOINING && !sl_items_is_policy(items) &&
        is_probably_disseminated(e, items, record))
        return;
    if (via != SL_VIA_SYNC)
        sl_items_count_rumor(e, items, (uint32_t)record->key_bytes + record->value_bytes);
    /*
     * A HAVE announcement encodes the version timestamp in units of 65 ms, so it cannot distinguish
     * writes that are closer together.
     */
    const bool allows_have =
        sl_items_is_policy(items) || ref->stored_word == 0 ||
        sl_have_version_delta(false, sl_have_from_item(false, record->id, record->word),
                              ref->stored_word) != 0;
    if (via != SL_VIA_GOSSIP && allows_have && is_probably_disseminated(e, items, record))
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

void sl_items_count_result(struct sl_engine *e, struct sl_items *items, uint32_t originator_slot,
                           const struct sl_state_record *record, enum sl_via via,
                           enum sl_items_result result)
{
    if (result != SL_ITEMS_STORED) {
        uint32_t *refused = &items->extras[originator_slot].refused;
        __atomic_store_n(refused, *refused + 1, __ATOMIC_RELAXED);
        sl_engine_count_drop(e, result_to_drop_reason(result));
        e->refused[items->config.kind]++;
        return;
    }
    if (via != SL_VIA_SYNC && items->age_ns != NULL) {
        SL_STAT(e, state_updates_received);
        sl_counter_add(&e->stats.state_hops, record->hops);
        sl_items_record_age(e, items, sl_item_written_us(record->word));
    }
    record_propagation_delay(e, items, record);
}

static void store_and_forward(struct sl_engine *e, struct sl_items *items, struct sl_item_ref *ref,
                              const struct sl_state_record *record, enum sl_via via)
{
    const enum sl_items_result result = sl_items_put_within_quota(e, items, ref, record);
    sl_items_count_result(e, items, ref->originator_slot, record, via, result);
    if (result != SL_ITEMS_STORED)
        return;
    e->learned[items->config.kind] += via == SL_VIA_SYNC;
    /* Receivers would drop a record that replaced one of the same version as a duplicate. */
    if (record->word > ref->stored_word)
        sl_items_forward(e, items, ref, record, via);
}

/* A parsed record and its lookup results. */
struct incoming {
    struct sl_items *o;
    struct sl_state_record record;
    uint32_t originator_slot, slot; /* SL_SLOT_NONE if unknown */
};

/* Of two live records with the same version, the greater content hash wins. */
static bool is_update(const struct sl_engine *e, const struct sl_items *items,
                      const struct sl_item_ref *ref, const struct sl_state_record *record)
{
    /* Ignore an unknown item that has expired but that the sender has not removed yet. */
    if (ref->stored_word == 0)
        return !record->has_ttl || record->left_ms != 0;
    if (record->word != ref->stored_word || record->word & SL_ITEM_DELETED)
        return record->word > ref->stored_word;
    return sl_store_compare_content(&items->store, ref->slot,
                                    sl_state_content_hash(&e->cluster, record)) > 0;
}

static void merge_item(struct sl_engine *e, struct incoming *in,
                       const struct sl_merge_source *source)
{
    struct sl_state_record *record = &in->record;
    const bool was_requested = sl_wants_complete(&in->o->wants, sl_items_is_policy(in->o), record);
    const enum sl_via via = source->is_repair ? SL_VIA_SYNC
                            : was_requested   ? SL_VIA_WANT
                                              : SL_VIA_GOSSIP;
    if (in->originator_slot == SL_SLOT_NONE) {
        sl_engine_count_drop(e, SL_DROP_MEMBER_UNKNOWN);
        return;
    }
    if (sl_originators_may_have_detached_items(in->o, in->originator_slot))
        return;
    struct sl_item_ref ref = sl_items_find(in->o, record->id, in->originator_slot, in->slot);
    if (record->id !=
        sl_item_id(&e->cluster, record->originator_id, record->text, record->key_bytes))
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
    else if (in->o->config.kind == SL_STORE_KV)
        source->merge_entry(e, &ref, record, via, source->sender_id);
    else if (is_update(e, in->o, &ref, record))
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
    return record->left_ms != 0 &&
           record->left_ms * SL_MILLISECOND_NS < sl_engine_max_queue_delay_ns(e);
}

/*
 * Return the latest acceptable write time. If the clock is unset, use SL_GENERATION_EPOCH_S
 * instead, or this node would reject all items, including its own earlier ones.
 */
static uint64_t max_written_us(const struct sl_engine *e)
{
    const uint64_t epoch_us = SL_GENERATION_EPOCH_S * SL_SECOND_US, now_us = sl_engine_wall_us(e);
    return SL_MAX(now_us, epoch_us) + SL_ITEM_AHEAD_US;
}

/* Return the reason to reject the record, or SL_DROP_COUNT if there is none. */
static enum sl_drop find_drop_reason(const struct sl_engine *e, const struct sl_items *items,
                                     const struct sl_state_record *record)
{
    if (e->evidence.is_signed && record->tail == NULL)
        return SL_DROP_CLAIM_UNSIGNED;
    if (sl_item_written_us(record->word) > max_written_us(e))
        return SL_DROP_FUTURE_GENERATION;
    if (!is_within_limits(e, items, record))
        return SL_DROP_RECORD_MALFORMED;
    return lacks_valid_certificate(e, items, record) ? SL_DROP_CERT_EXPIRED : SL_DROP_COUNT;
}

bool sl_items_admit(struct sl_engine *e, const struct sl_items *items,
                    struct sl_state_record *record)
{
    if (!items->keeps_signatures)
        record->tail = NULL;
    const enum sl_drop reason = find_drop_reason(e, items, record);
    if (reason != SL_DROP_COUNT) {
        sl_engine_count_drop(e, reason);
        /* Refused items make anti-entropy back off. */
        e->refused[items->config.kind] += reason == SL_DROP_CERT_EXPIRED;
        return false;
    }
    record->hops = (uint8_t)(record->hops + (record->hops < UINT8_MAX));
    return !may_have_expired(e, record);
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
    if (!sl_state_record_read(record, length_bytes, &in->record)) {
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
        return false;
    }
    /* A record without a key is a peer's expired event. Events expire only by the local clock. */
    return in->record.key_bytes != 0 && sl_items_admit(e, in->o, &in->record);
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
            merge_item(e, &in[i], &source);
    } while (length != 0);
}
