/* SPDX-License-Identifier: BSD-3-Clause */
/* The versions of a table and of a member's keys, at high rates and with wrong clocks. */
#include <starling/burst.h>

#include "tests/embed/table_fixture.h"

using namespace owner_test;

namespace
{
class Versions : public Table
{
  protected:
    Versions()
    {
        Limit("none");
    }

    /* Make three changes per microsecond, to the table or to the member's own keys. */
    void RunPeak(Member &member, bool is_table, unsigned duration_ms = 30)
    {
        const std::string key = "busy", value = "1";
        sl_write write = SetWrite(key, value);
        write.table_id = is_table ? Status(member).id : 0;
        write.term = is_table ? Status(member).term : 0;
        for (unsigned ms = 0; ms < duration_ms; ms++, network.Run(1)) {
            for (unsigned i = 0; i < 3000; i++) {
                const int result = sl_node_write_burst(member.node, network.now_ns, &write, 1);
                ASSERT_TRUE(result == 1 || result == -EAGAIN) << result;
            }
        }
    }

    void StepClock(Member &member, int64_t step_s)
    {
        const uint64_t unix_ns = sl_engine_wall_us(member.node->engine) * 1000;
        ASSERT_EQ(sl_node_set_unix_time(member.node, network.now_ns,
                                        unix_ns + (uint64_t)step_s * 1000 * MS),
                  0);
    }

    /* Cut d off, let it write much, and then let e write once. Return the value that remains. */
    std::string Compete()
    {
        Isolate(d);
        for (; d.Serves(); network.Run(1))
            Fill(d, 0, 20, "earlier");
        Until([&] { return e.Serves(); });
        Fill(e, 19, 20, "later");
        Heal();
        Converge(e, d);
        return Get(d, "k19");
    }

    static uint64_t FutureTimestamps(const Member &member)
    {
        return member.node->engine->stats.state_future_timestamps;
    }

    static uint64_t WallClock(const Member &member)
    {
        return sl_engine_wall_us(member.node->engine);
    }
};

TEST_F(Versions, TableFollowsClockThroughPeak)
{
    Form();
    RunPeak(d, true);
    EXPECT_LE(Status(d).version, WallClock(d));
    EXPECT_GE(Status(d).version, WallClock(d) - 1000);
    Sync(d);
    EXPECT_EQ(FutureTimestamps(e), 0u);
}

TEST_F(Versions, LaterSetWinsAfterPeak)
{
    Form();
    DropTableFrames(); /* or the standby would slow the writes down */
    Run(3000);
    RunPeak(d, true, 500);
    Heal();
    Sync(d);
    EXPECT_EQ(Compete(), "later");
}

TEST_F(Versions, AgesOfMembersKeysAreRecordedThroughPeak)
{
    Form();
    const uint64_t ages = sl_histogram_total(sl_engine_kv_age_histogram(e.node->engine));
    RunPeak(d, false);
    Run(100);
    EXPECT_EQ(FutureTimestamps(e), 0u);
    EXPECT_GT(sl_histogram_total(sl_engine_kv_age_histogram(e.node->engine)), ages);
}

TEST_F(Versions, LaterSetWinsAfterClockOfOwnerIsCorrected)
{
    Form();
    StepClock(d, 3600);
    Fill(d, 0, 1);
    StepClock(d, -3600);
    Run(5000);
    EXPECT_EQ(Compete(), "later");
}

TEST_F(Versions, LaterSetWinsOnStandbyThatStartedAfterCorrection)
{
    Form();
    StepClock(d, 3600);
    Fill(d, 0, 1);
    StepClock(d, -3600);
    Run(5000);
    Reboot(e);
    Run(5000);
    EXPECT_EQ(Compete(), "later");
}

TEST_F(Versions, LaterSetWinsWhileClockOfOwnerIsAhead)
{
    Form();
    StepClock(d, 3600);
    Fill(d, 0, 1);
    Sync(d);
    EXPECT_EQ(Compete(), "later");
}

TEST_F(Versions, ClockOfStandbyDuringItsRefillLeavesNoTrace)
{
    SetQuota(5000);
    Form();
    Fill(d, 0, 5000);
    OverwriteBacklog(d);
    Reboot(e);
    StepClock(e, 3600);
    Converge(d, e);
    StepClock(e, -3600);
    Run(5000);
    MoveTo(e);
    Fill(e, 0, 1);
    EXPECT_LT(Status(e).version, WallClock(d) + 1000000);
}

TEST_F(Versions, TableReturnsToCorrectedClock)
{
    Form();
    StepClock(d, 1);
    Fill(d, 0, 1);
    StepClock(d, -1);
    Run(8100);
    Fill(d, 0, 1);
    EXPECT_EQ(Status(d).version, WallClock(d));
}

/* Each of these changes fills a frame, and the last few share a microsecond. */
TEST_F(Versions, NeitherSideReportsVersionUntilStandbyHasAllOfIt)
{
    Form();
    Fill(d, 0, 12, std::string(1000, 'v'));
    const uint64_t version = Status(d).version;
    for (uint32_t frames = 1; Count(e, 0, 12) < 11 && frames < 100; frames++) {
        LimitTransfers(frames);
        Run(1000);
    }
    ASSERT_EQ(Count(e, 0, 12), 11u);
    EXPECT_LT(Status(d).acknowledged, version);
    EXPECT_LT(Status(e).version, version);
    Heal();
    Converge(d, e);
    Sync(d);
    EXPECT_EQ(Status(d).acknowledged, version);
}

TEST_F(Versions, ExpiryDoesNotPauseAfterMove)
{
    Form();
    Run(1000);
    sl_write write = SetWrite("brief", "1");
    write.ttl_ns = 100 * MS;
    ASSERT_EQ(Write(d, write), 0);
    MoveTo(e);
    ASSERT_EQ(Status(e).keys, 1u);
    EXPECT_TRUE(network.Until([&] { return Status(e).keys == 0; }, 500));
}

} // namespace
