// SPDX-License-Identifier: BSD-3-Clause
#include "bench/sim/base/wheel.h"

#include <gtest/gtest.h>

#include <vector>

namespace
{

class Wheel : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        ASSERT_TRUE(sim_wheel_create(&wheel, 1000));
    }
    void TearDown() override
    {
        sim_wheel_destroy(&wheel);
    }
    // Advance the wheel to tick `until`. Return the tick and kind of each timer that fired, in
    // order.
    std::vector<std::pair<uint64_t, uint32_t>> advance_to_tick(uint64_t until)
    {
        std::vector<std::pair<uint64_t, uint32_t>> fired;
        while (wheel.tick < until) {
            sim_wheel_advance(&wheel);
            while (sim_timer *link = sim_wheel_pop_expired(&wheel))
                fired.emplace_back(wheel.tick, link->kind);
        }
        return fired;
    }
    sim_wheel wheel = {};
};

using FiredTimers = std::vector<std::pair<uint64_t, uint32_t>>;

TEST_F(Wheel, KeepsInsertionOrderWithinTick)
{
    sim_timer a = {}, b = {}, c = {};
    a.kind = 1, b.kind = 2, c.kind = 3;
    sim_wheel_arm_timer(&wheel, &b, 1005);
    sim_wheel_arm_timer(&wheel, &a, 1004);
    sim_wheel_arm_timer(&wheel, &c, 1005);
    EXPECT_EQ(advance_to_tick(1010), (FiredTimers{{1004, 1}, {1005, 2}, {1005, 3}}));
}

TEST_F(Wheel, OverdueTimerFiresOnNextTick)
{
    sim_timer a = {};
    sim_wheel_arm_timer(&wheel, &a, 3);
    EXPECT_EQ(advance_to_tick(1002), (FiredTimers{{1001, 0}}));
}

TEST_F(Wheel, DistantDeadlineSurvivesWraparound)
{
    sim_timer a = {}, b = {};
    a.kind = 1, b.kind = 2;
    sim_wheel_arm_timer(&wheel, &a, 1000 + 3 * SIM_WHEEL_SLOTS);
    sim_wheel_arm_timer(&wheel, &b, 999 + SIM_WHEEL_SLOTS);
    EXPECT_EQ(advance_to_tick(1001 + 3 * SIM_WHEEL_SLOTS),
              (FiredTimers{{999 + SIM_WHEEL_SLOTS, 2}, {1000 + 3 * SIM_WHEEL_SLOTS, 1}}));
}

TEST_F(Wheel, SettingAgainMovesAndCancelingRemoves)
{
    sim_timer a = {}, b = {};
    sim_wheel_arm_timer(&wheel, &a, 1002);
    sim_wheel_arm_timer(&wheel, &a, 1007);
    sim_wheel_arm_timer(&wheel, &b, 1003);
    sim_wheel_cancel_timer(&b);
    EXPECT_FALSE(sim_timer_is_armed(&b));
    EXPECT_EQ(advance_to_tick(1010), (FiredTimers{{1007, 0}}));
}

TEST_F(Wheel, TimerRescheduledToOriginalDeadlineFiresOnce)
{
    sim_timer a = {};
    sim_wheel_arm_timer(&wheel, &a, 1002);
    sim_wheel_arm_timer(&wheel, &a, 1007);
    sim_wheel_arm_timer(&wheel, &a, 1002);
    EXPECT_EQ(advance_to_tick(1010), (FiredTimers{{1002, 0}}));
}

TEST_F(Wheel, ManyTimersKeepOrderAndCanBePeeked)
{
    std::vector<sim_timer> timers(100);
    FiredTimers expected;
    for (uint32_t i = 0; i < 100; i++) {
        timers[i].kind = i;
        sim_wheel_arm_timer(&wheel, &timers[i], 1005);
        expected.emplace_back(1005, i);
    }
    uint32_t seen = 0;
    for (const sim_chunk *c = sim_wheel_peek(&wheel, 5); c != nullptr; c = c->next)
        seen += (uint32_t)c->count;
    EXPECT_EQ(seen, 100u);
    EXPECT_EQ(advance_to_tick(1010), expected);
}

TEST_F(Wheel, DistantTimerFiresOnRevolutionBoundary)
{
    sim_timer timer = {};
    sim_wheel_arm_timer(&wheel, &timer, 2 * SIM_WHEEL_SLOTS);
    EXPECT_EQ(advance_to_tick(3 * SIM_WHEEL_SLOTS), (FiredTimers{{2 * SIM_WHEEL_SLOTS, 0}}));
}

} // namespace
