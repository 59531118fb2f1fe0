/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A rate limiter in virtual time (generic cell rate algorithm, ITU-T I.371), which is equivalent to
 * a token bucket. Each action costs a time: 1 ms for 1,000 actions per second. Costs add up to a
 * debt, which the passing of time repays. An action is allowed while the debt is at most
 * `burst_ns`, whatever it costs, so a burst of N equal actions needs `burst_ns` = (N - 1) * cost.
 *
 * A zeroed limiter has no debt. Not thread-safe.
 */
#include <stdint.h>

#include "lib/base/macros.h"

struct sl_rate_limiter {
    uint64_t repaid_ns; /* when the debt reaches 0 if nothing more is charged */
};

static inline uint64_t sl_rate_debt_ns(const struct sl_rate_limiter *limiter, uint64_t now_ns)
{
    return SL_MAX(limiter->repaid_ns, now_ns) - now_ns;
}

/* Return the earliest time at which an action is allowed. It may be in the past. */
static inline uint64_t sl_rate_ready_ns(const struct sl_rate_limiter *limiter, uint64_t burst_ns)
{
    return SL_MAX(limiter->repaid_ns, burst_ns) - burst_ns;
}

static inline void sl_rate_charge(struct sl_rate_limiter *limiter, uint64_t now_ns,
                                  uint64_t cost_ns)
{
    limiter->repaid_ns = SL_MAX(limiter->repaid_ns, now_ns) + cost_ns;
}

/*
 * Charge an action that may have bypassed the limit. Debt beyond `burst_ns` is forgiven first, so
 * the next action waits for at most `cost_ns`.
 */
static inline void sl_rate_charge_capped(struct sl_rate_limiter *limiter, uint64_t now_ns,
                                         uint64_t cost_ns, uint64_t burst_ns)
{
    limiter->repaid_ns = SL_MIN(limiter->repaid_ns, now_ns + burst_ns);
    sl_rate_charge(limiter, now_ns, cost_ns);
}

/* Charge the action and return true if it is allowed. */
static inline bool sl_rate_admit(struct sl_rate_limiter *limiter, uint64_t now_ns, uint64_t cost_ns,
                                 uint64_t burst_ns)
{
    if (sl_rate_debt_ns(limiter, now_ns) > burst_ns)
        return false;
    sl_rate_charge(limiter, now_ns, cost_ns);
    return true;
}

static inline void sl_rate_refund(struct sl_rate_limiter *limiter, uint64_t cost_ns)
{
    limiter->repaid_ns -= SL_MIN(limiter->repaid_ns, cost_ns);
}
