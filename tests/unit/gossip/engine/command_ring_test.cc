// SPDX-License-Identifier: BSD-3-Clause
#include "lib/engine/command_ring.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

namespace
{

// A command that returns its int argument.
int echo(struct sl_engine *, uint64_t, const void *arguments, uint32_t bytes)
{
    int number;
    EXPECT_EQ(bytes, sizeof(number));
    memcpy(&number, arguments, sizeof(number));
    return number;
}

class CommandRing : public testing::Test
{
  protected:
    int submit(int number)
    {
        struct sl_command command = {echo, &number, sizeof(number), on_result, this, ++token_};
        return sl_command_submit(ring_.get(), &command);
    }

    static void on_result(void *context, uint64_t token, int result)
    {
        CommandRing *test = static_cast<CommandRing *>(context);
        test->results_.emplace_back(token, result);
        if (test->resubmit_count_-- > 0) {
            EXPECT_EQ(test->submit(result), 0) << "the slot is free again";
        }
    }

    bool run()
    {
        return sl_command_run_next(ring_.get(), nullptr, 1);
    }

    using Results = std::vector<std::pair<uint64_t, int>>;
    std::unique_ptr<struct sl_command_ring> ring_{new struct sl_command_ring()};
    Results results_;
    uint64_t token_ = 0;
    int resubmit_count_ = 0;
};

TEST_F(CommandRing, ResultsAreDeliveredInOrderOnRequest)
{
    EXPECT_FALSE(run());
    EXPECT_EQ(submit(-7), 0);
    EXPECT_EQ(submit(0), 0);
    sl_command_deliver_results(ring_.get());
    EXPECT_TRUE(results_.empty()) << "none has run";
    EXPECT_TRUE(run());
    EXPECT_TRUE(results_.empty());
    sl_command_deliver_results(ring_.get());
    EXPECT_EQ(results_, (Results{{1, -7}}));
    EXPECT_TRUE(run());
    EXPECT_FALSE(run());
    sl_command_deliver_results(ring_.get());
    EXPECT_EQ(results_, (Results{{1, -7}, {2, 0}}));
}

TEST_F(CommandRing, FullRingRejectsCommandsUntilResultIsCollected)
{
    for (int round = 0; round < 3; round++) {
        for (int i = 0; i < SL_COMMANDS_MAX; i++)
            ASSERT_EQ(submit(i), 0);
        EXPECT_EQ(submit(1000), -EAGAIN);
        EXPECT_TRUE(run());
        EXPECT_EQ(submit(1000), -EAGAIN) << "a result is kept until it is fetched";
        sl_command_deliver_results(ring_.get());
        EXPECT_EQ(submit(0), 0);
        while (run()) {
        }
        resubmit_count_ = 1;
        sl_command_deliver_results(ring_.get());
        EXPECT_TRUE(run());
        sl_command_deliver_results(ring_.get());
    }
    for (const auto &result : results_)
        EXPECT_NE(result.second, 1000) << "a refused one never runs";
}

TEST_F(CommandRing, PendingCommandsFailWithEshutdown)
{
    submit(5);
    submit(6);
    EXPECT_TRUE(run());
    sl_command_ring_shutdown(ring_.get());
    EXPECT_EQ(results_, (Results{{1, 5}, {2, -ESHUTDOWN}}));
    sl_command_ring_shutdown(ring_.get());
    EXPECT_EQ(results_.size(), 2u);
}

TEST_F(CommandRing, SubmitterWokenEarlyIsWokenAgainForLastResult)
{
    int wakes = 0;
    sl_wake wake = {0, [](void *count) { ++*static_cast<int *>(count); }, &wakes};
    ring_->wake = &wake;
    ASSERT_EQ(submit(0), 0);
    ASSERT_EQ(submit(0), 0);
    ASSERT_TRUE(run());
    sl_wake_signal(&wake);
    EXPECT_EQ(wakes, 1);
    sl_command_deliver_results(ring_.get());
    ASSERT_TRUE(run());
    EXPECT_EQ(wakes, 2);
}

} // namespace
