/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/item.h"

#include <errno.h>

#include "lib/gossip/items/items_state.h"
#include "lib/gossip/node/core.h"

void sl_items_init_cold(struct sl_items_cold *cold, const struct sl_state_record *r,
                        uint64_t now_ns)
{
    cold->id = r->id;
    cold->link = 0;
    cold->version_low = (uint32_t)sl_item_version(r->word);
    cold->originator_id = r->originator_id;
    cold->expires_ms = sl_items_time_ms(now_ns) + r->left_ms;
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

static uint64_t local_word(const struct sl_items *o, uint32_t originator_slot, uint64_t word)
{
    return sl_items_local_word(o, word, sl_items_is_originator_live(o, originator_slot));
}

static void notify_change(struct sl_engine *e, struct sl_items *o, struct sl_items_change change)
{
    if (change.cold->key_bytes > 0)
        o->config.changed(e, o, &change);
}

static void notify_simulator(const struct sl_items *o, uint64_t id, uint64_t before, uint64_t word)
{
    const struct sl_items_shared *shared = o->config.shared;
    if (shared != NULL)
        shared->held(shared->host, id, before, word);
}

/*
 * Update the count of this node's tombstones, which trigger a new manifest. `before` and `after`
 * are the item's state words, or 0 if it does not exist.
 */
static void count_local_tombstones(const struct sl_engine *e, struct sl_items *o,
                                   uint64_t originator_id, uint64_t before, uint64_t after)
{
    if (originator_id != e->self_id)
        return;
    o->local_tombstones += (uint32_t)((after & SL_ITEM_DELETED) != 0);
    o->local_tombstones -= (uint32_t)((before & SL_ITEM_DELETED) != 0);
}

static void link_to_originator(struct sl_items *o, struct sl_originator *originator, uint32_t slot)
{
    __atomic_store_n(&o->next_by_originator[slot], originator->first, __ATOMIC_RELAXED);
    if (originator->first == 0)
        originator->last = slot + 1;
    __atomic_store_n(&originator->first, slot + 1, __ATOMIC_RELEASE);
    originator->item_count++;
}

static enum sl_items_result errno_to_result(int error)
{
    return error == -ENOSPC ? SL_ITEMS_FULL : SL_ITEMS_TRY_AGAIN;
}

static enum sl_items_result insert_item(struct sl_engine *e, struct sl_items *o,
                                        struct sl_item_ref *ref, const struct sl_state_record *r)
{
    struct sl_store_reservation reservation;
    int error = sl_store_reserve(&o->store, r->id, sl_items_cold_bytes_needed(r), &reservation);
    if (error)
        return errno_to_result(error);
    if (reservation.cold != 0)
        sl_items_init_cold(sl_cold_pool_ptr(&o->store.pool, reservation.cold), r, e->now_ns);
    sl_store_add(&o->store, &reservation, r->id, local_word(o, ref->originator_slot, r->word));
    link_to_originator(o, &o->originators[ref->originator_slot], reservation.slot);
    if (o->config.is_tag != NULL && o->config.is_tag(r->text, r->key_bytes))
        __atomic_store_n(&o->originators[ref->originator_slot].tags_from, reservation.slot + 1,
                         __ATOMIC_RELEASE);
    ref->slot = reservation.slot;
    return SL_ITEMS_STORED;
}

static enum sl_items_result replace_item(struct sl_engine *e, struct sl_items *o,
                                         const struct sl_item_ref *ref,
                                         const struct sl_state_record *r)
{
    if (o->store.cold != NULL) {
        uint32_t cold = sl_store_cold_alloc(&o->store, sl_items_cold_bytes_needed(r));
        if (cold == 0)
            return SL_ITEMS_TRY_AGAIN;
        sl_items_init_cold(sl_cold_pool_ptr(&o->store.pool, cold), r, e->now_ns);
        sl_store_cold_replace(&o->store, ref->slot, cold);
    }
    /* The state word stays the same if the record won a tie-break between equal versions. */
    if (r->word > ref->stored_word)
        sl_store_advance_word(&o->store, ref->slot, local_word(o, ref->originator_slot, r->word));
    return SL_ITEMS_STORED;
}

/*
 * Return true if two records have the same key and value, and neither has a TTL. Rewriting a key
 * with a TTL counts as a change, because its expiry time moves.
 */
static bool has_same_value(const struct sl_items_cold *a, const struct sl_items_cold *b)
{
    return !a->has_ttl && !b->has_ttl && a->is_number == b->is_number &&
           a->key_bytes == b->key_bytes && a->value_bytes == b->value_bytes &&
           memcmp(a->text, b->text, (size_t)a->key_bytes + a->value_bytes) == 0;
}

/* Invoke the change callback. `before` is NULL for a new item. */
static void notify_write(struct sl_engine *e, struct sl_items *o, const struct sl_item_ref *ref,
                         uint64_t word, const struct sl_items_cold *before,
                         const struct sl_items_cold *after)
{
    const bool was_live = sl_items_is_present(ref->stored_word);
    if (!(word & SL_ITEM_DELETED))
        notify_change(
            e, o,
            (struct sl_items_change){.type = SL_ITEMS_SET,
                                     after,
                                     word,
                                     .is_new = before == NULL,
                                     .is_same = was_live && has_same_value(before, after)});
    else if (was_live)
        notify_change(e, o, (struct sl_items_change){.type = SL_ITEMS_DELETE, before, word});
}

enum sl_items_result sl_items_insert_or_replace(struct sl_engine *e, struct sl_items *o,
                                                struct sl_item_ref *ref,
                                                const struct sl_state_record *r,
                                                const struct sl_items_cold *before)
{
    enum sl_items_result result =
        ref->slot == SL_SLOT_NONE ? insert_item(e, o, ref, r) : replace_item(e, o, ref, r);
    if (result != SL_ITEMS_STORED)
        return result;
    struct sl_originator *originator = &o->originators[ref->originator_slot];
    uint32_t before_bytes = sl_items_text_bytes(before, ref->stored_word);
    const struct sl_items_cold *after = sl_items_cold(o, ref->slot, r->id, r->word);
    uint32_t after_bytes = sl_items_text_bytes(after, r->word);
    if (originator->item_count == 1 || sl_items_coarse_timestamp(r->word) > originator->latest)
        originator->latest = sl_items_coarse_timestamp(r->word);
    originator->digest += sl_items_item_digest(e, o, after, r->word) -
                          sl_items_item_digest(e, o, before, ref->stored_word);
    originator->bytes += after_bytes - before_bytes;
    originator->live_count +=
        sl_items_is_live_key(after, r->word) - sl_items_is_live_key(before, ref->stored_word);
    o->text_bytes += (uint64_t)after_bytes - before_bytes;
    count_local_tombstones(e, o, r->originator_id, ref->stored_word, r->word);
    sl_meter_add(&o->changes, e->now_ns, 1);
    __atomic_store_n(&o->clock_ns, e->now_ns, __ATOMIC_RELAXED);
    notify_simulator(o, r->id, ref->stored_word, r->word);
    notify_write(e, o, ref, r->word, before, after);
    return SL_ITEMS_STORED;
}

/* Replace an expired item's cold record with one without key and value, to save memory. */
static void shrink_tombstone(struct sl_engine *e, struct sl_items *o, uint32_t slot, uint64_t word)
{
    const struct sl_items_cold *stored = sl_store_cold_record(&o->store, slot);
    if (o->store.cold == NULL)
        return;
    const struct sl_state_record bare = {.id = stored->id,
                                         .word = word,
                                         .originator_id = stored->originator_id,
                                         .hops = stored->hops,
                                         .text = ""};
    uint32_t reference = sl_store_cold_alloc(&o->store, sl_items_cold_bytes_needed(&bare));
    if (reference == 0)
        return;
    struct sl_items_cold *cold = sl_cold_pool_ptr(&o->store.pool, reference);
    sl_items_init_cold(cold, &bare, e->now_ns);
    cold->has_ttl = stored->has_ttl;
    cold->expires_ms = stored->expires_ms;
    sl_store_cold_replace(&o->store, slot, reference);
}

void sl_items_expire(struct sl_engine *e, struct sl_items *o, uint32_t slot)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_items_cold *cold = sl_items_cold(o, slot, id, word);
    uint32_t originator_slot = sl_items_find_originator(o, cold->originator_id);
    if (originator_slot != SL_SLOT_NONE) {
        o->originators[originator_slot].bytes -= sl_items_text_bytes(cold, word);
        o->originators[originator_slot].live_count -= sl_items_is_live_key(cold, word);
    }
    o->text_bytes -= sl_items_text_bytes(cold, word);
    count_local_tombstones(e, o, cold->originator_id, word, word | SL_ITEM_DELETED);
    sl_rumors_remove(&o->rumors, slot);
    notify_change(e, o, (struct sl_items_change){.type = SL_ITEMS_EXPIRE, cold, word});
    /*
     * Mark the item deleted before shrinking it, so that no reader mistakes the empty record for a
     * live item.
     */
    sl_store_set_local_status(&o->store, slot, word | SL_ITEM_DELETED);
    notify_simulator(o, id, word, word | SL_ITEM_DELETED);
    shrink_tombstone(e, o, slot, word);
}

void sl_items_erase(struct sl_engine *e, struct sl_items *o, uint32_t slot)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_items_cold *cold = sl_items_cold(o, slot, id, word);
    count_local_tombstones(e, o, cold->originator_id, word, 0);
    o->text_bytes -= sl_items_text_bytes(cold, word);
    if (!(word & SL_ITEM_DELETED))
        notify_change(e, o, (struct sl_items_change){.type = SL_ITEMS_ERASE, cold, word});
    sl_rumors_remove(&o->rumors, slot);
    sl_store_erase(&o->store, slot);
    notify_simulator(o, id, word, 0);
}

/* ---- Reading and encoding ---- */

struct sl_state_record sl_items_to_record(const struct sl_items_cold *cold, uint64_t word,
                                          uint64_t now_ns)
{
    bool is_deleted = (word & SL_ITEM_DELETED) != 0;
    /*
     * An expired item is sent without its signature, because the originator did not sign the
     * expiry.
     */
    bool is_expired = is_deleted && cold->has_ttl;
    return (struct sl_state_record){
        .id = cold->id,
        .word = word & ~(uint64_t)SL_ITEM_HIDDEN,
        .originator_id = cold->originator_id,
        .left_ms = cold->has_ttl ? sl_items_ttl_left_ms(cold, now_ns) : 0,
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

/* Check against the overhead of a sync reply, which is the largest of any frame type. */
bool sl_items_fits_frame(const struct sl_engine *e, const struct sl_state_record *r, bool is_signed)
{
    const size_t bytes = sl_state_record_bytes(r->key_bytes, r->value_bytes, is_signed) +
                         (r->has_ttl ? sizeof(r->left_ms) : 0);
    return SL_FRAME_OVERHEAD_BYTES + bytes <= e->config.frame_bytes;
}

/*
 * The cold record and the state word are not updated atomically, so retry until their versions
 * match.
 */
const struct sl_items_cold *sl_items_find_cold_record(const struct sl_items *o, uint64_t id,
                                                      uint64_t *word)
{
    /* Prefetch the hash cell and the slot together, so that their cache misses overlap. */
    sl_store_prefetch_item(&o->store, id);
    for (;;) {
        uint32_t slot = sl_store_find(&o->store, id, word);
        if (slot == SL_SLOT_NONE || *word & SL_ITEM_DELETED)
            return NULL;
        const struct sl_items_cold *cold = sl_items_cold(o, slot, id, *word);
        if (cold != NULL && cold->version_low == (uint32_t)sl_item_version(*word))
            return cold;
    }
}

uint32_t sl_items_encode_slot(const struct sl_engine *e, const struct sl_items *o, uint32_t slot,
                              uint8_t *out, uint32_t capacity)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_items_cold *cold = sl_items_cold(o, slot, id, word);
    struct sl_state_record record = sl_items_to_record(cold, word, e->now_ns);
    return sl_state_record_write(out, capacity, o->config.record_type, &record);
}

uint32_t sl_items_encode(const struct sl_store *store, const struct sl_item *item, uint64_t self_id,
                         uint64_t now_ns, uint8_t *out, uint32_t capacity)
{
    (void)self_id;
    const struct sl_items *o = (const struct sl_items *)(const void *)store;
    const struct sl_items_cold *cold = sl_items_cold(o, item->slot, item->id, item->word);
    /*
     * Use at least the time of the last write. A worker reads the clock once per burst, possibly
     * before the item was written, which would inflate the remaining TTL.
     */
    const uint64_t written_ns = __atomic_load_n(&o->clock_ns, __ATOMIC_RELAXED);
    if (now_ns < written_ns)
        now_ns = written_ns;
    if (cold == NULL)
        return 0;
    struct sl_state_record record = sl_items_to_record(cold, item->word, now_ns);
    return sl_state_record_write(out, capacity, o->config.record_type, &record);
}
