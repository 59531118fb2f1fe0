/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/item.h"

#include <errno.h>

#include "lib/gossip/items/expiry.h"
#include "lib/gossip/node/core.h"

void sl_items_init_cold(struct sl_items_cold *cold, const struct sl_state_record *record,
                        uint64_t now_ns)
{
    cold->id = record->id;
    cold->link = 0;
    cold->version_low = (uint32_t)sl_item_version(record->word);
    cold->originator_id = record->originator_id;
    cold->expires_ms = sl_items_time_ms(now_ns) + record->left_ms;
    cold->hash = record->hash;
    cold->run = record->run;
    cold->digest = record->digest;
    cold->hops = record->hops;
    cold->key_bytes = (unsigned)record->key_bytes & SL_KEY_BYTES_MAX;
    cold->has_ttl = record->has_ttl;
    cold->value_bytes = (unsigned)record->value_bytes & 0x1fffu;
    cold->is_tombstone = (record->word & SL_ITEM_DELETED) != 0;
    cold->is_signed = record->tail != NULL;
    size_t text_bytes = (size_t)record->key_bytes + record->value_bytes;
    sl_copy_short(cold->text, record->text, text_bytes);
    if (record->tail != NULL)
        memcpy(cold->text + text_bytes, record->tail, SL_STATE_TAIL_BYTES);
}

static uint64_t local_word(const struct sl_state_record *record)
{
    return record->word | record->local_status;
}

static void notify_change(struct sl_engine *e, struct sl_items *items,
                          struct sl_items_change change)
{
    items->config.changed(e, items, &change);
}

static void notify_simulator(const struct sl_items *items, uint64_t id, uint64_t before,
                             uint64_t word)
{
    const struct sl_items_shared *shared = items->config.shared;
    if (shared != NULL)
        shared->held(shared->host, id, before, word);
}

/*
 * Add an item to the usage counters if `sign` is 1, or subtract it if `sign` is -1. `originator` is
 * NULL if it has been reaped.
 */
static void count_usage(const struct sl_engine *e, struct sl_items *items,
                        struct sl_originator *originator, const struct sl_items_cold *cold,
                        uint64_t word, int sign)
{
    if (word == 0)
        return;
    const uint32_t bytes = sl_items_text_bytes(cold, word);
    items->text_bytes += (uint64_t)sign * bytes;
    if (originator == NULL)
        return;
    sl_account_add(&originator->account, sl_items_classify(items, cold->text, cold->key_bytes),
                   sl_items_is_tombstone(cold), bytes, sign);
    if (items->config.compute_digest == NULL || !sl_items_is_present(word))
        return;
    const uint32_t digest = items->config.compute_digest(e, cold);
    if (digest != 0)
        items->extras[originator - items->originators].digest += (uint32_t)sign * digest;
}

/* Return NULL if the item is on the list of reaped members' items (originators.h). */
static struct sl_originator *find_originator(const struct sl_items *items,
                                             const struct sl_items_cold *cold)
{
    const uint32_t slot = sl_items_find_originator(items, cold->originator_id);
    return slot != SL_SLOT_NONE && items->originators[slot].first != 0 ? &items->originators[slot]
                                                                       : NULL;
}

static void link_to_originator(struct sl_items *items, struct sl_originator *originator,
                               uint32_t slot)
{
    __atomic_store_n(&items->next_by_originator[slot], originator->first, __ATOMIC_RELAXED);
    if (originator->first == 0)
        originator->last = slot + 1;
    else
        items->previous_by_originator[originator->first - 1] = slot + 1;
    __atomic_store_n(&originator->first, slot + 1, __ATOMIC_RELEASE);
}

/* The item keeps its forward link, which a reader may be about to follow. */
static void unlink_item(struct sl_items *items, struct sl_originator *originator, uint32_t slot)
{
    const uint32_t previous = items->previous_by_originator[slot];
    const uint32_t next = items->next_by_originator[slot];
    uint32_t *first = originator != NULL ? &originator->first : &items->detached_head;
    __atomic_store_n(previous != 0 ? &items->next_by_originator[previous - 1] : first, next,
                     __ATOMIC_RELEASE);
    items->previous_by_originator[slot] = 0;
    if (next != 0)
        items->previous_by_originator[next - 1] = previous;
    if (originator == NULL)
        return;
    uint32_t *tags_from = &items->extras[originator - items->originators].tags_from;
    if (*tags_from == slot + 1)
        __atomic_store_n(tags_from, next, __ATOMIC_RELEASE);
    if (next == 0)
        originator->last = previous;
}

static enum sl_items_result errno_to_result(int error)
{
    return error == -ENOSPC ? SL_ITEMS_FULL : SL_ITEMS_TRY_AGAIN;
}

static enum sl_items_result insert_item(struct sl_engine *e, struct sl_items *items,
                                        struct sl_item_ref *ref,
                                        const struct sl_state_record *record)
{
    struct sl_store_reservation reservation;
    int error = sl_store_reserve(&items->store, record->id, sl_items_cold_bytes_needed(record),
                                 &reservation);
    if (error)
        return errno_to_result(error);
    if (reservation.cold != 0)
        sl_items_init_cold(sl_cold_pool_ptr(&items->store.pool, reservation.cold), record,
                           e->now_ns);
    sl_store_add(&items->store, &reservation, record->id, local_word(record));
    link_to_originator(items, &items->originators[ref->originator_slot], reservation.slot);
    if (sl_items_classify(items, record->text, record->key_bytes) == SL_KEY_TAG)
        __atomic_store_n(&items->extras[ref->originator_slot].tags_from, reservation.slot + 1,
                         __ATOMIC_RELEASE);
    ref->slot = reservation.slot;
    return SL_ITEMS_STORED;
}

static enum sl_items_result replace_item(struct sl_engine *e, struct sl_items *items,
                                         const struct sl_item_ref *ref,
                                         const struct sl_state_record *record)
{
    if (items->store.cold != NULL) {
        uint32_t cold = sl_store_cold_alloc(&items->store, sl_items_cold_bytes_needed(record));
        if (cold == 0)
            return SL_ITEMS_TRY_AGAIN;
        sl_items_init_cold(sl_cold_pool_ptr(&items->store.pool, cold), record, e->now_ns);
        sl_store_cold_replace(&items->store, ref->slot, cold);
    }
    /* The state word stays the same if the record won a tie-break between equal versions. */
    if (record->word > ref->stored_word)
        sl_store_advance_word(&items->store, ref->slot, local_word(record));
    return SL_ITEMS_STORED;
}

/* Invoke the change callback. `before` is NULL for a new item. */
static void notify_write(struct sl_engine *e, struct sl_items *items, const struct sl_item_ref *ref,
                         uint64_t word, const struct sl_items_cold *before,
                         const struct sl_items_cold *after)
{
    const bool was_live = sl_items_is_present(ref->stored_word);
    if (!(word & SL_ITEM_DELETED))
        notify_change(e, items,
                      (struct sl_items_change){.type = SL_ITEMS_SET,
                                               after,
                                               word,
                                               .is_new = before == NULL,
                                               .is_same = was_live &&
                                                          sl_items_have_same_value(before, after)});
    else if (was_live)
        notify_change(
            e, items,
            (struct sl_items_change){
                .type = after->has_ttl ? SL_ITEMS_EXPIRE : SL_ITEMS_DELETE, before, word});
}

enum sl_items_result sl_items_insert_or_replace(struct sl_engine *e, struct sl_items *items,
                                                struct sl_item_ref *ref,
                                                const struct sl_state_record *record,
                                                const struct sl_items_cold *before)
{
    enum sl_items_result result = ref->slot == SL_SLOT_NONE ? insert_item(e, items, ref, record)
                                                            : replace_item(e, items, ref, record);
    if (result != SL_ITEMS_STORED)
        return result;
    struct sl_originator *originator = &items->originators[ref->originator_slot];
    const struct sl_items_cold *after = sl_items_cold(items, ref->slot, record->id, record->word);
    /* Any change of a tag changes its originator's digest. */
    if (!sl_items_is_same_size(record, before, ref->stored_word) ||
        sl_items_classify(items, record->text, record->key_bytes) == SL_KEY_TAG) {
        count_usage(e, items, originator, before, ref->stored_word, -1);
        count_usage(e, items, originator, after, local_word(record), 1);
    }
    sl_meter_add(&items->changes, e->now_ns, 1);
    if (items->config.kind == SL_STORE_KV)
        SL_STAT(e, state_updates);
    __atomic_store_n(&items->clock_ns, e->now_ns, __ATOMIC_RELAXED);
    notify_simulator(items, record->id, ref->stored_word, local_word(record));
    notify_write(e, items, ref, local_word(record), before, after);
    return SL_ITEMS_STORED;
}

/* Drop an expired item's key and value from its stored record, to save memory. */
static void shrink_tombstone(struct sl_engine *e, struct sl_items *items, uint32_t slot,
                             uint64_t word)
{
    const struct sl_items_cold *stored = sl_store_cold_record(&items->store, slot);
    if (items->store.cold == NULL)
        return;
    const struct sl_state_record bare = {.id = stored->id,
                                         .word = word,
                                         .originator_id = stored->originator_id,
                                         .hops = stored->hops,
                                         .text = ""};
    uint32_t reference = sl_store_cold_alloc(&items->store, sl_items_cold_bytes_needed(&bare));
    if (reference == 0)
        return;
    struct sl_items_cold *cold = sl_cold_pool_ptr(&items->store.pool, reference);
    sl_items_init_cold(cold, &bare, e->now_ns);
    cold->has_ttl = stored->has_ttl;
    cold->expires_ms = stored->expires_ms;
    sl_store_cold_replace(&items->store, slot, reference);
}

static void add_local_status(struct sl_engine *e, struct sl_items *items, uint32_t slot,
                             uint32_t status, enum sl_items_change_type change)
{
    const uint64_t word = sl_store_slot_word(&items->store, slot);
    const struct sl_items_cold *cold = sl_items_slot_cold(items, slot);
    struct sl_originator *originator = find_originator(items, cold);
    count_usage(e, items, originator, cold, word, -1);
    count_usage(e, items, originator, cold, word | status, 1);
    sl_rumors_remove(&items->rumors, slot);
    sl_store_set_local_status(&items->store, slot, word | status);
    notify_simulator(items, cold->id, word, word | status);
    if (sl_items_is_present(word))
        notify_change(e, items, (struct sl_items_change){.type = change, cold, word});
}

void sl_items_hide(struct sl_engine *e, struct sl_items *items, uint32_t slot)
{
    add_local_status(e, items, slot, SL_ITEM_DELETED | SL_ITEM_HIDDEN, SL_ITEMS_ERASE);
}

/* Mark the item first, so that no reader mistakes the shrunken record for a live item. */
void sl_items_expire(struct sl_engine *e, struct sl_items *items, uint32_t slot)
{
    add_local_status(e, items, slot, SL_ITEM_DELETED, SL_ITEMS_EXPIRE);
    if (items->config.kept_ms != 0)
        shrink_tombstone(e, items, slot, sl_store_slot_word(&items->store, slot));
}

void sl_items_erase(struct sl_engine *e, struct sl_items *items, uint32_t slot,
                    enum sl_items_change_type type)
{
    uint64_t id = sl_store_slot_id(&items->store, slot),
             word = sl_store_slot_word(&items->store, slot);
    const struct sl_items_cold *cold = sl_items_cold(items, slot, id, word);
    struct sl_originator *originator = find_originator(items, cold);
    count_usage(e, items, originator, cold, word, -1);
    unlink_item(items, originator, slot);
    sl_expiry_remove(items, slot);
    if (!(word & SL_ITEM_DELETED)) {
        /* A subscriber that sees the change must no longer find the item. */
        sl_store_set_local_status(&items->store, slot, word | SL_ITEM_DELETED);
        notify_change(e, items, (struct sl_items_change){.type = type, cold, word});
    }
    sl_rumors_remove(&items->rumors, slot);
    sl_store_erase(&items->store, slot);
    notify_simulator(items, id, word, 0);
}
