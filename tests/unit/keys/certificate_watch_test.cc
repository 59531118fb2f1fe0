// SPDX-License-Identifier: BSD-3-Clause
#include "dataplane/keys/signing_watch.h"

#include "tests/unit/captured_log.h"

namespace
{

constexpr uint64_t S = 1000000000, UNTIL_S = 1800000000, DAY_S = 86400;

class CertificateWatch : public CapturedLog
{
  protected:
    CertificateWatch()
    {
        own_.has_authority = true;
        own_.certificate.until_s = UNTIL_S;
    }
    std::string alarm_at(uint64_t now_s)
    {
        sl_alarms_turn(&t_, now_ns_ += S, now_s * S);
        sl_certificate_watch_poll(&t_, &own_);
        return t_.count == 0 ? "" : t_.list[0].shown.text;
    }

    uint64_t now_ns_ = S;
    sl_credentials own_ = {};
    sl_alarms t_ = {};
};

TEST_F(CertificateWatch, WarnsAMonthBeforeTheEndAndAfterIt)
{
    EXPECT_EQ(alarm_at(UNTIL_S - 30 * DAY_S), "");
    EXPECT_EQ(alarm_at(UNTIL_S - 30 * DAY_S + 1), "this node's certificate ends within 30 days");
    EXPECT_EQ(alarm_at(UNTIL_S - 1), "this node's certificate ends within 1 day");
    EXPECT_EQ(alarm_at(UNTIL_S + 1), "this node's certificate has ended");
    EXPECT_EQ(alarm_at(UNTIL_S - 31 * DAY_S), "") << "the clock was wrong";
}

TEST_F(CertificateWatch, SaysNothingWithoutAnAuthority)
{
    own_.has_authority = false;
    EXPECT_EQ(alarm_at(UNTIL_S + 1), "");
    sl_certificate_watch_poll(&t_, nullptr);
    EXPECT_EQ(t_.count, 0u);
}

} // namespace
