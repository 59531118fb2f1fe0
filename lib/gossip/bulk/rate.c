/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/bulk/rate.h"

#include "lib/base/macros.h"

/* The unit of enum sl_bulk_credit. Under a low limit, it is half a frame instead. */
#define BURST_NS            (5 * SL_MILLISECOND_NS)
/* Tables get 1/TABLE_SHARE of the limit even while members' keys have a backlog. */
#define TABLE_SHARE         2
/*
 * Reports count up to 1/REPORT_SHARE of the limit. Beyond that they exceed it instead, because many
 * tables with short leases could otherwise leave nothing for members' keys.
 */
#define REPORT_SHARE        4
#define REPORT_BURST_NS     (500 * SL_MILLISECOND_NS)
/*
 * Mean time between frames that are not full. It is at least the time that PARTIAL_BYTES take at
 * the rate limit. After a burst of PARTIAL_BURST, changes wait for it or for a full frame, which
 * batches them only under load.
 */
#define PARTIAL_INTERVAL_NS (400 * SL_MICROSECOND_NS)
#define PARTIAL_BYTES       400
#define PARTIAL_BURST       8

uint64_t sl_bulk_cost_ns(struct sl_engine *e, uint64_t bytes)
{
    return bytes * SL_SECOND_NS / sl_budget_bulk_rate(e);
}

static uint64_t credit_ns(struct sl_engine *e, enum sl_bulk_credit credit)
{
    const uint64_t half_frame_ns = sl_bulk_cost_ns(e, e->config.frame_bytes / 2);
    return credit * SL_MAX(BURST_NS, half_frame_ns);
}

/* The debt is capped, because a peer that ignores its pauses could run it up without bound. */
void sl_bulk_charge(struct sl_engine *e, enum sl_bulk_direction direction, uint32_t bytes)
{
    sl_rate_charge_capped(&e->bulk_limiters[direction], e->now_ns, sl_bulk_cost_ns(e, bytes),
                          credit_ns(e, SL_CREDIT_MAX));
    sl_budget_charge_bulk(e, bytes);
}

uint64_t sl_bulk_wait_ns(struct sl_engine *e, enum sl_bulk_direction direction,
                         enum sl_bulk_credit credit)
{
    const uint64_t debt_ns = sl_rate_debt_ns(&e->bulk_limiters[direction], e->now_ns);
    if (debt_ns <= credit * BURST_NS)
        return 0;
    const uint64_t allowed_ns = credit_ns(e, credit);
    return debt_ns > allowed_ns ? debt_ns - allowed_ns : 0;
}

uint32_t sl_bulk_congestion_percent(struct sl_engine *e)
{
    const uint64_t excess_ns = sl_bulk_wait_ns(e, SL_BULK_RX, SL_CREDIT_INBOUND);
    if (excess_ns == 0)
        return 0;
    const uint64_t max_ns = credit_ns(e, SL_CREDIT_MAX) - credit_ns(e, SL_CREDIT_INBOUND);
    return (uint32_t)SL_MIN(100 * excess_ns / max_ns, 100u);
}

/* ---- The tables' share ---- */

static uint64_t table_share_wait_ns(const struct sl_engine *e, enum sl_bulk_direction direction)
{
    const uint64_t ready_ns = sl_rate_ready_ns(&e->table_limiters[direction], BURST_NS);
    return ready_ns - SL_MIN(ready_ns, e->now_ns);
}

void sl_bulk_charge_table(struct sl_engine *e, enum sl_bulk_direction direction, uint32_t bytes)
{
    if (table_share_wait_ns(e, direction) == 0)
        sl_rate_charge(&e->table_limiters[direction], e->now_ns,
                       TABLE_SHARE * sl_bulk_cost_ns(e, bytes));
    sl_bulk_charge(e, direction, bytes);
}

uint64_t sl_bulk_table_wait_ns(struct sl_engine *e, enum sl_bulk_direction direction)
{
    const uint64_t spare_ns = sl_bulk_wait_ns(
        e, direction, direction == SL_BULK_TX ? SL_CREDIT_TABLE : SL_CREDIT_INBOUND);
    const uint64_t share_ns = table_share_wait_ns(e, direction);
    return SL_MIN(spare_ns, share_ns);
}

/* A shared limit has already counted the report as a reply. */
void sl_bulk_charge_report(struct sl_engine *e, uint32_t bytes)
{
    if (sl_budget_is_bulk_shared(e))
        return;
    const uint64_t cost_ns = REPORT_SHARE * sl_bulk_cost_ns(e, bytes);
    if (sl_rate_admit(&e->report_limiter, e->now_ns, cost_ns, REPORT_BURST_NS))
        sl_bulk_charge(e, SL_BULK_TX, bytes);
}

/* ---- Frames that are not full ---- */

static uint64_t partial_interval_ns(struct sl_engine *e)
{
    const uint64_t cost_ns = sl_bulk_cost_ns(e, PARTIAL_BYTES);
    return SL_MAX(PARTIAL_INTERVAL_NS, cost_ns);
}

void sl_bulk_charge_partial(struct sl_engine *e, struct sl_rate_limiter *limiter)
{
    sl_rate_charge(limiter, e->now_ns, partial_interval_ns(e));
}

uint64_t sl_bulk_partial_ready_ns(struct sl_engine *e, const struct sl_rate_limiter *limiter)
{
    if (sl_rate_debt_ns(limiter, e->now_ns) == 0)
        return 0;
    return sl_rate_ready_ns(limiter, PARTIAL_BURST * partial_interval_ns(e));
}
