// SPDX-License-Identifier: BSD-3-Clause
// Clients of the control socket: their requests, and what becomes of silent ones.
#include "ports/control/client.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

TEST_F(Control, HelloTellsVersionAndProcess)
{
    int fd = connect_client();
    struct sl_control_hello hello = {SL_CONTROL_MAGIC, SL_CONTROL_VERSION, 0, 0};
    ask(fd, SL_CONTROL_HELLO, &hello, sizeof(hello), 77);
    Answer a = answer(fd);
    EXPECT_EQ(a.head.for_id, 77u);
    EXPECT_EQ(a.head.status, 0);
    EXPECT_EQ(a.as<struct sl_control_hello>().version, SL_CONTROL_VERSION);
    EXPECT_EQ(a.as<struct sl_control_hello>().pid, (uint32_t)getpid());
    EXPECT_NE(a.as<struct sl_control_hello>().life, 0u);
}

TEST_F(Control, AnotherVersionIsToldOursAndDisconnected)
{
    int fd = connect_client();
    struct sl_control_hello hello = {SL_CONTROL_MAGIC, SL_CONTROL_VERSION + 1, 0, 0};
    ask(fd, SL_CONTROL_HELLO, &hello, sizeof(hello));
    Answer a = answer(fd);
    EXPECT_EQ(a.head.status, EPROTONOSUPPORT);
    EXPECT_EQ(a.as<struct sl_control_hello>().version, SL_CONTROL_VERSION);
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().ended_protocol, 1u);
}

TEST_F(Control, ARequestBeforeHelloEndsTheConnection)
{
    int fd = connect_client();
    ask(fd, SL_CONTROL_LEAVE);
    EXPECT_EQ(answer(fd).head.status, EPROTO);
    EXPECT_TRUE(closed(fd));
}

TEST_F(Control, UnknownAndMissizedRequestsAreRefusedAndTheConnectionGoesOn)
{
    int fd = greeted();
    char junk[100] = {};
    ask(fd, 999);
    EXPECT_EQ(answer(fd).head.status, EOPNOTSUPP);
    ask(fd, 0);
    EXPECT_EQ(answer(fd).head.status, EOPNOTSUPP);
    ask(fd, SL_CONTROL_INFO, junk, 4);
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    ask(fd, SL_CONTROL_EVENTS, junk, 15);
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    ask(fd, SL_CONTROL_MEMBERS, nullptr, 0);
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    ask(fd, SL_CONTROL_JOIN, nullptr, 0);
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    char tags[SL_TAGS_BYTES_MAX + 1];
    memset(tags, 'a', sizeof(tags));
    ask(fd, SL_CONTROL_UPDATE, tags, sizeof(tags));
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    ask(fd, SL_CONTROL_INFO);
    EXPECT_EQ(answer(fd).head.status, 0);
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, AnOversizedRequestEndsTheConnectionUnread)
{
    int fd = greeted();
    std::string head = request(SL_CONTROL_JOIN, nullptr, SL_CONTROL_REQUEST_BYTES_MAX + 1);
    ASSERT_EQ(send(fd, head.data(), head.size(), 0), (ssize_t)head.size());
    EXPECT_EQ(answer(fd).head.status, EMSGSIZE);
    EXPECT_TRUE(closed(fd));
}

TEST_F(Control, TheLargestRequestIsTaken)
{
    int fd = greeted();
    std::string seeds(SL_CONTROL_REQUEST_BYTES_MAX, 'a');
    for (size_t i = 511; i < seeds.size(); i += 512)
        seeds[i] = '\0';
    ask(fd, SL_CONTROL_JOIN, seeds.data(), (uint32_t)seeds.size());
    EXPECT_EQ(answer(fd).head.status, 0);
    EXPECT_EQ(fake_.seeds.size(), SL_CONTROL_REQUEST_BYTES_MAX / 512u);
}

TEST_F(Control, BytesThatComeOneByOneMakeARequest)
{
    int fd = greeted();
    std::string all = request(SL_CONTROL_INFO, nullptr, 0, 5);
    for (char byte : all) {
        ASSERT_EQ(send(fd, &byte, 1, 0), 1);
        run(1000);
    }
    EXPECT_EQ(answer(fd).head.for_id, 5u);
}

TEST_F(Control, PipelinedRequestsAreAnsweredInOrderAfterTheClientClosedItsHalf)
{
    int fd = greeted();
    std::string all;
    for (uint32_t id = 1; id <= 200; id++)
        all += request(id % 2 ? SL_CONTROL_INFO : SL_CONTROL_STATS, nullptr, 0, id);
    ASSERT_EQ(send(fd, all.data(), all.size(), 0), (ssize_t)all.size());
    shutdown(fd, SHUT_WR);
    for (uint32_t id = 1; id <= 200; id++) {
        Answer a = answer(fd);
        for (; a.head.flags == SL_CONTROL_MORE; a = answer(fd))
            ASSERT_EQ(a.head.for_id, id);
        ASSERT_EQ(a.head.for_id, id);
    }
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().ended_protocol, 0u);
}

TEST_F(Control, ARequestCutOffByTheEndIsForgotten)
{
    int fd = greeted();
    std::string all = request(SL_CONTROL_LEAVE);
    ASSERT_EQ(send(fd, all.data(), all.size() - 1, 0), (ssize_t)all.size() - 1);
    shutdown(fd, SHUT_WR);
    EXPECT_TRUE(closed(fd));
}

TEST_F(Control, AClientWithoutAHelloIsDisconnectedInTime)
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
    struct sl_control_hello hello = {SL_CONTROL_MAGIC, SL_CONTROL_VERSION, 0, 0};
    int fd = connect_client();
    ask(fd, SL_CONTROL_HELLO, &hello, sizeof(hello));
    ASSERT_EQ(answer(fd).head.status, 0);
    EXPECT_TRUE(closed(connect_client())) << "time runs out for another one";
    ask(fd, SL_CONTROL_INFO);
    EXPECT_EQ(answer(fd).head.status, 0);
    EXPECT_EQ(counts().ended_idle, 1u);
}

TEST_F(Control, AClientThatDoesNotReadItsAnswersIsDisconnectedInTime)
{
    serve_with({60000, 1});
    for (int i = 0; i < 2000; i++)
        fake_.add_member("member-with-a-name", SL_ALIVE);
    int fd = greeted();
    struct sl_control_page page = {0, 0, 0};
    std::string many;
    for (uint32_t i = 0; i < 400; i++)
        many += request(SL_CONTROL_MEMBERS, &page, sizeof(page), i);
    ASSERT_EQ(send(fd, many.data(), many.size(), 0), (ssize_t)many.size());
    while (counts().ended_idle == 0)
        run(1000);
    EXPECT_EQ(counts().ended_idle, 1u);
}

TEST_F(Control, FollowersInAllPlacesDoNotLockTheOperatorOut)
{
    const struct sl_control_events events = {0, 1, 0};
    const int followers = SL_CONTROL_CLIENTS_MAX - SL_CONTROL_CLIENTS_RESERVED;
    for (int i = 0; i < followers; i++)
        ask(greeted(), SL_CONTROL_EVENTS, &events, sizeof(events));
    int operators = greeted();
    ask(operators, SL_CONTROL_EVENTS, &events, sizeof(events));
    EXPECT_EQ(answer(operators).head.status, EUSERS);
    ask(operators, SL_CONTROL_INFO);
    EXPECT_EQ(answer(operators).head.status, 0);
}

TEST_F(Control, SilentClientsInAllPlacesDoNotLockTheOperatorOut)
{
    int following = greeted();
    struct sl_control_events events = {0, 1, 0};
    ask(following, SL_CONTROL_EVENTS, &events, sizeof(events));
    int oldest = connect_client();
    for (int i = 1; i < SL_CONTROL_CLIENTS_MAX; i++) {
        if (i > 1)
            connect_client();
        while (counts().accepted < 1u + (unsigned)i)
            run(1000);
    }
    EXPECT_EQ(counts().accepted, (uint64_t)SL_CONTROL_CLIENTS_MAX);
    ask(greeted(), SL_CONTROL_INFO);
    EXPECT_EQ(answer(fds_.back()).head.status, 0);
    EXPECT_EQ(counts().ended_idle, 1u);
    EXPECT_TRUE(closed(oldest)) << "it gave way";
    EXPECT_EQ(counts().refused, 0u);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    EXPECT_EQ(answer(following).as<struct sl_node_event>().sequence, 1u);
}

TEST_F(Control, TheClientPastTheLastPlaceIsTurnedAway)
{
    for (int i = 0; i < SL_CONTROL_CLIENTS_MAX; i++)
        greeted();
    int fd = connect_client();
    EXPECT_EQ(answer(fd).head.status, EUSERS);
    EXPECT_TRUE(closed(fd));
    EXPECT_EQ(counts().refused, 1u);
    close(fds_[0]);
    fds_.erase(fds_.begin());
    run(1000); // notices that a place is free
    greeted();
}

TEST(ControlClient, AClosedConnectionIsSaidToBeWhateverFailedBefore)
{
    int ends[2], status;
    bool more;
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    close(ends[1]);
    struct sl_control_client client = {ends[0], 0, 1, {}};
    errno = EINTR; // as a call that a signal ended leaves it
    EXPECT_EQ(sl_control_receive(&client, nullptr, 0, &status, &more), -ECONNRESET);
    sl_control_client_close(&client);
}

} // namespace
