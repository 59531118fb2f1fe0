/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/expiry.h"

#include "lib/api/macros.h"
#include "lib/gossip/items/items_state.h"

#define LIST_END       UINT32_MAX  /* ends a list in next_to_expire */
#define LIST_HEAD_FLAG 0x80000000u /* flags a bucket index in previous_to_expire */

/* Arm the sweep timer for the next bucket, unless it will fire earlier. */
static void arm_sweep_timer(struct sl_engine *e, struct sl_items *items)
{
    uint64_t next_ns = items->expired_s * SL_SECOND_NS;
    bool fires_earlier =
        sl_timer_is_set(&items->sweep_timer) && items->sweep_timer.deadline_ns <= next_ns;
    if (items->expiring_count > 0 && !fires_earlier)
        sl_timer_set(&e->timers, &items->sweep_timer, next_ns);
}

/*
 * Add the item to the first timer wheel bucket after its expiry time, or to the farthest bucket if
 * that time is beyond the wheel's range.
 */
void sl_expiry_add(struct sl_engine *e, struct sl_items *items, uint32_t slot, uint32_t left_ms)
{
    /* Leave a scheduled item in its bucket. When that is due, the sweep requeues the item. */
    if (items->next_to_expire[slot] != 0)
        return;
    uint64_t now_s = e->now_ns / SL_SECOND_NS;
    uint64_t due_s = (e->now_ns + left_ms * 1000000ull) / SL_SECOND_NS + 1;
    if (items->expiring_count == 0)
        items->expired_s = now_s;
    if (due_s >= items->expired_s + SL_EXPIRY_BUCKETS)
        due_s = items->expired_s + SL_EXPIRY_BUCKETS - 1;
    uint32_t *first = &items->expiring[due_s % SL_EXPIRY_BUCKETS];
    items->next_to_expire[slot] = *first == 0 ? LIST_END : *first;
    items->previous_to_expire[slot] = LIST_HEAD_FLAG | (uint32_t)(due_s % SL_EXPIRY_BUCKETS);
    if (*first != 0)
        items->previous_to_expire[*first - 1] = slot + 1;
    *first = slot + 1;
    items->expiring_count++;
    arm_sweep_timer(e, items);
}

void sl_expiry_remove(struct sl_items *items, uint32_t slot)
{
    const uint32_t next = items->next_to_expire[slot];
    if (next == 0)
        return;
    const uint32_t previous = items->previous_to_expire[slot];
    if (previous & LIST_HEAD_FLAG)
        items->expiring[previous & ~LIST_HEAD_FLAG] = next == LIST_END ? 0 : next;
    else
        items->next_to_expire[previous - 1] = next;
    if (next != LIST_END)
        items->previous_to_expire[next - 1] = previous;
    items->next_to_expire[slot] = 0;
    items->expiring_count--;
}

/* Return the work done, relative to sweeping one item. */
static uint32_t check_item_expiry(struct sl_engine *e, struct sl_items *items, uint32_t slot)
{
    const uint64_t word = sl_store_slot_word(&items->store, slot);
    const struct sl_items_cold *cold = sl_items_slot_cold(items, slot);
    const uint32_t left_ms = sl_items_ttl_left_ms(cold, e->now_ns);
    if (word & SL_ITEM_HIDDEN)
        return 1;
    if (left_ms > 0) {
        sl_expiry_add(e, items, slot, left_ms);
    } else if (items->config.delete_expired != NULL && cold->originator_id == e->self_id) {
        if (!items->config.delete_expired(e, slot))
            sl_expiry_add(e, items, slot, 0);
        return sl_items_publish_cost(e);
    } else if (sl_items_is_past_retention(items, cold, word, e->now_ns)) {
        sl_items_erase(e, items, slot);
    } else {
        if (sl_items_is_present(word))
            sl_items_expire(e, items, slot);
        if (items->config.kept_ms != 0)
            sl_expiry_add(e, items, slot, items->config.kept_ms);
    }
    return 1;
}

/* Process due items, decrementing the work budget *work_left. Return true if more are due. */
static bool sweep_expired_items(struct sl_engine *e, struct sl_items *items, uint32_t *work_left)
{
    uint64_t now_s = e->now_ns / SL_SECOND_NS;
    while (items->expiring_count > 0 && items->expired_s <= now_s) {
        uint32_t *first = &items->expiring[items->expired_s % SL_EXPIRY_BUCKETS];
        while (*first != 0 && *work_left > 0) {
            const uint32_t slot = *first - 1;
            sl_expiry_remove(items, slot);
            const uint32_t work = check_item_expiry(e, items, slot);
            *work_left -= SL_MIN(work, *work_left);
        }
        if (*first != 0)
            return true;
        items->expired_s++;
    }
    return false;
}

/* ---- Incremental sweep ---- */

/* Maximum items per sl_items_sweep() call, which bounds its latency. Each takes up to 0.8 us. */
#define ITEMS_PER_STEP 32

void sl_items_sweep(struct sl_engine *e, struct sl_items *items)
{
    uint32_t work_left = ITEMS_PER_STEP;
    bool more = sl_originators_sweep(e, items, &work_left);
    more |= sweep_expired_items(e, items, &work_left);
    if (more)
        sl_items_schedule_sweep(e, items);
    else
        arm_sweep_timer(e, items);
}
