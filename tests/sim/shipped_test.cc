// SPDX-License-Identifier: BSD-3-Clause
// Runs the scenarios in bench/sim/scenarios with one seed each. `scripts/test --long` runs all
// seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <vector>

#include "tests/sim/scenario_run.h"
#include "tests/sim/test_paths.h"

namespace
{

std::string read_scenario(const std::string &name)
{
    std::ifstream in(SL_SCENARIOS "/" + name + ".scenario");
    return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

// Unlike the SimShipped suite, this test also runs if scripts/test is called without `--all`.
TEST(SimNewcomers, DetectCrashAsFastAsExistingMembers)
{
    EXPECT_TRUE(ScenarioRun(read_scenario("newcomers"), 1).meets_expectations());
}

// Scenarios to skip, because a single run needs more than 20 s or 5 GB.
const std::set<std::string> kSlow = {
    "crash_wan",     "revoked_partition", "rounds_push_10000", "rounds_push_pull_10000",
    "sick_few_fast", "sick_few_lan",      "state_partition",   "steady_10000"};

// Scenarios from long/ to include. The others there are slow, or need all their seeds to pass.
const char *const kIncludedLongScenarios[] = {"long/split_busy", "long/state_100_a_second",
                                              "long/state_300_a_second"};

std::vector<std::string> list_quick_scenarios()
{
    std::vector<std::string> names(std::begin(kIncludedLongScenarios),
                                   std::end(kIncludedLongScenarios));
    for (const auto &file : std::filesystem::directory_iterator(SL_SCENARIOS)) {
        if (file.path().extension() == ".scenario" && kSlow.count(file.path().stem()) == 0)
            names.push_back(file.path().stem());
    }
    std::sort(names.begin(), names.end());
    return names;
}

class SimShipped : public testing::TestWithParam<std::string>
{
};

TEST_P(SimShipped, MeetsExpectations)
{
    EXPECT_TRUE(ScenarioRun(read_scenario(GetParam()), 1).meets_expectations());
}

INSTANTIATE_TEST_SUITE_P(Scenarios, SimShipped, testing::ValuesIn(list_quick_scenarios()),
                         [](const auto &name) {
                             return name.param.substr(name.param.find('/') + 1);
                         });

} // namespace
