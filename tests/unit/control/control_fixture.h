// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A control server and its clients in one thread.
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <memory>

#include "ports/control/json.h"
#include "ports/control/server.h"
#include "tests/unit/fake_node.h"
#include "tests/unit/temp_dir.h"

namespace control_test
{

constexpr char FOLLOW[] = R"("follow": true)";

// A line of an answer.
struct Answer {
    bool closed = true; // the connection ended instead
    bool more = false;  // it is an item
    int status = -1;    // of a last line: 0 or an errno
    std::shared_ptr<json_t> json;

    Answer() = default;
    explicit Answer(const std::string &line)
        : closed(false), json(json_loads(line.c_str(), 0, nullptr), json_decref)
    {
        EXPECT_TRUE(json_is_object(json.get())) << line;
        more = !sl_json_has(json.get(), "ok");
        status = flag("ok") ? 0 : -1;
        for (int error = 1; error <= EHWPOISON; error++) {
            if (strerrorname_np(error) != nullptr && text("error") == strerrorname_np(error))
                status = error;
        }
    }
    std::string text(const char *name) const
    {
        return sl_json_text(json.get(), name);
    }
    uint64_t number(const char *name) const
    {
        return sl_json_number(json.get(), name);
    }
    bool flag(const char *name) const
    {
        return sl_json_flag(json.get(), name);
    }
};

// "name": "text", for a request's fields. The text needs no escapes.
inline std::string field(const std::string &name, const std::string &text)
{
    return '"' + name + "\": \"" + text + '"';
}

// Server and clients in one thread: the server runs only where the test lets it.
class Control : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        path_ = dir_.file("sock");
        ASSERT_EQ(sl_loop_open(&loop_), 0);
        fake_.attach(&loop_);
        ASSERT_EQ(create(&server_), 0);
    }
    int create(struct sl_control_server **server)
    {
        struct sl_control_place place = {path_.c_str(), "", 0660, ""};
        return sl_control_server_create(server, &loop_, &place, patience_, fake_.node());
    }
    // Serves with these timeouts, for tests in which time runs out.
    void serve_with(struct sl_control_patience patience)
    {
        sl_control_server_destroy(server_);
        patience_ = patience;
        ASSERT_EQ(create(&server_), 0);
    }
    void TearDown() override
    {
        for (int fd : fds_)
            close(fd);
        sl_control_server_destroy(server_);
        sl_loop_close(&loop_);
    }

    void run(int timeout_ms)
    {
        sl_loop_turn(&loop_, timeout_ms);
    }
    // Lets the server check its socket file, as it does once a second.
    void look_at_file()
    {
        loop_.sources[1]->due_ns = 0; // the server's, behind the node's
        run(0);
    }
    int connect_client()
    {
        struct sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        memcpy(address.sun_path, path_.c_str(), path_.size());
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        EXPECT_EQ(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
        fds_.push_back(fd);
        return fd;
    }
    int greeted()
    {
        int fd = connect_client();
        EXPECT_EQ(status_of(fd, "hello"), 0);
        return fd;
    }

    static std::string request(const std::string &name, const std::string &fields = "")
    {
        return '{' + field("request", name) + (fields.empty() ? "" : ", ") + fields + "}\n";
    }

    static void say(int fd, const std::string &text)
    {
        ASSERT_EQ(send(fd, text.data(), text.size(), MSG_NOSIGNAL), (ssize_t)text.size());
    }

    static void ask(int fd, const std::string &name, const std::string &fields = "")
    {
        say(fd, request(name, fields));
    }

    // Returns the status of an answer without items.
    int status_of(int fd, const std::string &name, const std::string &fields = "")
    {
        ask(fd, name, fields);
        return answer(fd).status;
    }

    // Lets the server run until a line has come or it has closed.
    Answer answer(int fd)
    {
        std::string line;
        while (line.empty() || line.back() != '\n') {
            char bytes[1024];
            const ssize_t n = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT | MSG_PEEK);
            if (n == 0 || (n < 0 && errno != EAGAIN))
                return {};
            if (n < 0) {
                run(1000);
                continue;
            }
            const char *end = (const char *)memchr(bytes, '\n', (size_t)n);
            line.append(bytes, (size_t)recv(fd, bytes, end != nullptr ? end + 1 - bytes : n, 0));
        }
        return Answer(line);
    }

    bool closed(int fd)
    {
        return answer(fd).closed;
    }

    struct sl_control_server_counts counts() const
    {
        return sl_control_server_counts(server_);
    }

    TempDir dir_;
    FakeNode fake_;
    std::string path_;
    struct sl_control_patience patience_ = {60000, 60000};
    struct sl_loop loop_ = {};
    struct sl_control_server *server_ = nullptr;
    std::vector<int> fds_;
};

} // namespace control_test
