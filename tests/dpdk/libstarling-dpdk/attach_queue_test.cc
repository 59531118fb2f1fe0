/* SPDX-License-Identifier: BSD-3-Clause */
/* Write queues: values that other lcores publish through worker 0. */
#include <starling/state.h>

#include <atomic>
#include <thread>

#include "tests/dpdk/libstarling-dpdk/attach_guest_fixture.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/mirror.h"

namespace attach_test
{

class WriteQueue : public DpdkAttachApi
{
  protected:
    sl_write_queue *create_queue()
    {
        const auto record = [](void *context, const sl_write *write, int error) {
            static_cast<Rejections *>(context)->emplace_back(
                std::string((const char *)write->key, write->key_bytes), error);
        };
        sl_write_queue *queue = nullptr;
        EXPECT_EQ(sl_write_queue_create(dpdk[0], 4096, record, &rejected, &queue), 0);
        return queue;
    }

    static bool enqueue(sl_write_queue *queue, const sl_write &write)
    {
        return sl_write_queue_enqueue_burst(queue, &write, 1) == 1;
    }

    /* Queue new names until the queue is full, and return their number. */
    static unsigned fill(sl_write_queue *queue)
    {
        unsigned count = 0;
        while (enqueue(queue, SetWrite("k" + std::to_string(count), "1")))
            count++;
        return count;
    }

    unsigned count_values(int reader)
    {
        const sl_node *of = sl_dpdk_node(dpdk[reader]);
        return sl_node_list_keys(of, sl_node_member_id(of, "a"), 0, nullptr, 0);
    }

    using Rejections = std::vector<std::pair<std::string, int>>;
    Rejections rejected;
};

TEST_F(WriteQueue, FullQueueReturnsShortCountUntilWorker0Polls)
{
    start(0);
    sl_write_queue *queue = create_queue();
    const unsigned count = fill(queue);
    EXPECT_GT(count, 80u);
    EXPECT_EQ(fill(queue), 0u);
    EXPECT_EQ(Refusals(sl_dpdk_node(dpdk[0]), "write-queue"), 1u) << "a retry does not count";
    EXPECT_FALSE(sl_write_queue_poll(queue));
    EXPECT_EQ(count_values(0), 0u);
    ASSERT_TRUE(until([&] { return sl_write_queue_poll(queue); }));
    EXPECT_EQ(count_values(0), count);
    EXPECT_EQ(fill(queue), count);
    EXPECT_EQ(rejected, Rejections{});
}

TEST_F(WriteQueue, EachRejectedWriteIsReportedOnceAndBlocksNoOther)
{
    const char *settings[] = {"max_members=64", "max_kv_member_keys=2", nullptr};
    node[0].settings = settings;
    start(0);
    sl_write_queue *queue = create_queue();
    const sl_write writes[] = {SetWrite("starling/x", ""), SetWrite("1", ""), SetWrite("2", ""),
                               SetWrite("3", ""), DeleteWrite("1")};
    for (int round = 0; round < 200; round++) {
        rejected.clear();
        ASSERT_EQ(sl_write_queue_enqueue_burst(queue, writes, 5), 5u);
        ASSERT_TRUE(until([&] { return sl_write_queue_poll(queue); }));
        ASSERT_EQ(rejected, (Rejections{{"starling/x", -EPERM}, {"3", -EDQUOT}}));
        ASSERT_EQ(count_values(0), 1u);
    }
}

TEST_F(WriteQueue, WritesOfConcurrentThreadsAreAppliedInOrder)
{
    start(0);
    Mirror mirror(sl_dpdk_node(dpdk[0]), "");
    std::vector<std::thread> threads;
    for (const char *name : {"x", "y"}) {
        threads.emplace_back([name, queue = create_queue()] {
            for (size_t i = 1; i <= 2000; i++) {
                while (
                    !enqueue(queue, SetWrite(name, std::string(i % 100, '0') + std::to_string(i))))
                    std::this_thread::yield();
            }
        });
    }
    const decltype(mirror.values) last = {{"x", "2000"}, {"y", "2000"}};
    EXPECT_TRUE(until([&] { return mirror.Read() == 0 && mirror.values == last; }));
    for (std::thread &thread : threads)
        thread.join();
}

TEST_F(WriteQueue, LeaveDeliversQueuedWritesAndRejectsLaterOnes)
{
    form_cluster();
    sl_write_queue *queue = create_queue();
    const unsigned count = fill(queue);
    ASSERT_EQ(sl_node_leave(sl_dpdk_node(dpdk[0]), 0), 0);
    ASSERT_TRUE(enqueue(queue, SetWrite("late", "")));
    EXPECT_TRUE(until([&] { return sl_write_queue_poll(queue) && count_values(1) == count; }));
    EXPECT_EQ(rejected, (Rejections{{"late", -ESHUTDOWN}}));
}

TEST_F(WriteQueue, DisabledNodeRejectsQueuedWrites)
{
    start(0);
    sl_write_queue *queue = create_queue();
    ASSERT_TRUE(enqueue(queue, SetWrite("early", "")));
    break_engine();
    ASSERT_TRUE(until([&] { return !reasons.empty(); }));
    ASSERT_TRUE(enqueue(queue, SetWrite("late", "")));
    EXPECT_EQ(rejected, (Rejections{{"early", -ENOTRECOVERABLE}, {"late", -ENOTRECOVERABLE}}));
}

} // namespace attach_test
