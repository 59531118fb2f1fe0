/* SPDX-License-Identifier: BSD-3-Clause */
/* A fault that keeps returning does not keep a working candidate from serving. */
#include "tests/embed/owner_fixture.h"

using namespace owner_test;

namespace
{

enum class Voters { PAIR, TRIO, DIFFERENT };

/* Run() and Until() fail if both nodes serve, which includes the lease of a crashed process. */
class CrashLoop : public VipLease,
                  public testing::WithParamInterface<std::tuple<Voters, uint64_t, uint64_t>>
{
  protected:
    void SetUp() override
    {
        all = {&a, &d, &e};
        ConfigurePair();
        for (Member *member : all) {
            member->config.lease_duration_ns = lease_ms * MS;
            member->group.quorum = SL_QUORUM_OPTIONAL;
            member->config.voters = List(1, voters == Voters::PAIR ? "de" : "ade");
        }
        Start();
        Until([&] { return d.Serves() || e.Serves(); });
        Run(5000);
        sl_group_move(d.node, network.now_ns, 0, "d");
        Run(11000);
        ASSERT_TRUE(d.Serves());
        if (voters == Voters::DIFFERENT)
            d.config.voters = List(1, "bcd");
    }

    const Voters voters = std::get<0>(GetParam());
    const uint64_t lease_ms = std::get<1>(GetParam()), run_ms = std::get<2>(GetParam());
};

/* The runs are shorter and longer than each lease, and than the wait of a new voter. */
INSTANTIATE_TEST_SUITE_P(
    Periods, CrashLoop,
    testing::Combine(testing::Values(Voters::PAIR, Voters::TRIO, Voters::DIFFERENT),
                     testing::Values(1000, 4000), testing::Values(10, 700, 1500, 4500)));

TEST_P(CrashLoop, DoesNotBlockTakeover)
{
    const uint64_t end_ns = network.now_ns + 4 * lease_ms * MS;
    unsigned gap_ms = 0;
    while (network.now_ns < end_ns) {
        d.Kill();
        gap_ms += Run(200);
        d.Start({&e});
        gap_ms += Run(run_ms);
    }
    EXPECT_TRUE(e.Serves());
    EXPECT_LE(gap_ms, lease_ms * 3 / 4);
}

using FlappingLink = VipLease;

TEST_F(FlappingLink, DoesNotDelayTakeoverOfOtherGroup)
{
    ConfigurePair();
    sl_group_config groups[] = {d.group, Group("inner", 2)};
    groups[1].quorum = SL_QUORUM_OPTIONAL;
    for (Member *member : {&d, &e}) {
        member->config.groups = groups;
        member->config.group_count = 2;
        member->config.set_deadline = [](void *self, uint32_t group, uint64_t until_ns) {
            if (group == 0)
                static_cast<Member *>(self)->fence_ns = until_ns;
        };
    }
    Form();
    for (bool is_down : {true, false})
        ASSERT_EQ(
            sl_group_set_blocker(e.node, network.now_ns, 1, SL_GROUP_BLOCKER_NO_CARRIER, is_down),
            0);
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 300u);
    EXPECT_FALSE(sl_group_may_serve(sl_group_deadline(e.node, 1), network.now_ns))
        << "the switch port of that group may not forward yet";
}

} // namespace
