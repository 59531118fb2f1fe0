// SPDX-License-Identifier: BSD-3-Clause
// Clients of the control socket: their requests, and what becomes of silent ones.
#include <netinet/in.h>

#include "ports/control/client.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

TEST_F(Control, HelloTellsVersionAndProcess)
{
    int fd = connect_client();
    ask(fd, "hello");
    Answer a = answer(fd);
    EXPECT_EQ(a.status, 0);
    EXPECT_EQ(a.text("version"), SL_VERSION);
    EXPECT_EQ(a.number("pid"), (uint64_t)getpid());
    EXPECT_NE(a.number("life"), 0u);
}

TEST_F(Control, ARequestNeedsNoHelloAndMayHaveUnknownFields)
{
    EXPECT_EQ(status_of(connect_client(), "info", R"("of_a_later_release": [1, {}])"), 0);
}

TEST_F(Control, UnknownAndMalformedRequestsAreRefusedAndTheConnectionGoesOn)
{
    int fd = greeted();
    ask(fd, "fly");
    Answer a = answer(fd);
    EXPECT_EQ(a.status, EBADRQC);
    EXPECT_NE(a.text("text").find("has no request 'fly'"), std::string::npos);
    for (const char *line : {"\n", "info\n", "[]\n", "{}\n", "{\"request\": 1}\n", "\xff\n"}) {
        say(fd, line);
        EXPECT_EQ(answer(fd).status, EBADMSG) << line;
    }
    EXPECT_EQ(status_of(fd, "events", field("follow", "yes")), EBADMSG);
    EXPECT_EQ(status_of(fd, "info"), 0);
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, AnOversizedRequestEndsTheConnectionUnread)
{
    int fd = greeted();
    say(fd, std::string(SL_CONTROL_REQUEST_BYTES_MAX, ' '));
    EXPECT_EQ(answer(fd).status, EMSGSIZE);
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().ended_protocol, 1u);
}

TEST_F(Control, TheLargestRequestIsTaken)
{
    int fd = greeted();
    say(fd,
        std::string(SL_CONTROL_REQUEST_BYTES_MAX - request("info").size(), ' ') + request("info"));
    EXPECT_EQ(answer(fd).status, 0);
}

TEST_F(Control, BytesThatComeOneByOneMakeARequest)
{
    int fd = greeted();
    std::string all = request("info");
    for (char byte : all) {
        ASSERT_EQ(send(fd, &byte, 1, 0), 1);
        run(1000);
    }
    EXPECT_EQ(answer(fd).status, 0);
}

TEST_F(Control, PipelinedRequestsAreAnsweredInOrderAfterTheClientClosedItsHalf)
{
    int fd = greeted();
    std::string all;
    for (uint32_t id = 1; id <= 200; id++)
        all += request(id % 2 ? "info" : "events");
    ASSERT_EQ(send(fd, all.data(), all.size(), 0), (ssize_t)all.size());
    shutdown(fd, SHUT_WR);
    for (uint32_t id = 1; id <= 200; id++) {
        Answer a = answer(fd);
        ASSERT_EQ(a.status, 0);
        ASSERT_EQ(a.text("cluster"), id % 2 ? "test" : "");
    }
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, ARequestCutOffByTheEndIsForgotten)
{
    int fd = greeted();
    std::string all = request("leave");
    ASSERT_EQ(send(fd, all.data(), all.size() - 1, 0), (ssize_t)all.size() - 1);
    shutdown(fd, SHUT_WR);
    EXPECT_TRUE(closed(fd));
}

TEST_F(Control, AClientWithoutARequestIsDisconnectedInTime)
{
    serve_with({1, 60000});
    int silent = connect_client();
    EXPECT_TRUE(closed(silent));
    EXPECT_EQ(counts().ended_idle, 1u);
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, AGreetedClientMayBeSilent)
{
    serve_with({1, 1});
    int fd = connect_client();
    ask(fd, "hello");
    ASSERT_EQ(answer(fd).status, 0);
    EXPECT_TRUE(closed(connect_client())) << "time runs out for another one";
    ask(fd, "info");
    EXPECT_EQ(answer(fd).status, 0);
    EXPECT_EQ(counts().ended_idle, 1u);
}

TEST_F(Control, AClientThatDoesNotReadItsAnswersIsDisconnectedInTime)
{
    serve_with({60000, 1});
    for (int i = 0; i < 2000; i++)
        fake_.add_member("member-with-a-name", SL_ALIVE);
    int fd = greeted();
    ask(fd, "members");
    while (counts().ended_idle == 0)
        run(1000);
    EXPECT_EQ(counts().ended_idle, 1u);
}

TEST_F(Control, FollowersInAllPlacesDoNotLockTheOperatorOut)
{
    const int followers = SL_CONTROL_CLIENTS_MAX - SL_CONTROL_CLIENTS_RESERVED;
    for (int i = 0; i < followers; i++)
        ask(greeted(), "events", FOLLOW);
    int operators = greeted();
    ask(operators, "events", FOLLOW);
    EXPECT_EQ(answer(operators).status, EUSERS);
    ask(operators, "info");
    EXPECT_EQ(answer(operators).status, 0);
}

TEST_F(Control, SilentClientsInAllPlacesDoNotLockTheOperatorOut)
{
    int following = greeted();
    ask(following, "events", FOLLOW);
    int oldest = connect_client();
    for (int i = 1; i < SL_CONTROL_CLIENTS_MAX; i++) {
        if (i > 1)
            connect_client();
        while (counts().accepted < 1u + (unsigned)i)
            run(1000);
    }
    EXPECT_EQ(counts().accepted, (uint64_t)SL_CONTROL_CLIENTS_MAX);
    ask(greeted(), "info");
    EXPECT_EQ(answer(fds_.back()).status, 0);
    EXPECT_EQ(counts().ended_idle, 1u);
    EXPECT_TRUE(closed(oldest)) << "it gave way";
    EXPECT_EQ(counts().refused, 0u);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    EXPECT_EQ(answer(following).number("sequence"), 1u);
}

TEST_F(Control, TheClientPastTheLastPlaceIsTurnedAway)
{
    for (int i = 0; i < SL_CONTROL_CLIENTS_MAX; i++)
        greeted();
    int fd = connect_client();
    EXPECT_EQ(answer(fd).status, EUSERS);
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().refused, 1u);
    close(fds_[0]);
    fds_.erase(fds_.begin());
    run(1000); // notices that a place is free
    greeted();
}

// Sends a TCP socket whose last close() waits until the returned socket is closed.
int send_lingering(int fd, int flags)
{
    static char bytes[65536];
    const struct linger a_day = {1, 86400};
    struct sockaddr_in at = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t at_bytes = sizeof(at);
    const int sink = socket(AF_INET, SOCK_STREAM, 0), slow = socket(AF_INET, SOCK_STREAM, 0);
    EXPECT_EQ(bind(sink, (sockaddr *)&at, at_bytes), 0);
    EXPECT_EQ(listen(sink, 1), 0);
    getsockname(sink, (sockaddr *)&at, &at_bytes);
    EXPECT_EQ(connect(slow, (sockaddr *)&at, at_bytes), 0);
    while (send(slow, bytes, sizeof(bytes), MSG_DONTWAIT) > 0)
        continue;
    alignas(cmsghdr) char room[CMSG_SPACE(sizeof(int))] = {};
    struct iovec part = {bytes, 1};
    struct msghdr message = {nullptr, 0, &part, 1, room, sizeof(room), 0};
    cmsghdr *rights = CMSG_FIRSTHDR(&message);
    rights->cmsg_len = CMSG_LEN(sizeof(int));
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    memcpy(CMSG_DATA(rights), &slow, sizeof(int));
    if (sendmsg(fd, &message, flags) < 0) { // a kernel may lack urgent bytes
        EXPECT_EQ(sendmsg(fd, &message, 0), 1);
    }
    setsockopt(slow, SOL_SOCKET, SO_LINGER, &a_day, sizeof(a_day));
    close(slow);
    return sink;
}

TEST_F(Control, ADescriptorThatIsSlowToCloseEndsOnlyItsSendersConnection)
{
    const int pass_rights = 83, yes = 1; // as before Linux 6.16
    setsockopt(loop_.sources[1]->fd, SOL_SOCKET, pass_rights, &yes, sizeof(yes));
    for (int flags : {0, (int)MSG_OOB}) {
        const int fd = greeted();
        fds_.push_back(send_lingering(fd, flags));
        ask(fd, "hello");
        EXPECT_TRUE(closed(fd));
    }
    greeted();
}

} // namespace
