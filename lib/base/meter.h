/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Byte rate meter: a one-second sliding window of 50 ms intervals. The oldest interval is counted
 * in full, so the meter never underestimates the traffic of the last second. Not thread-safe.
 */
#include <stdint.h>
#include <string.h>

#include "lib/base/macros.h"

#define SL_METER_INTERVALS   21 /* one second of completed intervals, plus the current one */
#define SL_METER_INTERVAL_NS (50 * SL_MILLISECOND_NS)

struct sl_meter {
    uint64_t intervals[SL_METER_INTERVALS]; /* bytes in each completed interval */
    /* Bytes in the window's completed intervals. `sum` also includes the current interval. */
    uint64_t completed_sum;
    uint64_t sum;
    uint64_t interval_number; /* number of the current interval, counted from time 0 */
    uint64_t end_ns;          /* end of the current interval */
};

static inline void sl_meter_rotate(struct sl_meter *meter, uint64_t now_ns)
{
    uint64_t number = now_ns / SL_METER_INTERVAL_NS;
    uint64_t steps = number - meter->interval_number;
    meter->intervals[meter->interval_number % SL_METER_INTERVALS] =
        meter->sum - meter->completed_sum;
    if (steps >= SL_METER_INTERVALS) {
        memset(meter->intervals, 0, sizeof(meter->intervals));
        meter->sum = 0;
    } else {
        for (uint64_t i = 1; i <= steps; i++) {
            uint64_t *part = &meter->intervals[(meter->interval_number + i) % SL_METER_INTERVALS];
            meter->sum -= *part;
            *part = 0;
        }
    }
    meter->completed_sum = meter->sum;
    meter->interval_number = number;
    meter->end_ns = (number + 1) * SL_METER_INTERVAL_NS;
}

/*
 * Slide the window to `now_ns`. This runs for every packet, so it divides only when an interval has
 * ended.
 */
static inline void sl_meter_advance(struct sl_meter *meter, uint64_t now_ns)
{
    if (__builtin_expect(now_ns >= meter->end_ns, 0))
        sl_meter_rotate(meter, now_ns);
}

static inline void sl_meter_add(struct sl_meter *meter, uint64_t now_ns, uint64_t bytes)
{
    sl_meter_advance(meter, now_ns);
    meter->sum += bytes;
}

static inline uint64_t sl_meter_sum(struct sl_meter *meter, uint64_t now_ns)
{
    sl_meter_advance(meter, now_ns);
    return meter->sum;
}
