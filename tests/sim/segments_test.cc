// SPDX-License-Identifier: BSD-3-Clause
#include "bench/sim/network/network.h"

#include <gtest/gtest.h>

#include <vector>

namespace
{

// Two zones of 1,000 nodes each.
class Segments : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        std::vector<uint32_t> zones(kNodes, 0);
        std::fill(zones.begin() + kNodes / 2, zones.end(), 1);
        ASSERT_TRUE(sim_segments_create(&segments, zones.data(), kNodes, 2));
        sim_segment_path(&segments, 0, 1)->delay_ns = 5;
        sim_segment_path(&segments, 1, 0)->delay_ns = 6;
    }
    void TearDown() override
    {
        sim_segments_destroy(&segments);
    }
    void split_off_nodes(std::vector<uint32_t> nodes)
    {
        std::vector<uint8_t> set(kNodes, 0);
        for (uint32_t node : nodes)
            set[node] = 1;
        sim_segments_split(&segments, set.data());
    }
    // Set the loss rate in both directions between `node` and all nodes.
    void set_loss(uint32_t node, uint32_t loss)
    {
        for (uint32_t other = 0; other < kNodes; other++) {
            sim_path_between_nodes(&segments, node, other)->loss = loss;
            sim_path_between_nodes(&segments, other, node)->loss = loss;
        }
    }
    static const uint32_t kNodes = 2000;
    sim_segments segments = {};
};

TEST_F(Segments, SelectingWholeZoneCreatesNoNewSegment)
{
    std::vector<uint32_t> zone;
    for (uint32_t node = 0; node < kNodes / 2; node++)
        zone.push_back(node);
    split_off_nodes(zone);
    split_off_nodes({});
    EXPECT_EQ(segments.count, 2u);
}

TEST_F(Segments, NodesSplitFromZoneInheritItsPathSettings)
{
    split_off_nodes({3, 1500});
    EXPECT_EQ(segments.count, 4u);
    EXPECT_EQ(sim_path_between_nodes(&segments, 3, 1500)->delay_ns, 5u);
    EXPECT_EQ(sim_path_between_nodes(&segments, 1500, 4)->delay_ns, 6u);
    set_loss(3, 7);
    EXPECT_EQ(sim_path_between_nodes(&segments, 4, 1500)->loss, 0u);
    EXPECT_EQ(sim_path_between_nodes(&segments, 3, 1500)->loss, 7u);
}

TEST_F(Segments, IdenticalSegmentsAreMerged)
{
    split_off_nodes({3});
    split_off_nodes({1500});
    set_loss(3, 7);
    set_loss(1500, 9);
    sim_segments_merge(&segments);
    EXPECT_EQ(segments.count, 4u);
    EXPECT_EQ(sim_path_between_nodes(&segments, 3, 4)->loss, 7u);
    set_loss(3, 0);
    sim_segments_merge(&segments);
    set_loss(1500, 0);
    sim_segments_merge(&segments);
    EXPECT_EQ(segments.count, 2u);
    EXPECT_EQ(sim_path_between_nodes(&segments, 3, 1500)->delay_ns, 5u);
    EXPECT_EQ(sim_path_between_nodes(&segments, 1500, 3)->delay_ns, 6u);
}

TEST_F(Segments, SuccessiveSplitsStayWithinCapacity)
{
    for (uint32_t node = 0; node < SIM_SEGMENTS_MAX + 100; node++) {
        split_off_nodes({node});
        set_loss(node, 7);
        EXPECT_EQ(sim_path_between_nodes(&segments, node, node + 1)->loss, 7u);
        set_loss(node, 0);
    }
    EXPECT_LE(segments.count, (uint32_t)SIM_SEGMENTS_MAX);
    EXPECT_EQ(sim_path_between_nodes(&segments, 0, 1999)->delay_ns, 5u);
}

} // namespace
