// SPDX-License-Identifier: BSD-3-Clause
// The reports of a node that others cannot reach.
#include "tests/unit/alarms/reporter_fixture.h"

namespace
{

// A node whose inbound probes are blocked, as behind NAT.
class InboundBlockedReporter : public Reporter
{
  protected:
    InboundBlockedReporter()
    {
        fake_.add_member("me", SL_ALIVE);
        poll_at(11 * S);
        stats_.engine.unreachable = 1;
    }
    bool unreached()
    {
        return sl_alarms_is_active(&r_.alarms, SL_ALARM_INBOUND_BLOCKED);
    }
    struct sl_node_stats &stats_ = fake_.next_stats;
};

TEST_F(InboundBlockedReporter, AlarmIsLoggedOnceAndClearsWhenProbeArrives)
{
    event(SL_EVENT_SELF_SUSPECTED, "me");
    lines();
    Lines output = poll_at(12 * S);
    ASSERT_EQ(output.size(), 2u);
    EXPECT_NE(output[1].find("inbound-blocked: members reply to this node, but their probes do not "
                             "reach it at 10.0.0.1:7947"),
              std::string::npos)
        << output[1];
    EXPECT_NE(output[1].find("allow inbound UDP port 7947"), std::string::npos);
    EXPECT_NE(output[1].find("port.advertise"), std::string::npos);
    event(SL_EVENT_SELF_SUSPECTED, "me");
    EXPECT_TRUE(poll_at(15 * S).empty());
    stats_.engine.unreachable = 0;
    EXPECT_EQ(poll_at(18 * S).size(), 1u);
    EXPECT_FALSE(unreached());
}

} // namespace
