/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/packet_io/device/udp_socket.h"

#include <arpa/inet.h>
#include <poll.h>

#include "ports/os/socket_address.h"
#include "ports/os/udp.h"
#include "ports/packet_io/net/net.h"
#include "tests/dpdk/eal_environment.h"
#include "tests/unit/reserved_port.h"
#include "tests/unit/silent_hosts.h"

namespace
{
/* Two loopback sockets. The parameter selects IPv6. */
class UdpSocket : public testing::TestWithParam<bool>
{
  protected:
    UdpSocket()
    {
        for (int i = 0; i < 2; i++) {
            net[i].mac = {{2, 0, 0, 0, 0, (uint8_t)i}};
            net[i].udp_port = reserve_port();
            net[i].udp_ports = 1;
            net[i].hop_limit = 64;
            net[i].rx_checksum = net[i].tx_checksum_ipv4 = net[i].tx_checksum_udp = true;
            sl_net_family &family = GetParam() ? net[i].v6 : net[i].v4;
            family.set = true;
            inet_pton(GetParam() ? AF_INET6 : AF_INET, GetParam() ? "::1" : "127.0.0.1",
                      family.address);
            sl_udp_config config = {};
            sl_own_address &own = GetParam() ? config.v6 : config.v4;
            own.set = true;
            memcpy(own.ip, family.address, sizeof(own.ip));
            config.port = net[i].udp_port;
            config.mac = net[i].mac;
            config.pool = pool.get();
            EXPECT_EQ(sl_udp_socket_open(&socket[i], &config), 0);
        }
    }

    ~UdpSocket() override
    {
        for (sl_udp_socket *one : socket)
            sl_udp_socket_close(one);
    }

    sl_endpoint destination() const
    {
        return GetParam() ? sl_endpoint_v6(net[1].v6.address, net[1].udp_port)
                          : sl_endpoint_v4(net[1].v4.address, net[1].udp_port);
    }

    /* Build a packet from socket 0 to socket 1, with the headers that a worker adds. */
    rte_mbuf *packet(const std::vector<uint8_t> &payload)
    {
        rte_mbuf *m = pool.allocate(payload);
        sl_endpoint to = destination();
        sl_net_encapsulate(&net[0], m, &to, &net[1].mac, 0);
        return m;
    }

    static uint8_t *source_ip(rte_mbuf *m)
    {
        return rte_pktmbuf_mtod_offset(m, uint8_t *, sizeof(rte_ether_hdr) + (GetParam() ? 8 : 12));
    }

    /* Wait until socket 1 is readable, then receive one burst. */
    std::vector<rte_mbuf *> receive(uint16_t max_packets)
    {
        std::vector<rte_mbuf *> packets(max_packets);
        pollfd bell = {sl_udp_socket_poll_fd(socket[1]), POLLIN, 0};
        EXPECT_EQ(poll(&bell, 1, 10000), 1) << "no datagram has come";
        packets.resize(sl_udp_socket_receive(socket[1], packets.data(), max_packets));
        return packets;
    }

    MbufPool pool;
    sl_net net[2] = {};
    sl_udp_socket *socket[2] = {};
};

TEST_P(UdpSocket, DeliversDatagramAsEthernetFrame)
{
    const std::vector<uint8_t> frame(100, 7);
    rte_mbuf *m = packet(frame);
    EXPECT_EQ(sl_udp_socket_send(socket[0], &m, 1), 1);
    rte_pktmbuf_free(m);
    auto got = receive(32);
    ASSERT_EQ(got.size(), 1u);
    sl_net_rx rx;
    uint8_t *source = source_ip(got[0]);
    const uint8_t own = *source;
    *source = GetParam() ? 0xfd : 10; /* from the wire, loopback addresses are refused */
    EXPECT_EQ(sl_net_classify(&net[1], got[0], &rx), SL_NET_GOSSIP);
    *source = rx.from.ip[GetParam() ? 0 : 12] = own;
    EXPECT_EQ(std::vector<uint8_t>(rx.payload, rx.payload + rx.payload_bytes), frame);
    EXPECT_EQ(rx.from.port, net[0].udp_port);
    EXPECT_EQ(sl_udp_socket_counts(socket[1]).received, 1u);

    /* The reply reuses the mbuf. */
    sl_net_rewrite_as_reply(&net[1], got[0], &rx, 40);
    EXPECT_EQ(sl_udp_socket_send(socket[1], got.data(), 1), 1);
    rte_pktmbuf_free(got[0]);
    std::swap(socket[0], socket[1]);
    auto reply = receive(32);
    ASSERT_EQ(reply.size(), 1u);
    *source_ip(reply[0]) = GetParam() ? 0xfd : 10;
    EXPECT_EQ(sl_net_classify(&net[0], reply[0], &rx), SL_NET_GOSSIP);
    EXPECT_EQ(rx.payload_bytes, 40);
    rte_pktmbuf_free(reply[0]);
}

TEST_P(UdpSocket, ReceiveHonorsBurstSize)
{
    rte_mbuf *sent[5];
    for (uint8_t i = 0; i < 5; i++)
        sent[i] = packet({i, i, i});
    EXPECT_EQ(sl_udp_socket_send(socket[0], sent, 5), 5);
    rte_pktmbuf_free_bulk(sent, 5);
    size_t all = 0;
    for (size_t max_packets : {3, 3}) {
        for (rte_mbuf *m : receive((uint16_t)max_packets)) {
            EXPECT_EQ(*rte_pktmbuf_mtod_offset(m, uint8_t *, m->data_len - 1), all++);
            rte_pktmbuf_free(m);
        }
    }
    EXPECT_EQ(all, 5u);
}

/* A packet rejected by a firewall or for lack of a route must not block later packets. */
TEST_P(UdpSocket, SkipsPacketRejectedByKernel)
{
    rte_mbuf *sent[2] = {packet({1}), packet({2})};
    uint16_t nowhere = 0; /* port 0 cannot be sent to */
    size_t at = sizeof(rte_ether_hdr) + (GetParam() ? 40 : 20) + 2;
    memcpy(rte_pktmbuf_mtod_offset(sent[0], uint8_t *, at), &nowhere, sizeof(nowhere));
    EXPECT_EQ(sl_udp_socket_send(socket[0], sent, 2), 2);
    rte_pktmbuf_free_bulk(sent, 2);
    auto got = receive(32);
    ASSERT_EQ(got.size(), 1u);
    rte_pktmbuf_free(got[0]);
    EXPECT_EQ(sl_udp_socket_counts(socket[0]).refused, 1u);
}

/* The ICMP error stays in the socket's error queue even if later sends succeed. */
TEST_P(UdpSocket, IcmpErrorDoesNotKeepSocketReadable)
{
    rte_mbuf *sent[3] = {packet({1}), packet({2}), packet({3})};
    uint16_t closed = htons(reserve_port());
    size_t at = sizeof(rte_ether_hdr) + (GetParam() ? 40 : 20) + 2;
    memcpy(rte_pktmbuf_mtod_offset(sent[0], uint8_t *, at), &closed, sizeof(closed));
    EXPECT_EQ(sl_udp_socket_send(socket[0], sent, 3), 3);
    rte_pktmbuf_free_bulk(sent, 3);
    rte_mbuf *none[1];
    EXPECT_EQ(sl_udp_socket_receive(socket[0], none, 1), 0);
    pollfd bell = {sl_udp_socket_poll_fd(socket[0]), POLLIN, 0};
    EXPECT_EQ(poll(&bell, 1, 0), 0) << "the worker would never sleep again";
    for (rte_mbuf *m : receive(32))
        rte_pktmbuf_free(m);
}

TEST_P(UdpSocket, ReportsClosedPortOfEcmpSocketUntilItIsForgotten)
{
    ASSERT_EQ(sl_udp_socket_attach_ecmp(socket[1], socket[0]), 0);
    net[1].udp_port = reserve_port();
    const sl_endpoint closed = destination();
    rte_mbuf *m = packet({1});
    EXPECT_EQ(sl_udp_socket_send(socket[0], &m, 1), 1);
    rte_pktmbuf_free(m);
    EXPECT_TRUE(receive(1).empty()); /* waits for the error */
    EXPECT_EQ(sl_udp_socket_receive(socket[0], &m, 1), 0);
    EXPECT_TRUE(sl_udp_socket_is_port_unreachable(socket[1], &closed));

    sl_udp_socket_forget_closed_port(socket[1], &closed);
    EXPECT_FALSE(sl_udp_socket_is_port_unreachable(socket[1], &closed));
}

INSTANTIATE_TEST_SUITE_P(Families, UdpSocket, testing::Bool(), [](const auto &family) {
    return std::string(family.param ? "V6" : "V4");
});

/* A socket next to hosts that do not answer ARP or ND. The parameter selects IPv6. */
class UdpSocketWithSilentHosts : public testing::TestWithParam<bool>
{
  protected:
    static constexpr uint16_t PORT = 7947;
    static constexpr uint8_t DSCP = 48;

    void SetUp() override
    {
        if (!silent.exists)
            GTEST_SKIP() << "needs the right to make a network namespace";
        sl_udp_config config = {};
        sl_own_address &own = GetParam() ? config.v6 : config.v4;
        own.set = (GetParam() ? net.v6 : net.v4).set = true;
        memcpy(own.ip, local.ip + (GetParam() ? 0 : 12), GetParam() ? 16 : 4);
        net.udp_ports = 1;
        config.port = PORT;
        config.dscp = DSCP;
        config.pool = pool.get();
        ASSERT_EQ(sl_udp_socket_open(&socket, &config), 0);
        peer = sl_udp_open(&peer_options);
        ASSERT_GE(peer, 0);
    }

    ~UdpSocketWithSilentHosts() override
    {
        if (socket != nullptr)
            sl_udp_socket_close(socket);
        close(peer);
    }

    /* Sends one burst, with a packet for each destination. Returns how many the socket took. */
    uint16_t send_to(const std::vector<sl_endpoint> &destinations)
    {
        std::vector<rte_mbuf *> burst;
        for (const sl_endpoint &to : destinations) {
            burst.push_back(pool.allocate(std::vector<uint8_t>(1200, 7)));
            sl_net_encapsulate(&net, burst.back(), &to, &net.mac, 0);
        }
        const uint16_t taken = sl_udp_socket_send(socket, burst.data(), (uint16_t)burst.size());
        rte_pktmbuf_free_bulk(burst.data(), (unsigned)burst.size());
        return taken;
    }

    /* Reads a packet at the peer, and checks that it looks like any other from the node. */
    void expect_packet_at_peer()
    {
        pollfd bell = {peer, POLLIN, 0};
        ASSERT_EQ(poll(&bell, 1, 10000), 1);
        sl_sockaddr from;
        alignas(cmsghdr) uint8_t control[64] = {};
        msghdr message = {};
        message.msg_name = &from;
        message.msg_namelen = sizeof(from);
        message.msg_control = control;
        message.msg_controllen = sizeof(control);
        ASSERT_EQ(recvmsg(peer, &message, MSG_TRUNC), 1200);
        const sl_endpoint source = sl_endpoint_from_sockaddr(&from);
        ASSERT_TRUE(sl_endpoint_equal(&source, &local));
        const uint8_t *traffic_class = CMSG_DATA((cmsghdr *)control);
        ASSERT_EQ(GetParam() ? *(const int *)traffic_class : *traffic_class, DSCP << 2);
    }

    MbufPool pool;
    SilentHosts silent;
    const sl_endpoint local = SilentHosts::local(GetParam(), PORT);
    sl_udp_options peer_options = {SilentHosts::local(GetParam(), 0), 0, nullptr};
    sl_net net = {};
    sl_udp_socket *socket = nullptr;
    int peer = -1;
};

/* Packets that wait for ARP or ND are charged to the send buffer. */
TEST_P(UdpSocketWithSilentHosts, FullSendBufferDoesNotBlockOtherDestinations)
{
    const int one = 1;
    ASSERT_EQ(GetParam() ? setsockopt(peer, IPPROTO_IPV6, IPV6_RECVTCLASS, &one, sizeof(one))
                         : setsockopt(peer, IPPROTO_IP, IP_RECVTOS, &one, sizeof(one)),
              0);
    for (unsigned i = 0; i < 100 * SilentHosts::COUNT; i++) {
        ASSERT_EQ(send_to({SilentHosts::host(GetParam(), i), peer_options.local}), 2) << i;
        ASSERT_NO_FATAL_FAILURE(expect_packet_at_peer()) << i;
    }
    EXPECT_EQ(sl_udp_socket_counts(socket).refused, 0u);
}

INSTANTIATE_TEST_SUITE_P(Families, UdpSocketWithSilentHosts, testing::Bool(),
                         [](const auto &family) { return family.param ? "V6" : "V4"; });

TEST(UdpSockets, SecondBindToSamePortFails)
{
    MbufPool pool;
    sl_udp_config config = {};
    sl_udp_socket *first = nullptr, *second = nullptr;
    config.v4.set = true;
    config.v4.ip[0] = 127;
    config.v4.ip[3] = 1;
    config.port = reserve_port();
    config.pool = pool.get();
    ASSERT_EQ(sl_udp_socket_open(&first, &config), 0);
    EXPECT_EQ(sl_udp_socket_open(&second, &config), -EADDRINUSE);
    sl_udp_socket_close(first);
}
} // namespace
