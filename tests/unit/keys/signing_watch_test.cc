// SPDX-License-Identifier: BSD-3-Clause
// The advice that a node gives while a cluster changes to signed claims.
#include "ports/management/alarms/signing_watch.h"

#include <cstring>

#include "tests/unit/captured_log.h"

namespace
{

constexpr uint64_t S = 1000000000, LASTS_NS = 3600 * S;

class SigningWatch : public CapturedLog
{
  protected:
    SigningWatch()
    {
        survey_.member_count = 5;
        strcpy(survey_.unsigned_name, "n4");
    }
    // Returns the alarm's advice after this number of seconds; "" if there is none.
    std::string advice_after(uint64_t seconds, uint32_t unsigned_count)
    {
        survey_.unsigned_count = unsigned_count;
        now_ns_ += seconds * S;
        sl_alarms_tick(&t_, now_ns_, now_ns_);
        lasts_ = sl_signing_watch_poll(&w_, &t_, &survey_, LASTS_NS);
        return t_.count == 0 ? "" : t_.list[0].shown.advice;
    }

    uint64_t now_ns_ = S;
    bool lasts_ = false;
    sl_signing_survey survey_ = {};
    sl_signing_watch w_ = {};
    sl_alarms t_ = {};
};

TEST_F(SigningWatch, AdviceFollowsRolloutProgress)
{
    EXPECT_EQ(advice_after(0, 2).find("set security.signing = permissive on n4 and others"), 0u);
    EXPECT_EQ(advice_after(1, 1).find("set security.signing = permissive on n4, and"), 0u);
    EXPECT_EQ(advice_after(1, 0).find("wait"), 0u);
    EXPECT_EQ(advice_after(10, 1).find("set security.signing = permissive on n4, and"), 0u);
    EXPECT_EQ(advice_after(10, 0).find("wait"), 0u);
    EXPECT_NE(advice_after(20, 0).find("security.signing = on"), std::string::npos);
}

TEST_F(SigningWatch, PermissiveModeEndsAtDeadlineDespiteUnsignedMembers)
{
    EXPECT_NE(advice_after(0, 1), "");
    EXPECT_TRUE(lasts_);
    EXPECT_EQ(advice_after(3600, 1), "");
    EXPECT_FALSE(lasts_);
}

} // namespace
