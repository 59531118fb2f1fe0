/* SPDX-License-Identifier: BSD-3-Clause */
// Clusters in which only some members have two planes, or one member is an adversary.
#include "tests/unit/gossip/detect/planes_fixture.h"

using namespace planes_test;

namespace
{
using MixedPlaneCluster = Planes;

TEST_F(MixedPlaneCluster, PlaneStaysUpWhileSinglePlaneMembersReply)
{
    has_two_planes = [](int number) { return number <= 2; };
    Form(4);
    cluster.plane_reachable = [](int from, int to, int plane) {
        return plane == 1 || from + to != 3;
    };
    cluster.run(30 * kS);
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN), 0u);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_DOWN, "n2"), 1u);
    EXPECT_EQ(Path(1, 3, 0), SL_PATH_UP);
}

TEST_F(MixedPlaneCluster, SecondPlaneIsDownIfNoMemberRepliesOnIt)
{
    has_two_planes = [](int number) { return number <= 2; };
    Form(4);
    cluster.plane_reachable = [](int, int, int plane) { return plane == 0; };
    cluster.run(30 * kS);
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN), 2u);
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 0u);
}

TEST_F(MixedPlaneCluster, PathDownIsReportedIfOnlyTwoOfManyMembersHaveSecondPlane)
{
    has_two_planes = [](int number) { return number <= 2; };
    Form(19);
    cluster.plane_reachable = [](int, int, int plane) { return plane == 0; };
    EXPECT_TRUE(cluster.run_until([&] { return Events(SL_EVENT_PATH_DOWN) == 2; }, 120 * kS));
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_DOWN, "n2"), 1u);
    cluster.plane_reachable = [](int, int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return Events(SL_EVENT_PATH_UP) == 2; }, 20 * kS));
}

// An address that has never answered gets one PING a second, so its test takes seconds.
TEST_F(Planes, RepeatedLocalStallsDoNotHidePlaneThatNeverWorked)
{
    cluster.plane_reachable = [](int, int, int plane) { return plane == 0; };
    form(cluster, 2);
    for (int i = 0; i < 40; i++) {
        sl_engine_report_stall(engine(), cluster.now(), SL_STALL_LATE_STEP, 10 * kMs);
        cluster.run(730 * kMs);
    }
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PLANE_DOWN), 1u);
}

class PlanesAdversary : public Planes
{
  protected:
    PlanesAdversary()
    {
        adversary = 3;
    }

    void Claim(const sl_endpoint &second)
    {
        ClusterNode &n = cluster.node(adversary);
        sl_engine_addresses addresses = {};
        addresses.v4 = n.config.v4;
        addresses.second = second;
        ASSERT_EQ(sl_engine_set_addresses(n.engine, cluster.now(), &addresses, sizeof(addresses)),
                  0);
        n.step(nullptr);
    }
};

TEST_F(PlanesAdversary, ReplayedNackDoesNotValidateNewAddress)
{
    claimed = second_of(adversary);
    Form(5);
    ClusterPacket nack = {};
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.from.ip[15] == adversary && p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_NACK &&
            p.to.plane == 1)
            nack = p;
    };
    cluster.plane_reachable = [&](int from, int to, int plane) {
        return plane == 1 || (from != adversary && to != adversary) || !nack.bytes.empty();
    };
    cluster.run(5 * kS);
    cluster.kill(5);
    ASSERT_TRUE(cluster.run_until([&] { return !nack.bytes.empty(); }, 5 * kS));
    const ClusterPacket forged = nack;
    const int requester = forged.to.ip[15];
    Claim(second_of(kVictim));
    ASSERT_TRUE(cluster.run_until([&] { return Path(requester, adversary, 1) != SL_PATH_UP; }, kS));
    cluster.send(second_of(kVictim), forged.to, forged.bytes.data(), (uint32_t)forged.bytes.size());
    cluster.run(2 * kMs);
    EXPECT_NE(Path(requester, adversary, 1), SL_PATH_UP);
}

TEST_F(PlanesAdversary, VictimAdvertisedAsSecondAddressGetsAtMostOnePingPerSecond)
{
    claimed = second_of(adversary);
    Form(5);
    std::map<int, uint64_t> last_ns;
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.to.ip[15] != kVictim)
            return;
        EXPECT_EQ(p.bytes.size(), size_t{SL_HEADER_BYTES + SL_PROBE_BODY_BYTES});
        EXPECT_GE(cluster.now() - last_ns[p.from.ip[15]], kS);
        last_ns[p.from.ip[15]] = cluster.now();
    };
    for (uint64_t i = 0; i < 100; i++) {
        Claim(second_of(i % 2 == 0 ? kVictim : adversary));
        cluster.run((50 + i % 7 * 100) * kMs);
    }
    EXPECT_EQ(last_ns.size(), 4u);
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN) + Events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST_F(PlanesAdversary, ClaimingAnotherMembersAddressDoesNotAffectItsPaths)
{
    claimed = second_of(adversary);
    Form(5);
    sl_endpoint first = Cluster::address_of(2);
    first.plane = 1;
    for (const sl_endpoint &stolen : {second_of(2), first}) {
        Claim(stolen);
        cluster.run(20 * kS);
        for (int viewer : {1, 2, 4})
            EXPECT_EQ(Path(viewer, adversary, 1), SL_PATH_DOWN);
        EXPECT_EQ(Path(1, 2, 0), SL_PATH_UP);
        EXPECT_EQ(Path(1, 2, 1), SL_PATH_UP);
    }
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN) + Events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

// The return path may be broken on the plane whose PINGs arrived first.
TEST_F(Planes, PingIsAckedOnEachPlaneUnderLoadAndAfterPause)
{
    Form(2);
    ClusterPacket ping;
    int acks[SL_PLANES] = {};
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING && p.from.ip[15] == 2)
            ping = p;
        acks[p.to.plane] += p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_ACK && p.from.ip[15] == 1;
    };
    ASSERT_TRUE(cluster.run_until([&] { return !ping.bytes.empty(); }, kS));
    const auto flood_then_ping_other_plane = [&] {
        acks[0] = acks[1] = 0;
        ping.from = Cluster::address_of(2);
        for (int i = 0; i < 10000; i++)
            cluster.node(1).receive(ping);
        EXPECT_LT(acks[0], 10000);
        ping.from = second_of(2);
        cluster.node(1).receive(ping);
        EXPECT_EQ(acks[1], 1);
    };
    flood_then_ping_other_plane();
    cluster.reachable = [](int, int) { return false; };
    cluster.pause(1);
    cluster.pause(2);
    cluster.run(2 * kS);
    cluster.resume(1);
    flood_then_ping_other_plane();
}

} // namespace
