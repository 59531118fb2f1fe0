/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/limit.h"

#include "lib/wire/input.h"

/*
 * The percentage of the limit that replies get even while streams have a backlog, of which one peer
 * gets a quarter. A higher one would let pulls displace the streams that make them unnecessary.
 */
#define SERVED_PERCENT 40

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
    const enum sl_bulk_credit credit =
        has_share(e, peer_slot) ? SL_CREDIT_REPLY : SL_CREDIT_EXTRA_REPLY;
    return sl_bulk_wait_ns(e, SL_BULK_TX, credit) == 0;
}

void sl_log_charge_peer(struct sl_engine *e, uint32_t peer_slot, uint32_t bytes)
{
    if (has_share(e, peer_slot))
        sl_cpu_charge(peer_account(e, peer_slot), e->now_ns, sl_bulk_cost_ns(e, bytes));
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
