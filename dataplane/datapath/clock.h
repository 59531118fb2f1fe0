/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Shared monotonic clock. A linear function converts the TSC to nanoseconds, starting from
 * CLOCK_MONOTONIC. The control thread adjusts its slope once per second (see clock_rate.h). The
 * function is double-buffered under a sequence counter, so any thread can read the clock without
 * locking. TSCs can differ by a few nanoseconds between CPUs; a thread that needs strictly
 * monotonic time must clamp it.
 */
#include <rte_cycles.h>
#include <stdint.h>

#include "dataplane/datapath/clock_rate.h"
#include "lib/base/macros.h"
#include "ports/os/clocks.h"

__BEGIN_DECLS

struct sl_clock {
    uint64_t sequence; /* the lowest bit selects the current entry of `lines` */
    struct sl_clock_mapping lines[2];
    struct sl_clock_rate discipline; /* private to the control thread */
};

/* TSC calibration time at startup. DPDK's own estimate is rounded to 10 MHz. */
#define SL_CLOCK_MEASURE_NS (20l * 1000 * 1000)
struct sl_clock sl_clock_start(void);

/* Adjust the clock rate if an adjustment is due. The control thread may call this at any rate. */
void sl_clock_adjust(struct sl_clock *c);

/* Freeze the clock at its start time. Call before other threads read it. */
void sl_clock_freeze(struct sl_clock *c);

static inline uint64_t sl_clock_tsc_to_ns(const struct sl_clock *c, uint64_t tsc)
{
    struct sl_clock_mapping line;
    uint64_t sequence, after;
    do { /* acquire loads, so that `sequence` is reread after all of them */
        sequence = __atomic_load_n(&c->sequence, __ATOMIC_ACQUIRE);
        const struct sl_clock_mapping *from = &c->lines[sequence & 1];
        line.anchor_tsc = __atomic_load_n(&from->anchor_tsc, __ATOMIC_ACQUIRE);
        line.anchor_ns = __atomic_load_n(&from->anchor_ns, __ATOMIC_ACQUIRE);
        line.anchor_fraction = __atomic_load_n(&from->anchor_fraction, __ATOMIC_ACQUIRE);
        line.rate_before = __atomic_load_n(&from->rate_before, __ATOMIC_ACQUIRE);
        line.rate_after = __atomic_load_n(&from->rate_after, __ATOMIC_ACQUIRE);
        after = __atomic_load_n(&c->sequence, __ATOMIC_RELAXED);
    } while (sequence != after);
    return sl_clock_mapping_tsc_to_ns(&line, tsc);
}

static inline uint64_t sl_clock_now(const struct sl_clock *c)
{
    return sl_clock_tsc_to_ns(c, rte_rdtsc());
}

__END_DECLS
