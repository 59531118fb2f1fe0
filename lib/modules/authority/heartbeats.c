/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/authority/heartbeats.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/decimal.h"
#include "lib/gossip/kv/kv.h"
#include "lib/modules/authority/policies_state.h"

void sl_heartbeats_on_key_changed(struct sl_engine *e, const struct sl_items_change *change)
{
    const struct sl_items_cold *cold = change->cold;
    int64_t revision;
    if (e->policies == NULL || !sl_is_heartbeat_key(cold->text, cold->key_bytes) ||
        change->type != SL_ITEMS_SET || !cold->has_ttl ||
        !sl_decimal_parse(cold->text + cold->key_bytes, cold->value_bytes, &revision) ||
        sl_engine_id_is_revoked(e, cold->originator_id))
        return;
    uint64_t left_ns = sl_items_ttl_left_ms(cold, e->now_ns) * SL_MILLISECOND_NS;
    uint64_t age_ns = left_ns < SL_HEARTBEAT_TTL_NS ? SL_HEARTBEAT_TTL_NS - left_ns : 0;
    /*
     * Add the time that the heartbeat may have spent queued during a stall, so that it does not
     * make the policy look fresher than it is.
     */
    if (cold->originator_id != e->self_id)
        age_ns += sl_engine_max_queue_delay_ns(e);
    uint64_t at_ns = e->now_ns > age_ns ? e->now_ns - age_ns : 1;
    if (at_ns > e->policies->heartbeat.announced_ns)
        e->policies->heartbeat.announced_ns = at_ns;
    if (at_ns <= e->policies->heartbeat.at_ns)
        return;
    __atomic_store_n(&e->policies->heartbeat.revision, (uint64_t)revision, __ATOMIC_RELAXED);
    __atomic_store_n(&e->policies->heartbeat.at_ns, at_ns, __ATOMIC_RELAXED);
}

void sl_heartbeats_publish_revision(struct sl_engine *e, uint64_t revision)
{
    struct sl_kv_write write = {
        .ttl_ns = SL_HEARTBEAT_TTL_NS,
        .key_bytes = sizeof(SL_HEARTBEAT_KEY) - 1,
    };
    memcpy(write.bytes, SL_HEARTBEAT_KEY, write.key_bytes);
    write.value_bytes =
        (uint16_t)snprintf(write.bytes + write.key_bytes, SL_VALUE_BYTES_MAX, "%" PRIu64, revision);
    (void)sl_kv_write(e, e->now_ns, &write); /* on failure, the next heartbeat retries */
}

bool sl_freshness_publish_level(struct sl_engine *e, const char *level)
{
    struct sl_kv_write write = {
        .key_bytes = sizeof(SL_FRESHNESS_KEY) - 1,
        .value_bytes = (uint16_t)strlen(level),
    };
    memcpy(write.bytes, SL_FRESHNESS_KEY, write.key_bytes);
    memcpy(write.bytes + write.key_bytes, level, write.value_bytes);
    return sl_kv_write(e, e->now_ns, &write) == 0;
}
