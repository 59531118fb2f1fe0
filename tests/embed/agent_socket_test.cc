/* SPDX-License-Identifier: BSD-3-Clause */
/* An agent's UDP socket, next to hosts that do not answer ARP or ND. */
#include <gtest/gtest.h>

#include <filesystem>

#include "ports/os/socket_address.h"
#include "tests/embed/agent_fixture.h"
#include "tests/unit/silent_hosts.h"

namespace
{

/* Returns this process's socket that is bound to `at`, or -1. */
int FindSocket(const sl_endpoint &at)
{
    for (const auto &entry : std::filesystem::directory_iterator("/proc/self/fd")) {
        const int fd = std::stoi(entry.path().filename());
        sl_sockaddr address = {};
        socklen_t bytes = sizeof(address);
        if (getsockname(fd, &address.any, &bytes) != 0)
            continue;
        const sl_endpoint bound = sl_endpoint_from_sockaddr(&address);
        if (sl_endpoint_equal(&bound, &at))
            return fd;
    }
    return -1;
}

/* Sends to the silent hosts until the socket refuses a packet. Returns the errno value, or 0. */
int FillSendBuffer(int fd, bool is_v6)
{
    static const char payload[1200] = "";
    for (unsigned i = 0; i < 100 * SilentHosts::COUNT; i++) {
        const sl_endpoint host = SilentHosts::host(is_v6, i);
        const sl_sockaddr to = sl_endpoint_to_sockaddr(&host);
        if (sendto(fd, payload, sizeof(payload), 0, &to.any, sizeof(to)) < 0)
            return errno;
    }
    return 0;
}

/* The parameter selects IPv6. */
class AgentSocket : public testing::TestWithParam<bool>
{
};

TEST_P(AgentSocket, FullSendBufferDoesNotSilenceAgent)
{
    const SilentHosts silent;
    if (!silent.exists)
        GTEST_SKIP() << "needs the right to make a network namespace";
    const std::string host = GetParam() ? "[fd77::2]" : "10.77.0.2", listen = host + ":0";
    Agent a("a"), b("b");
    a.options.listen = b.options.listen = listen.c_str();
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    ASSERT_EQ(FillSendBuffer(FindSocket(a.Claimed()), GetParam()), EAGAIN);
    ASSERT_EQ(b.Start(a.At(host)), 0) << b.errbuf;
    ASSERT_EQ(b.Wait(), 0) << b.errbuf;
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_UP, "b"));
}

INSTANTIATE_TEST_SUITE_P(Families, AgentSocket, testing::Bool(),
                         [](const auto &family) { return family.param ? "V6" : "V4"; });

} // namespace
