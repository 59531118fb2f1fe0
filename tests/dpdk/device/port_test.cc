/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/packet_io/device/port.h"

#include <fcntl.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <unistd.h>

#include <algorithm>

#include "ports/os/log.h"
#include "ports/packet_io/device/rss.h"
#include "tests/dpdk/eal_environment.h"

namespace
{
class Port : public testing::Test
{
  protected:
    sl_port_config config(const char *spec, uint16_t queues)
    {
        sl_port_config c = {};
        char errbuf[256] = "";
        EXPECT_EQ(sl_port_spec_parse(spec, &c.spec, errbuf, sizeof(errbuf)), 0) << errbuf;
        c.queues = queues;
        c.udp_port = 7947;
        for (uint16_t q = 0; q < queues; q++)
            c.pool[q] = pool.get();
        return c;
    }

    rte_mbuf *packet(uint8_t mark)
    {
        return pool.allocate(std::vector<uint8_t>(60, mark));
    }

    static size_t heap_bytes()
    {
        rte_malloc_socket_stats stats;
        rte_malloc_get_socket_stats(0, &stats);
        return stats.heap_allocsz_bytes;
    }

    MbufPool pool;
};

TEST_F(Port, RingOpensWithExpectedProperties)
{
    sl_port port;
    sl_port_config c = config("ring", 1);
    ASSERT_EQ(sl_port_open(&port, &c), 0);
    EXPECT_EQ(sl_port_effective_link_state(&port), SL_LINK_UP);
    EXPECT_EQ(port.queues, 1);
    EXPECT_EQ(port.mtu, 1500);
    EXPECT_TRUE(rte_is_unicast_ether_addr(&port.mac));
    EXPECT_FALSE(rte_is_zero_ether_addr(&port.mac));
    EXPECT_FALSE(port.rx_checksum || port.tx_checksum_ipv4 || port.tx_checksum_udp);
    EXPECT_STREQ(port.driver, "net_ring");
    EXPECT_EQ(sl_port_counts(&port).missed, 0u);
    sl_port_close(&port);
}

TEST_F(Port, RingLoopsBackPerQueue)
{
    sl_port port;
    sl_port_config c = config("ring", 3);
    ASSERT_EQ(sl_port_open(&port, &c), 0);
    for (uint16_t q = 0; q < 3; q++) {
        rte_mbuf *m = packet((uint8_t)q);
        ASSERT_EQ(rte_eth_tx_burst(port.ethdev_id, q, &m, 1), 1);
    }
    for (uint16_t q = 0; q < 3; q++) {
        rte_mbuf *m[4];
        ASSERT_EQ(rte_eth_rx_burst(port.ethdev_id, q, m, 4), 1);
        EXPECT_EQ(mbuf_bytes(m[0])[0], q);
        rte_pktmbuf_free(m[0]);
    }
    sl_port_close(&port);
}

TEST_F(Port, RingCapacityMatchesRxDescriptors)
{
    sl_port port;
    sl_port_config c = config("ring", 1);
    c.rx_descriptors = 100;
    ASSERT_EQ(sl_port_open(&port, &c), 0);
    std::vector<rte_mbuf *> m;
    for (int i = 0; i < 101; i++)
        m.push_back(packet(1));
    EXPECT_EQ(rte_eth_tx_burst(port.ethdev_id, 0, m.data(), 101), 100);
    rte_pktmbuf_free(m[100]);
    sl_port_close(&port); /* Must free the queued mbufs; ~MbufPool checks. */
}

TEST_F(Port, RepeatedOpenAndCloseDoesNotLeak)
{
    sl_port_config c = config("ring", 2);
    size_t before = 0;
    for (int i = 0; i < 10; i++) {
        sl_port port;
        ASSERT_EQ(sl_port_open(&port, &c), 0) << i;
        rte_mbuf *m = packet(1);
        ASSERT_EQ(rte_eth_tx_burst(port.ethdev_id, 1, &m, 1), 1);
        sl_port_close(&port);
        EXPECT_EQ(rte_eth_dev_count_avail(), 0);
        if (i == 0)
            before = heap_bytes();
    }
    EXPECT_EQ(heap_bytes(), before);
}

TEST_F(Port, RingsHaveDistinctIdsAndMacs)
{
    sl_port_config c = config("ring", 1);
    sl_port a, b;
    ASSERT_EQ(sl_port_open(&a, &c), 0);
    ASSERT_EQ(sl_port_open(&b, &c), 0);
    EXPECT_NE(a.ethdev_id, b.ethdev_id);
    EXPECT_FALSE(rte_is_same_ether_addr(&a.mac, &b.mac));
    sl_port_close(&a);
    sl_port_close(&b);
}

TEST_F(Port, TooManyRingQueuesFailsCleanly)
{
    sl_port port;
    sl_port_config c = config("ring", 17);
    testing::internal::CaptureStderr();
    EXPECT_EQ(sl_port_open(&port, &c), -EINVAL);
    std::string log_text = testing::internal::GetCapturedStderr();
    EXPECT_NE(log_text.find("starlingd: port ring:"), std::string::npos) << log_text;
    EXPECT_EQ(rte_eth_dev_count_avail(), 0);
    c.queues = 1;
    ASSERT_EQ(sl_port_open(&port, &c), 0);
    sl_port_close(&port);
}

TEST_F(Port, MissingDeviceLogsOneLine)
{
    sl_port port;
    sl_port_config c = config("af_packet:eth9", 1);
    testing::internal::CaptureStderr();
    EXPECT_EQ(sl_port_open(&port, &c), -ENODEV);
    std::string log_text = testing::internal::GetCapturedStderr();
    EXPECT_NE(log_text.find("af_packet:eth9"), std::string::npos) << log_text;
    EXPECT_EQ(std::count(log_text.begin(), log_text.end(), '\n'), 1) << log_text;
}

TEST_F(Port, MissingNicDriverErrorNamesPackage)
{
    sl_port port;
    sl_port_config c = config("pci:0000:3b:00.0", 1);
    testing::internal::CaptureStderr();
    EXPECT_EQ(sl_port_open(&port, &c), -ENODEV);
    std::string log_text = testing::internal::GetCapturedStderr();
    EXPECT_NE(log_text.find("apt install librte-meta-net"), std::string::npos) << log_text;
}
} // namespace
