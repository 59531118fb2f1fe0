// SPDX-License-Identifier: BSD-3-Clause
#include "bench/sim/swarm/swarm.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <regex>
#include <string>
#include <vector>

#include "bench/sim/base/invariants.h"
#include "tests/sim/test_paths.h"

namespace
{

constexpr uint64_t kNoLimitMs = 3600000;

std::string scenario_text(const sim_draft &draft)
{
    char text[SIM_DRAFT_TEXT_BYTES] = "";
    EXPECT_TRUE(sim_draft_format_scenario(&draft, text)) << draft.seed << "\n" << text;
    return text;
}

std::string scenario_text(uint64_t seed)
{
    sim_draft draft;
    sim_draft_generate(&draft, seed);
    return scenario_text(draft);
}

std::string operations_scenario_text(uint64_t seed)
{
    sim_draft draft;
    sim_draft_generate_operations(&draft, seed);
    return scenario_text(draft);
}

std::string load_scenario_text(uint64_t seed)
{
    sim_draft draft;
    sim_draft_generate_load(&draft, seed);
    return scenario_text(draft);
}

std::string lists_scenario_text(uint64_t seed)
{
    sim_draft draft;
    sim_draft_generate_lists(&draft, seed);
    return scenario_text(draft);
}

std::string handovers_scenario_text(uint64_t seed)
{
    sim_draft draft;
    sim_draft_generate_handovers(&draft, seed);
    return scenario_text(draft);
}

sim_verdict run_scenario(const std::string &text)
{
    sim_verdict verdict = {};
    sim_swarm_run_scenario(text.c_str(), &verdict);
    return verdict;
}

void add_action(sim_draft *draft, uint64_t at_ms, const char *what)
{
    sim_draft_event event = {};
    event.at_ms = at_ms;
    snprintf(event.what, sizeof(event.what), "%s", what);
    sim_draft_add_action(draft, &event);
}

// Build a scenario with mild faults, including pauses that the wan profile must tolerate.
sim_draft make_pause_draft()
{
    sim_draft draft = {};
    draft.profile = "wan";
    draft.seed = draft.run_seed = 3;
    draft.zone_count = 2;
    draft.zone_nodes[0] = 60;
    draft.zone_nodes[1] = 20;
    draft.joiners = 10;
    draft.join_at_ms = 3000;
    draft.rtt_us = 1000;
    draft.far_rtt_us[0][1] = 40000;
    draft.faults_ms = 20000;
    draft.is_mild = draft.settles = true;
    add_action(&draft, 0, "loss 1%");
    add_action(&draft, 2000, "crash 1 nodes");
    add_action(&draft, 4000, "duplicate 2%");
    add_action(&draft, 6000, "pause 5% for 2000ms");
    add_action(&draft, 9000, "restart crashed");
    add_action(&draft, 15000, "leave 1 nodes");
    return draft;
}

TEST(SimSwarm, SameSeedGivesSameScenario)
{
    EXPECT_EQ(scenario_text(11), scenario_text(11));
    EXPECT_NE(scenario_text(11), scenario_text(12));
}

TEST(SimSwarm, GeneratedScenariosParseAndCoverAllVerbs)
{
    auto scenario = std::make_unique<sim_scenario>();
    char errbuf[SIM_ERRBUF_SIZE] = "";
    uint64_t seen = 0;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        for (const std::string &text :
             {scenario_text(seed), operations_scenario_text(seed), load_scenario_text(seed),
              handovers_scenario_text(seed), lists_scenario_text(seed)}) {
            ASSERT_EQ(sim_scenario_parse(scenario.get(), "s", text.c_str(), errbuf, sizeof(errbuf)),
                      0)
                << errbuf;
            for (uint32_t i = 0; i < scenario->action_count; i++)
                seen |= 1ull << scenario->actions[i].verb;
        }
    }
    // The `edit` action is never generated, because conflicting voter lists are safe only without
    // partitions. The owner_files* scenarios cover it.
    for (uint32_t verb = 0; sim_action_keyword(verb) != nullptr; verb++)
        EXPECT_EQ(seen >> verb & 1, strcmp(sim_action_keyword(verb), "edit") != 0)
            << sim_action_keyword(verb);
}

// `scripts/test --long seeds` runs the instances that are named MoreSeeds.
class SimSwarmRandom : public testing::TestWithParam<uint64_t>
{
};

TEST_P(SimSwarmRandom, MeetsAllGuarantees)
{
    sim_verdict verdict = run_scenario(scenario_text(GetParam()));
    EXPECT_STREQ(verdict.what, "") << verdict.detail << "\n" << scenario_text(GetParam());
    EXPECT_GT(verdict.events, 0u);
}

TEST_P(SimSwarmRandom, ClusterRecoversInTimeFromOperatorActions)
{
    const std::string text = operations_scenario_text(GetParam());
    const sim_verdict verdict = run_scenario(text);
    EXPECT_STREQ(verdict.what, "") << verdict.detail << "\n" << text;
}

TEST_P(SimSwarmRandom, PlannedChangesLoseNothing)
{
    const std::string text = handovers_scenario_text(GetParam());
    const sim_verdict verdict = run_scenario(text);
    EXPECT_STREQ(verdict.what, "") << verdict.detail << "\n" << text;
}

TEST(SimHandover, NodeThatWaitsToDrainDoesNotPreempt)
{
    const sim_verdict verdict = run_scenario(R"(
zone z1 5
rtt 443us jitter 110us
profile lan
sealed
voters n1-n3 lease_duration 2000ms
group a n1-n3 any preempt_delay 3s table 1500 keys 200 writes of 500 bytes
group c n1-n3 any preempt_delay 3s
set state_bandwidth_limit 784320
start formed n1-n5
seed 17
run 78950ms
at 6111ms every 8413ms until 45999ms stop 1 nodes for 60ms
at 6167ms every 2491ms until 45999ms stop owners for 2839ms
at 7230ms every 4511ms until 45999ms try_drain 1 nodes for 3047ms
at 8485ms every 599ms until 45999ms handover 1 nodes
expect views equal at 100% within 31950ms
expect groups_unserved == 0
expect groups_doubled == 0
expect table_copies_wrong == 0
expect table_lost == 0
expect owner_gap_max <= 110ms
)");
    EXPECT_STREQ(verdict.what, "") << verdict.detail;
}

INSTANTIATE_TEST_SUITE_P(Seeds, SimSwarmRandom, testing::Range<uint64_t>(1, 11),
                         testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(MoreSeeds, SimSwarmRandom, testing::Range<uint64_t>(11, 101),
                         testing::PrintToStringParamName());

class SimSwarmLoad : public testing::TestWithParam<uint64_t>
{
};

TEST_P(SimSwarmLoad, DelayOfWritesRecovers)
{
    const std::string text = load_scenario_text(GetParam());
    const sim_verdict verdict = run_scenario(text);
    EXPECT_STREQ(verdict.what, "") << verdict.detail << "\n" << text;
}

INSTANTIATE_TEST_SUITE_P(Seeds, SimSwarmLoad, testing::Values<uint64_t>(5, 26),
                         testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(MoreSeeds, SimSwarmLoad, testing::Range<uint64_t>(27, 101),
                         testing::PrintToStringParamName());

TEST(SimSwarm, VerySlowNetworkViolatesTheMergeInvariants)
{
    const std::string text = "nodes 2\nrtt 30s\nstart formed n1\nrun 12s\nat 1s join n2\n";
    EXPECT_STREQ(run_scenario(text + "merge within 8s\n").what,
                 sim_rule_text(SIM_RULE_ONE_CLUSTER));
    EXPECT_STREQ(run_scenario(text + "merge within 1m\n").what, sim_rule_text(SIM_RULE_BOOTSTRAP));
}

TEST(SimSwarm, FastClockOrLongDelayViolatesTheTtlInvariants)
{
    const std::string text = "nodes 3\nprivate records\nstart formed\nrun 60s\n";
    EXPECT_STREQ(run_scenario(text + "drift n2 by 10% faster\nat 2s set n1 k for 50s\n").what,
                 sim_rule_text(SIM_RULE_EXPIRES_EARLY));
    EXPECT_STREQ(run_scenario(text + "at 58s delay 1500ms\nat 58s set n1 k for 300ms\n").what,
                 sim_rule_text(SIM_RULE_EXPIRED_RETURNS));
}

class SimSwarmAdversary : public testing::TestWithParam<std::tuple<sim_draft_adversary, uint64_t>>
{
};

TEST_P(SimSwarmAdversary, ViolatesNoGuarantee)
{
    sim_draft draft;
    sim_draft_generate_adversary(&draft, std::get<1>(GetParam()), std::get<0>(GetParam()));
    sim_verdict verdict = run_scenario(scenario_text(draft) + "expect forgeries_sent >= 10\n");
    EXPECT_STREQ(verdict.what, "") << verdict.detail << "\n" << scenario_text(draft);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SimSwarmAdversary,
                         testing::Combine(testing::Values(SIM_ADVERSARY_SIGNED, SIM_ADVERSARY_KEY),
                                          testing::Range<uint64_t>(1, 4)));
INSTANTIATE_TEST_SUITE_P(MoreSeeds, SimSwarmAdversary,
                         testing::Combine(testing::Values(SIM_ADVERSARY_SIGNED, SIM_ADVERSARY_KEY),
                                          testing::Range<uint64_t>(4, 13)));

// Regression seeds. The adversary can hide a crash unless DEAD records are sent before refutations
// (seed 23), evidence of a failure survives a forged reply and a removal (103), a DEAD record
// counts even if the matching ALIVE was missed (189), and a member cannot be made to look newly
// joined (1527).
INSTANTIATE_TEST_SUITE_P(SeedsThatFailed, SimSwarmAdversary,
                         testing::Combine(testing::Values(SIM_ADVERSARY_SIGNED),
                                          testing::Values<uint64_t>(23, 103, 189, 1527)));

TEST(SimSwarm, ToleratedFaultsViolateNoGuarantee)
{
    sim_verdict verdict = run_scenario(scenario_text(make_pause_draft()));
    EXPECT_STREQ(verdict.what, "") << verdict.detail;
    EXPECT_NE(verdict.settled_ns, UINT64_MAX);
}

TEST(SimSwarm, ShrinksFailureToSmallScenario)
{
    sim_draft draft = make_pause_draft();
    for (const char *knob :
         {"max_pause 10s", "suspicion_min 1ms", "suspicion_max 1ms", "max_udp_payload 1000"})
        snprintf(draft.knobs[draft.knob_count++], sizeof(draft.knobs[0]), "%s", knob);
    add_action(&draft, 10000, "pause 5% for 8000ms");
    sim_verdict verdict = run_scenario(scenario_text(draft));
    ASSERT_STREQ(verdict.what, "false_dead == 0");

    sim_swarm_minimize_scenario(&draft, &verdict, kNoLimitMs);
    std::string small = scenario_text(draft);
    EXPECT_LE(sim_draft_node_count(&draft), 10u) << small;
    EXPECT_EQ(draft.event_count, 1u) << small;
    EXPECT_EQ(draft.joiners, 0u);
    EXPECT_LE(draft.knob_count, 3u) << small;
    EXPECT_FALSE(draft.settles);
    EXPECT_NE(small.find("pause"), std::string::npos) << small;
    EXPECT_STREQ(run_scenario(small).what, "false_dead == 0");
}

std::vector<std::string> list_regression_scenarios()
{
    std::vector<std::string> names;
    for (const auto &file : std::filesystem::directory_iterator(SL_SCENARIOS "/found"))
        names.push_back(file.path().stem());
    std::sort(names.begin(), names.end());
    return names;
}

class SimSwarmFound : public testing::TestWithParam<std::tuple<std::string, int>>
{
  public:
    static std::string case_name(const testing::TestParamInfo<ParamType> &info)
    {
        return std::get<0>(info.param) + "_" + std::to_string(std::get<1>(info.param));
    }
};

TEST_P(SimSwarmFound, RegressionScenarioPasses)
{
    const auto &[name, seed] = GetParam();
    std::ifstream in(SL_SCENARIOS "/found/" + name + ".scenario");
    std::string text((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
    text = std::regex_replace(text, std::regex("\nseed [0-9]+\n"), "\n");
    const sim_verdict verdict = run_scenario(text + "seed " + std::to_string(seed) + "\n");
    EXPECT_STREQ(verdict.what, "") << verdict.detail;
}

INSTANTIATE_TEST_SUITE_P(Scenarios, SimSwarmFound,
                         testing::Combine(testing::ValuesIn(list_regression_scenarios()),
                                          testing::Values(1)),
                         SimSwarmFound::case_name);
INSTANTIATE_TEST_SUITE_P(MoreSeeds, SimSwarmFound,
                         testing::Combine(testing::ValuesIn(list_regression_scenarios()),
                                          testing::Values(2, 3)),
                         SimSwarmFound::case_name);

// If the partition never heals, the views differ at the end, because zone_timeout is short.
TEST(SimSwarm, FailsIfViewsDivergeAtEnd)
{
    sim_draft draft = make_pause_draft();
    snprintf(draft.knobs[0], sizeof(draft.knobs[0]), "zone_timeout 1s");
    draft.knob_count = 1;
    add_action(&draft, 19000, "partition z1");
    std::string text = scenario_text(draft);
    EXPECT_STREQ(run_scenario(text).what, "");
    size_t heal = text.find("at 20000ms heal\n");
    ASSERT_NE(heal, std::string::npos);
    EXPECT_STREQ(run_scenario(text.replace(heal, 16, "")).what, "views equal at 100%");
}

TEST(SimSwarm, AbnormalExitIsReportedAsFailure)
{
    EXPECT_STREQ(run_scenario("nodes 3\nexplode\n").what, "the program runs to completion");
}

} // namespace
