/* SPDX-License-Identifier: BSD-3-Clause */
/* Clusters in which one node's wall clock is wrong. */
#include <starling/state.h>

#include "lib/modules/authority/freshness.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/lan_fixture.h"

namespace
{
class ClockSkew : public LanCluster
{
  protected:
    void SetOffset(int number, int offset_s)
    {
        const uint64_t unix_ns = (kEpochS + offset_s) * kSecondNs + network.now_ns;
        ASSERT_EQ(0, sl_node_set_unix_time(At(number).node, network.now_ns, unix_ns));
    }

    void RunWithWriter(int number, int seconds)
    {
        for (int i = 0; i < seconds; i++) {
            ASSERT_EQ(0,
                      sl_node_set(At(number).node, network.now_ns, "k", 1, "v", 1, 60 * kSecondNs));
            network.Run(1000);
        }
    }

    std::string Alarm(int number)
    {
        return AlarmText(At(number).node, "clock-skew");
    }
};

INSTANTIATE_TEST_SUITE_P(Signing, ClockSkew, testing::Bool());

TEST_P(ClockSkew, AlarmNamesMemberAndOffsetUntilClockIsCorrected)
{
    Form(2, {1});
    SetOffset(1, 25);
    RunWithWriter(2, 5);
    EXPECT_EQ(Alarm(1), "");
    SetOffset(1, 180);
    RunWithWriter(2, 5);
    EXPECT_EQ(Alarm(1).find("the clock of member 'n2' is 180 s behind"), 0u) << Alarm(1);
    RunWithWriter(1, 5);
    EXPECT_EQ(Alarm(2).find("the clock of member 'n1' is 180 s ahead"), 0u) << Alarm(2);
    EXPECT_TRUE(MergesWithin(1));
    SetOffset(1, 0);
    RunWithWriter(2, 40);
    EXPECT_EQ(Alarm(1), "");
}

TEST_P(ClockSkew, JoinerWithFastClockRaisesAlarmWithoutFurtherWrites)
{
    Form(2, {1});
    RunWithWriter(2, 1);
    network.Run(10000);
    Start(3, {1});
    SetOffset(3, 180);
    network.Run(10000);
    EXPECT_NE(Alarm(3), "");
}

using SignedClockSkew = ClockSkew;
INSTANTIATE_TEST_SUITE_P(Signing, SignedClockSkew, testing::Values(true));

TEST_P(SignedClockSkew, PolicyStaysFreshIfStoreReaderIsAnHourBehind)
{
    Form(2, {1});
    SetOffset(2, 3600);
    for (int i = 0; i < 70; i++) {
        sl_freshness_record_heartbeat(At(1).node->engine, 1);
        network.Run(1000);
    }
    EXPECT_LT(sl_freshness_age_ns(At(2).node->engine, network.now_ns), 5 * kSecondNs);
}
} // namespace
