/* SPDX-License-Identifier: BSD-3-Clause */
/* An embedded node must survive API misuse and never terminate or disturb the application. */
#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

#include "lib/gossip/node/core.h"
#include "tests/dpdk/libstarling-dpdk/attach_guest_fixture.h"

using namespace attach_test;

namespace
{
/* Returns each thread's blocked signal mask, keyed by thread ID. */
std::map<std::string, uint64_t> blocked_signals()
{
    std::map<std::string, uint64_t> masks;
    for (const auto &task : std::filesystem::directory_iterator("/proc/self/task")) {
        std::ifstream status(task.path() / "status");
        for (std::string line; std::getline(status, line);) {
            if (line.rfind("SigBlk:", 0) == 0)
                masks[task.path().filename()] = std::stoull(line.substr(7), nullptr, 16);
        }
    }
    return masks;
}

TEST_F(DpdkAttachApi, RejectsNullArguments)
{
    sl_pool *all;
    uint8_t mac[6];
    EXPECT_EQ(sl_dpdk_attach(nullptr, &dpdk[0], nullptr), -EINVAL);
    EXPECT_EQ(sl_dpdk_attach(&options[0], nullptr, nullptr), -EINVAL);
    expect_all_refused(nullptr, nullptr);
    EXPECT_EQ(sl_dpdk_detach(nullptr), 0);
    form_cluster();
    sl_node *a = sl_dpdk_node(dpdk[0]);
    ASSERT_EQ(sl_pool_create(a, nullptr, &all), 0);
    ASSERT_EQ(Refresh(all), 1);
    ExpectNullRefused(a, all, sl_node_member_id(a, "b"));
    EXPECT_FALSE(sl_dpdk_mac(dpdk[0], nullptr, mac) || sl_dpdk_mac(dpdk[0], &endpoint[1], nullptr));
    EXPECT_EQ(sl_pool_destroy(all), 0);
}

TEST_F(DpdkAttachApi, RejectsCallsAfterDetach)
{
    sl_pool *all;
    form_cluster();
    ASSERT_EQ(sl_pool_create(sl_dpdk_node(dpdk[0]), nullptr, &all), 0);
    ASSERT_EQ(Refresh(all), 1);
    EXPECT_EQ(sl_dpdk_detach(dpdk[0]), 0) << "it ends this thread's worker itself";
    EXPECT_EQ(sl_pool_refresh(all), -EBADF);
    EXPECT_EQ(sl_pool_destroy(all), 0);
    expect_all_refused(dpdk[0], all);
    EXPECT_EQ(sl_dpdk_detach(dpdk[0]), -EBADF);
}

TEST_F(DpdkAttachApi, RejectsWorkerCallsFromWrongThread)
{
    sl_pool *kept = nullptr;
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    for (uint16_t worker : {0, 1, SL_DPDK_WORKERS_MAX, UINT16_MAX})
        expect_nothing_done(dpdk[0], worker);
    EXPECT_EQ(sl_dpdk_control(dpdk[0], 0), -EINVAL);
    std::thread([&] { /* a thread that is not registered with liburcu */
                      sl_pool *own;
                      ASSERT_EQ(CreatePool(sl_dpdk_node(dpdk[0]), &own, nullptr, true), 0);
                      EXPECT_EQ(Refresh(own), 1);
                      kept = own;
    })
        .join();
    EXPECT_EQ(sl_pool_destroy(kept), 0);
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
    EXPECT_EQ(sl_dpdk_begin(dpdk[0], 0), -EALREADY);
    std::thread([&] {
        EXPECT_EQ(sl_dpdk_begin(dpdk[0], 0), -EBUSY);
        expect_nothing_done(dpdk[0], 0);
        EXPECT_EQ(sl_dpdk_detach(dpdk[0]), -EBUSY);
    }).join();
    start(1);
    join();
    EXPECT_TRUE(until([&] { return sees(0, "b"); }));
}

TEST_F(DpdkAttachApi, RejectsCallsFromTransmitCallback)
{
    static unsigned calls;
    calls = 0;
    options[0].context = &dpdk[0];
    options[0].transmit = [](void *context, uint16_t, rte_mbuf **packets, uint16_t count) {
        sl_dpdk *one = *static_cast<sl_dpdk **>(context);
        EXPECT_EQ(sl_node_leave(sl_dpdk_node(one), 0), -EDEADLK);
        EXPECT_FALSE(sl_dpdk_poll(one, 0));
        EXPECT_EQ(sl_dpdk_detach(one), -EDEADLK);
        rte_pktmbuf_free_bulk(packets, count);
        calls++;
        return count;
    };
    start(0);
    EXPECT_TRUE(until([] { return calls > 0; }));
}

/* The node's background threads must not access memory that rte_eal_cleanup() frees. */
TEST_F(DpdkAttachApi, RejectsCallsAfterEalCleanup)
{
    GTEST_FLAG_SET(death_test_style, "threadsafe"); /* with an EAL of its own */
    options[0].log = [](void *, int, const char *) {};
    start(0);
    const auto end = [&] {
        rte_eal_cleanup();
        sl_dpdk_poll(dpdk[0], 0);
        ExpectAllRefused(sl_dpdk_node(dpdk[0]), nullptr);
        sl_dpdk_end(dpdk[0], 0);
        _exit(HasFailure() || !has_failed_because("closed") || sl_dpdk_detach(dpdk[0]) != 0);
    };
    EXPECT_EXIT(end(), testing::ExitedWithCode(0), "");
}

TEST_F(DpdkAttachApi, FailedAssertionStopsNodeButAllowsReattach)
{
    form_cluster();
    break_engine();
    EXPECT_TRUE(until([&] { return !sees(1, "a"); }));
    EXPECT_TRUE(has_failed_because("assertion failed"));
    EXPECT_TRUE(sees(0, "b")) << "its view stays as it was";
    EXPECT_EQ(sl_node_leave(sl_dpdk_node(dpdk[0]), 0), -ENOTRECOVERABLE);
    EXPECT_EQ(sl_dpdk_detach(dpdk[0]), 0);
    start(0);
    ASSERT_EQ(sl_node_join(sl_dpdk_node(dpdk[0]), 0, &endpoint[1], 1), 0);
    EXPECT_TRUE(until([&] { return sees(1, "a"); }));
}

TEST_F(DpdkAttachApi, FailedNodeDoesNotBlockRcuGracePeriod)
{
    std::atomic<bool> is_over{false};
    urcu_qsbr_unregister_thread(); /* the node does that itself */
    options[0].has_rcu = false;
    start(0);
    break_engine();
    EXPECT_EQ(sl_node_leave(sl_dpdk_node(dpdk[0]), 0), -ENOTRECOVERABLE);
    std::thread other([&] { urcu_qsbr_synchronize_rcu(), is_over = true; });
    while (!is_over)
        sl_dpdk_poll(dpdk[0], 0);
    other.join();
    EXPECT_EQ(sl_dpdk_detach(dpdk[0]), 0);
    urcu_qsbr_register_thread();
}

TEST_F(DpdkAttachApi, OtherThreadsMayUseTxQueueIfTransmitCallbackIsSet)
{
    options[0].transmit = [](void *, uint16_t, rte_mbuf **packets, uint16_t count) {
        return rte_pktmbuf_free_bulk(packets, count), count;
    };
    start(0);
    rte_mbuf *m = pool.allocate(datagram(from_peer("10.0.0.9"), 1, 80, {2}));
    std::thread([&] { EXPECT_EQ(rte_eth_tx_burst(options[0].port_id, 0, &m, 1), 1); }).join();
    EXPECT_TRUE(reasons.empty());
}

TEST_F(DpdkAttachApi, FailedNodeDoesNotFlushOnWorkerEnd)
{
    static unsigned calls;
    options[0].transmit = [](void *, uint16_t, rte_mbuf **, uint16_t) -> uint16_t {
        return calls++, 0; /* the packets keep waiting */
    };
    start(0);
    calls = 0;
    ASSERT_TRUE(until([] { return calls > 0; }));
    break_engine();
    EXPECT_EQ(sl_node_leave(sl_dpdk_node(dpdk[0]), 0), -ENOTRECOVERABLE);
    calls = 0;
    sl_dpdk_end(dpdk[0], 0);
    EXPECT_EQ(calls, 0u);
}

TEST_F(DpdkAttachApi, RejectsDetachFromFailureCallback)
{
    static int result;
    result = 1;
    node[0].context = &dpdk[0];
    node[0].failed = [](void *one, const char *) { result = sl_dpdk_detach(*(sl_dpdk **)one); };
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    break_engine();
    EXPECT_EQ(sl_node_leave(sl_dpdk_node(dpdk[0]), 0), -ENOTRECOVERABLE);
    EXPECT_EQ(result, -EDEADLK);
}

/* An application that uses signalfd dies if any thread leaves the signal unblocked. */
TEST_F(DpdkAttachApi, LibraryThreadsBlockSignals)
{
    const auto before = blocked_signals();
    options[0].log = [](void *, int, const char *) {};
    start(0);
    const auto after = blocked_signals();
    EXPECT_GT(after.size(), before.size());
    for (const auto &[thread, mask] : after) {
        if (before.count(thread) == 0) {
            EXPECT_NE(mask & 1 << (SIGTERM - 1), 0u);
        }
    }
    EXPECT_EQ(after.at(std::to_string(gettid())), before.at(std::to_string(gettid())));
}

TEST_F(DpdkAttachApi, OtherThreadsMayUseTxQueueWhileWorkerIsStopped)
{
    const auto send_elsewhere = [&] {
        rte_mbuf *m = pool.allocate(datagram(from_peer("10.0.0.9"), 1, 80, {2}));
        std::thread([&] { EXPECT_EQ(rte_eth_tx_burst(options[0].port_id, 0, &m, 1), 1); }).join();
    };
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    send_elsewhere();
    ASSERT_EQ(sl_dpdk_begin(dpdk[0], 0), 0);
    std::thread([&] { rte_eth_tx_burst(options[0].port_id, 0, nullptr, 0); }).join();
    sl_dpdk_end(dpdk[0], 0);
    send_elsewhere();
    EXPECT_TRUE(reasons.empty());
}

TEST_F(DpdkAttachApi, OtherThreadSendingOnNodeTxQueueIsFatalButOtherQueuesAreFree)
{
    const auto send_elsewhere = [&](uint16_t queue) {
        rte_mbuf *m = pool.allocate(datagram(from_peer("10.0.0.9"), 1, 80, {2}));
        std::thread([&] {
            EXPECT_EQ(rte_eth_tx_burst(options[0].port_id, queue, &m, 1), 1);
        }).join();
    };
    char errbuf[SL_ERRBUF_SIZE];
    options[0].first_queue = 2;
    EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], errbuf), -EINVAL);
    EXPECT_NE(strstr(errbuf, "first_queue"), nullptr);
    options[0].first_queue = 1;
    form_cluster();
    rte_mbuf *m = nullptr;
    is_paused[1] = true;
    EXPECT_TRUE(until([&] { return m || rte_eth_rx_burst(options[1].port_id, 1, &m, 1) == 1; }));
    rte_pktmbuf_free(m);
    send_elsewhere(0);
    EXPECT_TRUE(reasons.empty());
    send_elsewhere(1);
    EXPECT_TRUE(has_failed_because("TX queue 1"));
}

TEST_F(DpdkAttachApi, StaysUpWhenPolledOnlyAtDeadlines)
{
    form_cluster();
    is_paused[0] = true;
    unsigned polls = 0, rounds = 0;
    const uint64_t *ack_count = &dpdk[1]->runtime.workers[0]->counters.pings_answered;
    const uint64_t before = *ack_count;
    EXPECT_TRUE(until([&] {
        receive(0, 0);
        rounds++;
        if (sl_dpdk_deadline(dpdk[0], 0) <= sl_time_ns(CLOCK_MONOTONIC) + 1000) {
            polls++;
            sl_dpdk_poll(dpdk[0], 0);
        }
        return *ack_count > before + 5 && sees(1, "a");
    }));
    EXPECT_LT(polls, rounds / 2);
}

TEST_F(DpdkAttachApi, ResolvesMacForApplication)
{
    uint8_t mac[6];
    start(0);
    start(1);
    EXPECT_TRUE(until([&] { return sl_dpdk_mac(dpdk[0], &endpoint[1], mac); }));
}

TEST_F(DpdkAttachApi, IsUpReportsBfdPeerState)
{
    const sl_dpdk_bfd_peer peers[2] = {{sizeof(peers[0]), "router", endpoint[1], {}},
                                       {sizeof(peers[0]), "router", endpoint[0], {}}};
    for (int i = 0; i < 2; i++) {
        options[i].bfd_peers = &peers[i];
        options[i].bfd_peer_count = 1;
        options[i].bfd_interval_ns = 10000000;
    }
    options[0].context = &options[1].port_id; /* both share their program's address */
    options[0].resolve = options[1].resolve = [](void *port, const uint8_t *, uint8_t *mac) {
        return rte_eth_macaddr_get(*static_cast<uint16_t *>(port), (rte_ether_addr *)mac) == 0;
    };
    options[1].context = &options[0].port_id;
    start(0);
    start(1);
    EXPECT_FALSE(sees(0, "router"));
    ASSERT_TRUE(until([&] { return sees(0, "router"); }));
    EXPECT_FALSE(sees(0, "another"));
    const uint64_t before = sl_node_view_version(sl_dpdk_node(dpdk[0]));
    is_paused[1] = true;
    EXPECT_TRUE(until([&] { return !sees(0, "router"); }));
    EXPECT_GT(sl_node_view_version(sl_dpdk_node(dpdk[0])), before);
}

TEST_F(DpdkAttachApi, RejectsBfdPeerWithoutMatchingLocalAddress)
{
    const uint8_t ip6[16] = {0xfd, 1};
    sl_dpdk_bfd_peer peer = {sizeof(peer), "router", sl_endpoint_v6(ip6, 0), {}};
    char errbuf[SL_ERRBUF_SIZE] = "";
    options[0].bfd_peers = &peer;
    options[0].bfd_peer_count = 1;
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], errbuf), -EINVAL);
    EXPECT_NE(strstr(errbuf, "'router'"), nullptr) << errbuf;
    peer.address = endpoint[1];
    peer.address.plane = 1;
    EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], errbuf), -EINVAL);
}

TEST_F(DpdkAttachApi, FollowsTheSystemClockUnlessTheProgramSuppliesTheTime)
{
    const uint64_t wrong_ns = 1000000000 * SL_SECOND_NS;
    node[1].unix_time_ns = wrong_ns;
    for (int i = 0; i < 2; i++) {
        options[i].has_control_loop = true;
        options[i].log = [](void *, int, const char *) {};
        start(i);
        ASSERT_EQ(sl_node_set_unix_time(sl_dpdk_node(dpdk[i]), 0, wrong_ns), 0);
    }
    const auto is_corrected = [&](int i) {
        EXPECT_EQ(sl_dpdk_control(dpdk[i], 0), 0);
        return sl_dpdk_node(dpdk[i])->engine->wall_us > wrong_ns / 1000;
    };
    EXPECT_TRUE(until([&] { return is_corrected(1) || is_corrected(0); }));
    EXPECT_FALSE(is_corrected(1));
}

TEST_F(DpdkAttachApi, OnlyOneNodeCanUseTelemetry)
{
    options[0].has_telemetry = options[1].has_telemetry = true;
    start(0);
    EXPECT_EQ(sl_dpdk_attach(&options[1], &dpdk[1], nullptr), -EBUSY);
    EXPECT_EQ(sl_dpdk_detach(dpdk[0]), 0);
    start(1);
}
} // namespace
