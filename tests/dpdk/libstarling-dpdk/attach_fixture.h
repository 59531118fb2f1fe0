/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Two nodes embedded in a DPDK application, on crossed ports. The test thread polls both. */
#include <starling/dpdk.h>
#include <starling/members.h>
#include <urcu/urcu-qsbr.h>

#include <atomic>
#include <chrono>
#include <functional>

#include "tests/dpdk/eal_environment.h"
#include "tests/dpdk/frames.h"
#include "tests/dpdk/libstarling-dpdk/crossed_ports.h"
#include "tests/embed/sized_struct.h"

namespace attach_test
{
using namespace frames;

constexpr auto TIMEOUT = std::chrono::seconds(60);

/* An IP header from a node's peer to the node. */
inline Ip from_peer(const std::string &to, unsigned proto = 17)
{
    Ip out;
    out.from = to.find(':') == std::string::npos ? PEER_V4 : PEER_V6;
    out.to = to;
    out.proto = proto;
    return out;
}

class DpdkAttach : public testing::Test
{
  protected:
    explicit DpdkAttach(uint16_t queues = 1) : ports(pool.get(), queues)
    {
        urcu_qsbr_register_thread();
        for (int i = 0; i < 2; i++) {
            names_[i] = std::string(1, (char)('a' + i));
            endpoint[i] = frames::endpoint(i == 0 ? MY_V4 : PEER_V4, SL_UDP_PORT);
            node[i].size_bytes = sizeof(node[i]);
            node[i].is_insecure = 1;
            node[i].cluster = "test";
            node[i].name = names_[i].c_str();
            node[i].profile = "fast";
            node[i].settings = settings_[i];
            node[i].v4 = endpoint[i];
            options[i].size_bytes = sizeof(options[i]);
            options[i].node = &node[i];
            options[i].v4.prefix_bits = 24;
            options[i].packets = pool.get();
            options[i].port_id = ports.port[i].ethdev_id;
            options[i].workers = 1;
            options[i].has_rcu = true;
        }
    }

    /* Give a node one more setting, in place of the previous one. */
    void configure(int i, const char *setting)
    {
        settings_[i][1] = setting;
    }

    ~DpdkAttach() override
    {
        for (sl_dpdk *one : dpdk) {
            if (one != nullptr)
                sl_dpdk_end(one, 0);
        }
        urcu_qsbr_unregister_thread();
        for (sl_dpdk *one : dpdk) {
            if (one != nullptr)
                sl_dpdk_detach(one);
        }
        clock_offset_ns = 0;
    }

    /* A clock for leases. Control threads read it until they end, after derived fixtures have. */
    static inline std::atomic<uint64_t> clock_offset_ns;
    static uint64_t read_clock(void *)
    {
        const auto now = std::chrono::steady_clock::now().time_since_epoch();
        return (uint64_t)std::chrono::nanoseconds(now).count() + clock_offset_ns;
    }

    void start(int i)
    {
        char errbuf[SL_ERRBUF_SIZE] = "";
        ASSERT_EQ(sl_dpdk_attach(&options[i], &dpdk[i], errbuf), 0) << errbuf;
        ASSERT_EQ(sl_dpdk_begin(dpdk[i], 0), 0);
    }

    /* Poll all RX queues and record the packets that the node passes back to the application. */
    void receive(int i, uint16_t worker)
    {
        for (uint16_t queue = 0; queue < ports.port[i].queues; queue++) {
            rte_mbuf *packets[32];
            uint16_t n = rte_eth_rx_burst(options[i].port_id, queue, packets, 32);
            n = sl_dpdk_rx(dpdk[i], worker, packets, n);
            for (uint16_t p = 0; p < n; p++) {
                app_packets[i].push_back(mbuf_bytes(packets[p]));
                rte_pktmbuf_free(packets[p]);
            }
        }
    }

    /* Run one iteration of each application's main loop. */
    void poll_nodes()
    {
        for (int i = 0; i < 2; i++) {
            if (dpdk[i] == nullptr || is_paused[i])
                continue;
            receive(i, 0);
            sl_dpdk_poll(dpdk[i], 0);
        }
        urcu_qsbr_quiescent_state();
    }

    bool until(const std::function<bool()> &condition)
    {
        auto end = std::chrono::steady_clock::now() + TIMEOUT;
        while (!condition()) {
            if (std::chrono::steady_clock::now() > end)
                return false;
            poll_nodes();
        }
        return true;
    }

    Bytes port_mac(int i) const
    {
        rte_ether_addr mac;
        rte_eth_macaddr_get(options[i].port_id, &mac);
        return Bytes(mac.addr_bytes, mac.addr_bytes + sizeof(mac.addr_bytes));
    }

    /* Build an ICMP echo request from the peer. */
    Bytes ping(int i) const
    {
        return ethernet(port_mac(i), PEER_MAC, 0x0800,
                        packet(from_peer(MY_V4, 1), icmp_echo(8, {1})));
    }

    bool sees(int i, const char *name)
    {
        sl_node *of = sl_dpdk_node(dpdk[i]);
        return sl_node_is_up(of, sl_node_member_id(of, name));
    }

    void form_cluster()
    {
        start(0);
        start(1);
        join();
        ASSERT_TRUE(until([&] { return sees(0, "b") && sees(1, "a"); }));
    }

    void join()
    {
        ASSERT_EQ(sl_node_join(sl_dpdk_node(dpdk[1]), 0, &endpoint[0], 1), 0);
    }

    MbufPool pool; /* The application's pool; its mbufs have no private area. */
    CrossedPorts ports;
    sl_endpoint endpoint[2];
    sl_node_options node[2] = {};
    sl_dpdk_options options[2] = {};
    sl_dpdk *dpdk[2] = {};
    bool is_paused[2] = {}; /* Set to simulate a crash, or if other threads poll the node. */
    std::vector<Bytes> app_packets[2];

  private:
    std::string names_[2];
    const char *settings_[2][3] = {{"max_members=64"}, {"max_members=64"}};
};
} // namespace attach_test
