// SPDX-License-Identifier: BSD-3-Clause
// Members advertise their settings in their claims, and a node reports those that differ from its
// own.
#include <gtest/gtest.h>

#include <set>

#include "lib/base/version.h"
#include "lib/host/profile.h"
#include "ports/management/alarms/setup_watch.h"

namespace
{
constexpr uint64_t kMs = 1000000, kS = 1000 * kMs;
using Names = std::vector<std::string>;

sl_setup_info make_setup_info(const char *profile, uint64_t max_pause_ns = 0,
                              uint32_t frame_bytes = 0)
{
    sl_config c;
    EXPECT_EQ(sl_profile_load(&c, profile), 0);
    c.max_pause_ns = max_pause_ns != 0 ? max_pause_ns : c.max_pause_ns;
    c.frame_bytes = frame_bytes != 0 ? frame_bytes : c.frame_bytes;
    sl_config_fill_setup_info(&c);
    return c.setup;
}

std::string encode_field(const sl_setup_info &info)
{
    char field[SL_FIELDS_BYTES_MAX];
    return {field, sl_fields_write_setup_info(field, &info)};
}

// Return, for each setting, the first member that differs from profile lan. Members are named a, b,
// and so on. Trailing settings without a mismatch are omitted.
Names find_mismatches(const std::vector<std::string> &fields_of_members)
{
    const sl_setup_info own = make_setup_info("lan");
    sl_setup_watch watch = {};
    char name = 'a';
    for (const std::string &fields : fields_of_members) {
        sl_identity identity = {};
        identity.name = &name;
        identity.name_bytes = 1;
        identity.fields = fields.data();
        identity.fields_bytes = (uint8_t)fields.size();
        sl_setup_watch_compare_member(&watch, &own, &identity);
        name++;
    }
    Names names(watch.names, watch.names + SL_SETUP_KEYS);
    while (!names.empty() && names.back().empty())
        names.pop_back();
    return names;
}

TEST(SetupInfo, EncodingMatchesSpec)
{
    const std::string field = encode_field(make_setup_info("wan"));
    ASSERT_EQ(field.size(), 11u);
    EXPECT_EQ(field.substr(0, 2), "\6\11");
    EXPECT_EQ(std::to_string(field[2]) + "." + std::to_string(field[3]) + "." +
                  std::to_string(field[4]),
              std::string(sl_build_version, strcspn(sl_build_version, "-~+")));
    EXPECT_EQ(field.substr(5), std::string({2, char(1 + 2 * kS % 251), char(1 + 1232 % 251),
                                            char(1 + 500 * kMs % 251), char(1 + 200 * kMs % 251),
                                            char(1 + 6 * kS % 251)}));
}

TEST(SetupInfo, DigestsOfCommonValuesAreDistinct)
{
    std::set<uint8_t> pauses, frames;
    for (uint64_t ms : {20, 50, 100, 200, 250, 300, 500, 750, 1000, 1500, 2000, 3000, 5000, 10000})
        EXPECT_TRUE(
            pauses.insert(make_setup_info("lan", ms * kMs).digests[SL_SETUP_MAX_PAUSE]).second);
    for (uint32_t bytes : {722, 900, 1000, 1024, 1200, 1232, 1280, 1400, 1452, 1472})
        EXPECT_TRUE(
            frames.insert(make_setup_info("lan", 0, bytes).digests[SL_SETUP_FRAME_BYTES]).second);
}

TEST(SetupInfo, ReportsFirstMismatchPerSetting)
{
    const std::string both = encode_field(make_setup_info("lan", 2 * kS, 900));
    EXPECT_EQ(find_mismatches({encode_field(make_setup_info("lan")), both, both}),
              (Names{"", "b", "b"}));
}

TEST(SetupInfo, ProfileMismatchIsReportedWithoutSettingsDerivedFromIt)
{
    EXPECT_EQ(find_mismatches({encode_field(make_setup_info("wan"))}), (Names{"a"}));
}

TEST(SetupInfo, DifferentVersionOrLengthIsNotMismatch)
{
    sl_setup_info later = make_setup_info("lan");
    later.version[0]++;
    std::string shorter = encode_field(later).substr(0, 6), longer = encode_field(later) + "more";
    shorter[1] = 4;
    longer[1] += 4;
    EXPECT_EQ(find_mismatches({encode_field(later), shorter + "\x09\x01x", longer, ""}), Names{});
}

} // namespace
