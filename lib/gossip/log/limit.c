/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/limit.h"

#include "lib/wire/input.h"

/* The unit of enum sl_log_credit. Under a low limit, it is half a frame instead. */
#define BURST_NS            (5 * SL_MILLISECOND_NS)
/*
 * The percentage of the limit that replies get even while streams have a backlog, of which one peer
 * gets a quarter. A higher one would let pulls displace the streams that make them unnecessary.
 */
#define SERVED_PERCENT      40
/* Tables get 1/TABLE_SHARE of the limit even while members' keys have a backlog. */
#define TABLE_SHARE         2
/*
 * Mean time between frames that are not full. It is at least the time that PARTIAL_BYTES take at
 * the rate limit. After a burst of PARTIAL_BURST, changes wait for it or for a full frame, which
 * batches them only under load.
 */
#define PARTIAL_INTERVAL_NS (400 * SL_MICROSECOND_NS)
#define PARTIAL_BYTES       400
#define PARTIAL_BURST       8

uint64_t sl_log_cost_ns(struct sl_engine *e, uint64_t bytes)
{
    return bytes * SL_SECOND_NS / sl_budget_log_rate(e);
}

static uint64_t credit_ns(struct sl_engine *e, enum sl_log_credit credit)
{
    const uint64_t half_frame_ns = sl_log_cost_ns(e, e->config.frame_bytes / 2);
    return credit * SL_MAX(BURST_NS, half_frame_ns);
}

/* The debt is capped, because a peer that ignores its pauses could run it up without bound. */
void sl_log_charge(struct sl_engine *e, enum sl_log_direction direction, uint32_t bytes)
{
    sl_rate_charge_capped(&e->logs->limiters[direction], e->now_ns, sl_log_cost_ns(e, bytes),
                          credit_ns(e, SL_CREDIT_MAX));
    sl_budget_charge_log(e, bytes);
}

uint64_t sl_log_wait_ns(struct sl_engine *e, enum sl_log_direction direction,
                        enum sl_log_credit credit)
{
    const uint64_t debt_ns = sl_rate_debt_ns(&e->logs->limiters[direction], e->now_ns);
    if (debt_ns <= credit * BURST_NS)
        return 0;
    const uint64_t allowed_ns = credit_ns(e, credit);
    return debt_ns > allowed_ns ? debt_ns - allowed_ns : 0;
}

uint32_t sl_log_congestion_percent(struct sl_engine *e)
{
    const uint64_t excess_ns = sl_log_wait_ns(e, SL_LOG_RX, SL_CREDIT_INBOUND);
    if (excess_ns == 0)
        return 0;
    const uint64_t max_ns = credit_ns(e, SL_CREDIT_MAX) - credit_ns(e, SL_CREDIT_INBOUND);
    return (uint32_t)SL_MIN(100 * excess_ns / max_ns, 100u);
}

/* ---- The tables' share ---- */

static uint64_t table_share_wait_ns(const struct sl_engine *e, enum sl_log_direction direction)
{
    const uint64_t ready_ns = sl_rate_ready_ns(&e->logs->table_limiters[direction], BURST_NS);
    return ready_ns - SL_MIN(ready_ns, e->now_ns);
}

void sl_log_charge_table(struct sl_engine *e, enum sl_log_direction direction, uint32_t bytes)
{
    if (table_share_wait_ns(e, direction) == 0)
        sl_rate_charge(&e->logs->table_limiters[direction], e->now_ns,
                       TABLE_SHARE * sl_log_cost_ns(e, bytes));
    sl_log_charge(e, direction, bytes);
}

uint64_t sl_log_table_wait_ns(struct sl_engine *e, enum sl_log_direction direction)
{
    const uint64_t spare_ns =
        sl_log_wait_ns(e, direction, direction == SL_LOG_TX ? SL_CREDIT_TABLE : SL_CREDIT_INBOUND);
    const uint64_t share_ns = table_share_wait_ns(e, direction);
    return SL_MIN(spare_ns, share_ns);
}

/* ---- Frames that are not full ---- */

static uint64_t partial_interval_ns(struct sl_engine *e)
{
    const uint64_t cost_ns = sl_log_cost_ns(e, PARTIAL_BYTES);
    return SL_MAX(PARTIAL_INTERVAL_NS, cost_ns);
}

void sl_log_charge_partial(struct sl_engine *e, struct sl_rate_limiter *limiter)
{
    sl_rate_charge(limiter, e->now_ns, partial_interval_ns(e));
}

uint64_t sl_log_partial_ready_ns(struct sl_engine *e, const struct sl_rate_limiter *limiter)
{
    if (sl_rate_debt_ns(limiter, e->now_ns) == 0)
        return 0;
    return sl_rate_ready_ns(limiter, PARTIAL_BURST * partial_interval_ns(e));
}

/* ---- The peers' shares ---- */

static struct sl_cpu_account peer_account(struct sl_engine *e, uint32_t peer_slot)
{
    return (struct sl_cpu_account){&e->logs->served, SERVED_PERCENT,
                                   sl_view_slot_id(e->view, peer_slot)};
}

static bool has_share(struct sl_engine *e, uint32_t peer_slot)
{
    return sl_cpu_has_credit(peer_account(e, peer_slot), e->now_ns);
}

bool sl_log_may_serve(struct sl_engine *e, uint32_t peer_slot)
{
    const enum sl_log_credit credit =
        has_share(e, peer_slot) ? SL_CREDIT_REPLY : SL_CREDIT_EXTRA_REPLY;
    return sl_log_wait_ns(e, SL_LOG_TX, credit) == 0;
}

void sl_log_charge_peer(struct sl_engine *e, uint32_t peer_slot, uint32_t bytes)
{
    if (has_share(e, peer_slot))
        sl_cpu_charge(peer_account(e, peer_slot), e->now_ns, sl_log_cost_ns(e, bytes));
}

/* ---- Signatures ---- */

bool sl_log_can_verify(struct sl_engine *e, uint64_t member_id, uint64_t reserve_ns)
{
    const struct sl_cpu_account account = {&e->work[SL_WORK_AUTHENTICATED], SL_CPU_PERCENT_MEMBERS,
                                           member_id};
    return !e->evidence.keeps_signatures || sl_cpu_has_reserve(account, e->now_ns, reserve_ns);
}

uint64_t sl_log_verify_wait_ns(struct sl_engine *e, const struct sl_input *input, bool is_reply,
                               uint64_t reserve_ns)
{
    if (!e->evidence.keeps_signatures)
        return 0;
    const struct sl_cpu_account sender = sl_work_select_cpu_account(e, input, is_reply);
    const uint8_t *end = input->records + input->records_bytes;
    uint64_t wait_ns = 0;
    uint32_t length;
    for (const uint8_t *at = input->records;
         (length = sl_record_skippable_bytes(at, (size_t)(end - at))) != 0; at += length) {
        struct sl_range range;
        if (!sl_log_record_read_entries(at, length, &range) || range.entry_count == 0)
            continue;
        const struct sl_cpu_account writer = {sender.budget, sender.percent, range.head.writer_id};
        const uint64_t writer_ns = sl_cpu_wait_ns(writer, e->now_ns, reserve_ns);
        const uint64_t sender_ns = sl_cpu_wait_ns(sender, e->now_ns, reserve_ns);
        wait_ns = SL_MAX(wait_ns, SL_MAX(writer_ns, sender_ns));
    }
    return wait_ns;
}

void sl_log_charge_writer(struct sl_engine *e, const struct sl_input *input, bool is_reply,
                          uint64_t writer_id, uint32_t entry_count)
{
    if (!input->is_checked || sl_work_is_exempt(e, is_reply))
        return;
    struct sl_cpu_account account = sl_work_select_cpu_account(e, input, is_reply);
    sl_cpu_refund(account, entry_count * SL_COST_VERIFY_NS);
    account.sender = writer_id;
    sl_cpu_charge(account, e->now_ns, entry_count * SL_COST_VERIFY_NS);
}
