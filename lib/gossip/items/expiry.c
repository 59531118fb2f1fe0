/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/expiry.h"

#include "lib/api/macros.h"
#include "lib/gossip/items/items_state.h"

#define LAST  UINT32_MAX  /* ends a list in next_to_expire */
#define FIRST 0x80000000u /* flags a bucket index in previous_to_expire */

/* Arm the sweep timer for the next bucket, unless it will fire earlier. */
static void arm_sweep_timer(struct sl_engine *e, struct sl_items *o)
{
    uint64_t next_ns = o->expired_s * SL_SECOND_NS;
    bool fires_earlier = sl_timer_is_set(&o->sweep_timer) && o->sweep_timer.deadline_ns <= next_ns;
    if (o->expiring_count > 0 && !fires_earlier)
        sl_timer_set(&e->timers, &o->sweep_timer, next_ns);
}

/*
 * Add the item to the first timer wheel bucket after its expiry time, or to the farthest bucket if
 * that time is beyond the wheel's range.
 */
void sl_expiry_add(struct sl_engine *e, struct sl_items *o, uint32_t slot, uint32_t left_ms)
{
    /* Leave a scheduled item in its bucket. When that is due, the sweep requeues the item. */
    if (o->next_to_expire[slot] != 0)
        return;
    uint64_t now_s = e->now_ns / SL_SECOND_NS;
    uint64_t due_s = (e->now_ns + left_ms * 1000000ull) / SL_SECOND_NS + 1;
    if (o->expiring_count == 0)
        o->expired_s = now_s;
    if (due_s >= o->expired_s + SL_EXPIRY_PARTS)
        due_s = o->expired_s + SL_EXPIRY_PARTS - 1;
    uint32_t *first = &o->expiring[due_s % SL_EXPIRY_PARTS];
    o->next_to_expire[slot] = *first == 0 ? LAST : *first;
    o->previous_to_expire[slot] = FIRST | (uint32_t)(due_s % SL_EXPIRY_PARTS);
    if (*first != 0)
        o->previous_to_expire[*first - 1] = slot + 1;
    *first = slot + 1;
    o->expiring_count++;
    arm_sweep_timer(e, o);
}

void sl_expiry_remove(struct sl_items *o, uint32_t slot)
{
    const uint32_t next = o->next_to_expire[slot];
    if (next == 0)
        return;
    const uint32_t previous = o->previous_to_expire[slot];
    if (previous & FIRST)
        o->expiring[previous & ~FIRST] = next == LAST ? 0 : next;
    else
        o->next_to_expire[previous - 1] = next;
    if (next != LAST)
        o->previous_to_expire[next - 1] = previous;
    o->next_to_expire[slot] = 0;
    o->expiring_count--;
}

bool sl_expiry_confirm(struct sl_engine *e, struct sl_items *o, const struct sl_state_record *r)
{
    uint64_t word;
    const uint32_t slot = sl_store_find(&o->store, r->id, &word);
    if (o->config.kept_ms != 0 || slot == SL_SLOT_NONE || word & SL_ITEM_DELETED)
        return false;
    const struct sl_state_record stored =
        sl_items_to_record(sl_items_cold(o, slot, r->id, word), word, e->now_ns);
    if (r->word != (stored.word | SL_ITEM_DELETED) || !stored.has_ttl || stored.tail == NULL ||
        stored.originator_id == e->self_id)
        return false;
    const uint64_t signed_end_us = sl_item_version(word) + sl_be32_load(stored.tail) * 1000ull;
    if (sl_engine_wall_us(e) < signed_end_us)
        return false;
    sl_items_expire(e, o, slot);
    return true;
}

static void check_item_expiry(struct sl_engine *e, struct sl_items *o, uint32_t slot)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_items_cold *cold = word == 0 ? NULL : sl_items_cold(o, slot, id, word);
    if (cold == NULL || !cold->has_ttl)
        return;
    uint32_t left_ms = sl_items_ttl_left_ms(cold, e->now_ns);
    if (left_ms > 0) {
        sl_expiry_add(e, o, slot, left_ms);
    } else if (!(word & SL_ITEM_DELETED)) {
        sl_items_expire(e, o, slot);
        if (o->config.kept_ms != 0)
            sl_expiry_add(e, o, slot, o->config.kept_ms);
    } else if (sl_items_is_past_retention(o, cold, word, e->now_ns)) {
        sl_originators_schedule_sweep(e, o, sl_items_find_originator(o, cold->originator_id));
    } else if (o->config.kept_ms != 0) {
        sl_expiry_add(e, o, slot, o->config.kept_ms);
    }
}

/* Process due items, decrementing the work budget *items. Return true if more are due. */
static bool expiry_sweep(struct sl_engine *e, struct sl_items *o, uint32_t *items)
{
    uint64_t now_s = e->now_ns / SL_SECOND_NS;
    while (o->expiring_count > 0 && o->expired_s <= now_s) {
        uint32_t *first = &o->expiring[o->expired_s % SL_EXPIRY_PARTS];
        for (; *first != 0 && *items > 0; --*items) {
            const uint32_t slot = *first - 1;
            sl_expiry_remove(o, slot);
            check_item_expiry(e, o, slot);
        }
        if (*first != 0)
            return true;
        o->expired_s++;
    }
    return false;
}

/* ---- Incremental sweep ---- */

/* Maximum items per sl_items_sweep() call, which bounds its latency. Each takes up to 0.8 us. */
#define ITEMS_PER_STEP 32

void sl_items_sweep(struct sl_engine *e, struct sl_items *o)
{
    uint32_t items = ITEMS_PER_STEP;
    bool more = sl_eviction_sweep(e, o, &items);
    more |= sl_originators_sweep(e, o, &items);
    more |= expiry_sweep(e, o, &items);
    sl_manifest_start_if_needed(e, o);
    more |= sl_manifest_sweep(e, o, &items);
    if (more)
        sl_items_schedule_sweep(e, o);
    else
        arm_sweep_timer(e, o);
}
