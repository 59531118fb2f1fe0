/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/packet_io/net/icmp.h"
#include "tests/dpdk/net/net_fixture.h"

#include <rte_ip.h>

namespace
{

using namespace net_test;

class IcmpEcho : public Net
{
  protected:
    /* Receive an ICMP message from the peer, and return the status of its UDP port 9. */
    sl_icmp_status receive(bool is_v6, uint8_t type, uint8_t code, const Bytes &body)
    {
        Ip ip = is_v6 ? icmp6() : v4();
        ip.proto = is_v6 ? 58 : 1;
        Bytes message = Bytes{type, code, 0, 0, 0, 0, 0, 0} + body;
        const uint16_t sum = is_v6 ? 0 : (uint16_t)~rte_raw_cksum(message.data(), message.size());
        memcpy(&message[2], &sum, sizeof(sum));
        rte_mbuf *m = pool.allocate(
            is_v6 ? ethernet(MY_MAC, PEER_MAC, 0x86dd, ipv6(ip, summed(ip, message, 2)))
                  : ethernet(MY_MAC, PEER_MAC, 0x0800, ipv4(ip, message)));
        sl_icmp_log log = {};
        EXPECT_EQ(sl_net_classify(&net, m, &rx), SL_NET_ICMP);
        sl_net_icmp_input(&net, m, &rx.l3, 0x0707070707070707, &log, 1);
        rte_pktmbuf_free(m);
        rx.from.port = 9;
        return sl_icmp_log_get_status(&log, &rx.from, 1, 1);
    }

    Bytes echo_reply(const Bytes &frame)
    {
        rte_mbuf *m = pool.allocate(frame);
        EXPECT_EQ(sl_net_classify(&net, m, &rx), SL_NET_ECHO);
        sl_net_echo_reply(&net, m, &rx);
        EXPECT_EQ(m->pkt_len, m->data_len);
        Bytes out = mbuf_bytes(m);
        rte_pktmbuf_free(m);
        return out;
    }
};

TEST_F(IcmpEcho, Ipv4ReplyMatchesReference)
{
    Ip ip = v4(), back = v4();
    ip.proto = back.proto = 1;
    ip.identity = back.identity = 0x4711;
    ip.hop_limit = 3;
    std::swap(back.from, back.to);
    for (unsigned fill = 0; fill < 256; fill++) { /* every carry of the adjusted sum */
        Bytes data(57, (uint8_t)fill);
        EXPECT_EQ(echo_reply(ethernet(MY_MAC, PEER_MAC, 0x0800, ipv4(ip, icmp_echo(8, data))) +
                             Bytes(3, 0xee)),
                  ethernet(PEER_MAC, MY_MAC, 0x0800, ipv4(back, icmp_echo(0, data))));
    }
}

TEST_F(IcmpEcho, Ipv6ReplyMatchesReference)
{
    Ip ip = icmp6(), back = icmp6();
    ip.hop_limit = 3;
    std::swap(back.from, back.to);
    for (unsigned fill = 0; fill < 256; fill++) {
        Bytes data(56, (uint8_t)fill);
        EXPECT_EQ(
            echo_reply(
                ethernet(MY_MAC, PEER_MAC, 0x86dd, ipv6(ip, summed(ip, icmp_echo(128, data), 2)))),
            ethernet(PEER_MAC, MY_MAC, 0x86dd, ipv6(back, summed(back, icmp_echo(129, data), 2))));
    }
}

TEST_F(IcmpEcho, ReplyCountsOnlyWithToken)
{
    for (bool is_v6 : {false, true}) {
        const uint8_t type = is_v6 ? 129 : 0;
        EXPECT_EQ(receive(is_v6, type, 0, Bytes(8, 7)), SL_ICMP_HOST_REPLIES);
        EXPECT_EQ(receive(is_v6, type, 0, Bytes(8, 6)), SL_ICMP_SILENT);
        EXPECT_EQ(receive(is_v6, type, 0, Bytes(6, 7)), SL_ICMP_SILENT);
    }
}

TEST_F(IcmpEcho, ErrorClosesOnlyTheQuotedPort)
{
    for (bool is_v6 : {false, true}) {
        Ip sent = is_v6 ? icmp6() : v4();
        sent.proto = 17;
        std::swap(sent.from, sent.to);
        auto refuse = [&](uint8_t port, size_t udp_bytes) {
            Bytes header = {(uint8_t)(net.udp_port >> 8), (uint8_t)net.udp_port, 0, port};
            header.resize(udp_bytes);
            return is_v6 ? receive(true, 1, 4, ipv6(sent, header))
                         : receive(false, 3, 3, ipv4(sent, header));
        };
        EXPECT_EQ(refuse(9, 8), SL_ICMP_PORT_CLOSED);
        EXPECT_EQ(refuse(9, 4), SL_ICMP_SILENT);
        EXPECT_EQ(refuse(10, 8), SL_ICMP_SILENT);
        EXPECT_EQ(refuse(0, 8), SL_ICMP_SILENT);
    }
}

TEST_F(IcmpEcho, InvalidRequestsAreDropped)
{
    Ip ip = v4();
    ip.proto = 1;
    auto frame = [&](const Bytes &body) {
        return ethernet(MY_MAC, PEER_MAC, 0x0800, ipv4(ip, body));
    };
    Bytes bad = icmp_echo(8, PAYLOAD);
    bad[9] ^= 1;
    expect_drop(frame(bad), SL_DROP_CHECKSUM);
    expect_drop(frame(icmp_echo(13, PAYLOAD)), SL_DROP_NOT_GOSSIP);
    expect_drop(frame(Bytes(7, 0)), SL_DROP_IP_MALFORMED);
    ip = icmp6();
    auto frame6 = [&](const Bytes &body) {
        return ethernet(MY_MAC, PEER_MAC, 0x86dd, ipv6(ip, body));
    };
    bad = summed(ip, icmp_echo(128, PAYLOAD), 2);
    bad[9] ^= 1;
    expect_drop(frame6(bad), SL_DROP_CHECKSUM);
    expect_drop(frame6(summed(ip, icmp_echo(133, PAYLOAD), 2)), SL_DROP_NOT_GOSSIP);
    expect_drop(frame6(Bytes(7, 0)), SL_DROP_IP_MALFORMED);
    ip.to = "ff02::1";
    expect_drop(ethernet({0x33, 0x33, 0, 0, 0, 1}, PEER_MAC, 0x86dd,
                         ipv6(ip, summed(ip, icmp_echo(128, PAYLOAD), 2))),
                SL_DROP_IP_NOT_LOCAL);
}

} // namespace
