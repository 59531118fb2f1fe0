// SPDX-License-Identifier: BSD-3-Clause
#include "ports/management/alarms/certificate_watch.h"

#include "tests/unit/captured_log.h"

namespace
{

constexpr uint64_t S = 1000000000, UNTIL_S = 1800000000, DAY_S = 86400;

class CertificateWatch : public CapturedLog
{
  protected:
    CertificateWatch()
    {
        own_.until_s = UNTIL_S;
    }
    std::string alarm_at(uint64_t now_s)
    {
        sl_alarms_tick(&t_, now_ns_ += S, now_s * S);
        sl_certificate_watch_poll(&t_, own_);
        return t_.count == 0 ? "" : t_.list[0].shown.text;
    }

    uint64_t now_ns_ = S;
    sl_certificate_status own_ = {};
    sl_alarms t_ = {};
};

TEST_F(CertificateWatch, WarnsFrom30DaysBeforeExpiry)
{
    EXPECT_EQ(alarm_at(UNTIL_S - 30 * DAY_S), "");
    EXPECT_EQ(alarm_at(UNTIL_S - 30 * DAY_S + 1), "this node's certificate expires within 30 days");
    EXPECT_EQ(alarm_at(UNTIL_S - 1), "this node's certificate expires within 1 day");
    EXPECT_EQ(alarm_at(UNTIL_S + 1), "this node's certificate has expired");
    EXPECT_EQ(alarm_at(UNTIL_S - 31 * DAY_S), "") << "the clock was wrong";
}

TEST_F(CertificateWatch, RaisesNoAlarmWithoutAuthority)
{
    own_.until_s = 0;
    EXPECT_EQ(alarm_at(UNTIL_S + 1), "");
}

TEST_F(CertificateWatch, MassExpiryIsAnErrorWhileItLasts)
{
    own_.is_mass_expiry = true;
    EXPECT_EQ(alarm_at(DAY_S), "most members' certificates appeared expired at once, so those "
                               "members stay in service until they renew");
    EXPECT_EQ(sl_alarm_level("mass-expiry"), SL_LOG_ERROR);
    own_.is_mass_expiry = false;
    EXPECT_EQ(alarm_at(DAY_S), "");
}

} // namespace
