/* SPDX-License-Identifier: BSD-3-Clause */
// Two planes in clusters in which only some members have both, or one member lies.
#include "tests/unit/gossip/detect/planes_fixture.h"

using namespace planes_test;

namespace
{
using SomePlanes = Planes;

TEST_F(SomePlanes, OneCutCableIsNoPlaneDownWhileMembersWithOnePlaneAnswerThere)
{
    has_two_planes = [](int number) { return number <= 2; };
    Form(4);
    cluster.passes = [](int from, int to, int plane) { return plane == 1 || from + to != 3; };
    cluster.run(30 * kS);
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN), 0u);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_DOWN, "n2"), 1u);
    EXPECT_EQ(Path(1, 3, 0), SL_PATH_UP);
}

TEST_F(SomePlanes, TheSecondPlaneIsDownIfAllThatHaveItAreSilentThere)
{
    has_two_planes = [](int number) { return number <= 2; };
    Form(4);
    cluster.passes = [](int, int, int plane) { return plane == 0; };
    cluster.run(30 * kS);
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN), 2u);
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 0u);
}

TEST_F(SomePlanes, TheOnlyCableOfAPlaneIsReportedAmongManyMembersToo)
{
    has_two_planes = [](int number) { return number <= 2; };
    Form(19);
    cluster.passes = [](int, int, int plane) { return plane == 0; };
    EXPECT_TRUE(cluster.run_until([&] { return Events(SL_EVENT_PATH_DOWN) == 2; }, 120 * kS));
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_DOWN, "n2"), 1u);
    cluster.passes = [](int, int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return Events(SL_EVENT_PATH_UP) == 2; }, 20 * kS));
}

// An address that has never answered gets one PING a second, so its test takes seconds.
TEST_F(Planes, ABusyNodeFindsAPathThatHasNeverWorked)
{
    cluster.passes = [](int, int, int plane) { return plane == 0; };
    form(cluster, 2);
    for (int i = 0; i < 40; i++) {
        sl_engine_note_stall(engine(), cluster.now(), SL_STALL_LATE_STEP, 10 * kMs);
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
        sl_engine_place place = {};
        place.v4 = n.config.v4;
        place.second = second;
        ASSERT_EQ(sl_engine_move(n.engine, cluster.now(), &place, sizeof(place)), 0);
        n.step(nullptr);
    }
};

TEST_F(PlanesAdversary, CannotValidateANewAddressByItsNackAsAHelper)
{
    claimed = second_of(adversary);
    Form(5);
    ClusterPacket nack = {};
    cluster.tap = [&](const ClusterPacket &p) {
        if (p.from.ip[15] == adversary && p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_NACK &&
            p.to.plane == 1)
            nack = p;
    };
    cluster.passes = [&](int from, int to, int plane) {
        return plane == 1 || (from != adversary && to != adversary) || !nack.bytes.empty();
    };
    cluster.run(5 * kS);
    cluster.kill(5);
    ASSERT_TRUE(cluster.run_until([&] { return !nack.bytes.empty(); }, 5 * kS));
    const ClusterPacket forged = nack;
    const int asker = forged.to.ip[15];
    Claim(second_of(kVictim));
    ASSERT_TRUE(cluster.run_until([&] { return Path(asker, adversary, 1) != SL_PATH_UP; }, kS));
    cluster.send(second_of(kVictim), forged.to, forged.bytes.data(), (uint32_t)forged.bytes.size());
    cluster.run(2 * kMs);
    EXPECT_NE(Path(asker, adversary, 1), SL_PATH_UP);
}

TEST_F(PlanesAdversary, ThatKeepsChangingItsSecondAddressGetsOneBarePingASecondSentThere)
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

TEST_F(PlanesAdversary, ThatClaimsAnAddressOfAnotherMemberHarmsNoPathOfThatMember)
{
    claimed = second_of(adversary);
    Form(5);
    sl_endpoint first = Cluster::address_of(2);
    first.plane = 1;
    for (const sl_endpoint &taken : {second_of(2), first}) {
        Claim(taken);
        cluster.run(20 * kS);
        for (int viewer : {1, 2, 4})
            EXPECT_EQ(Path(viewer, adversary, 1), SL_PATH_DOWN);
        EXPECT_EQ(Path(1, 2, 0), SL_PATH_UP);
        EXPECT_EQ(Path(1, 2, 1), SL_PATH_UP);
    }
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN) + Events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

// The way back may be cut in the plane whose copies came first.
TEST_F(Planes, APingIsAnsweredInEachPlaneUnderLoadAndAfterAPause)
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
    const auto flood_then_ask_in_the_other_plane = [&] {
        acks[0] = acks[1] = 0;
        ping.from = Cluster::address_of(2);
        for (int i = 0; i < 10000; i++)
            cluster.node(1).receive(ping);
        EXPECT_LT(acks[0], 10000);
        ping.from = second_of(2);
        cluster.node(1).receive(ping);
        EXPECT_EQ(acks[1], 1);
    };
    flood_then_ask_in_the_other_plane();
    cluster.reachable = [](int, int) { return false; };
    cluster.pause(1);
    cluster.pause(2);
    cluster.run(2 * kS);
    cluster.resume(1);
    flood_then_ask_in_the_other_plane();
}

} // namespace
