/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The engine of a synthetic next version. It has a new request, and three extra record types that
 * current nodes skip (HINT), forward (NOTE), or reject (ORDER). Replaces
 * lib/engine/upcalls.c.
 */
#define sl_piggybacks piggybacks_of_this_version
#define sl_modules    modules_of_this_version
#include "lib/engine/upcalls.c"
#undef sl_piggybacks
#undef sl_modules

struct later_state later_state;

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
    if (later_state.ignores_abilities && frame[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP &&
        (e->now_ns >> 28 & 3) == 0)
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

/* Return the claim of another member, or an empty claim if there is none. */
static struct sl_identity peer_claim(const struct sl_engine *e, uint32_t slot)
{
    if (slot == SL_SLOT_NONE || slot == e->self_slot)
        return (struct sl_identity){.fields_bytes = 0};
    return sl_cold_identity(sl_view_cold_record(e->view, slot));
}

/* Report a NOTE as a member update if its originator's claim has the new field. */
void later_read_note(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes)
{
    const uint32_t slot = sl_view_find(e->view, sl_be64_load(record + 4), NULL);
    const struct sl_identity claim = peer_claim(e, slot);
    if (length_bytes == SL_RECORD_PREFIX_BYTES + 4 && later_claim_has_new_field(&claim)) {
        uint64_t word = sl_view_slot_word(e->view, slot);
        __atomic_add_fetch(&later_state.notes, 1, __ATOMIC_RELAXED);
        sl_member_emit_event(e, SL_EVENT_MEMBER_UPDATED, slot, word, word, 0);
    }
}

static void send_to_source(struct sl_engine *e, const struct sl_input *input, uint8_t type)
{
    struct sl_buffer buffer;
    uint32_t length_bytes;
    if (!sl_engine_alloc_frame(e, type, 0, &buffer, &length_bytes))
        return;
    memset(buffer.bytes + SL_HEADER_BYTES, 0, length_bytes - SL_HEADER_BYTES);
    sl_engine_send_to_member(e, &buffer, length_bytes, SL_CLASS_BULK, &input->from,
                             input->header.sender_id);
}

/*
 * Return whether the sender of an ACK can parse ECHO_REQUEST. The stored claim must have the ACK's
 * state word, because an earlier claim may predate a rollback.
 */
static bool sender_supports_echo(const struct sl_engine *e, const struct sl_input *ack)
{
    const uint32_t slot = sl_view_find(e->view, ack->header.sender_id, NULL);
    const struct sl_identity claim = peer_claim(e, slot);
    return later_claim_has_ability(&claim) && ack->body.probe.target_id == ack->header.sender_id &&
           ack->body.probe.target_word == sl_view_slot_word(e->view, slot);
}

/* Follow each successful probe with an ECHO_REQUEST, and reply to those of other members. */
static void exchange_echoes(struct sl_engine *e, const struct sl_input *input)
{
    const uint8_t type = input->header.type;
    if (type == SL_FRAME_ACK && (later_state.ignores_abilities || sender_supports_echo(e, input)))
        send_to_source(e, input, LATER_FRAME_ECHO_REQUEST);
    else if (type == LATER_FRAME_ECHO_REQUEST)
        send_to_source(e, input, LATER_FRAME_ECHO);
    else if (type == LATER_FRAME_ECHO)
        __atomic_add_fetch(&later_state.echoes, 1, __ATOMIC_RELAXED);
}

static const struct sl_module echo_module = {.after_frame = exchange_echoes};
const struct sl_module *const sl_modules[] = {SL_MODULES(MODULE)(&echo_module), NULL};
