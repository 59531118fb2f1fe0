// SPDX-License-Identifier: BSD-3-Clause
// Alarms for stale policy records and for revocation of the local node.
#include "ports/management/alarms/monitor.h"

#include <cerrno>

#include "tests/unit/captured_log.h"
#include "tests/unit/fake_node.h"

namespace
{

constexpr uint64_t S = 1000000000;

class AuthorityWatch : public CapturedLog
{
  protected:
    AuthorityWatch()
    {
        node_.add_member("me", SL_ALIVE);
    }
    bool poll_alarm(enum sl_alarm_kind kind)
    {
        now_ns_ += S;
        sl_alarms_tick(&alarms_, now_ns_, now_ns_);
        sl_monitor monitor = {};
        monitor.reporter = &reporter_;
        reporter_.node = node_.node();
        sl_authority_watch_poll(&monitor);
        return sl_alarms_is_active(&alarms_, kind);
    }

    uint64_t now_ns_ = S;
    FakeNode node_;
    sl_reporter reporter_ = {};
    sl_alarms &alarms_ = reporter_.alarms;
};

TEST_F(AuthorityWatch, StalePolicyRaisesAlarmUntilFresh)
{
    struct sl_authority_status &status = node_.authority.status;
    EXPECT_FALSE(poll_alarm(SL_ALARM_POLICY_STALE));
    status.freshness = SL_STALE;
    status.heartbeat_age_ns = UINT64_MAX;
    EXPECT_FALSE(poll_alarm(SL_ALARM_POLICY_STALE)) << "it has just started";
    status.heartbeat_age_ns = 61 * S;
    status.is_overdue = true;
    EXPECT_TRUE(poll_alarm(SL_ALARM_POLICY_STALE));
    status.is_closed = true;
    EXPECT_TRUE(poll_alarm(SL_ALARM_POLICY_STALE));
    EXPECT_NE(std::string(alarms_.list[0].shown.text).find("has stopped serving"),
              std::string::npos);
    status = {};
    EXPECT_FALSE(poll_alarm(SL_ALARM_POLICY_STALE));
}

TEST_F(AuthorityWatch, RevokedNodeRaisesAlarm)
{
    node_.members[0].revoked = true;
    EXPECT_TRUE(poll_alarm(SL_ALARM_REVOKED));
    node_.members[0].revoked = false;
    EXPECT_FALSE(poll_alarm(SL_ALARM_REVOKED));
}

TEST_F(AuthorityWatch, NoAlarmWithoutAuthority)
{
    node_.authority.status.freshness = SL_STALE;
    node_.authority_status = -EOPNOTSUPP;
    EXPECT_FALSE(poll_alarm(SL_ALARM_POLICY_STALE));
}

} // namespace
