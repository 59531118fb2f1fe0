// SPDX-License-Identifier: BSD-3-Clause
#include "bench/sim/network/network.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace
{

const uint32_t kAny = UINT32_MAX;

class Network : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        char errbuf[SIM_ERRBUF_SIZE];
        auto scenario = std::make_unique<sim_scenario>();
        ASSERT_EQ(sim_scenario_parse(
                      scenario.get(), "s",
                      "zone a 2\nzone b 2\nzone c 2\nrtt a b 40ms jitter 4ms\nstart formed\n",
                      errbuf, sizeof(errbuf)),
                  0)
            << errbuf;
        ASSERT_EQ(sim_network_create(&network, scenario.get(), 1), 0);
    }
    void TearDown() override
    {
        sim_network_destroy(&network);
    }
    // Apply a fault between two zones. kAny selects all nodes.
    void apply_zone_fault(sim_verb verb, uint32_t millionths, uint32_t a = kAny, uint32_t b = kAny,
                          bool one_way = false, uint64_t duration_ns = 0, uint32_t number = 0)
    {
        apply_node_fault(verb, millionths, nodes_in_zone(a), nodes_in_zone(b), one_way, duration_ns,
                         number);
    }
    void apply_node_fault(sim_verb verb, uint32_t millionths, const std::vector<uint8_t> &a,
                          const std::vector<uint8_t> &b, bool one_way = false,
                          uint64_t duration_ns = 0, uint32_t number = 0)
    {
        sim_action action = {};
        action.verb = verb;
        action.millionths = millionths;
        action.one_way = one_way;
        action.duration_ns = duration_ns;
        action.number = number;
        sim_network_apply_action(&network, &action, a.data(), b.data(), 0);
    }
    static std::vector<uint8_t> nodes_in_zone(uint32_t number)
    {
        std::vector<uint8_t> set(6, number == kAny);
        if (number != kAny)
            set[2 * number] = set[2 * number + 1] = 1;
        return set;
    }
    // Return whether and when a packet from zone `from` is delivered to zone `to`.
    sim_delivery plan_delivery(uint32_t from, uint32_t to, uint32_t bytes = 100,
                               uint64_t now_ns = 0, uint32_t node = 0)
    {
        sim_packet_info packet = {now_ns, 2 * from + node, 2 * to + 1, bytes, 0, 0};
        return sim_network_plan_delivery(&network, &packet);
    }
    bool is_delivered(uint32_t from_node, uint32_t to_node, uint32_t bytes = 100)
    {
        sim_packet_info packet = {0, from_node, to_node, bytes, 0, 0};
        return sim_network_plan_delivery(&network, &packet).copies > 0;
    }
    bool is_zone_reachable(uint32_t from, uint32_t to)
    {
        return plan_delivery(from, to).copies > 0;
    }
    // Send 10,000 packets from zone a to zone b and count the copies delivered.
    uint32_t count_delivered()
    {
        uint32_t sum = 0;
        for (int i = 0; i < 10000; i++)
            sum += plan_delivery(0, 1).copies;
        return sum;
    }
    sim_network network = {};
};

TEST_F(Network, DelayIsHalfRttPlusJitter)
{
    uint64_t min = UINT64_MAX, max = 0;
    for (int i = 0; i < 1000; i++) {
        uint64_t delay_ns = plan_delivery(1, 0).delay_ns[0];
        min = std::min(min, delay_ns);
        max = std::max(max, delay_ns);
    }
    EXPECT_GE(min, 20000000u);
    EXPECT_LT(min, 20100000u);
    EXPECT_LE(max, 24000000u);
    EXPECT_GT(max, 23900000u);
}

TEST_F(Network, HostsOfTwoZonesShareOneQueueInEachDirection)
{
    sim_action link = {};
    link.verb = SIM_LINK;
    link.b.kind = SIM_PICK_RANGES;
    link.number = 1000000;
    link.duration_ns = 50000000;
    sim_network_apply_action(&network, &link, nodes_in_zone(0).data(), nodes_in_zone(2).data(), 0);
    const uint32_t bytes = 1000 - SIM_IP_UDP_BYTES; // which take 1 ms
    for (uint32_t i = 0; i <= 50; i++)
        ASSERT_EQ(plan_delivery(0, 2, bytes, 0, i % 2).delay_ns[0] / 1000000, i + 1);
    EXPECT_EQ(plan_delivery(0, 2, bytes).copies, 0u);
    EXPECT_EQ(plan_delivery(2, 0, bytes).delay_ns[0] / 1000000, 1u);
    EXPECT_EQ(plan_delivery(0, 0, bytes).delay_ns[0] / 1000000, 0u);
    EXPECT_EQ(plan_delivery(0, 2, bytes, 41000000).delay_ns[0] / 1000000, 11u);
}

TEST_F(Network, HostLinkLimitsWhatTheHostSendsAndReceives)
{
    apply_node_fault(SIM_LINK, 0, {1, 0, 0, 0, 0, 0}, nodes_in_zone(kAny), false, 0, 1000000);
    uint32_t sent = 0, received = 0, others = 0;
    for (uint32_t i = 0; i < 100; i++) {
        sent += is_delivered(0, 1 + i % 5, 1000 - SIM_IP_UDP_BYTES);
        received += is_delivered(1 + i % 5, 0, 1000 - SIM_IP_UDP_BYTES);
        others += is_delivered(1, 2, 1000 - SIM_IP_UDP_BYTES);
    }
    EXPECT_EQ(sent, 13u); // the shortest queue, and the packet on the wire
    EXPECT_EQ(received, 13u);
    EXPECT_EQ(others, 100u);
}

TEST_F(Network, LossMatchesConfiguredRate)
{
    apply_zone_fault(SIM_LOSS, 200000);
    EXPECT_NEAR(count_delivered(), 8000, 200);
    apply_zone_fault(SIM_LOSS, SIM_MILLION);
    EXPECT_EQ(count_delivered(), 0u);
}

TEST_F(Network, LossBetweenTwoZonesSparesTheOthers)
{
    apply_zone_fault(SIM_LOSS, SIM_MILLION, 0, 1);
    EXPECT_FALSE(is_zone_reachable(0, 1));
    EXPECT_FALSE(is_zone_reachable(1, 0));
    EXPECT_TRUE(is_zone_reachable(0, 2));
    EXPECT_TRUE(is_zone_reachable(0, 0));
}

TEST_F(Network, PartitionIsolatesZoneUntilHealed)
{
    apply_node_fault(SIM_PARTITION, 0, nodes_in_zone(1), {1, 1, 0, 0, 1, 1});
    EXPECT_FALSE(is_zone_reachable(0, 1));
    EXPECT_FALSE(is_zone_reachable(1, 2));
    EXPECT_TRUE(is_zone_reachable(1, 1));
    EXPECT_TRUE(is_zone_reachable(0, 2));
    apply_zone_fault(SIM_HEAL, 0);
    EXPECT_TRUE(is_zone_reachable(0, 1));
}

TEST_F(Network, OneWayPartitionAllowsReverseDirection)
{
    apply_zone_fault(SIM_PARTITION, 0, 0, 1, true);
    EXPECT_FALSE(is_zone_reachable(0, 1));
    EXPECT_TRUE(is_zone_reachable(1, 0));
}

TEST_F(Network, DuplicationAndReplayAddCopies)
{
    apply_zone_fault(SIM_DUPLICATE, 100000);
    EXPECT_NEAR(count_delivered(), 11000, 200);
    apply_zone_fault(SIM_DUPLICATE, 0);
    apply_zone_fault(SIM_REPLAY, SIM_MILLION, kAny, kAny, false, 5000000000);
    sim_delivery delivery = plan_delivery(0, 1);
    ASSERT_EQ(delivery.copies, 1u);
    EXPECT_TRUE(delivery.is_replayed);
    EXPECT_GE(delivery.replay_delay_ns, 5020000000u);
}

TEST_F(Network, BurstLossIsCorrelatedPerNodePair)
{
    apply_zone_fault(SIM_BURST, 200000, kAny, kAny, false, 50000000);
    uint32_t lost = 0, changes = 0;
    bool was_lost = false;
    for (uint32_t ms = 0; ms < 100000; ms++) {
        bool is_lost = plan_delivery(0, 1, 100, ms * 1000000ull).copies == 0;
        lost += is_lost;
        changes += is_lost != was_lost;
        was_lost = is_lost;
    }
    EXPECT_NEAR(lost, 20000, 2500);
    // With independent losses, the outcome would change about 32,000 times.
    EXPECT_NEAR(changes, 2 * 2000 * 0.2 * 0.8, 120);
    uint32_t alike = 0; // Different node pairs have independent bursts.
    for (uint32_t ms = 0; ms < 100000; ms++)
        alike += plan_delivery(0, 1, 100, ms * 1000000ull).copies ==
                 plan_delivery(0, 1, 100, ms * 1000000ull, 1).copies;
    EXPECT_NEAR(alike, 100000 * (0.2 * 0.2 + 0.8 * 0.8), 4000);
    apply_zone_fault(SIM_BURST, 0, kAny, kAny, false, 50000000);
    EXPECT_EQ(count_delivered(), 10000u);
}

TEST_F(Network, MtuDropsOnlyLargerFrames)
{
    apply_zone_fault(SIM_MTU, 0, 0, 1, false, 0, 600);
    EXPECT_EQ(plan_delivery(0, 1, 600).copies, 1u);
    EXPECT_EQ(plan_delivery(0, 1, 601).copies, 0u);
    EXPECT_EQ(plan_delivery(1, 0, 601).copies, 0u);
    EXPECT_EQ(plan_delivery(0, 2, 1200).copies, 1u);
    apply_zone_fault(SIM_MTU, 0, 0, 1, false, 0, 0);
    EXPECT_EQ(plan_delivery(0, 1, 1200).copies, 1u);
}

TEST_F(Network, NodeFaultDoesNotAffectRestOfZone)
{
    const std::vector<uint8_t> all(6, 1), n1 = {1, 0, 0, 0, 0, 0}, n3 = {0, 0, 1, 0, 0, 0};
    apply_node_fault(SIM_LOSS, SIM_MILLION, n1, all);
    EXPECT_FALSE(is_delivered(0, 1));
    EXPECT_FALSE(is_delivered(1, 0));
    EXPECT_FALSE(is_delivered(0, 4));
    EXPECT_TRUE(is_delivered(1, 4));
    EXPECT_TRUE(is_delivered(3, 2));
    apply_node_fault(SIM_LOSS, 0, n1, all);
    EXPECT_TRUE(is_delivered(0, 1));
    apply_node_fault(SIM_MTU, 0, n1, n3, true, 0, 600);
    EXPECT_FALSE(is_delivered(0, 2, 700));
    EXPECT_TRUE(is_delivered(2, 0, 700));
    EXPECT_TRUE(is_delivered(0, 3, 700));
    apply_node_fault(SIM_PARTITION, 0, n3, {1, 1, 0, 1, 1, 1}, true);
    EXPECT_FALSE(is_delivered(2, 3));
    EXPECT_TRUE(is_delivered(3, 2));
    apply_node_fault(SIM_HEAL, 0, n3, all, true);
    EXPECT_TRUE(is_delivered(2, 3));
}

TEST_F(Network, OneWayDelayDoesNotAffectReverseDirection)
{
    apply_node_fault(SIM_DELAY, 0, {0, 0, 1, 0, 0, 0}, {1, 0, 0, 0, 0, 0}, true, 7000000);
    sim_packet_info there = {0, 2, 0, 100, 0, 0}, back = {0, 0, 2, 100, 0, 0};
    EXPECT_EQ(sim_network_plan_delivery(&network, &there).delay_ns[0], 7000000u);
    EXPECT_GE(sim_network_plan_delivery(&network, &back).delay_ns[0], 20000000u);
}

TEST_F(Network, LaterFaultOverridesEarlierFaultOnSamePath)
{
    const std::vector<uint8_t> all(6, 1);
    apply_node_fault(SIM_LOSS, SIM_MILLION, {1, 0, 0, 0, 0, 0}, all);
    apply_node_fault(SIM_LOSS, 0, all, all);
    EXPECT_TRUE(is_delivered(0, 1));
}

TEST_F(Network, ReorderedPacketsAreLate)
{
    apply_zone_fault(SIM_REORDER, SIM_MILLION, kAny, kAny, false, 1000000000);
    uint64_t max = 0;
    for (int i = 0; i < 1000; i++)
        max = std::max(max, plan_delivery(0, 1).delay_ns[0]);
    EXPECT_GT(max, 900000000u);
}

} // namespace
