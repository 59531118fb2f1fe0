// SPDX-License-Identifier: BSD-3-Clause
// States of a BFD session. Numbers in comments are sections of RFC 5880.
#include <cerrno>

#include "lib/base/bytes.h"
#include "tests/unit/modules/bfd/bfd_fixture.h"

// RFC 5880, section 6.2, and section 6.8.6 for AdminDown.
TEST_F(BfdSession, StateTransitionsMatchRfc)
{
    const uint8_t A = SL_BFD_ADMIN_DOWN, D = SL_BFD_DOWN, I = SL_BFD_INIT, U = SL_BFD_UP;
    // Rows are the local state (Down, Init, Up); columns are the received state.
    const uint8_t expected[][4] = {{D, I, U, D}, {D, I, U, U}, {D, D, U, U}};
    for (uint8_t own : {D, I, U}) {
        for (uint8_t received : {A, D, I, U}) {
            BfdHost::set(bfd_config(1, 2, 1));
            run(BFD_SECOND); // it has sent a packet
            peer.your_discriminator = 1;
            if (own != D)
                receive_state(own == I ? D : I);
            ASSERT_EQ(status().state, own);
            receive_state(received);
            EXPECT_EQ(status().state, expected[own - 1][received])
                << int(own) << " " << int(received);
            sl_bfd_remove_session(table, 1, now_ns);
        }
    }
}

TEST_F(BfdSession, StateChangeIsSentImmediately) // RFC 5880, 6.8.7
{
    set(bfd_config(1, 2, 1));
    receive_state(SL_BFD_DOWN);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].packet.state, SL_BFD_INIT);
    EXPECT_EQ(sent[0].packet.your_discriminator, 99u);
    peer.your_discriminator = 1;
    receive_state(SL_BFD_UP);
    ASSERT_EQ(sent.size(), 2u);
    EXPECT_EQ(sent[1].packet.state, SL_BFD_UP);
    ASSERT_EQ(changes.size(), 2u);
    EXPECT_EQ(changes[1].state, SL_BFD_UP);
}

TEST_F(BfdSession, RemoteParameterChangeIsReportedToHost)
{
    bring_up();
    size_t before = changes.size();
    receive_state(SL_BFD_UP);
    EXPECT_EQ(changes.size(), before) << "nothing new";
    peer.desired_min_tx_us = 60000;
    receive_state(SL_BFD_UP);
    ASSERT_EQ(changes.size(), before + 1);
    EXPECT_EQ(changes.back().remote.min_tx_us, 60000u);
}

TEST_F(BfdSession, GoesDownAfterTheDetectionTimeAndNoEarlier) // RFC 5880, 6.8.4
{
    peer.desired_min_tx_us = 70000; // more than what this side requires
    peer.detect_multiplier = 5;
    bring_up();
    run(5 * 70 * BFD_MS - 1);
    EXPECT_EQ(status().state, SL_BFD_UP);
    run(1);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
    EXPECT_EQ(status().diagnostic, SL_BFD_DIAGNOSTIC_EXPIRED);
    EXPECT_EQ(status().remote.discriminator, 0u) << "6.8.1";
    EXPECT_EQ(sent.back().packet.state, SL_BFD_DOWN);
    EXPECT_EQ(sent.back().packet.your_discriminator, 0u);
    EXPECT_EQ(changes.back().state, SL_BFD_DOWN);
}

TEST_F(BfdSession, TimeoutClearsRemoteStateWhileDown) // RFC 5880, 6.8.1, 6.8.18
{
    set(bfd_config(1, 2, 1));
    peer.required_min_rx_us = 5000000;
    receive_state(SL_BFD_ADMIN_DOWN);
    EXPECT_EQ(status().remote.discriminator, 99u);
    size_t before = sent.size();
    run(150 * BFD_MS);
    EXPECT_EQ(status().remote.discriminator, 0u);
    EXPECT_EQ(changes.back().remote.discriminator, 0u);
    run(BFD_SECOND);
    EXPECT_GT(sent.size(), before) << "at its own rate again";
}

TEST_F(BfdSession, PeerRestartIsDetectedImmediately)
{
    bring_up();
    peer.my_discriminator = 100;
    peer.your_discriminator = 0; // not yet learned after the restart
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_ACCEPTED);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
    EXPECT_EQ(status().diagnostic, SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN);
}

TEST_F(BfdSession, AdminDownIsAdvertisedUntilReenabled) // RFC 5880, 6.8.16
{
    bring_up();
    auto config = bfd_config(1, 2, 1);
    config.is_admin_down = true;
    set(config);
    EXPECT_EQ(sent.back().packet.state, SL_BFD_ADMIN_DOWN);
    EXPECT_EQ(sent.back().packet.diagnostic, SL_BFD_DIAGNOSTIC_ADMIN_DOWN);
    size_t before = sent.size();
    run(10 * BFD_SECOND);
    EXPECT_GE(sent.size(), before + 9);
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_ADMIN_DOWN);
    EXPECT_EQ(status().state, SL_BFD_ADMIN_DOWN);
    run(BFD_SECOND);
    EXPECT_EQ(status().remote.discriminator, 0u) << "forgotten in this state too";
    config.is_admin_down = false;
    set(config);
    receive_state(SL_BFD_DOWN);
    EXPECT_EQ(status().state, SL_BFD_INIT);
}

TEST_F(BfdSession, RemovalSendsAdminDown)
{
    bring_up();
    sl_bfd_remove_session(table, 1, now_ns);
    EXPECT_EQ(sent.back().packet.state, SL_BFD_ADMIN_DOWN);
    EXPECT_EQ(sl_bfd_status(table, 1), nullptr);
    EXPECT_EQ(sl_bfd_deadline_ns(table), UINT64_MAX);
    EXPECT_EQ(receive_state(SL_BFD_UP), SL_BFD_DROP_NO_SESSION);
}

TEST_F(BfdSession, PassiveSessionWaitsForPeer) // RFC 5880, 6.1, 6.8.7
{
    auto config = bfd_config(1, 2, 1);
    config.is_passive = true;
    set(config);
    run(10 * BFD_SECOND);
    EXPECT_TRUE(sent.empty());
    receive_state(SL_BFD_DOWN);
    EXPECT_EQ(sent.size(), 1u);
    run(BFD_SECOND);
    EXPECT_EQ(status().remote.discriminator, 0u);
    size_t before = sent.size();
    run(10 * BFD_SECOND);
    EXPECT_EQ(sent.size(), before) << "silent again";
}

TEST_F(BfdSession, WrongTtlOrPortIsDropped) // RFC 5881, 5; RFC 5883
{
    set(bfd_config(1, 2, 1));
    ttl = 254;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_TTL);
    ttl = 255;
    from_neighbor.is_multihop = true;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_NO_SESSION);
    peer.your_discriminator = 1;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_NO_SESSION);
    auto config = bfd_config(1, 2, 2);
    config.path.is_multihop = true;
    config.min_ttl = 250;
    set(config);
    ttl = 250;
    peer.your_discriminator = 0;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_ACCEPTED);
    EXPECT_EQ(status(1).state, SL_BFD_DOWN);
    EXPECT_EQ(status(2).state, SL_BFD_INIT);
}

TEST_F(BfdSession, InitialPacketIsMatchedByAddressAndInterface) // RFC 5880, 6.8.6
{
    for (uint8_t i = 2; i <= 4; i++)
        set(bfd_config(1, i, i));
    EXPECT_EQ(set(bfd_config(1, 5, 5)), 0);
    EXPECT_EQ(set(bfd_config(1, 6, 6)), -ENOSPC);
    from_neighbor = bfd_path(1, 3);
    receive_state(SL_BFD_DOWN);
    EXPECT_EQ(status(3).state, SL_BFD_INIT);
    EXPECT_EQ(status(2).state, SL_BFD_DOWN);
    from_neighbor.interface = 8;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_NO_SESSION);
    from_neighbor = bfd_path(9, 3);
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_NO_SESSION);
    auto config = bfd_config(1, 4, 4);
    memset(config.path.local, 0, sizeof(config.path.local));
    config.path.interface = 0;
    set(config); // another path: this is a new session
    from_neighbor = bfd_path(9, 4);
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_ACCEPTED)
        << "any address and interface of this host";
}

// A router also sees packets for others, whose discriminators may be the same.
TEST_F(BfdSession, PacketToAnotherAddressIsDropped)
{
    bring_up();
    from_neighbor.local[15] = 7;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_NO_SESSION);
    EXPECT_EQ(status().state, SL_BFD_UP);
}

TEST_F(BfdSession, KeepsItsStateUnderANewDiscriminator) // RFC 5880, 6.3
{
    bring_up();
    set(bfd_config(1, 2, 1000));
    EXPECT_EQ(sl_bfd_status(table, 1), nullptr);
    EXPECT_EQ(status(1000).state, SL_BFD_UP);
    EXPECT_EQ(sent.back().packet.my_discriminator, 1000u);
    EXPECT_EQ(receive_state(SL_BFD_UP), SL_BFD_DROP_NO_SESSION)
        << "the neighbor does not know it yet";
    peer.your_discriminator = 1000;
    EXPECT_EQ(receive_state(SL_BFD_UP), SL_BFD_ACCEPTED);
}

// The peer is still Up, and bfdd configures the same discriminator again.
TEST_F(BfdSession, ResumesAfterRestartUnnoticedByPeer)
{
    ASSERT_EQ(set(bfd_config(1, 2, 1)), 0);
    run(90 * BFD_MS);
    ASSERT_TRUE(sent.empty()) << "it listens first";
    peer.your_discriminator = 1;
    receive_state(SL_BFD_UP);
    EXPECT_EQ(status().state, SL_BFD_UP);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].packet.state, SL_BFD_UP);
    EXPECT_EQ(sent[0].packet.desired_min_tx_us, 50000u);
}

TEST_F(BfdSession, DownSessionIgnoresUpPacketWithoutHandshake)
{
    ASSERT_EQ(set(bfd_config(1, 2, 1)), 0);
    run(BFD_SECOND);
    ASSERT_FALSE(sent.empty());
    peer.your_discriminator = 1;
    receive_state(SL_BFD_UP);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
}

TEST_F(BfdSession, RejectsInvalidConfig)
{
    for (int field = 0; field < 4; field++) {
        auto config = bfd_config(1, 2, 1);
        (field == 0   ? config.discriminator
         : field == 1 ? config.min_tx_us
                      : config.min_rx_us) = field == 3 ? 1000 : 0;
        config.detect_multiplier = field != 3 ? 3 : 0;
        EXPECT_EQ(set(config), -EINVAL) << field;
    }
}

TEST_F(BfdSession, EnforcesAuthentication) // RFC 5880, 6.8.6
{
    auto config = bfd_config(1, 2, 1);
    set(config);
    config.auth.type = SL_BFD_AUTH_SHA1;
    config.auth.key[0] = 'k';
    peer.auth_bytes = SL_BFD_AUTH_BYTES_MAX;
    std::vector<uint8_t> bytes(SL_BFD_PACKET_BYTES_MAX);
    sl_bfd_auth_window window = {};
    sl_bfd_packet_write(bytes.data(), &peer);
    sl_bfd_auth_sign(&config.auth, &window, bytes.data());
    EXPECT_EQ(receive(bytes, from_neighbor), SL_BFD_DROP_AUTH) << "it has no key";
    set(config);
    EXPECT_EQ(receive(bytes, from_neighbor), SL_BFD_ACCEPTED);
    sl_bfd_auth_window any = {};
    EXPECT_EQ(sent.back().bytes.size(), 52u);
    EXPECT_TRUE(
        sl_bfd_auth_check(&config.auth, &any, sent.back().bytes.data(), &sent.back().packet));
    window.sent += 1000; // a restarted peer picks a random sequence number
    sl_bfd_auth_sign(&config.auth, &window, bytes.data());
    EXPECT_EQ(receive(bytes, from_neighbor), SL_BFD_DROP_AUTH);
    run(299 * BFD_MS);
    EXPECT_EQ(receive(bytes, from_neighbor), SL_BFD_DROP_AUTH);
    run(1 * BFD_MS); // twice the Detection Time
    EXPECT_EQ(receive(bytes, from_neighbor), SL_BFD_ACCEPTED);
    peer.auth_bytes = 0;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_AUTH);
}

TEST_F(BfdSession, BlindSpoofingCannotResetMultihopSession)
{
    auto config = bfd_config(1, 2, 1);
    config.path.is_multihop = from_neighbor.is_multihop = true;
    bring_up(config);
    peer.your_discriminator = 0;
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_DROP_AUTH);
    EXPECT_EQ(status().state, SL_BFD_UP);
    run(150 * BFD_MS);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
    EXPECT_EQ(receive_state(SL_BFD_DOWN), SL_BFD_ACCEPTED) << "the neighbor has restarted";
    EXPECT_EQ(status().state, SL_BFD_INIT);
}

TEST_F(BfdSession, WildcardLocalAddressMatchesExistingSession)
{
    auto any = bfd_config(1, 2, 5);
    memset(any.path.local, 0, sizeof(any.path.local));
    bring_up();
    ASSERT_EQ(set(any), 0);
    EXPECT_EQ(sl_bfd_status(table, 1), nullptr);
    EXPECT_EQ(status(5).state, SL_BFD_UP);
    peer.your_discriminator = 5;
    from_neighbor = bfd_path(9, 2);
    EXPECT_EQ(receive_state(SL_BFD_UP), SL_BFD_DROP_NO_SESSION) << "it keeps its address";
    ASSERT_EQ(set(bfd_config(1, 2, 1)), 0);
    EXPECT_EQ(status(1).state, SL_BFD_UP);
}

// OSPF supplies no local address, and the peer accepts only one.
TEST_F(BfdSession, WildcardLocalAddressIsLearnedFromPeer)
{
    auto any = bfd_config(1, 2, 1);
    memset(any.path.local, 0, sizeof(any.path.local));
    ASSERT_EQ(set(any), 0);
    run(BFD_SECOND);
    ASSERT_FALSE(sent.empty());
    EXPECT_EQ(sent.back().path.local[15], 0) << "it knows none yet";
    receive_state(SL_BFD_DOWN);
    EXPECT_EQ(sent.back().path.local[15], 1);
    peer.your_discriminator = 1;
    from_neighbor = bfd_path(9, 2); // the host has another address now
    receive_state(SL_BFD_INIT);
    EXPECT_EQ(sent.back().path.local[15], 9);
}

TEST_F(BfdSession, SurvivesBufferExhaustion)
{
    has_buffers = false;
    bring_up();
    keep_alive(BFD_SECOND);
    EXPECT_TRUE(sent.empty());
    EXPECT_EQ(status().sent.packets, 0u);
    has_buffers = true;
    keep_alive(BFD_SECOND);
    EXPECT_GT(sent.size(), 10u);
    EXPECT_EQ(status().sent.packets, sent.size());
    EXPECT_EQ(status().sent.bytes, 24 * sent.size());
    EXPECT_EQ(status().received.packets, 51u);
    EXPECT_EQ(status().received.bytes, 51u * 24);
}

TEST_F(BfdSession, TransitionsAreReportedOnceWithDuration)
{
    ASSERT_EQ(set(bfd_config(1, 2, 1)), 0);
    peer.your_discriminator = 1;
    run(BFD_SECOND);
    receive_state(SL_BFD_DOWN);
    EXPECT_TRUE(transitions.empty()) << "INIT is not up yet";
    receive_state(SL_BFD_INIT);
    keep_alive(2 * BFD_SECOND);
    ASSERT_EQ(transitions.size(), 1u);
    EXPECT_TRUE(transitions[0].is_up);
    EXPECT_EQ(transitions[0].lasted_ns, BFD_SECOND);
    EXPECT_EQ(transitions[0].remote.ip[15], 2);
    EXPECT_EQ(transitions[0].remote.port, 3784);
    receive_state(SL_BFD_ADMIN_DOWN);
    ASSERT_EQ(transitions.size(), 2u);
    EXPECT_FALSE(transitions[1].is_up);
    EXPECT_TRUE(transitions[1].is_remote_admin_down);
    EXPECT_EQ(transitions[1].diagnostic, SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN);
    EXPECT_EQ(transitions[1].lasted_ns, 2 * BFD_SECOND);
}

TEST_F(BfdSession, RxFilterIsUpdatedWhenSessionIsAddedChangedOrRemoved)
{
    const uint8_t initial[SL_BFD_PACKET_BYTES] = {};
    uint8_t with_discriminator[SL_BFD_PACKET_BYTES] = {};
    auto classify = [&](uint8_t host, const uint8_t *bytes) {
        return sl_bfd_filter_classify(sl_bfd_filter(table), bfd_path(1, host).remote, bytes);
    };
    ASSERT_EQ(set(bfd_config(1, 2, 1)), 0);
    with_discriminator[11] = 1;
    EXPECT_EQ(classify(2, initial), SL_BFD_SENDER_BY_ADDRESS);
    EXPECT_EQ(classify(2, with_discriminator), SL_BFD_SENDER_BY_DISCRIMINATOR);
    ASSERT_EQ(set(bfd_config(1, 2, 7)), 0);
    EXPECT_EQ(classify(2, with_discriminator), SL_BFD_SENDER_UNKNOWN)
        << "the discriminator has changed";
    with_discriminator[11] = 7;
    EXPECT_EQ(classify(2, with_discriminator), SL_BFD_SENDER_BY_DISCRIMINATOR);
    int passed = 0;
    for (uint8_t host = 3; host < 253; host++)
        passed += classify(host, initial) != SL_BFD_SENDER_UNKNOWN;
    EXPECT_LT(passed, 250 / 8);
    sl_bfd_remove_session(table, 7, now_ns);
    EXPECT_EQ(classify(2, initial), SL_BFD_SENDER_UNKNOWN);
    EXPECT_EQ(classify(2, with_discriminator), SL_BFD_SENDER_UNKNOWN);
}

TEST(BfdFilter, FalsePositiveRateStaysLowWithManySessions)
{
    const uint32_t kSessions = 10000;
    struct sl_bfd_filter filter = {};
    sl_arena dry = sl_arena_for_sizing();
    sl_bfd_filter_create(&filter, &dry, kSessions);
    ArenaMemory memory(dry.used_bytes);
    sl_bfd_filter_create(&filter, memory.arena(), kSessions);
    uint8_t remote[16] = {};
    for (uint32_t i = 1; i <= kSessions; i++) {
        memcpy(remote, &i, sizeof(i));
        sl_bfd_filter_add(&filter, remote, i);
    }
    uint32_t passed = 0;
    for (uint32_t i = kSessions + 1; i <= 2 * kSessions; i++) {
        uint8_t with_discriminator[SL_BFD_PACKET_BYTES] = {};
        sl_be32_store(&with_discriminator[8], i);
        passed +=
            sl_bfd_filter_classify(&filter, remote, with_discriminator) != SL_BFD_SENDER_UNKNOWN;
    }
    EXPECT_LT(passed, kSessions / 10);
}

TEST_F(BfdSession, RemovingUpSessionReportsDown)
{
    bring_up();
    sl_bfd_remove_session(table, 1, now_ns);
    ASSERT_EQ(transitions.size(), 2u);
    EXPECT_FALSE(transitions[1].is_up);
    EXPECT_EQ(transitions[1].diagnostic, SL_BFD_DIAGNOSTIC_ADMIN_DOWN);
}
