/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/store/diff/lacking.h"
#include "lib/wire/record_body.h"
#include "lib/wire/state_record.h"

/* ---- records of members' state, which lie between those about members and parcels ---- */

/* Least time between two summaries of a kind that the engine gets, because every frame of state has
 * one. */
#define SUMMARY_INTERVAL_NS 100000000ull

static void take_summary(struct sl_frame_ctx *ctx, struct sl_record_cursor cursor)
{
    struct sl_lane *lane = ctx->lane;
    struct sl_summary summary;
    if (!sl_summary_read(cursor.at, cursor.end, &summary) || summary.kind >= SL_STORE_KINDS)
        return;
    uint64_t *reported_ns = &lane->summary_reported_ns[summary.kind];
    if (*reported_ns != 0 && ctx->now_ns - *reported_ns < SUMMARY_INTERVAL_NS)
        return;
    *reported_ns = ctx->now_ns;
    ctx->to_engine |= sl_frame_ctx_keep(ctx, cursor.at, SL_SUMMARY_BYTES);
}

/* This interval keeps the merging of samples at less than a hundredth of the engine's time. Losing
 * some does no harm. */
#define SAMPLES_INTERVAL_NS 2000000ull

/* Samples follow the summary. */
static void take_samples(struct sl_frame_ctx *ctx, struct sl_record_cursor cursor)
{
    struct sl_lane *lane = ctx->lane;
    const uint8_t *at =
        cursor.at + sl_record_skippable_bytes(cursor.at, (size_t)(cursor.end - cursor.at));
    uint32_t length = sl_samples_bytes(at, cursor.end);
    if (length == 0 || ctx->fast->stores[SL_STORE_SOFT] == NULL ||
        ctx->now_ns - lane->samples_reported_ns < SAMPLES_INTERVAL_NS ||
        sl_frame_ctx_sender(ctx)->standing < SL_STANDING_KNOWN)
        return;
    lane->samples_reported_ns = ctx->now_ns;
    ctx->to_engine |= sl_frame_ctx_keep(ctx, at, length);
}

static void take_haves(struct sl_frame_ctx *ctx, struct sl_record_cursor cursor)
{
    struct sl_haves haves;
    while (sl_haves_next(&cursor, &haves)) {
        const struct sl_store *store =
            haves.kind < SL_STORE_KINDS ? ctx->fast->stores[haves.kind] : NULL;
        if (store == NULL || sl_frame_ctx_sender(ctx)->standing < SL_STANDING_KNOWN)
            continue;
        if (haves.type == SL_RECORD_HAVE)
            sl_lacking_filter(store, &haves);
        uint32_t bytes = sl_haves_write(ctx->input->records + ctx->novel_bytes,
                                        ctx->fast->frame_bytes - ctx->novel_bytes, &haves);
        ctx->novel_bytes = (uint16_t)(ctx->novel_bytes + bytes);
        ctx->to_engine |= bytes != 0;
    }
}

/* Handles the records before state records: hands the summary to the engine, now and then, and
 * HAVEs of items that this node lacks or is asked for. */
static void pass_take_state_head(struct sl_frame_ctx *ctx, struct sl_record_cursor cursor)
{
    take_summary(ctx, cursor);
    take_samples(ctx, cursor);
    take_haves(ctx, cursor);
}

/* Takes an item that is news, but only from members at their addresses, so that no unvalidated
 * sender's frame becomes many. */
static __attribute__((noinline)) void take_state(struct sl_frame_ctx *ctx, const uint8_t *at,
                                                 uint32_t length)
{
    if (sl_frame_ctx_sender(ctx)->standing < SL_STANDING_KNOWN) {
        sl_count(&ctx->lane->counters->drops[SL_DROP_TRANSITIVE_REJECTED], 1);
        return;
    }
    if (ctx->novel_count == SL_STEP_RECORDS_MAX || !sl_frame_ctx_keep(ctx, at, length)) {
        ctx->over_count++;
        return;
    }
    ctx->novel_count++;
    ctx->has_transitives = true;
}

/* Anti-entropy frames are checked for conflicting contents. Most records in other frames are
 * duplicates, which must cost no more than a lookup. */
static bool is_anti_entropy(const struct sl_frame_ctx *ctx)
{
    const uint8_t type = ctx->frame->header.type;
    return type >= SL_FRAME_SYNC_REQUEST && type != SL_FRAME_PULL;
}

/* Checks whether a live item differs from the stored item with the same word. */
static __attribute__((noinline)) bool is_conflicting_item(const struct sl_store *store,
                                                          const uint8_t *at, uint32_t length)
{
    struct sl_state_record r;
    if (!sl_state_record_read(at, length, &r) || r.word & SL_ITEM_DELETED)
        return false;
    uint64_t held;
    const uint32_t slot = sl_store_find(store, r.id, &held);
    return r.word == (held & ~(uint64_t)SL_ITEM_HIDDEN) &&
           sl_store_compare_content(store, slot,
                                    sl_state_content_hash(&store->config.cluster, &r)) != 0;
}

/* Takes records of this type up to the first other one. Returns where that begins. */
static const uint8_t *filter_state(struct sl_frame_ctx *ctx, const uint8_t *at, const uint8_t *end,
                                   enum sl_store_kind kind)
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
        const uint64_t held = store != NULL ? sl_table_word(&store->table, id) : 0;
        /* Anti-entropy skips the items of a dead originator, so gossip has to break their ties. */
        const bool may_conflict = checks_content || (held & SL_ITEM_HIDDEN) != 0;
        if (store == NULL ||
            (word <= held && !(may_conflict && is_conflicting_item(store, at, length))))
            stale_count++;
        else
            take_state(ctx, at, length);
    }
    ctx->stale_count += stale_count;
    return at;
}

/* Sorts records of members' state in the same way, from `at` up to the first other
 * record. Returns where that begins. */
static const uint8_t *pass_filter_state(struct sl_frame_ctx *ctx, const uint8_t *at,
                                        const uint8_t *end)
{
    switch (*at) {
#define FILTER(number, name, kind) \
    case number:                   \
        return filter_state(ctx, at, end, kind);
        SL_STATE_RECORDS(FILTER)
#undef FILTER
    default:
        return at;
    }
}

/* ---- records about members, and the pass over a whole frame ---- */

/* A claim with another address than this node's is another node's, whatever its incarnation. */
static bool is_foreign_claim(const struct sl_fast *fast, const struct sl_record_prefix *record)
{
    struct sl_record_cursor cursor = {record->at, record->at + record->length_bytes};
    struct sl_record claim;
    enum sl_wire_error error;
    if (record->type != SL_RECORD_ALIVE || !sl_record_next(&cursor, &claim, &error))
        return false;
    const struct sl_identity *claimed = &claim.identity;
    const struct sl_endpoint second = sl_fields_second(claimed->fields, claimed->fields_bytes);
    return (sl_endpoint_is_set(&second) && !sl_ip_and_port_equal(&second, &fast->self_second)) ||
           (sl_endpoint_is_set(&claimed->v4) && !sl_endpoint_equal(&claimed->v4, &fast->self_v4)) ||
           (sl_endpoint_is_set(&claimed->v6) && !sl_endpoint_equal(&claimed->v6, &fast->self_v6));
}

/* Checks whether a record is a claim that differs from the stored one. The words must be equal. */
static bool is_conflicting_claim(const struct sl_frame_ctx *ctx,
                                 const struct sl_record_prefix *record)
{
    const struct sl_store *store = sl_view_store(ctx->fast->view);
    if (record->type != SL_RECORD_ALIVE || !is_anti_entropy(ctx))
        return false;
    const struct sl_cold *cold = sl_store_cold(store, sl_store_find(store, record->id, NULL));
    const struct sl_identity identity = sl_record_body_identity(record);
    return cold != NULL && !sl_cold_equal(cold, &identity);
}

static bool is_news_of_self(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record)
{
    /* The answer to a joiner may show the last life of its name: its death, or a claim with this
       life's word, if both began in one second. */
    bool is_gone = record->type == SL_RECORD_DEAD || record->type == SL_RECORD_REMOVED;
    bool is_predecessor =
        (is_gone || record->word == ctx->self_word) && ctx->frame->header.type == SL_FRAME_SYNC;
    bool is_above = record->word > ctx->self_word || is_foreign_claim(ctx->fast, record);
    ctx->urgent |= is_above;
    return is_above || is_predecessor ||
           (record->word == ctx->self_word && is_conflicting_claim(ctx, record));
}

/* Is the key new to this lane? Remembers it as handed to the engine. */
static bool is_first(struct sl_frame_ctx *ctx, uint64_t key)
{
    if (ctx->lane->confirmed[key >> 56] == key)
        return false;
    if (ctx->confirmed_count < SL_STEP_RECORDS_MAX)
        ctx->confirmed[ctx->confirmed_count++] = key;
    return true;
}

/* The word is held already. A further accuser shortens the suspicion, but each counts once. */
static bool is_new_confirmation(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record)
{
    uint64_t key = sl_mix(sl_mix(sl_record_accuser_id(record), record->id), record->word);
    /* A forged signature must not hide the real one. */
    for (uint32_t at = SL_RECORD_ACCUSATION_BYTES; at < record->length_bytes; at += 8)
        key = sl_mix(key, sl_be64_load(record->at + at));
    return is_first(ctx, key);
}

static bool is_removed(const struct sl_view *view, uint64_t id)
{
    uint32_t slot = sl_view_find(view, id, NULL);
    return slot == SL_SLOT_NONE || sl_view_is_removed(view, slot);
}

/* Is a claim with this word known, but not its signature? */
static bool adds_signature(const struct sl_fast *fast, const struct sl_record_prefix *claim)
{
    const struct sl_view *view = fast->view;
    if (!sl_record_is_signed(claim->at) || !(fast->signed_news_if_equal & 1u << SL_RECORD_ALIVE))
        return false;
    uint32_t slot = sl_view_find(view, claim->id, NULL);
    const struct sl_cold *cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold(view, slot);
    return cold != NULL && cold->tail_bytes == 0;
}

static bool is_news(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record, uint64_t held)
{
    if (record->id == ctx->fast->self_id)
        return is_news_of_self(ctx, record);
    if (held == 0)
        return record->type == SL_RECORD_ALIVE; /* an accusation adds no member */
    if (record->word > held)
        return true;
    if (record->type == SL_RECORD_ALIVE)
        return adds_signature(ctx->fast, record) || is_conflicting_claim(ctx, record);
    if (record->type == SL_RECORD_REMOVED)
        return !is_removed(ctx->fast->view, record->id);
    return is_new_confirmation(ctx, record);
}

/* Prefetches the cells of the members that these records are about. */
static void prefetch_cells(const struct sl_view *view, const uint8_t *at, const uint8_t *end)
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
    uint32_t at = sl_frame_records_at(frame[SL_HEADER_TYPE_AT]);
    if (at > length_bytes)
        return;
    prefetch_cells(fast->view, frame + at, frame + length_bytes);
    if (frame[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC_REQUEST)
        sl_sync_prefetch(fast, frame);
}

/* Sorts a record that is not plainly stale. false: malformed. */
static __attribute__((noinline)) bool
filter_record(struct sl_frame_ctx *ctx, const struct sl_record_prefix *record, uint64_t held)
{
    if (!sl_record_body_is_good(record))
        return false;
    bool room = ctx->novel_count < SL_STEP_RECORDS_MAX &&
                ctx->novel_bytes + record->length_bytes <= ctx->fast->frame_bytes;
    if (record->word > __atomic_load_n(&ctx->fast->word_most, __ATOMIC_RELAXED)) {
        ctx->ahead_count++;
    } else if (!room) {
        ctx->over_count++;
    } else if (is_news(ctx, record, held)) {
        (void)sl_frame_ctx_keep(ctx, record->at, record->length_bytes);
        ctx->novel_count++;
    } else if (held == 0 && record->id != ctx->fast->self_id) {
        ctx->unknown_count++;
    } else {
        ctx->stale_count++;
    }
    return true;
}

static bool is_decided(const struct sl_fast *fast, uint64_t zone_id)
{
    const uint32_t end = __atomic_load_n(&fast->unreachable_end, __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < end; i++) {
        if (__atomic_load_n(&fast->unreachable_zones[i], __ATOMIC_RELAXED) == zone_id)
            return true;
    }
    return false;
}

/* A zone report is news until this node itself has found the zone unreachable. */
static __attribute__((noinline)) void take_zone_reports(struct sl_frame_ctx *ctx,
                                                        struct sl_record_cursor cursor)
{
    uint64_t zone_id;
    for (uint32_t i = 0; i < SL_ZONE_REPORTS_MAX && sl_record_next_zone_report(&cursor, &zone_id);
         i++) {
        if (is_decided(ctx->fast, zone_id))
            continue;
        uint8_t *out = ctx->input->records + ctx->novel_bytes;
        uint32_t bytes = sl_record_write_zone_report(out, zone_id);
        ctx->novel_bytes = (uint16_t)(ctx->novel_bytes + bytes);
        ctx->to_engine = true;
    }
}

/* Parcels are passed on only for validated members, so an unvalidated sender's one frame never
 * becomes many. */
static void take_transitive(struct sl_frame_ctx *ctx, const uint8_t *at, uint32_t length)
{
    if (length > SL_TRANSITIVE_BYTES_MAX || ctx->novel_bytes + length > ctx->fast->frame_bytes ||
        !sl_frame_ctx_sender_is_validated(ctx)) {
        sl_count(&ctx->lane->counters->drops[SL_DROP_TRANSITIVE_REJECTED], 1);
        return;
    }
    uint64_t id = sl_be64_load(at + SL_RECORD_AT_ID), word = sl_be64_load(at + SL_RECORD_AT_WORD);
    if (is_first(ctx, sl_mix(sl_mix(*at, id), word)))
        ctx->has_transitives = ctx->to_engine = sl_frame_ctx_keep(ctx, at, length);
}

/* Takes a record that is not about a member. Returns its length; 0: there is none. */
static uint32_t take_other(struct sl_frame_ctx *ctx, const uint8_t *at, size_t left)
{
    uint32_t length = sl_record_skippable_bytes(at, left);
    if (length >= SL_RECORD_PREFIX_BYTES && *at >= SL_RECORD_TRANSITIVE && !sl_record_is_state(*at))
        take_transitive(ctx, at, length);
    return length;
}

/* About nine of a frame's hundred records are about members outside their home line if the table is
 * two thirds full. */
#define LATE_MAX 24

/* Stale = not greater than the held word, except an equal word of some types. One comparison,
 * because a branch on the record's type would be mispredicted. */
static inline bool is_stale_but(uint32_t news_if_equal, uint8_t type, uint64_t word, uint64_t held)
{
    return word < held + (~(news_if_equal >> type) & 1);
}

/* Returns a bit for each record type that can be an update even if its word is already known. */
static inline uint32_t types_new_if_equal(const struct sl_frame_ctx *ctx)
{
    return SL_RECORDS_NEWS_IF_EQUAL | (is_anti_entropy(ctx) ? 1u << SL_RECORD_ALIVE : 0);
}

/* late: records whose look-ups have waited for memory. */
static bool filter_late(struct sl_frame_ctx *ctx, const struct sl_record_prefix *late,
                        uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint64_t held = sl_view_word(ctx->fast->view, late[i].id);
        if (is_stale_but(types_new_if_equal(ctx), late[i].type, late[i].word, held) &&
            late[i].id != ctx->fast->self_id)
            ctx->stale_count++;
        else if (!filter_record(ctx, &late[i], held))
            return false;
    }
    return true;
}

/* Takes records about members up to the first other one. Compiled twice, because deferring look-ups
 * pays only if the table exceeds the caches. */
static inline __attribute__((always_inline)) bool
filter(struct sl_frame_ctx *ctx, struct sl_record_cursor *cursor, bool is_far)
{
    const struct sl_view *view = ctx->fast->view;
    const uint32_t news_if_equal = types_new_if_equal(ctx);
    uint64_t self_id = ctx->fast->self_id;
    const uint8_t *at = cursor->at, *end = cursor->end, *next;
    uint8_t type;
    uint64_t id, word;
    struct sl_record_prefix late[LATE_MAX];
    uint32_t stale_count = 0, late_count = 0, length;

    for (; (length = sl_record_prefix_read(at, (size_t)(end - at), &type, &id, &word)) != 0;
         at = next) {
        next = at + length;
        uint64_t held;
        if (!is_far || late_count == LATE_MAX) {
            held = sl_view_word(view, id);
        } else if (!sl_view_word_or_prefetch(view, id, &held)) {
            late[late_count++] = (struct sl_record_prefix){at, id, word, length, type};
            continue;
        }
        if (__builtin_expect(is_stale_but(news_if_equal, type, word, held) && id != self_id, 1)) {
            stale_count++;
            continue;
        }
        /* News seldom comes alone, and merging it evicts even a small table from the caches. */
        if (!is_far && !ctx->has_prefetched) {
            ctx->has_prefetched = true; /* once a frame, because this walks the rest of it */
            prefetch_cells(view, next, end);
        }
        struct sl_record_prefix record = {at, id, word, length, type};
        if (!filter_record(ctx, &record, held))
            return false;
    }
    cursor->at = at;
    ctx->stale_count += stale_count;
    return !is_far || filter_late(ctx, late, late_count);
}

/* Takes signed records up to the first other record, and moves the cursor there. They are compared
 * like other records; signatures are checked only if there is news. A refuted death counts as news
 * once, for the reason in lib/gossip/detect/accusation.c. false: malformed. */
static __attribute__((noinline)) bool filter_signed(struct sl_frame_ctx *ctx,
                                                    struct sl_record_cursor *cursor)
{
    const uint32_t news_if_equal = ctx->fast->signed_news_if_equal | types_new_if_equal(ctx);
    struct sl_record_prefix r;
    while ((r.length_bytes = sl_record_signed_read(cursor->at, (size_t)(cursor->end - cursor->at),
                                                   &r.type, &r.id, &r.word)) != 0) {
        uint64_t held = sl_view_word(ctx->fast->view, r.id);
        r.at = cursor->at;
        cursor->at += r.length_bytes;
        if (is_stale_but(news_if_equal, r.type, r.word, held) && r.id != ctx->fast->self_id &&
            !sl_word_is_refuted_death(r.word, held))
            ctx->stale_count++;
        else if (!filter_record(ctx, &r, held))
            return false;
    }
    return true;
}

bool sl_frame_ctx_filter(struct sl_frame_ctx *ctx)
{
    const struct sl_frame_io *io = ctx->io;
    struct sl_record_cursor cursor = {io->bytes + ctx->records_at, io->bytes + io->length_bytes};
    if (*cursor.at == SL_RECORD_ZONE_REPORT) /* may be read: the frame has records */
        take_zone_reports(ctx, cursor);
    else if (*cursor.at >= SL_RECORD_SUMMARY && *cursor.at <= SL_RECORD_WANT_ITEMS)
        pass_take_state_head(ctx, cursor);
    bool is_far = sl_view_is_far(ctx->fast->view);
    while (is_far ? filter(ctx, &cursor, true) : filter(ctx, &cursor, false)) {
        if (__builtin_expect(cursor.at == cursor.end, 1))
            return true;
        const uint8_t *before = cursor.at;
        if (*cursor.at < SL_RECORD_SKIPPABLE && !filter_signed(ctx, &cursor))
            return false;
        if (cursor.at != before)
            continue;
        const uint8_t *next = pass_filter_state(ctx, cursor.at, cursor.end);
        if (next != cursor.at) {
            cursor.at = next;
            continue;
        }
        uint32_t length = take_other(ctx, cursor.at, (size_t)(cursor.end - cursor.at));
        if (length == 0)
            return false;
        cursor.at += length;
    }
    return false;
}
