/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes with certificates, while no member reaches a policy store. */
#include "lib/modules/authority/freshness.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/lan_fixture.h"

namespace
{
class StalePolicy : public LanCluster
{
  protected:
    void ReadStore()
    {
        sl_freshness_record_heartbeat(At(1).node->engine, 1);
        network.Run(4000);
    }

    bool AlarmSays(int number, const char *text)
    {
        return AlarmText(At(number).node, "policy-stale").find(text) != std::string::npos;
    }
};

INSTANTIATE_TEST_SUITE_P(Signing, StalePolicy, testing::Values(true));

TEST_P(StalePolicy, RaisesAlarmAndDrainsNothingByDefault)
{
    Form(3, {1});
    ReadStore();
    At(1).Kill();
    network.Run(400000);
    EXPECT_TRUE(MergesWithin(1));
    EXPECT_TRUE(AlarmSays(2, "may be missing revocations"));
}

TEST_P(StalePolicy, StoreThatNeverRespondsRaisesAlarm)
{
    const sl_authority_heartbeat incomplete = {};
    Form(1, {});
    ASSERT_EQ(0, sl_policies_handle_heartbeat(At(1).node->engine, network.now_ns, &incomplete,
                                              sizeof(incomplete)));
    network.Run(60000);
    EXPECT_TRUE(AlarmSays(1, "may be missing revocations"));
}

TEST_P(StalePolicy, FailingClosedWarnsBeforeItDrains)
{
    const char *grace[] = {"authority.on_stale=grace", "grace_period=1m", nullptr};
    const char *drain[] = {"on_stale=drain", nullptr};
    Form(1, {});
    At(2).options.settings = grace;
    At(3).options.settings = drain;
    for (int number : {2, 3})
        ASSERT_NO_FATAL_FAILURE(Start(number, {1}));
    ReadStore();
    network.Run(30000);
    for (int number : {2, 3})
        EXPECT_TRUE(At(1).Sees(At(number)) && AlarmSays(number, "will drain")) << number;
    network.Run(30000);
    for (int number : {2, 3})
        EXPECT_TRUE(!At(1).Sees(At(number)) && AlarmSays(number, "stopped serving")) << number;
    ReadStore();
    EXPECT_TRUE(MergesWithin(1));
}
} // namespace
