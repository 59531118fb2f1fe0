// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

extern "C" {
#include "lib/modules/fastprobe/quality.h"
}

namespace
{

constexpr uint64_t kMs = 1000000;

// Feeds the path quality estimator one PING every 10 ms.
class PathQuality : public ::testing::Test
{
  protected:
    void Ping(bool acked, uint64_t took_ns = 100000)
    {
        now_ns += 10 * kMs;
        sl_quality_record_ping(&q);
        if (acked)
            losses += sl_quality_record_ack(&q, q.sent - 1, took_ns, now_ns);
        sl_quality_expire_loss(&q, now_ns);
    }

    void Pings(int count, uint64_t took_ns = 100000)
    {
        for (int i = 0; i < count; i++)
            Ping(true, took_ns);
    }

    sl_quality q = {};
    uint64_t now_ns = 1000 * kMs;
    int losses = 0;
};

TEST_F(PathQuality, TwoLossesWithinAThirdOfASecondMakeAPathLossy)
{
    Pings(10);
    Ping(false);
    Pings(10);
    EXPECT_EQ(losses, 1);
    EXPECT_FALSE(q.is_lossy);
    EXPECT_TRUE(sl_quality_has_unconfirmed_loss(&q, now_ns));
    Ping(false);
    Pings(2);
    EXPECT_EQ(losses, 2);
    EXPECT_TRUE(q.is_lossy);
}

TEST_F(PathQuality, LossesFarApartAreNotReported)
{
    for (int i = 0; i < 20; i++) {
        Ping(false);
        Pings(40);
    }
    EXPECT_GE(losses, 19);
    EXPECT_FALSE(q.is_lossy);
}

TEST_F(PathQuality, ConsecutiveMissedAcksAreNotCountedAsPacketLoss)
{
    for (int i = 0; i < 20; i++) {
        Pings(5);
        Ping(false);
        Ping(false);
    }
    EXPECT_EQ(losses, 0);
    EXPECT_EQ(q.lost, 0u);
}

TEST_F(PathQuality, LossyStateClearsAfterThirtySeconds)
{
    Pings(2);
    Ping(false);
    Pings(2);
    Ping(false);
    Pings(2);
    ASSERT_TRUE(q.is_lossy);
    Pings(2900);
    EXPECT_TRUE(q.is_lossy);
    Pings(200);
    EXPECT_FALSE(q.is_lossy);
}

TEST_F(PathQuality, LateAcksAreNotLosses)
{
    for (int round = 0; round < 10; round++) {
        uint64_t first = q.sent;
        for (int i = 0; i < 5; i++)
            sl_quality_record_ping(&q);
        for (int i = 0; i < 5; i++)
            EXPECT_FALSE(sl_quality_record_ack(&q, first + (uint64_t)i, 50 * kMs, now_ns));
    }
}

TEST_F(PathQuality, MeasuresLossRate)
{
    for (int i = 0; i < 100; i++) {
        Ping(false);
        Pings(99);
    }
    EXPECT_NEAR((double)q.lost / (1 << 24), 0.01, 0.003);
}

TEST_F(PathQuality, DoubledRttMarksPathSlow)
{
    Pings(100, 300000);
    EXPECT_FALSE(q.is_slow);
    Pings(32, 700000);
    EXPECT_FALSE(q.is_slow) << "less than 200 us above twice the usual value";
    Pings(32, 1000000);
    EXPECT_TRUE(q.is_slow);
    Pings(32, 320000);
    EXPECT_FALSE(q.is_slow);
}

TEST_F(PathQuality, OccasionalSlowAckDoesNotMarkPathSlow)
{
    for (int i = 0; i < 50; i++) {
        Pings(3);
        Ping(true, 20 * kMs);
    }
    EXPECT_FALSE(q.is_slow);
}

TEST_F(PathQuality, SkippedPingsAreNotLosses)
{
    Pings(5);
    Ping(false);
    sl_quality_ignore_outstanding(&q);
    Pings(5);
    EXPECT_EQ(losses, 0);
}

} // namespace
