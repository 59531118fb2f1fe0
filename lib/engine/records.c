/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/engine/records.h"
#include "lib/engine/engine_state.h"
#include "lib/wire/placeholder.h"
#include "lib/wire/record_prefix.h"

static bool is_own_identity(const struct sl_engine *e, const struct sl_record *record)
{
    const struct sl_cold *stored = sl_view_cold_record(e->view, e->self_slot);
    return stored == NULL || sl_cold_equal(stored, &record->identity);
}

/*
 * Return true if the identity has one of this node's addresses. Nodes with the same name share a
 * placeholder address, so in that case compare the plane b address.
 */
static bool has_own_address(const struct sl_engine *e, const struct sl_identity *claimed)
{
    if (!sl_is_placeholder_address(&claimed->v4, e->self_id))
        return sl_self_has_endpoint(e, &claimed->v4) || sl_self_has_endpoint(e, &claimed->v6);
    const struct sl_endpoint second =
        sl_fields_second_endpoint(claimed->fields, claimed->fields_bytes);
    return sl_self_has_endpoint(e, &second);
}

static bool is_from_unexpired_peer(const struct sl_engine *e, const struct sl_member_source *source)
{
    const uint32_t slot = sl_view_find(e->view, source->input->header.sender_id, NULL);
    if (slot == e->self_slot || sl_engine_slot_is_cert_expired(e, slot))
        return false;
    return source->is_solicited ||
           (slot != SL_SLOT_NONE && sl_engine_member_has_address(e, slot, &source->input->from));
}

static void merge_alive_about_self(struct sl_engine *e, const struct sl_member_source *source,
                                   const struct sl_record *record)
{
    if (!sl_merge_id_matches_name(e, record, e->self_slot)) {
        sl_engine_count_drop(e, SL_DROP_WIRE_FIELD);
        return;
    }
    /*
     * Drop an ALIVE record for this node's name that has an expired, replaced key. Refute it only
     * if an unexpired peer forwarded it, so that the old key's holder cannot choose this node's
     * generation.
     */
    if (sl_cert_expiry_is_superseded(e, e->self_slot, record)) {
        sl_engine_count_drop(e, SL_DROP_CERT_EXPIRED);
        if (is_from_unexpired_peer(e, source))
            sl_refute_alive_from_other_run(e, record->word);
        return;
    }
    /* Anybody can make a node send other requests to an address of their choice. */
    const bool is_requested =
        sl_sync_is_reply(e, source->input) || sl_admission_has_cookie(e, source->input, e->self_id);
    /*
     * Ignore ALIVE records that have this node's name but an unacceptable signing key, unless they
     * show that members have pinned that key instead of this node's.
     */
    if (!(is_requested && sl_name_conflict_is_key_in_doubt(e)) &&
        !sl_signing_accepts_key(e, e->self_slot, record))
        return;
    if (!has_own_address(e, &record->identity))
        sl_name_conflict_handle_claim(e, record, is_requested ? &source->input->from : NULL);
    else if (!is_own_identity(e, record))
        sl_refute_alive_from_other_run(e, record->word);
    else
        sl_refute(e, record->word);
}

static void merge_record_about_self(struct sl_engine *e, const struct sl_member_source *source,
                                    const struct sl_record *record)
{
    if (!sl_work_admit_refutation(e, source->input, record->word))
        return;
    if (sl_record_is_accusation(record->type) && !sl_refute_admit_word(e, record->word)) {
        /* The sender may have a claim that proves the incarnation; see merge_own_tombstone(). */
        if (sl_engine_is_source_validated(e, source->input))
            sl_admission_request_claim(e, source->input, e->self_id);
        return;
    }
    if (record->type == SL_RECORD_DEAD || record->type == SL_RECORD_REMOVED)
        sl_self_handle_dead(e, record->word);
    if (record->type == SL_RECORD_ALIVE)
        merge_alive_about_self(e, source, record);
    else
        sl_refute(e, record->word);
}

/* A signed claim proves that an earlier run had its incarnation, however high that is. */
static void merge_own_tombstone(struct sl_engine *e, const struct sl_member_source *source,
                                const struct sl_record *record)
{
    if (record->signature != NULL && record->word > e->self_word &&
        sl_signing_accepts_key(e, e->self_slot, record) &&
        sl_work_admit_refutation(e, source->input, record->word))
        sl_refute(e, record->word);
}

static void (*const merge_by_type[])(struct sl_engine *e, const struct sl_member_source *source,
                                     const struct sl_record *r) = {
#define MERGE(number, name, writer, min, max, status, traffic, equal, merge_record) \
    [number] = merge_record,
    SL_MEMBER_RECORDS(MERGE)
#undef MERGE
};

/*
 * Parse each record's type, ID, and state word, up to the first error, and return the record count.
 * More than SL_STEP_RECORDS_MAX records is an error.
 */
static uint32_t parse_record_prefixes(const struct sl_input *input,
                                      struct sl_record_prefix *records, enum sl_wire_error *error)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_record_prefix r;
    uint32_t count = 0;
    while ((r.length_bytes = sl_record_prefix_find(&cursor, &r.type, &r.id, &r.word, error)) != 0) {
        if (count == SL_STEP_RECORDS_MAX) {
            *error = SL_WIRE_RECORD_BAD;
            break;
        }
        r.at = cursor.at;
        cursor.at += r.length_bytes;
        records[count++] = r;
    }
    return count;
}

/*
 * Return true if the host must verify the record first. Accusations against this node skip
 * verification, because they are refuted either way.
 */
static bool needs_verification(const struct sl_engine *e, const struct sl_record_prefix *r)
{
    return sl_sign_must_verify_record(r->at, e->evidence.keeps_signatures) &&
           (!sl_record_is_accusation(r->type) || r->id != e->self_id);
}

/* Return true for an ALIVE or LEFT record that lacks a signature although signing is enforced. */
static bool is_unsigned_claim(const struct sl_engine *e, const struct sl_record_prefix *r)
{
    return e->evidence.is_signed && !sl_record_is_accusation(r->type) &&
           !sl_record_is_signed(r->at);
}

/*
 * Return true if the record has a signature although this node does not sign, or a certificate
 * although this node has no authority key.
 */
static bool has_stronger_credentials(const struct sl_engine *e, const struct sl_record *record)
{
    if (!e->evidence.keeps_signatures)
        return record->signature != NULL;
    return record->type == SL_RECORD_ALIVE && !e->config.credentials->has_authority &&
           record->identity.signed_last.tail_bytes == SL_TAIL_BYTES_MAX;
}

/* With signing off, signatures are not verified, so they must not be stored. */
static void strip_signature(struct sl_record *record)
{
    record->signature = NULL;
    record->identity.signed_last = (struct sl_signed){.tail_bytes = 0};
}

static bool is_rejected_by_module(const struct sl_engine *e, const struct sl_record *record)
{
    if (record->type != SL_RECORD_ALIVE || !e->evidence.keeps_signatures)
        return false;
    SL_MODULES_WITH (sl_modules, rejects_claim, m) {
        if (m->rejects_claim(e, record))
            return true;
    }
    return false;
}

static inline void dispatch_record(struct sl_engine *e, const struct sl_member_source *source,
                                   const struct sl_record *record,
                                   const struct sl_record_prefix *prefix)
{
    const bool is_claim = record->type == SL_RECORD_ALIVE;
    const bool is_outdated =
        is_claim && prefix->at[SL_RECORD_AT_HAS_LEFT] & SL_RECORD_MARK_OUTDATED;
    const bool is_tombstone = is_claim && !sl_word_is_live(record->word);
    if (is_tombstone && record->id == e->self_id)
        merge_own_tombstone(e, source, record);
    else if (is_tombstone)
        sl_merge_tombstone(e, source, record, is_outdated);
    else if (record->id == e->self_id)
        merge_record_about_self(e, source, record);
    else if (is_outdated)
        sl_suspicion_handle_outdated_claim(e, source, record);
    else if (!sl_record_is_accusation(record->type) ||
             !sl_cert_expiry_rejects_member(e, record->accuser_id))
        merge_by_type[record->type](e, source, record);
}

/* Return false if the record is malformed. */
static bool merge_record(struct sl_engine *e, const struct sl_member_source *source,
                         const struct sl_record_prefix *prefix)
{
    struct sl_record_cursor cursor = {prefix->at, prefix->at + prefix->length_bytes};
    struct sl_record record;
    enum sl_wire_error error;
    if (!source->input->is_checked && needs_verification(e, prefix))
        return true;
    if (is_unsigned_claim(e, prefix)) {
        sl_engine_count_drop(e, SL_DROP_CLAIM_UNSIGNED);
        return true;
    }
    if (sl_admission_rejects_revival(e, source, prefix))
        return true;
    if (prefix->id != e->self_id && sl_merge_known_claim(e, source, prefix))
        return true;
    if (!sl_record_next(&cursor, &record, &error))
        return false;
    if (is_rejected_by_module(e, &record)) {
        sl_engine_count_drop(e, e->evidence.is_certified ? SL_DROP_DENIED
                                                         : SL_DROP_SIGNING_KEY_MISMATCH);
        return true;
    }
    if (has_stronger_credentials(e, &record))
        __atomic_store_n(&e->detect->reachability.has_signing_peers, true, __ATOMIC_RELAXED);
    if (!e->evidence.keeps_signatures)
        strip_signature(&record);
    if (record.id == e->self_id && source->is_solicited)
        sl_cert_expiry_handle_own_record(e, &record);
    dispatch_record(e, source, &record, prefix);
    if (e->member->admission.needs_eviction)
        sl_evict_probe_candidate(e);
    return true;
}

static void merge_member_records(struct sl_engine *e, struct sl_member_source *source)
{
    struct sl_record_prefix records[SL_STEP_RECORDS_MAX];
    uint32_t slots[SL_STEP_RECORDS_MAX];
    enum sl_wire_error error;
    const uint64_t max_word = sl_self_max_word(e);
    uint32_t count = parse_record_prefixes(source->input, records, &error);
    sl_merge_prefetch(e, records, count, slots);
    for (uint32_t i = 0; i < count; i++) {
        source->slot_hint = slots[i];
        if (records[i].word > max_word) {
            sl_engine_count_drop(e, SL_DROP_FUTURE_GENERATION);
        } else if (!merge_record(e, source, &records[i])) {
            error = SL_WIRE_RECORD_BAD;
            break;
        }
    }
    if (error != SL_WIRE_OK)
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
}

static bool is_sync_frame(const struct sl_input *input)
{
    return input->header.type >= SL_FRAME_SYNC_REQUEST && input->header.type != SL_FRAME_PULL;
}

static bool has_event(const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    uint32_t length;
    while ((length = sl_record_next_transitive(&cursor)) != 0) {
        if (cursor.at[-(int)length] == SL_RECORD_EVENT)
            return true;
    }
    return false;
}

/*
 * Nodes forget an event after its retention time or a restart, and would deliver a replay of it
 * again. Without proof of freshness, fetch the sender's events by anti-entropy instead, which works
 * with any clock.
 */
static bool confirm_events(struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_store *events = e->stores[SL_STORE_EVENTS];
    if (events == NULL || sl_replay_has_current_timestamp(e, input) || sl_sync_is_reply(e, input) ||
        !has_event(input))
        return true;
    sl_engine_count_drop(e, SL_DROP_POSSIBLE_REPLAY);
    sl_sync_check_store_hash(e, SL_STORE_EVENTS, input->header.sender_id, &input->from,
                             ~events->totals.hash, 0);
    return false;
}

void sl_records_merge_items(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    uint32_t length;
    const struct sl_merge_source source = {input->is_checked, is_sync_frame(input),
                                           input->header.sender_id, sl_replica_merge_entry};
    if (confirm_events(e, input))
        sl_items_merge(e, input->records, input->records_bytes, source);
    while ((length = sl_record_next_transitive(&cursor)) != 0) {
        if (!sl_record_is_state(cursor.at[-(int)length]) &&
            !sl_cert_expiry_rejects_member(e, input->header.sender_id))
            sl_transitives_merge(e, cursor.at - length, length);
    }
}

void sl_records_merge(struct sl_engine *e, const struct sl_input *input)
{
    bool is_reply = input->header.type == SL_FRAME_SYNC;
    struct sl_member_source source = {
        .input = input,
        .via_sync = is_sync_frame(input),
        .is_solicited = is_reply && sl_sync_is_solicited(e, input),
        .is_from_sync_peer = is_reply && e->evidence.is_signed && sl_sync_is_from_peer(e, input) &&
                             !sl_engine_id_is_cert_expired(e, input->header.sender_id),
    };
    const uint32_t changes_before = e->member->settle.changes;
    if ((input->header.unsettled & SL_UNSETTLED_JOINING) == 0 &&
        input->header.sender_id != e->self_id)
        e->detect->reachability.has_established_peer = true;
    merge_member_records(e, &source);
    if (source.via_sync)
        e->learned[SL_STORE_MEMBERS] += e->member->settle.changes - changes_before;
}
