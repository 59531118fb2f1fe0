// SPDX-License-Identifier: BSD-3-Clause
// Which packets are discarded at once (RFC 5880, 6.8.6), and authentication (6.7.4).
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "lib/modules/bfd/packet.h"

namespace
{
sl_bfd_packet some_packet()
{
    sl_bfd_packet p = {};
    p.my_discriminator = 0x01020304;
    p.your_discriminator = 0x05060708;
    p.desired_min_tx_us = 300000;
    p.required_min_rx_us = 200000;
    p.state = SL_BFD_UP;
    p.diagnostic = SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN;
    p.detect_multiplier = 3;
    p.poll = p.control_plane_independent = true;
    return p;
}

std::vector<uint8_t> encode(const sl_bfd_packet &p)
{
    std::vector<uint8_t> bytes(SL_BFD_PACKET_BYTES + p.auth_bytes);
    sl_bfd_packet_write(bytes.data(), &p);
    return bytes;
}

sl_bfd_drop read(const std::vector<uint8_t> &bytes)
{
    sl_bfd_packet p;
    return sl_bfd_packet_read(bytes.data(), static_cast<uint32_t>(bytes.size()), &p);
}
} // namespace

TEST(BfdPacket, EncodingMatchesRfc)
{
    const std::vector<uint8_t> expected = {0x23, 0xe8, 3,    24,   1, 2, 3,    4,    5, 6, 7, 8,
                                           0,    4,    0x93, 0xe0, 0, 3, 0x0d, 0x40, 0, 0, 0, 0};
    EXPECT_EQ(encode(some_packet()), expected);
    EXPECT_EQ(read(expected), SL_BFD_ACCEPTED);
}

TEST(BfdPacket, RoundTrips)
{
    auto p = some_packet();
    p.required_min_echo_rx_us = 50000;
    for (bool flag : {false, true}) {
        sl_bfd_packet q;
        p.final = p.demand = flag;
        p.poll = p.control_plane_independent = !flag;
        auto bytes = encode(p);
        ASSERT_EQ(sl_bfd_packet_read(bytes.data(), SL_BFD_PACKET_BYTES, &q), SL_BFD_ACCEPTED);
        EXPECT_TRUE(q.final == flag && q.demand == flag);
        EXPECT_TRUE(q.poll == !flag && q.control_plane_independent == !flag);
        EXPECT_EQ(q.your_discriminator, p.your_discriminator);
        EXPECT_EQ(q.required_min_echo_rx_us, 50000u);
        EXPECT_EQ(q.diagnostic, p.diagnostic);
    }
}

TEST(BfdPacket, WrongVersionIsDropped)
{
    auto bytes = encode(some_packet());
    bytes[0] = 0 << 5;
    EXPECT_EQ(read(bytes), SL_BFD_DROP_VERSION);
    bytes[0] = 2 << 5;
    EXPECT_EQ(read(bytes), SL_BFD_DROP_VERSION);
}

TEST(BfdPacket, WrongLengthIsDropped)
{
    auto bytes = encode(some_packet());
    for (uint8_t length : {0, 23, 25, 26, 255}) {
        bytes[3] = length;
        bytes.resize(300);
        EXPECT_EQ(read(bytes), SL_BFD_DROP_LENGTH) << unsigned(length);
    }
    bytes[3] = 24;
    EXPECT_EQ(read(bytes), SL_BFD_ACCEPTED) << "padding behind it";
    bytes.resize(23);
    EXPECT_EQ(read(bytes), SL_BFD_DROP_LENGTH);
    bytes.clear();
    EXPECT_EQ(read(bytes), SL_BFD_DROP_LENGTH);
}

TEST(BfdPacket, WrongAuthSectionLengthIsDropped)
{
    auto p = some_packet();
    p.auth_bytes = SL_BFD_AUTH_BYTES_MAX;
    auto bytes = encode(p);
    bytes[25] = SL_BFD_AUTH_BYTES_MAX;
    EXPECT_EQ(read(bytes), SL_BFD_ACCEPTED);
    bytes[25]--;
    EXPECT_EQ(read(bytes), SL_BFD_DROP_LENGTH);
    bytes[25] = 1;
    bytes[3] = 25; // less than a type and a length
    EXPECT_EQ(read(bytes), SL_BFD_DROP_LENGTH);
}

TEST(BfdPacket, InvalidFieldIsDropped)
{
    auto change = [](auto how) {
        auto p = some_packet();
        how(p);
        return read(encode(p));
    };
    EXPECT_EQ(change([](auto &p) { p.detect_multiplier = 0; }), SL_BFD_DROP_FIELD);
    EXPECT_EQ(change([](auto &p) { p.my_discriminator = 0; }), SL_BFD_DROP_FIELD);
    EXPECT_EQ(change([](auto &p) { p.final = true; }), SL_BFD_DROP_FIELD) << "with Poll (6.5)";
    auto bytes = encode(some_packet());
    bytes[1] |= 1; // multipoint
    EXPECT_EQ(read(bytes), SL_BFD_DROP_FIELD);
}

TEST(BfdPacket, InitAndUpRequireYourDiscriminator)
{
    auto p = some_packet();
    p.your_discriminator = 0;
    for (int state = SL_BFD_ADMIN_DOWN; state <= SL_BFD_UP; state++) {
        p.state = static_cast<uint8_t>(state);
        EXPECT_EQ(read(encode(p)), state <= SL_BFD_DOWN ? SL_BFD_ACCEPTED : SL_BFD_DROP_FIELD);
    }
}

// ---- authentication ----

namespace
{
struct Signer {
    sl_bfd_auth auth = {};
    sl_bfd_auth_window window = {};

    explicit Signer(uint8_t type)
    {
        auth.type = type;
        auth.key_id = 5;
        std::copy_n("secret", 6, auth.key);
    }
    std::vector<uint8_t> sign()
    {
        auto p = some_packet();
        p.auth_bytes = SL_BFD_AUTH_BYTES_MAX;
        auto bytes = encode(p);
        sl_bfd_auth_sign(&auth, &window, bytes.data());
        return bytes;
    }
    bool verify(const std::vector<uint8_t> &bytes)
    {
        sl_bfd_packet p;
        EXPECT_EQ(sl_bfd_packet_read(bytes.data(), static_cast<uint32_t>(bytes.size()), &p),
                  SL_BFD_ACCEPTED);
        return sl_bfd_auth_check(&auth, &window, bytes.data(), &p);
    }
};
} // namespace

TEST(BfdAuth, EveryByteOfAPacketIsProtected)
{
    Signer a(SL_BFD_AUTH_SHA1), b(SL_BFD_AUTH_SHA1);
    auto good = a.sign();
    EXPECT_EQ(good.size(), 52u);
    for (size_t i = 4; i < good.size(); i++) {
        auto bad = good;
        if (i == 25) // the section's length is checked before
            continue;
        bad[i] ^= 1;
        EXPECT_FALSE(b.verify(bad)) << i;
    }
    EXPECT_TRUE(b.verify(good));
}

TEST(BfdAuth, MeticulousModeRejectsReplay)
{
    Signer a(SL_BFD_AUTH_METICULOUS_SHA1), b(SL_BFD_AUTH_METICULOUS_SHA1);
    auto packet = a.sign();
    EXPECT_TRUE(b.verify(packet));
    EXPECT_FALSE(b.verify(packet));
    EXPECT_TRUE(b.verify(a.sign()));

    Signer c(SL_BFD_AUTH_SHA1), d(SL_BFD_AUTH_SHA1);
    packet = c.sign();
    EXPECT_TRUE(d.verify(packet));
    EXPECT_TRUE(d.verify(packet)) << "the plain type allows it";
}

TEST(BfdAuth, SequenceWindowIsThreeTimesMultiplierAndWraps)
{
    Signer a(SL_BFD_AUTH_METICULOUS_SHA1), b(SL_BFD_AUTH_METICULOUS_SHA1);
    a.window.sent = UINT32_MAX - 5;
    EXPECT_TRUE(b.verify(a.sign()));
    a.window.sent += 8;
    EXPECT_TRUE(b.verify(a.sign())) << "9 ahead";
    a.window.sent += 9;
    EXPECT_FALSE(b.verify(a.sign())) << "10 ahead";
    a.window.sent -= 11;
    EXPECT_FALSE(b.verify(a.sign())) << "an old one";
}

TEST(BfdAuth, WrongTypeKeyIdOrKeyIsRejected)
{
    Signer a(SL_BFD_AUTH_SHA1), b(SL_BFD_AUTH_SHA1);
    b.auth.key_id = 6;
    EXPECT_FALSE(b.verify(a.sign()));
    b = Signer(SL_BFD_AUTH_METICULOUS_SHA1);
    EXPECT_FALSE(b.verify(a.sign()));
    b = Signer(SL_BFD_AUTH_SHA1);
    b.auth.key[19] = 1;
    EXPECT_FALSE(b.verify(a.sign()));
}
