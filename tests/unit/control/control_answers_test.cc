// SPDX-License-Identifier: BSD-3-Clause
// Clients' queries: figures, members in pages, events.
#include "ports/control/session.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

TEST_F(Control, StatsAreAStreamOfNamedFiguresThatEndsWithTheirTime)
{
    int fd = greeted();
    ask(fd, SL_CONTROL_STATS);
    uint64_t stalls = 0, figures = 0;
    Answer a = answer(fd);
    for (; a.head.flags == SL_CONTROL_MORE; a = answer(fd), figures++) {
        auto metric = a.as<struct sl_control_metric>();
        if (strcmp(metric.name, "stalls") == 0)
            stalls = metric.value;
    }
    EXPECT_EQ(stalls, 3u);
    EXPECT_GT(figures, 100u);
    EXPECT_EQ(a.as<struct sl_control_moment>().time_ns, 1000000000u);
}

TEST_F(Control, MembersAreAStreamThatEndsWithTheNextPage)
{
    fake_.add_member("a", SL_ALIVE);
    fake_.add_member("b", SL_DEAD);
    fake_.members[1].accuser_id = 0x1000;
    snprintf(fake_.members[1].accuser, sizeof(fake_.members[1].accuser), "a");
    int fd = greeted();
    struct sl_control_page page = {0, 96, 0};
    ask(fd, SL_CONTROL_MEMBERS, &page, sizeof(page));
    Answer a = answer(fd), b = answer(fd), end = answer(fd);
    EXPECT_EQ(a.head.flags, (uint32_t)SL_CONTROL_MORE);
    EXPECT_STREQ(a.as<struct sl_member_info>().name, "a");
    EXPECT_EQ(a.as<struct sl_member_info>().word, sl_word(1700000000, 2, SL_ALIVE));
    EXPECT_EQ(a.as<struct sl_member_info>().self, 1);
    EXPECT_STREQ(b.as<struct sl_member_info>().tags, "role=b");
    EXPECT_EQ(b.as<struct sl_member_info>().status, SL_DEAD);
    EXPECT_EQ(b.as<struct sl_member_info>().accuser_id, 0x1000u);
    EXPECT_STREQ(b.as<struct sl_member_info>().accuser, "a");
    EXPECT_EQ(end.head.flags, 0u);
    EXPECT_EQ(end.as<struct sl_control_page>().most, 0u);
}

TEST_F(Control, PagesJoinToAllMembersOnceEach)
{
    for (int i = 0; i < 1000; i++)
        fake_.add_member("member", SL_ALIVE);
    for (uint32_t most : {1u, 7u, 0u, 1000000u}) {
        int fd = greeted();
        struct sl_control_page page = {0, most, 0};
        uint64_t next = 0x1000;
        do {
            ask(fd, SL_CONTROL_MEMBERS, &page, sizeof(page));
            Answer a = answer(fd);
            for (; a.head.flags == SL_CONTROL_MORE; a = answer(fd))
                ASSERT_EQ(a.as<struct sl_member_info>().id, next++);
            ASSERT_FALSE(a.closed);
            page = a.as<struct sl_control_page>();
        } while (page.most != 0);
        EXPECT_EQ(next, 0x1000u + 1000) << most;
        EXPECT_LE(fake_.largest_page.load(), SL_CONTROL_PAGE_MEMBERS) << most;
    }
}

TEST_F(Control, AClientThatDoesNotReadIsOwedOnePageOfAnyTable)
{
    for (int i = 0; i < 20000; i++)
        fake_.add_member("member-with-a-name", SL_ALIVE);
    for (struct sl_member_info &m : fake_.members)
        memset(m.tags, 'x', SL_TAGS_BYTES_MAX);
    struct sl_control_page page = {0, 0, 0};
    std::string many;
    for (uint32_t i = 0; i < 200; i++)
        many += request(SL_CONTROL_MEMBERS, &page, sizeof(page), i);
    int fd = greeted();
    ASSERT_EQ(send(fd, many.data(), many.size(), 0), (ssize_t)many.size());
    for (int i = 0; i < 400; i++)
        run(0);
    EXPECT_LT(fake_.pages, 50u) << "what the kernel's buffer holds, and one";
}

TEST(ControlSession, APageOfTheLongestMembersTakesBoundedMemory)
{
    FakeNode fake;
    struct sl_control_session session = {};
    for (int i = 0; i < 1000; i++)
        fake.add_member("x", SL_DEAD);
    for (struct sl_member_info &m : fake.members) {
        memset(m.name, 'n', SL_NAME_BYTES_MAX);
        memset(m.tags, 'x', SL_TAGS_BYTES_MAX);
        memset(m.accuser, 'a', SL_NAME_BYTES_MAX);
    }
    session.greeted = true;
    struct sl_control_page page = {0, 0, 0};
    struct sl_control_request head = {1, SL_CONTROL_MEMBERS, 0, sizeof(page)};
    std::string request((const char *)&head, sizeof(head));
    request.append((const char *)&page, sizeof(page));
    EXPECT_EQ(sl_control_session_take(&session, fake.node(), request.data(), request.size() - 1),
              0u);
    EXPECT_EQ(session.output.end, 0u);
    EXPECT_EQ(sl_control_session_take(&session, fake.node(), request.data(), request.size()),
              request.size());
    EXPECT_GT(session.output.end, (size_t)SL_CONTROL_PAGE_MEMBERS * 400);
    EXPECT_LE(session.output.room, (size_t)SL_CONTROL_OUTPUT_BYTES);
    sl_control_session_close(&session, fake.node());
}

TEST_F(Control, EventsWithoutFollowingEndWithWhatIsRemembered)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "a");
    fake_.add_event(SL_EVENT_MEMBER_SUSPECT, "a");
    int fd = greeted();
    struct sl_control_events events = {1, 0, 0};
    ask(fd, SL_CONTROL_EVENTS, &events, sizeof(events));
    Answer a = answer(fd);
    EXPECT_EQ(a.as<struct sl_node_event>().sequence, 2u);
    EXPECT_EQ(a.as<struct sl_node_event>().type, SL_EVENT_MEMBER_SUSPECT);
    EXPECT_EQ(a.as<struct sl_node_event>().accuser_id, 0x77u);
    EXPECT_EQ(answer(fd).head.flags, 0u);
    ask(fd, SL_CONTROL_INFO);
    EXPECT_EQ(answer(fd).head.status, 0);
}

TEST_F(Control, MoreEventsThanTheSocketHoldsComeWholeAndTheNextAnswerToo)
{
    constexpr uint64_t EVENTS = 4000;
    for (uint64_t i = 0; i < EVENTS; i++)
        fake_.add_event(SL_EVENT_MEMBER_DEAD, "a-member-with-quite-a-long-name");
    int fd = greeted();
    struct sl_control_events wanted = {0, 0, 0};
    ask(fd, SL_CONTROL_EVENTS, &wanted, sizeof(wanted));
    for (int i = 0; i < 100; i++)
        run(0);
    for (uint64_t i = 1; i <= EVENTS; i++)
        ASSERT_EQ(answer(fd).as<struct sl_node_event>().sequence, i);
    EXPECT_EQ(answer(fd).head.flags, 0u);
    ask(fd, SL_CONTROL_INFO);
    EXPECT_EQ(answer(fd).head.status, 0);
}

TEST_F(Control, AFollowerGetsEventsAsTheyHappen)
{
    int fd = greeted();
    struct sl_control_events events = {0, 1, 0};
    ask(fd, SL_CONTROL_EVENTS, &events, sizeof(events));
    for (uint64_t i = 1; i <= 3; i++) {
        run(1000);
        fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
        EXPECT_EQ(answer(fd).as<struct sl_node_event>().sequence, i);
    }
}

TEST_F(Control, AFollowerThatDoesNotReadIsDisconnectedOnceEventsAreLost)
{
    fake_.event_room = 64;
    int slow = greeted(), quick = greeted();
    struct sl_control_events events = {0, 1, 0};
    ask(slow, SL_CONTROL_EVENTS, &events, sizeof(events));
    ask(quick, SL_CONTROL_EVENTS, &events, sizeof(events));
    for (uint64_t read = 0; counts().ended_slow == 0;) {
        ASSERT_LT(read, 100000u);
        for (int i = 0; i < 32; i++) // fewer than the node remembers
            fake_.add_event(SL_EVENT_MEMBER_UPDATED, "x");
        for (int i = 0; i < 32; i++)
            ASSERT_EQ(answer(quick).as<struct sl_node_event>().sequence, ++read);
    }
    EXPECT_EQ(counts().ended_slow, 1u);
    ask(greeted(), SL_CONTROL_INFO);
    EXPECT_EQ(answer(fds_.back()).head.status, 0);
}

TEST_F(Control, AFollowerThatSpeaksOrHangsUpIsDisconnected)
{
    int speaks = greeted(), hangs_up = greeted();
    struct sl_control_events events = {0, 1, 0};
    ask(speaks, SL_CONTROL_EVENTS, &events, sizeof(events));
    ask(hangs_up, SL_CONTROL_EVENTS, &events, sizeof(events));
    run(1000);
    ask(speaks, SL_CONTROL_INFO);
    EXPECT_TRUE(closed(speaks));
    EXPECT_EQ(counts().ended_protocol, 1u);
    shutdown(hangs_up, SHUT_WR);
    EXPECT_TRUE(closed(hangs_up));
    EXPECT_EQ(counts().ended_protocol, 1u);
}

} // namespace
