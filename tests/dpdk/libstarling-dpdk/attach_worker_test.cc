/* SPDX-License-Identifier: BSD-3-Clause */
/* Embedded nodes with several workers. */
#include <atomic>
#include <thread>

#include "dataplane/libstarling-dpdk/state.h"
#include "ports/packet_io/device/rss.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"

using namespace attach_test;

namespace
{
class DpdkAttachWorkers : public DpdkAttach
{
  protected:
    DpdkAttachWorkers() : DpdkAttach(2)
    {
        options[0].workers = 2;
        is_paused[0] = true;
    }

    ~DpdkAttachWorkers() override
    {
        must_end = true;
        for (std::thread &thread : threads)
            thread.join();
        sl_dpdk_detach(dpdk[0]);
        dpdk[0] = nullptr;
    }

    void work(uint16_t worker)
    {
        if (options[0].has_rcu)
            urcu_qsbr_register_thread();
        EXPECT_EQ(sl_dpdk_begin(dpdk[0], worker), 0);
        while (!must_end) {
            if (worker != 0)
                receive(0, worker);
            sl_dpdk_poll(dpdk[0], worker);
            if (options[0].has_rcu)
                urcu_qsbr_quiescent_state();
            std::this_thread::yield();
        }
        sl_dpdk_end(dpdk[0], worker);
        if (options[0].has_rcu)
            urcu_qsbr_unregister_thread();
    }

    void expect_join_and_failure_detection()
    {
        ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
        for (uint16_t worker = 0; worker < 2; worker++)
            threads.emplace_back([this, worker] { work(worker); });
        start(1);
        join();
        ASSERT_TRUE(until([&] { return sees(0, "b") && sees(1, "a"); }));
        const uint64_t *ack_count = &dpdk[0]->runtime.workers[1]->counters.pings_answered;
        EXPECT_TRUE(until([&] { return __atomic_load_n(ack_count, __ATOMIC_RELAXED) > 10; }));
        EXPECT_TRUE(sees(1, "a"));
        urcu_qsbr_synchronize_rcu(); /* ends because the workers report quiescent states */
        is_paused[1] = true;
        EXPECT_TRUE(until([&] { return !sees(0, "b"); }));
    }

    std::atomic<bool> must_end{false};
    std::vector<std::thread> threads;
};

TEST_F(DpdkAttachWorkers, WorksWithoutRxOnWorker0)
{
    options[0].has_rcu = false;
    expect_join_and_failure_detection();
}

TEST_F(DpdkAttachWorkers, WorksWithApplicationRcuThreads)
{
    expect_join_and_failure_detection();
}

class DpdkAttachTwoQueues : public DpdkAttach
{
  protected:
    DpdkAttachTwoQueues() : DpdkAttach(2)
    {
        options[0].workers = 2;
    }
};

TEST_F(DpdkAttachTwoQueues, StoppedWorkerIsNotTreatedAsStalled)
{
    start(0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 1), 0);
    sl_dpdk_poll(dpdk[0], 1);
    const uint64_t &polls = dpdk[0]->runtime.workers[1]->load.polls;
    EXPECT_EQ(polls, 1u);
    sl_dpdk_end(dpdk[0], 1);
    EXPECT_EQ(polls, 0u) << "as before it began";
}

TEST_F(DpdkAttachTwoQueues, OnlyWorker0DisciplinesClock)
{
    start(0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 1), 0);
    uint64_t &kept_tsc = dpdk[0]->runtime.clock.discipline.last.tsc;
    const uint64_t before = kept_tsc -= 2 * rte_get_tsc_hz();
    for (int i = 0; i < 100; i++)
        sl_dpdk_poll(dpdk[0], 1);
    EXPECT_EQ(kept_tsc, before);
    EXPECT_TRUE(until([&] { return kept_tsc != before; }));
    sl_dpdk_end(dpdk[0], 1);
}

TEST_F(DpdkAttachTwoQueues, StopWithQueuedPacketsDoesNotLeak)
{
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 1), 0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
    const Bytes request = arp(1, PEER_MAC, PEER_V4, Bytes(6), MY_V4);
    rte_mbuf *m = pool.allocate(ethernet(BROADCAST_MAC, PEER_MAC, 0x0806, request));
    ASSERT_EQ(sl_node_join(sl_dpdk_node(dpdk[0]), 0, &endpoint[1], 1), 0);
    sl_dpdk_poll(dpdk[0], 0); /* now a packet waits for the seed's MAC address */
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 1, &m, 1), 0);
    sl_dpdk_end(dpdk[0], 0);
    sl_dpdk_end(dpdk[0], 1);
    sl_dpdk_detach(dpdk[0]);
    dpdk[0] = nullptr; /* ~MbufPool detects leaks. */
}

/* Each worker has its own UDP source port. */
TEST_F(DpdkAttachTwoQueues, ConsumesWorkerAndEcmpUdpPorts)
{
    options[0].resolve = [](void *, const uint8_t *, uint8_t *) { return false; };
    options[0].v4.prefix_bits = 0;
    start(0);
    rte_mbuf *burst[5];
    for (uint16_t i = 0; i < 5; i++)
        burst[i] = pool.allocate(datagram(from_peer(MY_V4), 1, SL_UDP_PORT + i, {1}));
    ASSERT_EQ(sl_dpdk_rx(dpdk[0], 0, burst, 5), 1);
    EXPECT_EQ(mbuf_bytes(burst[0]), datagram(from_peer(MY_V4), 1, SL_UDP_PORT + 4, {1}));
    rte_pktmbuf_free(burst[0]);
}

/* The null PMD supports RSS configuration. */
TEST_F(DpdkAttachTwoQueues, UsesRssAwareSourcePorts)
{
    ASSERT_EQ(rte_eal_hotplug_add("vdev", "net_null0", ""), 0);
    ASSERT_EQ(rte_eth_dev_get_port_by_name("net_null0", &options[0].port_id), 0);
    rte_eth_dev_info info;
    rte_eth_conf conf = {};
    EXPECT_EQ(rte_eth_dev_info_get(options[0].port_id, &info), 0);
    sl_steer_configure_rss(&conf, &info, 2);
    ASSERT_EQ(rte_eth_dev_configure(options[0].port_id, 2, 2, &conf), 0);
    start(0);
    const sl_net &net = dpdk[0]->runtime.net;
    ASSERT_NE(net.rss, nullptr);
    EXPECT_EQ(net.udp_ports, net.rss->ports);
    sl_dpdk_end(dpdk[0], 0);
    sl_dpdk_detach(dpdk[0]);
    dpdk[0] = nullptr;
    rte_eal_hotplug_remove("vdev", "net_null0");
}

TEST_F(DpdkAttachTwoQueues, TransmitCallbackGetsWorkerIndex)
{
    std::vector<uint16_t> workers;
    options[0].context = &workers;
    options[0].transmit = [](void *context, uint16_t worker, rte_mbuf **packets, uint16_t count) {
        static_cast<std::vector<uint16_t> *>(context)->push_back(worker);
        rte_pktmbuf_free_bulk(packets, count);
        return count;
    };
    start(0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 1), 0);
    rte_mbuf *m = pool.allocate(ping(0));
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 1, &m, 1), 0);
    sl_dpdk_poll(dpdk[0], 1);
    EXPECT_EQ(workers, std::vector<uint16_t>{1});
    sl_dpdk_end(dpdk[0], 1);
}

TEST_F(DpdkAttach, WorkerCanRestart)
{
    form_cluster();
    sl_dpdk_end(dpdk[0], 0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
    is_paused[1] = true;
    EXPECT_TRUE(until([&] { return !sees(0, "b"); }));
}

TEST_F(DpdkAttach, WorkerStartCanBeRetriedAfterEnobufs)
{
    urcu_qsbr_unregister_thread();
    options[0].has_rcu = false;
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    rte_mempool *inputs = dpdk[0]->runtime.handoff.inputs;
    std::vector<void *> allocated;
    for (void *input; rte_mempool_get(inputs, &input) == 0;)
        allocated.push_back(input);
    EXPECT_EQ(sl_dpdk_begin(dpdk[0], 0), -ENOBUFS);
    for (void *input : allocated)
        rte_mempool_put(inputs, input);
    EXPECT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
    sl_dpdk_end(dpdk[0], 0);
    sl_dpdk_detach(dpdk[0]);
    dpdk[0] = nullptr;
    urcu_qsbr_register_thread();
}
} // namespace
