// SPDX-License-Identifier: BSD-3-Clause
// Control socket request framing, timeouts, and connection limits.
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "lib/base/version.h"
#include "ports/management/control/client.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

TEST_F(Control, HelloReturnsVersionAndPid)
{
    int fd = connect_client();
    send_request(fd, "hello");
    Reply a = read_reply(fd);
    EXPECT_EQ(a.status, 0);
    EXPECT_EQ(a.text("version"), sl_build_version);
    EXPECT_EQ(a.number("pid"), (uint64_t)getpid());
    EXPECT_NE(a.number("instance_id"), 0u);
}

TEST_F(Control, RequestNeedsNoHello)
{
    EXPECT_EQ(request_status(connect_client(), "info"), 0);
}

TEST_F(Control, RequestWithUnknownFieldIsRejected)
{
    const int fd = connect_client();
    send_raw(fd, R"({"request": "set", "key": "k", "value": "v", "tables": "sessions"})"
                 "\n");
    const Reply reply = read_reply(fd);
    EXPECT_EQ(reply.status, EBADMSG);
    EXPECT_NE(reply.text("text").find("request 'set' has no field 'tables'"), std::string::npos);
    for (const char *name : {"tag", "tagss", "", "id name"})
        EXPECT_EQ(request_status(fd, "members", field(name, "x")), EBADMSG) << name;
    EXPECT_EQ(request_status(fd, "hello", field("key", "k")), EBADMSG);
    EXPECT_EQ(request_status(fd, "write", R"("writes": [{"key": "k", "del": true}])"), EBADMSG);
}

TEST_F(Control, InvalidRequestFailsButKeepsConnection)
{
    int fd = connect_with_hello();
    send_request(fd, "fly");
    Reply a = read_reply(fd);
    EXPECT_EQ(a.status, EBADRQC);
    EXPECT_NE(a.text("text").find("has no request 'fly'"), std::string::npos);
    for (const char *line : {"\n", "info\n", "[]\n", "{}\n", "{\"request\": 1}\n", "\xff\n"}) {
        send_raw(fd, line);
        EXPECT_EQ(read_reply(fd).status, EBADMSG) << line;
    }
    EXPECT_EQ(request_status(fd, "events", field("follow", "yes")), EBADMSG);
    EXPECT_EQ(request_status(fd, "info"), 0);
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, OversizedRequestClosesConnection)
{
    int fd = connect_with_hello();
    send_raw(fd, std::string(SL_CONTROL_REQUEST_BYTES_MAX, ' '));
    EXPECT_EQ(read_reply(fd).status, EMSGSIZE);
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().ended_protocol, 1u);
}

TEST_F(Control, AcceptsMaximumSizeRequest)
{
    int fd = connect_with_hello();
    send_raw(fd, std::string(SL_CONTROL_REQUEST_BYTES_MAX - request("info").size(), ' ') +
                     request("info"));
    EXPECT_EQ(read_reply(fd).status, 0);
}

TEST_F(Control, ReassemblesRequestFromSingleBytes)
{
    int fd = connect_with_hello();
    std::string all = request("info");
    for (char byte : all) {
        ASSERT_EQ(send(fd, &byte, 1, 0), 1);
        run(1000);
    }
    EXPECT_EQ(read_reply(fd).status, 0);
}

TEST_F(Control, PipelinedRepliesStayInOrderAfterHalfClose)
{
    int fd = connect_with_hello();
    std::string all;
    for (uint32_t id = 1; id <= 200; id++)
        all += request(id % 2 ? "info" : "events");
    ASSERT_EQ(send(fd, all.data(), all.size(), 0), (ssize_t)all.size());
    shutdown(fd, SHUT_WR);
    for (uint32_t id = 1; id <= 200; id++) {
        Reply a = read_reply(fd);
        ASSERT_EQ(a.status, 0);
        ASSERT_EQ(a.text("cluster"), id % 2 ? "test" : "");
    }
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, TruncatedRequestIsDiscarded)
{
    int fd = connect_with_hello();
    std::string all = request("leave");
    ASSERT_EQ(send(fd, all.data(), all.size() - 1, 0), (ssize_t)all.size() - 1);
    shutdown(fd, SHUT_WR);
    EXPECT_TRUE(closed(fd));
}

TEST_F(Control, ClientWithoutRequestTimesOut)
{
    serve_with({1, 60000});
    int silent = connect_client();
    EXPECT_TRUE(closed(silent));
    EXPECT_EQ(counts().ended_idle, 1u);
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, IdleClientDoesNotTimeOutAfterHello)
{
    serve_with({1, 1});
    int fd = connect_client();
    send_request(fd, "hello");
    ASSERT_EQ(read_reply(fd).status, 0);
    EXPECT_TRUE(closed(connect_client())) << "time runs out for another one";
    send_request(fd, "info");
    EXPECT_EQ(read_reply(fd).status, 0);
    EXPECT_EQ(counts().ended_idle, 1u);
}

TEST_F(Control, ClientThatStopsReadingTimesOut)
{
    serve_with({60000, 1});
    for (int i = 0; i < 2000; i++)
        fake_.add_member("member-with-a-name", SL_ALIVE);
    int fd = connect_with_hello();
    send_request(fd, "members");
    while (counts().ended_idle == 0)
        run(1000);
    EXPECT_EQ(counts().ended_idle, 1u);
}

class ControlLimits : public Control
{
  protected:
    void SetUp() override
    {
        struct rlimit files;
        Control::SetUp();
        getrlimit(RLIMIT_NOFILE, &files);
        files.rlim_cur = std::max<rlim_t>(files.rlim_cur, 2048);
        if (geteuid() != 0 || setrlimit(RLIMIT_NOFILE, &files) != 0)
            GTEST_SKIP() << "it needs root, to become other users, and 2,048 descriptors";
        const struct sl_control_socket_config socket_config = {path_.c_str(), "", 0666, "54321"};
        sl_control_server_destroy(server_);
        ASSERT_EQ(sl_control_server_create(&server_, &loop_, &socket_config, {3600000, 3600000},
                                           fake_.node()),
                  0);
        ASSERT_EQ(chmod(dir_.path().c_str(), 0755), 0);
    }
    int connect_as(uid_t user)
    {
        EXPECT_EQ(seteuid(user), 0);
        const int fd = connect_client();
        EXPECT_EQ(seteuid(0), 0);
        return fd;
    }
    // Connects `count` clients, idle or following events, and returns the first one's socket.
    int connect_clients(uid_t user, int count, bool follows)
    {
        for (int i = 0; i < count; i++) {
            EXPECT_EQ(request_status(connect_as(user), "hello"), 0);
            if (follows)
                send_request(fds_.back(), "events", FOLLOW);
        }
        return *(fds_.end() - count);
    }
};

TEST_F(ControlLimits, LongestIdleClientIsEvicted)
{
    const int following = connect_clients(0, 1, true), active = connect_with_hello();
    const int oldest = connect_clients(0, SL_CONTROL_ADMINS_MAX - 2, false);
    EXPECT_EQ(request_status(active, "hello"), 0);
    connect_clients(4711, 1, false);
    EXPECT_EQ(counts().ended_idle, 0u) << "read-only clients have their own slots";
    connect_with_hello();
    EXPECT_EQ(request_status(active, "hello"), 0);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    ASSERT_EQ(read_reply(following).number("sequence"), 1u);
    EXPECT_TRUE(closed(oldest));
}

TEST_F(ControlLimits, SubscriberFloodNeitherBlocksRootNorEvictsHookProcess)
{
    static int32_t pid;
    pid = getpid();
    sl_control_server_set_hook_pid(server_, &pid);
    const int hook = connect_clients(0, 1, true);
    pid = 0;
    connect_clients(0, SL_CONTROL_ADMINS_MAX, true);
    EXPECT_EQ(request_status(connect_clients(0, 2, false), "info"), 0);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    EXPECT_EQ(read_reply(hook).number("sequence"), 1u);
}

TEST_F(ControlLimits, ReadOnlyUserHasConnectionQuotaAndCannotEvictAdmin)
{
    const int silent = connect_client(), other = connect_clients(4712, 1, false);
    connect_clients(4711, SL_CONTROL_READERS_MAX, false);
    connect_clients(4711, SL_CONTROL_READERS_PER_USER, true);
    EXPECT_EQ(request_status(connect_as(4711), "hello"), EUSERS);
    EXPECT_EQ(counts().refused, 1u);
    EXPECT_EQ(request_status(silent, "hello"), 0);
    EXPECT_EQ(request_status(other, "hello"), 0);
}

TEST_F(ControlLimits, QueuedReadOnlyClientsDoNotDelayRoot)
{
    for (int i = 0; i < 15; i++)
        connect_as(4711);
    connect_client();
    sl_loop_run_once(&loop_, 0);
    EXPECT_EQ(counts().accepted, 16u);
}

TEST_F(ControlLimits, ReadOnlyClientsMayUseAtMostEightKeyWatchSlots)
{
    fake_.kv.change(FakeKv::item("n2", "load", 1));
    const auto watches = [&](uid_t user) {
        send_request(connect_as(user), "watch");
        return read_reply(fds_.back()).more;
    };
    for (int i = 0; i < 16; i++)
        EXPECT_EQ(watches(4711), i < 8);
    shutdown(fds_[0], SHUT_RDWR);
    while (fake_.kv.watches() == 8)
        run(1000);
    EXPECT_TRUE(watches(4711));
    EXPECT_TRUE(watches(0));
}

TEST_F(ControlLimits, ExpensiveReadOnlyClientsAreServedRoundRobin)
{
    static int runs;
    runs = 0;
    const_cast<sl_node_access *>(fake_.node())->keys = [](void *, struct sl_node_keys *) {
        for (const uint64_t end_ns = sl_loop_now_ns() + 6000000; sl_loop_now_ns() < end_ns;)
            continue;
        runs++;
        return -ENOSYS;
    };
    connect_clients(4711, 4, false);
    for (int fd : fds_)
        send_raw(fd, request("keyring") + request("keyring") + request("keyring"));
    run(0);
    EXPECT_LE(runs, 1);
    EXPECT_EQ(read_reply(fds_.back()).status, ENOSYS);
    EXPECT_LE(runs, 7) << "the last reader does not wait for all requests of the others";
}

TEST_F(ControlLimits, DeniedRequestsAreLoggedOncePerSecond)
{
    const int fd = connect_as(4711);
    const uint64_t began_ns = sl_loop_now_ns();
    testing::internal::CaptureStderr();
    for (int i = 0; i < 200; i++)
        EXPECT_EQ(request_status(fd, "leave"), EACCES);
    const std::string output = testing::internal::GetCapturedStderr();
    EXPECT_LE((uint64_t)std::count(output.begin(), output.end(), '\n'),
              2 + (sl_loop_now_ns() - began_ns) / 1000000000);
}

// Sends a TCP socket whose last close() waits until the returned socket is closed.
int send_lingering(int fd, int flags)
{
    static char bytes[65536];
    const struct linger a_day = {1, 86400};
    struct sockaddr_in at = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t at_bytes = sizeof(at);
    const int sink = socket(AF_INET, SOCK_STREAM, 0), slow = socket(AF_INET, SOCK_STREAM, 0);
    const int buffer_bytes = 4096;
    setsockopt(sink, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(buffer_bytes));
    setsockopt(slow, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes));
    EXPECT_EQ(bind(sink, (sockaddr *)&at, at_bytes), 0);
    EXPECT_EQ(listen(sink, 1), 0);
    getsockname(sink, (sockaddr *)&at, &at_bytes);
    EXPECT_EQ(connect(slow, (sockaddr *)&at, at_bytes), 0);
    while (send(slow, bytes, sizeof(bytes), MSG_DONTWAIT) > 0)
        continue;
    alignas(cmsghdr) char cmsg_buffer[CMSG_SPACE(sizeof(int))] = {};
    struct iovec part = {bytes, 1};
    struct msghdr message = {nullptr, 0, &part, 1, cmsg_buffer, sizeof(cmsg_buffer), 0};
    cmsghdr *rights = CMSG_FIRSTHDR(&message);
    rights->cmsg_len = CMSG_LEN(sizeof(int));
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    memcpy(CMSG_DATA(rights), &slow, sizeof(int));
    if (sendmsg(fd, &message, flags) < 0) { // The kernel may not support MSG_OOB.
        EXPECT_EQ(sendmsg(fd, &message, 0), 1);
    }
    setsockopt(slow, SOL_SOCKET, SO_LINGER, &a_day, sizeof(a_day));
    close(slow);
    return sink;
}

TEST_F(Control, OnlyAdministratorsReadMessagePayloads)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root can become other users";
    sl_feed_event message = {};
    message.type = SL_EVENT_MESSAGE;
    message.payload_bytes = 6;
    memcpy(message.payload, "secret", 6);
    fake_.add_event(message);
    ASSERT_EQ(chmod(dir_.path().c_str(), 0755), 0);
    sl_control_server_destroy(server_);
    const struct sl_control_socket_config socket_config = {path_.c_str(), "", 0666, "54321"};
    ASSERT_EQ(sl_control_server_create(&server_, &loop_, &socket_config, timeouts_, fake_.node()),
              0);
    for (uid_t user : {0u, 4711u}) {
        ASSERT_EQ(seteuid(user), 0);
        const int fd = connect_client();
        ASSERT_EQ(seteuid(0), 0);
        send_request(fd, "events");
        const Reply event = read_reply(fd);
        EXPECT_EQ(event.text("type"), "message");
        EXPECT_EQ(event.text("payload"), user == 0 ? "secret" : "");
    }
}

TEST_F(Control, MessageBacklogIsSkippedToDeliverMembershipEventToSlowClient)
{
    constexpr unsigned kMessages = 2000; // several socket buffers
    fake_.event_capacity = kMessages + 1;
    const int fd = connect_client();
    send_request(fd, "events", FOLLOW);
    const auto count_messages_before = [&](sl_event_type type, bool is_lagging) {
        sl_feed_event event = {};
        event.type = SL_EVENT_MESSAGE;
        event.payload_bytes = 512;
        memset(event.payload, 'x', event.payload_bytes);
        for (unsigned i = 0; i < kMessages; i++)
            fake_.add_event(event);
        for (unsigned i = 0; is_lagging && i < kMessages; i++)
            run(0);
        event.type = type;
        fake_.add_event(event);
        unsigned count = 0;
        Reply line;
        while ((line = read_reply(fd)).text("type") == "message")
            count++;
        EXPECT_EQ(line.text("type"), sl_event_name(type));
        return count;
    };
    EXPECT_EQ(count_messages_before(SL_EVENT_USER, true), kMessages);
    const unsigned delivered = count_messages_before(SL_EVENT_MEMBER_DEAD, true);
    EXPECT_LT(delivered, kMessages / 2);
    EXPECT_EQ(count_messages_before(SL_EVENT_MEMBER_DEAD, false), kMessages);
    EXPECT_EQ(fake_.unread, kMessages - delivered);
}

// A subscriber that paces the senders, and whose socket is full of messages.
class PacedSubscriber : public Control
{
  protected:
    void SetUp() override
    {
        Control::SetUp();
        const_cast<sl_node_access *>(fake_.node())->report_progress = [](void *, const void *,
                                                                         uint64_t) { reports_++; };
        fake_.event_capacity = kMessages + 1;
        fd_ = connect_client();
        send_request(fd_, "events", FOLLOW);
        for (unsigned i = 0; i < kMessages; i++)
            fake_.add_event(SL_EVENT_MESSAGE, "sender");
        for (unsigned i = 0; i < kMessages; i++)
            run(0);
    }

    static constexpr unsigned kMessages = 4000; // several socket buffers
    static inline unsigned reports_;
    int fd_;
};

TEST_F(PacedSubscriber, LosesNoMessageToMembershipEvent)
{
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "other");
    unsigned count = 0;
    while (read_reply(fd_).text("type") == "message")
        count++;
    EXPECT_EQ(count, kMessages);
}

TEST_F(PacedSubscriber, ShowsProgressAfterReadingFewMessages)
{
    const unsigned before = reports_;
    for (int i = 0; i < 16; i++)
        read_reply(fd_);
    for (int timers = 0; timers < 4 && reports_ == before; timers++)
        run(-1);
    EXPECT_GT(reports_, before);
}

TEST_F(Control, GapBeforeSubscriptionIsNotCountedAsUnread)
{
    fake_.skip_event();
    fake_.add_event(SL_EVENT_MESSAGE, "sender");
    const int fd = connect_client();
    send_request(fd, "events", FOLLOW);
    EXPECT_EQ(read_reply(fd).text("type"), "message");
    EXPECT_EQ(fake_.unread, 0u);
}

TEST_F(Control, MessagesLostWhileReadingHistoryOrResumingAreCountedAsUnread)
{
    // Events 1 to 10 are gone. Of the messages that follow, only 20 and 50 remain. The fake node
    // reports 41 as its newest event, so 42 to 50 arrive during the request.
    const_cast<sl_node_access *>(fake_.node())->event = [](void *, sl_event_cursor *cursor,
                                                           sl_feed_event *out) {
        if (cursor->sequence == 50)
            return 0;
        cursor->lost = cursor->sequence < 10 ? 19 - cursor->sequence : 0;
        out->sequence = cursor->sequence = cursor->sequence < 20 ? 20 : 50;
        out->type = SL_EVENT_MESSAGE;
        return 1;
    };
    const auto count_unread = [&](const std::string &fields) {
        const int fd = connect_client();
        fake_.unread = 0;
        send_request(fd, "events", fields);
        for (int i = 0; i < 2; i++)
            EXPECT_EQ(read_reply(fd).text("type"), "message");
        return fake_.unread;
    };
    EXPECT_EQ(count_unread(R"("after": 15)"), 8u);
    EXPECT_EQ(count_unread(R"("after": 15, "follow": true)"), 4u + 29);
    EXPECT_EQ(count_unread(R"("after": 5, "follow": true)"), 29u);
}

TEST_F(Control, LingeringSocketsSentByScmRightsDoNotBlockNewClients)
{
    const int pass_rights = 83, yes = 1; // as before Linux 6.16
    setsockopt(loop_.sources[1]->fd, SOL_SOCKET, pass_rights, &yes, sizeof(yes));
    for (int i = 0; i < 270; i++) {
        const int fd = connect_with_hello();
        fds_.push_back(send_lingering(fd, 0));
        ASSERT_TRUE(closed(fd));
    }
}

TEST_F(Control, ClientThatSendsLingeringSocketByScmRightsIsDisconnected)
{
    const int pass_rights = 83, yes = 1; // as before Linux 6.16
    setsockopt(loop_.sources[1]->fd, SOL_SOCKET, pass_rights, &yes, sizeof(yes));
    for (int flags : {0, (int)MSG_OOB}) {
        const int fd = connect_with_hello();
        fds_.push_back(send_lingering(fd, flags));
        send_request(fd, "hello");
        EXPECT_TRUE(closed(fd));
    }
    connect_with_hello();
}

} // namespace
