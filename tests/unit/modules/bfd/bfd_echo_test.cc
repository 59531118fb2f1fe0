// SPDX-License-Identifier: BSD-3-Clause
// Echo packets of a BFD session. Numbers in comments are sections of RFC 5880.
#include "tests/unit/modules/bfd/bfd_fixture.h"

namespace
{
constexpr uint32_t PEER_ECHO_RX_US = 20000; // the peer's Required Min Echo RX Interval

class BfdEchoes : public BfdSession
{
  protected:
    static sl_bfd_config config(uint32_t tx_us, uint32_t rx_us)
    {
        auto made = bfd_config(1, 2, 1);
        made.echo_tx_us = tx_us;
        made.min_echo_rx_us = rx_us;
        return made;
    }

    // Returns the headers of an echo packet from 10.0.0.<from> to 10.0.0.<to>.
    static sl_bfd_echo_head head(uint8_t from, uint8_t to, uint8_t ttl = SL_BFD_TTL_DIRECT)
    {
        return {sl_endpoint_v6(bfd_path(from, to).local, 50000),
                sl_endpoint_v6(bfd_path(from, to).remote, SL_BFD_PORT_ECHO), ttl,
                bfd_path(from, to).interface};
    }

    // Brings up a session that reflects an echo packet every 10 ms but sends none.
    void start_reflector()
    {
        bring_up(config(0, 10000));
    }

    // Brings up a session that sends an echo packet every 10 ms, if the peer allows it.
    void start_sender(uint32_t peer_rx_us = PEER_ECHO_RX_US)
    {
        peer.required_min_echo_rx_us = peer_rx_us;
        bring_up(config(10000, 0));
    }

    sl_bfd_drop loop_back(const BfdEcho &echo, uint8_t ttl = SL_BFD_TTL_DIRECT - 1)
    {
        sl_bfd_echo_head back = echo.head;
        back.ttl = ttl;
        return receive_echo(echo.bytes, back);
    }

    // Runs with a live peer, which loops echo packets back if `is_forwarding`.
    void run_with_peer(uint64_t for_ms, bool is_forwarding = true)
    {
        for (uint64_t i = 1; i <= for_ms; i++) {
            size_t before = echoes.size();
            run(BFD_MS);
            for (size_t j = before; is_forwarding && j < echoes.size(); j++)
                EXPECT_EQ(loop_back(echoes[j]), SL_BFD_ACCEPTED);
            if (i % 40 == 0)
                receive_state(SL_BFD_UP);
        }
    }

    const std::vector<uint8_t> PAYLOAD = {1, 24, 0, 0, 0, 0, 0, 99};
};

// ---- the neighbor's echo packets

TEST_F(BfdEchoes, PeerEchoIsLoopedBackWithDecrementedTtl)
{
    start_reflector();
    EXPECT_EQ(sent.back().packet.required_min_echo_rx_us, 10000u);
    EXPECT_EQ(receive_echo(PAYLOAD, head(2, 2)), SL_BFD_ACCEPTED);
    ASSERT_EQ(echoes.size(), 1u);
    EXPECT_EQ(echoes[0].bytes, PAYLOAD);
    EXPECT_EQ(echoes[0].neighbor, 2);
    auto expected = head(2, 2, 254);
    EXPECT_TRUE(sl_endpoint_equal(&echoes[0].head.from, &expected.from));
    EXPECT_TRUE(sl_endpoint_equal(&echoes[0].head.to, &expected.to));
    EXPECT_EQ(echoes[0].head.ttl, 254);
}

// FRR addresses its echo packets like this over IPv6.
TEST_F(BfdEchoes, EchoAddressedToThisHostIsReflected)
{
    start_reflector();
    EXPECT_EQ(receive_echo(PAYLOAD, head(2, 1)), SL_BFD_ACCEPTED);
    ASSERT_EQ(echoes.size(), 1u);
    auto request = head(2, 1);
    EXPECT_TRUE(sl_endpoint_equal(&echoes[0].head.from, &request.to));
    EXPECT_TRUE(sl_endpoint_equal(&echoes[0].head.to, &request.from));
    EXPECT_EQ(echoes[0].head.ttl, 254);
}

TEST_F(BfdEchoes, PeerWithSameAddressOnTwoLinksGetsEchoOnIngressLink)
{
    for (uint32_t interface : {1, 2}) {
        auto session = config(0, 10000);
        session.discriminator = session.path.interface = interface;
        session.slot = interface - 1;
        set(session);
    }
    for (uint32_t interface : {1, 2}) {
        auto received = head(2, 2);
        received.interface = interface;
        ASSERT_EQ(receive_echo(PAYLOAD, received), SL_BFD_ACCEPTED);
        EXPECT_EQ(echoes.back().head.interface, interface);
    }
}

TEST_F(BfdEchoes, InvalidEchoIsNotReflected)
{
    start_reflector();
    EXPECT_EQ(receive_echo(PAYLOAD, head(3, 3)), SL_BFD_DROP_NO_SESSION);
    EXPECT_EQ(receive_echo(PAYLOAD, head(2, 3)), SL_BFD_DROP_NO_SESSION) << "for a third one";
    EXPECT_EQ(receive_echo(PAYLOAD, head(2, 2, 254)), SL_BFD_DROP_TTL) << "from further away";
    EXPECT_EQ(receive_echo(std::vector<uint8_t>(SL_BFD_PACKET_BYTES_MAX + 1), head(2, 2)),
              SL_BFD_DROP_LENGTH);
    auto changed = config(0, 10000);
    changed.is_admin_down = true;
    set(changed);
    EXPECT_EQ(receive_echo(PAYLOAD, head(2, 2)), SL_BFD_DROP_ADMIN_DOWN);
    set(config(0, 0));
    EXPECT_EQ(receive_echo(PAYLOAD, head(2, 2)), SL_BFD_DROP_ECHO_OFF);
    EXPECT_EQ(sent.back().packet.required_min_echo_rx_us, 0u);
    EXPECT_TRUE(echoes.empty());
}

TEST_F(BfdEchoes, AreDisabledForMultihop) // RFC 5883, 3
{
    auto multihop = config(10000, 10000);
    multihop.path.is_multihop = from_neighbor.is_multihop = true;
    peer.required_min_echo_rx_us = PEER_ECHO_RX_US;
    bring_up(multihop);
    keep_alive(BFD_SECOND);
    EXPECT_EQ(sent.back().packet.required_min_echo_rx_us, 0u);
    EXPECT_EQ(receive_echo(PAYLOAD, head(2, 2)), SL_BFD_DROP_NO_SESSION);
    EXPECT_TRUE(echoes.empty());
}

TEST_F(BfdEchoes, ReflectionIsRateLimited)
{
    start_reflector();
    size_t accepted = 0, dropped = 0;
    for (int i = 0; i < 5000; i++) {
        if (i % 5 == 0)
            run(BFD_MS);
        sl_bfd_drop drop = receive_echo(PAYLOAD, head(2, 2));
        accepted += drop == SL_BFD_ACCEPTED;
        dropped += drop == SL_BFD_DROP_ECHO_FAST;
    }
    EXPECT_EQ(accepted + dropped, 5000u);
    EXPECT_EQ(accepted, echoes.size());
    EXPECT_NEAR(static_cast<double>(accepted), 1000 / 7.5, 10)
        << "a quarter faster is allowed (6.8.9)";
}

// ---- this side's echo packets

TEST_F(BfdEchoes, AreSelfAddressedAndRespectPeerInterval) // RFC 5880, 6.8.9
{
    start_sender();
    run_with_peer(1000);
    ASSERT_GT(echoes.size(), 40u);
    EXPECT_LT(echoes.size(), 1000 / 15 + 2u);
    for (const BfdEcho &echo : echoes) {
        EXPECT_EQ(echo.neighbor, 2);
        EXPECT_EQ(echo.head.from.ip[15], 1);
        EXPECT_TRUE(sl_endpoint_equal(&echo.head.from, &echo.head.to));
        EXPECT_EQ(echo.head.to.port, 3785);
        EXPECT_EQ(echo.head.ttl, 255);
    }
    EXPECT_EQ(status().echo_us, PEER_ECHO_RX_US);
    EXPECT_EQ(status().echo_sent.packets, echoes.size());
    EXPECT_EQ(status().echo_received.packets, echoes.size());
    EXPECT_EQ(status().echo_sent.bytes, 16 * echoes.size());
    EXPECT_EQ(status().echo_received.bytes, 16 * echoes.size());
}

TEST_F(BfdEchoes, AreNotSentIfDisabledOrLinkLocal)
{
    peer.required_min_echo_rx_us = PEER_ECHO_RX_US;
    start_reflector();
    run_with_peer(2000);
    EXPECT_TRUE(echoes.empty()) << "echo is disabled locally";
    sl_bfd_remove_session(table, 1, now_ns);
    start_sender(0);
    run_with_peer(2000);
    EXPECT_TRUE(echoes.empty()) << "the peer does not allow echo";
    sl_bfd_remove_session(table, 1, now_ns);
    auto link_local = config(10000, 0);
    memset(link_local.path.local, 0, 16);
    link_local.path.local[0] = 0xfe;
    link_local.path.local[1] = 0x80;
    memcpy(from_neighbor.local, link_local.path.local, 16);
    peer.required_min_echo_rx_us = PEER_ECHO_RX_US;
    bring_up(link_local);
    run_with_peer(2000);
    EXPECT_EQ(status().state, SL_BFD_UP);
    EXPECT_TRUE(echoes.empty());
}

TEST_F(BfdEchoes, TimeoutBringsSessionDown) // RFC 5880, 6.8.5
{
    start_sender();
    run_with_peer(500);
    EXPECT_EQ(sent.back().packet.required_min_rx_us, 1000000u) << "control packets slow down";
    EXPECT_EQ(sent.back().packet.desired_min_tx_us, 50000u) << "but not those that it needs";
    run_with_peer(41, false);
    EXPECT_EQ(status().state, SL_BFD_UP);
    run_with_peer(20, false);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
    EXPECT_EQ(status().diagnostic, SL_BFD_DIAGNOSTIC_ECHO_FAILED);
    EXPECT_EQ(status().echo_us, 0u);
    EXPECT_EQ(sent.back().packet.state, SL_BFD_DOWN);
    EXPECT_EQ(sent.back().packet.diagnostic, 2);
    EXPECT_EQ(sent.back().packet.required_min_rx_us, 50000u);
    size_t before = echoes.size();
    run(BFD_SECOND);
    EXPECT_EQ(echoes.size(), before) << "none while it is not up";
}

// FRR always advertises echo support, even if its kernel does not forward the packets.
TEST_F(BfdEchoes, DetectionStartsOnlyAfterFirstReturnedEcho)
{
    start_sender();
    run_with_peer(10000, false);
    EXPECT_EQ(status().state, SL_BFD_UP);
    EXPECT_EQ(status().echo_us, 0u);
    EXPECT_LT(echoes.size(), 16u) << "about one a second asks for it";
    EXPECT_EQ(sent.back().packet.required_min_rx_us, 50000u);
    run_with_peer(2000);
    EXPECT_EQ(status().echo_us, PEER_ECHO_RX_US);
}

TEST_F(BfdEchoes, StopWhenPeerDisablesEcho)
{
    start_sender();
    run_with_peer(500);
    peer.required_min_echo_rx_us = 0;
    receive_state(SL_BFD_UP);
    size_t before = echoes.size();
    run_with_peer(1000);
    EXPECT_EQ(echoes.size(), before);
    EXPECT_EQ(status().state, SL_BFD_UP);
    EXPECT_EQ(sent.back().packet.required_min_rx_us, 50000u);
}

TEST_F(BfdEchoes, ForgedOrReplayedEchoIsDropped)
{
    start_sender();
    run_with_peer(500);
    run(20 * BFD_MS);
    BfdEcho latest = echoes.back(), forged = latest;
    forged.bytes[7] ^= 3; // change the sequence number
    EXPECT_EQ(loop_back(forged), SL_BFD_DROP_NO_SESSION);
    EXPECT_EQ(loop_back(latest, 253), SL_BFD_DROP_TTL);
    EXPECT_EQ(loop_back(latest, 255), SL_BFD_ACCEPTED) << "by something that is no router";
    EXPECT_EQ(loop_back(latest), SL_BFD_DROP_ECHO_OLD);
    EXPECT_EQ(loop_back(echoes[0]), SL_BFD_DROP_ECHO_OLD);
}

TEST_F(BfdEchoes, LocalStallDoesNotCauseTimeout)
{
    start_sender();
    run_with_peer(500);
    now_ns += BFD_SECOND; // local stall
    sl_bfd_run_timers(table, now_ns);
    run_with_peer(100);
    EXPECT_EQ(status().state, SL_BFD_UP);
    has_buffers = false;
    run_with_peer(1000);
    EXPECT_EQ(status().state, SL_BFD_UP) << "it sent none";
    has_buffers = true;
    run_with_peer(100);
    run_with_peer(62, false);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
}

TEST_F(BfdEchoes, FilterAcceptsOnlyKnownSessions)
{
    start_sender();
    run_with_peer(100);
    auto classify = [&](uint8_t from, uint8_t to, const std::vector<uint8_t> &bytes) {
        return sl_bfd_filter_classify_echo(sl_bfd_filter(table), bfd_path(from, to).local,
                                           bfd_path(from, to).remote, bytes.data());
    };
    EXPECT_EQ(classify(1, 1, echoes[0].bytes), SL_BFD_SENDER_BY_DISCRIMINATOR);
    EXPECT_EQ(classify(2, 2, PAYLOAD), SL_BFD_SENDER_BY_ADDRESS);
    EXPECT_EQ(classify(2, 1, PAYLOAD), SL_BFD_SENDER_BY_ADDRESS);
    EXPECT_EQ(classify(9, 2, PAYLOAD), SL_BFD_SENDER_BY_ADDRESS)
        << "from another address of its own";
    int passed = 0;
    for (uint8_t host = 3; host < 253; host++)
        passed += classify(host, host, PAYLOAD) != SL_BFD_SENDER_UNKNOWN;
    EXPECT_LT(passed, 250 / 8);
}
} // namespace
