/* SPDX-License-Identifier: BSD-3-Clause */
/* Record filter: discards records that are already known and copies the rest for the engine. */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/store/diff/have_filter.h"
#include "lib/store/view/outdated.h"
#include "lib/wire/accusers_record.h"
#include "lib/wire/record_body.h"
#include "lib/wire/state_record.h"

/* ---- Item records: key-value state, user events, and policy ---- */

/*
 * Minimum interval between handing a store's summary records to the engine. They are rate-limited
 * because every state frame carries one.
 */
#define SUMMARY_INTERVAL_NS (100 * SL_MILLISECOND_NS)

static void filter_summary(struct sl_frame_ctx *ctx, struct sl_record_cursor cursor)
{
    struct sl_lane *lane = ctx->lane;
    struct sl_summary summary;
    if (!sl_summary_read(cursor.at, cursor.end, &summary) || summary.kind >= SL_STORE_KINDS)
        return;
    uint64_t *reported_ns = &lane->summary_reported_ns[summary.kind];
    if (*reported_ns != 0 && ctx->now_ns - *reported_ns < SUMMARY_INTERVAL_NS)
        return;
    *reported_ns = ctx->now_ns;
    ctx->to_engine |= sl_frame_ctx_copy_record(ctx, cursor.at, SL_SUMMARY_BYTES);
}

static void filter_have_records(struct sl_frame_ctx *ctx, struct sl_record_cursor cursor)
{
    struct sl_haves haves;
    while (sl_haves_next(&cursor, &haves)) {
        const struct sl_store *store =
            haves.kind < SL_STORE_KINDS ? ctx->fast->stores[haves.kind] : NULL;
        if (store == NULL || sl_frame_ctx_sender(ctx)->trust < SL_SENDER_KNOWN)
            continue;
        if (haves.type == SL_RECORD_HAVE)
            sl_haves_filter_missing(store, &haves);
        uint32_t bytes = sl_haves_write(ctx->input->records + ctx->new_bytes,
                                        ctx->fast->frame_bytes - ctx->new_bytes, &haves);
        ctx->new_bytes = (uint16_t)(ctx->new_bytes + bytes);
        ctx->to_engine |= bytes != 0;
    }
}

/* Process the records that precede the items: the summary, and HAVE or WANT lists. */
static void filter_state_preamble(struct sl_frame_ctx *ctx, struct sl_record_cursor cursor)
{
    filter_summary(ctx, cursor);
    filter_have_records(ctx, cursor);
}

/*
 * Copy a new item for the engine. The source must match a member's address, so that an outsider
 * cannot use gossip as an amplifier.
 */
static __attribute__((noinline)) void copy_new_item(struct sl_frame_ctx *ctx, const uint8_t *at,
                                                    uint32_t length)
{
    if (sl_frame_ctx_sender(ctx)->trust < SL_SENDER_KNOWN) {
        sl_counter_add(&ctx->lane->counters->drops[SL_DROP_TRANSITIVE_REJECTED], 1);
        return;
    }
    if (ctx->new_count == SL_STEP_RECORDS_MAX || !sl_frame_ctx_copy_record(ctx, at, length)) {
        ctx->over_count++;
        return;
    }
    ctx->new_count++;
    ctx->has_transitives = true;
}

/*
 * Return true for an anti-entropy frame, whose records are also checked for conflicting contents.
 * Other frames normally skip that check, because most of their records are duplicates, which must
 * cost no more than a lookup.
 */
static bool is_anti_entropy(const struct sl_frame_ctx *ctx)
{
    const uint8_t type = ctx->frame->header.type;
    return type >= SL_FRAME_SYNC_REQUEST && type != SL_FRAME_PULL;
}

/*
 * Return true if a live item has the same version as the stored item but different contents. A
 * key-value record describes a whole log, so that decision is left to the engine.
 */
static __attribute__((noinline)) bool is_conflicting_item(const struct sl_store *store,
                                                          const uint8_t *at, uint32_t length)
{
    struct sl_state_record record;
    if (*at == SL_RECORD_STATE)
        return true;
    if (!sl_state_record_read(at, length, &record) || record.word & SL_ITEM_DELETED)
        return false;
    uint64_t stored;
    const uint32_t slot = sl_store_find(store, record.id, &stored);
    return record.word == stored &&
           sl_store_compare_content(store, slot,
                                    sl_state_content_hash(&store->config.cluster, &record)) != 0;
}

/* Filter consecutive items of one record type. Return the first unprocessed byte. */
static const uint8_t *filter_item_run(struct sl_frame_ctx *ctx, const uint8_t *at,
                                      const uint8_t *end, enum sl_store_kind kind)
{
    const struct sl_store *store = ctx->fast->stores[kind];
    const uint8_t type = *at;
    const bool checks_content = is_anti_entropy(ctx);
    uint32_t length, stale_count = 0;
    for (; end - at >= SL_STATE_HEAD_BYTES && *at == type; at += length) {
        length = sl_be16_load(at + 2);
        if (length < SL_STATE_HEAD_BYTES || length > (size_t)(end - at))
            break;
        uint64_t id = sl_be64_load(at + SL_RECORD_AT_ID);
        uint64_t word = sl_be64_load(at + SL_RECORD_AT_WORD);
        const uint64_t stored = store != NULL ? sl_hashtable_word(&store->table, id) : 0;
        if (store == NULL ||
            (word <= stored && !(checks_content && is_conflicting_item(store, at, length))))
            stale_count++;
        else
            copy_new_item(ctx, at, length);
    }
    ctx->stale_count += stale_count;
    return at;
}

/* Filter the run of item records at `at`, if any. Return the first unprocessed byte. */
static const uint8_t *filter_items(struct sl_frame_ctx *ctx, const uint8_t *at, const uint8_t *end)
{
    switch (*at) {
#define FILTER(number, name, kind) \
    case number:                   \
        return filter_item_run(ctx, at, end, kind);
        SL_STATE_RECORDS(FILTER)
#undef FILTER
    default:
        return at;
    }
}

/* ---- Membership records and the main filter loop ---- */

/*
 * Return true if an ALIVE record with this node's ID has a different address, which suggests a name
 * conflict.
 */
static bool is_own_id_at_other_address(const struct sl_fast *fast,
                                       const struct sl_record_prefix *record)
{
    struct sl_record_cursor cursor = {record->at, record->at + record->length_bytes};
    struct sl_record claim;
    enum sl_wire_error error;
    if (record->type != SL_RECORD_ALIVE || !sl_record_next(&cursor, &claim, &error))
        return false;
    const struct sl_identity *claimed = &claim.identity;
    const struct sl_endpoint second =
        sl_fields_second_endpoint(claimed->fields, claimed->fields_bytes);
    return (sl_endpoint_is_set(&second) && !sl_ip_and_port_equal(&second, &fast->self_second)) ||
           (sl_endpoint_is_set(&claimed->v4) && !sl_endpoint_equal(&claimed->v4, &fast->self_v4)) ||
           (sl_endpoint_is_set(&claimed->v6) && !sl_endpoint_equal(&claimed->v6, &fast->self_v6));
}

/*
 * Return true if an ALIVE record in an anti-entropy frame differs from the stored one. The caller
 * has checked that their incarnations are equal.
 */
static bool is_conflicting_claim(const struct sl_frame_ctx *ctx,
                                 const struct sl_record_prefix *record)
{
    const struct sl_store *store = sl_view_get_store(ctx->fast->view);
    if (record->type != SL_RECORD_ALIVE || !is_anti_entropy(ctx))
        return false;
    const struct sl_cold *cold =
        sl_store_cold_record(store, sl_store_find(store, record->id, NULL));
    const struct sl_identity identity = sl_record_body_identity(record);
    return cold != NULL && !sl_cold_equal(cold, &identity);
}

static bool is_update_about_self(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record)
{
    /*
     * Forward SYNC records that may describe this node's previous run: either its death, or an
     * ALIVE record with an identical state word if both runs started in the same second. A signed
     * reply to the join's query for this node's ID also shows whether that run had expired.
     */
    bool is_gone = record->type == SL_RECORD_DEAD || record->type == SL_RECORD_REMOVED;
    bool is_sync = ctx->frame->header.type == SL_FRAME_SYNC;
    bool is_queried =
        is_sync && sl_record_is_signed(record->at) && ctx->body.sync.first_id == record->id;
    bool is_predecessor = (is_gone || is_queried || record->word == ctx->self_word) && is_sync;
    bool is_above = record->word > ctx->self_word || is_own_id_at_other_address(ctx->fast, record);
    ctx->urgent |= is_above;
    return is_above || is_predecessor ||
           (record->word == ctx->self_word && is_conflicting_claim(ctx, record));
}

/*
 * Return true if `key` is not in the lane's duplicate cache. The key is added to the cache later,
 * when the frame is handed to the engine.
 */
static bool is_first_occurrence(struct sl_frame_ctx *ctx, uint64_t key)
{
    if (ctx->lane->confirmed[key >> 56] == key)
        return false;
    if (ctx->confirmed_count < SL_STEP_RECORDS_MAX)
        ctx->confirmed[ctx->confirmed_count++] = key;
    return true;
}

/*
 * Return true if this lane has not recently seen this SUSPECT or DEAD record from the same accuser.
 * The engine counts each distinct accuser as a confirmation (Lifeguard).
 */
static bool is_new_confirmation(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record)
{
    uint64_t key = sl_hash_mix(sl_hash_mix(sl_record_accuser_id(record), record->id), record->word);
    /*
     * Hash the signature too, so that a forged copy cannot suppress the real record as a duplicate.
     */
    for (uint32_t at = SL_RECORD_ACCUSATION_BYTES; at < record->length_bytes; at += 8)
        key = sl_hash_mix(key, sl_be64_load(record->at + at));
    return is_first_occurrence(ctx, key);
}

static bool is_removed(const struct sl_view *view, uint64_t id)
{
    uint32_t slot = sl_view_find(view, id, NULL);
    return slot == SL_SLOT_NONE || sl_view_is_removed(view, slot);
}

/* Return true if the ALIVE record supplies a signature that the stored one lacks. */
static bool supplies_missing_signature(const struct sl_fast *fast,
                                       const struct sl_record_prefix *claim)
{
    const struct sl_view *view = fast->view;
    if (!sl_record_is_signed(claim->at) || !(fast->signed_update_if_equal & 1u << SL_RECORD_ALIVE))
        return false;
    uint32_t slot = sl_view_find(view, claim->id, NULL);
    const struct sl_cold *cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(view, slot);
    return cold != NULL && cold->tail_bytes == 0;
}

/* Return true if the ALIVE record is current and the stored one of that incarnation is not. */
static bool supplies_current_claim(const struct sl_view *view, const struct sl_record_prefix *claim,
                                   uint64_t stored)
{
    if (claim->word == stored || claim->at[SL_RECORD_AT_HAS_LEFT] & SL_RECORD_MARK_OUTDATED)
        return false;
    const uint32_t slot = sl_view_find(view, claim->id, NULL);
    return slot != SL_SLOT_NONE && sl_view_is_claim_outdated(view, slot, stored);
}

static bool is_new_record(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record,
                          uint64_t stored)
{
    if (record->id == ctx->fast->self_id)
        return is_update_about_self(ctx, record);
    if (stored == 0)
        return record->type == SL_RECORD_ALIVE; /* only ALIVE can add an unknown member */
    if (record->word > stored)
        return true;
    if (record->type == SL_RECORD_ALIVE)
        return supplies_missing_signature(ctx->fast, record) || is_conflicting_claim(ctx, record) ||
               supplies_current_claim(ctx->fast->view, record, stored);
    if (record->type == SL_RECORD_REMOVED)
        return !is_removed(ctx->fast->view, record->id);
    return is_new_confirmation(ctx, record);
}

/* Prefetch the hash table entries of the members that these records describe. */
static void prefetch_member_entries(const struct sl_view *view, const uint8_t *at,
                                    const uint8_t *end)
{
    while (end - at >= SL_RECORD_PREFIX_BYTES) {
        uint32_t length = sl_be16_load(at + 2);
        if (length < SL_RECORD_HEAD_BYTES || length > (size_t)(end - at))
            return;
        sl_view_prefetch(view, sl_be64_load(at + SL_RECORD_AT_ID));
        at += length;
    }
}

void sl_fast_prefetch(const struct sl_fast *fast, const uint8_t *frame, uint32_t length_bytes)
{
    if (length_bytes < SL_HEADER_BYTES)
        return;
    uint32_t at = sl_frame_records_offset(frame[SL_HEADER_TYPE_AT]);
    if (at > length_bytes)
        return;
    prefetch_member_entries(fast->view, frame + at, frame + length_bytes);
    if (frame[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC_REQUEST)
        sl_sync_prefetch(fast, frame);
}

/* Slow path for a record that may be new. Return false if it is malformed. */
static __attribute__((noinline)) bool
filter_record(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record, uint64_t stored)
{
    if (!sl_record_body_is_valid(record))
        return false;
    bool has_space = ctx->new_count < SL_STEP_RECORDS_MAX &&
                     ctx->new_bytes + record->length_bytes <= ctx->fast->frame_bytes;
    if (record->word > __atomic_load_n(&ctx->fast->word_max, __ATOMIC_RELAXED)) {
        ctx->ahead_count++;
    } else if (!has_space) {
        ctx->over_count++;
    } else if (is_new_record(ctx, record, stored)) {
        (void)sl_frame_ctx_copy_record(ctx, record->at, record->length_bytes);
        ctx->new_count++;
    } else if (stored == 0 && record->id != ctx->fast->self_id) {
        ctx->unknown_count++;
    } else {
        ctx->stale_count++;
    }
    return true;
}

static bool is_zone_unreachable(const struct sl_fast *fast, uint64_t zone_id)
{
    const uint32_t end = __atomic_load_n(&fast->unreachable_end, __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < end; i++) {
        if (__atomic_load_n(&fast->unreachable_zones[i], __ATOMIC_RELAXED) == zone_id)
            return true;
    }
    return false;
}

/* Forward zone reports to the engine, except for zones already known to be unreachable. */
static __attribute__((noinline)) void filter_zone_reports(struct sl_frame_ctx *ctx,
                                                          struct sl_record_cursor cursor)
{
    uint64_t zone_id;
    for (uint32_t i = 0; i < SL_ZONE_REPORTS_MAX && sl_record_next_zone_report(&cursor, &zone_id);
         i++) {
        if (is_zone_unreachable(ctx->fast, zone_id))
            continue;
        uint8_t *out = ctx->input->records + ctx->new_bytes;
        uint32_t bytes = sl_record_write_zone_report(out, zone_id);
        ctx->new_bytes = (uint16_t)(ctx->new_bytes + bytes);
        ctx->to_engine = true;
    }
}

static __attribute__((noinline)) void filter_accuser_requests(struct sl_frame_ctx *ctx,
                                                              struct sl_record_cursor cursor)
{
    struct sl_want_accusers want;
    if (ctx->frame->header.type != SL_FRAME_GOSSIP ||
        sl_frame_ctx_sender(ctx)->trust < SL_SENDER_KNOWN)
        return;
    for (uint32_t i = 0; i < SL_WANT_ACCUSERS_MAX && sl_want_accusers_next(&cursor, &want); i++)
        ctx->to_engine |= sl_frame_ctx_copy_record(ctx, cursor.at - SL_WANT_ACCUSERS_BYTES,
                                                   SL_WANT_ACCUSERS_BYTES);
}

/*
 * Transitive records are gossiped onward even if their type is unknown. To prevent amplification,
 * accept them only from members with a validated address.
 */
static void filter_transitive_record(struct sl_frame_ctx *ctx, const uint8_t *at, uint32_t length)
{
    if (length > SL_TRANSITIVE_BYTES_MAX || ctx->new_bytes + length > ctx->fast->frame_bytes ||
        !sl_frame_ctx_sender_is_validated(ctx)) {
        sl_counter_add(&ctx->lane->counters->drops[SL_DROP_TRANSITIVE_REJECTED], 1);
        return;
    }
    uint64_t id = sl_be64_load(at + SL_RECORD_AT_ID), word = sl_be64_load(at + SL_RECORD_AT_WORD);
    if (is_first_occurrence(ctx, sl_hash_mix(sl_hash_mix(*at, id), word)))
        ctx->has_transitives = ctx->to_engine = sl_frame_ctx_copy_record(ctx, at, length);
}

/* Skip a non-membership record, forwarding it if transitive. Return its length, or 0 if invalid. */
static uint32_t filter_skippable_record(struct sl_frame_ctx *ctx, const uint8_t *at, size_t left)
{
    uint32_t length = sl_record_skippable_bytes(at, left);
    if (length >= SL_RECORD_PREFIX_BYTES && *at >= SL_RECORD_TRANSITIVE && !sl_record_is_state(*at))
        filter_transitive_record(ctx, at, length);
    return length;
}

/*
 * Maximum member lookups that are postponed while their second cache line is prefetched. At a load
 * factor of 2/3, about 9 of a frame's 100 lookups need one.
 */
#define DEFERRED_MAX 24

/*
 * A record is stale if its state word is below the stored one, or equal and its type is not in
 * `new_if_equal`. This is branchless, because a branch on the type would be mispredicted.
 */
static inline bool is_stale_record(uint32_t new_if_equal, uint8_t type, uint64_t word,
                                   uint64_t stored)
{
    return word < stored + (~(new_if_equal >> type) & 1);
}

/*
 * Return a bitmask of the record types that can carry new information even if their state word
 * equals the stored one.
 */
static inline uint32_t record_types_new_at_equal_word(const struct sl_frame_ctx *ctx)
{
    return SL_RECORDS_UPDATE_IF_EQUAL | (is_anti_entropy(ctx) ? 1u << SL_RECORD_ALIVE : 0);
}

/*
 * Like is_stale_record(). Where ALIVE records are checked for conflicts, only their incarnation
 * counts, so that the check includes suspected and dead members.
 */
static inline bool is_stale_unsigned_record(uint32_t new_if_equal, uint8_t type, uint64_t word,
                                            uint64_t stored)
{
    if (__builtin_expect(new_if_equal & 1u << SL_RECORD_ALIVE, 0) && type == SL_RECORD_ALIVE)
        return sl_word_incarnation(word) < sl_word_incarnation(stored);
    return is_stale_record(new_if_equal, type, word, stored);
}

/*
 * Filter the records whose member lookup was postponed for a prefetch. Return false if one is
 * malformed.
 */
static bool filter_deferred_records(struct sl_frame_ctx *ctx,
                                    const struct sl_record_prefix *deferred, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint64_t stored = sl_view_word(ctx->fast->view, deferred[i].id);
        if (is_stale_unsigned_record(record_types_new_at_equal_word(ctx), deferred[i].type,
                                     deferred[i].word, stored) &&
            deferred[i].id != ctx->fast->self_id)
            ctx->stale_count++;
        else if (!filter_record(ctx, &deferred[i], stored))
            return false;
    }
    return true;
}

/*
 * Filter a run of membership records. `exceeds_cache` is a compile-time constant that is true if
 * the member table exceeds the CPU caches. Only then does it help to prefetch and defer lookups.
 */
static inline __attribute__((always_inline)) bool
filter_member_records(struct sl_frame_ctx *ctx, struct sl_record_cursor *cursor, bool exceeds_cache)
{
    const struct sl_view *view = ctx->fast->view;
    const uint32_t new_if_equal = record_types_new_at_equal_word(ctx);
    uint64_t self_id = ctx->fast->self_id;
    const uint8_t *at = cursor->at, *end = cursor->end, *next;
    uint8_t type;
    uint64_t id, word;
    struct sl_record_prefix deferred[DEFERRED_MAX];
    uint32_t stale_count = 0, deferred_count = 0, length;

    for (; (length = sl_record_prefix_read(at, (size_t)(end - at), &type, &id, &word)) != 0;
         at = next) {
        next = at + length;
        uint64_t stored;
        if (!exceeds_cache || deferred_count == DEFERRED_MAX) {
            stored = sl_view_word(view, id);
        } else if (!sl_view_word_or_prefetch(view, id, &stored)) {
            deferred[deferred_count++] = (struct sl_record_prefix){at, id, word, length, type};
            continue;
        }
        if (__builtin_expect(
                is_stale_unsigned_record(new_if_equal, type, word, stored) && id != self_id, 1)) {
            stale_count++;
            continue;
        }
        /*
         * Prefetch for the remaining records, even if the table is small. Updates tend to come in
         * batches, and merging them evicts the table from the cache.
         */
        if (!exceeds_cache && !ctx->has_prefetched) {
            ctx->has_prefetched = true; /* the prefetch covers the rest of the frame */
            prefetch_member_entries(view, next, end);
        }
        struct sl_record_prefix record = {at, id, word, length, type};
        if (!filter_record(ctx, &record, stored))
            return false;
    }
    cursor->at = at;
    ctx->stale_count += stale_count;
    return !exceeds_cache || filter_deferred_records(ctx, deferred, deferred_count);
}

/*
 * Filter a run of signed records and advance the cursor. Only new records go on to signature
 * verification. A DEAD record that the member has already refuted is still passed to the engine
 * once; see lib/gossip/detect/accusation.c. Return false if a record is malformed.
 */
static __attribute__((noinline)) bool filter_signed(struct sl_frame_ctx *ctx,
                                                    struct sl_record_cursor *cursor)
{
    const uint32_t new_if_equal =
        ctx->fast->signed_update_if_equal | record_types_new_at_equal_word(ctx);
    struct sl_record_prefix r;
    while ((r.length_bytes = sl_record_signed_read(cursor->at, (size_t)(cursor->end - cursor->at),
                                                   &r.type, &r.id, &r.word)) != 0) {
        uint64_t stored = sl_view_word(ctx->fast->view, r.id);
        r.at = cursor->at;
        cursor->at += r.length_bytes;
        if (is_stale_record(new_if_equal, r.type, r.word, stored) && r.id != ctx->fast->self_id &&
            !sl_word_is_refuted_death(r.word, stored))
            ctx->stale_count++;
        else if (!filter_record(ctx, &r, stored))
            return false;
    }
    return true;
}

/* Filter a run of signed records, a run of items, or one skippable record. */
static inline __attribute__((always_inline)) bool
filter_other_records(struct sl_frame_ctx *ctx, struct sl_record_cursor *cursor)
{
    const uint8_t *start = cursor->at;
    if (*start < SL_RECORD_SKIPPABLE && !filter_signed(ctx, cursor))
        return false;
    if (cursor->at == start)
        cursor->at = filter_items(ctx, start, cursor->end);
    if (cursor->at == start)
        cursor->at += filter_skippable_record(ctx, start, (size_t)(cursor->end - start));
    return cursor->at != start;
}

bool sl_frame_ctx_filter_records(struct sl_frame_ctx *ctx)
{
    const struct sl_frame_io *io = ctx->io;
    struct sl_record_cursor cursor = {io->bytes + ctx->records_at, io->bytes + io->length_bytes};
    if (*cursor.at == SL_RECORD_ZONE_REPORT) /* the caller ensures a nonempty record area */
        filter_zone_reports(ctx, cursor);
    else if (*cursor.at >= SL_RECORD_SUMMARY && *cursor.at <= SL_RECORD_WANT_ITEMS)
        filter_state_preamble(ctx, cursor);
    else if (*cursor.at == SL_RECORD_WANT_ACCUSERS)
        filter_accuser_requests(ctx, cursor);
    bool exceeds_cache = sl_view_exceeds_cache(ctx->fast->view);
    for (;;) {
        const bool is_valid = exceeds_cache ? filter_member_records(ctx, &cursor, true)
                                            : filter_member_records(ctx, &cursor, false);
        if (!is_valid)
            return false;
        if (__builtin_expect(cursor.at == cursor.end, 1))
            return true;
        if (!filter_other_records(ctx, &cursor))
            return false;
    }
}
