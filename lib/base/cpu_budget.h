/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A rate limit on CPU time, in total and per sender (rate_limiter.h).
 * Callers charge the modeled cost of their work rather than a measured time, so the protocol stays
 * deterministic and preemption is not blamed on a sender. The costs are in gossip/node/work.h.
 *
 * One sender gets a quarter of the rate and half of the burst. A zeroed budget is full. Not
 * thread-safe.
 */
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/ip_address.h"
#include "lib/base/mix.h"
#include "lib/base/rate_limiter.h"

__BEGIN_DECLS

/*
 * Number of senders that a budget tracks: those that have recently used the most CPU time. A few
 * entries suffice, because four senders at their own limit use up the whole budget.
 */
#define SL_CPU_BUDGET_SENDERS 8

/* One sender may use 1/4 of a budget's rate, so three compromised members cannot exhaust it. */
#define SL_CPU_SENDER_PARTS 4

/*
 * Size of a CPU budget, in percent of one core. Senders whose address is not validated share a
 * smaller budget than members do.
 */
#define SL_CPU_PERCENT_UNVALIDATED 5
#define SL_CPU_PERCENT_MEMBERS     20

struct sl_cpu_budget {
    struct sl_rate_limiter total;
    uint64_t senders[SL_CPU_BUDGET_SENDERS];
    struct sl_rate_limiter sender_limiters[SL_CPU_BUDGET_SENDERS];
};

/** Identifies the CPU budget and the sender to which work is charged. */
struct sl_cpu_account {
    struct sl_cpu_budget *budget;
    uint32_t percent; /**< The whole budget's share of a core. */
    uint64_t sender;  /**< A member ID, or sl_cpu_sender_from_address(). */
};

/** Identify an unvalidated sender by its IP address, because it can choose any member ID. */
static inline uint64_t sl_cpu_sender_from_address(const struct sl_endpoint *from)
{
    return sl_hash_mix(sl_be64_load(from->ip), sl_be64_load(from->ip + 8));
}

/**
 * Return whether both the sender and the whole budget have credit left. The work that follows may
 * cost more than that credit.
 */
bool sl_cpu_has_credit(struct sl_cpu_account account, uint64_t now_ns);

/** Like sl_cpu_has_credit(), but set aside the credit that accrues in @p reserve_ns first. */
bool sl_cpu_has_reserve(struct sl_cpu_account account, uint64_t now_ns, uint64_t reserve_ns);

/** Return the time until sl_cpu_has_reserve() becomes true, or 0 if it is. */
uint64_t sl_cpu_wait_ns(struct sl_cpu_account account, uint64_t now_ns, uint64_t reserve_ns);

/** Like sl_cpu_wait_ns(), but disregard what the other senders have used. */
uint64_t sl_cpu_sender_wait_ns(struct sl_cpu_account account, uint64_t now_ns, uint64_t reserve_ns);

/** Charge @p cost_ns of CPU time to the sender and to the whole budget. */
void sl_cpu_charge(struct sl_cpu_account account, uint64_t now_ns, uint64_t cost_ns);

/** Credit the unused part of an earlier charge back to the sender and to the whole budget. */
void sl_cpu_refund(struct sl_cpu_account account, uint64_t cost_ns);

__END_DECLS
