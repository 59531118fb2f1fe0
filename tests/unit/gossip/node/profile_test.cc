// SPDX-License-Identifier: BSD-3-Clause
// Configuration validation and its error messages.
#include "lib/host/profile.h"

#include <gtest/gtest.h>

#include <cstring>
#include <string>

namespace
{

struct Retention {
    const char *option;
    uint64_t sl_config::*value_ns;
};

sl_config valid_config(const char *profile)
{
    sl_config c;
    EXPECT_EQ(sl_profile_load(&c, profile), 0);
    strcpy(c.cluster_name, "test");
    strcpy(c.name, "n1");
    c.v4.port = 1;
    c.v4.ip[15] = 1;
    return c;
}

std::string validation_error(const sl_config &c)
{
    char errbuf[512] = "";
    bool is_good = sl_config_check(&c, errbuf, sizeof(errbuf)) == 0;
    EXPECT_EQ(is_good, *errbuf == '\0') << errbuf;
    return errbuf;
}

class ConfigRetention : public ::testing::TestWithParam<Retention>
{
};

TEST_P(ConfigRetention, MustCoverZoneTimeoutPlusSuspicion)
{
    sl_config c = valid_config("lan");
    c.*GetParam().value_ns = c.zone_timeout_ns + c.suspicion_max_ns;
    EXPECT_EQ(validation_error(c), "");
    (c.*GetParam().value_ns)--;
    std::string errbuf = validation_error(c);
    EXPECT_EQ(errbuf.find(GetParam().option), 0u) << errbuf;
    EXPECT_NE(errbuf.find("zone_timeout plus suspicion_max"), std::string::npos) << errbuf;
}

INSTANTIATE_TEST_SUITE_P(
    Of, ConfigRetention,
    ::testing::Values(Retention{"dead_retention", &sl_config::dead_retention_ns},
                      Retention{"left_retention", &sl_config::left_retention_ns}),
    [](const auto &info) { return std::string(info.param.option); });

TEST(ConfigState, ByteLimitsMustCoverKeyLimits)
{
    sl_config c = valid_config("lan");
    c.max_kv_keys = 32768;
    sl_config_derive_kv_quotas(&c);
    c.max_kv_keys = 65537;
    EXPECT_EQ(validation_error(c),
              "max_kv_bytes is 4194304, must be between 4194368 and 4294967295: at least 64 bytes "
              "for each of max_kv_keys; raise it, or lower max_kv_keys");
    c.max_kv_bytes = 4194368;
    EXPECT_EQ(validation_error(c), "");
    c.max_kv_member_keys = 32769;
    EXPECT_EQ(validation_error(c),
              "max_kv_member_bytes is 2097152, must be between 2097216 and 4294967295: at least 64 "
              "bytes for each of max_kv_member_keys; raise it, or lower max_kv_member_keys");
}

TEST(ConfigState, DisabledKvAllowsZeroByteLimits)
{
    sl_config c = valid_config("lan");
    c.max_kv_keys = c.max_kv_bytes = c.max_kv_member_bytes = 0;
    EXPECT_EQ(validation_error(c), "");
}

TEST(ConfigProfiles, DefaultsAreValid)
{
    for (const char *profile : {"lan", "wan", "fast", "metered"})
        EXPECT_EQ(validation_error(valid_config(profile)), "") << profile;
}

} // namespace
