// SPDX-License-Identifier: BSD-3-Clause
// Events of a sender that crashed before the receiver started, with and without signing.
#include "lib/host/user_event.h"
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

class DeadSender : public SignedCluster, public ::testing::WithParamInterface<bool>
{
  protected:
    void SetUp() override
    {
        if (!GetParam())
            cluster.keys = [](int) { return nullptr; };
        form(cluster, 4);
        sl_user_event event = {};
        event.name_bytes = 1;
        event.bytes[0] = 'e';
        for (int i = 0; i < 10; i++)
            ASSERT_EQ(
                sl_user_event_send(cluster.node(4).engine, cluster.now(), &event, sizeof(event)),
                0);
        cluster.node(4).step(nullptr);
        cluster.run(4 * kS);
        cluster.kill(4);
        cluster.run(15 * kS);
        ASSERT_TRUE(all_peers_see(cluster, "n4", SL_DEAD));
    }

    void expect_joiner_converges()
    {
        const ClusterNode &joiner = cluster.start(5, {1});
        cluster.run(20 * kS);
        EXPECT_EQ(joiner.engine->stores[SL_STORE_EVENTS]->totals.hash,
                  cluster.node(1).engine->stores[SL_STORE_EVENTS]->totals.hash);
        EXPECT_EQ(joiner.count_events(SL_EVENT_MEMBER_UP, "n4"), 0u);
        EXPECT_EQ(joiner.count_events(SL_EVENT_USER), 0u);
    }
};

TEST_P(DeadSender, JoinerSyncsEventsOfDeadMemberAndAcceptsItsRestart)
{
    expect_joiner_converges();
    EXPECT_TRUE(all_peers_see(cluster, "n4", SL_DEAD));
    cluster.start(4, {1});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 10 * kS));
}

TEST_P(DeadSender, JoinerSyncsEventsOfDeadMemberAndLearnsOfItsRemoval)
{
    ASSERT_EQ(sl_engine_remove_member(cluster.node(1).engine, cluster.now(), "n4", 2), 0);
    cluster.node(1).step(nullptr);
    cluster.run(5 * kS);
    expect_joiner_converges();
    EXPECT_TRUE(cluster.node(5).is_removed("n4"));
}

INSTANTIATE_TEST_SUITE_P(Signing, DeadSender, ::testing::Bool());

} // namespace
