// SPDX-License-Identifier: BSD-3-Clause
// `starling-sim plan` as an operator uses it. Clusters are tiny, because each question is many
// runs.
#include <gtest/gtest.h>
#include <jansson.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>

#include "tests/sim/test_paths.h"

namespace
{

class Plan : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        char name[] = "/tmp/starling-plan-XXXXXX";
        ASSERT_NE(mkdtemp(name), nullptr);
        folder = name;
        config = folder + "/starlingd.conf";
    }
    void TearDown() override
    {
        unlink(config.c_str());
        unlink((folder + "/starling-plan.svg").c_str());
        EXPECT_EQ(rmdir(folder.c_str()), 0) << "something else was written to " << folder;
    }
    // Returns the exit code; the program's text is in `output`.
    int ask(const std::string &demands)
    {
        output.clear();
        FILE *pipe = popen(
            ("cd " + folder + " && " SL_SIM_PROGRAM " plan " + demands + " 2>&1").c_str(), "r");
        char bytes[4096];
        for (size_t n; (n = fread(bytes, 1, sizeof(bytes), pipe)) > 0;)
            output.append(bytes, n);
        int status = pclose(pipe);
        return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    }
    std::string first_line() const
    {
        return output.substr(0, output.find('\n'));
    }
    // A node's configuration with these lines.
    void write_config(const std::string &lines)
    {
        std::ofstream(config)
            << "[cluster]\nname = c\n[port]\nspec = af_packet:t0\naddress = 192.0.2.1/24\n"
            << lines;
    }

    std::string folder, config, output;
};

TEST_F(Plan, ItsLinesMakeAConfigurationThatMeetsTheSameDemands)
{
    const std::string demands = "--members 5 --rtt 50ms --pause 100ms --budget 30KB/s";
    ASSERT_EQ(ask(demands), 0) << output;
    EXPECT_EQ(first_line().find("profile "), 0u) << output;
    EXPECT_NE(first_line().find(" meets this: a death is known after "), std::string::npos);
    size_t from = output.find("[cluster]\n") + 10, to = output.find("\n\n", from);
    ASSERT_LT(to, output.size());
    write_config("[cluster]\n" + output.substr(from, to - from) + "\n");
    EXPECT_EQ(ask("--from-config starlingd.conf --members 5 --rtt 50ms"), 0) << output;
    EXPECT_EQ(first_line().find("starlingd.conf meets this: "), 0u) << output;
}

TEST_F(Plan, AWishThatNothingMeetsIsNamedWithWhatTheRestPermits)
{
    ASSERT_EQ(ask("--members 4 --rtt 50ms --pause 2s --detect 1s --json"), 1) << output;
    json_t *all = json_loads(output.c_str(), 0, nullptr);
    ASSERT_NE(all, nullptr) << output;
    EXPECT_FALSE(json_is_true(json_object_get(all, "ok")));
    EXPECT_TRUE(json_is_null(json_object_get(all, "best")));
    EXPECT_STREQ(json_string_value(json_object_get(all, "obstacle")), "--detect");
    json_t *figures = json_object_get(json_object_get(all, "otherwise"), "simulated");
    EXPECT_GT(json_integer_value(json_object_get(figures, "detect_p50_ns")), 2000000000);
    EXPECT_EQ(json_integer_value(json_object_get(figures, "false_deaths")), 0);
    EXPECT_EQ(json_integer_value(json_object_get(figures, "deaths")), 30);
    json_decref(all);
}

TEST_F(Plan, AConfigurationThatTakesPausesForDeathsIsFoundOut)
{
    write_config("[protocol]\nmax_pause = 50ms\nspread = 50ms\n");
    EXPECT_EQ(ask("--from-config starlingd.conf --members 6 --rtt 500ms --pause 3s"), 1) << output;
    EXPECT_EQ(first_line().find("starlingd.conf does not meet this (declares healthy members "
                                "dead); profile "),
              0u)
        << output;
}

TEST_F(Plan, WhatMakesNoSenseIsRefusedInOneLine)
{
    const std::pair<const char *, const char *> wrong[] = {
        {"", "--members N"},
        {"--members 1", "--members 1: expected a whole number from 2 on"},
        {"--members", "--members: no value"},
        {"--members 3 --zones 5", "--zones 5: more than members"},
        {"--members 9 --rtt 5s", "--rtt 5s: expected 10us to 1s"},
        {"--members 9 --loss 100%", "--loss 100%: expected a share"},
        {"--members 9 --pause 1h", "--pause 1h: expected a time"},
        {"--members 9 --budget 1KB/s", "--budget 1KB/s: expected bytes a second"},
        {"--members 9 --detect soon", "--detect soon: expected a time"},
        {"--members 9 --latency 3ms", "--latency"},
        {"--members 9 --out /nonexistent", "--out /nonexistent"},
        {"--from-config /nonexistent", "--from-config /nonexistent"},
    };
    for (auto &[demands, named] : wrong) {
        EXPECT_EQ(ask(demands), 2) << demands;
        EXPECT_NE(output.find(named), std::string::npos) << output;
        EXPECT_EQ(std::count(output.begin(), output.end(), '\n'), 1) << output;
    }
    write_config("[cluster]\nprofile = lna\n");
    EXPECT_EQ(ask("--from-config starlingd.conf"), 2);
    EXPECT_NE(output.find("starlingd.conf:"), std::string::npos) << output;
    EXPECT_EQ(std::count(output.begin(), output.end(), '\n'), 1) << output;
}

} // namespace
