/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/quota.h"

#include <errno.h>

#include "lib/gossip/items/expiry.h"
#include "lib/gossip/node/core.h"
#include "lib/store/table/capacity.h"

struct charge {
    uint32_t items, bytes;
};

static struct sl_usage get_usage(const struct sl_items *items, uint32_t originator_slot)
{
    return (struct sl_usage){items->originators[originator_slot].account,
                             items->store.totals.item_count, items->text_bytes};
}

/* Return the part of an account that its allowances do not cover. */
static struct charge compute_charge(const struct sl_account *account)
{
    struct charge charge = {account->items - account->tombstones, account->bytes};
    for (int i = 0; i < SL_ALLOWANCES; i++) {
        charge.items -= SL_MIN(account->classes[i].items, (uint32_t)SL_ALLOWANCE_ITEMS);
        charge.bytes -= SL_MIN(account->classes[i].bytes, (uint32_t)SL_ALLOWANCE_BYTES);
    }
    return charge;
}

static bool exceeds(uint64_t before, uint64_t after, uint64_t limit)
{
    return after > before && after > limit;
}

/* Tombstones are limited too, so that they cannot fill the reserve. */
static bool is_within_allowance(const struct sl_account *account, enum sl_key_class key_class)
{
    return key_class != SL_KEY_ORDINARY && account->tombstones <= SL_ALLOWANCE_ITEMS &&
           account->classes[key_class].items <= SL_ALLOWANCE_ITEMS &&
           account->classes[key_class].bytes <= SL_ALLOWANCE_BYTES;
}

static bool is_light_user(const struct sl_account *account, struct charge charge)
{
    return charge.items <= SL_LIGHT_USER_ITEMS && charge.bytes <= SL_LIGHT_USER_BYTES &&
           account->tombstones <= SL_LIGHT_USER_ITEMS;
}

/* Return true if the store stays within its limits, plus the extra capacity that it may use. */
static bool fits_store(const struct sl_items *items, const struct sl_usage *before,
                       const struct sl_usage *after, bool is_light, bool may_use_reserve)
{
    const struct sl_items_config *config = &items->config;
    uint64_t max_items = config->max_items, max_bytes = config->bytes;
    if ((is_light || may_use_reserve) && !sl_items_is_policy(items)) {
        max_items += max_items / SL_LIGHT_USER_SHARE;
        max_bytes += max_bytes / SL_LIGHT_USER_SHARE;
    }
    if (may_use_reserve) {
        max_items += config->reserve_items;
        max_bytes += config->reserve_bytes;
    }
    return !exceeds(before->store_items, after->store_items, max_items) &&
           !exceeds(before->store_text_bytes + before->store_items * SL_ITEM_OVERHEAD_BYTES,
                    after->store_text_bytes + after->store_items * SL_ITEM_OVERHEAD_BYTES,
                    max_bytes);
}

/* Add a record that replaces `before` to *usage, and check the result against all quotas. */
static enum sl_items_result add_usage(const struct sl_items *items, struct sl_usage *usage,
                                      const struct sl_state_record *record,
                                      const struct sl_items_cold *before, uint64_t stored_word)
{
    const struct sl_items_config *config = &items->config;
    const enum sl_key_class key_class = sl_items_classify(items, record->text, record->key_bytes);
    const uint32_t bytes = (uint32_t)record->key_bytes + record->value_bytes;
    const uint32_t old_bytes = sl_items_text_bytes(before, stored_word);
    const bool is_tombstone = (record->word & SL_ITEM_DELETED) != 0;
    const struct sl_usage old = *usage;
    if (stored_word != 0)
        sl_account_add(&usage->account, key_class, sl_items_is_tombstone(before), old_bytes, -1);
    if (key_class != SL_KEY_ORDINARY && !is_tombstone &&
        usage->account.classes[key_class].bytes + bytes > UINT16_MAX)
        return SL_ITEMS_OVER_QUOTA;
    sl_account_add(&usage->account, key_class, is_tombstone, bytes, 1);
    usage->store_items += stored_word == 0;
    usage->store_text_bytes += (uint64_t)bytes - old_bytes;

    const struct charge was = compute_charge(&old.account), is = compute_charge(&usage->account);
    if (exceeds(was.items, is.items, config->max_items_per_originator) ||
        exceeds(was.bytes, is.bytes, config->bytes_per_originator))
        return SL_ITEMS_OVER_QUOTA;
    const bool is_light = is_light_user(&usage->account, is);
    const bool may_use_reserve = sl_items_is_policy(items)
                                     ? config->is_urgent(record->text, record->key_bytes)
                                     : is_within_allowance(&usage->account, key_class);
    return fits_store(items, &old, usage, is_light, may_use_reserve) ? SL_ITEMS_STORED
                                                                     : SL_ITEMS_FULL;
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
    enum sl_items_result result = SL_ITEMS_STORED;
    if (!sl_items_is_same_size(record, before, ref->stored_word)) {
        struct sl_usage usage = get_usage(items, ref->originator_slot);
        result = add_usage(items, &usage, record, before, ref->stored_word);
    }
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

/* ---- Reporting to the operator ---- */

struct sl_usage sl_items_own_usage(const struct sl_engine *e, const struct sl_items *items)
{
    return get_usage(items, e->self_slot);
}

int sl_items_count_refusal(struct sl_engine *e, const struct sl_items *items, struct sl_usage usage,
                           int error)
{
    const bool lacks_own_keys =
        compute_charge(&usage.account).items >= items->config.max_items_per_originator;
    const bool lacks_keys = usage.store_items >= items->config.max_items;
    if (error == -EDQUOT)
        sl_limit_count_refusal(e->limits,
                               lacks_own_keys ? SL_LIMIT_MEMBER_KEYS : SL_LIMIT_MEMBER_BYTES);
    else if (error == -ENOSPC)
        sl_limit_count_refusal(e->limits, lacks_keys ? SL_LIMIT_STORE_KEYS : SL_LIMIT_STORE_BYTES);
    else if (error == -EAGAIN)
        sl_limit_count_refusal(e->limits, SL_LIMIT_WRITE_MEMORY);
    else if (error == -EMSGSIZE)
        sl_limit_count_refusal(e->limits, SL_LIMIT_PACKET_SIZE);
    return error;
}

/* Tombstones are left out, because they make way for new keys. */
void sl_items_publish_usage(struct sl_engine *e, const struct sl_items *items)
{
    const struct sl_items_config *config = &items->config;
    const struct charge own = compute_charge(&items->originators[e->self_slot].account);
    const uint64_t keys = items->store.totals.live_count;
    sl_limit_publish_usage(e->limits, SL_LIMIT_MEMBER_KEYS, own.items,
                           config->max_items_per_originator);
    sl_limit_publish_usage(e->limits, SL_LIMIT_MEMBER_BYTES, own.bytes,
                           config->bytes_per_originator);
    sl_limit_publish_usage(e->limits, SL_LIMIT_STORE_KEYS, keys, config->max_items);
    sl_limit_publish_usage(e->limits, SL_LIMIT_STORE_BYTES,
                           items->text_bytes + keys * SL_ITEM_OVERHEAD_BYTES, config->bytes);
}

/* ---- Planning several local writes ---- */

struct sl_items_plan sl_items_plan_start(const struct sl_engine *e, const struct sl_items *items)
{
    return (struct sl_items_plan){.usage = get_usage(items, e->self_slot)};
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
    plan->record_count++;
    plan->max_cold_bytes = SL_MAX(plan->max_cold_bytes, sl_items_cold_bytes_needed(record));
    return add_usage(items, &plan->usage, record, before, stored);
}

enum sl_items_result sl_items_plan_check_memory(struct sl_items *items,
                                                const struct sl_items_plan *plan)
{
    struct sl_store *store = &items->store;
    const size_t tail_bytes = items->keeps_signatures ? SL_STATE_TAIL_BYTES : 0;
    if (sl_store_has_free_slots(store,
                                (uint32_t)plan->usage.store_items - store->totals.item_count) &&
        sl_store_has_free_records(store, plan->record_count, plan->max_cold_bytes + tail_bytes))
        return SL_ITEMS_STORED;
    return SL_ITEMS_TRY_AGAIN;
}
