/* SPDX-License-Identifier: BSD-3-Clause */
/* Records of members' state, which lie between those about members and parcels. */
#include "lib/fastpath/pass_private.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/store/diff/lacking.h"
#include "lib/wire/state_record.h"

/* Least time between two summaries of a kind that the engine gets, because every frame of state has
 * one. */
#define SUMMARY_INTERVAL_NS 100000000ull

static void take_summary(struct sl_pass *pass, struct sl_record_cursor cursor)
{
    struct sl_lane *lane = pass->lane;
    struct sl_summary summary;
    if (!sl_summary_read(cursor.at, cursor.end, &summary) || summary.kind >= SL_STORE_KINDS)
        return;
    uint64_t *reported_ns = &lane->summary_reported_ns[summary.kind];
    if (*reported_ns != 0 && pass->now_ns - *reported_ns < SUMMARY_INTERVAL_NS)
        return;
    *reported_ns = pass->now_ns;
    pass->to_engine |= sl_pass_keep(pass, cursor.at, SL_SUMMARY_BYTES);
}

/* This interval keeps the merging of samples at less than a hundredth of the engine's time. Losing
 * some does no harm. */
#define SAMPLES_INTERVAL_NS 2000000ull

/* Samples follow the summary. */
static void take_samples(struct sl_pass *pass, struct sl_record_cursor cursor)
{
    struct sl_lane *lane = pass->lane;
    const uint8_t *at =
        cursor.at + sl_record_skippable_bytes(cursor.at, (size_t)(cursor.end - cursor.at));
    uint32_t length = sl_samples_bytes(at, cursor.end);
    if (length == 0 || pass->fast->stores[SL_STORE_SOFT] == NULL ||
        pass->now_ns - lane->samples_reported_ns < SAMPLES_INTERVAL_NS ||
        sl_pass_sender(pass)->standing < SL_STANDING_KNOWN)
        return;
    lane->samples_reported_ns = pass->now_ns;
    pass->to_engine |= sl_pass_keep(pass, at, length);
}

static void take_notes(struct sl_pass *pass, struct sl_record_cursor cursor)
{
    struct sl_notes notes;
    while (sl_notes_next(&cursor, &notes)) {
        const struct sl_store *store =
            notes.kind < SL_STORE_KINDS ? pass->fast->stores[notes.kind] : NULL;
        if (store == NULL || sl_pass_sender(pass)->standing < SL_STANDING_KNOWN)
            continue;
        if (notes.type == SL_RECORD_HAVE)
            sl_lacking_filter(store, &notes);
        uint32_t bytes = sl_notes_write(pass->input->records + pass->novel_bytes,
                                        pass->fast->frame_bytes - pass->novel_bytes, &notes);
        pass->novel_bytes = (uint16_t)(pass->novel_bytes + bytes);
        pass->to_engine |= bytes != 0;
    }
}

void sl_pass_take_state_head(struct sl_pass *pass, struct sl_record_cursor cursor)
{
    take_summary(pass, cursor);
    take_samples(pass, cursor);
    take_notes(pass, cursor);
}

/* Takes an item that is news, but only from members at their addresses, so that no stranger's frame
 * becomes many. */
static __attribute__((noinline)) void take_state(struct sl_pass *pass, const uint8_t *at,
                                                 uint32_t length)
{
    if (sl_pass_sender(pass)->standing < SL_STANDING_KNOWN) {
        sl_count(&pass->lane->counters->drops[SL_DROP_PARCEL_REFUSED], 1);
        return;
    }
    if (pass->novel_count == SL_STEP_RECORDS_MAX || !sl_pass_keep(pass, at, length)) {
        pass->over_count++;
        return;
    }
    pass->novel_count++;
    pass->has_parcels = true;
}

/* Takes records of this type up to the first other one. Returns where that begins. */
static const uint8_t *filter_state(struct sl_pass *pass, const uint8_t *at, const uint8_t *end,
                                   enum sl_store_kind kind)
{
    const struct sl_store *store = pass->fast->stores[kind];
    const uint8_t type = *at;
    uint32_t length, stale_count = 0;
    for (; end - at >= SL_STATE_HEAD_BYTES && *at == type; at += length) {
        length = sl_be16_load(at + 2);
        if (length < SL_STATE_HEAD_BYTES || length > (size_t)(end - at))
            break;
        uint64_t id = sl_be64_load(at + SL_RECORD_AT_ID);
        uint64_t word = sl_be64_load(at + SL_RECORD_AT_WORD);
        if (store == NULL || word <= sl_table_word(&store->table, id))
            stale_count++;
        else
            take_state(pass, at, length);
    }
    pass->stale_count += stale_count;
    return at;
}

const uint8_t *sl_pass_filter_state(struct sl_pass *pass, const uint8_t *at, const uint8_t *end)
{
    switch (*at) {
#define FILTER(number, name, kind) \
    case number:                   \
        return filter_state(pass, at, end, kind);
        SL_STATE_RECORDS(FILTER)
#undef FILTER
    default:
        return at;
    }
}
