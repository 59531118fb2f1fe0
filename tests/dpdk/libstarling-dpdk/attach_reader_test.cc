/* SPDX-License-Identifier: BSD-3-Clause */
/* RCU readers, and applications that use liburcu themselves. */
#include <starling/pool.h>
#include <starling/state.h>

#include <atomic>
#include <thread>

#include "dataplane/libstarling-dpdk/state.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/mirror.h"
#include "tests/embed/pools.h"

using namespace attach_test;

namespace
{
/* A thread that is registered with liburcu and not quiescent until the test releases it. */
class SlowReader
{
  public:
    SlowReader()
    {
        while (!has_begun_)
            std::this_thread::yield();
    }

    ~SlowReader()
    {
        end();
    }

    void end()
    {
        must_end_ = true;
        if (thread_.joinable())
            thread_.join();
    }

  private:
    std::atomic<bool> has_begun_{false}, must_end_{false};
    std::thread thread_{[this] {
        urcu_qsbr_register_thread();
        has_begun_ = true;
        while (!must_end_)
            std::this_thread::yield();
        urcu_qsbr_unregister_thread();
    }};
};

TEST_F(DpdkAttach, PoolRefreshNeverWaitsForReaders)
{
    form_cluster();
    sl_pool *pool_of_b;
    ASSERT_EQ(CreatePool(sl_dpdk_node(dpdk[1]), &pool_of_b, nullptr, true), 0);
    SlowReader reader;
    EXPECT_EQ(Refresh(pool_of_b), 1);
    const uint64_t held = PickFrom(pool_of_b, 1).id;
    ASSERT_EQ(sl_node_drain(sl_dpdk_node(dpdk[1]), 0, true), 0);
    EXPECT_TRUE(until([&] { return Refresh(pool_of_b) == -EAGAIN; }))
        << "the reader may hold the one before";
    EXPECT_EQ(PickFrom(pool_of_b, 1).id, held);
    reader.end();
    EXPECT_TRUE(until([&] { return Refresh(pool_of_b) == 1; }));
    sl_pool_destroy(pool_of_b);
}

TEST_F(DpdkAttach, QueuedWriteThatWaitsTooLongForReadersIsCounted)
{
    form_cluster();
    sl_write_queue *queue;
    const auto ignore = [](void *, const sl_write *, int) {};
    ASSERT_EQ(sl_write_queue_create(dpdk[0], 0, ignore, nullptr, &queue), 0);
    SlowReader reader;
    const std::string name = "k", values[] = {std::string(900, 'a'), std::string(900, 'b')};
    const sl_write writes[] = {SetWrite(name, values[0]), SetWrite(name, values[1])};
    EXPECT_TRUE(until([&] {
        while (sl_write_queue_enqueue_burst(queue, writes, 2) == 2) {
        }
        sl_write_queue_poll(queue);
        return Refusals(sl_dpdk_node(dpdk[0]), "write-timeout") > 0;
    }));
    EXPECT_GT(Refusals(sl_dpdk_node(dpdk[0]), "write-memory"), 0u);
}

/* ASan reports an RCU callback that runs after the pool is freed. */
TEST_F(DpdkAttach, PoolCanBeDestroyedRightAfterRefresh)
{
    form_cluster();
    for (int i = 0; i < 10; i++) {
        sl_pool *pool_of_b;
        ASSERT_EQ(sl_pool_create(sl_dpdk_node(dpdk[1]), nullptr, &pool_of_b), 0);
        EXPECT_EQ(Refresh(pool_of_b), 1);
        sl_pool_destroy(pool_of_b);
    }
}

TEST_F(DpdkAttach, TwoNodesCanShareOneThread)
{
    urcu_qsbr_unregister_thread();
    options[0].has_rcu = options[1].has_rcu = false;
    form_cluster();
    is_paused[1] = true;
    sl_dpdk_end(dpdk[1], 0);
    EXPECT_TRUE(until([&] { return !sees(0, "b"); })) << "the other goes on";
    sl_dpdk_end(dpdk[0], 0);
    EXPECT_EQ(urcu_qsbr_read_ongoing(), 0) << "the thread must no longer be an RCU reader";
    for (sl_dpdk *&one : dpdk) {
        sl_dpdk_detach(one);
        one = nullptr;
    }
    urcu_qsbr_register_thread();
}

class DpdkAttachTwoWorkers : public DpdkAttach
{
  protected:
    DpdkAttachTwoWorkers() : DpdkAttach(2)
    {
        options[0].workers = 2;
        options[0].has_rcu = false;
    }
};

TEST_F(DpdkAttachTwoWorkers, PausedWorkerDoesNotBlockRcuGracePeriod)
{
    urcu_qsbr_unregister_thread(); /* the node does that itself */
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    std::atomic<bool> sleeps{false}, must_end{false};
    std::thread other([&] {
        EXPECT_EQ(sl_dpdk_begin(dpdk[0], 1), 0);
        sl_dpdk_poll(dpdk[0], 1);
        sl_dpdk_pause(dpdk[0], 1);
        sleeps = true;
        while (!must_end)
            std::this_thread::yield();
        sl_dpdk_resume(dpdk[0]);
        EXPECT_NE(urcu_qsbr_read_ongoing(), 0);
        sl_dpdk_end(dpdk[0], 1);
    });
    while (!sleeps)
        std::this_thread::yield();
    urcu_qsbr_synchronize_rcu();
    EXPECT_EQ(dpdk[0]->runtime.workers[1]->load.polls, 0u)
        << "a paused worker must not appear stalled";
    must_end = true;
    other.join();
    sl_dpdk_detach(dpdk[0]);
    dpdk[0] = nullptr;
    urcu_qsbr_register_thread();
}

TEST_F(DpdkAttach, PreservesApplicationCallRcuData)
{
    call_rcu_data *own = urcu_qsbr_create_call_rcu_data(0, -1);
    urcu_qsbr_set_thread_call_rcu_data(own);
    form_cluster();
    EXPECT_EQ(urcu_qsbr_get_thread_call_rcu_data(), own);
    sl_dpdk_end(dpdk[1], 0);
    EXPECT_EQ(urcu_qsbr_get_thread_call_rcu_data(), own);
    ASSERT_EQ(sl_dpdk_begin(dpdk[1], 0), 0);
    urcu_qsbr_set_thread_call_rcu_data(nullptr);
    urcu_qsbr_call_rcu_data_free(own);
}
} // namespace
