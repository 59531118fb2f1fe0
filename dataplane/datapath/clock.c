/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/clock.h"

#include <time.h>

#include "lib/base/macros.h"
#include "ports/os/clocks.h"

#define SAMPLES 5

/*
 * Delay before a rate change takes effect. Every thread must see the change before then, or time
 * could go backward.
 */
#define RATE_CHANGE_DELAY_NS (10 * SL_MILLISECOND_NS)

/* Discard a sample as imprecise if reading both clocks took longer than this. */
#define SAMPLE_MAX_NS (20 * SL_MICROSECOND_NS)

/*
 * Read both clocks several times and keep the fastest sample, in case the thread is preempted.
 * Return its duration in TSC ticks.
 */
static uint64_t sample_tsc_and_monotonic(struct sl_clock_sample *best)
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
    struct sl_clock_sample from, to;
    struct sl_clock c = {.sequence = 0};
    sample_tsc_and_monotonic(&from);
    nanosleep(&wait, NULL);
    sample_tsc_and_monotonic(&to);
    uint64_t rate = sl_clock_rate_from_samples(&from, &to);
    /* Fall back to DPDK's estimate if a suspend or VM migration disturbed the calibration. */
    if (rate == 0)
        rate = (SL_SECOND_NS << 32) / rte_get_tsc_hz();
    sl_clock_rate_start(&c.discipline, &to, rate);
    c.lines[0] = (struct sl_clock_mapping){
        .anchor_tsc = to.tsc, .anchor_ns = to.ns, .rate_before = rate, .rate_after = rate};
    return c;
}

static uint64_t ns_to_ticks(uint64_t ns, uint64_t rate)
{
    return (uint64_t)(((sl_clock_wide)ns << 32) / (sl_clock_wide)rate);
}

static void publish_tsc_mapping(struct sl_clock *c, const struct sl_clock_mapping *line)
{
    struct sl_clock_mapping *to = &c->lines[(c->sequence + 1) & 1];
    /*
     * Use release stores, so that readers see the previous sequence update before this buffer
     * changes.
     */
    __atomic_store_n(&to->anchor_tsc, line->anchor_tsc, __ATOMIC_RELEASE);
    __atomic_store_n(&to->anchor_ns, line->anchor_ns, __ATOMIC_RELEASE);
    __atomic_store_n(&to->anchor_fraction, line->anchor_fraction, __ATOMIC_RELEASE);
    __atomic_store_n(&to->rate_before, line->rate_before, __ATOMIC_RELEASE);
    __atomic_store_n(&to->rate_after, line->rate_after, __ATOMIC_RELEASE);
    __atomic_store_n(&c->sequence, c->sequence + 1, __ATOMIC_RELEASE);
}

void sl_clock_adjust(struct sl_clock *c)
{
    const struct sl_clock_mapping *line = &c->lines[c->sequence & 1];
    struct sl_clock_rate *discipline = &c->discipline;
    struct sl_clock_sample pair;
    if (rte_rdtsc() - discipline->last.tsc < ns_to_ticks(SL_CLOCK_RATE_EVERY_NS, discipline->rate))
        return;
    if (sample_tsc_and_monotonic(&pair) > ns_to_ticks(SAMPLE_MAX_NS, discipline->rate))
        return;
    uint64_t reset_ns;
    if (sl_clock_rate_detect_reset(discipline, &pair, &reset_ns)) {
        struct sl_clock_mapping reset = {.anchor_tsc = pair.tsc,
                                         .anchor_ns = reset_ns,
                                         .rate_before = discipline->rate,
                                         .rate_after = discipline->rate};
        publish_tsc_mapping(c, &reset);
        return;
    }
    uint64_t rate =
        sl_clock_rate_update(discipline, &pair, sl_clock_mapping_tsc_to_ns(line, pair.tsc));
    uint64_t anchor_tsc = pair.tsc + ns_to_ticks(RATE_CHANGE_DELAY_NS, discipline->rate);
    struct sl_clock_mapping next = sl_clock_mapping_change_rate(line, anchor_tsc, rate);
    /*
     * If this thread was delayed past the time at which the new rate should start, leave the change
     * to the next adjustment.
     */
    if (rte_rdtsc() < anchor_tsc)
        publish_tsc_mapping(c, &next);
}

void sl_clock_freeze(struct sl_clock *c)
{
    c->lines[c->sequence & 1].rate_before = c->lines[c->sequence & 1].rate_after = 0;
}
