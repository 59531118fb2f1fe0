/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/clock.h"

#include <time.h>

#include "lib/api/macros.h"
#include "ports/os/clocks.h"

#define SAMPLES 5

/*
 * Delay before a rate change takes effect. Every thread must see the change before then, or time
 * could go backward.
 */
#define RATE_CHANGE_DELAY_NS 10000000ull

/* Discard a sample as imprecise if reading both clocks took longer than this. */
#define SAMPLE_MAX_NS 20000ull

/*
 * Read both clocks several times and keep the fastest sample, in case the thread is preempted.
 * Return its duration in TSC ticks.
 */
static uint64_t clock_sample(struct sl_clock_pair *best)
{
    uint64_t duration = UINT64_MAX;
    for (int i = 0; i < SAMPLES; i++) {
        uint64_t before = rte_rdtsc_precise(), now_ns = sl_time_ns(CLOCK_MONOTONIC);
        uint64_t after = rte_rdtsc_precise();
        if (after - before >= duration)
            continue;
        duration = after - before;
        best->tsc = before + duration / 2;
        best->ns = now_ns;
    }
    return duration;
}

struct sl_clock sl_clock_start(void)
{
    struct timespec wait = {.tv_nsec = SL_CLOCK_MEASURE_NS};
    struct sl_clock_pair from, to;
    struct sl_clock c = {.sequence = 0};
    clock_sample(&from);
    nanosleep(&wait, NULL);
    clock_sample(&to);
    uint64_t rate = sl_clock_rate_between(&from, &to);
    /* Fall back to DPDK's estimate if a suspend or VM migration disturbed the calibration. */
    if (rate == 0)
        rate = (SL_SECOND_NS << 32) / rte_get_tsc_hz();
    sl_clock_rate_start(&c.discipline, &to, rate);
    c.lines[0] = (struct sl_clock_line){
        .bend_tsc = to.tsc, .bend_ns = to.ns, .rate_before = rate, .rate_after = rate};
    return c;
}

static uint64_t ns_to_ticks(uint64_t ns, uint64_t rate)
{
    return (uint64_t)(((sl_clock_wide)ns << 32) / (sl_clock_wide)rate);
}

static void clock_publish(struct sl_clock *c, const struct sl_clock_line *line)
{
    struct sl_clock_line *to = &c->lines[(c->sequence + 1) & 1];
    /*
     * Use release stores, so that readers see the previous sequence update before this buffer
     * changes.
     */
    __atomic_store_n(&to->bend_tsc, line->bend_tsc, __ATOMIC_RELEASE);
    __atomic_store_n(&to->bend_ns, line->bend_ns, __ATOMIC_RELEASE);
    __atomic_store_n(&to->bend_fraction, line->bend_fraction, __ATOMIC_RELEASE);
    __atomic_store_n(&to->rate_before, line->rate_before, __ATOMIC_RELEASE);
    __atomic_store_n(&to->rate_after, line->rate_after, __ATOMIC_RELEASE);
    __atomic_store_n(&c->sequence, c->sequence + 1, __ATOMIC_RELEASE);
}

void sl_clock_adjust(struct sl_clock *c)
{
    const struct sl_clock_line *line = &c->lines[c->sequence & 1];
    struct sl_clock_rate *d = &c->discipline;
    struct sl_clock_pair pair;
    if (rte_rdtsc() - d->last.tsc < ns_to_ticks(SL_CLOCK_RATE_EVERY_NS, d->rate))
        return;
    if (clock_sample(&pair) > ns_to_ticks(SAMPLE_MAX_NS, d->rate))
        return;
    uint64_t reset_ns;
    if (sl_clock_rate_detect_reset(d, &pair, &reset_ns)) {
        struct sl_clock_line reset = {.bend_tsc = pair.tsc,
                                      .bend_ns = reset_ns,
                                      .rate_before = d->rate,
                                      .rate_after = d->rate};
        clock_publish(c, &reset);
        return;
    }
    uint64_t rate = sl_clock_rate_update(d, &pair, sl_clock_line_tsc_to_ns(line, pair.tsc));
    uint64_t bend_tsc = pair.tsc + ns_to_ticks(RATE_CHANGE_DELAY_NS, d->rate);
    struct sl_clock_line next = sl_clock_line_change_rate(line, bend_tsc, rate);
    /* If this thread was delayed past bend_tsc, leave the change to the next adjustment. */
    if (rte_rdtsc() < bend_tsc)
        clock_publish(c, &next);
}

void sl_clock_stop(struct sl_clock *c)
{
    c->lines[c->sequence & 1].rate_before = c->lines[c->sequence & 1].rate_after = 0;
}
