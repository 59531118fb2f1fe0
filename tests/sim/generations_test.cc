// SPDX-License-Identifier: BSD-3-Clause
// Tests of the ground truth for the resurrection invariant: when each run (generation) of a node
// ended, and how long the other nodes have had to learn of that.
#include "bench/sim/base/history.h"

#include "tests/sim/scenario_run.h"

namespace
{

struct Generations {
    Generations()
    {
        EXPECT_TRUE(sim_history_create(&history, 4));
    }
    ~Generations()
    {
        sim_history_destroy(&history);
    }
    void add_blackout(sim_blackout_kind kind, uint32_t a, uint32_t b, uint64_t from_ns,
                      uint64_t until_ns)
    {
        const sim_blackout blackout = {from_ns, until_ns, kind, a, b};
        sim_blackout_start(&history, &blackout);
    }
    sim_history history;
};

TEST(SimGenerations, GenerationEndsOnStopOrReplacement)
{
    Generations generations;
    sim_generation_start(&generations.history, 2, 100, 10);
    sim_generation_start(&generations.history, 2, 100, 20);
    EXPECT_EQ(sim_generation_ended_ns(&generations.history, 2, 100), SIM_ENDLESS);
    sim_generation_start(&generations.history, 2, 101, 30);
    EXPECT_EQ(sim_generation_ended_ns(&generations.history, 2, 100), 30u);
    EXPECT_EQ(sim_generation_ended_ns(&generations.history, 2, 101), SIM_ENDLESS);
    sim_generation_end(&generations.history, 2, 40);
    sim_generation_end(&generations.history, 2, 50);
    EXPECT_EQ(sim_generation_ended_ns(&generations.history, 2, 101), 40u);
    EXPECT_EQ(sim_generation_ended_ns(&generations.history, 1, 101), 0u) << "it had none";
    EXPECT_EQ(generations.history.ended, 2u);
}

TEST(SimGenerations, ReusedGenerationNumberRefersToLatestStart)
{
    Generations generations;
    sim_generation_start(&generations.history, 0, 100, 10);
    sim_generation_end(&generations.history, 0, 20);
    sim_generation_start(&generations.history, 0, 100, 30);
    EXPECT_EQ(sim_generation_ended_ns(&generations.history, 0, 100), SIM_ENDLESS);
    EXPECT_TRUE(sim_generation_is_reused(&generations.history, 0, 100));
    sim_generation_start(&generations.history, 0, 101, 40);
    EXPECT_FALSE(sim_generation_is_reused(&generations.history, 0, 101));
}

TEST(SimGenerations, ConnectedTimeExcludesPartitions)
{
    Generations generations;
    generations.add_blackout(SIM_BLACKOUT_PARTITION, 1, 0, 100, SIM_ENDLESS);
    EXPECT_EQ(sim_history_connected_ns(&generations.history, 0, 50, 400), 50u);
    EXPECT_EQ(sim_history_connected_ns(&generations.history, 2, 50, 400), 350u);
    sim_blackout_end(&generations.history, SIM_BLACKOUT_PARTITION, 1, 0, 300);
    EXPECT_EQ(sim_history_connected_ns(&generations.history, 1, 50, 400), 150u);
    EXPECT_EQ(sim_history_connected_ns(&generations.history, 1, 150, 250), 0u);
    EXPECT_EQ(sim_history_connected_ns(&generations.history, 1, 350, 400), 50u);
}

TEST(SimGenerations, OverlappingOutagesAreNotCountedTwice)
{
    Generations generations;
    generations.add_blackout(SIM_BLACKOUT_NODE, 3, 0, 200, 300);
    generations.add_blackout(SIM_BLACKOUT_EMPTY_ZONE, 1, 1, 100, 250);
    generations.add_blackout(SIM_BLACKOUT_NODE, 2, 0, 120, 130);
    EXPECT_EQ(sim_history_connected_ns(&generations.history, 1, 0, 1000), 800u);
    EXPECT_EQ(sim_history_connected_ns(&generations.history, 0, 0, 1000), 890u);
}

// Run for two minutes, then make n30 report n7's first generation as alive. Return the number of
// resurrection violations.
uint64_t count_resurrections(const std::string &timeline)
{
    ScenarioRun run("zone a 20\nzone b 20\nprofile lan\nstart formed\nrun 120s\n" + timeline, 1);
    EXPECT_EQ(run.world.invariants.broken[SIM_RULE_RESURRECTION], 0u);
    const sim_history &history = run.world.history;
    const sim_generation *first = &history.all[history.latest[6]];
    while (first->earlier != SIM_GENERATION_NONE)
        first = &history.all[first->earlier];
    sl_event event = {};
    event.type = SL_EVENT_MEMBER_ALIVE;
    event.id = run.world.directory.entries[6].id;
    event.word = sl_word(first->generation, 0, SL_ALIVE);
    sim_oracle_handle_event(&run.world, &run.world.nodes[29], &event);
    return run.world.invariants.broken[SIM_RULE_RESURRECTION];
}

TEST(SimGenerations, MarkingLongStoppedMemberAliveCountsAsResurrection)
{
    EXPECT_EQ(count_resurrections("at 10s crash n7\n"), 1u);
    EXPECT_EQ(count_resurrections("at 10s leave n7\n"), 1u);
    EXPECT_EQ(count_resurrections("at 10s crash n7\nat 20s restart n7\n"), 1u);
    EXPECT_EQ(count_resurrections("at 10s crash n7\nat 20s partition a\nat 30s heal\n"), 1u);
    EXPECT_EQ(count_resurrections("at 10s crash n7\nat 20s pause n30 for 300ms\n"), 1u);
}

TEST(SimGenerations, ResurrectionIsNotCountedIfNodeCouldNotKnowMemberStopped)
{
    EXPECT_EQ(count_resurrections(""), 0u);
    EXPECT_EQ(count_resurrections("at 100s crash n7\n"), 0u);
    EXPECT_EQ(count_resurrections("at 9s partition a\nat 10s crash n7\nat 100s heal\n"), 0u);
    EXPECT_EQ(count_resurrections(
                  "at 9s partition a\nat 10s crash n7\nat 20s restart n7\nat 100s heal\n"),
              0u);
    EXPECT_EQ(count_resurrections("at 10s crash n7\nat 80s crash n30\nat 81s restart n30\n"), 0u);
    EXPECT_EQ(count_resurrections("at 9s pause n33 for 90s\nat 10s crash n7\n"), 0u);
    EXPECT_EQ(count_resurrections("at 9s clog n30 for 100s\nat 10s crash n7\n"), 0u);
    EXPECT_EQ(count_resurrections("at 10s crash zone a\n"), 0u);
    EXPECT_EQ(
        count_resurrections("set zone_timeout 20s\nset dead_retention 30s\nset left_retention 30s\n"
                            "at 10s crash n7\n"),
        0u)
        << "its notice is forgotten";
}

} // namespace
