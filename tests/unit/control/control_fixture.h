// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A control server and its clients in one thread.
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <memory>

#include "ports/management/control/json.h"
#include "ports/management/control/server.h"
#include "tests/unit/fake_node.h"
#include "tests/unit/temp_dir.h"

namespace control_test
{

constexpr char FOLLOW[] = R"("follow": true)";

// One line of a reply.
struct Reply {
    bool closed = true; // The connection closed before a line arrived.
    bool more = false;  // This is a list item, not the final line.
    int status = -1;    // In the final line, 0 or an errno value.
    std::shared_ptr<json_t> json;

    Reply() = default;
    explicit Reply(const std::string &line)
        : closed(false), json(json_loads(line.c_str(), 0, nullptr), json_decref)
    {
        EXPECT_TRUE(json_is_object(json.get())) << line;
        more = !sl_json_has_field(json.get(), "ok");
        status = flag("ok") ? 0 : -1;
        for (int error = 1; error <= EHWPOISON; error++) {
            if (strerrorname_np(error) != nullptr && text("error") == strerrorname_np(error))
                status = error;
        }
    }
    std::string text(const char *name) const
    {
        return sl_json_get_text(json.get(), name);
    }
    uint64_t number(const char *name) const
    {
        return sl_json_get_u64(json.get(), name);
    }
    bool flag(const char *name) const
    {
        return sl_json_get_bool(json.get(), name);
    }
};

// Format a JSON string field. `text` is not escaped.
inline std::string field(const std::string &name, const std::string &text)
{
    return '"' + name + "\": \"" + text + '"';
}

// Runs the server and clients in one thread. The server advances only when the test polls it.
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
        struct sl_control_socket_config socket_config = {path_.c_str(), "", 0660, ""};
        return sl_control_server_create(server, &loop_, &socket_config, timeouts_, fake_.node());
    }
    // Restarts the server with custom timeouts.
    void serve_with(struct sl_control_timeouts timeouts)
    {
        sl_control_server_destroy(server_);
        timeouts_ = timeouts;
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
        sl_loop_run_once(&loop_, timeout_ms);
    }
    // Lets the server check its socket file, as it does once a second.
    void check_socket_file()
    {
        loop_.sources[1]->due_ns = 0; // Source 0 is the node, source 1 the server.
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
    int connect_with_hello()
    {
        int fd = connect_client();
        EXPECT_EQ(request_status(fd, "hello"), 0);
        return fd;
    }

    static std::string request(const std::string &name, const std::string &fields = "")
    {
        return '{' + field("request", name) + (fields.empty() ? "" : ", ") + fields + "}\n";
    }

    static void send_raw(int fd, const std::string &text)
    {
        ASSERT_EQ(send(fd, text.data(), text.size(), MSG_NOSIGNAL), (ssize_t)text.size());
    }

    static void send_request(int fd, const std::string &name, const std::string &fields = "")
    {
        send_raw(fd, request(name, fields));
    }

    // Send a request that has a single-line reply, and return its status.
    int request_status(int fd, const std::string &name, const std::string &fields = "")
    {
        send_request(fd, name, fields);
        return read_reply(fd).status;
    }

    // Run the server until it sends a line or closes the connection.
    Reply read_reply(int fd)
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
        return Reply(line);
    }

    bool closed(int fd)
    {
        return read_reply(fd).closed;
    }

    struct sl_control_server_counts counts() const
    {
        return sl_control_server_counts(server_);
    }

    TempDir dir_;
    FakeNode fake_;
    std::string path_;
    struct sl_control_timeouts timeouts_ = {60000, 60000};
    struct sl_loop loop_ = {};
    struct sl_control_server *server_ = nullptr;
    std::vector<int> fds_;
};

} // namespace control_test
