// SPDX-License-Identifier: BSD-3-Clause
#include "lib/gossip/log/queue.h"

#include <gtest/gtest.h>

#include <vector>

class SegmentQueue : public testing::Test
{
  protected:
    SegmentQueue()
    {
        sl_arena arena = {memory_.data(), memory_.size(), 0};
        sl_segments_create(&pool, &arena, 1000);
    }
    static sl_segment segment(uint32_t writer_slot, uint64_t after, uint64_t through)
    {
        sl_segment made = {};
        made.writer_slot = writer_slot;
        made.after = after;
        made.through = through;
        return made;
    }
    // Adds segments that cannot be joined, and returns how many fit.
    uint32_t fill(sl_queue &full, uint32_t writer_slot, uint32_t writer_step)
    {
        uint32_t count = 0;
        while (sl_queue_add(&pool, &full,
                            segment(writer_slot + count * writer_step, 2 * count, 2 * count + 1)))
            count++;
        return count;
    }

    sl_segments pool = {};
    sl_queue queue = {}, other = {};

  private:
    std::vector<uint8_t> memory_ = std::vector<uint8_t>(4 << 20);
};

TEST_F(SegmentQueue, SegmentThatClosesGapJoinsBothSides)
{
    for (uint64_t after : {0, 20, 10})
        ASSERT_TRUE(sl_queue_add(&pool, &queue, segment(1, after, after + 10)));
    ASSERT_EQ(queue.count, 1u);
    const sl_segment joined = sl_queue_pop(&pool, &queue);
    EXPECT_EQ(joined.after, 0u);
    EXPECT_EQ(joined.through, 30u);
    EXPECT_EQ(pool.used, 0u);
}

TEST_F(SegmentQueue, SegmentsOfOtherWritersRunsRoutesAndQueuesStayApart)
{
    sl_segment of_run = segment(1, 10, 20), of_route = of_run;
    of_run.run = 1;
    of_route.route.subtree.end_id = 1;
    for (const sl_segment &added : {segment(1, 0, 10), segment(2, 10, 20), of_run, of_route})
        ASSERT_TRUE(sl_queue_add(&pool, &queue, added));
    ASSERT_TRUE(sl_queue_add(&pool, &other, segment(1, 10, 20)));
    EXPECT_EQ(queue.count, 4u);
    EXPECT_EQ(other.count, 1u);
}

TEST_F(SegmentQueue, OneWriterLeavesSpaceForOthers)
{
    EXPECT_GT(fill(queue, 1, 0), 0u);
    EXPECT_TRUE(sl_queue_add(&pool, &queue, segment(2, 0, 1)));
}

TEST_F(SegmentQueue, OneStalledStreamLeavesSpaceForOthers)
{
    EXPECT_GT(fill(queue, 1, 1), 0u);
    EXPECT_TRUE(sl_queue_add(&pool, &other, segment(1, 0, 1)));
    EXPECT_TRUE(sl_queue_add_essential(&pool, &queue, segment(0, 0, 1)));
}
