/* SPDX-License-Identifier: BSD-3-Clause */
/* Members that can send but cannot be reached, and members that change their address. */
#include "lib/wire/frame.h"
#include "tests/embed/lan_fixture.h"

namespace
{

class Unreachable : public LanCluster
{
  protected:
    /* Acts like a stateful firewall in front of the node: only replies pass. */
    void BlockInbound(int number)
    {
        const sl_endpoint blocked = At(number).endpoint;
        network.filter = [this, blocked](const sl_endpoint &to, const auto &frame) {
            const uint8_t type = frame[SL_HEADER_TYPE_AT];
            if (!sl_endpoint_equal(&to, &blocked))
                return true;
            blocked_pings += type == SL_FRAME_PING;
            return type == SL_FRAME_ACK || type == SL_FRAME_NACK || type == SL_FRAME_SYNC ||
                   type == SL_FRAME_STATE;
        };
    }

    void ExpectStaysDown(int number)
    {
        const Host &member = At(number);
        network.Run(5000);
        EXPECT_FALSE(network.Until([&] { return At(1).Sees(member); }, 10000));
        At(1).events.clear();
        EXPECT_FALSE(
            network.Until([&] { return At(1).Sees(member) || member.Sees(member); }, 70000));
        EXPECT_EQ(At(1).Count(SL_EVENT_MEMBER_SUSPECT, member.name), 0u);
    }

    unsigned blocked_pings = 0;
};

INSTANTIATE_TEST_SUITE_P(Signing, Unreachable, testing::Bool());

TEST_P(Unreachable, MemberThatAdvertisesWrongAddressStaysDown)
{
    for (int size : {1, 3, 12}) {
        SCOPED_TRACE(size);
        nodes.clear();
        network.Run(1000);
        Form(size, {1});
        At(20).options.bound = At(20).endpoint;
        At(20).options.v4 = At(99).endpoint;
        Start(20, {1});
        ExpectStaysDown(20);
    }
}

TEST_P(Unreachable, MemberBehindFirewallStaysDownUntilProbesArrive)
{
    for (int size : {2, 6}) {
        SCOPED_TRACE(size);
        Form(size, {1});
        BlockInbound(size);
        ExpectStaysDown(size);
        network.filter = nullptr;
        EXPECT_TRUE(MergesWithin(3000));
    }
}

TEST_P(Unreachable, MemberBehindFirewallIsProbedAtNormalRate)
{
    Form(20, {1});
    BlockInbound(6);
    network.Run(10000);
    blocked_pings = 0;
    network.Run(10000);
    /* Five probes per second, each with three tries and three helpers, plus a margin. */
    EXPECT_LT(blocked_pings, 400u);
}

TEST_P(Unreachable, CrashOfMemberBehindFirewallIsDetected)
{
    Form(6, {1});
    BlockInbound(6);
    network.Run(15000);
    At(6).Kill();
    At(1).events.clear();
    EXPECT_TRUE(network.Until([&] { return At(1).Count(SL_EVENT_MEMBER_DEAD, "n6") > 0; }, 40000));
}

TEST_P(Unreachable, NodeBehindFirewallMarksItselfUpOnceLastPeerDies)
{
    Form(2, {1});
    BlockInbound(2);
    ASSERT_TRUE(network.Until([&] { return !At(2).Sees(At(2)); }));
    At(1).Kill();
    EXPECT_TRUE(network.Until([&] { return At(2).Sees(At(2)); }));
}

TEST_P(Unreachable, MemberBehindFirewallStaysDownAfterPartitionHeals)
{
    Form(2, {1});
    BlockInbound(2);
    network.Run(10000);
    network.blocked_links = {{&At(1), &At(2)}, {&At(2), &At(1)}};
    network.Run(10000);
    network.blocked_links.clear();
    EXPECT_FALSE(network.Until([&] { return At(1).Sees(At(2)); }));
}

TEST_P(Unreachable, PartitionIsNotMistakenForInboundFirewall)
{
    Form(6, {1});
    BlockInbound(6);
    network.Run(400); /* the last packets before the partition are ACKs */
    for (int number = 1; number <= 5; number++)
        network.blocked_links.insert({&At(number), &At(6)});
    network.Run(8000);
    network.blocked_links.clear();
    network.Run(1500); /* and so are the first ones after it */
    network.filter = nullptr;
    EXPECT_TRUE(MergesWithin(10000));
    EXPECT_EQ(At(6).Count(SL_EVENT_MEMBER_DOWN, "n6"), 0u);
}

TEST_P(Unreachable, RestartAtNewAddressIsReportedAsUpdate)
{
    Form(3, {1});
    At(1).events.clear();
    At(3).endpoint = At(3).options.v4 = At(99).endpoint;
    Start(3, {1});
    ASSERT_TRUE(MergesWithin(5000));
    EXPECT_EQ(At(1).Count(SL_EVENT_MEMBER_DOWN, "n3"), 0u);
    EXPECT_EQ(At(1).Count(SL_EVENT_MEMBER_UPDATED, "n3"), 1u);
}

} // namespace
