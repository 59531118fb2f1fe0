/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads of a view from any thread: no lock, nothing written. */
#include "lib/store/view/view_private.h"

#include "lib/store/view/cold_claim.h"

void sl_view_prefetch_head(const struct sl_view *view)
{
    __builtin_prefetch(&view->store.table);
    __builtin_prefetch(&view->store.table.tombstones);
    __builtin_prefetch(&view->store.totals);
    __builtin_prefetch(&view->summary);
}

const struct sl_cold *sl_view_cold(const struct sl_view *view, uint32_t slot)
{
    if (view->shared_cold == NULL)
        return sl_store_cold(&view->store, slot);
    uint64_t id = slot < view->store.config.max_items ? sl_view_slot_id(view, slot) : 0;
    return id == 0 ? NULL : view->shared_cold(view->shared_cold_host, id);
}

static bool is_set(const uint64_t *bits, uint32_t slot)
{
    return (__atomic_load_n(&bits[slot / 64], __ATOMIC_RELAXED) >> slot % 64 & 1) != 0;
}

bool sl_view_is_proven(const struct sl_view *view, uint32_t slot)
{
    return is_set(view->proven, slot);
}

bool sl_view_is_proven_in(const struct sl_view *view, uint32_t slot, uint32_t plane)
{
    return is_set(view->proven_in[plane], slot);
}

bool sl_view_is_removed(const struct sl_view *view, uint32_t slot)
{
    return is_set(view->removed, slot);
}

const struct sl_view_summary *sl_view_summary(const struct sl_view *view)
{
    return &view->summary;
}

/* ---- ranges ---- */

void sl_view_range_begin(struct sl_view_range *range, const struct sl_view *view, uint64_t first_id,
                         uint64_t last_id)
{
    sl_store_range_begin(&range->items, &view->store, first_id, last_id);
}

bool sl_view_range_next(struct sl_view_range *range, struct sl_view_item *out)
{
    const struct sl_view *view = (const struct sl_view *)(const void *)range->items.store;
    struct sl_item item;
    if (!sl_store_range_next(&range->items, &item))
        return false;
    *out = (struct sl_view_item){
        .id = item.id,
        .word = item.word,
        .slot = item.slot,
        .removed = sl_word_status(item.word) == SL_LEFT && sl_view_is_removed(view, item.slot),
        .cold = item.cold != NULL ? item.cold : sl_view_cold(view, item.slot),
    };
    return true;
}

/* ---- records ---- */

static uint32_t write_gone(const struct sl_view *view, const struct sl_item *item, uint64_t self_id,
                           uint8_t *out, uint32_t room_bytes)
{
    if (sl_word_status(item->word) == SL_LEFT && !sl_view_is_removed(view, item->slot)) {
        const struct sl_cold *cold =
            item->cold != NULL ? item->cold : sl_view_cold(view, item->slot);
        return sl_cold_write_left(cold, out, room_bytes, item->id, item->word);
    }
    return sl_record_write_accusation(out, room_bytes, item->id, item->word, self_id);
}

static inline uint32_t write_member(const struct sl_view *view, const struct sl_item *item,
                                    uint64_t self_id, uint8_t *out, uint32_t room_bytes)
{
    if (!sl_word_is_live(item->word))
        return write_gone(view, item, self_id, out, room_bytes);
    const struct sl_cold *cold = item->cold != NULL ? item->cold : sl_view_cold(view, item->slot);
    return sl_cold_write_claim(cold, out, room_bytes, item->id, item->word);
}

uint32_t sl_view_write_item(const struct sl_store *store, const struct sl_item *item,
                            uint64_t self_id, uint8_t *out, uint32_t room_bytes)
{
    return write_member((const struct sl_view *)(const void *)store, item, self_id, out,
                        room_bytes);
}

/* A node alone finds some 20 silent members dead in a second, and a liar can give it thousands. So
 * it shares them with other nodes while it has more suspects than this. */
#define SUSPECTS_KEPT_MAX 256

bool sl_view_is_withheld(const struct sl_store *store, const struct sl_item *item)
{
    const struct sl_view *view = (const struct sl_view *)(const void *)store;
    return sl_word_status(item->word) == SL_SUSPECT && !sl_view_is_proven(view, item->slot) &&
           __atomic_load_n(&view->summary.count_by_status[SL_SUSPECT], __ATOMIC_RELAXED) <=
               SUSPECTS_KEPT_MAX;
}

uint32_t sl_view_write_range(const struct sl_view *view, uint64_t first_id, uint64_t *last_id,
                             uint64_t self_id, uint8_t *out, uint32_t room_bytes)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t at = 0;
    sl_store_range_begin(&range, &view->store, first_id, *last_id);
    while (sl_store_range_next(&range, &item)) {
        uint32_t bytes = write_member(view, &item, self_id, out + at, room_bytes - at);
        if (bytes == 0) {
            *last_id = item.id - 1;
            break;
        }
        at += bytes;
    }
    return at;
}
