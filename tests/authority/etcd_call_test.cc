// SPDX-License-Identifier: BSD-3-Clause
// Error responses in the formats of different etcd versions, and of proxies.
#include "ports/modules/authority/etcd_call.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <thread>

namespace
{
/* Answers one request with this status and text. */
class RefusingServer
{
  public:
    RefusingServer(int status, const std::string &text)
        : listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0))
    {
        sockaddr_in at = {};
        socklen_t length = sizeof(at);
        at.sin_family = AF_INET;
        at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        EXPECT_EQ(bind(listener, (sockaddr *)&at, sizeof(at)), 0);
        EXPECT_EQ(listen(listener, 1), 0);
        EXPECT_EQ(getsockname(listener, (sockaddr *)&at, &length), 0);
        url = "http://127.0.0.1:" + std::to_string(ntohs(at.sin_port));
        thread = std::thread([this, status, text] { respond(status, text); });
    }
    ~RefusingServer()
    {
        thread.join();
        close(listener);
    }
    std::string url;

  private:
    void respond(int status, const std::string &text) const
    {
        int client = accept(listener, nullptr, nullptr);
        std::string request, response = "HTTP/1.1 " + std::to_string(status) +
                                        " -\r\nContent-Length: " + std::to_string(text.size()) +
                                        "\r\n\r\n" + text;
        char bytes[1024];
        ssize_t count;
        while (request.find("\r\n\r\n{}") == std::string::npos &&
               (count = read(client, bytes, sizeof(bytes))) > 0)
            request.append(bytes, (size_t)count);
        EXPECT_EQ(write(client, response.data(), response.size()), (ssize_t)response.size());
        close(client);
    }

    int listener;
    std::thread thread;
};

struct Refusal {
    int status;
    const char *body;
    const char *reason = "etcdserver: request is too large";
};

void PrintTo(const Refusal &refusal, std::ostream *out)
{
    *out << refusal.status;
}

class EtcdCallError : public testing::TestWithParam<Refusal>
{
};

TEST_P(EtcdCallError, ReportsServerErrorMessage)
{
    struct sl_loop loop;
    struct sl_http *http;
    const struct sl_http_identity nobody = {};
    std::string reason;
    struct sl_etcd_call call = {};
    call.context = &reason;
    call.on_reply = [](void *, const json_t *) { return true; };
    call.end = [](void *context, const char *text) {
        *(std::string *)context = text == nullptr ? "nothing" : text;
    };
    ASSERT_EQ(sl_loop_open(&loop), 0);
    if (sl_http_open(&http, &loop, &nobody) != 0)
        GTEST_SKIP() << "libcurl is not installed";
    RefusingServer server(GetParam().status, GetParam().body);
    ASSERT_EQ(
        sl_etcd_call_begin(&call, http, server.url.c_str(), "/v3/kv/put", nullptr, json_object()),
        0);
    while (reason.empty())
        sl_loop_run_once(&loop, 1000);
    EXPECT_EQ(reason, GetParam().reason);
    sl_http_close(http);
    sl_loop_close(&loop);
}

INSTANTIATE_TEST_SUITE_P(
    Versions, EtcdCallError,
    testing::Values(
        Refusal{400, R"({"error":"etcdserver: request is too large","message":)"
                     R"("etcdserver: request is too large","code":3})"},
        Refusal{400, R"({"code":3, "message":"etcdserver: request is too large"})"},
        Refusal{400, R"({"error":{"grpc_code":3,"message":"etcdserver: request is too large"}})"},
        Refusal{200, R"({"result":{"canceled":true,"cancel_reason":"permission denied"}})",
                "permission denied"},
        Refusal{400, "CommonName is ignored\n", "HTTP status 400: CommonName is ignored"},
        Refusal{502, "<html>\r\n  <p>No\033 upstream</p>\r\n",
                "HTTP status 502: <html> <p>No? upstream</p>"},
        Refusal{403, R"({"message":"","detail":"blocked"})",
                R"(HTTP status 403: {"message":"","detail":"blocked"})"},
        Refusal{503, "", "HTTP status 503"},
        Refusal{200, R"({"token":"secret)", "the reply is not JSON"}));
} // namespace
