/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/rounds.h"

#include "lib/base/macros.h"
#include "lib/gossip/items/packer.h"
#include "lib/gossip/items/schedule.h"
#include "lib/gossip/items/wants.h"
#include "lib/gossip/node/core.h"

/*
 * A new local update is first sent to many members at once (the initial burst), so these frames are
 * small and rate-limited: up to INITIAL_BURSTS_MAX in a row, then one per INITIAL_BURST_ROUNDS
 * rounds.
 */
#define INITIAL_BURST_BYTES  256
#define INITIAL_BURSTS_MAX   3
#define INITIAL_BURST_ROUNDS 4

static uint32_t write_summary(struct sl_engine *e, struct sl_items *items, uint8_t *out)
{
    const struct sl_summary summary = {
        .kind = (uint8_t)items->config.kind,
        .unsettled = (uint32_t)sl_meter_sum(&items->changes, e->now_ns),
        .hash = sl_store_compared(&items->store)->totals.hash,
    };
    return sl_summary_write(out, &summary);
}

static bool alloc_frame(struct sl_engine *e, struct sl_items *items, struct sl_buffer *buffer,
                        struct sl_packer *packer)
{
    if (!sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, buffer, &packer->length_bytes))
        return false;
    packer->frame = buffer->bytes;
    packer->length_bytes += write_summary(e, items, buffer->bytes + packer->length_bytes);
    packer->records.count = packer->announced_count = 0;
    return true;
}

/*
 * Send new local updates to many members at once. This saves the first hops, and no copy is
 * redundant. Updates that do not fit go out with the normal round.
 */
static void send_initial_burst(struct sl_engine *e, struct sl_items *items)
{
    const uint32_t count = sl_updates_initial_fanout(e, items);
    const uint64_t each_ns = INITIAL_BURST_ROUNDS * e->config.gossip_interval_ns;
    uint8_t records[INITIAL_BURST_BYTES - SL_HEADER_BYTES - SL_SUMMARY_BYTES];
    struct sl_packer own = {.frame = records}, head;
    struct sl_gossip_peers peers;
    struct sl_buffer buffer;
    if (count == 0 || sl_rate_debt_ns(&items->initial_burst_limiter, e->now_ns) >
                          (INITIAL_BURSTS_MAX - 1) * each_ns)
        return;
    sl_packer_add_local_updates(e, items, &own, sizeof(records));
    if (own.length_bytes == 0 || sl_budget_kv_priority_bytes(e) == 0)
        return;
    sl_gossip_pick_peers(e, items->config.kind, count, &peers);
    if (peers.count == 0 || !alloc_frame(e, items, &buffer, &head))
        return;
    memcpy(buffer.bytes + head.length_bytes, records, own.length_bytes);
    const uint32_t length = head.length_bytes + own.length_bytes;
    sl_items_charge_budget(e, items, (uint64_t)length * peers.count);
    sl_engine_send(e, &buffer, length, sl_items_traffic_class(items), peers.to, peers.count);
    sl_packer_count_sends(e, items, &own, peers.count);
    sl_rate_charge(&items->initial_burst_limiter, e->now_ns, each_ns);
}

/*
 * Send one frame to each peer, and return true if it was full. When the store is busy, the round
 * counts as SL_SENDS_EAGER sends despite its lower fanout.
 */
static bool send_frame(struct sl_engine *e, struct sl_items *items,
                       const struct sl_gossip_peers *peers, uint32_t budget_bytes)
{
    struct sl_buffer buffer;
    struct sl_packer packer;
    if (!alloc_frame(e, items, &buffer, &packer))
        return false;
    const uint32_t limit = SL_MIN(budget_bytes / peers->count, peers->pmtu_bytes);
    if (limit > packer.length_bytes)
        sl_packer_add_updates(e, items, &packer, limit, limit == peers->pmtu_bytes);
    sl_items_charge_budget(e, items, (uint64_t)packer.length_bytes * peers->count);
    sl_engine_send(e, &buffer, packer.length_bytes, sl_items_traffic_class(items), peers->to,
                   peers->count);
    sl_packer_count_sends(e, items, &packer,
                          sl_items_is_busy(e, items) ? SL_SENDS_EAGER : peers->count);
    return sl_packer_is_full(items, &packer);
}

static uint32_t update_fanout(const struct sl_engine *e, const struct sl_items *items, bool is_busy)
{
    if (is_busy && !sl_items_has_urgent_updates(items))
        return SL_MIN(e->config.gossip_fanout, SL_BUSY_PEERS);
    return e->config.gossip_fanout;
}

/* Send one gossip round. Return true if more updates are ready than it could carry. */
static bool send_round(struct sl_engine *e, struct sl_items *items, bool has_updates)
{
    const bool is_busy = sl_items_is_busy(e, items);
    const uint32_t budget = sl_items_round_budget(e, items);
    const uint32_t fanout = has_updates ? update_fanout(e, items, is_busy) : 1;
    struct sl_gossip_peers peers;
    sl_gossip_pick_peers(e, items->config.kind, fanout, &peers);
    sl_ring_add_successor_to_peers(e, &items->ring, items->config.kind, fanout, &peers);
    bool is_full = false;
    if (peers.count > 0 && budget > 0)
        is_full = send_frame(e, items, &peers, budget);
    if (is_busy)
        sl_updates_downgrade_to_haves(items);
    sl_rounds_postpone_extra(e, items);
    return is_full;
}

void sl_rounds_run_extra(struct sl_engine *e, struct sl_items *items)
{
    if (e->phase >= SL_PHASE_LEFT)
        return;
    (void)sl_wants_retry(e, items);
    for (uint32_t i = 0; i < SL_STEP_ROUNDS_MAX && sl_rounds_extra_ready_ns(e, items) <= e->now_ns;
         i++) {
        if (sl_rumors_count(&items->rumors) == 0) {
            sl_rounds_postpone_extra(e, items);
            return;
        }
        if (!send_round(e, items, true))
            return;
    }
    sl_rounds_schedule_extra(e, items);
}

static void publish_stats(struct sl_engine *e, const struct sl_items *items)
{
    __atomic_store_n(&e->stats.state_keys, items->store.totals.live_count, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.state_bytes, items->text_bytes, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.state_propagation_ns, sl_delays_p99_ns(&items->delays),
                     __ATOMIC_RELAXED);
}

void sl_rounds_run(struct sl_engine *e, struct sl_items *items)
{
    const bool has_updates = sl_rumors_count(&items->rumors) > 0;
    items->last_round_ns = e->now_ns;
    if (items->config.kind == SL_STORE_KV)
        publish_stats(e, items);
    if (items->config.publish_usage != NULL)
        items->config.publish_usage(e, items);
    if (e->phase >= SL_PHASE_LEFT)
        return;
    if (items->has_local_updates)
        send_initial_burst(e, items);
    items->has_local_updates = false;
    const bool has_open_wants = sl_wants_retry(e, items);
    const bool is_empty = items->store.totals.item_count == 0;
    if (is_empty && !has_open_wants)
        return;
    if (!is_empty && send_round(e, items, has_updates))
        sl_rounds_schedule_extra(e, items);
    uint64_t wait_ns = has_updates || has_open_wants ? e->config.gossip_interval_ns
                                                     : e->config.gossip_idle_interval_ns;
    sl_timer_set(&e->timers, &items->round_timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}
