/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/clock_rate.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace
{
constexpr uint64_t SECOND = 1000000000, TRUE_HZ = 2596100000, AHEAD = TRUE_HZ / 100;

uint64_t hz_to_rate(uint64_t hz)
{
    return (SECOND << 32) / hz;
}

/* A simulated TSC and kernel clock, and the clock under test that tracks them. */
struct SimulatedClock {
    sl_clock_sample truth = {77 * TRUE_HZ, 500 * SECOND};
    sl_clock_mapping line;
    sl_clock_rate discipline;

    explicit SimulatedClock(uint64_t believed_hz)
        : line{truth.tsc, truth.ns, 0, hz_to_rate(believed_hz), hz_to_rate(believed_hz)}
    {
        sl_clock_rate_start(&discipline, &truth, hz_to_rate(believed_hz));
    }

    int64_t error() const
    {
        return (int64_t)(sl_clock_mapping_tsc_to_ns(&line, truth.tsc) - truth.ns);
    }

    void advance_second(int64_t jitter_ns = 0)
    {
        truth.tsc += TRUE_HZ;
        truth.ns += SECOND;
        sample(jitter_ns);
    }

    void sample(int64_t jitter_ns = 0)
    {
        sl_clock_sample seen = {truth.tsc, truth.ns + (uint64_t)jitter_ns};
        uint64_t rate =
            sl_clock_rate_update(&discipline, &seen, sl_clock_mapping_tsc_to_ns(&line, truth.tsc));
        sl_clock_mapping old = line;
        line = sl_clock_mapping_change_rate(&line, truth.tsc + AHEAD, rate);
        sl_clock_wide last = 0;
        for (uint64_t tsc = line.anchor_tsc - 2000; tsc < line.anchor_tsc + 2000; tsc++) {
            sl_clock_wide now = sl_clock_mapping_tsc_to_ns_q32(&line, tsc);
            ASSERT_GT(now, last) << "the clock did not advance";
            if (tsc <= line.anchor_tsc) {
                ASSERT_EQ(sl_clock_mapping_tsc_to_ns(&old, tsc),
                          sl_clock_mapping_tsc_to_ns(&line, tsc));
            }
            last = now;
        }
    }
};
} // namespace

TEST(ClockRate, LearnsTrueFrequencyAndCorrectsOffset)
{
    SimulatedClock sim(2600000000);
    for (int i = 0; i < 100; i++)
        sim.advance_second();
    EXPECT_LT(std::abs(sim.error()), 1000);
    EXPECT_NEAR((double)sim.discipline.rate, (double)hz_to_rate(TRUE_HZ),
                (double)hz_to_rate(TRUE_HZ) * 1e-7);
}

TEST(ClockRate, KernelClockJumpDoesNotChangeRate)
{
    for (int64_t jump_ns : {(int64_t)(3600 * SECOND), (int64_t)(-20 * SECOND)}) {
        SimulatedClock sim(TRUE_HZ);
        for (int i = 0; i < 20; i++)
            sim.advance_second();
        sim.truth.ns += (uint64_t)jump_ns;
        for (int i = 0; i < 100; i++) {
            sim.advance_second();
            EXPECT_NEAR((double)sim.line.rate_after, (double)hz_to_rate(TRUE_HZ),
                        (double)hz_to_rate(TRUE_HZ) * 1e-7);
        }
        EXPECT_LT(std::abs(sim.error() + jump_ns), 1000);
    }
}

TEST(ClockRate, HostSuspendDoesNotChangeRate)
{
    SimulatedClock sim(TRUE_HZ);
    sim.truth.tsc += 600 * TRUE_HZ;
    sim.advance_second();
    EXPECT_EQ(sim.line.rate_after, hz_to_rate(TRUE_HZ));
}

TEST(ClockRate, JitterOfTheReadingsHardlyMovesTheClock)
{
    SimulatedClock sim(TRUE_HZ);
    srand(1);
    for (int i = 0; i < 1000; i++) {
        sim.advance_second(rand() % 20001 - 10000);
        ASSERT_LT(std::abs(sim.error()), 50000);
    }
}

TEST(ClockRate, SlewIsLimitedTo500Ppm)
{
    SimulatedClock sim(TRUE_HZ);
    sim.line.anchor_ns += SECOND;
    for (int i = 0; i < 3000; i++) {
        sim.advance_second();
        uint64_t rate = hz_to_rate(TRUE_HZ);
        ASSERT_LE(std::llabs((int64_t)(sim.line.rate_after - rate)), (int64_t)(rate / 1999));
    }
    EXPECT_LT(std::abs(sim.error()), 1000);
}

TEST(ClockRate, TscResetKeepsClockContinuous)
{
    for (int64_t offset_ns : {(int64_t)0, (int64_t)(7 * SECOND)}) {
        SimulatedClock sim(TRUE_HZ);
        for (int i = 0; i < 20; i++)
            sim.advance_second();
        sim.discipline.offset_ns = offset_ns;
        sl_clock_sample pair = {sim.truth.tsc, sim.truth.ns};
        uint64_t clock_ns = 1;
        EXPECT_FALSE(sl_clock_rate_detect_reset(&sim.discipline, &pair, &clock_ns));
        pair = {1000, sim.truth.ns + SECOND / 2};
        ASSERT_TRUE(sl_clock_rate_detect_reset(&sim.discipline, &pair, &clock_ns));
        EXPECT_EQ(clock_ns, pair.ns - (uint64_t)offset_ns);
        EXPECT_FALSE(sl_clock_rate_detect_reset(&sim.discipline, &pair, &clock_ns));
    }
}
