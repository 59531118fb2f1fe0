/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps the TSC's clock close to the kernel's: a continuous line from TSC to nanoseconds, and the
 * control loop that sets its next slope. Pure.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_CLOCK_RATE_EVERY_NS (1000ull * 1000 * 1000)

/* Two pieces that meet at one point. Rates are nanoseconds per TSC tick in 32.32 fixed point. */
struct sl_clock_line {
    uint64_t bend_tsc;
    uint64_t bend_ns;
    /* Fraction of a nanosecond, 32 bits; without it every bend would lose some time. */
    uint64_t bend_fraction;
    uint64_t rate_before;
    uint64_t rate_after;
};

__extension__ typedef __int128 sl_clock_wide;

/* Nanoseconds with 32 fraction bits. */
static inline sl_clock_wide sl_clock_line_fine(const struct sl_clock_line *line, uint64_t tsc)
{
    int64_t ticks = (int64_t)(tsc - line->bend_tsc);
    uint64_t rate = ticks < 0 ? line->rate_before : line->rate_after;
    return ((sl_clock_wide)line->bend_ns << 32) + (sl_clock_wide)line->bend_fraction +
           (sl_clock_wide)ticks * (sl_clock_wide)rate;
}

static inline uint64_t sl_clock_line_at(const struct sl_clock_line *line, uint64_t tsc)
{
    return (uint64_t)(sl_clock_line_fine(line, tsc) >> 32);
}

/* Returns a line that equals `line` up to bend_tsc and has `rate` from there on. bend_tsc must be
 * later than the line's own bend. */
struct sl_clock_line sl_clock_line_bend(const struct sl_clock_line *line, uint64_t bend_tsc,
                                        uint64_t rate);

/* A reading of both clocks at the same moment. */
struct sl_clock_pair {
    uint64_t tsc;
    uint64_t ns;
};

struct sl_clock_rate {
    struct sl_clock_pair last;
    uint64_t rate;     /* the TSC's measured rate, smoothed */
    int64_t offset_ns; /* difference that jumps of one clock left between the two */
};

/* 0 if the pairs cannot be used. */
uint64_t sl_clock_rate_between(const struct sl_clock_pair *from, const struct sl_clock_pair *to);

void sl_clock_rate_start(struct sl_clock_rate *r, const struct sl_clock_pair *pair, uint64_t rate);

/* True if the TSC was set back, because the host slept or the guest moved; *clock_ns is then the
 * time that the clock should show at the pair. */
bool sl_clock_rate_began_anew(struct sl_clock_rate *r, const struct sl_clock_pair *pair,
                              uint64_t *clock_ns);

/* The clock's next rate, if it shows clock_ns at the pair's TSC: the smoothed rate, up to 500 ppm
 * faster or slower until the clock is right. */
uint64_t sl_clock_rate_next(struct sl_clock_rate *r, const struct sl_clock_pair *pair,
                            uint64_t clock_ns);

__END_DECLS
