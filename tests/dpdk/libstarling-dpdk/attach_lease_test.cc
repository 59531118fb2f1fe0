/* SPDX-License-Identifier: BSD-3-Clause */
/* Address probes of an embedded DPDK node. The test plays another host on the second port. */
#include <starling/group.h>

#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"

namespace attach_test
{
/* Node a is a candidate of a pair whose other node never replies. The parameter is the VIP. */
class DpdkAttachLease : public DpdkAttach, public testing::WithParamInterface<std::string>
{
  protected:
    void SetUp() override
    {
        const Bytes vip = address(GetParam());
        std::copy(vip.begin(), vip.end(), vip.size() == 4 ? group.address4 : group.address6);
        node[0].v6 = frames::endpoint(MY_V6, SL_UDP_PORT);
        options[0].v6.prefix_bits = 64;
        node[0].failover = &failover;
        start(0);
        clock_offset_ns = SL_FAILOVER_LEASE_NS_MAX; /* skip the wait after startup */
    }

    Bytes build_answer() const
    {
        if (address(GetParam()).size() == 4)
            return ethernet(port_mac(0), PEER_MAC, 0x0806,
                            arp(2, PEER_MAC, GetParam(), port_mac(0), "0.0.0.0"));
        Ip ip = from_peer("fe80::1", 58);
        ip.from = GetParam();
        ip.hop_limit = 255;
        return ethernet(port_mac(0), PEER_MAC, 0x86dd,
                        packet(ip, nd(ip, 136, 0x60, GetParam(), 2, PEER_MAC)));
    }

    /* Return the reply to an echo request, or nothing if the frame is none. */
    Bytes build_echo_reply(const Bytes &frame) const
    {
        const bool is_v4 = address(GetParam()).size() == 4;
        const size_t icmp_at = is_v4 ? 34 : 54;
        if (frame[13] == 0x06 || frame[icmp_at] != (is_v4 ? 8 : 128))
            return {};
        char source[INET6_ADDRSTRLEN];
        inet_ntop(is_v4 ? AF_INET : AF_INET6, &frame[is_v4 ? 26 : 22], source, sizeof(source));
        const Ip ip = {GetParam(), source, is_v4 ? 1u : 58u};
        Bytes icmp = Bytes{is_v4 ? uint8_t{0} : uint8_t{129}, 0, 0, 0} +
                     Bytes(&frame[icmp_at + 4], &frame[icmp_at] + 16);
        set16(icmp, 2, checksum(icmp));
        return ethernet(port_mac(0), PEER_MAC, ether_type(ip),
                        packet(ip, is_v4 ? icmp : summed(ip, icmp, 2)));
    }

    /* Answer each packet that mentions the VIP. */
    void answer_probes(bool answers_pings)
    {
        const Bytes vip = address(GetParam());
        rte_mbuf *m;
        while (rte_eth_rx_burst(options[1].port_id, 0, &m, 1) == 1) {
            const Bytes frame = mbuf_bytes(m);
            rte_pktmbuf_free(m);
            if (std::search(frame.begin(), frame.end(), vip.begin(), vip.end()) == frame.end())
                continue;
            const Bytes echo = answers_pings ? build_echo_reply(frame) : Bytes{};
            m = pool.allocate(echo.empty() ? build_answer() : echo);
            ASSERT_EQ(rte_eth_tx_burst(options[1].port_id, 0, &m, 1), 1);
        }
    }

    sl_group_report report()
    {
        auto out = Sized<sl_group_report>();
        EXPECT_EQ(sl_group_list(sl_dpdk_node(dpdk[0]), &out, 1), 1);
        return out;
    }

    sl_group_config group = {sizeof(group),
                             "vip",
                             SL_QUORUM_OPTIONAL,
                             0,
                             0,
                             2,
                             {{"a", 2}, {"b", 1}},
                             {},
                             {},
                             "",
                             0,
                             0,
                             0};
    sl_failover_config failover = {sizeof(failover), 0,      {1, 2, {"a", "b"}}, &group, 1, nullptr,
                                   read_clock,       nullptr};
};

INSTANTIATE_TEST_SUITE_P(Families, DpdkAttachLease, testing::Values("10.0.0.100", "fd00::100"));

TEST_P(DpdkAttachLease, ServesWithoutMajorityOnlyOnceNobodyAnswersPings)
{
    ASSERT_TRUE(until([&] {
        answer_probes(true);
        return report().other_mac != 0;
    }));
    EXPECT_EQ(report().reason, SL_GROUP_REASON_ADDRESS_IN_USE);
    EXPECT_EQ(report().changes, 0u);
    EXPECT_EQ(app_packets[0].front(), build_answer()) << "the application still gets the packet";
    EXPECT_TRUE(until([&] {
        answer_probes(false);
        return report().reason == SL_GROUP_REASON_UNOPPOSED;
    }));
}

TEST_P(DpdkAttachLease, GroupIsBlockedWhileItsPortHasNoLink)
{
    const auto lacks_carrier = [&] { return report().reason == SL_GROUP_BLOCKER_NO_CARRIER; };
    ASSERT_EQ(rte_eth_dev_set_link_down(options[0].port_id), 0);
    ASSERT_TRUE(until(lacks_carrier));
    sl_node *self = sl_dpdk_node(dpdk[0]);
    EXPECT_EQ(sl_group_set_blocker(self, 0, SL_GROUP_ALL, SL_GROUP_BLOCKER_NO_CARRIER, false), 0);
    EXPECT_TRUE(lacks_carrier()) << "the application clears only its own blocker";
    ASSERT_EQ(rte_eth_dev_set_link_up(options[0].port_id), 0);
    EXPECT_TRUE(until([&] { return !lacks_carrier(); }));
    EXPECT_EQ(sl_group_set_blocker(self, 0, 0, SL_GROUP_BLOCKER_NO_CARRIER, true), 0);
    EXPECT_TRUE(lacks_carrier());
}
} // namespace attach_test
