/* SPDX-License-Identifier: BSD-3-Clause */
/* Errors for obsolete names, and the syntax of their replacements. */
#include <regex>

#include "tests/unit/config/options_fixture.h"

namespace options_test
{

TEST_F(Options, EveryRenamedOptionInTheChangelogNamesAValidReplacement)
{
    std::ifstream changelog(SL_SOURCE_ROOT "/CHANGELOG.md");
    const std::regex row(R"(\| `(\[.*\])` \| `(\w+)` \| `(\w+)` \|)");
    std::smatch m;
    int count = 0;
    for (std::string line; std::getline(changelog, line);) {
        if (!std::regex_match(line, m, row))
            continue;
        count++;
        EXPECT_NE(
            complaint(m.str(1) + "\n" + m.str(2) + " = 1\n").find("renamed to '" + m.str(3) + "'"),
            std::string::npos)
            << last_error();
        load(m.str(1) + "\n" + m.str(3) + " = 1\n");
        EXPECT_EQ(last_error().find("unknown"), std::string::npos) << last_error();
    }
    EXPECT_GE(count, 39);
}

TEST_F(Options, RenamedSectionsAndValuesNameTheirReplacements)
{
    const std::pair<std::string, std::string> cases[] = {
        {"[owners]\nwitnesses = a", "[failover]"},
        {"[owner x]\ncandidates = a", "[vip NAME]"},
        {"[neighbours]\nmembers = a", "[fast_probe]"},
        {"[cluster]\nprofile = edge", "'fast'"},
        {"[security]\nencryption = sealed", "'on'"},
        {"[security]\nsigning = change", "'permissive'"},
        {"[hook]\nevents = traffic", "'up-set'"},
        {"[vip x]\nrequire_quorum = any", "'no'"},
        {"[authority]\non_stale = stop", "'drain'"},
        {"[authority]\non_revoked = stop", "'exit'"},
    };
    for (const auto &[text, replacement] : cases)
        EXPECT_NE(complaint(text).find("renamed to " + replacement), std::string::npos)
            << last_error();
}

TEST_F(Options, RenamedFlagsNameTheirReplacements)
{
    const std::pair<std::string, std::string> cases[] = {
        {"--byte_cap=1MB", "--protocol.bandwidth_limit"},
        {"--port.b.spec=udp", "--port.b.device"},
        {"--owners.promise=1s", "--failover.lease_duration"},
        {"--neighbours.interval=5ms", "--fast_probe.interval"},
    };
    for (const auto &[flag, replacement] : cases) {
        EXPECT_EQ(load(kMinimalConfig, {flag}), -EINVAL);
        EXPECT_NE(last_error().find(replacement), std::string::npos) << last_error();
    }
}

TEST_F(Options, BandwidthAndMemoryValuesRequireValidUnits)
{
    ASSERT_EQ(load(kMinimalConfig,
                   {"--bandwidth_limit=1MB/s", "--join_bandwidth_limit=2MiB/s", "--memory=8GiB"}),
              0)
        << last_error();
    EXPECT_EQ(o_->config.bandwidth_limit, 1000000u);
    EXPECT_EQ(o_->config.join_bandwidth_limit, 2u << 20);
    EXPECT_EQ(o_->memory_mb, 8192u);
    for (const char *flag : {"--max_udp_payload=1KB/s", "--bandwidth_limit=1Mb/s", "--memory=256"})
        EXPECT_EQ(load(kMinimalConfig, {flag}), -EINVAL) << flag;
}

TEST_F(Options, AllBooleanSpellingsAgree)
{
    const std::string group = "[failover]\nvoters = a, b, c\n[vip x]\ncandidates = a\n";
    for (const std::string word : {"yes", "true", "on", "no", "false", "off"}) {
        const bool expected = word == "yes" || word == "true" || word == "on";
        ASSERT_EQ(load(kMinimalConfig + group + "require_quorum = " + word,
                       {"--encryption", word, "--sandbox", word, "--hugepages", word}),
                  0)
            << last_error();
        EXPECT_EQ(o_->leases[0].quorum != SL_QUORUM_OPTIONAL, expected) << word;
        EXPECT_EQ(o_->security != SL_SECURITY_OFF, expected) << word;
        EXPECT_EQ(o_->sandbox != 0, expected) << word;
        EXPECT_EQ(o_->huge, expected ? SL_HUGE_YES : SL_HUGE_NO) << word;
    }
}

} // namespace options_test
