/* SPDX-License-Identifier: BSD-3-Clause */
/* How sl_dpdk_rx() divides a burst between the node and the application. */
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"

using namespace attach_test;

namespace
{
TEST_F(DpdkAttach, ReturnsApplicationPacketsInOrder)
{
    node[0].v6 = frames::endpoint(MY_V6, SL_UDP_PORT);
    options[0].v6.prefix_bits = 64;
    start(0);
    const Bytes payload = {1, 2, 3};
    const Bytes theirs[] = {
        datagram(from_peer("10.0.0.9"), 1, 2, payload),
        datagram(from_peer("10.0.0.9"), 1, SL_UDP_PORT, payload),
        datagram(from_peer("fd00::9"), 1, SL_UDP_PORT, payload),
        ethernet(BROADCAST_MAC, PEER_MAC, 0x0806, arp(1, PEER_MAC, PEER_V4, Bytes(6), "10.0.0.9")),
        ethernet(MY_MAC, PEER_MAC, 0x88cc, Bytes(46)),
        tagged(MY_MAC, PEER_MAC, 7, 0x0800,
               packet(from_peer(MY_V4), udp(from_peer(MY_V4), 1, 2, payload))),
        Bytes(14),
        Bytes(3),
    };
    const Bytes mine[] = {
        datagram(from_peer(MY_V4), 1, SL_UDP_PORT, payload),
        datagram(from_peer(MY_V4), 1, 80, payload),
        datagram(from_peer(MY_V6), 1, SL_UDP_PORT, payload),
        ethernet(BROADCAST_MAC, PEER_MAC, 0x0806, arp(1, PEER_MAC, PEER_V4, Bytes(6), MY_V4)),
    };
    std::vector<rte_mbuf *> burst;
    for (unsigned i = 0; i < std::size(theirs); i++) {
        burst.push_back(pool.allocate(theirs[i]));
        burst.push_back(pool.allocate(mine[i % std::size(mine)]));
    }
    const uint16_t n = sl_dpdk_rx(dpdk[0], 0, burst.data(), (uint16_t)burst.size());
    EXPECT_EQ(n, std::size(theirs));
    for (uint16_t i = 0; i < n; i++) {
        EXPECT_EQ(mbuf_bytes(burst[i]), theirs[i]) << i;
        rte_pktmbuf_free(burst[i]);
    }
}

TEST_F(DpdkAttach, AcceptsOversizedBurst)
{
    start(0);
    std::vector<rte_mbuf *> burst;
    for (unsigned i = 0; i < 100; i++)
        burst.push_back(pool.allocate(datagram(from_peer(MY_V4), 1, 80, {1})));
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 0, burst.data(), 100), 0);
    EXPECT_TRUE(sl_dpdk_poll(dpdk[0], 0)) << "there was something to do";
    EXPECT_TRUE(until([&] { return !sl_dpdk_poll(dpdk[0], 0); }));
}

TEST_F(DpdkAttach, ConsumesOnlyConfiguredVlan)
{
    options[0].vlan_id = 4094;
    start(0);
    const Bytes inner = packet(from_peer(MY_V4), udp(from_peer(MY_V4), 1, 80, {1}));
    rte_mbuf *burst[] = {pool.allocate(tagged(MY_MAC, PEER_MAC, 4094, 0x0800, inner)),
                         pool.allocate(tagged(MY_MAC, PEER_MAC, 4093, 0x0800, inner)),
                         pool.allocate(ethernet(MY_MAC, PEER_MAC, 0x0800, inner))};
    ASSERT_EQ(sl_dpdk_rx(dpdk[0], 0, burst, 3), 2);
    EXPECT_EQ(mbuf_bytes(burst[0]), tagged(MY_MAC, PEER_MAC, 4093, 0x0800, inner));
    EXPECT_EQ(mbuf_bytes(burst[1]), ethernet(MY_MAC, PEER_MAC, 0x0800, inner));
    rte_pktmbuf_free_bulk(burst, 2);
}

TEST_F(DpdkAttach, ReplyRestoresStrippedVlanTag)
{
    options[0].vlan_id = 7;
    start(0);
    rte_mbuf *m = pool.allocate(ping(0));
    m->ol_flags |= RTE_MBUF_F_RX_VLAN | RTE_MBUF_F_RX_VLAN_STRIPPED;
    m->vlan_tci = 7;
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 0, &m, 1), 0);
    sl_dpdk_poll(dpdk[0], 0);
    ASSERT_EQ(rte_eth_rx_burst(options[1].port_id, 0, &m, 1), 1);
    const Bytes reply = mbuf_bytes(m);
    rte_pktmbuf_free(m);
    EXPECT_EQ(reply.size(), ping(0).size() + 4);
    EXPECT_EQ(Bytes(&reply[12], &reply[14]), u16(0x8100));
    EXPECT_EQ(reply[15], 7);
}

/* Some drivers deliver packets in external buffers, whose free callback must run. */
TEST_F(DpdkAttach, ReleasesExternalBufferAfterReply)
{
    start(0);
    const Bytes request = ping(0);
    uint8_t buffer[2048];
    bool is_back = false;
    rte_mbuf_ext_shared_info shared = {};
    shared.free_cb = [](void *, void *back) { *static_cast<bool *>(back) = true; };
    shared.fcb_opaque = &is_back;
    rte_mbuf_ext_refcnt_set(&shared, 1);
    rte_mbuf *m = pool.allocate();
    rte_pktmbuf_attach_extbuf(m, buffer, 0, sizeof(buffer), &shared);
    memcpy(rte_pktmbuf_append(m, (uint16_t)request.size()), request.data(), request.size());
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 0, &m, 1), 0);
    sl_dpdk_poll(dpdk[0], 0);
    ASSERT_EQ(rte_eth_rx_burst(options[1].port_id, 0, &m, 1), 1);
    EXPECT_EQ(mbuf_bytes(m).size(), request.size());
    rte_pktmbuf_free(m);
    EXPECT_TRUE(is_back);
}

TEST_F(DpdkAttach, NodeSharingApplicationAddressConsumesOnlyGossipPackets)
{
    for (int i = 0; i < 2; i++) {
        options[i].v4.prefix_bits = 32; /* the program decides who is a neighbor */
        options[i].context = &ports.port[!i].ethdev_id;
        options[i].resolve = [](void *context, const uint8_t *, uint8_t *mac) {
            const uint8_t other[6] = {2, 0, 0, 0, 1, (uint8_t)*static_cast<uint16_t *>(context)};
            memcpy(mac, other, sizeof(other));
            return true;
        };
    }
    form_cluster();
    EXPECT_TRUE(app_packets[0].empty() && app_packets[1].empty()) << "no ARP or ND was sent";
    const Bytes inner = udp(from_peer(MY_V4), 1, SL_UDP_PORT, {1});
    Ip fragment = from_peer(MY_V4);
    fragment.fragment = 0x2000;
    const Bytes theirs[] = {
        datagram(from_peer(MY_V4), 1, 80, {1}),
        ethernet(MY_MAC, PEER_MAC, 0x0800, packet(from_peer(MY_V4, 1), icmp_echo(8, {1}))),
        ethernet(MY_MAC, PEER_MAC, 0x0800, packet(fragment, inner)),
        ethernet(BROADCAST_MAC, PEER_MAC, 0x0806, arp(1, PEER_MAC, PEER_V4, Bytes(6), MY_V4)),
    };
    for (const Bytes &packet : theirs) {
        rte_mbuf *m = pool.allocate(packet);
        EXPECT_EQ(sl_dpdk_rx(dpdk[0], 0, &m, 1), 1);
        rte_pktmbuf_free(m);
    }
    rte_mbuf *gossip = pool.allocate(datagram(from_peer(MY_V4), 1, SL_UDP_PORT, {1}));
    EXPECT_EQ(sl_dpdk_rx(dpdk[0], 0, &gossip, 1), 0);
}
} // namespace
