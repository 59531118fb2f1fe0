/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/icmp/ping.h"

#include <arpa/inet.h>
#include <poll.h>
#include <unistd.h>

#include <gtest/gtest.h>

#include "tests/unit/silent_hosts.h"

namespace
{
sl_endpoint endpoint(const char *text)
{
    uint8_t ip[16];
    bool is_v4 = inet_pton(AF_INET, text, ip) == 1;
    EXPECT_TRUE(is_v4 || inet_pton(AF_INET6, text, ip) == 1) << text;
    return is_v4 ? sl_endpoint_v4(ip, 0) : sl_endpoint_v6(ip, 0);
}

class Ping : public testing::TestWithParam<const char *>
{
  protected:
    Ping()
    {
        sl_ping_open(&ping);
    }
    ~Ping() override
    {
        sl_ping_close(&ping);
    }
    void SetUp() override
    {
        if (ping.v4_fd < 0 && geteuid() != 0)
            GTEST_SKIP() << "ICMP sockets need CAP_NET_RAW or a group in net.ipv4.ping_group_range";
    }
    bool wait_for_reply(const sl_endpoint &at)
    {
        pollfd ready[2] = {{ping.v4_fd, POLLIN, 0}, {ping.v6_fd, POLLIN, 0}};
        bool has_replied = sl_ping_has_reply(&ping, &at, 2);
        while (!has_replied && poll(ready, 2, 10000) > 0)
            has_replied = sl_ping_has_reply(&ping, &at, 2);
        return has_replied;
    }
    sl_ping ping = {};
};

TEST_P(Ping, DetectsEchoReply)
{
    const sl_endpoint local = endpoint(GetParam());
    EXPECT_FALSE(sl_ping_has_reply(&ping, &local, 1)) << "no request was sent";
    sl_ping_send(&ping, &local, 1);
    EXPECT_TRUE(wait_for_reply(local));
}

TEST_P(Ping, IgnoresReplyFromOtherHost)
{
    const sl_endpoint local = endpoint(GetParam()), other = endpoint("192.0.2.7");
    sl_ping_send(&ping, &other, 1);
    sl_ping_send(&ping, &local, 1);
    EXPECT_TRUE(wait_for_reply(local));
    EXPECT_FALSE(sl_ping_has_reply(&ping, &other, 2));
}

TEST_P(Ping, IgnoresReplyToEarlierRequest)
{
    const sl_endpoint local = endpoint(GetParam());
    pollfd ready[2] = {{ping.v4_fd, POLLIN, 0}, {ping.v6_fd, POLLIN, 0}};
    sl_ping_send(&ping, &local, 1);
    ASSERT_EQ(poll(ready, 2, 10000), 1) << "nobody reads the answer yet";
    ping.v4_fd = ping.v6_fd = -1; /* Drop the next request. */
    sl_ping_send(&ping, &local, 2);
    ping.v4_fd = ready[0].fd;
    ping.v6_fd = ready[1].fd;
    EXPECT_FALSE(sl_ping_has_reply(&ping, &local, 3));
}

TEST_P(Ping, RepliesToOtherProgramDoNotWakeReader)
{
    const sl_endpoint local = endpoint(GetParam());
    sl_ping other;
    sl_ping_open(&other);
    ping.id = (uint16_t)~other.id; /* the two random IDs could be equal */
    sl_ping_send(&ping, &local, 1);
    pollfd ready[2] = {{other.v4_fd, POLLIN, 0}, {other.v6_fd, POLLIN, 0}};
    EXPECT_EQ(poll(ready, 2, 0), 0);
    sl_ping_close(&other);
}

/* The raw socket fallback, which also receives echo replies meant for other programs. */
class PingRaw : public Ping
{
  protected:
    PingRaw()
    {
        raw.v4_fd = socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK, IPPROTO_ICMP);
        raw.v6_fd = socket(AF_INET6, SOCK_RAW | SOCK_NONBLOCK, IPPROTO_ICMPV6);
        raw.v4_is_raw = true;
    }
    ~PingRaw() override
    {
        sl_ping_close(&raw);
    }
    void SetUp() override
    {
        if (raw.v4_fd < 0)
            GTEST_SKIP() << "raw sockets need CAP_NET_RAW";
    }
    const sl_endpoint local = endpoint(GetParam());
    sl_ping raw = {};
};

TEST_P(PingRaw, IgnoresReplyToOtherProgram)
{
    const sl_ping open = raw;
    raw.v4_fd = raw.v6_fd = -1;
    sl_ping_send(&raw, &local, 1); /* This request is dropped. */
    raw.v4_fd = open.v4_fd;
    raw.v6_fd = open.v6_fd;
    sl_ping_send(&ping, &local, 1);
    EXPECT_TRUE(wait_for_reply(local));
    EXPECT_FALSE(sl_ping_has_reply(&raw, &local, 2));
}

TEST_P(PingRaw, ForeignRepliesDoNotFillSocketBuffer)
{
    const int min_bytes = 1;
    setsockopt(raw.v4_fd, SOL_SOCKET, SO_RCVBUF, &min_bytes, sizeof(min_bytes));
    setsockopt(raw.v6_fd, SOL_SOCKET, SO_RCVBUF, &min_bytes, sizeof(min_bytes));
    for (int i = 0; i < 50; i++) {
        sl_ping_send(&ping, &local, 1);
        ASSERT_TRUE(wait_for_reply(local));
    }
    std::swap(ping, raw);
    sl_ping_send(&ping, &local, 1);
    EXPECT_TRUE(wait_for_reply(local));
}

INSTANTIATE_TEST_SUITE_P(Families, PingRaw, testing::Values("127.0.0.1", "::1"),
                         [](const auto &info) { return info.index == 0 ? "V4" : "V6"; });

INSTANTIATE_TEST_SUITE_P(Families, Ping, testing::Values("127.0.0.1", "::1"),
                         [](const auto &info) { return info.index == 0 ? "V4" : "V6"; });

TEST_P(Ping, RequestsToUnresolvedHostsDoNotBlockOthers)
{
    const SilentHosts silent;
    if (!silent.exists)
        GTEST_SKIP() << "needs the right to make a network namespace";
    const sl_endpoint local = endpoint(GetParam());
    /* In the new namespace, use an unprivileged socket, whose default buffer holds 256 requests. */
    ASSERT_EQ(system("echo $(id -g) $(id -g) >/proc/sys/net/ipv4/ping_group_range"), 0);
    sl_ping_close(&ping);
    sl_ping_open(&ping);
    for (unsigned i = 0; i < 400; i++) {
        const sl_endpoint host = SilentHosts::host(!sl_endpoint_is_v4(&local), i);
        sl_ping_send(&ping, &host, 1);
    }
    sl_ping_send(&ping, &local, 1);
    EXPECT_TRUE(wait_for_reply(local));
}

TEST(PingNetwork, OnlyLocalSubnetsAreOnLink)
{
    const struct {
        const char *address;
        bool is_near;
    } cases[] = {{"127.9.9.9", true}, {"::1", true}, {"::2", false}, {"203.0.113.9", false}};
    for (const auto &one : cases) {
        const sl_endpoint at = endpoint(one.address);
        EXPECT_EQ(sl_ping_find_ifindex(&at) != 0, one.is_near) << one.address;
    }
}
} // namespace
