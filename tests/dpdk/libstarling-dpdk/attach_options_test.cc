/* SPDX-License-Identifier: BSD-3-Clause */
/* Port capabilities, as declared by the application and as reported by the driver. */
#include <rte_malloc.h>

#include "dataplane/libstarling-dpdk/state.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"

using namespace attach_test;

/* The queue information that a driver reports; DPDK's ring ports report none. */
static struct {
    bool is_known;
    uint64_t rx_offloads, tx_offloads;
    rte_mempool *rx_pool;
} queue;

extern "C" int rte_eth_rx_queue_info_get(uint16_t, uint16_t, rte_eth_rxq_info *info)
{
    info->mp = queue.rx_pool;
    info->conf.offloads = queue.rx_offloads;
    return queue.is_known ? 0 : -ENOTSUP;
}

extern "C" int rte_eth_tx_queue_info_get(uint16_t, uint16_t, rte_eth_txq_info *info)
{
    info->conf.offloads = queue.tx_offloads;
    return queue.is_known ? 0 : -ENOTSUP;
}

namespace
{
class DpdkAttachPort : public DpdkAttach
{
  protected:
    DpdkAttachPort()
    {
        queue = {true, 0, 0, pool.get()};
    }

    ~DpdkAttachPort() override
    {
        queue = {};
    }

    const sl_port &read()
    {
        start(0);
        return dpdk[0]->runtime.port;
    }
};

constexpr uint64_t SUMS_RX = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
constexpr uint64_t SUMS_TX = RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM;

TEST_F(DpdkAttachPort, UsesEnabledChecksumOffloads)
{
    queue.rx_offloads = SUMS_RX | RTE_ETH_RX_OFFLOAD_VLAN_STRIP;
    queue.tx_offloads = SUMS_TX;
    const sl_port &port = read();
    EXPECT_TRUE(port.rx_checksum && port.tx_checksum_ipv4 && port.tx_checksum_udp);
}

TEST_F(DpdkAttachPort, IgnoresPartialRxChecksumOffload)
{
    queue.rx_offloads = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM;
    const sl_port &port = read();
    EXPECT_FALSE(port.rx_checksum || port.tx_checksum_ipv4 || port.tx_checksum_udp);
}

/* The application's transmit callback might not support offloads. */
TEST_F(DpdkAttachPort, TransmitCallbackDisablesTxOffloads)
{
    queue.tx_offloads = SUMS_TX;
    options[0].workers = 2; /* and one queue */
    options[0].context = &options[0].port_id;
    options[0].transmit = [](void *port, uint16_t, rte_mbuf **packets, uint16_t count) {
        return rte_eth_tx_burst(*static_cast<uint16_t *>(port), 0, packets, count);
    };
    const sl_port &port = read();
    EXPECT_FALSE(port.tx_checksum_ipv4 || port.tx_checksum_udp);
}

TEST_F(DpdkAttach, RegistersRcuThreadIfApplicationDoesNot)
{
    options[0].has_rcu = false;
    urcu_qsbr_unregister_thread();
    start(0);
    for (int i = 0; i < 1000; i++)
        (void)sl_dpdk_poll(dpdk[0], 0);
    sl_dpdk_end(dpdk[0], 0);
    sl_dpdk_detach(dpdk[0]);
    dpdk[0] = nullptr;
    urcu_qsbr_register_thread();
}

/* The application can use the same cleanup path whether or not attach succeeded. */
TEST_F(DpdkAttach, DetachIsSafeAfterFailedAttach)
{
    options[0].workers = 0;
    dpdk[0] = reinterpret_cast<sl_dpdk *>(this);
    EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), -EINVAL);
    ASSERT_EQ(dpdk[0], nullptr);
    sl_dpdk_detach(dpdk[0]);
}

TEST_F(DpdkAttach, DetachIsSafeAfterEalCleanup)
{
    GTEST_FLAG_SET(death_test_style, "threadsafe"); /* with an EAL of its own */
    start(0);
    EXPECT_EXIT((rte_eal_cleanup(), sl_dpdk_detach(dpdk[0]), _exit(0)), testing::ExitedWithCode(0),
                "");
}

TEST_F(DpdkAttachPort, AcceptsLargestPayloadForMtu)
{
    configure(0, "max_udp_payload=1472");
    start(0);
}

TEST_F(DpdkAttachPort, OutOfMemoryIsReportedOnlyInErrbuf)
{
    char errbuf[SL_ERRBUF_SIZE] = "";
    /* Reserve 160 of EAL's 256 MB, in pieces because earlier tests have fragmented the heap. */
    void *reserved[160];
    for (void *&piece : reserved)
        ASSERT_NE(piece = rte_malloc(nullptr, 1 << 20, 0), nullptr);
    const char *settings[] = {"max_members=1000000", nullptr};
    node[0].settings = settings;
    testing::internal::CaptureStderr();
    EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], errbuf), -ENOMEM);
    EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
    EXPECT_NE(std::string(errbuf).find("max_members"), std::string::npos) << errbuf;
    for (void *piece : reserved)
        rte_free(piece);
}

TEST_F(DpdkAttachPort, ErrorNamesInvalidOption)
{
    const MbufPool other, small(64, RTE_PKTMBUF_HEADROOM + SL_FRAME_BYTES - 1);
    struct InvalidCase {
        const char *message;
        std::function<void()> change;
    };
    const sl_dpdk_options good = options[0];
    const sl_node_options good_node = node[0];
    const sl_endpoint v6 = frames::endpoint(MY_V6, SL_UDP_PORT);
    const InvalidCase cases[] = {
        {"size_bytes", [&] { options[0].size_bytes++; }},
        {"size_bytes", [&] { options[0].size_bytes = offsetof(sl_dpdk_options, second); }},
        {"workers", [&] { options[0].workers = 0; }},
        {"workers", [&] { options[0].workers = 33; }},
        {"packets is NULL", [&] { options[0].packets = nullptr; }},
        {"data room is too small", [&] { configure(0, "max_udp_payload=8000"); }},
        {"data room is too small", [&] { options[0].packets = small.get(); }},
        {"the port's MTU", [&] { configure(0, "max_udp_payload=1473"); }},
        {"the port's MTU",
         [&] {
             configure(0, "max_udp_payload=1453");
             node[0].v6 = v6;
             options[0].v6.prefix_bits = 64;
         }},
        {"v4.prefix_bits", [&] { options[0].v4.prefix_bits = 0; }},
        {"v4.prefix_bits", [&] { options[0].v4.prefix_bits = 33; }},
        {"v6.prefix_bits", [&] { node[0].v6 = v6; }},
        {"different ports",
         [&] {
             node[0].v6 = frames::endpoint(MY_V6, 1);
             options[0].v6.prefix_bits = 64;
         }},
        {"vlan_id must not exceed", [&] { options[0].vlan_id = 4095; }},
        {"one TX queue per worker", [&] { options[0].workers = 2; }},
        {"FAST_FREE",
         [&] {
             options[0].packets = other.get();
             queue.tx_offloads = RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE;
         }},
        {"node is NULL", [&] { options[0].node = nullptr; }},
        {"port_id", [&] { options[0].port_id = 31; }},
        {"options.cluster", [&] { node[0].cluster = nullptr; }},
    };
    for (const InvalidCase &wrong : cases) {
        char errbuf[SL_ERRBUF_SIZE] = "";
        options[0] = good;
        node[0] = good_node;
        configure(0, nullptr);
        queue.rx_offloads = queue.tx_offloads = 0;
        wrong.change();
        EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], errbuf), -EINVAL) << wrong.message;
        EXPECT_NE(std::string(errbuf).find(wrong.message), std::string::npos) << errbuf;
        EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), -EINVAL) << wrong.message;
    }
}
} // namespace
