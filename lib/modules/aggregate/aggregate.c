/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/aggregate.h"

#include <string.h>

#include "lib/base/decimal.h"
#include "lib/engine/keys.h"
#include "lib/gossip/kv/kv.h"
#include "lib/host/certificates.h"
#include "lib/host/engine.h"
#include "lib/host/kv_state.h"
#include "lib/store/view/view.h"

static bool zone_matches(const struct sl_view_item *member, const char *zone)
{
    if (zone[0] == '\0')
        return true;
    const struct sl_identity identity = sl_cold_identity(member->cold);
    if (identity.zone_bytes == 0)
        return strcmp(zone, "default") == 0;
    return identity.zone_bytes == strlen(zone) &&
           memcmp(identity.zone, zone, identity.zone_bytes) == 0;
}

static bool is_live_and_trusted(const struct sl_engine *engine, const struct sl_view_item *member)
{
    return sl_word_is_live(member->word) && !sl_engine_is_cert_expired(engine, member->slot) &&
           !sl_engine_is_revoked(engine, member->id);
}

/* Read the items in one batch, so that their cache misses overlap. */
static void add_values(const struct sl_kv *kv, const uint64_t *item_ids, uint32_t count,
                       uint64_t now_ns, struct sl_aggregate *aggregate)
{
    struct sl_kv_item item;
    sl_kv_prefetch(kv, item_ids, count);
    aggregate->member_count += count;
    for (uint32_t i = 0; i < count; i++) {
        if (!sl_kv_get_by_id(kv, item_ids[i], now_ns, &item) || item.is_orphan)
            continue;
        if (sl_decimal_parse(item.value, item.value_bytes,
                             &aggregate->values[aggregate->value_count]))
            aggregate->value_count++;
        else
            aggregate->non_integer_count++;
    }
}

bool sl_aggregate_scan_page(const struct sl_engine *engine, uint64_t now_ns,
                            struct sl_aggregate *aggregate)
{
    const struct sl_kv *kv = sl_engine_kv_store(engine);
    struct sl_view_range range;
    struct sl_view_item member;
    uint64_t item_ids[SL_KV_BATCH_MAX];
    uint32_t count = 0;
    sl_view_range_begin(&range, sl_engine_view(engine), aggregate->next_id, UINT64_MAX);
    bool has_member = sl_view_range_next(&range, &member);
    for (uint32_t scanned = 0; has_member && scanned < SL_AGGREGATE_PAGE_MEMBERS; scanned++) {
        if (is_live_and_trusted(engine, &member) && zone_matches(&member, aggregate->zone))
            item_ids[count++] = sl_kv_item_id(kv, member.id, aggregate->key, aggregate->key_bytes);
        if (count == SL_KV_BATCH_MAX) {
            add_values(kv, item_ids, count, now_ns, aggregate);
            count = 0;
        }
        has_member = sl_view_range_next(&range, &member);
    }
    add_values(kv, item_ids, count, now_ns, aggregate);
    if (has_member)
        aggregate->next_id = member.id;
    return has_member;
}
