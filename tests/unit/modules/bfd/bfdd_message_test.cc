// SPDX-License-Identifier: BSD-3-Clause
// Messages of FRR's BFD data plane protocol, and the registry of sessions that bfdd has requested.
#include <gtest/gtest.h>

#include <cerrno>
#include <memory>

#include "ports/modules/bfd/registry.h"
#include "tests/unit/modules/bfd/bfdd_messages.h"

TEST(BfddMessage, ParsesSessionConfig)
{
    for (uint8_t version : {1, 2}) {
        auto bytes =
            message(version, SL_BFDD_SESSION_SET, 0, session(9, 1, version == 1 ? 132 : 340));
        struct sl_bfdd_message m;
        sl_bfd_config config;
        ASSERT_EQ(read(bytes, &m), int(bytes.size()));
        ASSERT_EQ(sl_bfdd_session_read(&m, &config), 0);
        EXPECT_EQ(config.discriminator, 9u);
        EXPECT_EQ(config.min_tx_us, 50000u);
        EXPECT_EQ(config.min_rx_us, 60000u);
        EXPECT_EQ(config.detect_multiplier, 3);
        EXPECT_EQ(config.min_ttl, 255);
        EXPECT_EQ(config.path.interface, 7u);
        const uint8_t remote[16] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 9, 0, 1};
        EXPECT_EQ(memcmp(config.path.remote, remote, 16), 0);
        EXPECT_FALSE(config.is_admin_down || config.is_passive || config.path.is_multihop);
    }
}

TEST(BfddMessage, ParsesFlagsAndBothAddressFamilies)
{
    auto body = session(9);
    sl_be32_store(body.data(), 0x01 | 0x04 | 0x10 | 0x20 | 0x40);
    auto bytes = message(1, SL_BFDD_SESSION_SET, 0, body);
    struct sl_bfdd_message m;
    sl_bfd_config config;
    read(bytes, &m);
    ASSERT_EQ(sl_bfdd_session_read(&m, &config), 0);
    EXPECT_TRUE(config.is_admin_down && config.is_passive && config.path.is_multihop &&
                config.control_plane_independent);
    EXPECT_EQ(config.path.remote[0], 10) << "the first byte of an IPv6 address";
    sl_be32_store(body.data(), 0);
    memset(&body[4], 0, 16);
    bytes = message(1, SL_BFDD_SESSION_SET, 0, body);
    read(bytes, &m);
    sl_bfdd_session_read(&m, &config);
    EXPECT_EQ(config.path.local[10], 0) << "any address";
}

// bfdd always sends the interval; the flag decides whether echo is on.
TEST(BfddMessage, EchoFlagEnablesEchoInterval)
{
    auto body = session(9);
    sl_be32_store(&body[48], 20000);
    sl_be32_store(&body[52], 30000);
    for (uint32_t flag : {0x00, 0x08}) {
        sl_be32_store(body.data(), flag);
        auto bytes = message(1, SL_BFDD_SESSION_SET, 0, body);
        struct sl_bfdd_message m;
        sl_bfd_config config;
        read(bytes, &m);
        ASSERT_EQ(sl_bfdd_session_read(&m, &config), 0);
        EXPECT_EQ(config.echo_tx_us, flag != 0 ? 20000u : 0u);
        EXPECT_EQ(config.min_echo_rx_us, 30000u);
    }
}

TEST(BfddMessage, EncodesCounters)
{
    struct sl_bfd_status status = {};
    status.received = {2, 1};
    status.sent = {4, 3};
    status.echo_received = {6, 5};
    status.echo_sent = {8, 7};
    uint8_t out[SL_BFDD_REPLY_BYTES_MAX];
    const struct sl_bfdd_message request = {1, SL_BFDD_COUNTERS_REQUEST, 300, nullptr, 0};
    ASSERT_EQ(sl_bfdd_counters_write(out, &request, &status), 80u);
    for (uint64_t i = 0; i < 8; i++)
        EXPECT_EQ(sl_be64_load(&out[16 + 8 * i]), i + 1) << "bytes before packets";
}

TEST(BfddMessage, RejectsInvalidVersionLengthOrMode)
{
    struct sl_bfdd_message m;
    sl_bfd_config config;
    auto good = message(1, SL_BFDD_SESSION_SET, 0, session(9));
    for (size_t length = 0; length < good.size(); length++)
        EXPECT_EQ(sl_bfdd_message_read(good.data(), length, &m), 0) << length;
    for (uint8_t version : {0, 3}) {
        auto bad = good;
        bad[0] = version;
        EXPECT_EQ(read(bad, &m), -EPROTO);
    }
    for (uint16_t length : {7, 8193}) {
        auto bad = good;
        sl_be16_store(&bad[6], length);
        EXPECT_EQ(read(bad, &m), -EPROTO);
    }
    auto shorter = message(1, SL_BFDD_SESSION_SET, 0, session(9, 1, 131));
    EXPECT_EQ(read(shorter, &m), 139);
    EXPECT_EQ(sl_bfdd_session_read(&m, &config), -EPROTO);
    auto seamless = session(9, 1, 340);
    seamless[132] = 1;
    auto bytes = message(2, SL_BFDD_SESSION_SET, 0, seamless);
    EXPECT_GT(read(bytes, &m), 0);
    EXPECT_EQ(sl_bfdd_session_read(&m, &config), -ENOTSUP);
}

TEST(BfddMessage, EncodesState)
{
    struct sl_bfd_status status = {};
    status.discriminator = 0x01020304;
    status.state = SL_BFD_UP;
    status.remote = {0x0a0b0c0d, 50000, 60000, 0, 3, 5, true, true};
    uint8_t out[SL_BFDD_REPLY_BYTES_MAX];
    const Bytes expected = {2,   0,   0,    4,    0, 0, 0, 36, 1, 2, 3,    4,
                            0xa, 0xb, 0xc,  0xd,  0, 0, 0, 3,  0, 0, 0xc3, 0x50,
                            0,   0,   0xea, 0x60, 0, 0, 0, 0,  3, 3, 5,    0};
    uint32_t length = sl_bfdd_state_write(out, 2, &status);
    EXPECT_EQ(Bytes(out, out + length), expected);
}

// BGP resets a neighbor that is Down, but not one that is AdminDown.
TEST(BfddMessage, RemoteAdminDownIsReportedAsAdminDown)
{
    uint8_t out[SL_BFDD_REPLY_BYTES_MAX];
    struct sl_bfd_status status = {};
    status.is_remote_admin_down = true;
    for (uint8_t state : {SL_BFD_DOWN, SL_BFD_UP}) {
        status.state = state;
        sl_bfdd_state_write(out, 1, &status);
        EXPECT_EQ(out[32], state == SL_BFD_UP ? SL_BFD_UP : SL_BFD_ADMIN_DOWN);
    }
}

namespace
{
class BfddRegistry : public testing::Test
{
  protected:
    BfddRegistry()
    {
        EXPECT_EQ(sl_bfd_registry_init(registry.get()), 0);
    }
    ~BfddRegistry() override
    {
        sl_bfd_registry_destroy(registry.get());
    }

    // Registers a session whose remote address is derived from `neighbor`.
    int add(uint32_t discriminator, uint32_t neighbor, const void *link)
    {
        sl_bfd_config config = {};
        config.discriminator = discriminator;
        memcpy(config.path.remote, &neighbor, sizeof(neighbor));
        return sl_bfd_registry_add(registry.get(), &config, link, &replaced);
    }

    std::unique_ptr<struct sl_bfd_registry> registry = std::make_unique<struct sl_bfd_registry>();
    uint32_t replaced = 0;
    int a = 0, b = 0; // links
};
} // namespace

TEST_F(BfddRegistry, SessionsAreRetainedAfterDisconnect)
{
    for (uint32_t i = 1; i <= 3; i++)
        EXPECT_EQ(add(i, i, &a), 0);
    sl_bfd_registry_detach_link(registry.get(), &a, 1000);
    EXPECT_EQ(registry->unlinked, 3u);
    EXPECT_EQ(add(2, 2, &b), 0);
    sl_bfd_registry_remove(registry.get(), 3);
    EXPECT_EQ(registry->unlinked, 1u);
    EXPECT_EQ(sl_bfd_registry_pop_expired(registry.get(), 999 + SL_BFD_REGISTRY_GRACE_NS), 0u);
    registry->awaited_ns = 1001; // bfdd has just been started
    EXPECT_EQ(sl_bfd_registry_pop_expired(registry.get(), 1000 + SL_BFD_REGISTRY_GRACE_NS), 0u);
    EXPECT_EQ(sl_bfd_registry_pop_expired(registry.get(), 1001 + SL_BFD_REGISTRY_GRACE_NS), 1u);
    EXPECT_EQ(sl_bfd_registry_pop_expired(registry.get(), UINT64_MAX), 0u);
}

TEST_F(BfddRegistry, RestartedBfddReusesRetainedSlots)
{
    for (uint32_t i = 1; i <= SL_BFD_REGISTRY_MAX; i++)
        ASSERT_EQ(add(i, i, &a), 0);
    EXPECT_EQ(add(77777, 77777, &a), -ENOSPC);
    sl_bfd_registry_detach_link(registry.get(), &a, 1000);
    EXPECT_EQ(add(20007, 7, &b), 0);
    EXPECT_EQ(replaced, 7u) << "the same neighbor";
    EXPECT_EQ(add(77777, 77777, &b), 0);
    EXPECT_NE(replaced, 0u) << "any that waits";
    EXPECT_EQ(registry->unlinked, SL_BFD_REGISTRY_MAX - 2u);
}

// The same addresses in another VRF are a different peer, but bfdd does not send the VRF.
TEST_F(BfddRegistry, DuplicatePeerIsRejected)
{
    ASSERT_EQ(add(1, 5, &a), 0);
    EXPECT_EQ(add(2, 5, &b), -EADDRINUSE);
    EXPECT_EQ(replaced, 0u);
    EXPECT_EQ(add(1, 5, &a), 0) << "a change";
    sl_bfd_registry_remove(registry.get(), 1);
    EXPECT_EQ(add(2, 5, &b), 0);
}
