// SPDX-License-Identifier: BSD-3-Clause
// Planned restarts: timer negotiation, session resumption, and the file that connects the two.
#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <memory>
#include <utility>

#include "ports/modules/bfd/restart_file.h"
#include "tests/unit/modules/bfd/bfd_fixture.h"
#include "tests/unit/test_paths.h"

namespace
{
constexpr uint64_t WINDOW_NS = 5 * BFD_SECOND, DETECTION_NS = 150 * BFD_MS;

// An authenticated session at 3 x 50 ms between a node, which restarts, and its peer.
class BfdRestart : public testing::Test
{
  protected:
    void SetUp() override
    {
        config.auth = peer_config.auth = {SL_BFD_AUTH_METICULOUS_SHA1, 1, "password"};
        node->set(bfd_config(1, 3, 3)); // stays down, and takes the first source port
        configure();
        ASSERT_EQ(node->status().state, SL_BFD_UP);
        peer.transitions.clear();
    }

    void TearDown() override
    {
        free(restored.sessions);
        close(fd);
    }

    void configure()
    {
        node->set(config);
        peer.set(peer_config);
        run(3 * BFD_SECOND);
    }

    void deliver(BfdHost &from, BfdHost *to, const sl_bfd_path &path)
    {
        const bool arrives = to != nullptr && has_link;
        for (const BfdSent &sent : std::exchange(from.sent, {})) {
            if (arrives && sent.path.remote[15] == path.local[15] &&
                to->receive(sent.bytes, path) == SL_BFD_ACCEPTED)
                (to == &peer ? last_to_peer : last_to_node) = sent;
        }
        for (const BfdEcho &echo : std::exchange(from.echoes, {})) {
            if (arrives)
                to->receive_echo(echo.bytes, echo.head);
        }
    }

    void run(uint64_t for_ns)
    {
        for (uint64_t i = 0; i < for_ns / BFD_MS; i++) {
            peer.run(BFD_MS);
            if (node != nullptr) {
                node->run(BFD_MS);
                deliver(*node, &peer, bfd_path(2, 1));
            }
            deliver(peer, node.get(), bfd_path(1, 2));
        }
    }

    bool prepare()
    {
        return sl_bfd_prepare_restart(node->table, node->now_ns);
    }

    void stop()
    {
        sl_bfd_saved_session sessions[4];
        sl_bfd_restart_state state = {peer.now_ns + WINDOW_NS, 0, sessions};
        EXPECT_FALSE(prepare());
        run(2 * BFD_MS);
        EXPECT_TRUE(prepare());
        state.count = sl_bfd_save_sessions(node->table, sessions);
        EXPECT_EQ(state.count, 1u);
        EXPECT_EQ(sl_bfd_restart_file_write(fd, &state), 0);
        node.reset();
    }

    int read_file()
    {
        return sl_bfd_restart_file_read(fd, peer.now_ns, &restored);
    }

    void restart(uint64_t absence_ns = 3 * BFD_SECOND)
    {
        stop();
        run(absence_ns);
        node = std::make_unique<BfdHost>(4, 3);
        node->now_ns = peer.now_ns;
        EXPECT_EQ(read_file(), 0);
        sl_bfd_restore_sessions(node->table, restored.sessions, restored.count, restored.until_ns);
        node->set(config);
    }

    void expect_no_flap()
    {
        run(2 * WINDOW_NS);
        EXPECT_TRUE(peer.transitions.empty());
        EXPECT_EQ(node->transitions.size(), 1u);
        EXPECT_EQ(node->status(config.discriminator).state, SL_BFD_UP);
    }

    sl_bfd_config config = bfd_config(1, 2, 1), peer_config = bfd_config(2, 1, 1);
    std::unique_ptr<BfdHost> node = std::make_unique<BfdHost>();
    BfdHost peer{4, 2};
    BfdSent last_to_peer = {}, last_to_node = {};
    bool has_link = true;
    int fd = memfd_create("sessions", 0);
    sl_bfd_restart_state restored = {};
};

TEST_F(BfdRestart, SessionStaysUpAndKeepsItsSourcePort)
{
    const uint16_t port = last_to_peer.source_port;
    restart(WINDOW_NS - 10 * BFD_MS);
    expect_no_flap();
    EXPECT_EQ(last_to_peer.source_port, port);
}

TEST_F(BfdRestart, BothSidesDetectFailuresAtFullSpeedAfterOneInterval)
{
    restart(BFD_SECOND);
    run(50 * BFD_MS);
    has_link = false;
    run(DETECTION_NS);
    EXPECT_EQ(peer.status().state, SL_BFD_DOWN);
    EXPECT_EQ(node->status().state, SL_BFD_DOWN);
}

TEST_F(BfdRestart, PeerDetectsAbandonedRestartAfterFiveSeconds)
{
    stop();
    run(WINDOW_NS - 10 * BFD_MS);
    EXPECT_EQ(peer.status().state, SL_BFD_UP);
    run(10 * BFD_MS);
    EXPECT_EQ(peer.status().state, SL_BFD_DOWN);
}

TEST_F(BfdRestart, SilentPeerIsNotSavedAgainAndGoesDownAtTheDeadline)
{
    sl_bfd_saved_session sessions[4];
    restart(3 * BFD_SECOND);
    has_link = false;
    EXPECT_EQ(sl_bfd_save_sessions(node->table, sessions), 0u);
    run(2 * BFD_SECOND);
    EXPECT_EQ(node->status().state, SL_BFD_DOWN);
}

TEST_F(BfdRestart, NegotiationContinuesAfterPacketLoss)
{
    has_link = false;
    prepare();
    run(10 * BFD_MS);
    EXPECT_FALSE(prepare());
    has_link = true;
    run(50 * BFD_MS);
    EXPECT_TRUE(prepare());
    EXPECT_TRUE(peer.transitions.empty());
}

TEST_F(BfdRestart, SlowLinkDoesNotExhaustPeersSequenceWindow)
{
    restart(BFD_SECOND);
    has_link = false;
    run(3 * BFD_SECOND);
    has_link = true;
    expect_no_flap();
}

TEST_F(BfdRestart, PacketFromBeforeTheRestartCannotBeReplayed)
{
    restart();
    EXPECT_EQ(node->receive(last_to_node.bytes, bfd_path(1, 2)), SL_BFD_DROP_AUTH);
    expect_no_flap();
}

TEST_F(BfdRestart, EchoPausesAndResumesInBothDirections)
{
    config.echo_tx_us = config.min_echo_rx_us = 20000;
    peer_config.echo_tx_us = peer_config.min_echo_rx_us = 20000;
    configure();
    ASSERT_EQ(peer.status().echo_us, 20000u);
    restart();
    expect_no_flap();
    EXPECT_EQ(peer.status().echo_us, 20000u);
    EXPECT_EQ(node->status().echo_us, 20000u);
}

TEST_F(BfdRestart, ChangedTimersAndDiscriminatorApplyWithoutFlap)
{
    config.min_rx_us = 900000;
    configure();
    config.min_rx_us = config.min_tx_us = 10000;
    config.discriminator = 7;
    restart();
    expect_no_flap();
    EXPECT_EQ(peer.status().remote.min_tx_us, 10000u);
}

TEST_F(BfdRestart, OnlyTheSavedPathResumesAndOnlyOnce)
{
    const sl_bfd_config original = config;
    config.path.interface++;
    restart();
    EXPECT_EQ(node->status().state, SL_BFD_DOWN);
    node->set(bfd_config(9, 2, 1));
    EXPECT_EQ(node->status().state, SL_BFD_DOWN);
    node->set(original);
    EXPECT_EQ(node->status().state, SL_BFD_UP);
    sl_bfd_remove_session(node->table, 1, node->now_ns);
    node->set(original);
    EXPECT_EQ(node->status().state, SL_BFD_DOWN);
}

TEST_F(BfdRestart, ExpiredFileAndFileFromEarlierBootAreRejected)
{
    stop();
    EXPECT_EQ(sl_bfd_restart_file_read(fd, peer.now_ns + WINDOW_NS, &restored), -ETIME);
    EXPECT_EQ(sl_bfd_restart_file_read(fd, BFD_SECOND, &restored), -ETIME);
}

TEST_F(BfdRestart, FileWithChangedOrMissingBytesIsRejected)
{
    stop();
    uint8_t bytes[256];
    const ssize_t size = pread(fd, bytes, sizeof(bytes), 0);
    for (off_t at = 0; at < size; at++) {
        const uint8_t changed = bytes[at] ^ 2;
        const bool is_version = at >= 4 && at < 8;
        ASSERT_EQ(pwrite(fd, &changed, 1, at), 1);
        EXPECT_EQ(read_file(), is_version ? -EPROTONOSUPPORT : -EBADMSG) << at;
        ASSERT_EQ(ftruncate(fd, at), 0);
        EXPECT_EQ(read_file(), -EBADMSG) << at;
        ASSERT_EQ(pwrite(fd, bytes, static_cast<size_t>(size), 0), size);
    }
    EXPECT_EQ(read_file(), 0);
}

// The sessions in tests/compat/files/control.bfd. Each flag is set in a different one.
sl_bfd_saved_session frozen_session(uint32_t index)
{
    sl_bfd_saved_session session = {};
    inet_pton(AF_INET6, index < 2 ? "::ffff:192.0.2.1" : "2001:db8::1", session.path.local);
    inet_pton(AF_INET6, index < 2 ? "::ffff:192.0.2.2" : "2001:db8::2", session.path.remote);
    session.path.interface = 7 + index;
    session.path.is_multihop = index == 0;
    session.discriminator = 0x01020304 + index;
    session.is_static = index == 1;
    session.rx_us = 100000;
    session.source_port = 49153;
    session.remote.discriminator = 0x11121314;
    session.remote.min_tx_us = 200000;
    session.remote.min_rx_us = 300000;
    session.remote.detect_multiplier = 3;
    session.remote.control_plane_independent = index == 2;
    session.auth = {0x21222324, 0x31323334, index == 3};
    return session;
}

std::string contents_of(int fd)
{
    char bytes[1024];
    const ssize_t size = pread(fd, bytes, sizeof(bytes), 0);
    return {bytes, size > 0 ? static_cast<size_t>(size) : 0};
}

TEST_F(BfdRestart, FileOfFirstReleaseIsWrittenAndReadUnchanged)
{
    const int frozen = open(SL_SOURCE_ROOT "/tests/compat/files/control.bfd", O_RDONLY);
    const std::string expected = contents_of(frozen);
    EXPECT_EQ(sl_bfd_restart_file_read(frozen, 0, &restored), 0);
    close(frozen);
    sl_bfd_saved_session sessions[] = {frozen_session(0), frozen_session(1), frozen_session(2),
                                       frozen_session(3)};
    // The first state verifies the writer, which then shows that the reader restored every field.
    for (const auto &state : {sl_bfd_restart_state{WINDOW_NS, 4, sessions}, restored}) {
        EXPECT_EQ(sl_bfd_restart_file_write(fd, &state), 0);
        EXPECT_EQ(contents_of(fd), expected);
    }
}
} // namespace
