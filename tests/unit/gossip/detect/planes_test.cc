/* SPDX-License-Identifier: BSD-3-Clause */
// Nodes with two planes: what they report, where they send, and whose addresses they trust.
#include "lib/engine/engine_state.h"
#include "lib/gossip/detect/detect_state.h"
#include "lib/wire/identity.h"
#include "tests/unit/gossip/detect/planes_fixture.h"

using namespace planes_test;

namespace
{
TEST(SecondPlaneAddressField, RoundTripsAndRejectsInvalidAddresses)
{
    char fields[SL_FIELDS_BYTES_MAX] = {SL_FIELD_NOT_SERVING, 0};
    const uint8_t ip6[16] = {0xfd, 1}, group[4] = {224, 0, 0, 1};
    for (sl_endpoint at : {second_of(7), sl_endpoint_v6(ip6, 9)}) {
        at.plane = 1;
        const sl_endpoint read = sl_fields_second_endpoint(
            fields, 2u + sl_fields_write_second_endpoint(fields + 2, &at));
        EXPECT_TRUE(sl_endpoint_equal(&read, &at));
    }
    const sl_endpoint many = sl_endpoint_v4(group, 9);
    EXPECT_EQ(
        sl_fields_second_endpoint(fields, sl_fields_write_second_endpoint(fields, &many)).port, 0);
    const char odd[] = {SL_FIELD_SECOND, 3, 1, 1, 10};
    EXPECT_EQ(sl_fields_second_endpoint(odd, sizeof(odd)).port, 0);
}

TEST_F(Planes, PathFailureRaisesOneEventAtEachEnd)
{
    Form(6);
    EXPECT_EQ(Path(1, 2, 0), SL_PATH_UP);
    cluster.plane_reachable = [](int from, int to, int plane) {
        return plane == 1 || from + to != 3;
    };
    cluster.run(30 * kS);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_PATH_DOWN, "n2"), 1u);
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN), 2u);
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN) + Events(SL_EVENT_MEMBER_SUSPECT), 0u);
    EXPECT_EQ(Path(1, 2, 0), SL_PATH_DOWN);
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_UP);
    EXPECT_EQ(Path(1, 3, 0), SL_PATH_UP);
    EXPECT_EQ(sl_engine_member_endpoint_by_id(cluster.node(1).engine, Id(2)).plane, 1);
    cluster.plane_reachable = [](int, int, int) { return true; };
    cluster.run(2 * kS);
    EXPECT_EQ(Events(SL_EVENT_PATH_UP), 2u);
    EXPECT_EQ(Path(1, 2, 0), SL_PATH_UP);
}

TEST_F(Planes, DownPlaneGetsOnlyOnePingPerSecond)
{
    Form(8);
    cluster.plane_reachable = [](int, int, int plane) { return plane == 0; };
    cluster.run(5 * kS);
    EXPECT_EQ(Events(SL_EVENT_PLANE_DOWN), 8u);
    int frames = 0;
    cluster.tap = [&](const ClusterPacket &p) { frames += p.to.plane == 1 && p.from.ip[15] == 1; };
    cluster.run(20 * kS);
    EXPECT_EQ(frames, 20);
    EXPECT_EQ(Events(SL_EVENT_PATH_DOWN) + Events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

// All nodes together probe a member five times a second.
TEST_F(Planes, ClusterRetestsFailedLinkAtThreeTimesNormalProbeRate)
{
    Form(20);
    cluster.plane_reachable = [](int from, int to, int plane) {
        return plane == 0 || (from != 2 && to != 2);
    };
    ASSERT_TRUE(cluster.run_until([&] { return Events(SL_EVENT_PATH_DOWN) == 19; }, 60 * kS));
    int frames = 0;
    cluster.tap = [&](const ClusterPacket &p) { frames += p.to.plane == 1 && p.to.ip[15] == 2; };
    cluster.run(20 * kS);
    EXPECT_NEAR(frames, 3 * 5 * 20, 45);
}

class DualPlaneProbe : public Planes
{
  protected:
    // Makes node 1 probe an unreachable node 2. Returns the number of PINGs sent in `duration_ns`.
    int Pings(sl_probe_purpose purpose, uint64_t duration_ns)
    {
        int pings = 0;
        do {
            cluster.run(kMs);
        } while (engine()->detect->probes_used != 0 ||
                 engine()->planes->all[engine()->planes->probe_plane].last_reply_ns ==
                     cluster.now());
        cluster.node(1).step(nullptr); // the probe begins at the time of the last step
        cluster.reachable = [](int, int to) { return to != 2; };
        cluster.tap = [&](const ClusterPacket &p) {
            pings += p.from.ip[15] == 1 && p.to.ip[15] == 2 &&
                     p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING;
        };
        EXPECT_TRUE(sl_probe_start(engine(), Slot(2), purpose, cluster.node(1).word_of("n2")));
        cluster.node(1).step(nullptr);
        cluster.run(duration_ns);
        cluster.tap = [](const ClusterPacket &) {};
        return pings;
    }
};

TEST_F(DualPlaneProbe, UsesOnePlaneFirstThenBoth)
{
    Form(4);
    EXPECT_EQ(Pings(SL_PROBE_ROUND, 110 * kMs), 1 + 2);
}

TEST_F(DualPlaneProbe, MovesTrafficToWorkingPlane)
{
    Form(8);
    for (int failed_plane : {0, 1}) {
        const int member = 2 + failed_plane;
        cluster.plane_reachable = [=](int, int to, int plane) {
            return plane != failed_plane || to != member;
        };
        sl_planes_set_member_preference(engine()->planes, Slot(member), failed_plane);
        (void)sl_probe_start(engine(), Slot(member), SL_PROBE_ROUND,
                             sl_view_slot_word(engine()->view, Slot(member)));
        cluster.node(1).step(nullptr);
        cluster.run(105 * kMs);
        EXPECT_EQ(sl_engine_member_endpoint_by_id(engine(), Id(member)).plane, failed_plane ^ 1);
    }
}

TEST_F(DualPlaneProbe, FinalProbeUsesBothPlanesImmediately)
{
    Form(4);
    EXPECT_EQ(Pings(SL_PROBE_FINAL, kMs), 2);
}

TEST_F(DualPlaneProbe, ProbeWithoutRetriesPingsBothPlanesAtOnce)
{
    cluster.configure = [both = cluster.configure](sl_config &c) {
        both(c);
        c.probe_tries = 1;
    };
    Form(4);
    EXPECT_EQ(Pings(SL_PROBE_ROUND, kMs), 2);
}

TEST_F(DualPlaneProbe, CrashedMemberIsSuspectedWithinProbeWindow)
{
    Form(2);
    Pings(SL_PROBE_ROUND, sl_probe_window_ns(engine(), Slot(2), SL_PROBE_ROUND) + kMs);
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_SUSPECT);
}

TEST_F(DualPlaneProbe, UnvalidatedPathDoesNotDelaySuspicionIfLocalPlaneIsUp)
{
    Form(6);
    sl_engine_addresses addresses = {};
    addresses.v4 = cluster.node(2).config.v4;
    addresses.second = second_of(kVictim);
    ASSERT_EQ(sl_engine_set_addresses(cluster.node(2).engine, cluster.now(), &addresses,
                                      sizeof(addresses)),
              0);
    cluster.node(2).step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return Path(1, 2, 1) == SL_PATH_UNKNOWN; }, kS));
    Pings(SL_PROBE_ROUND, 900 * kMs);
    EXPECT_GT(cluster.node(1).stats().suspicions_raised, 0u);
}

// The first PING on plane b is lost, and an unvalidated address gets only one per second.
TEST_F(DualPlaneProbe, MemberIsNotSuspectedIfOnlyItsUnvalidatedPathWorks)
{
    cluster.plane_reachable = [](int, int, int plane) { return plane == 0; };
    form(cluster, 2);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).stats().path_tests > 0; }, 2 * kS));
    cluster.run(5 * kMs);
    cluster.plane_reachable = [](int, int, int plane) { return plane == 1; };
    cluster.run(10 * kS);
    EXPECT_EQ(Events(SL_EVENT_MEMBER_SUSPECT), 0u);
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_UP);
}

TEST_F(Planes, LinkDownDisablesPlaneUntilPeerRepliesOnIt)
{
    Form(4);
    ClusterNode &n1 = cluster.node(1);
    sl_engine_set_link(n1.engine, cluster.now(), 1, false);
    for (int other = 2; other <= 4; other++)
        EXPECT_EQ(sl_engine_member_endpoint_by_id(n1.engine, Id(other)).plane, 0);
    sl_engine_set_link(n1.engine, cluster.now(), 1, true);
    n1.step(nullptr);
    EXPECT_EQ(n1.stats().plane_b_down, 1u);
    cluster.run(10 * kMs);
    EXPECT_EQ(n1.count_events(SL_EVENT_PLANE_DOWN), 1u);
    EXPECT_EQ(n1.count_events(SL_EVENT_PLANE_UP), 1u);
}

TEST_F(Planes, MembersWithoutACommonPlaneAreReachedThroughHelpers)
{
    has_two_planes = [](int number) { return number != 2; };
    Form(6);
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_NONE);
    EXPECT_EQ(Path(2, 1, 0), SL_PATH_NONE);
    cluster.plane_reachable = [](int from, int to, int plane) {
        return plane == 1 || (from != 1 && to != 1);
    };
    cluster.run(30 * kS);
    EXPECT_TRUE(cluster.converged());
    EXPECT_EQ(Events(SL_EVENT_MEMBER_DEAD), 0u);
    EXPECT_GT(cluster.node(1).stats().probes_indirect, 0u);
    EXPECT_GT(cluster.node(2).stats().probes_indirect, 0u);
}

// The indirect probe helpers do not yet know which plane each of the two nodes has lost.
TEST_F(Planes, LossOfDifferentPlanesCausesNoSuspicion)
{
    Form(24);
    cluster.run(20 * kS);
    cluster.plane_reachable = [](int from, int to, int plane) {
        return from != 1 + plane && to != 1 + plane;
    };
    cluster.run(2 * kS);
    for (int i = 0; i < 3; i++) {
        cluster.node(1).step(nullptr);
        const uint64_t word = sl_view_slot_word(sl_engine_view(engine()), Slot(2));
        (void)sl_probe_start(engine(), Slot(2), SL_PROBE_ROUND, word);
        cluster.run(kS);
    }
    EXPECT_GE(cluster.node(1).stats().probes_indirect, 3u);
    EXPECT_EQ(Events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST_F(Planes, AddressChangeKeepsOtherPlaneValidated)
{
    Form(3);
    ClusterNode &n2 = cluster.node(2);
    sl_engine_addresses addresses = {};
    addresses.v4 = n2.config.v4;
    EXPECT_EQ(sl_engine_set_addresses(n2.engine, cluster.now(), &addresses, sizeof(addresses)),
              -EINVAL);
    addresses.second = second_of(kVictim);
    ASSERT_EQ(sl_engine_set_addresses(n2.engine, cluster.now(), &addresses, sizeof(addresses)), 0);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 5 * kS));
    EXPECT_EQ(Path(1, 2, 0), SL_PATH_UP);
    EXPECT_EQ(Path(1, 2, 1), SL_PATH_UNKNOWN);
}

// The adversary precedes each reply on plane a with a copy spoofed from its claimed second address.
TEST_F(Planes, UnvalidatedSecondAddressGetsOnlyRateLimitedPings)
{
    adversary = 3;
    std::map<int, uint64_t> full_ns; // when each sender's token bucket is full again
    cluster.tap = [&](const ClusterPacket &p) {
        const int from = p.from.ip[15];
        const uint8_t type = p.bytes[SL_HEADER_TYPE_AT];
        if (from == adversary && (type == SL_FRAME_ACK || type == SL_FRAME_NACK))
            cluster.send(second_of(kVictim), second_of(p.to.ip[15]), p.bytes.data(),
                         (uint32_t)p.bytes.size());
        if (p.to.ip[15] != kVictim)
            return;
        EXPECT_EQ(type, SL_FRAME_PING);
        EXPECT_EQ(p.bytes.size(), size_t{SL_HEADER_BYTES + SL_PROBE_BODY_BYTES});
        full_ns[from] = std::max(full_ns[from], cluster.now()) + kS;
        EXPECT_LE(full_ns[from] - cluster.now(), 3 * kS);
    };
    // Keep the adversary's engine off plane b, so that only spoofed frames come from the victim's
    // address. Peers would reply to any others.
    cluster.plane_reachable = [](int, int, int plane) { return plane == 0; };
    Form(5);
    sl_engine_set_link(cluster.node(adversary).engine, cluster.now(), 1, false);
    cluster.plane_reachable = [](int, int, int) { return true; };
    cluster.run(30 * kS);
    cluster.kill(5); // so that the adversary is used as a helper
    cluster.run(30 * kS);
    EXPECT_EQ(full_ns.size(), 4u);
    for (int viewer : {1, 2, 4})
        EXPECT_EQ(Path(viewer, adversary, 1), SL_PATH_DOWN);
}

TEST_F(Planes, NameConflictIsDetectedOverWorkingPlane)
{
    Form(3);
    cluster.plane_reachable = [](int, int, int plane) { return plane == 1; };
    cluster.run(5 * kS);
    cluster.wall_s += 100;
    ClusterNode &later = cluster.start(7, {1}, "n2");
    EXPECT_TRUE(
        cluster.run_until([&] { return later.count_events(SL_EVENT_NAME_IN_USE) > 0; }, 60 * kS));
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_NAME_IN_USE), 0u);
}
} // namespace
