/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/pace.h"

#include "lib/gossip/node/core.h"

#define SECOND_US 1000000ull

/* A busy node sends each record 1.25 times on average. HAVEs and headers add this to each. */
#define OVERHEAD_BYTES 40

/* Above 1/BUSY_SHARE of the cap, three copies of each record would fill the budget. */
#define BUSY_SHARE 10

/* The cap usually carries news that costs 1/USUAL_SHARE of it. */
#define USUAL_SHARE 3

/* A backlog that this many rounds carry is chance, and causes no gap. */
#define SLACK_ROUNDS 2

/* The gap is this many times as long as the backlog takes. It must grow faster than the queues of
 * the nodes do; with a greater factor it would swing. */
#define GAIN 7

/* The backlog also loses 1/FADE_S of itself in a second. So nodes that have counted differently, or
 * have joined later, come to the same gap. */
#define FADE_S 32

/* The longest gap leaves 1/SPARE_SHARE to spare, or the queues of the nodes would never shrink. */
#define SPARE_SHARE 4

/* The share of rounds without room is smoothed over LACK_ROUNDS; it counts above LACK_BORNE. */
#define ALL         65536u
#define LACK_ROUNDS 48
#define LACK_BORNE  (ALL * 5 / 8)

/* Gaps differ at random by up to this much, so that owners that began together drift apart. */
#define JITTER_PERCENT 10

static uint64_t cost_of(uint64_t count, uint64_t records_bytes)
{
    return records_bytes + records_bytes / 4 + count * OVERHEAD_BYTES;
}

uint32_t sl_pace_count(const struct sl_engine *e, struct sl_pace *pace, uint32_t record_bytes)
{
    const uint32_t bytes = (uint32_t)cost_of(1, record_bytes);
    sl_meter_add(&pace->cost, e->now_ns, bytes);
    pace->backlog_bytes += bytes;
    return bytes;
}

bool sl_pace_is_busy(const struct sl_engine *e, struct sl_pace *pace)
{
    return sl_meter_sum(&pace->cost, e->now_ns) > e->config.bandwidth_limit / BUSY_SHARE;
}

static uint64_t less(uint64_t value, uint64_t by)
{
    return value > by ? value - by : 0;
}

/* Traffic that the budget cannot foresee may leave less room, so the backlog shrinks more slowly
 * while most rounds lack room. A shorter lack does not count, because it hits some nodes more than
 * others, and would give them longer gaps. */
static uint64_t carried_bytes(struct sl_engine *e, struct sl_pace *pace)
{
    pace->lack =
        pace->lack - pace->lack / LACK_ROUNDS + (pace->lacked_room ? ALL / LACK_ROUNDS : 0);
    pace->lacked_room = false;
    const uint64_t bytes = sl_budget_soft_carried(e);
    return pace->lack > LACK_BORNE ? bytes * less(ALL, pace->lack) / (ALL - LACK_BORNE) : bytes;
}

/* With a gap in which the cap carries the whole store, it carries whatever is written. A greater
 * backlog would only keep owners waiting after its cause has gone. A store that is just being
 * filled is expected to get an item of each member. */
static uint64_t backlog_most(struct sl_engine *e, uint32_t item_count, uint64_t records_bytes)
{
    uint64_t bytes = cost_of(item_count, records_bytes);
    if (item_count > 0 && item_count <= e->peers.count)
        bytes = bytes * (e->peers.count + 1) / item_count;
    const uint64_t gap_us = (bytes + bytes / SPARE_SHARE) * SECOND_US / sl_budget_soft_carried(e);
    const uint64_t takes_us = gap_us / GAIN + SLACK_ROUNDS * e->config.gossip_interval_ns / 1000;
    return takes_us * (e->config.bandwidth_limit / USUAL_SHARE) / SECOND_US;
}

void sl_pace_drain(struct sl_engine *e, struct sl_pace *pace, uint32_t item_count,
                   uint64_t records_bytes)
{
    uint64_t passed_us = (e->now_ns - pace->drained_ns) / 1000;
    if (passed_us > FADE_S * SECOND_US)
        passed_us = FADE_S * SECOND_US;
    const uint64_t drained = carried_bytes(e, pace) + pace->backlog_bytes / FADE_S;
    pace->backlog_bytes = less(pace->backlog_bytes, drained * passed_us / SECOND_US);
    pace->drained_ns = e->now_ns;
    const uint64_t most = backlog_most(e, item_count, records_bytes);
    if (pace->backlog_bytes > most)
        pace->backlog_bytes = most;
    const uint64_t takes_ns =
        pace->backlog_bytes * SECOND_US / (e->config.bandwidth_limit / USUAL_SHARE) * 1000;
    pace->gap_ns = GAIN * less(takes_ns, SLACK_ROUNDS * e->config.gossip_interval_ns);
    __atomic_store_n(&e->stats.state_throttle_delay_ns, pace->gap_ns, __ATOMIC_RELAXED);
}

/* The cap carries it if all members send an equal share. So no owner waits longer than that share
 * requires, whatever others write. */
static uint64_t own_gap_ns(struct sl_engine *e, const struct sl_pace *pace)
{
    const uint64_t all_bytes = (uint64_t)pace->turn_bytes * (e->peers.count + 1);
    const uint64_t equal_ns = all_bytes * 1000 / sl_budget_soft_carried(e) * 1000000;
    return equal_ns < pace->gap_ns ? equal_ns : pace->gap_ns;
}

bool sl_pace_take_turn(struct sl_engine *e, struct sl_pace *pace)
{
    if (e->now_ns - pace->turn_ns < own_gap_ns(e, pace) / 100 * pace->gap_percent)
        return false;
    pace->turn_ns = e->now_ns;
    pace->turn_bytes = 0;
    pace->gap_percent = 100 - JITTER_PERCENT + sl_random_below(&e->random, 2 * JITTER_PERCENT + 1);
    return true;
}
