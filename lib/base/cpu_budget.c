/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/cpu_budget.h"

#include "lib/base/macros.h"

/*
 * Maximum time for which an idle budget accumulates credit. A longer time absorbs larger bursts of
 * legitimate updates, but lets the start of a flood delay other frames for longer.
 */
#define BURST_NS (200 * SL_MILLISECOND_NS)

#define SENDER_BURST_NS (BURST_NS * SL_CPU_SENDER_PARTS / 2)

/* Return the sender's entry or, if it has none, the entry with the least recent CPU usage. */
static uint32_t find_sender_entry(const struct sl_cpu_budget *budget, uint64_t sender)
{
    uint32_t min = 0;
    for (uint32_t i = 0; i < SL_CPU_BUDGET_SENDERS; i++) {
        if (budget->senders[i] == sender)
            return i;
        if (budget->sender_limiters[i].repaid_ns < budget->sender_limiters[min].repaid_ns)
            min = i;
    }
    return min;
}

bool sl_cpu_has_credit(struct sl_cpu_account account, uint64_t now_ns)
{
    return sl_cpu_has_reserve(account, now_ns, 0);
}

bool sl_cpu_has_reserve(struct sl_cpu_account account, uint64_t now_ns, uint64_t reserve_ns)
{
    return sl_cpu_wait_ns(account, now_ns, reserve_ns) == 0;
}

/* Return how long it takes until the debt is below `max_debt_ns`. */
static uint64_t wait_ns(const struct sl_rate_limiter *limiter, uint64_t now_ns,
                        uint64_t max_debt_ns)
{
    const uint64_t debt_ns = sl_rate_debt_ns(limiter, now_ns);
    return debt_ns >= max_debt_ns ? debt_ns - max_debt_ns + 1 : 0;
}

uint64_t sl_cpu_sender_wait_ns(struct sl_cpu_account account, uint64_t now_ns, uint64_t reserve_ns)
{
    const uint32_t i = find_sender_entry(account.budget, account.sender);
    if (account.budget->senders[i] != account.sender)
        return 0;
    return wait_ns(&account.budget->sender_limiters[i], now_ns, SENDER_BURST_NS - reserve_ns);
}

uint64_t sl_cpu_wait_ns(struct sl_cpu_account account, uint64_t now_ns, uint64_t reserve_ns)
{
    const uint64_t total_ns = wait_ns(&account.budget->total, now_ns, BURST_NS - reserve_ns);
    const uint64_t own_ns = sl_cpu_sender_wait_ns(account, now_ns, reserve_ns);
    return SL_MAX(total_ns, own_ns);
}

void sl_cpu_charge(struct sl_cpu_account account, uint64_t now_ns, uint64_t cost_ns)
{
    struct sl_cpu_budget *budget = account.budget;
    const uint64_t debt_ns = cost_ns * 100 / account.percent;
    const uint32_t i = find_sender_entry(budget, account.sender);
    if (budget->senders[i] != account.sender) {
        budget->senders[i] = account.sender;
        budget->sender_limiters[i] = (struct sl_rate_limiter){0};
    }
    sl_rate_charge(&budget->total, now_ns, debt_ns);
    sl_rate_charge(&budget->sender_limiters[i], now_ns, debt_ns * SL_CPU_SENDER_PARTS);
}

void sl_cpu_refund(struct sl_cpu_account account, uint64_t cost_ns)
{
    struct sl_cpu_budget *budget = account.budget;
    const uint64_t debt_ns = cost_ns * 100 / account.percent;
    const uint32_t i = find_sender_entry(budget, account.sender);
    sl_rate_refund(&budget->total, debt_ns);
    if (budget->senders[i] == account.sender)
        sl_rate_refund(&budget->sender_limiters[i], debt_ns * SL_CPU_SENDER_PARTS);
}
