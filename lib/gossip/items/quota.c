/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/quota.h"

#include "lib/gossip/items/expiry.h"
#include "lib/gossip/node/core.h"
#include "lib/store/table/capacity.h"

/* The change in usage that storing one record causes. */
struct growth {
    int32_t items, text_bytes;      /* of the store */
    int32_t live_items, live_bytes; /* of the originator */
};

static struct growth compute_growth(const struct sl_state_record *record,
                                    const struct sl_items_cold *before, uint64_t stored)
{
    const int32_t was_live = sl_items_uses_quota(before, stored);
    const int32_t is_live = !(record->word & SL_ITEM_DELETED);
    const int32_t before_bytes = (int32_t)sl_items_text_bytes(before, stored);
    const int32_t after_bytes = record->key_bytes + record->value_bytes;
    return (struct growth){
        .items = stored == 0,
        .text_bytes = after_bytes - before_bytes,
        .live_items = is_live - was_live,
        .live_bytes = is_live * after_bytes - was_live * before_bytes,
    };
}

static bool exceeds(uint64_t used, int32_t growth, uint64_t limit)
{
    return growth > 0 && used + (uint64_t)growth > limit;
}

static bool is_within_originator_quota(const struct sl_items_config *config,
                                       const struct sl_originator *originator, struct growth growth,
                                       bool is_urgent)
{
    /* Expired events must be retained, whereas the tombstones of a log make way for other items. */
    const uint32_t count = config->kept_ms != 0 ? originator->item_count : originator->live_count;
    const uint32_t max = config->max_items_per_originator + (is_urgent ? config->urgent_items : 0);
    if (exceeds(count, growth.live_items, max))
        return false;
    return is_urgent ||
           !exceeds(originator->bytes, growth.live_bytes, config->bytes_per_originator);
}

/*
 * Return true if the originator stores so little that it may use the store's reserve. Without the
 * reserve, a few members could fill the store and lock out the rest. Tombstones count, so that they
 * cannot fill the reserve.
 */
static bool is_low_usage_originator(const struct sl_items *items,
                                    const struct sl_originator *originator, struct growth growth)
{
    return !sl_items_is_policy(items) &&
           originator->bytes + (uint32_t)growth.live_bytes <= SL_LIGHT_USER_BYTES &&
           originator->live_count + (uint32_t)growth.live_items <= SL_LIGHT_USER_ITEMS &&
           (items->config.kept_ms != 0 || originator->item_count < 2 * SL_LIGHT_USER_ITEMS);
}

/*
 * Return true if the record fits within the store's item and byte limits. Capacity beyond them is a
 * reserve, of which may_use_reserve permits an extra 1/SL_LIGHT_USER_SHARE of each limit.
 */
static bool is_within_store_quota(const struct sl_items_config *config, uint64_t used_items,
                                  uint64_t used_bytes, struct growth growth, bool may_use_reserve)
{
    uint64_t max_items = config->max_items, max_bytes = config->bytes;
    if (may_use_reserve) {
        max_items += max_items / SL_LIGHT_USER_SHARE;
        max_bytes += max_bytes / SL_LIGHT_USER_SHARE;
    }
    return !exceeds(used_items, growth.items, max_items) &&
           !exceeds(used_bytes + used_items * SL_ITEM_OVERHEAD_BYTES,
                    growth.text_bytes + growth.items * SL_ITEM_OVERHEAD_BYTES, max_bytes);
}

static enum sl_items_result check_quotas(const struct sl_engine *e, const struct sl_items *items,
                                         uint32_t originator_slot,
                                         const struct sl_state_record *record, struct growth growth)
{
    const struct sl_items_config *config = &items->config;
    const struct sl_originator *originator = &items->originators[originator_slot];
    const bool is_urgent =
        config->is_urgent != NULL && config->is_urgent(record->text, record->key_bytes);
    if (!is_within_originator_quota(config, originator, growth, is_urgent))
        return SL_ITEMS_OVER_QUOTA;
    /*
     * A member whose tags are pending may use the store's reserve, because it is not reported as up
     * until they arrive.
     */
    const bool is_pending =
        config->kind == SL_STORE_KV && e->pending.states[originator_slot] != SL_PENDING_NOT;
    const bool may_use_reserve = is_pending || is_low_usage_originator(items, originator, growth);
    const bool fits =
        is_urgent || is_within_store_quota(config, items->store.totals.item_count,
                                           items->text_bytes, growth, may_use_reserve);
    return fits ? SL_ITEMS_STORED : SL_ITEMS_FULL;
}

enum sl_items_result sl_items_put_within_quota(struct sl_engine *e, struct sl_items *items,
                                               struct sl_item_ref *ref,
                                               const struct sl_state_record *record)
{
    SL_ASSERT(record->word >= ref->stored_word);
    const struct sl_items_cold *before =
        ref->slot == SL_SLOT_NONE ? NULL : sl_items_slot_cold(items, ref->slot);
    if (before != NULL && before->originator_id != record->originator_id)
        return SL_ITEMS_ID_CONFLICT;
    enum sl_items_result result = check_quotas(e, items, ref->originator_slot, record,
                                               compute_growth(record, before, ref->stored_word));
    if (result != SL_ITEMS_STORED)
        return result;

    /*
     * An item whose TTL is only extended can stay in its timer wheel bucket. Any other must be
     * rescheduled, because its bucket may be too late.
     */
    const bool expires =
        record->has_ttl && sl_items_is_present(record->word | record->local_status);
    const bool must_unschedule =
        before != NULL && before->has_ttl &&
        (!expires || sl_items_ttl_left_ms(before, e->now_ns) > record->left_ms);
    result = sl_items_insert_or_replace(e, items, ref, record, before);
    if (result != SL_ITEMS_STORED)
        return result;
    if (must_unschedule)
        sl_expiry_remove(items, ref->slot);
    if (expires)
        sl_expiry_add(e, items, ref->slot, record->left_ms);
    return SL_ITEMS_STORED;
}

/* ---- Planning several local writes ---- */

struct sl_items_plan sl_items_plan_start(const struct sl_engine *e, const struct sl_items *items)
{
    return (struct sl_items_plan){.self = items->originators[e->self_slot],
                                  .item_count = items->store.totals.item_count,
                                  .text_bytes = items->text_bytes};
}

enum sl_items_result sl_items_plan_add(const struct sl_items *items, struct sl_items_plan *plan,
                                       const struct sl_state_record *record)
{
    uint64_t stored;
    const uint32_t slot = sl_store_find(&items->store, record->id, &stored);
    const struct sl_items_cold *before =
        slot == SL_SLOT_NONE ? NULL : sl_items_slot_cold(items, slot);
    if (before != NULL && before->originator_id != record->originator_id)
        return SL_ITEMS_ID_CONFLICT;
    const struct growth growth = compute_growth(record, before, stored);
    if (!is_within_originator_quota(&items->config, &plan->self, growth, false))
        return SL_ITEMS_OVER_QUOTA;
    if (!is_within_store_quota(&items->config, plan->item_count, plan->text_bytes, growth,
                               is_low_usage_originator(items, &plan->self, growth)))
        return SL_ITEMS_FULL;

    plan->self.item_count += (uint32_t)growth.items;
    plan->self.live_count += (uint32_t)growth.live_items;
    plan->self.bytes += (uint32_t)growth.live_bytes;
    plan->item_count += (uint64_t)growth.items;
    plan->text_bytes += (uint64_t)growth.text_bytes;
    plan->record_count++;
    if (sl_items_cold_bytes_needed(record) > plan->max_cold_bytes)
        plan->max_cold_bytes = sl_items_cold_bytes_needed(record);
    return SL_ITEMS_STORED;
}

enum sl_items_result sl_items_plan_check_memory(struct sl_items *items,
                                                const struct sl_items_plan *plan)
{
    struct sl_store *store = &items->store;
    const size_t tail_bytes = items->keeps_signatures ? SL_STATE_TAIL_BYTES : 0;
    if (sl_store_has_free_slots(store, (uint32_t)plan->item_count - store->totals.item_count) &&
        sl_store_has_free_records(store, plan->record_count, plan->max_cold_bytes + tail_bytes))
        return SL_ITEMS_STORED;
    return SL_ITEMS_TRY_AGAIN;
}
