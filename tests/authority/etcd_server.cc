// SPDX-License-Identifier: BSD-3-Clause
#include "tests/authority/etcd_server.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "ports/management/control/json.h"
#include "ports/modules/authority/etcd_call.h"
#include "tests/unit/give_up.h"
#include "tests/unit/reserved_port.h"

namespace authority
{
bool has_etcd()
{
    return std::system("command -v etcd >/dev/null") == 0;
}

TempDirectory::TempDirectory()
{
    char name[] = "/tmp/starling-authority-XXXXXX";
    if (mkdtemp(name) == nullptr)
        give_up("mkdtemp");
    path = name;
}

TempDirectory::~TempDirectory()
{
    std::filesystem::remove_all(path);
}

/* ---- one server ---- */

EtcdServer::EtcdServer(std::string name_, std::string data_, int client, int peer,
                       std::string cluster_, Process::Command flags_, std::string scheme_)
    : name(std::move(name_)), data(std::move(data_)), client_port(client), peer_port(peer),
      cluster(std::move(cluster_)), scheme(std::move(scheme_)), flags(std::move(flags_))
{
}

EtcdServer::~EtcdServer()
{
    if (process && testing::Test::HasFailure())
        std::cerr << describe();
}

std::string EtcdServer::describe()
{
    const std::string server = "etcd " + name + " at " + url();
    if (!process)
        return server + " is stopped";
    const int code = process->wait_exit(0);
    return server + (code < 0 ? " is running" : " exited with " + std::to_string(code)) +
           "; its log:\n" + process->out() + process->err();
}

void EtcdServer::start()
{
    std::string peer = "http://127.0.0.1:" + std::to_string(peer_port);
    Process::Command command = {"etcd",
                                "--name=" + name,
                                "--data-dir=" + data,
                                "--listen-client-urls=" + url(),
                                "--advertise-client-urls=" + url(),
                                "--listen-peer-urls=" + peer,
                                "--initial-advertise-peer-urls=" + peer,
                                "--initial-cluster=" + cluster,
                                "--heartbeat-interval=50",
                                "--election-timeout=500",
                                "--log-level=error"};
    command.insert(command.end(), flags.begin(), flags.end());
    process.emplace(command);
}

void EtcdServer::kill()
{
    process.reset();
}

/* ---- a cluster ---- */

Etcd::Etcd(int count, const Process::Command &flags, const std::string &scheme)
{
    std::vector<int> ports(2 * count);
    std::generate(ports.begin(), ports.end(), reserve_port);
    std::string cluster;
    for (int i = 0; i < count; i++)
        cluster += (i > 0 ? "," : "") + ("e" + std::to_string(i)) +
                   "=http://127.0.0.1:" + std::to_string(ports[2 * i + 1]);
    for (int i = 0; i < count; i++) {
        std::string name = "e" + std::to_string(i);
        servers.push_back(std::make_unique<EtcdServer>(name, directory.path + "/" + name,
                                                       ports[2 * i], ports[2 * i + 1], cluster,
                                                       flags, scheme));
    }
}

void Etcd::start()
{
    for (auto &one : servers)
        one->start();
    for (size_t i = 0; i < servers.size(); i++)
        await_ready(i);
}

std::string Etcd::endpoints() const
{
    std::string all;
    for (const auto &one : servers)
        all += (all.empty() ? "" : ",") + one->url();
    return all;
}

void Etcd::await_ready(size_t i)
{
    auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (call("/v3/kv/range", R"({"key":"YQ=="})", i).empty()) {
        if (!server(i).is_running() || std::chrono::steady_clock::now() > end)
            give_up("etcd does not serve: " + server(i).describe());
        poll(nullptr, 0, 20);
    }
}

namespace
{
struct Response {
    std::string text;
    bool has_ended = false, is_good = false;
};
} // namespace

std::string Etcd::call(const std::string &method, const std::string &body, size_t i)
{
    struct sl_loop loop;
    struct sl_http *http = nullptr;
    struct sl_etcd_call call = {};
    Response response;
    call.context = &response;
    call.on_reply = [](void *context, const json_t *json) {
        char *text = json_dumps(json, JSON_COMPACT);
        static_cast<Response *>(context)->text = text;
        free(text);
        return true;
    };
    call.end = [](void *context, const char *reason) {
        static_cast<Response *>(context)->has_ended = true;
        static_cast<Response *>(context)->is_good = reason == nullptr;
    };
    EXPECT_EQ(sl_loop_open(&loop), 0);
    EXPECT_EQ(sl_http_open(&http, &loop, &identity), 0);
    EXPECT_EQ(sl_etcd_call_begin(&call, http, server(i).url().c_str(), method.c_str(), nullptr,
                                 json_loads(body.c_str(), 0, nullptr)),
              0);
    while (!response.has_ended)
        sl_loop_run_once(&loop, -1);
    sl_http_close(http);
    sl_loop_close(&loop);
    return response.is_good ? response.text : "";
}

std::string base64(const std::string &bytes)
{
    json_t *string = sl_json_encode_base64(bytes.data(), bytes.size());
    std::string text = json_string_value(string);
    json_decref(string);
    return text;
}

void Etcd::put(const std::string &key, const std::string &value)
{
    EXPECT_NE(
        call("/v3/kv/put", R"({"key":")" + base64(key) + R"(","value":")" + base64(value) + "\"}"),
        "");
}

void Etcd::remove(const std::string &key)
{
    EXPECT_NE(call("/v3/kv/deleterange", R"({"key":")" + base64(key) + "\"}"), "");
}

long long Etcd::revision()
{
    std::string text = call("/v3/kv/range", R"({"key":"YQ=="})");
    json_t *response = json_loads(text.c_str(), 0, nullptr);
    long long at = (long long)sl_etcd_get_u64(json_object_get(response, "header"), "revision");
    json_decref(response);
    return at;
}

void Etcd::compact()
{
    EXPECT_NE(call("/v3/kv/compaction",
                   R"({"physical":true,"revision":")" + std::to_string(revision()) + "\"}"),
              "");
}
} // namespace authority
