/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/load.h"

#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/node/core.h"

/* A frame is full after this many records that did not fit. */
#define MISFITS_MAX 4

/* Busy owners get 1/BUSY_SHARE of a frame, even if others could fill it. */
#define BUSY_SHARE 4

/* The sends of one round in which an item is named, and the most such rounds. */
#define SENDS_NAMED     3
#define NAMINGS_MAX     4
/* Each 1/LOSS_PER_NAMING of the WANTs that get no answer adds a round. */
#define LOSS_PER_NAMING 7

/* ---- records ---- */

static bool load_entry(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                       uint32_t entry, uint32_t limit_bytes)
{
    uint8_t *record = load->frame + load->length_bytes;
    uint32_t bytes = sl_owned_write_slot(e, o, sl_rumor_item(&o->rumors, entry), record,
                                         limit_bytes - load->length_bytes);
    if (bytes == 0)
        return false;
    record[SL_STATE_AT_HOPS] = o->rumors.all[entry].hops; /* simulated nodes share cold records */
    load->records.entries[load->records.count++] = entry;
    load->length_bytes += bytes;
    return true;
}

/* Long items would find each frame already filled by shorter ones that are newer. So the first that
 * did not fit begins the next frame. false: the budget is still too small for that item, so the
 * budget is saved up. */
static bool load_misfit(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                        uint32_t entry, uint32_t limit_bytes, bool is_whole_frame)
{
    if (entry != SL_ENTRY_NONE && !load_entry(e, o, load, entry, limit_bytes) && !is_whole_frame)
        return false;
    load->first = entry;
    o->misfit = 0;
    return true;
}

/* SL_ENTRY_NONE: no record waits for a frame of its own. */
static uint32_t find_misfit(const struct sl_owned *o)
{
    uint32_t entry =
        o->misfit == 0 ? SL_ENTRY_NONE : sl_slot_map_find(&o->rumors.map, o->misfit - 1);
    if (entry == SL_ENTRY_NONE)
        return entry;
    const struct sl_rumor *rumor = &o->rumors.all[entry];
    return rumor->pushed && rumor->sends < SL_SENDS_WHOLE ? entry : SL_ENTRY_NONE;
}

/* Appends items of a class from behind `entry` on, the least sent first and of these the latest, up
 * to those that are only named. Returns the last entry that was looked at. */
static uint32_t load_items(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                           enum sl_class traffic, uint32_t entry, uint32_t limit_bytes)
{
    uint32_t misfits = 0;
    while (load->records.count < SL_STEP_RECORDS_MAX && misfits < MISFITS_MAX) {
        uint32_t next = sl_rumors_walk(&o->rumors, traffic, entry);
        if (next == SL_ENTRY_NONE || o->rumors.all[next].sends >= SL_SENDS_WHOLE)
            break;
        entry = next;
        if (entry == load->first || load_entry(e, o, load, entry, limit_bytes))
            continue;
        misfits++;
        if (o->misfit == 0)
            o->misfit = sl_rumor_item(&o->rumors, entry) + 1;
    }
    return entry;
}

void sl_load_own(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                 uint32_t limit_bytes)
{
    uint32_t left = SL_STEP_RECORDS_MAX;
    for (int traffic = SL_CLASS_POLICY; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = o->rumors.lists[traffic][0].head;
        for (; entry != SL_ENTRY_NONE && left > 0; entry = o->rumors.all[entry].next, left--) {
            if (o->rumors.all[entry].hops == 0)
                (void)load_entry(e, o, load, entry, limit_bytes);
        }
    }
}

/* ---- HAVEs ---- */

/* Lists up to `most` rumors whose items are only named, the least sent first. */
static void list_named(const struct sl_rumors *rumors, struct sl_load *load, uint32_t most)
{
    for (enum sl_class traffic = SL_CLASS_POLICY; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = sl_rumors_walk_from(rumors, traffic, SL_SENDS_WHOLE);
        while (entry != SL_ENTRY_NONE && rumors->all[entry].sends < SL_SENDS_HELD &&
               load->named_count < most) {
            load->named[load->named_count++] = entry;
            entry = sl_rumors_walk(rumors, traffic, entry);
        }
    }
}

static void load_haves(struct sl_owned *o, struct sl_load *load, uint32_t limit_bytes)
{
    const uint32_t room = limit_bytes - load->length_bytes, rest = room % SL_HAVES_BYTES_MAX;
    const uint32_t fit = room / SL_HAVES_BYTES_MAX * SL_HAVES_MAX +
                         (rest > SL_HAVES_HEAD ? (rest - SL_HAVES_HEAD) / SL_HAVE_BYTES : 0);
    list_named(&o->rumors, load, fit < SL_LOAD_HAVES_MAX ? fit : SL_LOAD_HAVES_MAX);
    for (uint32_t i = 0; i < load->named_count;) {
        struct sl_haves haves = {.type = SL_RECORD_HAVE, .kind = (uint8_t)o->config.kind};
        for (; i < load->named_count && haves.count < SL_HAVES_MAX; i++) {
            const uint32_t slot = sl_rumor_item(&o->rumors, load->named[i]);
            haves.all[haves.count++] =
                sl_have_of(sl_store_slot_id(&o->store, slot), sl_store_slot_word(&o->store, slot));
        }
        load->length_bytes += sl_haves_write(load->frame + load->length_bytes,
                                             limit_bytes - load->length_bytes, &haves);
    }
}

/* ---- a round's frame ---- */

void sl_load_news(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                  uint32_t limit_bytes, bool is_whole_frame)
{
    uint32_t misfit = find_misfit(o);
    /* A misfit may need the whole frame. A busy node's HAVEs must not wait for that in every
     * round, because they carry most of its news. They leave half of the room to urgent records. */
    const uint32_t urgent_bytes =
        sl_owned_has_urgent(o) ? (limit_bytes - load->length_bytes) / 2 : 0;
    if (misfit == SL_ENTRY_NONE || sl_owned_is_busy(e, o))
        load_haves(o, load, limit_bytes - urgent_bytes);
    load->first = SL_ENTRY_NONE;
    if (misfit != SL_ENTRY_NONE && o->rumors.all[misfit].traffic == SL_CLASS_POLICY)
        misfit = SL_ENTRY_NONE;
    load_items(e, o, load, SL_CLASS_POLICY, SL_ENTRY_NONE, limit_bytes);
    if (!load_misfit(e, o, load, misfit, limit_bytes, is_whole_frame))
        return;
    bool are_busy = o->rumors.used_lists[SL_CLASS_BULK] != 0;
    uint32_t kept = are_busy ? (limit_bytes - load->length_bytes) / BUSY_SHARE : 0;
    uint32_t reached = load_items(e, o, load, SL_CLASS_STATE, SL_ENTRY_NONE, limit_bytes - kept);
    load_items(e, o, load, SL_CLASS_BULK, SL_ENTRY_NONE, limit_bytes);
    if (kept > 0)
        load_items(e, o, load, SL_CLASS_STATE, reached, limit_bytes);
}

bool sl_load_is_full(const struct sl_owned *o, const struct sl_load *load)
{
    return load->records.count == SL_STEP_RECORDS_MAX || load->named_count == SL_LOAD_HAVES_MAX ||
           (o->misfit != 0 && load->records.count + load->named_count > 0);
}

/* One HAVE to the next member is enough while frames arrive. Comparisons leave out the items of
 * gone owners, so HAVEs alone must bring these to all members. */
static uint32_t sends_limit(const struct sl_engine *e, const struct sl_owned *o, uint32_t entry)
{
    const uint64_t word = sl_store_slot_word(&o->store, sl_rumor_item(&o->rumors, entry));
    uint32_t namings = 1 + o->wants.unanswered * LOSS_PER_NAMING / SL_WANTS_ALL;
    if (namings > NAMINGS_MAX || word & SL_ITEM_HIDDEN || sl_health_is_mass_failure(&e->health))
        namings = NAMINGS_MAX;
    return SL_SENDS_WHOLE + namings * SENDS_NAMED;
}

void sl_load_charge(struct sl_engine *e, struct sl_owned *o, const struct sl_load *load,
                    uint32_t sends)
{
    for (uint32_t i = 0; i < load->named_count; i++)
        sl_rumors_charge(&o->rumors, load->named[i], sends, sends_limit(e, o, load->named[i]),
                         e->now_ns);
    /* However many peers got the record, the item is still named to the next member. */
    for (uint32_t i = 0; i < load->records.count; i++) {
        const uint32_t entry = load->records.entries[i];
        const uint32_t left = SL_SENDS_WHOLE - o->rumors.all[entry].sends;
        sl_rumors_charge(&o->rumors, entry, sends < left ? sends : left, SL_SENDS_MAX, e->now_ns);
    }
    sl_rumors_expire(&o->rumors, e->now_ns, SL_LOAD_HAVES_MAX);
}
