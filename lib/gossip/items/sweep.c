/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/sweep.h"

#include "lib/base/macros.h"
#include "lib/gossip/items/expiry.h"
#include "lib/gossip/items/publish.h"
#include "lib/gossip/node/core.h"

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
        return 1;
    }
    if (items->config.delete_expired != NULL && cold->originator_id == e->self_id) {
        if (!items->config.delete_expired(e, slot))
            sl_expiry_add(e, items, slot, 0);
        return sl_items_publish_cost(e);
    }
    if (sl_items_is_past_retention(items, cold, word, e->now_ns)) {
        sl_items_erase(e, items, slot, SL_ITEMS_ERASE);
        return 1;
    }
    if (sl_items_is_present(word))
        sl_items_expire(e, items, slot);
    if (items->config.kept_ms != 0)
        sl_expiry_add(e, items, slot, items->config.kept_ms);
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

/* Erase detached items, decrementing the work budget *work_left. Return true if work remains. */
static bool sweep_detached_items(struct sl_engine *e, struct sl_items *items, uint32_t *work_left)
{
    for (; items->detached_head != 0 && *work_left > 0; --*work_left) {
        if (items->config.forget != NULL)
            items->config.forget(e, items->detached_head - 1);
        sl_items_erase(e, items, items->detached_head - 1, SL_ITEMS_ERASE);
    }
    return items->detached_head != 0;
}

/* Maximum items per sl_items_sweep() call, which bounds its latency. Each takes up to 0.8 us. */
#define ITEMS_PER_STEP 32

void sl_items_sweep(struct sl_engine *e, struct sl_items *items)
{
    uint32_t work_left = ITEMS_PER_STEP;
    bool more = sweep_detached_items(e, items, &work_left);
    more |= sweep_expired_items(e, items, &work_left);
    if (more)
        sl_items_schedule_sweep(e, items);
    else
        sl_expiry_arm_timer(e, items);
}
