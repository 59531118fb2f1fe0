/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls that modify an attached node, from different threads and lifecycle phases. */
#include <starling/state.h>

#include <atomic>
#include <thread>

#include "dataplane/libstarling-dpdk/state.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/keys.h"

using namespace attach_test;

namespace
{
class DpdkAttachStateChange : public DpdkAttach
{
  protected:
    sl_node *a()
    {
        return sl_dpdk_node(dpdk[0]);
    }

    int set(const char *key)
    {
        return SetNumber(a(), 0, key, 42, 0);
    }

    /* Only the engine can tell that this write fails. */
    int set_oversized()
    {
        static const char text[SL_VALUE_BYTES_MAX] = "";
        return sl_node_set(a(), 0, text, SL_KEY_BYTES_MAX, text, sizeof(text), 0);
    }

    bool has(const char *key)
    {
        int64_t value;
        return GetNumber(a(), sl_node_member_id(a(), "a"), key, &value) == 0 && value == 42;
    }

    /* Retry on timeout, because worker 0 may be descheduled for any length of time. */
    static int retry_on_timeout(const std::function<int()> &change)
    {
        int rc;
        while ((rc = change()) == -ETIMEDOUT)
            continue;
        return rc;
    }

    /* Runs in another thread, while this one is worker 0. */
    int run_on_other_thread(const std::function<int()> &change)
    {
        std::atomic<bool> is_done{false};
        int rc = 0;
        std::thread other([&] {
            rc = retry_on_timeout(change);
            is_done = true;
        });
        EXPECT_TRUE(until([&] { return is_done.load(); }));
        other.join();
        return rc;
    }
};

TEST_F(DpdkAttachStateChange, AppliesImmediatelyOnWorker0)
{
    start(0);
    EXPECT_EQ(set("load"), 0);
    EXPECT_TRUE(has("load"));
    EXPECT_EQ(set_oversized(), -EMSGSIZE);
    int rc = 0, count = 0;
    for (; rc == 0 && count < 100000; count++)
        rc = set(std::to_string(count).c_str());
    EXPECT_EQ(rc, -EDQUOT);
    EXPECT_TRUE(has(std::to_string(count - 2).c_str())) << "accepted writes must be stored";
    EXPECT_EQ(sl_node_leave(a(), 0), 0);
    EXPECT_EQ(sl_node_leave(a(), 0), -EALREADY);
}

TEST_F(DpdkAttachStateChange, RunsOnCallerBeforeWorkersStart)
{
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    EXPECT_EQ(set("load"), 0);
    EXPECT_EQ(set_oversized(), -EMSGSIZE);
    EXPECT_EQ(sl_node_join(a(), 0, &endpoint[1], 1), 0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
    EXPECT_TRUE(has("load"));
    start(1);
    EXPECT_TRUE(until([&] { return sees(0, "b") && sees(1, "a"); }));
}

/* Packets that the node would send are dropped, and none leaks (~MbufPool). */
TEST_F(DpdkAttachStateChange, RunsOnCallerAfterWorkersStop)
{
    form_cluster();
    sl_dpdk_end(dpdk[0], 0);
    EXPECT_EQ(sl_node_leave(a(), 0), 0);
    EXPECT_EQ(sl_node_leave(a(), 0), -EALREADY);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
}

TEST_F(DpdkAttachStateChange, CallFromOtherThreadBlocksUntilChangeIsApplied)
{
    start(0);
    EXPECT_EQ(run_on_other_thread([&] { return set("load"); }), 0);
    EXPECT_TRUE(has("load"));
    EXPECT_EQ(run_on_other_thread([&] { return set_oversized(); }), -EMSGSIZE);
}

TEST_F(DpdkAttachStateChange, ConcurrentChangesAllApply)
{
    constexpr int THREADS = 4, KEYS = 50;
    start(0);
    std::atomic<int> good{0}, ended{0};
    std::vector<std::thread> threads;
    for (int t = 0; t < THREADS; t++)
        threads.emplace_back([&, t] {
            for (int i = 0; i < KEYS; i++)
                good += retry_on_timeout([&] {
                            return set((std::to_string(t) + "/" + std::to_string(i)).c_str());
                        }) == 0;
            ended++;
        });
    EXPECT_TRUE(until([&] { return ended == THREADS; }));
    for (std::thread &thread : threads)
        thread.join();
    EXPECT_EQ(good, THREADS * KEYS);
    EXPECT_TRUE(has("3/49"));
}

TEST_F(DpdkAttachStateChange, TimedOutChangeMayApplyLater)
{
    options[0].has_control_loop = true; /* a control thread would queue commands too */
    start(0);                           /* this thread does not poll meanwhile */
    std::atomic<int> late{0}, refused{0};
    std::vector<std::thread> threads;
    for (int i = 0; i < SL_COMMANDS_MAX; i++)
        threads.emplace_back([&] { late += set("load") == -ETIMEDOUT; });
    for (std::thread &thread : threads)
        thread.join();
    EXPECT_EQ(late, SL_COMMANDS_MAX);
    std::thread([&] { refused = set("load"); }).join();
    EXPECT_EQ(refused, -EAGAIN);
    EXPECT_EQ(Refusals(a(), "command-queue"), 1u);
    EXPECT_FALSE(has("load"));
    EXPECT_TRUE(until([&] { return has("load"); }));
    EXPECT_EQ(run_on_other_thread([&] { return set_oversized(); }), -EMSGSIZE) << "not the old 0";
    EXPECT_EQ(Refusals(a(), "packet-size"), 1u);
}

/* The node is not reentrant, so it must be marked busy during the transmit callback. */
TEST_F(DpdkAttachStateChange, TransmitCallbackRunsUnderReentrancyGuard)
{
    static unsigned calls;
    calls = 0;
    options[0].context = &dpdk[0];
    options[0].transmit = [](void *context, uint16_t, rte_mbuf **packets, uint16_t count) {
        EXPECT_TRUE((*static_cast<sl_dpdk **>(context))->runtime.workers[0]->is_inside);
        rte_pktmbuf_free_bulk(packets, count);
        calls++;
        return count;
    };
    start(0);
    EXPECT_TRUE(until([] { return calls > 0; }));
    EXPECT_FALSE(dpdk[0]->runtime.workers[0]->is_inside);
    std::vector<rte_mbuf *> burst;
    for (unsigned i = 0; i < 32; i++)
        burst.push_back(pool.allocate(ping(0)));
    calls = 0;
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 0, burst.data(), 32), 0);
    EXPECT_GT(calls, 0u) << "a full burst of replies is sent immediately";
    rte_mbuf *m = pool.allocate(ping(0));
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 0, &m, 1), 0); /* The reply is flushed at teardown. */
}

TEST_F(DpdkAttachStateChange, PendingChangeAppliesWhenWorker0Stops)
{
    start(0);
    std::atomic<int> rc{1};
    std::thread other([&] { rc = retry_on_timeout([&] { return set("load"); }); });
    const uint64_t *submitted = &dpdk[0]->runtime.commands.submitted;
    while (__atomic_load_n(submitted, __ATOMIC_ACQUIRE) == 0)
        std::this_thread::yield();
    sl_dpdk_end(dpdk[0], 0);
    other.join();
    EXPECT_EQ(rc, 0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
    EXPECT_TRUE(has("load"));
}
} // namespace
