/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A proxy between a reader and etcd that injects faults into watch messages and can delay list
 * responses. Other traffic is forwarded unchanged.
 */
#include <atomic>
#include <condition_variable>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace authority
{
class FaultProxy
{
  public:
    /* Returns the lines to forward in place of `line`. */
    using Fault = std::function<std::vector<std::string>(const std::string &line)>;

    explicit FaultProxy(int server_port);
    ~FaultProxy();
    FaultProxy(const FaultProxy &) = delete;
    FaultProxy &operator=(const FaultProxy &) = delete;

    std::string url() const;
    void set(Fault fault);
    /* Shut down all connections. */
    void disconnect_all();
    /* Drop all further traffic of the existing connections, as a firewall that forgot them does. */
    void silence_all();
    /* How often clients sent `text` on a silenced connection. */
    int count_dropped(const std::string &text);
    /* Whether the server has sent `text` on a watch. */
    bool has_received(const std::string &text)
    {
        return count_received(text) > 0;
    }
    int count_received(const std::string &text);
    /* How often clients sent `text` in a request's head or body. */
    int count_requests(const std::string &text);
    /* Delay list responses while `is_on` is true. */
    void hold_lists(bool is_on);
    bool has_held_list();

  private:
    struct Connection {
        int client = -1, server = -1;
        std::thread up, down;
        std::string request; /* the latest; one connection may have several */
        std::string left;    /* response bytes not yet forwarded */
        bool has_body = false;
        std::atomic<bool> is_silenced = false;
    };

    void accept_all();
    void pump_up(Connection &c);
    void pump_down(Connection &c);
    bool forward_lines(Connection &c);
    bool is_watch(const Connection &c);
    void hold(const Connection &c);

    const int server_port;
    int listener = -1, port = 0;
    std::thread acceptor;
    std::mutex mutex; /* guards the fields below, and requests */
    std::list<Connection> connections;
    Fault fault;
    std::string responses, requests, dropped;
    bool holds = false, has_held = false;
    std::condition_variable changed;
};
} // namespace authority
