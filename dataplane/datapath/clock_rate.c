/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/clock_rate.h"

#include "lib/base/macros.h"

/*
 * Ignore a measured rate that is off by more than 1/JUMP_DIVISOR: one of the clocks jumped or was
 * suspended.
 */
#define JUMP_DIVISOR 200

#define SMOOTHING    8
#define CATCH_UP_NS  8000000000ll
#define CATCH_UP_MAX (CATCH_UP_NS / 2000) /* limits the slew rate to 500 ppm */

struct sl_clock_mapping sl_clock_mapping_change_rate(const struct sl_clock_mapping *line,
                                                     uint64_t anchor_tsc, uint64_t rate)
{
    sl_clock_wide fine = sl_clock_mapping_tsc_to_ns_q32(line, anchor_tsc);
    return (struct sl_clock_mapping){.anchor_tsc = anchor_tsc,
                                     .anchor_ns = (uint64_t)(fine >> 32),
                                     .anchor_fraction = (uint32_t)fine,
                                     .rate_before = line->rate_after,
                                     .rate_after = rate};
}

uint64_t sl_clock_rate_from_samples(const struct sl_clock_sample *from,
                                    const struct sl_clock_sample *to)
{
    if (to->tsc <= from->tsc || to->ns <= from->ns)
        return 0;
    return (uint64_t)(((sl_clock_wide)(to->ns - from->ns) << 32) /
                      (sl_clock_wide)(to->tsc - from->tsc));
}

void sl_clock_rate_start(struct sl_clock_rate *discipline, const struct sl_clock_sample *pair,
                         uint64_t rate)
{
    discipline->last = *pair;
    discipline->rate = rate;
    discipline->offset_ns = 0;
}

bool sl_clock_rate_detect_reset(struct sl_clock_rate *discipline,
                                const struct sl_clock_sample *pair, uint64_t *clock_ns)
{
    if (pair->tsc >= discipline->last.tsc)
        return false;
    discipline->last = *pair;
    *clock_ns = pair->ns - (uint64_t)discipline->offset_ns;
    return true;
}

uint64_t sl_clock_rate_update(struct sl_clock_rate *discipline, const struct sl_clock_sample *pair,
                              uint64_t clock_ns)
{
    uint64_t measured = sl_clock_rate_from_samples(&discipline->last, pair);
    uint64_t deviation =
        measured > discipline->rate ? measured - discipline->rate : discipline->rate - measured;
    int64_t error_ns = (int64_t)(pair->ns - clock_ns);
    discipline->last = *pair;
    if (deviation > discipline->rate / JUMP_DIVISOR) {
        /* Keep the clock jump as a permanent offset, because only time intervals matter. */
        discipline->offset_ns = error_ns;
        return discipline->rate;
    }
    if (measured > discipline->rate)
        discipline->rate += deviation / SMOOTHING;
    else
        discipline->rate -= deviation / SMOOTHING;
    error_ns -= discipline->offset_ns;
    error_ns = SL_MIN(error_ns, CATCH_UP_MAX);
    error_ns = SL_MAX(error_ns, -CATCH_UP_MAX);
    return (uint64_t)((sl_clock_wide)discipline->rate +
                      (sl_clock_wide)discipline->rate * error_ns / CATCH_UP_NS);
}
