/* SPDX-License-Identifier: BSD-3-Clause */
/* The round-trip time that a node keeps for each member. */
#include "lib/store/view/rtt.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "tests/sim/scenario_run.h"

namespace
{

uint64_t rtt_ns(const ScenarioRun &run, uint32_t from, uint32_t to)
{
    return sl_view_rtt_ns(sl_engine_view(run.world.nodes[from].engine),
                          sl_engine_self_id(run.world.nodes[to].engine));
}

/* Ten sites in one zone, 1 to 82 ms apart. Each direction adds up to 20% of its delay as jitter. */
TEST(SimRtt, MedianErrorIsBelowFivePercentAfterOneProbeCycle)
{
    const auto site = [](int i) {
        return " n" + std::to_string(10 * i + 1) + "-n" + std::to_string(10 * i + 10);
    };
    std::string text = "nodes 100\nprofile lan\nstart formed\nrun 20s\n";
    for (int a = 0; a < 10; a++) {
        for (int b = a; b < 10; b++) {
            const std::string ms = std::to_string(1 + b * b - a * a);
            text += "rtt" + site(a) + site(b) + " " + ms + "ms jitter " + ms + "00us\n";
        }
    }
    ScenarioRun run(text, 1);
    std::vector<double> errors; /* an unmeasured member counts as 100% */
    for (uint32_t from = 0; from < 100; from++) {
        for (uint32_t to = 0; to < 100; to++) {
            const sim_path *path = sim_path_between_nodes(&run.world.network.segments, from, to);
            const double mean_ns = double(2 * path->delay_ns + path->jitter_ns);
            if (from != to)
                errors.push_back(100 * std::abs(double(rtt_ns(run, from, to)) / mean_ns - 1));
        }
    }
    std::sort(errors.begin(), errors.end());
    RecordProperty("median_percent", std::to_string(errors[errors.size() / 2]));
    RecordProperty("p99_percent", std::to_string(errors[errors.size() * 99 / 100]));
    EXPECT_LE(errors[errors.size() / 2], 5);
}

TEST(SimRtt, FollowsChangeOfPath)
{
    for (int ms : {2, 60}) {
        ScenarioRun run(
            "nodes 3\nprofile lan\nstart formed\nrtt 20ms jitter 1us\nrun 15s\nat 3s rtt " +
                std::to_string(ms) + "ms jitter 1us\n",
            1);
        EXPECT_NEAR(double(rtt_ns(run, 0, 1)), ms * 1e6, ms * 2e4);
        EXPECT_EQ(rtt_ns(run, 0, 0), 0u);
    }
}

} // namespace
