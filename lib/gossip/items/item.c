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
    if (o->config.is_tag != NULL && o->config.is_tag(r->text, r->key_bytes))
        __atomic_store_n(&o->owners[at->owner_slot].tags_from, place.slot + 1, __ATOMIC_RELEASE);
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
    if (r->word > at->held) /* a tie-break replaces only the contents */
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
    sl_rumors_remove(&o->rumors, slot);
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
    sl_rumors_remove(&o->rumors, slot);
    sl_store_forget(&o->store, slot);
    tell(o, id, word, 0);
}

/* ---- records of what this node holds of an item ---- */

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
    return SL_FRAME_OVERHEAD_BYTES + bytes <= e->config.frame_bytes;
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
                             uint64_t self_id, uint64_t now_ns, uint8_t *out, uint32_t room_bytes)
{
    (void)self_id;
    const struct sl_owned *o = (const struct sl_owned *)(const void *)store;
    const struct sl_owned_cold *cold = sl_owned_cold(o, item->slot, item->id, item->word);
    /* A worker reads the time once per burst, possibly before the item was written. */
    const uint64_t written_ns = __atomic_load_n(&o->clock_ns, __ATOMIC_RELAXED);
    if (now_ns < written_ns)
        now_ns = written_ns;
    if (cold == NULL)
        return 0;
    struct sl_state_record record = sl_owned_record(cold, item->word, now_ns);
    return sl_state_record_write(out, room_bytes, o->config.record_type, &record);
}
