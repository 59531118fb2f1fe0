/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/pace.h"

#include "lib/gossip/node/core.h"

/*
 * Per-update overhead of HAVE announcements and headers, on top of an average of 1.25 copies of the
 * record.
 */
#define OVERHEAD_BYTES 40

/*
 * A store counts as busy when its updates cost more than 1/BUSY_SHARE of the bandwidth limit.
 * Sending three copies of each record would then fill the budget.
 */
#define BUSY_SHARE 10

/*
 * The nominal drain rate of the virtual queue (pace.h) is 1/NOMINAL_RATE_DIVISOR of the bandwidth
 * limit.
 */
#define NOMINAL_RATE_DIVISOR 3

/* A backlog that drains within this many gossip rounds is normal and does not delay updates. */
#define SLACK_ROUNDS 2

/*
 * Controller gain: the pause between batches of updates, as a multiple of the backlog's drain time.
 * Too low a gain lets the real queues grow, and too high a gain oscillates.
 */
#define GAIN 7

/*
 * The backlog also decays with this time constant, so that all nodes converge on the same pause
 * between batches.
 */
#define DECAY_S 32

/*
 * The longest pause between batches includes 1/SPARE_SHARE of headroom, so that the real queues can
 * drain.
 */
#define SPARE_SHARE 4

/*
 * The fraction of gossip rounds that ran out of budget is averaged over THROTTLE_ROUNDS, in Q16.
 * Above THROTTLE_THRESHOLD, the virtual queue drains more slowly.
 */
#define Q16_ONE            65536u
#define THROTTLE_ROUNDS    48
#define THROTTLE_THRESHOLD (Q16_ONE * 5 / 8)

/* Jitter on the pause between batches, so that originators do not all send at once. */
#define JITTER_PERCENT 10

static uint64_t forwarding_cost(uint64_t count, uint64_t records_bytes)
{
    return records_bytes + records_bytes / 4 + count * OVERHEAD_BYTES;
}

uint32_t sl_pace_add_update(const struct sl_engine *e, struct sl_pace *pace, uint32_t record_bytes)
{
    const uint32_t bytes = (uint32_t)forwarding_cost(1, record_bytes);
    sl_meter_add(&pace->cost, e->now_ns, bytes);
    pace->backlog_bytes += bytes;
    return bytes;
}

bool sl_pace_is_busy(const struct sl_engine *e, struct sl_pace *pace)
{
    return sl_meter_sum(&pace->cost, e->now_ns) > e->config.bandwidth_limit / BUSY_SHARE;
}

static uint64_t saturating_sub(uint64_t value, uint64_t by)
{
    return value > by ? value - by : 0;
}

/*
 * Return the virtual queue's drain rate in bytes per second, reduced while most gossip rounds run
 * out of budget. Occasional throttling is ignored, because it varies between nodes and would give
 * them unequal pauses between batches.
 */
static uint64_t update_drain_rate(struct sl_engine *e, struct sl_pace *pace)
{
    pace->throttle_rate = pace->throttle_rate - pace->throttle_rate / THROTTLE_ROUNDS +
                          (pace->was_throttled ? Q16_ONE / THROTTLE_ROUNDS : 0);
    pace->was_throttled = false;
    const uint64_t bytes = sl_budget_kv_sustainable_rate(e);
    return pace->throttle_rate > THROTTLE_THRESHOLD
               ? bytes * saturating_sub(Q16_ONE, pace->throttle_rate) /
                     (Q16_ONE - THROTTLE_THRESHOLD)
               : bytes;
}

/*
 * Anti-windup: cap the backlog where the pause between batches is long enough to send the whole
 * store, since no write rate needs more. Assume that a store that is still filling gets one item
 * per member.
 */
static uint64_t max_backlog(struct sl_engine *e, uint32_t item_count, uint64_t records_bytes)
{
    uint64_t bytes = forwarding_cost(item_count, records_bytes);
    if (item_count > 0 && item_count <= e->peers.count)
        bytes = bytes * (e->peers.count + 1) / item_count;
    const uint64_t gap_us =
        (bytes + bytes / SPARE_SHARE) * SL_SECOND_US / sl_budget_kv_sustainable_rate(e);
    const uint64_t drain_us = gap_us / GAIN + SLACK_ROUNDS * e->config.gossip_interval_ns / 1000;
    return drain_us * (e->config.bandwidth_limit / NOMINAL_RATE_DIVISOR) / SL_SECOND_US;
}

void sl_pace_drain(struct sl_engine *e, struct sl_pace *pace, uint32_t item_count,
                   uint64_t records_bytes)
{
    uint64_t elapsed_us = (e->now_ns - pace->drained_ns) / 1000;
    elapsed_us = SL_MIN(elapsed_us, DECAY_S * SL_SECOND_US);
    const uint64_t drained = update_drain_rate(e, pace) + pace->backlog_bytes / DECAY_S;
    pace->backlog_bytes = saturating_sub(pace->backlog_bytes, drained * elapsed_us / SL_SECOND_US);
    pace->drained_ns = e->now_ns;
    const uint64_t max = max_backlog(e, item_count, records_bytes);
    if (pace->backlog_bytes > max)
        pace->backlog_bytes = max;
    const uint64_t drain_ns = pace->backlog_bytes * SL_SECOND_US /
                              (e->config.bandwidth_limit / NOMINAL_RATE_DIVISOR) * 1000;
    pace->gap_ns = GAIN * saturating_sub(drain_ns, SLACK_ROUNDS * e->config.gossip_interval_ns);
    __atomic_store_n(&e->stats.state_throttle_delay_ns, SL_MAX(pace->gap_ns, pace->stream_delay_ns),
                     __ATOMIC_RELAXED);
    pace->stream_delay_ns = 0;
}

/*
 * Return the pause before this node's next batch: the shorter of gap_ns and the time that its last
 * batch takes at an equal share of the bandwidth.
 */
static uint64_t local_batch_interval_ns(struct sl_engine *e, const struct sl_pace *pace)
{
    const uint64_t all_bytes = (uint64_t)pace->batch_bytes * (e->peers.count + 1);
    const uint64_t equal_ns = all_bytes * 1000 / sl_budget_kv_sustainable_rate(e) * 1000000;
    return SL_MIN(equal_ns, pace->gap_ns);
}

bool sl_pace_start_batch(struct sl_engine *e, struct sl_pace *pace)
{
    if (e->now_ns - pace->batch_ns < local_batch_interval_ns(e, pace) / 100 * pace->gap_percent)
        return false;
    pace->batch_ns = e->now_ns;
    pace->batch_bytes = 0;
    pace->gap_percent = 100 - JITTER_PERCENT + sl_random_below(&e->random, 2 * JITTER_PERCENT + 1);
    return true;
}
