// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Runs starling-web on a UNIX socket against a fake node, and provides an HTTP client.
#include <sys/socket.h>
#include <sys/un.h>

#include <csignal>

#include "tests/unit/cli/cli_fixture.h"

#ifndef SL_WEB_PROGRAM
#define SL_WEB_PROGRAM "starling-web"
#endif

namespace web_test
{

using namespace cli_test;

class Client
{
  public:
    explicit Client(const std::string &path) : fd_(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0))
    {
        struct sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        snprintf(address.sun_path, sizeof(address.sun_path), "%s", path.c_str());
        is_open = connect(fd_, (struct sockaddr *)&address, sizeof(address)) == 0;
    }
    ~Client()
    {
        close(fd_);
    }
    Client(const Client &) = delete;
    Client &operator=(const Client &) = delete;

    // Returns false on a short write.
    bool send(const std::string &text)
    {
        return ::send(fd_, text.data(), text.size(), MSG_NOSIGNAL) == (ssize_t)text.size();
    }
    void send_get(const std::string &path, const std::string &fields = "")
    {
        send("GET " + path + " HTTP/1.1\r\nHost: test\r\n" + fields + "\r\n");
    }
    // Read through `end`, or until the connection closes. Later bytes are kept for the next call.
    std::string read_to(const std::string &end)
    {
        char buffer[4096];
        size_t at;
        ssize_t got = 1;
        while ((at = rest_.find(end)) == std::string::npos && got > 0) {
            got = recv(fd_, buffer, sizeof(buffer), 0);
            rest_.append(buffer, got > 0 ? (size_t)got : 0);
        }
        size_t bytes = at == std::string::npos ? rest_.size() : at + end.size();
        std::string out = rest_.substr(0, bytes);
        rest_.erase(0, bytes);
        return out;
    }
    // Read one response into `head` and `body`. Returns its status, or 0 if the connection closed.
    int read_response()
    {
        head = read_to("\r\n\r\n");
        body.clear();
        size_t at = head.find("Content-Length: ");
        size_t bytes = at == std::string::npos ? 0 : std::stoul(head.substr(at + 16));
        while (body.size() < bytes && read_body(bytes - body.size()))
            continue;
        return head.size() > 12 ? std::stoi(head.substr(9, 3)) : 0;
    }
    int get(const std::string &path, const std::string &fields = "")
    {
        send_get(path, fields);
        return read_response();
    }

    bool is_open;
    std::string head, body;

  private:
    bool read_body(size_t wanted)
    {
        char buffer[65536];
        if (rest_.empty()) {
            ssize_t got = recv(fd_, buffer, sizeof(buffer), 0);
            if (got <= 0)
                return false;
            rest_.assign(buffer, (size_t)got);
        }
        body += rest_.substr(0, wanted);
        rest_.erase(0, wanted);
        return true;
    }

    int fd_;
    std::string rest_;
};

class Web : public Cli
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        at_ = dir_.file("web");
        char *argv[] = {const_cast<char *>(SL_WEB_PROGRAM),
                        const_cast<char *>("--socket"),
                        &path_[0],
                        const_cast<char *>("--listen"),
                        &at_[0],
                        nullptr};
        ASSERT_EQ(posix_spawn(&web_, SL_WEB_PROGRAM, nullptr, nullptr, argv, environ), 0);
        while (!Client(at_).is_open && waitpid(web_, nullptr, WNOHANG) == 0)
            usleep(1000);
    }
    void TearDown() override
    {
        if (web_ == 0) /* never started; PID 0 would signal the whole process group */
            return;
        kill(web_, SIGTERM);
        waitpid(web_, nullptr, 0);
    }

    std::string at_;
    pid_t web_ = 0;
};

} // namespace web_test
