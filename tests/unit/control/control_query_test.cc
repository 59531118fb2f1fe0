// SPDX-License-Identifier: BSD-3-Clause
// Read-only requests: statistics, members, and events.
#include "ports/management/control/call.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

TEST_F(Control, StatsStreamEndsWithTimestamp)
{
    int fd = connect_with_hello();
    send_request(fd, "stats");
    uint64_t stalls = 0, figures = 0;
    Reply a = read_reply(fd);
    for (; a.more; a = read_reply(fd), figures++) {
        if (a.text("name") == "stalls")
            stalls = a.number("value");
    }
    EXPECT_EQ(stalls, 3u);
    EXPECT_GT(figures, 100u);
    EXPECT_EQ(a.number("time_ns"), 1000000000u);
}

TEST_F(Control, MemberListEndsWithEventSequenceNumber)
{
    fake_.add_member("a", SL_ALIVE);
    fake_.add_member("b", SL_DEAD);
    fake_.members[1].accuser_id = 0x1000;
    snprintf(fake_.members[1].accuser, sizeof(fake_.members[1].accuser), "a");
    int fd = connect_with_hello();
    send_request(fd, "members");
    Reply a = read_reply(fd), b = read_reply(fd), end = read_reply(fd);
    EXPECT_TRUE(a.more);
    EXPECT_EQ(a.text("name"), "a");
    EXPECT_EQ(a.text("incarnation"), "1700000000.2");
    EXPECT_TRUE(a.flag("self"));
    EXPECT_EQ(b.text("tags_text"), "role=b");
    EXPECT_EQ(b.text("status"), "dead");
    EXPECT_EQ(b.text("accuser"), "0000000000001000");
    EXPECT_EQ(b.text("accuser_name"), "a");
    EXPECT_EQ(end.status, 0);
    EXPECT_EQ(end.number("sequence"), 41u);
}

TEST_F(Control, LongMemberListHasEachMemberOnce)
{
    for (int i = 0; i < 16 * SL_CALL_ITEMS; i++)
        fake_.add_member("member", SL_ALIVE);
    int fd = connect_with_hello();
    uint64_t next = 0x1000;
    send_request(fd, "members");
    for (Reply a = read_reply(fd); a.more; a = read_reply(fd))
        ASSERT_EQ(sl_json_get_id(a.json.get(), "id"), next++);
    EXPECT_EQ(next, 0x1000u + 16 * SL_CALL_ITEMS);
}

TEST_F(Control, ServerBuffersAtMostOnePageOfMembersForStalledClient)
{
    for (int i = 0; i < 2000; i++)
        fake_.add_member("member-with-a-name", SL_ALIVE);
    for (struct sl_member_info &m : fake_.members)
        memset(m.tags, 'x', SL_TAGS_BYTES_MAX);
    int fd = connect_with_hello();
    send_raw(fd, request("members") + request("members"));
    for (int i = 0; i < 400; i++)
        run(0);
    EXPECT_LT(fake_.pages, 20u) << "what the kernel's buffer holds, and one";
    EXPECT_LE(fake_.largest_page.load(), (uint32_t)SL_CALL_ITEMS);
}

TEST_F(Control, EventsRequestWithoutFollowReturnsOnlyPastEvents)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "a");
    fake_.add_event(SL_EVENT_MEMBER_SUSPECT, "a");
    int fd = connect_with_hello();
    send_request(fd, "events", R"("after": 1)");
    Reply a = read_reply(fd);
    EXPECT_EQ(a.number("sequence"), 2u);
    EXPECT_EQ(a.text("type"), "suspect");
    EXPECT_EQ(a.text("accuser"), "0000000000000077");
    EXPECT_EQ(read_reply(fd).status, 0);
    EXPECT_EQ(request_status(fd, "info"), 0);
}

TEST_F(Control, EventStreamLargerThanSocketBufferIsComplete)
{
    constexpr uint64_t EVENTS = 4000;
    for (uint64_t i = 0; i < EVENTS; i++)
        fake_.add_event(SL_EVENT_MEMBER_DEAD, "a-member-with-quite-a-long-name");
    int fd = connect_with_hello();
    send_request(fd, "events");
    for (int i = 0; i < 100; i++)
        run(0);
    for (uint64_t i = 1; i <= EVENTS; i++)
        ASSERT_EQ(read_reply(fd).number("sequence"), i);
    EXPECT_EQ(read_reply(fd).status, 0);
    send_request(fd, "info");
    EXPECT_EQ(read_reply(fd).status, 0);
}

TEST_F(Control, EventSubscriberGetsEventsAsTheyHappen)
{
    int fd = connect_with_hello();
    send_request(fd, "events", FOLLOW);
    for (uint64_t i = 1; i <= 3; i++) {
        run(1000);
        fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
        EXPECT_EQ(read_reply(fd).number("sequence"), i);
    }
}

TEST_F(Control, StalledSubscriberIsDisconnectedOnceItMissesEvents)
{
    fake_.event_capacity = 64;
    int slow = connect_with_hello(), quick = connect_with_hello();
    send_request(slow, "events", FOLLOW);
    send_request(quick, "events", FOLLOW);
    for (uint64_t read = 0; counts().ended_slow == 0;) {
        ASSERT_LT(read, 100000u);
        for (int i = 0; i < 32; i++) // fewer than the node remembers
            fake_.add_event(SL_EVENT_MEMBER_UPDATED, "x");
        for (int i = 0; i < 32; i++)
            ASSERT_EQ(read_reply(quick).number("sequence"), ++read);
    }
    EXPECT_EQ(counts().ended_slow, 1u);
    send_request(connect_with_hello(), "info");
    EXPECT_EQ(read_reply(fds_.back()).status, 0);
}

TEST_F(Control, SubscriberStillReceivesEventsAfterHalfClose)
{
    int fd = connect_with_hello();
    const uint32_t sources = loop_.count;
    send_request(fd, "events", FOLLOW);
    shutdown(fd, SHUT_WR); // as socat does when its input ends
    run(1000);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    EXPECT_EQ(read_reply(fd).number("sequence"), 1u);
    shutdown(fd, SHUT_RDWR);
    while (loop_.count == sources)
        run(10);
}

TEST_F(Control, LongMemberSearchYieldsToOtherClients)
{
    for (int i = 0; i < 20 * SL_CALL_ITEMS; i++)
        fake_.add_member("member", SL_ALIVE);
    int searches = connect_with_hello(), other = connect_with_hello();
    send_request(searches, "members", field("name", "nobody"));
    EXPECT_EQ(request_status(other, "info"), 0);
    EXPECT_EQ(fake_.pages, 1u);
    EXPECT_EQ(read_reply(searches).status, 0);
}

TEST_F(Control, CompactMemberFormatsPreserveSpecialCharactersInNames)
{
    const std::string names[] = {"plain", "a\"b", "a\\b", "küche"};
    fake_.add_member("self", SL_ALIVE);
    for (const std::string &name : names)
        fake_.add_member(name.c_str(), SL_ALIVE);
    int fd = connect_with_hello();
    for (const char *form : {"name", "row"}) {
        send_request(fd, "members", field("form", form));
        read_reply(fd);
        for (const std::string &name : names) {
            const Reply item = read_reply(fd);
            EXPECT_NE(item.text(form).find(name), std::string::npos) << form << name;
            EXPECT_EQ(item.text("status"), "");
        }
        EXPECT_FALSE(read_reply(fd).more);
    }
}

TEST_F(Control, DaemonFiltersMembers)
{
    fake_.add_member("edge-1", SL_ALIVE);
    fake_.add_member("edge-2", SL_DEAD);
    fake_.add_member("core-1", SL_ALIVE);
    int fd = connect_with_hello();
    const std::pair<std::string, std::string> filters[] = {
        {field("name", "edge-*"), "edge-1 edge-2 "},
        {field("status", "dead"), "edge-2 "},
        {field("zone", "east"), "edge-1 core-1 "},
        {field("id", "1002"), "core-1 "},
        {field("id", "fff"), ""},
        {R"("up": true, "tags": ["role", "role=e*"])", "edge-1 "},
    };
    for (const auto &[filter, expected] : filters) {
        std::string names;
        send_request(fd, "members", filter);
        for (Reply a = read_reply(fd); a.more; a = read_reply(fd))
            names += a.text("name") + " ";
        EXPECT_EQ(names, expected) << filter;
    }
    for (const std::string &wrong :
         {field("status", "undead"), field("tags", "role"), field("name", std::string(999, '*'))})
        EXPECT_EQ(request_status(fd, "members", wrong), EINVAL) << wrong;
}

} // namespace
