// SPDX-License-Identifier: BSD-3-Clause
#include "ports/programs/web/request.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "ports/programs/web/server.h"
#include "tests/unit/temp_dir.h"

namespace
{

TEST(HttpRequest, SplitsHostFromAbsoluteUrl)
{
    char host[SL_HTTP_HOST_BYTES];
    EXPECT_STREQ(sl_http_target_split("http://n1:80/v1/info", host), "/v1/info");
    EXPECT_STREQ(host, "n1:80");
    EXPECT_STREQ(sl_http_target_split("HTTP://n2", host), "/");
    EXPECT_STREQ(host, "n2");
    EXPECT_STREQ(sl_http_target_split("/metrics", host), "/metrics");
    EXPECT_STREQ(host, "");
}

TEST(HttpRequest, OpenMetricsFollowsAcceptQualityValues)
{
    const std::string om = "application/openmetrics-text";
    const std::pair<std::string, bool> cases[] = {
        {om + ";q=0, text/plain", false},
        {om + "; version=1.0.0 ; Q=0.000", false},
        {"text/plain;q=0.5, " + om + ";q=0.25", false},
        {om + ";version=1.0.0;q=0.6," + om + ";version=0.0.1;q=0.5,text/plain;q=0.4,*/*;q=0.2",
         true},
        {"text/plain, " + om, true},
        {"text/html, " + om + "; version=1.0.0;q=0.9", true},
        {"", false},
    };
    for (const auto &[accepted, wants] : cases)
        EXPECT_EQ(sl_http_wants_openmetrics(accepted.c_str()), wants) << accepted;
}

TEST(HttpHost, AcceptsIpLiteralsLocalhostAndConfiguredNames)
{
    const char *const names[] = {"node.example", nullptr};
    for (const char *host : {"127.0.0.1", "127.0.0.1:7980", "[::1]", "[fd00::1]:80", "localhost",
                             "LocalHost:7980", "node.example:7980", "Node.Example"})
        EXPECT_TRUE(sl_http_host_is_allowed(host, names)) << host;
    for (const char *host : {"", "evil.example", "evil.example:7980", "127.0.0.1.evil.example",
                             "[evil]", "node.example.evil", ":80", "["})
        EXPECT_FALSE(sl_http_host_is_allowed(host, names)) << host;
}

TEST(HttpListen, RejectsMalformedAddress)
{
    char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE];
    bool is_local;
    for (const char *address : {"", "127.0.0.1", "127.0.0.1:", "127.0.0.1:65536", "127.0.0.1:+80",
                                "127.0.0.1:80x", "::1:80", "[::1]", "[::1:80", "localhost:80"})
        EXPECT_EQ(sl_http_listen(address, &is_local, errbuf), -EINVAL) << address;
}

// A Kubernetes manifest uses "[$(POD_IP)]:7980" for both IPv4 and IPv6.
TEST(HttpListen, AcceptsBracketedIpv4Address)
{
    char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE];
    bool is_local;
    int fd = sl_http_listen("[127.0.0.1]:0", &is_local, errbuf);
    EXPECT_GE(fd, 0) << errbuf;
    close(fd);
}

TEST(HttpListen, ReplacesStaleSocketButNotActiveOne)
{
    TempDir dir;
    const std::string path = dir.file("web");
    char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE];
    bool is_local = false;
    int first = sl_http_listen(path.c_str(), &is_local, errbuf);
    ASSERT_GE(first, 0);
    EXPECT_TRUE(is_local);
    EXPECT_EQ(sl_http_listen(path.c_str(), &is_local, errbuf), -EADDRINUSE);
    EXPECT_EQ(errbuf, "process " + std::to_string(getpid()) + " (web-tests) listens there");
    close(first);
    int second = sl_http_listen(path.c_str(), &is_local, errbuf);
    EXPECT_GE(second, 0);
    close(second);
}

} // namespace
