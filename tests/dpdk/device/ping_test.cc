/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/ping.h"

#include <arpa/inet.h>
#include <poll.h>

#include <gtest/gtest.h>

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
    bool answers(const sl_endpoint &at)
    {
        pollfd ready[2] = {{ping.v4_fd, POLLIN, 0}, {ping.v6_fd, POLLIN, 0}};
        bool has_answered = sl_ping_has_answered(&ping, &at, 2);
        while (!has_answered && poll(ready, 2, 10000) > 0)
            has_answered = sl_ping_has_answered(&ping, &at, 2);
        return has_answered;
    }
    sl_ping ping = {};
};

TEST_P(Ping, AMachineThatWasAskedAnswers)
{
    const sl_endpoint here = endpoint(GetParam());
    EXPECT_FALSE(sl_ping_has_answered(&ping, &here, 1)) << "nobody was asked";
    sl_ping_ask(&ping, &here, 1);
    EXPECT_TRUE(answers(here));
}

TEST_P(Ping, TheAnswerOfOneIsNoneOfAnother)
{
    const sl_endpoint here = endpoint(GetParam()), other = endpoint("192.0.2.7");
    sl_ping_ask(&ping, &other, 1);
    sl_ping_ask(&ping, &here, 1);
    EXPECT_TRUE(answers(here));
    EXPECT_FALSE(sl_ping_has_answered(&ping, &other, 2));
}

TEST_P(Ping, AnAnswerToAnEarlierQuestionIsNoneToThisOne)
{
    const sl_endpoint here = endpoint(GetParam());
    pollfd ready[2] = {{ping.v4_fd, POLLIN, 0}, {ping.v6_fd, POLLIN, 0}};
    sl_ping_ask(&ping, &here, 1);
    ASSERT_EQ(poll(ready, 2, 10000), 1) << "nobody reads the answer yet";
    ping.v4_fd = ping.v6_fd = -1; /* the next question is lost */
    sl_ping_ask(&ping, &here, 2);
    ping.v4_fd = ready[0].fd;
    ping.v6_fd = ready[1].fd;
    EXPECT_FALSE(sl_ping_has_answered(&ping, &here, 3));
}

/* Where only raw sockets are allowed. They get the answers to all programs of the machine. */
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
    const sl_endpoint here = endpoint(GetParam());
    sl_ping raw = {};
};

TEST_P(PingRaw, AnAnswerToAnotherProgramIsNone)
{
    const sl_ping open = raw;
    raw.v4_fd = raw.v6_fd = -1;
    sl_ping_ask(&raw, &here, 1); /* this question is lost */
    raw.v4_fd = open.v4_fd;
    raw.v6_fd = open.v6_fd;
    sl_ping_ask(&ping, &here, 1);
    EXPECT_TRUE(answers(here));
    EXPECT_FALSE(sl_ping_has_answered(&raw, &here, 2));
}

TEST_P(PingRaw, AnswersToOtherProgramsLeaveRoomForItsOwn)
{
    const int least = 1;
    setsockopt(raw.v4_fd, SOL_SOCKET, SO_RCVBUF, &least, sizeof(least));
    setsockopt(raw.v6_fd, SOL_SOCKET, SO_RCVBUF, &least, sizeof(least));
    for (int i = 0; i < 50; i++) {
        sl_ping_ask(&ping, &here, 1);
        ASSERT_TRUE(answers(here));
    }
    std::swap(ping, raw);
    sl_ping_ask(&ping, &here, 1);
    EXPECT_TRUE(answers(here));
}

INSTANTIATE_TEST_SUITE_P(Families, PingRaw, testing::Values("127.0.0.1", "::1"),
                         [](const auto &info) { return info.index == 0 ? "V4" : "V6"; });

INSTANTIATE_TEST_SUITE_P(Families, Ping, testing::Values("127.0.0.1", "::1"),
                         [](const auto &info) { return info.index == 0 ? "V4" : "V6"; });

TEST(PingNetwork, OnlyAddressesOfThisMachinesNetworksAreNear)
{
    const struct {
        const char *address;
        bool is_near;
    } cases[] = {{"127.9.9.9", true}, {"::1", true}, {"::2", false}, {"203.0.113.9", false}};
    for (const auto &one : cases) {
        const sl_endpoint at = endpoint(one.address);
        EXPECT_EQ(sl_ping_link_of(&at) != 0, one.is_near) << one.address;
    }
}
} // namespace
