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

// Scenarios that only `scripts/test --long` runs, because each needs about 5 s or more, or 5 GB.
// Scenarios that the documentation cites run here if possible.
const std::set<std::string> kSlow = {"bfd_2000",
                                     "check_fails_1000",
                                     "cold_2000",
                                     "crash_wan",
                                     "dissemination_wan",
                                     "dissemination_wan_lossy",
                                     "events_storm",
                                     "half_dead_wan",
                                     "join_1000",
                                     "link_many_writers",
                                     "log_1000_signed",
                                     "loss_20",
                                     "owner_chaos",
                                     "owner_power_100",
                                     "owner_power_fast",
                                     "owner_power_lan",
                                     "plane_down_fast",
                                     "plane_pairs_fast",
                                     "rapid_loss",
                                     "remove",
                                     "revoked_partition",
                                     "revoked_restored",
                                     "rotation_1000",
                                     "rounds_push_10000",
                                     "rounds_push_pull_10000",
                                     "sick_few_fast",
                                     "sick_few_lan",
                                     "state_churn",
                                     "state_fast_10000_a_second",
                                     "state_partition",
                                     "state_partition_busy",
                                     "state_partition_many_keys",
                                     "state_wan",
                                     "steady_10000",
                                     "zone_death",
                                     "zone_partition"};

std::vector<std::string> list_quick_scenarios()
{
    std::vector<std::string> names;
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
                         [](const auto &name) { return name.param; });

} // namespace
