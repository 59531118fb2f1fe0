/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/owned/notes.h"

#include "lib/compare/lacking.h"
#include "lib/owned/owned_state.h"

/* ---- asking ---- */

/* How long this node waits for an answer before it asks another member. */
static uint64_t patience_ns(const struct sl_engine *e)
{
    return e->config.probe_try_interval_ns + e->config.gossip_interval_ns;
}

static bool was_asked(const struct sl_engine *e, const struct sl_owned *o, struct sl_note note)
{
    const struct sl_asked *asked = &o->asked[note.id_high % SL_ASKED_MAX];
    return asked->at_ns != 0 && e->now_ns - asked->at_ns < patience_ns(e) &&
           asked->note.id_high == note.id_high && asked->note.time == note.time;
}

bool sl_notes_has_asked(const struct sl_owned *o, const struct sl_state_record *r)
{
    struct sl_note note = sl_note_of(r->id, r->word);
    const struct sl_asked *asked = &o->asked[note.id_high % SL_ASKED_MAX];
    return asked->at_ns != 0 && asked->note.id_high == note.id_high &&
           asked->note.time == note.time;
}

static void ask(struct sl_engine *e, struct sl_owned *o, const struct sl_endpoint *from,
                struct sl_notes *notes)
{
    struct sl_buffer buffer;
    uint32_t length;
    uint8_t kept = 0;
    sl_lacking_filter(&o->store, notes);
    for (uint32_t i = 0; i < notes->count; i++) {
        if (!was_asked(e, o, notes->all[i]))
            notes->all[kept++] = notes->all[i];
    }
    notes->count = kept;
    notes->type = SL_RECORD_WANT_ITEMS;
    if (kept == 0 || !sl_engine_begin(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    for (uint32_t i = 0; i < kept; i++)
        o->asked[notes->all[i].id_high % SL_ASKED_MAX] =
            (struct sl_asked){e->now_ns, notes->all[i]};
    length += sl_notes_write(buffer.bytes + length, e->config.frame_bytes - length, notes);
    sl_engine_send(e, &buffer, length, sl_owned_class(o), from, 1);
}

/* ---- answering ---- */

static void answer(struct sl_engine *e, struct sl_owned *o, const struct sl_endpoint *from,
                   uint32_t path_bytes, const struct sl_notes *notes)
{
    struct sl_buffer buffer;
    uint32_t length, limit = path_bytes;
    bool has_room = sl_owned_is_hard(o) ? sl_budget_hard(e) > 0 : sl_budget_soft_answer(e);
    if (!has_room || !sl_engine_begin(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    for (uint32_t i = 0; i < notes->count; i++) {
        struct sl_table_item item;
        if (sl_lacking_find(&o->store, notes->all[i], &item))
            length += sl_owned_write_slot(e, o, item.slot, buffer.bytes + length, limit - length);
    }
    sl_rounds_charge(e, o, length);
    sl_engine_send(e, &buffer, length, sl_owned_class(o), from, 1);
}

void sl_notes_heard(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_notes notes;
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    while (slot != SL_SLOT_NONE && sl_notes_next(&cursor, &notes)) {
        bool is_kind = notes.kind > SL_STORE_MEMBERS && notes.kind < SL_STORE_KINDS;
        struct sl_owned *o = is_kind ? sl_owned_of(e, (enum sl_store_kind)notes.kind) : NULL;
        if (o == NULL)
            continue;
        if (notes.type == SL_RECORD_HAVE)
            ask(e, o, &input->from, &notes);
        else
            answer(e, o, &input->from, sl_path_bytes(e, sl_path_zone(e, slot)), &notes);
    }
}
