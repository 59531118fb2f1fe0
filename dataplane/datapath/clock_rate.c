/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/clock_rate.h"

/*
 * Ignore a measured rate that is off by more than 1/JUMP_DIVISOR: one of the clocks jumped or was
 * suspended.
 */
#define JUMP_DIVISOR 200

#define SMOOTHING    8
#define CATCH_UP_NS  8000000000ll
#define CATCH_UP_MAX (CATCH_UP_NS / 2000) /* limits the slew rate to 500 ppm */

struct sl_clock_line sl_clock_line_change_rate(const struct sl_clock_line *line, uint64_t bend_tsc,
                                               uint64_t rate)
{
    sl_clock_wide fine = sl_clock_line_tsc_to_ns_q32(line, bend_tsc);
    return (struct sl_clock_line){.bend_tsc = bend_tsc,
                                  .bend_ns = (uint64_t)(fine >> 32),
                                  .bend_fraction = (uint32_t)fine,
                                  .rate_before = line->rate_after,
                                  .rate_after = rate};
}

uint64_t sl_clock_rate_between(const struct sl_clock_pair *from, const struct sl_clock_pair *to)
{
    if (to->tsc <= from->tsc || to->ns <= from->ns)
        return 0;
    return (uint64_t)(((sl_clock_wide)(to->ns - from->ns) << 32) /
                      (sl_clock_wide)(to->tsc - from->tsc));
}

void sl_clock_rate_start(struct sl_clock_rate *r, const struct sl_clock_pair *pair, uint64_t rate)
{
    r->last = *pair;
    r->rate = rate;
    r->offset_ns = 0;
}

bool sl_clock_rate_detect_reset(struct sl_clock_rate *r, const struct sl_clock_pair *pair,
                                uint64_t *clock_ns)
{
    if (pair->tsc >= r->last.tsc)
        return false;
    r->last = *pair;
    *clock_ns = pair->ns - (uint64_t)r->offset_ns;
    return true;
}

uint64_t sl_clock_rate_update(struct sl_clock_rate *r, const struct sl_clock_pair *pair,
                              uint64_t clock_ns)
{
    uint64_t measured = sl_clock_rate_between(&r->last, pair);
    uint64_t deviation = measured > r->rate ? measured - r->rate : r->rate - measured;
    int64_t error_ns = (int64_t)(pair->ns - clock_ns);
    r->last = *pair;
    if (deviation > r->rate / JUMP_DIVISOR) {
        /* Keep the clock jump as a permanent offset, because only time intervals matter. */
        r->offset_ns = error_ns;
        return r->rate;
    }
    if (measured > r->rate)
        r->rate += deviation / SMOOTHING;
    else
        r->rate -= deviation / SMOOTHING;
    error_ns -= r->offset_ns;
    if (error_ns > CATCH_UP_MAX)
        error_ns = CATCH_UP_MAX;
    if (error_ns < -CATCH_UP_MAX)
        error_ns = -CATCH_UP_MAX;
    return (uint64_t)((sl_clock_wide)r->rate + (sl_clock_wide)r->rate * error_ns / CATCH_UP_NS);
}
