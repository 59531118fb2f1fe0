/* SPDX-License-Identifier: BSD-3-Clause */
/* Two complete nodes in one process, on separate lcores, connected by ring ports. */
#define SL_TEST_LCORES "(0-6)@0"
#include "dataplane/datapath/runtime.h"

#include <urcu/urcu-qsbr.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <thread>

#include "lib/host/kv_state.h"
#include "lib/host/tags.h"
#include "tests/dpdk/eal_environment.h"
#include "tests/dpdk/test_node.h"

namespace
{
/* Time after which the test stops waiting for an event; not a limit on speed. */
constexpr auto TIMEOUT = std::chrono::seconds(60);

bool await(const std::function<bool()> &condition)
{
    auto end = std::chrono::steady_clock::now() + TIMEOUT;
    while (!condition()) {
        if (std::chrono::steady_clock::now() > end)
            return false;
        std::this_thread::yield();
    }
    return true;
}

class Runtime : public testing::TestWithParam<unsigned>
{
  protected:
    Runtime()
    {
        urcu_qsbr_register_thread();
        urcu_qsbr_thread_offline();
        unsigned workers = GetParam();
        ports = std::make_unique<CrossedPorts>(pool.get(), (uint16_t)workers);
        for (unsigned i = 0; i < 2; i++) {
            node[i] =
                std::make_unique<TestNode>("n" + std::to_string(i), ports->port[i], pool.get(),
                                           (uint8_t)(i + 1), workers, 1 + i * workers);
            EXPECT_EQ(sl_runtime_launch_workers(&node[i]->runtime), 0);
        }
    }

    ~Runtime() override
    {
        node[0].reset();
        node[1].reset();
        ports.reset();
        urcu_qsbr_unregister_thread();
    }

    /* Run a command on node i and return its result. */
    int run_command(int i, sl_command_run_fn run, const void *arguments = nullptr,
                    uint32_t bytes = 0)
    {
        int rc = 1;
        sl_command_ring *ring = &node[i]->runtime.commands;
        sl_command command = {run,
                              arguments,
                              bytes,
                              [](void *context, uint64_t, int result) { *static_cast<int *>(context) = result; },
                              &rc,
                              0};
        EXPECT_EQ(sl_command_submit(ring, &command), 0);
        EXPECT_TRUE(await([&] {
            sl_command_deliver_results(ring);
            return rc != 1;
        }));
        return rc;
    }

    int run_join(int i, const sl_endpoint *seed = nullptr)
    {
        auto run = [](sl_engine *engine, uint64_t now_ns, const void *seeds, uint32_t bytes) {
            return sl_engine_join(engine, now_ns, static_cast<const sl_endpoint *>(seeds),
                                  bytes / (uint32_t)sizeof(sl_endpoint));
        };
        return run_command(i, run, seed, seed != nullptr ? sizeof(*seed) : 0);
    }

    uint64_t word(int i, uint64_t id)
    {
        urcu_qsbr_thread_online();
        uint64_t held = sl_view_word(sl_engine_view(node[i]->runtime.loop.engine), id);
        urcu_qsbr_thread_offline();
        return held;
    }

    std::string tags(int i, int peer)
    {
        char text[SL_TAGS_BYTES_MAX + 1];
        urcu_qsbr_thread_online();
        (void)sl_member_read_tags(node[i]->runtime.loop.engine, node[peer]->id(), 0, text);
        urcu_qsbr_thread_offline();
        return text;
    }

    bool sees(int i, int peer, sl_status status)
    {
        uint64_t held = word(i, node[peer]->id());
        return held != 0 && sl_word_status(held) == status;
    }

    void join()
    {
        ASSERT_EQ(run_join(0), 0);
        ASSERT_EQ(run_join(1, &node[0]->config.v4), 0);
        ASSERT_TRUE(await([&] { return sees(0, 1, SL_ALIVE) && sees(1, 0, SL_ALIVE); }));
    }

    PacketPool pool;
    std::unique_ptr<CrossedPorts> ports;
    std::unique_ptr<TestNode> node[2];
};

TEST_P(Runtime, TwoNodesJoinAndProbe)
{
    join();
    const sl_histogram *rtt = sl_engine_probe_rtt(node[0]->runtime.loop.engine);
    EXPECT_TRUE(await([&] { return sl_histogram_total(rtt) > 3; })) << "probes are answered";
}

TEST_P(Runtime, LeavingNodeIsMarkedLeft)
{
    join();
    ASSERT_EQ(run_command(1, sl_command_leave), 0);
    EXPECT_TRUE(await([&] { return sees(0, 1, SL_LEFT); }));
    EXPECT_EQ(run_command(1, sl_command_leave), -EALREADY);
}

TEST_P(Runtime, TagsPropagateToPeer)
{
    join();
    ASSERT_EQ(run_command(1, sl_tags_replace, "role=edge", 9), 0);
    EXPECT_TRUE(await([&] { return tags(0, 1) == "role=edge"; }));
    ASSERT_EQ(run_command(1, sl_command_leave), 0);
    EXPECT_EQ(run_command(1, sl_tags_replace, "role=edge", 9), -ESHUTDOWN);
}

TEST_P(Runtime, StoppedNodeIsDeclaredDead)
{
    join();
    sl_runtime_stop(&node[1]->runtime);
    EXPECT_TRUE(await([&] { return sees(0, 1, SL_DEAD); }));
}

TEST_P(Runtime, StopWhileJoiningLeaksNoMbufs)
{
    sl_endpoint nobody = node[0]->config.v4;
    nobody.ip[15] = 77;
    ASSERT_EQ(run_join(0, &nobody), 0);
    const sl_counters *counters = sl_engine_counters(node[0]->runtime.loop.engine);
    EXPECT_TRUE(await([&] {
        uint64_t sent = 0;
        for (const uint64_t &frames : counters->tx_frames)
            sent += __atomic_load_n(&frames, __ATOMIC_RELAXED);
        return sent > 0;
    }));
    /* The fixture closes everything; then the pool checks that no mbuf is missing. */
}

TEST_P(Runtime, IdleWorkerRecordsSleepTime)
{
    const sl_worker_load *load = &node[0]->runtime.workers[0]->load;
    EXPECT_TRUE(await([&] {
        return __atomic_load_n(&load->asleep_ns, __ATOMIC_RELAXED) > 0 &&
               __atomic_load_n(&load->empty_polls, __ATOMIC_RELAXED) > 0;
    })) << "an idle node sleeps";
}

/* Busy-polling lcores never go RCU-offline, so they must report quiescent states. */
TEST(BusyRuntime, RcuGracePeriodEndsWhileBusyPolling)
{
    urcu_qsbr_register_thread();
    urcu_qsbr_thread_offline();
    {
        PacketPool pool;
        CrossedPorts ports(pool.get(), 1);
        TestNode node("busy", ports.port[0], pool.get(), 1, 1, 1, {}, true);
        ASSERT_EQ(sl_runtime_launch_workers(&node.runtime), 0);
        const sl_worker_load *load = &node.runtime.workers[0]->load;
        ASSERT_TRUE(await([&] { return __atomic_load_n(&load->polls, __ATOMIC_RELAXED) > 0; }));
        std::atomic<bool> ended{false};
        std::thread waiter([&] {
            urcu_qsbr_synchronize_rcu();
            ended = true;
        });
        EXPECT_TRUE(await([&] { return ended.load(); }));
        sl_runtime_stop(&node.runtime); /* Unblocks the waiter if the test failed. */
        waiter.join();
    }
    urcu_qsbr_unregister_thread();
}

INSTANTIATE_TEST_SUITE_P(OneCore, Runtime, testing::Values(1u));
INSTANTIATE_TEST_SUITE_P(ThreeWorkers, Runtime, testing::Values(3u));
} // namespace
