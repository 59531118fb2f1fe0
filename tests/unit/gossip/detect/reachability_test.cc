// SPDX-License-Identifier: BSD-3-Clause
// When a node that receives ACKs but no PINGs reports itself unreachable.
#include "tests/unit/gossip/detect/probe_fixture.h"

namespace
{

class SelfReachability : public ProbeFixture
{
  protected:
    // The only peer answers PINGs, but never sends any.
    SelfReachability()
    {
        cluster.configure = [](sl_config &c) { c.probe_period_ns = kPeriodNs; };
        cluster.start(1, {1});
        m.acks = true;
    }

    // Adds the peer and completes several probes within one period, as a join does.
    void MeetPeer()
    {
        AddValidated(m);
        for (int i = 0; i < 4; i++) {
            Probe();
            cluster.run(2 * kMs);
        }
        engine().member->settle.agreed_ns = cluster.now();
    }

    bool BecomesUnreachableWithin(int periods)
    {
        return cluster.run_until([&] { return node().stats().unreachable != 0; },
                                 periods * kPeriodNs);
    }

    static constexpr uint64_t kPeriodNs = kS;
};

TEST_F(SelfReachability, NewNodeWaitsTenPeriodsForItsFirstPing)
{
    MeetPeer();
    EXPECT_FALSE(BecomesUnreachableWithin(9));
    EXPECT_TRUE(BecomesUnreachableWithin(3));
}

TEST_F(SelfReachability, TimeWithoutPeersDoesNotCountAsSilence)
{
    AddValidated(m);
    m.acks = false;
    ASSERT_TRUE(cluster.run_until([&] { return node().status_of("m") == SL_DEAD; }, 600 * kS));
    cluster.run(20 * kPeriodNs);

    m.acks = true;
    m.word = sl_word_refute(m.word);
    MeetPeer();
    EXPECT_FALSE(BecomesUnreachableWithin(9));
    EXPECT_TRUE(BecomesUnreachableWithin(3));
}

} // namespace
