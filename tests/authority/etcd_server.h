/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Real etcd servers on reserved loopback ports, in a directory that is removed with them. */
#include <gtest/gtest.h>
#include <jansson.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ports/modules/authority/http.h"
#include "tests/lab/fixture/process.h"

namespace authority
{
using lab::Process;

/* Return true if etcd is installed. Tests that need it are skipped otherwise. */
bool has_etcd();

/* A temporary directory, removed with its contents. */
class TempDirectory
{
  public:
    TempDirectory();
    ~TempDirectory();
    TempDirectory(const TempDirectory &) = delete;
    TempDirectory &operator=(const TempDirectory &) = delete;
    std::string path;
};

class EtcdServer
{
  public:
    /* `flags` override the defaults; `scheme` is http or https. */
    EtcdServer(std::string name, std::string data, int client_port, int peer_port,
               std::string cluster, Process::Command flags = {}, std::string scheme = "http");
    ~EtcdServer();

    void start();
    /* Kill the server to simulate a crash. */
    void kill();
    /* Return the state and log of the process, for a failure report. */
    std::string describe();
    void signal(int number)
    {
        process->signal(number);
    }
    bool is_running()
    {
        return process && process->running();
    }
    std::string url() const
    {
        return scheme + "://127.0.0.1:" + std::to_string(client_port);
    }

    const std::string name, data;
    const int client_port, peer_port;

  private:
    const std::string cluster, scheme;
    const Process::Command flags;
    std::optional<Process> process;
};

/* One server, or several that form a cluster. */
class Etcd
{
  public:
    explicit Etcd(int count = 1, const Process::Command &flags = {},
                  const std::string &scheme = "http");

    /* Start all servers and wait until they are ready. */
    void start();
    /* Return the comma-separated URLs of all servers. */
    std::string endpoints() const;
    EtcdServer &server(size_t i = 0)
    {
        return *servers.at(i);
    }
    /* Waits until this server answers a linearizable read. */
    void await_ready(size_t i = 0);

    /* Call a JSON gateway method such as "/v3/kv/put". Returns an empty string on failure. */
    std::string call(const std::string &method, const std::string &body, size_t i = 0);
    void put(const std::string &key, const std::string &value);
    void remove(const std::string &key);
    long long revision();
    /* Compact etcd's revision history. */
    void compact();

    struct sl_http_identity identity = {}; /* client identity used by call() */

  private:
    TempDirectory directory;
    std::vector<std::unique_ptr<EtcdServer>> servers;
};

std::string base64(const std::string &bytes);
} // namespace authority
