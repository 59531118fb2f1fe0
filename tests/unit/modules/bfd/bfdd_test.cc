// SPDX-License-Identifier: BSD-3-Clause
// Connections to FRR's bfdd, including disconnects and restarts.
#include "ports/modules/bfd/bfdd.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <deque>
#include <map>
#include <string>

#include "ports/modules/bfd/registry.h"
#include "ports/os/broker.h"
#include "tests/unit/captured_log.h"
#include "tests/unit/modules/bfd/bfdd_messages.h"

namespace
{
struct FakeManager {
    std::map<uint32_t, sl_bfd_config> sessions;
    std::deque<uint32_t> changed;
    std::map<uint32_t, uint8_t> states; // defaults to AdminDown (0)
    int set_error = 0, set_calls = 0;
    sl_bfdd_ops ops = {this, set, remove, status, next_changed};

    static int set(void *context, const sl_bfd_config *config)
    {
        auto *self = static_cast<FakeManager *>(context);
        self->set_calls++;
        if (self->set_error == 0)
            self->sessions[config->discriminator] = *config;
        return self->set_error;
    }
    static void remove(void *context, uint32_t discriminator)
    {
        static_cast<FakeManager *>(context)->sessions.erase(discriminator);
    }
    static bool status(void *context, uint32_t discriminator, struct sl_bfd_status *out)
    {
        auto *self = static_cast<FakeManager *>(context);
        *out = {};
        out->discriminator = discriminator;
        out->state = self->states[discriminator];
        out->received.packets = 77;
        return self->sessions.count(discriminator) != 0;
    }
    static bool next_changed(void *context, uint32_t *discriminator)
    {
        auto *self = static_cast<FakeManager *>(context);
        if (self->changed.empty())
            return false;
        *discriminator = self->changed.front();
        self->changed.pop_front();
        return true;
    }
};

// The fixture plays the role of bfdd.
class Bfdd : public CapturedLog
{
  protected:
    Bfdd()
    {
        path = "/tmp/starling-bfdd-" + std::to_string(getpid()) + ".sock";
        start_listening();
        EXPECT_EQ(sl_loop_open(&loop), 0);
        sl_broker_add_job(sl_bfdd_connect_job, path.c_str(), nullptr);
        EXPECT_EQ(sl_broker_start(getuid()), 0);
        EXPECT_EQ(
            sl_bfdd_open(&bfdd, &loop, path.c_str(), sl_bfdd_connect(path.c_str()), &manager.ops),
            0);
    }
    ~Bfdd() override
    {
        sl_loop_close(&loop);
        sl_broker_stop();
        for (int fd : links)
            close(fd);
        stop_listening();
    }

    void start_listening()
    {
        sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        strcpy(address.sun_path, path.c_str());
        listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr *>(&address), sizeof(address)), 0);
        ASSERT_EQ(listen(listener, 8), 0);
    }
    void stop_listening()
    {
        close(listener);
        unlink(path.c_str());
    }

    // Runs the loop until the node has connected.
    int accept_link()
    {
        int fd;
        while ((fd = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)) < 0)
            sl_loop_run_once(&loop, 100);
        links.push_back(fd);
        return fd;
    }

    // Returns true if no connection from the node is pending.
    bool is_backlog_empty() const
    {
        pollfd pending = {listener, POLLIN, 0};
        return poll(&pending, 1, 0) == 0;
    }

    void send_message(int fd, const Bytes &bytes)
    {
        ASSERT_EQ(send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL), ssize_t(bytes.size()));
    }

    // Returns the next message sent to bfdd, or an empty one if the connection was closed.
    Bytes receive_message(int fd)
    {
        Bytes out(8);
        size_t at = 0;
        while (at < out.size()) {
            ssize_t got = recv(fd, &out[at], out.size() - at, 0);
            if (got == 0)
                return {};
            if (got < 0)
                sl_loop_run_once(&loop, 100);
            else if ((at += size_t(got)) == 8)
                out.resize(sl_be16_load(&out[6]));
        }
        return out;
    }

    // Returns a counters reply. The node precedes it with two echo replies, without which bfdd's
    // buffer fills up.
    Bytes receive_counters(int fd)
    {
        for (int i = 0; i < 2; i++)
            EXPECT_EQ(sl_be16_load(&receive_message(fd)[2]), SL_BFDD_ECHO_REPLY);
        return receive_message(fd);
    }

    void set(int fd, uint32_t discriminator, uint8_t neighbor = 1)
    {
        send_message(fd, message(1, SL_BFDD_SESSION_SET, 0, session(discriminator, neighbor)));
    }

    const std::string &log()
    {
        for (const std::string &line : lines())
            logged += line + "\n";
        return logged;
    }

    std::string path;
    int listener = -1;
    std::vector<int> links;
    FakeManager manager;
    struct sl_loop loop = {};
    struct sl_bfdd *bfdd = nullptr;
    std::string logged;
};
} // namespace

TEST_F(Bfdd, ReportsSessionStateImmediately)
{
    manager.states[5] = SL_BFD_UP;
    int fd = accept_link();
    set(fd, 5);
    Bytes reply = receive_message(fd);
    ASSERT_EQ(reply.size(), 36u);
    EXPECT_EQ(reply[0], 1) << "in bfdd's own version";
    EXPECT_EQ(reply[11], 5);
    EXPECT_EQ(reply[32], SL_BFD_UP);
    manager.states[5] = SL_BFD_DOWN;
    manager.changed = {5, 6};
    sl_wake_signal(&loop.wake);
    EXPECT_EQ(receive_message(fd)[32], SL_BFD_DOWN);
    send_message(fd, message(1, SL_BFDD_SESSION_REMOVE, 0, session(5)));
    while (!manager.sessions.empty())
        sl_loop_run_once(&loop, 100);
}

TEST_F(Bfdd, RepliesToEveryRequest) // bfdd blocks until it has the reply
{
    int fd = accept_link();
    set(fd, 5);
    receive_message(fd);
    for (uint8_t known : {5, 6}) {
        send_message(fd, message(1, SL_BFDD_COUNTERS_REQUEST, 300, {0, 0, 0, known}));
        Bytes reply = receive_counters(fd);
        ASSERT_EQ(reply.size(), 80u);
        EXPECT_EQ(sl_be16_load(&reply[4]), 300);
        EXPECT_EQ(reply[11], known);
        EXPECT_EQ(sl_be64_load(&reply[24]), known == 5 ? 77u : 0u);
    }
    send_message(fd, message(1, SL_BFDD_ECHO_REQUEST, 301, Bytes(16, 9)));
    Bytes reply = receive_message(fd);
    ASSERT_EQ(reply.size(), 24u);
    EXPECT_EQ(sl_be16_load(&reply[2]), SL_BFDD_ECHO_REPLY);
    EXPECT_EQ(sl_be64_load(&reply[16]), 0x0909090909090909u);
}

TEST_F(Bfdd, RepliesToBurstLargerThanSendBuffer)
{
    const int kRequests = 680;
    int fd = accept_link();
    Bytes all;
    for (int i = 0; i < kRequests; i++) {
        Bytes one = message(1, SL_BFDD_COUNTERS_REQUEST, uint16_t(i), {0, 0, 0, 5});
        all.insert(all.end(), one.begin(), one.end());
    }
    send_message(fd, all);
    for (int i = 0; i < kRequests; i++)
        ASSERT_EQ(sl_be16_load(&receive_counters(fd)[4]), i);
}

TEST_F(Bfdd, FailedUpdateKeepsSession)
{
    int fd = accept_link();
    manager.states[5] = SL_BFD_UP;
    set(fd, 5);
    receive_message(fd);
    manager.set_error = -ENOSPC;
    set(fd, 5, 2);
    EXPECT_EQ(receive_message(fd)[32], SL_BFD_UP);
    EXPECT_EQ(manager.sessions.size(), 1u);
}

TEST_F(Bfdd, ReassemblesFragmentedMessages)
{
    int fd = accept_link();
    Bytes all = message(1, 99, 0, Bytes(500)); // an unknown message type
    for (uint8_t i = 1; i <= 3; i++) {
        Bytes one = message(1, SL_BFDD_SESSION_SET, 0, session(i, i));
        all.insert(all.end(), one.begin(), one.end());
    }
    for (uint8_t byte : all) {
        send_message(fd, {byte});
        sl_loop_run_once(&loop, 0);
    }
    EXPECT_EQ(manager.sessions.size(), 3u);
}

TEST_F(Bfdd, ReconnectsAfterProtocolError)
{
    int fd = accept_link();
    set(fd, 5);
    receive_message(fd);
    send_message(fd, Bytes(100, 0xff));
    EXPECT_EQ(receive_message(fd), Bytes());
    EXPECT_NE(log().find("protocol error"), std::string::npos);
    EXPECT_EQ(manager.sessions.count(5), 1u);
    fd = accept_link();
    manager.states[5] = SL_BFD_UP;
    set(fd, 5);
    EXPECT_EQ(receive_message(fd)[32], SL_BFD_UP);
}

// When a connection closes, bfdd moves its sessions to another one without notifying BGP.
TEST_F(Bfdd, SpareConnectionToBfddStaysOpenAfterNodeStops)
{
    int first = accept_link();
    set(first, 5);
    receive_message(first);
    int newest = accept_link();
    sl_loop_close(&loop);
    sl_broker_stop();
    EXPECT_EQ(sl_loop_open(&loop), 0);
    EXPECT_EQ(receive_message(first), Bytes());
    set(newest, 5);
    EXPECT_EQ(receive_message(newest), Bytes()) << "bfdd must take over the sessions";
}

// Simulates a bfdd that rejects data plane connections.
TEST_F(Bfdd, ReconnectsAtMostOncePerSecond)
{
    accept_link();
    uint64_t earliest_ns = 0;
    for (int i = 0; i < 2; i++) {
        close(links.back());
        links.pop_back();
        uint64_t before_ns;
        do {
            before_ns = sl_loop_now_ns();
            sl_loop_run_once(&loop, 100);
        } while (is_backlog_empty());
        accept_link();
        EXPECT_GE(sl_loop_now_ns(), earliest_ns) << i;
        earliest_ns = before_ns + SL_BFDD_RETRY_NS;
    }
}

TEST_F(Bfdd, SessionsSurviveBfddRestart)
{
    int fd = accept_link();
    set(fd, 5);
    receive_message(fd);
    stop_listening();
    close(links.back());
    links.pop_back();
    while (log().find("start it with --dplaneaddr unix:" + path) == std::string::npos)
        sl_loop_run_once(&loop, 100);
    manager.changed = {5};
    manager.states[5] = SL_BFD_UP;
    start_listening();
    fd = accept_link();
    set(fd, 5);
    EXPECT_EQ(receive_message(fd)[32], SL_BFD_UP);
    EXPECT_EQ(manager.sessions.size(), 1u);
}

TEST_F(Bfdd, OpensMoreConnectionsForMoreSessions)
{
    int fd = accept_link();
    set(fd, 1, 1);
    receive_message(fd);
    int second = accept_link();
    set(second, 2, 2);
    receive_message(second);
    accept_link(); // carries no sessions
    manager.changed = {1, 2};
    sl_wake_signal(&loop.wake);
    EXPECT_EQ(receive_message(fd)[11], 1);
    EXPECT_EQ(receive_message(fd)[11], 2) << "any link will do";
    EXPECT_EQ(manager.sessions.size(), 2u);
}

TEST_F(Bfdd, AcceptsThousandsOfSessionsAcrossConnections)
{
    const uint32_t kSessions = 4000;
    for (uint32_t next = 1; next <= kSessions;) {
        int fd = accept_link();
        for (uint32_t i = 0; i < SL_BFDD_SESSIONS_PER_LINK && next <= kSessions; i++) {
            Bytes body = session(next);
            sl_be32_store(&body[20], next++); // each has a neighbor of its own
            send_message(fd, message(1, SL_BFDD_SESSION_SET, 0, body));
        }
        sl_loop_run_once(&loop, 100);
    }
    while (manager.sessions.size() < kSessions)
        sl_loop_run_once(&loop, 100);
}

// A session retained from the previous connection makes the node check every second.
TEST_F(Bfdd, MissingSessionsAreLoggedOnce)
{
    const std::string warning = "received no sessions";
    int fd = accept_link();
    set(fd, 5);
    receive_message(fd);
    stop_listening();
    close(links.back());
    links.pop_back();
    while (log().find("cannot connect") == std::string::npos)
        sl_loop_run_once(&loop, 100);
    start_listening();
    accept_link();
    while (log().find(warning) == std::string::npos)
        sl_loop_run_once(&loop, 100);
    for (uint64_t end_ns = sl_loop_now_ns() + 2 * SL_BFDD_RETRY_NS; sl_loop_now_ns() < end_ns;)
        sl_loop_run_once(&loop, 100);
    EXPECT_EQ(log().find(warning), log().rfind(warning));
}

// Otherwise bfdd would fall back to its built-in BFD and signal Down to the peers.
TEST_F(Bfdd, SessionsMoveToSpareConnectionWhenFirstCloses)
{
    int first = accept_link();
    manager.states[1] = SL_BFD_UP;
    set(first, 1, 1);
    receive_message(first);
    int spare = accept_link();
    close(first);
    links.erase(links.begin());
    set(spare, 1, 1);
    EXPECT_EQ(receive_message(spare)[11], 1);
    accept_link(); // the new spare connection
}

// BGP still considers the session up from before the restart.
TEST_F(Bfdd, InitialDownReportIsDelayed)
{
    int fd = accept_link();
    manager.states[5] = SL_BFD_DOWN;
    set(fd, 5);
    manager.changed = {5};
    uint64_t begun_ns = sl_loop_now_ns();
    sl_wake_signal(&loop.wake);
    EXPECT_EQ(receive_message(fd)[32], SL_BFD_DOWN);
    EXPECT_GE(sl_loop_now_ns() - begun_ns, SL_BFD_DOWN_REPORT_DELAY_NS - 1000000000);
}

TEST_F(Bfdd, ResendsStatesAfterDisconnect) // queued updates may be lost
{
    int first = accept_link();
    manager.states = {{1, SL_BFD_UP}, {2, SL_BFD_UP}};
    set(first, 1, 1);
    receive_message(first);
    int second = accept_link();
    set(second, 2, 2);
    receive_message(second);
    manager.states[2] = SL_BFD_DOWN;
    manager.changed = {2};
    sl_wake_signal(&loop.wake);
    sl_loop_run_once(&loop, 100);
    close(first);
    links.erase(links.begin());
    Bytes reply = receive_message(second);
    EXPECT_EQ(reply[11], 2);
    EXPECT_EQ(reply[32], SL_BFD_DOWN);
}

// bfdd drops messages when many sessions change, and then considers some of them down.
TEST_F(Bfdd, ResendsStatesPeriodically)
{
    int fd = accept_link();
    manager.states = {{5, SL_BFD_UP}, {6, SL_BFD_UP}};
    set(fd, 5, 1);
    set(fd, 6, 2);
    for (int round = 0; round < 2; round++) {
        EXPECT_EQ(receive_message(fd)[11], 5);
        EXPECT_EQ(receive_message(fd)[11], 6);
    }
}

TEST_F(Bfdd, RestartReplacesSessionWithNewDiscriminator)
{
    int fd = accept_link();
    set(fd, 5);
    receive_message(fd);
    close(fd);
    links.pop_back();
    fd = accept_link();
    manager.states[9] = SL_BFD_UP;
    set(fd, 9);
    EXPECT_EQ(receive_message(fd)[11], 9);
    EXPECT_EQ(manager.sessions.count(5), 0u) << "it is the same one";
}

TEST_F(Bfdd, BackpressureLosesNoUpdates)
{
    const int kChanges = 60000; // more than the socket and the link hold
    int fd = accept_link();
    set(fd, 5);
    receive_message(fd);
    manager.changed.assign(kChanges, 5);
    sl_wake_signal(&loop.wake);
    for (int i = 0; i < 100; i++)
        sl_loop_run_once(&loop, 0);
    EXPECT_GT(manager.changed.size(), 0u);
    for (int i = 0; i < kChanges; i++)
        ASSERT_EQ(receive_message(fd).size(), 36u) << i;
    EXPECT_TRUE(manager.changed.empty());
}

// These errors raise an alarm, which is already logged.
TEST_F(Bfdd, ErrorsReportedByManagerAreNotLoggedTwice)
{
    int fd = accept_link();
    uint8_t neighbor = 1;
    for (int set_error : {-ENODEV, -EAFNOSUPPORT, -EINVAL}) {
        manager.set_error = set_error;
        set(fd, neighbor, neighbor);
        while (manager.set_calls < neighbor)
            sl_loop_run_once(&loop, 100);
        neighbor++;
    }
    while (log().find("rejected the session with 10.9.0.3") == std::string::npos)
        sl_loop_run_once(&loop, 100);
    EXPECT_EQ(log().find("with 10.9.0.1"), std::string::npos) << log();
    EXPECT_EQ(log().find("with 10.9.0.2"), std::string::npos) << log();
}

TEST_F(Bfdd, RejectedSessionIsLogged)
{
    manager.set_error = -EINVAL;
    int fd = accept_link();
    set(fd, 5);
    while (log().find("rejected the session with 10.9.0.1") == std::string::npos)
        sl_loop_run_once(&loop, 100);
}
