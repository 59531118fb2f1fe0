/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's background driver calls must not overlap the application's control of its port. */
#include <dlfcn.h>

#include <atomic>
#include <thread>

#include "dataplane/libstarling-dpdk/state.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/embed/active_alarms.h"

using namespace attach_test;

namespace
{
/* Several sampling intervals. A slow machine can only hide a fault, not cause a failure. */
constexpr auto DRIVER_DELAY = std::chrono::milliseconds(150);

std::atomic<int> slow_port{-1};
std::atomic<unsigned> calls_started, calls_finished;

/* Uses net_null, because net_ring is not sampled. */
class DpdkAttachStatsSampler : public DpdkAttach
{
  protected:
    void SetUp() override
    {
        const rte_eth_conf conf = {};
        uint16_t &port = options[0].port_id;
        if (rte_eal_hotplug_add("vdev", "net_null0", "no-rx=1") != 0)
            GTEST_SKIP() << "DPDK has no net_null driver";
        ASSERT_EQ(rte_eth_dev_get_port_by_name("net_null0", &port), 0);
        ASSERT_EQ(rte_eth_dev_configure(port, 1, 1, &conf), 0);
        ASSERT_EQ(rte_eth_rx_queue_setup(port, 0, 64, 0, nullptr, pool.get()), 0);
        ASSERT_EQ(rte_eth_tx_queue_setup(port, 0, 64, 0, nullptr), 0);
        ASSERT_EQ(rte_eth_dev_start(port), 0);
        ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
        slow_port = port;
    }

    void TearDown() override
    {
        slow_port = -1;
        sl_dpdk_detach(dpdk[0]);
        dpdk[0] = nullptr;
        rte_eal_hotplug_remove("vdev", "net_null0");
    }

    static void expect_driver_idle()
    {
        const unsigned finished = calls_finished;
        std::this_thread::sleep_for(DRIVER_DELAY);
        EXPECT_EQ(calls_started, finished);
    }
};

TEST_F(DpdkAttachStatsSampler, DriverIsPolledOnlyWhileFirstWorkerIsRunning)
{
    expect_driver_idle();
    for (int round = 0; round < 2; round++) {
        const unsigned before = calls_started;
        ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
        ASSERT_TRUE(until([&] { return calls_started > before; }));
        sl_dpdk_end(dpdk[0], 0);
        expect_driver_idle();
        ASSERT_EQ(rte_eth_dev_stop(options[0].port_id), 0);
        ASSERT_EQ(rte_eth_dev_start(options[0].port_id), 0);
    }
}

TEST_F(DpdkAttach, DeafPortRaisesAlarmUntilApplicationRecoversIt)
{
    const auto has_alarm = [&] {
        return AlarmText(sl_dpdk_node(dpdk[0]), "link-down").contains("the device");
    };
    form_cluster();
    ASSERT_TRUE(until([&] { return dpdk[0]->runtime.loop.watch.deaf[0].tx == SL_DEAF_TX_WORKED; }));
    auto &ops = rte_eth_fp_ops[options[0].port_id];
    const auto working = ops;
    ops.rx_pkt_burst = [](void *, rte_mbuf **, uint16_t) -> uint16_t { return 0; };
    ops.tx_pkt_burst = [](void *, rte_mbuf **packets, uint16_t count) {
        rte_pktmbuf_free_bulk(packets, count);
        return count;
    };
    EXPECT_TRUE(until(has_alarm));
    ops.rx_pkt_burst = working.rx_pkt_burst;
    ops.tx_pkt_burst = working.tx_pkt_burst;
    EXPECT_TRUE(until([&] { return !has_alarm(); }));
}
} // namespace

/* Overrides DPDK's function for the library. */
extern "C" int rte_eth_stats_get(uint16_t port, rte_eth_stats *stats)
{
    static const auto real =
        reinterpret_cast<decltype(&rte_eth_stats_get)>(dlsym(RTLD_NEXT, "rte_eth_stats_get"));
    if (port == slow_port) {
        calls_started++;
        std::this_thread::sleep_for(DRIVER_DELAY);
        calls_finished++;
    }
    return real(port, stats);
}
