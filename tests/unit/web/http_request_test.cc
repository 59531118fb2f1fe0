// SPDX-License-Identifier: BSD-3-Clause
#include "ports/web/request.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "ports/web/host.h"
#include "ports/web/listen.h"
#include "tests/unit/temp_dir.h"

namespace
{

const std::string HOST = "Host: 127.0.0.1:7980\r\n";

struct Parsed {
    explicit Parsed(const std::string &text)
        : used(sl_http_request_parse(&request, text.data(), text.size()))
    {
    }
    struct sl_http_request request;
    int used;
};

TEST(HttpRequest, TakesWhatTheServerNeeds)
{
    std::string head = "GET /v1/info?x=1 HTTP/1.1\r\nhost: n1:80\r\nLast-Event-ID: 7-9 \r\n\r\n";
    Parsed p(head + "GET ");
    EXPECT_EQ(p.used, (int)head.size());
    EXPECT_STREQ(p.request.path, "/v1/info");
    EXPECT_STREQ(p.request.host, "n1:80");
    EXPECT_STREQ(p.request.last_event_id, "7-9");
    EXPECT_TRUE(p.request.keeps_open);
    EXPECT_FALSE(p.request.is_head);
    EXPECT_FALSE(p.request.wants_openmetrics);
}

TEST(HttpRequest, WaitsForTheWholeHead)
{
    std::string head = "GET / HTTP/1.1\r\n" + HOST + "\r\n";
    for (size_t bytes = 0; bytes < head.size(); bytes++)
        EXPECT_EQ(Parsed(head.substr(0, bytes)).used, 0) << bytes;
}

TEST(HttpRequest, RefusesTlsAtItsFirstByte)
{
    EXPECT_EQ(Parsed("\x16").used, -400);
    EXPECT_EQ(Parsed(std::string("GET / HTTP/1.1\r\nX:\t\0", 20)).used, -400);
}

TEST(HttpRequest, TakesTheHostOfAWholeAddressInsteadOfTheField)
{
    const std::pair<std::string, std::string> cases[] = {{"http://n1:80/v1/info?x=/", "/v1/info"},
                                                         {"HTTP://n1:80", "/"},
                                                         {"http://n1:80?x=/y", "/"}};
    for (const auto &[target, path] : cases) {
        Parsed p("GET " + target + " HTTP/1.1\r\n" + HOST + "\r\n");
        EXPECT_GT(p.used, 0) << target;
        EXPECT_EQ(p.request.path, path);
        EXPECT_STREQ(p.request.host, "n1:80");
    }
    EXPECT_EQ(Parsed("GET http://n1/ HTTP/1.1\r\n\r\n").used, -400) << "Host is still needed";
}

TEST(HttpRequest, ClosesWhenTheClientWantsIt)
{
    EXPECT_FALSE(
        Parsed("GET / HTTP/1.1\r\n" + HOST + "Connection: x, Close\r\n\r\n").request.keeps_open);
    EXPECT_FALSE(Parsed("GET / HTTP/1.0\r\n\r\n").request.keeps_open);
    EXPECT_GT(Parsed("GET / HTTP/1.0\r\n\r\n").used, 0);
}

TEST(HttpRequest, FindsOpenMetricsAmongWhatPrometheusAccepts)
{
    std::string line = "Accept: text/html, application/openmetrics-text; version=1.0.0;q=0.9\r\n";
    EXPECT_TRUE(Parsed("GET / HTTP/1.1\r\n" + HOST + line + "\r\n").request.wants_openmetrics);
}

TEST(HttpRequest, GivesNoOpenMetricsToWhoWantsItLessThanText)
{
    const std::string om = "application/openmetrics-text";
    const std::pair<std::string, bool> cases[] = {
        {om + ";q=0, text/plain", false},
        {om + "; version=1.0.0 ; Q=0.000", false},
        {"text/plain;q=0.5, " + om + ";q=0.25", false},
        {om + ";version=1.0.0;q=0.6," + om + ";version=0.0.1;q=0.5,text/plain;q=0.4,*/*;q=0.2",
         true},
        {"text/plain, " + om, true},
    };
    for (const auto &[accepted, wants] : cases) {
        Parsed p("GET / HTTP/1.1\r\n" + HOST + "Accept: " + accepted + "\r\n\r\n");
        EXPECT_EQ(p.request.wants_openmetrics, wants) << accepted;
    }
}

TEST(HttpRequest, RefusesWhatItCannotAnswer)
{
    const std::pair<std::string, int> cases[] = {
        {"POST / HTTP/1.1\r\n" + HOST + "\r\n", 405},
        {"GET / HTTP/2.0\r\n" + HOST + "\r\n", 505},
        {"GET / HTTP/1.1\r\n" + HOST + "Content-Length: 4\r\n\r\nbody", 413},
        {"GET / HTTP/1.1\r\n" + HOST + "Transfer-Encoding: chunked\r\n\r\n", 413},
        {"GET /" + std::string(SL_HTTP_PATH_BYTES, 'a') + " HTTP/1.1\r\n" + HOST + "\r\n", 404},
        {"GET / HTTP/1.1\r\nX: " + std::string(SL_HTTP_REQUEST_BYTES, 'a'), 431},
        {"GET http://" + std::string(SL_HTTP_HOST_BYTES, 'a') + "/ HTTP/1.1\r\n" + HOST + "\r\n",
         400},
        {"GET ftp://other/ HTTP/1.1\r\n" + HOST + "\r\n", 400},
        {"hello\r\n\r\n", 400},
    };
    for (const auto &[text, status] : cases)
        EXPECT_EQ(Parsed(text).used, -status) << text.substr(0, 60);
}

// A proxy in front may read these otherwise, and let something through that it should not.
TEST(HttpRequest, RefusesHeadsThatCanBeReadInTwoWays)
{
    for (const std::string &lines :
         {std::string("Connection: close\r\n"), HOST + HOST, HOST + "X : a\r\n",
          HOST + " folded\r\n", HOST + "no colon\r\n", HOST + "X: a\nY: b\r\n",
          HOST + std::string("X: a\0b\r\n", 8)})
        EXPECT_EQ(Parsed("GET / HTTP/1.1\r\n" + lines + "\r\n").used, -400) << lines;
}

TEST(HttpHost, KnowsAddressesLocalhostAndTheOperatorsNames)
{
    const char *const names[] = {"node.example", nullptr};
    for (const char *host : {"127.0.0.1", "127.0.0.1:7980", "[::1]", "[fd00::1]:80", "localhost",
                             "LocalHost:7980", "node.example:7980", "Node.Example"})
        EXPECT_TRUE(sl_http_host_is_known(host, names)) << host;
    for (const char *host : {"", "evil.example", "evil.example:7980", "127.0.0.1.evil.example",
                             "[evil]", "node.example.evil", ":80", "["})
        EXPECT_FALSE(sl_http_host_is_known(host, names)) << host;
}

TEST(HttpListen, RefusesWhatIsNoPlace)
{
    char why[SL_SOCKET_FILE_WHY];
    bool is_local;
    for (const char *place : {"", "127.0.0.1", "127.0.0.1:", "127.0.0.1:65536", "127.0.0.1:+80",
                              "127.0.0.1:80x", "::1:80", "[::1]", "[::1:80", "localhost:80"})
        EXPECT_EQ(sl_http_listen(place, &is_local, why), -EINVAL) << place;
}

// A manifest writes "[$(POD_IP)]:7980" without knowing the family.
TEST(HttpListen, TakesAnIpv4AddressInBrackets)
{
    char why[SL_SOCKET_FILE_WHY];
    bool is_local;
    int fd = sl_http_listen("[127.0.0.1]:0", &is_local, why);
    EXPECT_GE(fd, 0) << why;
    close(fd);
}

TEST(HttpListen, TakesTheSocketOfAServerThatCrashedButNotOfOneThatRuns)
{
    TempDir dir;
    const std::string path = dir.file("web");
    char why[SL_SOCKET_FILE_WHY];
    bool is_local = false;
    int first = sl_http_listen(path.c_str(), &is_local, why);
    ASSERT_GE(first, 0);
    EXPECT_TRUE(is_local);
    EXPECT_EQ(sl_http_listen(path.c_str(), &is_local, why), -EADDRINUSE);
    EXPECT_EQ(why, "process " + std::to_string(getpid()) + " (web-tests) listens there");
    close(first);
    int second = sl_http_listen(path.c_str(), &is_local, why);
    EXPECT_GE(second, 0);
    close(second);
}

} // namespace
