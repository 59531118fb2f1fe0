// SPDX-License-Identifier: BSD-3-Clause
#include "ports/os/packet_decryptor.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <iterator>
#include <vector>

#include "ports/os/files/key_file.h"
#include "tests/unit/temp_dir.h"
#include "tests/unit/wire/wire_spec.h"

namespace
{
using Bytes = std::vector<uint8_t>;

// The key of the sealed frame in lib/wire/WIRE.md.
const std::string KEY =
    "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n";

// Reads a captured packet from the fuzz corpus.
Bytes packet(const std::string &name)
{
    std::ifstream file(SL_SOURCE_ROOT "/tests/fuzz/corpus/captured/" + name, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
}

// Compute the RFC 768 checksum of a datagram whose IP addresses directly precede its UDP header.
uint32_t udp_checksum(const Bytes &packet, size_t addresses_at, size_t udp_at)
{
    uint32_t sum = 17 + (uint32_t)(packet.size() - udp_at);
    for (size_t at = addresses_at; at < packet.size(); at += 2)
        sum += (uint32_t)packet[at] << 8 | packet[at + 1];
    while (sum > 0xffff)
        sum = (sum & 0xffff) + (sum >> 16);
    return sum;
}

struct PacketDecryptor : ::testing::Test {
    TempDir dir;
    std::string path = dir.write("keys", KEY);
    sl_packet_decryptor decryptor{};
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE] = "";

    void init()
    {
        ASSERT_EQ(chmod(path.c_str(), 0600), 0);
        ASSERT_EQ(sl_packet_decryptor_init(&decryptor, path.c_str(), errbuf), 0) << errbuf;
    }
    bool open(Bytes &packet, uint64_t time_ns = 0)
    {
        return sl_packet_decrypt(&decryptor, packet.data(), (uint32_t)packet.size(), time_ns);
    }
};

TEST_F(PacketDecryptor, DecryptsIpv4AndIpv6AndFixesChecksum)
{
    init();
    const Bytes clear = read_spec_vector("ping");
    Bytes v4 = packet("ipv4"), v6 = packet("ipv6-vlan");
    for (Bytes *one : {&v4, &v6}) {
        EXPECT_TRUE(open(*one));
        EXPECT_TRUE(std::equal(clear.begin() + 56, clear.end(), one->end() - 40));
    }
    EXPECT_EQ(udp_checksum(v4, 26, 34), 0xffffu);
    EXPECT_EQ(udp_checksum(v6, 26, 58), 0xffffu);
    sl_packet_decryptor_destroy(&decryptor);
}

TEST_F(PacketDecryptor, ReloadsChangedKeyFile)
{
    std::ofstream(path) << "AES-128-GCM " << std::string(64, 'a') << "\n";
    init();
    std::ofstream(path) << KEY;
    Bytes one = packet("ipv4");
    EXPECT_FALSE(open(one, 999999999)) << "at most once a second";
    EXPECT_EQ(one, packet("ipv4"));
    EXPECT_TRUE(open(one, 1000000000));
    sl_packet_decryptor_destroy(&decryptor);
}
} // namespace
