/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/item.h"

#include <errno.h>

#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/node/core.h"

void sl_owned_fill(struct sl_owned_cold *cold, const struct sl_state_record *r, uint64_t now_ns)
{
    cold->id = r->id;
    cold->link = 0;
    cold->version_low = (uint32_t)sl_item_version(r->word);
    cold->owner_id = r->owner_id;
    cold->expires_ms = sl_owned_ms(now_ns) + r->left_ms;
    cold->hops = r->hops;
    cold->key_bytes = (unsigned)r->key_bytes & SL_KEY_BYTES_MAX;
    cold->has_ttl = r->has_ttl;
    cold->is_number = r->is_number;
    cold->value_bytes = (unsigned)r->value_bytes & 0x7fffu;
    cold->is_signed = r->tail != NULL;
    size_t text_bytes = (size_t)r->key_bytes + r->value_bytes;
    sl_copy_short(cold->text, r->text, text_bytes);
    if (r->tail != NULL)
        memcpy(cold->text + text_bytes, r->tail, SL_STATE_TAIL_BYTES);
}

static uint64_t word_here(const struct sl_owned *o, uint32_t owner_slot, uint64_t word)
{
    return sl_owned_word_here(o, word, sl_owned_owner_lives(o, owner_slot));
}

static void changed(struct sl_engine *e, struct sl_owned *o, struct sl_owned_change change)
{
    if (change.cold->key_bytes > 0)
        o->config.changed(e, o, &change);
}

/* Reports to a simulator what this node holds now. */
static void tell(const struct sl_owned *o, uint64_t id, uint64_t before, uint64_t word)
{
    const struct sl_owned_shared *shared = o->config.shared;
    if (shared != NULL)
        shared->held(shared->host, id, before, word);
}

/* Counts this node's gone items, because it raises its floor when they are many. Word 0: not
 * known. */
static void count_own(const struct sl_engine *e, struct sl_owned *o, uint64_t owner_id,
                      uint64_t before, uint64_t after)
{
    if (owner_id != e->self_id)
        return;
    o->own_gone += (uint32_t)((after & SL_ITEM_DELETED) != 0);
    o->own_gone -= (uint32_t)((before & SL_ITEM_DELETED) != 0);
}

/* Adds a new item to its owner's list. */
static void add_to_owner(struct sl_owned *o, struct sl_owner *owner, uint32_t slot)
{
    __atomic_store_n(&o->next_of_owner[slot], owner->first, __ATOMIC_RELAXED);
    if (owner->first == 0)
        owner->last = slot + 1;
    __atomic_store_n(&owner->first, slot + 1, __ATOMIC_RELEASE);
    owner->item_count++;
}

static enum sl_owned_result result_of(int error)
{
    return error == -ENOSPC ? SL_OWNED_FULL : SL_OWNED_NO_ROOM;
}

static enum sl_owned_result add(struct sl_engine *e, struct sl_owned *o, struct sl_owned_place *at,
                                const struct sl_state_record *r)
{
    struct sl_store_place place;
    int error = sl_store_reserve(&o->store, r->id, sl_owned_cold_bytes(r), &place);
    if (error)
        return result_of(error);
    if (place.cold != 0)
        sl_owned_fill(sl_cold_at(&o->store.pool, place.cold), r, e->now_ns);
    sl_store_add(&o->store, &place, r->id, word_here(o, at->owner_slot, r->word));
    add_to_owner(o, &o->owners[at->owner_slot], place.slot);
    at->slot = place.slot;
    return SL_OWNED_TAKEN;
}

static enum sl_owned_result replace(struct sl_engine *e, struct sl_owned *o,
                                    const struct sl_owned_place *at,
                                    const struct sl_state_record *r)
{
    if (o->store.cold != NULL) {
        uint32_t cold = sl_store_cold_take(&o->store, sl_owned_cold_bytes(r));
        if (cold == 0)
            return SL_OWNED_NO_ROOM;
        sl_owned_fill(sl_cold_at(&o->store.pool, cold), r, e->now_ns);
        sl_store_cold_put(&o->store, at->slot, cold);
    }
    sl_store_raise(&o->store, at->slot, word_here(o, at->owner_slot, r->word));
    return SL_OWNED_TAKEN;
}

/* A key with a time to live changes with each write, because its end moves. */
static bool has_same_value(const struct sl_owned_cold *a, const struct sl_owned_cold *b)
{
    return !a->has_ttl && !b->has_ttl && a->is_number == b->is_number &&
           a->key_bytes == b->key_bytes && a->value_bytes == b->value_bytes &&
           memcmp(a->text, b->text, (size_t)a->key_bytes + a->value_bytes) == 0;
}

/* Reports the change to the kind. before: the record held until now, or NULL. */
static void note_put(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *at,
                     uint64_t word, const struct sl_owned_cold *before,
                     const struct sl_owned_cold *after)
{
    const bool was_live = sl_owned_is_kept(at->held);
    if (!(word & SL_ITEM_DELETED))
        changed(e, o,
                (struct sl_owned_change){.type = SL_OWNED_SET,
                                         after,
                                         word,
                                         .is_new = before == NULL,
                                         .is_same = was_live && has_same_value(before, after)});
    else if (was_live)
        changed(e, o, (struct sl_owned_change){.type = SL_OWNED_DELETED, before, word});
}

enum sl_owned_result sl_owned_write(struct sl_engine *e, struct sl_owned *o,
                                    struct sl_owned_place *at, const struct sl_state_record *r,
                                    const struct sl_owned_cold *before)
{
    enum sl_owned_result result =
        at->slot == SL_SLOT_NONE ? add(e, o, at, r) : replace(e, o, at, r);
    if (result != SL_OWNED_TAKEN)
        return result;
    struct sl_owner *owner = &o->owners[at->owner_slot];
    uint32_t before_bytes = sl_owned_text_bytes(before, at->held);
    const struct sl_owned_cold *after = sl_owned_cold(o, at->slot, r->id, r->word);
    uint32_t after_bytes = sl_owned_text_bytes(after, r->word);
    if (owner->item_count == 1 || sl_owned_moment(r->word) > owner->latest)
        owner->latest = sl_owned_moment(r->word);
    owner->digest +=
        sl_owned_digest(e, o, after, r->word) - sl_owned_digest(e, o, before, at->held);
    owner->bytes += after_bytes - before_bytes;
    owner->live_count +=
        sl_owned_is_live_key(after, r->word) - sl_owned_is_live_key(before, at->held);
    o->text_bytes += (uint64_t)after_bytes - before_bytes;
    count_own(e, o, r->owner_id, at->held, r->word);
    sl_meter_add(&o->changes, e->now_ns, 1);
    __atomic_store_n(&o->clock_ns, e->now_ns, __ATOMIC_RELAXED);
    tell(o, r->id, at->held, r->word);
    note_put(e, o, at, r->word, before, after);
    return SL_OWNED_TAKEN;
}

/* A record without key and value takes the least memory. */
static void strip(struct sl_engine *e, struct sl_owned *o, uint32_t slot, uint64_t word)
{
    const struct sl_owned_cold *held = sl_store_cold(&o->store, slot);
    if (o->store.cold == NULL)
        return;
    const struct sl_state_record bare = {
        .id = held->id, .word = word, .owner_id = held->owner_id, .hops = held->hops, .text = ""};
    uint32_t reference = sl_store_cold_take(&o->store, sl_owned_cold_bytes(&bare));
    if (reference == 0)
        return;
    struct sl_owned_cold *cold = sl_cold_at(&o->store.pool, reference);
    sl_owned_fill(cold, &bare, e->now_ns);
    cold->has_ttl = held->has_ttl;
    cold->expires_ms = held->expires_ms;
    sl_store_cold_put(&o->store, slot, reference);
}

void sl_owned_expire(struct sl_engine *e, struct sl_owned *o, uint32_t slot)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_owned_cold *cold = sl_owned_cold(o, slot, id, word);
    uint32_t owner_slot = sl_owned_owner(o, cold->owner_id);
    if (owner_slot != SL_SLOT_NONE) {
        o->owners[owner_slot].bytes -= sl_owned_text_bytes(cold, word);
        o->owners[owner_slot].live_count -= sl_owned_is_live_key(cold, word);
    }
    o->text_bytes -= sl_owned_text_bytes(cold, word);
    count_own(e, o, cold->owner_id, word, word | SL_ITEM_DELETED);
    sl_rumours_remove(&o->rumours, slot);
    changed(e, o, (struct sl_owned_change){.type = SL_OWNED_EXPIRED, cold, word});
    /* In this order, so that no reader mistakes the bare record for that of a live item. */
    sl_store_mark(&o->store, slot, word | SL_ITEM_DELETED);
    tell(o, id, word, word | SL_ITEM_DELETED);
    strip(e, o, slot, word);
}

void sl_owned_forget(struct sl_engine *e, struct sl_owned *o, uint32_t slot)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_owned_cold *cold = sl_owned_cold(o, slot, id, word);
    count_own(e, o, cold->owner_id, word, 0);
    o->text_bytes -= sl_owned_text_bytes(cold, word);
    if (!(word & SL_ITEM_DELETED))
        changed(e, o, (struct sl_owned_change){.type = SL_OWNED_FORGOTTEN, cold, word});
    sl_rumours_remove(&o->rumours, slot);
    sl_store_forget(&o->store, slot);
    tell(o, id, word, 0);
}

/* ---- records ---- */

struct sl_state_record sl_owned_record(const struct sl_owned_cold *cold, uint64_t word,
                                       uint64_t now_ns)
{
    bool is_deleted = (word & SL_ITEM_DELETED) != 0;
    bool is_expired = is_deleted && cold->has_ttl; /* the owner did not sign the expiry */
    return (struct sl_state_record){
        .id = cold->id,
        .word = word & ~(uint64_t)SL_ITEM_HIDDEN,
        .owner_id = cold->owner_id,
        .left_ms = cold->has_ttl ? sl_owned_left_ms(cold, now_ns) : 0,
        .hops = cold->hops,
        .key_bytes = is_expired ? 0 : cold->key_bytes,
        .value_bytes = is_deleted ? 0 : cold->value_bytes,
        .has_ttl = cold->has_ttl && !is_deleted,
        .is_number = cold->is_number && !is_deleted,
        .text = cold->text,
        .tail = cold->is_signed && !is_expired
                    ? (const uint8_t *)cold->text + cold->key_bytes + cold->value_bytes
                    : NULL,
    };
}

/* A comparison's answer has the longest head. */
bool sl_owned_fits_frame(const struct sl_engine *e, const struct sl_state_record *r, bool is_signed)
{
    const size_t bytes = sl_state_record_bytes(r->key_bytes, r->value_bytes, is_signed) +
                         (r->has_ttl ? sizeof(r->left_ms) : 0);
    return SL_HEADER_BYTES + SL_SYNC_BODY_BYTES + bytes <= e->config.frame_bytes;
}

/* The writer changes record and word one after the other, so both are read again until they belong
 * together. */
const struct sl_owned_cold *sl_owned_read(const struct sl_owned *o, uint64_t id, uint64_t *word)
{
    sl_store_prefetch_item(&o->store, id); /* cell and slot lie apart */
    for (;;) {
        uint32_t slot = sl_store_find(&o->store, id, word);
        if (slot == SL_SLOT_NONE || *word & SL_ITEM_DELETED)
            return NULL;
        const struct sl_owned_cold *cold = sl_owned_cold(o, slot, id, *word);
        if (cold != NULL && cold->version_low == (uint32_t)sl_item_version(*word))
            return cold;
    }
}

uint32_t sl_owned_write_slot(const struct sl_engine *e, const struct sl_owned *o, uint32_t slot,
                             uint8_t *out, uint32_t room_bytes)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_owned_cold *cold = sl_owned_cold(o, slot, id, word);
    struct sl_state_record record = sl_owned_record(cold, word, e->now_ns);
    return sl_state_record_write(out, room_bytes, o->config.record_type, &record);
}

uint32_t sl_owned_write_item(const struct sl_store *store, const struct sl_item *item,
                             uint64_t self_id, uint8_t *out, uint32_t room_bytes)
{
    (void)self_id;
    const struct sl_owned *o = (const struct sl_owned *)(const void *)store;
    const struct sl_owned_cold *cold = sl_owned_cold(o, item->slot, item->id, item->word);
    uint64_t now_ns = __atomic_load_n(&o->clock_ns, __ATOMIC_RELAXED);
    if (cold == NULL)
        return 0;
    struct sl_state_record record = sl_owned_record(cold, item->word, now_ns);
    return sl_state_record_write(out, room_bytes, o->config.record_type, &record);
}

/* ---- filling frames ---- */

/* A frame is full after this many records that did not fit. */
#define MISFITS_MAX 4

/* Busy owners get 1/BUSY_SHARE of a frame, even if others could fill it. */
#define BUSY_SHARE 4

/* The sends of one round in which an item is named, and the most such rounds. */
#define SENDS_NAMED     3
#define NAMINGS_MAX     4
/* Each 1/LOSS_PER_NAMING of the questions that get no answer adds a round. */
#define LOSS_PER_NAMING 7

/* ---- records ---- */

static bool load_entry(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                       uint32_t entry, uint32_t limit_bytes)
{
    uint8_t *record = load->frame + load->length_bytes;
    uint32_t bytes = sl_owned_write_slot(e, o, sl_rumour_item(&o->rumours, entry), record,
                                         limit_bytes - load->length_bytes);
    if (bytes == 0)
        return false;
    record[SL_STATE_AT_HOPS] = o->rumours.all[entry].hops; /* simulated nodes share cold records */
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
        o->misfit == 0 ? SL_ENTRY_NONE : sl_slot_map_find(&o->rumours.map, o->misfit - 1);
    if (entry == SL_ENTRY_NONE)
        return entry;
    const struct sl_rumour *rumour = &o->rumours.all[entry];
    return rumour->pushed && rumour->sends < SL_SENDS_WHOLE ? entry : SL_ENTRY_NONE;
}

/* Appends items of a class from behind `entry` on, the least sent first and of these the latest, up
 * to those that are only named. Returns the last entry that was looked at. */
static uint32_t load_items(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                           enum sl_class traffic, uint32_t entry, uint32_t limit_bytes)
{
    uint32_t misfits = 0;
    while (load->records.count < SL_STEP_RECORDS_MAX && misfits < MISFITS_MAX) {
        uint32_t next = sl_rumours_walk(&o->rumours, traffic, entry);
        if (next == SL_ENTRY_NONE || o->rumours.all[next].sends >= SL_SENDS_WHOLE)
            break;
        entry = next;
        if (entry == load->first || load_entry(e, o, load, entry, limit_bytes))
            continue;
        misfits++;
        if (o->misfit == 0)
            o->misfit = sl_rumour_item(&o->rumours, entry) + 1;
    }
    return entry;
}

void sl_load_own(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                 uint32_t limit_bytes)
{
    uint32_t left = SL_STEP_RECORDS_MAX;
    for (int traffic = SL_CLASS_HARD; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = o->rumours.lists[traffic][0].head;
        for (; entry != SL_ENTRY_NONE && left > 0; entry = o->rumours.all[entry].next, left--) {
            if (o->rumours.all[entry].hops == 0)
                (void)load_entry(e, o, load, entry, limit_bytes);
        }
    }
}

/* ---- notes ---- */

/* Lists up to `most` rumours whose items are only named, the least sent first. */
static void list_named(const struct sl_rumours *rumours, struct sl_load *load, uint32_t most)
{
    for (enum sl_class traffic = SL_CLASS_HARD; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = sl_rumours_walk_from(rumours, traffic, SL_SENDS_WHOLE);
        while (entry != SL_ENTRY_NONE && rumours->all[entry].sends < SL_SENDS_HELD &&
               load->named_count < most) {
            load->named[load->named_count++] = entry;
            entry = sl_rumours_walk(rumours, traffic, entry);
        }
    }
}

static void load_notes(struct sl_owned *o, struct sl_load *load, uint32_t limit_bytes)
{
    const uint32_t room = limit_bytes - load->length_bytes, rest = room % SL_NOTES_BYTES_MAX;
    const uint32_t fit = room / SL_NOTES_BYTES_MAX * SL_NOTES_MAX +
                         (rest > SL_NOTES_HEAD ? (rest - SL_NOTES_HEAD) / SL_NOTE_BYTES : 0);
    list_named(&o->rumours, load, fit < SL_LOAD_NOTES_MAX ? fit : SL_LOAD_NOTES_MAX);
    for (uint32_t i = 0; i < load->named_count;) {
        struct sl_notes notes = {.type = SL_RECORD_HAVE, .kind = (uint8_t)o->config.kind};
        for (; i < load->named_count && notes.count < SL_NOTES_MAX; i++) {
            const uint32_t slot = sl_rumour_item(&o->rumours, load->named[i]);
            notes.all[notes.count++] =
                sl_note_of(sl_store_slot_id(&o->store, slot), sl_store_slot_word(&o->store, slot));
        }
        load->length_bytes += sl_notes_write(load->frame + load->length_bytes,
                                             limit_bytes - load->length_bytes, &notes);
    }
}

/* ---- a round's frame ---- */

void sl_load_news(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                  uint32_t limit_bytes, bool is_whole_frame)
{
    uint32_t misfit = find_misfit(o);
    /* A misfit may need the whole frame. A busy node's notes must not wait for that in every
     * round, because they carry most of its news. They leave half of the room to urgent records. */
    const uint32_t urgent_bytes =
        sl_owned_has_urgent(o) ? (limit_bytes - load->length_bytes) / 2 : 0;
    if (misfit == SL_ENTRY_NONE || sl_owned_is_busy(e, o))
        load_notes(o, load, limit_bytes - urgent_bytes);
    load->first = SL_ENTRY_NONE;
    if (misfit != SL_ENTRY_NONE && o->rumours.all[misfit].traffic == SL_CLASS_HARD)
        misfit = SL_ENTRY_NONE;
    load_items(e, o, load, SL_CLASS_HARD, SL_ENTRY_NONE, limit_bytes);
    if (!load_misfit(e, o, load, misfit, limit_bytes, is_whole_frame))
        return;
    bool are_busy = o->rumours.used_lists[SL_CLASS_BULK] != 0;
    uint32_t kept = are_busy ? (limit_bytes - load->length_bytes) / BUSY_SHARE : 0;
    uint32_t reached = load_items(e, o, load, SL_CLASS_SOFT, SL_ENTRY_NONE, limit_bytes - kept);
    load_items(e, o, load, SL_CLASS_BULK, SL_ENTRY_NONE, limit_bytes);
    if (kept > 0)
        load_items(e, o, load, SL_CLASS_SOFT, reached, limit_bytes);
}

/* One note to the next member is enough while frames arrive. Comparisons leave out the items of
 * gone owners, so notes alone must bring these to all members. */
static uint32_t sends_limit(const struct sl_engine *e, const struct sl_owned *o, uint32_t entry)
{
    const uint64_t word = sl_store_slot_word(&o->store, sl_rumour_item(&o->rumours, entry));
    uint32_t namings = 1 + o->questions.unanswered * LOSS_PER_NAMING / SL_QUESTIONS_ALL;
    if (namings > NAMINGS_MAX || word & SL_ITEM_HIDDEN || sl_health_is_mass_death(&e->health))
        namings = NAMINGS_MAX;
    return SL_SENDS_WHOLE + namings * SENDS_NAMED;
}

void sl_load_charge(struct sl_engine *e, struct sl_owned *o, const struct sl_load *load,
                    uint32_t sends)
{
    for (uint32_t i = 0; i < load->named_count; i++)
        sl_rumours_charge(&o->rumours, load->named[i], sends, sends_limit(e, o, load->named[i]),
                          e->now_ns);
    /* However many peers got the record, the item is still named to the next member. */
    for (uint32_t i = 0; i < load->records.count; i++) {
        const uint32_t entry = load->records.entries[i];
        const uint32_t left = SL_SENDS_WHOLE - o->rumours.all[entry].sends;
        sl_rumours_charge(&o->rumours, entry, sends < left ? sends : left, SL_SENDS_MAX, e->now_ns);
    }
    sl_rumours_expire(&o->rumours, e->now_ns, SL_LOAD_NOTES_MAX);
}
