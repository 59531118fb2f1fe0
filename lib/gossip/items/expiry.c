/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/expiry.h"

#include "lib/gossip/items/items.h"
#include "lib/gossip/node/core.h"

#define LIST_END       UINT32_MAX  /* ends a list in next_to_expire */
#define LIST_HEAD_FLAG 0x80000000u /* flags a bucket index in previous_to_expire */

void sl_expiry_arm_timer(struct sl_engine *e, struct sl_items *items)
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
    uint64_t due_s = (e->now_ns + left_ms * SL_MILLISECOND_NS) / SL_SECOND_NS + 1;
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
    sl_expiry_arm_timer(e, items);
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
