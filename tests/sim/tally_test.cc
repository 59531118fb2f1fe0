// SPDX-License-Identifier: BSD-3-Clause
// Expectations that are restricted to certain members, observers, or times.
#include "bench/sim/truth/tally.h"

#include <gtest/gtest.h>

#include "tests/sim/scenario_run.h"

namespace
{

bool evaluate_expectation(ScenarioRun &run, uint32_t expect, uint64_t *measured)
{
    return sim_expect_evaluate(&run.world, &run.scenario->expects[expect], measured);
}

TEST(SimTally, CountsDeathsByMemberAndObserver)
{
    ScenarioRun run(
        "nodes 30\nprofile lan\nstart formed\nrun 20s\nat 2s pause n7 for 6s\n"
        "at 2s crash n8\nexpect dead_seen of n7 == 29\nexpect dead_seen of n7 by n1-n5 == 5\n"
        "expect dead_seen of n8 by n7 <= 1\nexpect dead_seen of all but n7-n8 == 0\n"
        "expect false_dead of n7 == 0\nexpect flaps of n7 by all but n7 == 1\n"
        "expect flaps of all but n7 == 0\nexpect revived n7 within 6s\n"
        "expect revived n7 by n8 within 1ms\nexpect revived n7 p50 within 1s\n",
        1);
    uint64_t measured;
    const uint32_t crashed = 1; // n8 crashes before it can see n7 declared dead
    evaluate_expectation(run, 0, &measured);
    EXPECT_EQ(measured, 29u - crashed);
    EXPECT_TRUE(evaluate_expectation(run, 1, &measured)) << measured;
    EXPECT_TRUE(evaluate_expectation(run, 2, &measured)) << measured;
    EXPECT_TRUE(evaluate_expectation(run, 3, &measured)) << measured;
    EXPECT_TRUE(evaluate_expectation(run, 4, &measured))
        << "it was paused for longer than is tolerated";
    EXPECT_TRUE(evaluate_expectation(run, 5, &measured)) << measured;
    EXPECT_TRUE(evaluate_expectation(run, 6, &measured)) << measured;
    EXPECT_TRUE(evaluate_expectation(run, 7, &measured)) << measured;
    EXPECT_GT(measured, 1000000000u) << "it was dead for most of its pause";
    EXPECT_TRUE(evaluate_expectation(run, 8, &measured)) << "n8 never saw it dead";
    EXPECT_EQ(measured, 0u);
    EXPECT_FALSE(evaluate_expectation(run, 9, &measured));
}

TEST(SimTally, FlapMetricCountsEveryRevival)
{
    ScenarioRun run("nodes 30\nprofile lan\nstart formed\nrun 50s\n"
                    "at 2s every 12s until 38s pause n7 for 6s\n"
                    "expect dead_seen of n7 by n1 == 4\nexpect flaps of n7 by all but n7 == 4\n",
                    1);
    uint64_t measured;
    EXPECT_TRUE(evaluate_expectation(run, 0, &measured)) << measured;
    EXPECT_TRUE(evaluate_expectation(run, 1, &measured)) << measured;
}

TEST(SimTally, ChangesMetricCountsEventsPerObserverAndMember)
{
    ScenarioRun run("nodes 20\nstart formed\nrun 20s\nat 2s update n7\nat 4s update n7\n"
                    "at 6s crash n7\nat 7s crash n8\nexpect changes of n7 == 4\n"
                    "expect changes of n8-n9 == 2\nexpect changes of n7 by n8 <= 3\n",
                    1);
    // n7 causes four events: two updates, SUSPECT and DEAD.
    uint64_t measured;
    for (uint32_t i = 0; i < 3; i++)
        EXPECT_TRUE(evaluate_expectation(run, i, &measured)) << i << ": " << measured;
}

TEST(SimTally, RevivalTimeIsInfiniteIfMemberStaysDead)
{
    ScenarioRun run("nodes 20\nprofile lan\nstart formed\nrun 10s\nat 2s partition n7\n"
                    "expect revived n7 by n1 within 10s\nexpect revived n8 by n1 within 10s\n",
                    1);
    uint64_t measured;
    EXPECT_FALSE(evaluate_expectation(run, 0, &measured));
    EXPECT_EQ(measured, SIM_NEVER);
    EXPECT_TRUE(evaluate_expectation(run, 1, &measured));
}

TEST(SimTally, RecoveryExpectationIgnoresCrashedMember)
{
    ScenarioRun run(
        "nodes 20\nprofile lan\nstart formed\nrun 10s\nat 2s partition n7\nat 6s crash n7\n"
        "expect revived n7 within 10s\n",
        1);
    uint64_t measured;
    EXPECT_TRUE(evaluate_expectation(run, 0, &measured)) << measured;
}

TEST(SimTally, TimedExpectationUsesStateAtThatTime)
{
    ScenarioRun run("nodes 20\nprofile lan\nstart formed\nrun 10s\nat 2s crash n7-n8\n"
                    "expect views equal at 100% at 1s\nexpect views equal at 100% at 2100ms\n"
                    "expect views equal at 100% at 9s\nexpect nodes_up == 20 at 1s\n"
                    "expect nodes_up == 18 at 3s\nexpect dead_seen == 0 at 2s\n"
                    "expect dead_seen >= 36 at 9s\nexpect views_wrong == 18 at 2100ms\n"
                    "expect misdirected == 18 at 2100ms\nexpect misdirected == 0 at 9s\n",
                    1);
    const bool expected[] = {true, false, true, true, true, true, true, true, true, true};
    uint64_t measured;
    for (uint32_t i = 0; i < 10; i++)
        EXPECT_EQ(evaluate_expectation(run, i, &measured), expected[i]) << i << ": " << measured;
    evaluate_expectation(run, 1, &measured);
    EXPECT_EQ(measured, 0u);
}

TEST(SimTally, DeathLatencyCanBeMeasuredFromFirstDetection)
{
    ScenarioRun run("nodes 60\nprofile lan\nstart formed\nrun 10s\nat 2s crash n7-n8\n"
                    "expect dead crashed at 100% within 5s\n"
                    "expect dead crashed at 100% after first within 5s\n",
                    1);
    uint64_t whole, after_first;
    EXPECT_TRUE(evaluate_expectation(run, 0, &whole));
    EXPECT_TRUE(evaluate_expectation(run, 1, &after_first));
    EXPECT_LT(after_first, whole - 800000000) << "less what suspicion takes";
    EXPECT_GT(after_first, 0u);
}

TEST(SimTally, NamedRandomSelectionAlwaysRefersToSameNodes)
{
    ScenarioRun run("nodes 60\nprofile lan\nstart formed\nrun 40s\nat 2s pick bad 10%\n"
                    "at 3s crash bad\nat 15s restart bad\nat 20s crash all but bad\n"
                    "expect nodes_up == 54 at 5s\nexpect nodes_up == 60 at 18s\n"
                    "expect nodes_up == 6 at 21s\nexpect dead bad at 99% within 5s\n",
                    1);
    uint64_t measured;
    for (uint32_t i = 0; i < 3; i++)
        EXPECT_TRUE(evaluate_expectation(run, i, &measured)) << i << ": " << measured;
}

// Simulate a clock that was set back: the earlier run has the higher generation.
TEST(SimTally, FalseDeathMetricIgnoresEarlierRunOfNodeWithClockSetBack)
{
    ScenarioRun run("nodes 5\nstart formed\nrun 1s\n", 1);
    sim_world *world = &run.world;
    uint64_t now = sl_word_generation(world->nodes[1].word), ahead = now + 1000;
    sim_generation_start(&world->history, 1, ahead, world->now_ns);
    sim_generation_start(&world->history, 1, now, world->now_ns);
    sl_event event = {};
    event.type = SL_EVENT_MEMBER_DEAD;
    event.id = world->directory.entries[1].id;
    event.word = sl_word(ahead, 0, SL_DEAD);
    sim_oracle_handle_event(world, &world->nodes[0], &event);
    EXPECT_EQ(run.metric(SIM_METRIC_false_dead), 0u);
    event.word = sl_word(now, 0, SL_DEAD);
    sim_oracle_handle_event(world, &world->nodes[0], &event);
    EXPECT_EQ(run.metric(SIM_METRIC_false_dead), 1u);
}

} // namespace
