/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulates a future library version with three extra record types, which current nodes skip
 * (HINT), forward (NOTE), or reject (ORDER). Replaces lib/gossip/engine/upcalls.c.
 */
#define sl_piggybacks piggybacks_of_this_version
#include "lib/gossip/engine/upcalls.c"
#undef sl_piggybacks

#define HINT_TYPE  190 /* older nodes skip it */
#define HINT_BYTES 12

/*
 * Publish this member's NOTE record. Its version increases about every two seconds, so that late
 * joiners receive it too.
 */
static void publish_note_record(struct sl_engine *e)
{
    uint8_t record[SL_RECORD_PREFIX_BYTES + 4] = {SL_RECORD_NOTE, 0, 0, sizeof(record)};
    sl_be64_store(record + 4, e->self_id);
    sl_be64_store(record + 12, e->now_ns >> 31);
    memcpy(record + SL_RECORD_PREFIX_BYTES, "note", 4);
    sl_transitives_merge(e, record, sizeof(record));
}

static uint32_t write_hint(uint8_t *out)
{
    memset(out, 0xff, HINT_BYTES);
    sl_be32_store(out, (uint32_t)HINT_TYPE << 24 | HINT_BYTES);
    return HINT_BYTES;
}

static uint32_t write_order(const struct sl_engine *e, uint8_t *out)
{
    sl_be32_store(out, (uint32_t)SL_RECORD_ORDER << 24 | SL_RECORD_ACCUSATION_BYTES);
    sl_be64_store(out + 4, e->self_id);
    sl_be64_store(out + 12, sl_word_with_status(e->self_word, SL_ALIVE));
    sl_be64_store(out + 20, ~e->self_id);
    return SL_RECORD_ACCUSATION_BYTES;
}

/* Only some GOSSIP frames get an ORDER record, because older nodes drop those frames. */
static uint32_t append_records(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes)
{
    if (e->phase != SL_PHASE_MEMBER)
        return length_bytes;
    publish_note_record(e);
    length_bytes += write_hint(frame + length_bytes);
    if (frame[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP && (e->now_ns >> 28 & 3) == 0)
        length_bytes += write_order(e, frame + length_bytes);
    return length_bytes;
}

static bool never_has_updates(const struct sl_engine *e)
{
    (void)e;
    return false;
}

const struct sl_piggyback sl_piggybacks[] = {
    {sl_zone_reports_write, sl_zone_has_new_reports},
    {append_records, never_has_updates},
    {NULL, NULL},
};

/* ORDER has no effect. The test only needs this version to accept the frame. */
void later_handle_order(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *r)
{
    (void)e, (void)source, (void)r;
}

static bool has_capability(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_identity claim = sl_cold_identity(sl_view_cold_record(e->view, slot));
    const uint8_t *fields = (const uint8_t *)claim.fields;
    for (uint32_t at = 0; at < claim.fields_bytes; at += 2u + fields[at + 1]) {
        if (fields[at] == SL_FIELD_ABILITIES && fields[at + 1] > 0)
            return (fields[at + 2] & SL_ABILITIES) != 0;
    }
    return false;
}

/* Report a NOTE as a member update if its originator advertises the capability. */
void later_read_note(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes)
{
    uint32_t slot = sl_view_find(e->view, sl_be64_load(record + 4), NULL);
    if (length_bytes == SL_RECORD_PREFIX_BYTES + 4 && slot != SL_SLOT_NONE &&
        slot != e->self_slot && has_capability(e, slot)) {
        uint64_t word = sl_view_slot_word(e->view, slot);
        sl_member_emit_event(e, SL_EVENT_MEMBER_UPDATED, slot, word, word, 0);
    }
}
