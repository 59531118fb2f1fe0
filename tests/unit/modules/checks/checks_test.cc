/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/verdict.h"
#include "tests/unit/config/options_fixture.h"

namespace options_test
{
namespace
{
TEST_F(Options, InvalidCheckIsRejectedWithItsName)
{
    EXPECT_EQ(
        load(kMinimalConfig + std::string("[check a]\ntcp = [::1]:80\n[check b]\ntcp = db:5432\n")),
        0)
        << last_error();
    const std::pair<std::string, std::string> cases[] = {
        {"rise = 1", "FILE: [check x] set exactly one of"},
        {"command = true\ntcp = a:1", "FILE: [check x] set exactly one of"},
        {"tcp = 127.0.0.1", "FILE: [check x] tcp = 127.0.0.1: expected HOST:PORT"},
        {"http = file:///etc/shadow", "FILE: [check x] http: expected a URL"},
        {"pid_file = x.pid", "FILE: [check x] pid_file = x.pid: expected an absolute"},
        {"command = true\ninterval = 1ms", "FILE: [check x] interval: must be"},
        {"command = true\ntimeout = 0", "FILE: [check x] timeout: must be"},
        {"", "FILE: [check x] set exactly one of"},
        {"http = http://", "FILE: [check x] http: expected a URL"},
        {"http = https://user@:80/health", "FILE: [check x] http: expected a URL"},
        {"command = true\nscope = group", "FILE: [check x] scope = group: no group lists"},
        {"pid_file = /x.pid\nuser = root", "FILE: [check x] user = root: has no effect"},
        {"command = true\ntag = web", "FILE: [check x] tag = web: expected a key from node.tags"},
        {"tcp = a:1\nhost = a", "FILE: [check x] host: has no effect"},
        {"http = http://a\nhost = a/b", "FILE: [check x] host = a/b: expected a name"},
        {"http = http://a\ntls_verify = no", "FILE: [check x] ca_file and tls_verify require"},
        {"fall = 0", "FILE:9: [check x] fall = 0"},
        {"commanz = true", "FILE:9: [check x] unknown"},
        {"[check a,b]\ncommand = true", "FILE:9: [check a,b] invalid name"},
    };
    for (const auto &[keys, message] : cases)
        EXPECT_EQ(complaint("[check x]\n" + keys + "\n").substr(0, message.size()), message);
}

TEST_F(Options, CheckTimeoutDefaultsToIntervalAndAtLeastOneSecond)
{
    const std::pair<std::string, uint64_t> cases[] = {
        {"interval = 5s", 5}, {"interval = 50ms", 1}, {"timeout = 2s\ninterval = 5s", 2}};
    for (const auto &[keys, seconds] : cases) {
        ASSERT_EQ(load(kMinimalConfig + ("[check a]\ntcp = a:1\n" + keys)), 0) << last_error();
        EXPECT_EQ(o_->checks.all[0].timeout_ns, seconds * 1000000000) << keys;
    }
}

class HealthCheckVerdict : public testing::Test
{
  protected:
    // Record one result per second, and return the verdict after each. '+' is a pass.
    std::string play(std::string results)
    {
        for (char &result : results) {
            sl_check_record_result(&verdict, &config, result == '+', now_ns += 1000000000);
            result = verdict.is_passing ? '+' : '-';
        }
        return results;
    }
    sl_check_config config = {};
    sl_check_verdict verdict = {};
    uint64_t now_ns = 0;
};

TEST_F(HealthCheckVerdict, RiseAndFallCountConsecutiveResults)
{
    config.rise = 2;
    config.fall = 3;
    EXPECT_EQ(play("+--+---+-++"), "++++++----+");
    strcpy(config.pid_file, "/pid");
    EXPECT_EQ(play("-"), "-") << "an exit bypasses fall";
}

TEST_F(HealthCheckVerdict, HeldDownServiceCountsAsWorkingByRiseAndFall)
{
    config.rise = config.fall = 2;
    for (int i = 0; i < 6; i++)
        play(std::string(20, '+') + "--");
    std::string working;
    for (const char *result : {"+", "+", "-", "+", "-", "-"}) {
        ASSERT_EQ(play(result), "-");
        working += verdict.is_working ? '+' : '-';
    }
    EXPECT_EQ(working, "-++++-");
}

TEST_F(HealthCheckVerdict, CrashLoopIsDampedUntilTheServiceIsStable)
{
    config.rise = config.fall = 1;
    int recoveries = 0;
    for (int i = 0; i < 300; i++) {
        recoveries += play("+") == "+";
        ASSERT_EQ(play("-"), "-");
    }
    EXPECT_LE(recoveries, 600 / 30 + 6);
    EXPECT_EQ(play(std::string(30, '+')).back(), '+');
    play(std::string(60, '+'));
    EXPECT_EQ(play("-+"), "-+");
}
} // namespace
} // namespace options_test
