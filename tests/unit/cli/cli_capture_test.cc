// SPDX-License-Identifier: BSD-3-Clause
// `starling capture`.
#include <signal.h>
#include <sys/stat.h>

#include <cerrno>
#include <fstream>
#include <iterator>

#include "tests/unit/cli/cli_fixture.h"
#include "tests/unit/wire/wire_spec.h"

namespace
{

using namespace cli_test;
using Bytes = std::vector<uint8_t>;

constexpr size_t HEADERS = 14 + 20 + 8;

// Wraps the frame in an IPv4 UDP packet for the gossip port.
Bytes packet_with(const Bytes &frame)
{
    Bytes packet(HEADERS);
    const auto put16 = [&](size_t at, size_t value) {
        packet[at] = (uint8_t)(value >> 8);
        packet[at + 1] = (uint8_t)value;
    };
    put16(12, 0x0800);
    packet[14] = 0x45;
    put16(16, 28 + frame.size());
    packet[23] = 17;
    put16(34, 7947);
    put16(36, 7947);
    put16(38, 8 + frame.size());
    packet.insert(packet.end(), frame.begin(), frame.end());
    return packet;
}

uint32_t number_at(const std::string &text, size_t at)
{
    uint32_t number = 0;
    memcpy(&number, text.data() + at, sizeof(number));
    return number;
}

// The packets in a pcapng file.
std::vector<Bytes> packets_in(const std::string &text)
{
    std::vector<Bytes> packets;
    for (size_t at = 0, bytes; at + 12 <= text.size(); at += bytes) {
        bytes = number_at(text, at + 4);
        if (bytes < 12 || at + bytes > text.size())
            break; // incomplete block
        if (number_at(text, at) == 6)
            packets.emplace_back(text.begin() + (long)at + 28,
                                 text.begin() + (long)at + 28 + number_at(text, at + 20));
    }
    return packets;
}

std::string read_file(const std::string &path)
{
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

class CliCapture : public Cli
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        fake_.add_member("me", SL_ALIVE);
        file_ = dir_.file("out.pcapng");
    }
    // Runs `starling capture` and signals it once all packets have been written.
    int capture(std::vector<std::string> arguments, int signal = SIGINT)
    {
        arguments.insert(arguments.begin(), {"--socket", path_, "capture", "--output", file_});
        start(arguments);
        while (packets_in(read_file(file_)).size() < fake_.packets.size())
            usleep(1000);
        kill(pid_, signal);
        return finish();
    }
    std::string file_;
};

TEST_F(CliCapture, WritesPacketsUntilInterrupted)
{
    fake_.packets = {packet_with(read_spec_vector("ping")), packet_with(read_spec_vector("ack"))};
    serve();
    ASSERT_EQ(capture({}), 0) << err_;
    EXPECT_EQ(packets_in(read_file(file_)), fake_.packets);
    EXPECT_EQ(err_, "starling capture: capturing; press Ctrl-C to stop\n"
                    "starling capture: 2 packets\n");
    struct stat made = {};
    ASSERT_EQ(stat(file_.c_str(), &made), 0);
    EXPECT_EQ(made.st_mode & 0777, 0600u);
}

TEST_F(CliCapture, SigtermExitsCleanly)
{
    fake_.packets = {packet_with(read_spec_vector("ping"))};
    serve();
    EXPECT_EQ(capture({}, SIGTERM), 0);
    EXPECT_NE(err_.find(": 1 packets\n"), std::string::npos) << err_;
}

TEST_F(CliCapture, FlushesPacketsToPipeImmediately)
{
    fake_.packets = {packet_with(read_spec_vector("ping"))};
    serve();
    start({"--socket", path_, "capture"});
    std::string all;
    for (char byte; packets_in(all).empty() && read(out_fd_, &byte, 1) == 1;)
        all += byte;
    kill(pid_, SIGINT);
    EXPECT_EQ(finish(), 0) << err_;
    EXPECT_EQ(packets_in(all + out_), fake_.packets);
}

TEST_F(CliCapture, StopsAfterDuration)
{
    serve();
    EXPECT_EQ(run({"capture", "--for", "10ms"}), 0) << err_;
    EXPECT_EQ(run({"capture", "--for", "soon"}), 2);
    EXPECT_EQ(run({"capture", "--for", "0s"}), 2) << "zero must not mean unlimited";
}

TEST_F(CliCapture, ReportsDroppedPackets)
{
    fake_.packets = {packet_with(read_spec_vector("ping")), packet_with(read_spec_vector("ack"))};
    fake_.packets_lost = 3;
    serve();
    ASSERT_EQ(capture({}), 0) << err_;
    EXPECT_NE(err_.find("2 packets; 6 dropped by the capture\n"), std::string::npos) << err_;
}

TEST_F(CliCapture, FailsImmediatelyOnFullDisk)
{
    fake_.packets = {packet_with(read_spec_vector("ping"))};
    serve();
    EXPECT_EQ(run({"capture", "--output", "/dev/full"}), 1);
    EXPECT_NE(err_.find("cannot write to /dev/full: No space left on device"), std::string::npos)
        << err_;
    EXPECT_EQ(err_.find("1 packets"), std::string::npos) << err_;
}

TEST_F(CliCapture, DecryptsFramesWithTheKeyFile)
{
    std::string keys = "AES-128-GCM ", digits = "0123456789abcdef";
    for (int i = 0; i < 32; i++)
        keys += {digits[(size_t)i / 16], digits[(size_t)i % 16]};
    std::string key_file = dir_.write("keys", keys);
    chmod(key_file.c_str(), 0600);
    const Bytes sealed = read_spec_vector("sealed"), clear = read_spec_vector("ping");
    fake_.packets = {packet_with(sealed)};
    serve();
    ASSERT_EQ(capture({"--decrypt=" + key_file}), 0) << err_;
    std::vector<Bytes> packets = packets_in(read_file(file_));
    ASSERT_EQ(packets.size(), 1u);
    EXPECT_EQ(Bytes(packets[0].begin() + HEADERS + 56, packets[0].end()),
              Bytes(clear.begin() + 56, clear.end()));
}

TEST_F(CliCapture, ReportsUndecryptedPackets)
{
    std::string key_file = dir_.file("keys");
    ASSERT_EQ(run({"keygen", key_file}), 0) << err_;
    fake_.packets = {packet_with(read_spec_vector("sealed"))};
    serve();
    ASSERT_EQ(capture({"--decrypt=" + key_file}), 0) << err_;
    EXPECT_EQ(packets_in(read_file(file_)), fake_.packets);
    EXPECT_NE(err_.find("1 packets; 1 not decrypted, because their key is not in " + key_file +
                        " or is a pair key"),
              std::string::npos)
        << err_;
}

TEST_F(CliCapture, RejectedCaptureKeepsExistingFile)
{
    std::string older = dir_.write("older", "older");
    fake_.capture_status = -EBUSY;
    serve();
    EXPECT_EQ(run({"capture", "--output", older}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("another client is already capturing"), std::string::npos) << err_;
    EXPECT_EQ(read_file(older), "older");
}

TEST_F(CliCapture, FailsIfKeyFileIsMissing)
{
    serve();
    EXPECT_EQ(run({"capture", "--output", file_, "--decrypt=" + path_ + ".none"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(access(file_.c_str(), F_OK), 0);
}

} // namespace
