// SPDX-License-Identifier: BSD-3-Clause
// Traffic eligibility (member up and down) on joining nodes and after partitions.
#include "lib/gossip/detect/suspicion.h"
#include "lib/host/command.h"
#include "lib/host/tags.h"
#include "lib/host/user_event.h"
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

// The parameter enables signing.
class TrafficEligibility : public SignedCluster, public testing::WithParamInterface<bool>
{
  protected:
    TrafficEligibility()
    {
        if (!GetParam())
            cluster.keys = [](int) { return nullptr; };
    }
    // After every test, each node's UP and DOWN events must add up to its current state.
    void TearDown() override
    {
        for (auto &[number, node] : cluster.nodes) {
            std::map<uint64_t, int> ups;
            for (const SeenEvent &event : node->events)
                ups[event.id] +=
                    (event.type == SL_EVENT_MEMBER_UP) - (event.type == SL_EVENT_MEMBER_DOWN);
            for (auto [id, count] : ups)
                EXPECT_EQ(count, sl_engine_member_is_up(node->engine, id)) << number;
        }
    }
    void run(int number, sl_command_run_fn command, const void *arguments, size_t bytes)
    {
        ASSERT_EQ(command(cluster.node(number).engine, cluster.now(), arguments, (uint32_t)bytes),
                  0);
        cluster.node(number).step(nullptr);
    }
    void announce(int number, sl_service service, uint64_t for_ns)
    {
        const sl_service_command command = {for_ns, (uint32_t)service, 0};
        run(number, sl_service_announce, &command, sizeof(command));
    }
    void tag(int number, const std::string &tags)
    {
        run(number, sl_tags_replace, tags.data(), tags.size());
    }
    void send_events(int number, int count)
    {
        const sl_user_event event = {400, 1, "e"};
        for (int i = 0; i < count; i++)
            run(number, sl_user_event_send, &event, sizeof(event));
        cluster.run(8 * kS);
    }
    bool is_up(int viewer, int member)
    {
        return sl_engine_member_is_up(cluster.node(viewer).engine,
                                      id_of("n" + std::to_string(member)));
    }
    // Heals the partition and returns the role tag that node 1 sees as soon as the member is up.
    std::string role_at_return(int member)
    {
        EXPECT_FALSE(is_up(1, member));
        heal();
        EXPECT_TRUE(cluster.run_until([&] { return is_up(1, member); }, 15 * kS));
        const std::string role = get(1, member, "tag/role");
        return role.substr(0, role.find(" (orphan)"));
    }
    uint64_t bytes_per_second_to(int number)
    {
        uint64_t bytes = 0;
        cluster.tap = [&](const ClusterPacket &p) {
            bytes += p.to.ip[15] == number ? p.bytes.size() : 0;
        };
        cluster.run(60 * kS);
        cluster.tap = [](const ClusterPacket &) {};
        return bytes / 60;
    }
};

TEST_P(TrafficEligibility, JoinerNeverSeesDrainedMembersUpWhileSyncingLargeKvStore)
{
    form(cluster, 4);
    for (int i = 0; i < 1200; i++)
        ASSERT_EQ(set(1, "key" + std::to_string(i), std::string(900, 'v')), 0);
    announce(3, SL_SERVICE_DRAINING, 0);
    announce(4, SL_SERVICE_MAINTENANCE, 3600 * kS);
    ASSERT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 300 * kS));
    cluster.kill(4);
    ClusterNode &joiner = cluster.start(5, {1});
    cluster.run(15 * kS);
    EXPECT_TRUE(is_up(5, 2));
    for (const char *name : {"n3", "n4"}) {
        EXPECT_EQ(joiner.count_events(SL_EVENT_MEMBER_UP, name), 0u) << name;
        EXPECT_EQ(joiner.count_events(SL_EVENT_MEMBER_SUSPECT, name), 0u) << name;
    }
}

TEST_P(TrafficEligibility, NodeWithoutKvStoreLearnsMaintenanceFromAliveRecord)
{
    form(cluster, 3);
    announce(3, SL_SERVICE_MAINTENANCE, 3600 * kS);
    cluster.run(kS);
    cluster.kill(3);
    cluster.configure = [](sl_config &c) { c.max_kv_keys = 0; };
    ClusterNode &joiner = cluster.start(4, {1});
    cluster.run(15 * kS);
    EXPECT_TRUE(is_up(4, 2));
    EXPECT_EQ(joiner.count_events(SL_EVENT_MEMBER_UP, "n3"), 0u);
    EXPECT_EQ(joiner.count_events(SL_EVENT_MEMBER_SUSPECT, "n3"), 0u);
}

TEST_P(TrafficEligibility, TagChangeCausesNoExtraUpOrDownEvent)
{
    form(cluster, 3);
    cluster.start(4, {1});
    tag(4, "role=web");
    cluster.run(3 * kS);
    tag(4, "role=cache");
    cluster.run(3 * kS);
    cluster.kill(4);
    cluster.run(10 * kS);
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_MEMBER_UP, "n4"), 1u);
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_MEMBER_DOWN, "n4"), 1u);
}

TEST_P(TrafficEligibility, IndirectlyReachableMemberRaisesDownEvent)
{
    form(cluster, 4);
    cluster.run(3 * kS);
    cluster.reachable = [](int a, int b) { return a + b != 3; };
    cluster.run(10 * kS);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_DOWN, "n2"), 1u);
}

TEST_P(TrafficEligibility, DeadMemberReturnsWithCurrentTags)
{
    form(cluster, 5);
    for (auto [tags, role] : {std::pair{"role=replica", "replica"}, {"app=db", "-"}, {"", "-"}}) {
        tag(5, "role=primary");
        cluster.run(10 * kS);
        partition(5, 5);
        tag(5, tags);
        cluster.run(10 * kS);
        EXPECT_EQ(role_at_return(5), role);
    }
}

TEST_P(TrafficEligibility, TagDeletionIsNotDelayedByKeyBacklog)
{
    form(cluster, 4);
    tag(4, "role=primary");
    cluster.run(5 * kS);
    partition(4, 4);
    tag(4, "");
    cluster.run(10 * kS);
    for (int i = 0; i < 2000; i++)
        ASSERT_EQ(set(4, "key" + std::to_string(i), std::string(900, 'v')), 0);
    EXPECT_EQ(role_at_return(4), "-");
}

TEST_P(TrafficEligibility, RefutedSuspicionDuringTagChangeKeepsMemberUp)
{
    form(cluster, 3);
    sl_engine *viewer = cluster.node(1).engine;
    for (int i = 0; i < 10; i++) {
        tag(3, "load=" + std::to_string(i));
        cluster.run(300 * kMs);
        uint64_t word;
        const uint32_t slot = sl_view_find(viewer->view, id_of("n3"), &word);
        sl_suspicion_raise_local(viewer, slot, word);
    }
    EXPECT_GT(cluster.node(1).stats().suspicions_refuted, 0u);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_DOWN, "n3"), 0u);
}

TEST_P(TrafficEligibility, MemberOfUnreachableZoneReturnsWithCurrentTags)
{
    cluster.configure = [](sl_config &c) { strcpy(c.zone, c.v4.ip[15] <= 8 ? "a" : "b"); };
    form(cluster, 16);
    tag(16, "role=primary");
    cluster.run(10 * kS);
    partition(1, 8);
    tag(16, "role=replica");
    cluster.run(20 * kS);
    ASSERT_EQ(cluster.node(1).status_of("n16"), SL_ALIVE);
    EXPECT_EQ(role_at_return(16), "replica");
}

TEST_P(TrafficEligibility, EventFromMemberThatLeftDuringPartitionIsDelivered)
{
    form(cluster, 3);
    partition(3, 3);
    cluster.start(4, {1});
    cluster.run(5 * kS);
    send_events(4, 1);
    run(4, sl_command_leave, nullptr, 0);
    cluster.run(5 * kS);
    cluster.kill(4);
    heal();
    cluster.run(20 * kS);
    EXPECT_EQ(cluster.node(3).count_events(SL_EVENT_USER, "n4"), 1u);
    EXPECT_EQ(cluster.node(3).count_events(SL_EVENT_MEMBER_ALIVE, "n4"), 0u);
    EXPECT_EQ(cluster.node(3).status_of("n4"), SL_LEFT);
}

// The sender of the events dies before node 4 joins.
TEST_P(TrafficEligibility, EventsOfDeadSenderCauseBoundedRepairTraffic)
{
    form(cluster, 3);
    send_events(3, 100);
    cluster.kill(3);
    cluster.run(10 * kS);
    cluster.start(4, {1});
    cluster.run(30 * kS);
    EXPECT_LT(bytes_per_second_to(4), 20000u);
}

INSTANTIATE_TEST_SUITE_P(Signed, TrafficEligibility, testing::Bool());

} // namespace
