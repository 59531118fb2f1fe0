/* SPDX-License-Identifier: BSD-3-Clause */
/* The prefilter that selects the node's packets on a port shared with an application. */
#include "ports/packet_io/net/prefilter.h"

#include "tests/dpdk/net/net_fixture.h"

namespace
{
using namespace net_test;

class Prefilter : public Net
{
  protected:
    /* Trims `missing` bytes from the packet, but leaves them in the buffer. */
    bool matches(const Bytes &packet, size_t missing = 0) const
    {
        rte_mbuf *m = pool.allocate(packet);
        rte_pktmbuf_trim(m, (uint16_t)missing);
        const bool result = sl_net_is_for_node(&net, m);
        rte_pktmbuf_free(m);
        return result;
    }

    static Bytes solicitation(const std::string &target, unsigned type = 135)
    {
        Ip ip = icmp6();
        ip.to = "ff02::1:ff00:1";
        return ethernet({0x33, 0x33, 0xff, 0, 0, 1}, PEER_MAC, 0x86dd,
                        packet(ip, nd(ip, type, 0, target, 1, PEER_MAC)));
    }

    static Bytes arp_frame(const std::string &from, const std::string &to)
    {
        return ethernet(BROADCAST_MAC, PEER_MAC, 0x0806, arp(1, PEER_MAC, from, Bytes(6), to));
    }

    static Bytes gossip(Ip ip, unsigned port = PORT)
    {
        return datagram(ip, PEER_PORT, port, PAYLOAD);
    }
};

TEST_F(Prefilter, MatchesAllTrafficForLocalAddresses)
{
    EXPECT_TRUE(matches(gossip(v4(), 80)));
    EXPECT_TRUE(matches(gossip(v6(), 80)));
    EXPECT_TRUE(matches(with_ip_byte(0, 0x46))) << "options";
    EXPECT_TRUE(matches(solicitation(MY_V6)));
    EXPECT_TRUE(matches(arp_frame(PEER_V4, MY_V4)));
    EXPECT_TRUE(matches(arp_frame(MY_V4, PEER_V4))) << "somebody claims it";
}

TEST_F(Prefilter, IgnoresTrafficForOtherHosts)
{
    EXPECT_FALSE(matches(solicitation(PEER_V6)));
    EXPECT_FALSE(matches(solicitation(MY_V6, 136))) << "not a solicitation";
    EXPECT_FALSE(matches(arp_frame(PEER_V4, GATEWAY_V4)));
    Bytes other = solicitation(MY_V6);
    other[20] = 17;
    EXPECT_FALSE(matches(other)) << "no ICMP";
    other = solicitation(MY_V6);
    other[38] = 0xfd;
    EXPECT_FALSE(matches(other)) << "it asks another host";
}

TEST_F(Prefilter, SharedAddressMatchesOnlyGossip)
{
    net.shares_address = true;
    Bytes tcp = gossip(v4()), extended = gossip(v6());
    tcp[23] = 6;
    extended[20] = 60;
    for (const Bytes &packet : {gossip(v4()), gossip(v6()), gossip(v4(), PORT + 1)})
        EXPECT_TRUE(matches(packet));
    for (const Bytes &packet : {gossip(v4(), PORT + 2), gossip(v6(), PORT - 1), tcp, extended,
                                with_ip_byte(0, 0x46), with_ip_byte(6, 0x20), with_ip_byte(7, 1),
                                solicitation(MY_V6), arp_frame(PEER_V4, MY_V4)})
        EXPECT_FALSE(matches(packet));
}

TEST_F(Prefilter, IgnoresTruncatedHeaders)
{
    EXPECT_FALSE(matches(gossip(v4(), 80), 8 + PAYLOAD.size() + 1));
    EXPECT_FALSE(matches(gossip(v6(), 80), 8 + PAYLOAD.size() + 1));
    EXPECT_FALSE(matches(solicitation(MY_V6), 8 + 1));
    EXPECT_FALSE(matches(arp_frame(PEER_V4, MY_V4), 1));
    net.shares_address = true;
    EXPECT_FALSE(matches(gossip(v4()), PAYLOAD.size() + 1));
    EXPECT_FALSE(matches(gossip(v6()), PAYLOAD.size() + 1));
}

/* Hosts that have no address yet send probes from 0.0.0.0 or ::. */
TEST_F(Prefilter, IgnoresUnconfiguredFamily)
{
    net.v4 = net.v6 = {};
    Ip to_nobody = v4();
    to_nobody.to = "0.0.0.0";
    EXPECT_FALSE(matches(gossip(to_nobody)));
    to_nobody = v6();
    to_nobody.to = "::";
    EXPECT_FALSE(matches(gossip(to_nobody)));
    EXPECT_FALSE(matches(arp_frame("0.0.0.0", PEER_V4)));
}

TEST_F(Prefilter, MatchesVlanWithAnyPriority)
{
    net.vlan_id = 7;
    const Bytes inner = packet(v4(), udp(v4(), PEER_PORT, PORT, PAYLOAD));
    EXPECT_TRUE(matches(tagged(MY_MAC, PEER_MAC, 0xe007, 0x0800, inner)));
    EXPECT_FALSE(matches(tagged(MY_MAC, PEER_MAC, 0x0107, 0x0800, inner)));
    EXPECT_FALSE(matches(ethernet(MY_MAC, PEER_MAC, 0x88a8, u16(7) + u16(0x0800) + inner)))
        << "a provider's tag";
    EXPECT_FALSE(matches(tagged(MY_MAC, PEER_MAC, 7, 0x8100, u16(7) + u16(0x0800) + inner)))
        << "nested VLAN tag";
}

TEST_F(Prefilter, HandlesStrippedVlanTag)
{
    const auto stripped = [&](unsigned tci, const Bytes &packet) {
        rte_mbuf *m = pool.allocate(packet);
        m->ol_flags |= RTE_MBUF_F_RX_VLAN | RTE_MBUF_F_RX_VLAN_STRIPPED;
        m->vlan_tci = (uint16_t)tci;
        const bool result = sl_net_is_for_node(&net, m);
        rte_pktmbuf_free(m);
        return result;
    };
    const Bytes bare = gossip(v4()),
                second = tagged(MY_MAC, PEER_MAC, 7, 0x0800,
                                packet(v4(), udp(v4(), PEER_PORT, PORT, PAYLOAD)));
    EXPECT_TRUE(stripped(0xe000, bare)) << "a priority";
    EXPECT_FALSE(stripped(7, bare)) << "another VLAN's";
    net.vlan_id = 7;
    EXPECT_TRUE(stripped(0xe007, bare));
    EXPECT_FALSE(stripped(8, bare));
    EXPECT_FALSE(stripped(8, second));
    EXPECT_FALSE(stripped(7, second)) << "nested VLAN tag";
}

/* IEEE 802.1Q: VLAN ID 0 marks a priority-tagged frame. */
TEST_F(Prefilter, MatchesPriorityTagWithoutVlan)
{
    const Bytes inner = packet(v4(), udp(v4(), PEER_PORT, PORT, PAYLOAD));
    const Bytes request = arp(1, PEER_MAC, PEER_V4, Bytes(6), MY_V4);
    EXPECT_TRUE(matches(tagged(MY_MAC, PEER_MAC, 0xe000, 0x0800, inner)));
    EXPECT_TRUE(matches(tagged(BROADCAST_MAC, PEER_MAC, 0, 0x0806, request)));
    EXPECT_FALSE(matches(tagged(MY_MAC, PEER_MAC, 0xe007, 0x0800, inner)));
    EXPECT_FALSE(matches(tagged(MY_MAC, PEER_MAC, 0, 0x0800, inner), 8 + PAYLOAD.size() + 1));
}
} // namespace
