/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Clock discipline: a continuous piecewise linear mapping from TSC to nanoseconds, and the control
 * loop that slews it toward the kernel's clock. Performs no I/O.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SL_CLOCK_RATE_EVERY_NS (1000ull * 1000 * 1000)

/*
 * TSC-to-time mapping that advances at `rate_before` up to `anchor_tsc` and at `rate_after` from
 * then on. Rates are nanoseconds per TSC tick in 32.32 fixed point.
 */
struct sl_clock_mapping {
    uint64_t anchor_tsc;
    uint64_t anchor_ns;
    /* 32-bit fraction of a nanosecond, which keeps rounding errors from accumulating. */
    uint64_t anchor_fraction;
    uint64_t rate_before;
    uint64_t rate_after;
};

__extension__ typedef __int128 sl_clock_wide;

/* Return the time at `tsc` in nanoseconds, with 32 fractional bits. */
static inline sl_clock_wide sl_clock_mapping_tsc_to_ns_q32(const struct sl_clock_mapping *line,
                                                           uint64_t tsc)
{
    int64_t ticks = (int64_t)(tsc - line->anchor_tsc);
    uint64_t rate = ticks < 0 ? line->rate_before : line->rate_after;
    return ((sl_clock_wide)line->anchor_ns << 32) + (sl_clock_wide)line->anchor_fraction +
           (sl_clock_wide)ticks * (sl_clock_wide)rate;
}

static inline uint64_t sl_clock_mapping_tsc_to_ns(const struct sl_clock_mapping *line, uint64_t tsc)
{
    return (uint64_t)(sl_clock_mapping_tsc_to_ns_q32(line, tsc) >> 32);
}

/*
 * Return a TSC-to-time mapping that continues from `line` at `anchor_tsc` and advances at `rate`
 * from then on. `anchor_tsc` must be later than line->anchor_tsc.
 */
struct sl_clock_mapping sl_clock_mapping_change_rate(const struct sl_clock_mapping *line,
                                                     uint64_t anchor_tsc, uint64_t rate);

/* Simultaneous readings of the TSC and the kernel's clock. */
struct sl_clock_sample {
    uint64_t tsc;
    uint64_t ns;
};

struct sl_clock_rate {
    struct sl_clock_sample last;
    uint64_t rate;     /* the TSC's measured rate, smoothed */
    int64_t offset_ns; /* offset caused by clock jumps, which is not corrected */
};

/* Return the TSC rate between two samples, or 0 if either clock did not advance. */
uint64_t sl_clock_rate_from_samples(const struct sl_clock_sample *from,
                                    const struct sl_clock_sample *to);

void sl_clock_rate_start(struct sl_clock_rate *discipline, const struct sl_clock_sample *pair,
                         uint64_t rate);

/*
 * Return true if the TSC went backward, as after a suspend or VM migration, and set *clock_ns to
 * the time at which the clock should resume.
 */
bool sl_clock_rate_detect_reset(struct sl_clock_rate *discipline,
                                const struct sl_clock_sample *pair, uint64_t *clock_ns);

/*
 * Return the next rate for a clock that read `clock_ns` at the sample. This is the smoothed rate,
 * slewed by up to 500 ppm to remove the error.
 */
uint64_t sl_clock_rate_update(struct sl_clock_rate *discipline, const struct sl_clock_sample *pair,
                              uint64_t clock_ns);

__END_DECLS
