// SPDX-License-Identifier: BSD-3-Clause
// How the event loop dispatches descriptors, deadlines, and wakeups.
#include "ports/os/loop.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

namespace
{

class EventLoop : public testing::Test
{
  protected:
    EventLoop()
    {
        EXPECT_EQ(sl_loop_open(&loop_), 0);
    }
    ~EventLoop() override
    {
        sl_loop_close(&loop_);
    }

    struct TestSource {
        struct sl_source source;
        int number;
        std::function<void(short)> act;
        EventLoop *test;
    };

    TestSource *add(int number, int fd = -1, uint64_t due_ns = UINT64_MAX,
                    bool wants_wakeups = false)
    {
        parts_.emplace_back(new TestSource());
        TestSource *part = parts_.back().get();
        part->number = number;
        part->test = this;
        part->source.fd = fd;
        part->source.events = POLLIN;
        part->source.due_ns = due_ns;
        part->source.run_on_wakeup = wants_wakeups;
        part->source.context = part;
        part->source.run = [](struct sl_source *source, short ready) {
            TestSource *p = static_cast<TestSource *>(source->context);
            p->test->ran_.push_back(p->number);
            if (p->act)
                p->act(ready);
        };
        part->source.close = [](struct sl_source *source) {
            TestSource *p = static_cast<TestSource *>(source->context);
            p->test->closed_.push_back(p->number);
        };
        EXPECT_EQ(sl_loop_add(&loop_, &part->source), 0);
        return part;
    }

    std::vector<int> run_once(int timeout_ms = 0)
    {
        ran_.clear();
        sl_loop_run_once(&loop_, timeout_ms);
        return ran_;
    }

    using Numbers = std::vector<int>;
    struct sl_loop loop_ = {};
    std::vector<std::unique_ptr<TestSource>> parts_;
    Numbers ran_, closed_;
};

TEST_F(EventLoop, ReadyDescriptorRunsSourceWithRevents)
{
    int ends[2];
    ASSERT_EQ(pipe(ends), 0);
    short seen = 0;
    add(1, ends[0])->act = [&](short ready) { seen = ready; };
    add(2);
    EXPECT_EQ(run_once(), Numbers{});
    ASSERT_EQ(write(ends[1], "x", 1), 1);
    EXPECT_EQ(run_once(-1), Numbers{1});
    EXPECT_EQ(seen, POLLIN);
    parts_[0]->source.events = 0;
    EXPECT_EQ(run_once(), Numbers{}) << "it waits for nothing";
    char byte;
    ASSERT_EQ(read(ends[0], &byte, 1), 1);
    close(ends[1]);
    EXPECT_EQ(run_once(-1), Numbers{1}) << "but a hang-up is always reported";
    EXPECT_EQ(seen, POLLHUP);
    close(ends[0]);
}

TEST_F(EventLoop, DeadlineEndsTheWaitAndRunsOnlyItsSource)
{
    uint64_t soon = sl_loop_now_ns() + 2000000;
    add(1, -1, soon)->act = [&](short ready) {
        EXPECT_EQ(ready, 0);
        parts_[0]->source.due_ns = UINT64_MAX;
    };
    add(2, -1, soon + 60000000000);
    EXPECT_EQ(run_once(-1), Numbers{1});
    EXPECT_GE(sl_loop_now_ns(), soon);
    EXPECT_EQ(run_once(), Numbers{});
}

TEST_F(EventLoop, CallbackMayAddAndRemoveSources)
{
    TestSource *second = nullptr;
    add(1, -1, 0)->act = [&](short) {
        if (second != nullptr)
            sl_loop_remove(&loop_, &second->source);
        second = nullptr;
        if (parts_.size() == 3)
            add(4, -1, 0);
    };
    second = add(2, -1, 0);
    add(3, -1, 0);
    EXPECT_EQ(run_once(), (Numbers{1, 3}));
    EXPECT_EQ(run_once(), (Numbers{1, 3, 4}));
}

TEST_F(EventLoop, WakeupFromOtherThreadRunsSubscribers)
{
    add(1, -1, UINT64_MAX, true);
    add(2);
    for (int i = 0; i < 20; i++) {
        std::thread other([&] { sl_wake_signal(&loop_.wake); });
        while (run_once(-1).empty()) {
        }
        EXPECT_EQ(ran_, Numbers{1});
        other.join();
    }
}

TEST_F(EventLoop, WakeupsAreCoalescedWithoutLoss)
{
    int published = 0, seen = 0, calls = 0;
    struct {
        struct sl_wake wake;
        int *calls;
    } counted = {loop_.wake, &calls};
    static void (*wake)(void *);
    static void *loop;
    wake = counted.wake.wake;
    loop = counted.wake.context;
    loop_.wake.context = &calls;
    loop_.wake.wake = [](void *context) {
        ++*static_cast<int *>(context);
        wake(loop);
    };
    add(1, -1, UINT64_MAX, true)->act = [&](short) { seen = published; };
    for (int i = 0; i < 100; i++, published++)
        sl_wake_signal(&loop_.wake);
    EXPECT_EQ(run_once(-1), Numbers{1});
    EXPECT_EQ(seen, 100);
    for (int i = 0; i < 100; i++, published++)
        sl_wake_signal(&loop_.wake);
    EXPECT_EQ(calls, 1) << "the loop polls without wakeups for a while";
    EXPECT_EQ(run_once(-1), Numbers{1});
    EXPECT_EQ(seen, 200);
    EXPECT_EQ(run_once(), Numbers{});
    sl_wake_signal(&loop_.wake);
    EXPECT_EQ(calls, 2);
    EXPECT_EQ(run_once(-1), Numbers{1});
}

TEST_F(EventLoop, FullTableRejectsSourceUntilSlotIsFreed)
{
    for (int i = 0; i < SL_LOOP_SOURCES_MAX; i++)
        add(i);
    struct sl_source more = {};
    EXPECT_EQ(sl_loop_add(&loop_, &more), -EMFILE);
    sl_loop_remove(&loop_, &parts_[7]->source);
    run_once();
    add(1000);
}

TEST_F(EventLoop, ClosesSourcesInReverseOrder)
{
    add(1);
    sl_loop_remove(&loop_, &add(2)->source);
    add(3);
    sl_loop_close(&loop_);
    EXPECT_EQ(closed_, (Numbers{3, 1}));
}

} // namespace
