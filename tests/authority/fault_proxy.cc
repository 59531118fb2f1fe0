// SPDX-License-Identifier: BSD-3-Clause
#include "tests/authority/fault_proxy.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/give_up.h"

namespace authority
{
namespace
{
sockaddr_in loopback(int port)
{
    sockaddr_in at = {};
    at.sin_family = AF_INET;
    at.sin_port = htons((uint16_t)port);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return at;
}

bool send_all(int fd, const std::string &bytes)
{
    for (size_t at = 0; at < bytes.size();) {
        ssize_t n = send(fd, bytes.data() + at, bytes.size() - at, MSG_NOSIGNAL);
        if (n <= 0)
            return false;
        at += (size_t)n;
    }
    return true;
}

std::string chunk(const std::string &bytes)
{
    char size[20];
    snprintf(size, sizeof(size), "%zx\r\n", bytes.size());
    return size + bytes + "\r\n";
}
} // namespace

FaultProxy::FaultProxy(int server_port_)
    : server_port(server_port_), listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)),
      fault([](const std::string &line) { return std::vector<std::string>{line}; })
{
    sockaddr_in at = loopback(0);
    socklen_t bytes = sizeof(at);
    if (bind(listener, (sockaddr *)&at, sizeof(at)) != 0 || listen(listener, 16) != 0 ||
        getsockname(listener, (sockaddr *)&at, &bytes) != 0)
        give_up("no port for the proxy");
    port = ntohs(at.sin_port);
    acceptor = std::thread([this] { accept_all(); });
}

FaultProxy::~FaultProxy()
{
    hold_lists(false);
    shutdown(listener, SHUT_RDWR);
    acceptor.join();
    disconnect_all();
    for (Connection &c : connections) {
        c.up.join();
        c.down.join();
        close(c.client);
        close(c.server);
    }
    close(listener);
}

std::string FaultProxy::url() const
{
    return "http://127.0.0.1:" + std::to_string(port);
}

void FaultProxy::set(Fault fresh)
{
    std::lock_guard<std::mutex> lock(mutex);
    fault = std::move(fresh);
}

void FaultProxy::disconnect_all()
{
    std::lock_guard<std::mutex> lock(mutex);
    for (const Connection &c : connections) {
        shutdown(c.client, SHUT_RDWR);
        shutdown(c.server, SHUT_RDWR);
    }
}

void FaultProxy::silence_all()
{
    std::lock_guard<std::mutex> lock(mutex);
    for (Connection &c : connections)
        c.is_silenced = true;
}

static int count(const std::string &whole, const std::string &part)
{
    int times = 0;
    for (size_t at = 0; (at = whole.find(part, at)) != std::string::npos; at++)
        times++;
    return times;
}

int FaultProxy::count_received(const std::string &text)
{
    std::lock_guard<std::mutex> lock(mutex);
    return count(responses, text);
}

int FaultProxy::count_requests(const std::string &text)
{
    std::lock_guard<std::mutex> lock(mutex);
    return count(requests, text);
}

int FaultProxy::count_dropped(const std::string &text)
{
    std::lock_guard<std::mutex> lock(mutex);
    return count(dropped, text);
}

void FaultProxy::hold_lists(bool is_on)
{
    std::lock_guard<std::mutex> lock(mutex);
    holds = is_on;
    has_held = false;
    changed.notify_all();
}

bool FaultProxy::has_held_list()
{
    std::lock_guard<std::mutex> lock(mutex);
    return has_held;
}

void FaultProxy::hold(const Connection &c)
{
    std::unique_lock<std::mutex> lock(mutex);
    if (c.request.find("\"range_end\"") == std::string::npos)
        return;
    has_held = holds;
    changed.wait(lock, [this] { return !holds; });
}

void FaultProxy::accept_all()
{
    int client;
    while ((client = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)) >= 0) {
        sockaddr_in at = loopback(server_port);
        int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (connect(server, (sockaddr *)&at, sizeof(at)) != 0) {
            close(client);
            close(server);
            continue;
        }
        std::lock_guard<std::mutex> lock(mutex);
        Connection &c = connections.emplace_back();
        c.client = client;
        c.server = server;
        c.up = std::thread([this, &c] { pump_up(c); });
        c.down = std::thread([this, &c] { pump_down(c); });
    }
}

void FaultProxy::pump_up(Connection &c)
{
    char bytes[4096];
    ssize_t n;
    while ((n = recv(c.client, bytes, sizeof(bytes), 0)) > 0) {
        {
            std::lock_guard<std::mutex> lock(mutex);
            (c.is_silenced ? dropped : requests).append(bytes, (size_t)n);
            if (c.is_silenced)
                continue;
            if (std::string(bytes, (size_t)n).compare(0, 5, "POST ") == 0) {
                c.request.assign(bytes, (size_t)n);
                c.has_body = false;
            }
        }
        if (!send_all(c.server, std::string(bytes, (size_t)n)))
            break;
    }
    shutdown(c.server, SHUT_RDWR);
}

bool FaultProxy::is_watch(const Connection &c)
{
    std::lock_guard<std::mutex> lock(mutex);
    return c.request.compare(0, 14, "POST /v3/watch") == 0;
}

void FaultProxy::pump_down(Connection &c)
{
    char bytes[4096];
    ssize_t n;
    while ((n = recv(c.server, bytes, sizeof(bytes), 0)) > 0) {
        if (c.is_silenced)
            continue;
        if (!is_watch(c)) {
            hold(c);
            send_all(c.client, std::string(bytes, (size_t)n));
            continue;
        }
        c.left.append(bytes, (size_t)n);
        if (!forward_lines(c))
            break;
    }
    shutdown(c.client, SHUT_RDWR);
}

/*
 * Forward the HTTP headers (twice after a 100 Continue), then the chunks, each of which holds one
 * line.
 */
bool FaultProxy::forward_lines(Connection &c)
{
    size_t end;
    while (!c.has_body && (end = c.left.find("\r\n\r\n")) != std::string::npos) {
        std::string head = c.left.substr(0, end + 4);
        c.left.erase(0, end + 4);
        c.has_body = head.find(" 100 ") == std::string::npos;
        if (!send_all(c.client, head))
            return false;
    }
    while (c.has_body && (end = c.left.find("\r\n")) != std::string::npos) {
        size_t size = std::stoul(c.left, nullptr, 16);
        if (c.left.size() < end + 2 + size + 2)
            return true;
        std::string line = c.left.substr(end + 2, size);
        c.left.erase(0, end + 2 + size + 2);
        std::vector<std::string> out = {line};
        if (size > 0) {
            std::lock_guard<std::mutex> lock(mutex);
            responses += line;
            out = fault(line);
        }
        for (const std::string &one : out) {
            if (!send_all(c.client, chunk(one)))
                return false;
        }
    }
    return true;
}
} // namespace authority
