// SPDX-License-Identifier: BSD-3-Clause
// Commands of clients, on their way to the node and back.
#include <cstddef>

#include "ports/control/session.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

TEST_F(Control, TheNodesRefusalBecomesTheStatus)
{
    int fd = greeted();
    fake_.members_status = -EIO;
    struct sl_control_page page = {};
    ask(fd, SL_CONTROL_MEMBERS, &page, sizeof(page));
    Answer refused = answer(fd);
    EXPECT_EQ(refused.head.status, EIO);
    EXPECT_EQ(refused.head.flags, 0u);
    EXPECT_EQ(refused.head.payload_bytes, 0u);
    fake_.leave_status = -EALREADY;
    fake_.join_status = -ESHUTDOWN;
    fake_.info_status = -EIO;
    ask(fd, SL_CONTROL_LEAVE);
    EXPECT_EQ(answer(fd).head.status, EALREADY);
    ask(fd, SL_CONTROL_JOIN, "10.0.0.1", 9);
    EXPECT_EQ(answer(fd).head.status, ESHUTDOWN);
    ask(fd, SL_CONTROL_INFO);
    Answer a = answer(fd);
    EXPECT_EQ(a.head.status, EIO);
    EXPECT_EQ(a.head.payload_bytes, 0u);
}

TEST_F(Control, EventsAndServicesAreCheckedBeforeTheNodeSeesThem)
{
    int fd = greeted();
    const auto send_event = [&](uint16_t payload_bytes, uint8_t name_bytes, const char *bytes) {
        struct sl_user_event event = {payload_bytes, name_bytes, {}};
        memcpy(event.bytes, bytes, strlen(bytes));
        ask(fd, SL_CONTROL_SEND, &event,
            (uint32_t)(offsetof(struct sl_user_event, bytes) + strlen(bytes)));
        return answer(fd).head.status;
    };
    EXPECT_EQ(send_event(2, 1, "abc"), 0);
    EXPECT_EQ(send_event(3, 1, "abc"), EBADMSG);
    EXPECT_EQ(send_event(3, 0, "abc"), EILSEQ);
    EXPECT_EQ(send_event(0, 3, "a\nc"), EILSEQ);
    EXPECT_EQ(send_event(SL_USER_EVENT_BYTES_MAX + 1, 1,
                         std::string(SL_USER_EVENT_BYTES_MAX + 2, 'a').c_str()),
              EINVAL);
    EXPECT_EQ(fake_.sent, std::vector<std::string>{"abc"});
    const std::pair<struct sl_service_command, int> services[] = {
        {{0, SL_SERVICE_DRAINING, 0}, 0},
        {{1, SL_SERVICE_MAINTENANCE, 0}, 0},
        {{0, SL_SERVICE_MAINTENANCE, 0}, EINVAL},
        {{SL_MAINTENANCE_NS_MAX + 1, SL_SERVICE_DRAINING, 0}, EINVAL},
        {{0, SL_SERVICE_COUNT, 0}, EINVAL},
        {{0, SL_SERVICE_DRAINING, 1}, EINVAL},
    };
    for (const auto &[service, status] : services) {
        ask(fd, SL_CONTROL_SERVICE, &service, sizeof(service));
        EXPECT_EQ(answer(fd).head.status, status);
    }
}

TEST_F(Control, ACommandHoldsUpItsClientAndNobodyElse)
{
    fake_.holds_results = true;
    int waits = greeted(), other = greeted();
    std::string both = request(SL_CONTROL_LEAVE, nullptr, 0, 8) + request(SL_CONTROL_INFO);
    ASSERT_EQ(send(waits, both.data(), both.size(), 0), (ssize_t)both.size());
    while (fake_.submitted == 0)
        run(1000);
    for (int i = 0; i < 3; i++) {
        ask(other, SL_CONTROL_INFO);
        EXPECT_EQ(answer(other).head.status, 0);
    }
    char byte;
    EXPECT_EQ(recv(waits, &byte, 1, MSG_DONTWAIT), -1) << "its second request waits, too";
    fake_.holds_results = false;
    sl_wake_call(&loop_.wake);
    EXPECT_EQ(answer(waits).head.for_id, 8u);
    EXPECT_EQ(answer(waits).head.for_id, 1u);
}

TEST_F(Control, ACommandGoesOnAfterItsClientHasGone)
{
    fake_.holds_results = true;
    int gone = greeted();
    ask(gone, SL_CONTROL_UPDATE, "a", 1);
    while (fake_.submitted == 0)
        run(1000);
    uint32_t sources = loop_.count;
    close(gone);
    fds_.clear();
    for (run(1000); loop_.count == sources;)
        run(1000);
    testing::internal::CaptureStderr();
    fake_.holds_results = false;
    sl_wake_call(&loop_.wake);
    ask(greeted(), SL_CONTROL_INFO);
    EXPECT_EQ(answer(fds_.back()).head.status, 0);
    std::string said = testing::internal::GetCapturedStderr();
    EXPECT_NE(said.find("control socket: tags by uid"), std::string::npos) << said;
    EXPECT_EQ(fake_.tags, "a");
}

TEST_F(Control, TheLogSaysOfAFullNodeNothingThatReadsLikeAFullDisk)
{
    struct sl_service_command service = {};
    const std::pair<int, std::string> refusals[] = {
        {-ENOSPC, "this node's room for the state of all members is full ([protocol] max_keys"},
        {-EDQUOT, "as much state as one member may have ([protocol] max_member_keys"},
    };
    for (const auto &[status, text] : refusals) {
        fake_.soft.write_status = status;
        testing::internal::CaptureStderr();
        int fd = greeted();
        ask(fd, SL_CONTROL_SERVICE, &service, sizeof(service));
        EXPECT_EQ(answer(fd).head.status, -status);
        std::string said = testing::internal::GetCapturedStderr();
        EXPECT_NE(said.find("control socket: health by uid"), std::string::npos) << said;
        EXPECT_NE(said.find(text), std::string::npos) << said;
    }
}

TEST_F(Control, ACommandThatTheNodeHasNoPlaceForIsRefused)
{
    int fd = greeted();
    fake_.submit_status = -EAGAIN;
    ask(fd, SL_CONTROL_LEAVE);
    EXPECT_EQ(answer(fd).head.status, EAGAIN);
    fake_.submit_status = 0;
    ask(fd, SL_CONTROL_LEAVE);
    EXPECT_EQ(answer(fd).head.status, 0);
}

TEST_F(Control, AResultThatComesAsTheServerEndsIsStillSent)
{
    fake_.holds_results = true;
    int fd = greeted();
    ask(fd, SL_CONTROL_LEAVE);
    while (fake_.submitted == 0)
        run(1000);
    fake_.end(-ESHUTDOWN);
    sl_control_server_destroy(server_);
    server_ = nullptr;
    EXPECT_EQ(answer(fd).head.status, ESHUTDOWN);
    EXPECT_TRUE(closed(fd));
}

// Status of the answer to a client that may only read; 0 if the node has begun what it asks.
// Without a socket, because the test's own user may do everything.
int status_for_reader(const struct sl_node_access *node, const std::string &request)
{
    struct sl_control_response response = {};
    struct sl_control_session session = {};
    session.uid = 12345;
    session.greeted = true;
    EXPECT_EQ(sl_control_session_take(&session, node, request.data(), request.size()),
              request.size());
    if (session.pending == nullptr)
        memcpy(&response, session.output.bytes, sizeof(response));
    sl_control_session_close(&session, node);
    return response.status;
}

TEST_F(Control, AClientThatMayOnlyReadIsRefusedEveryChangeAndNamedInTheLog)
{
    const char payload[32] = "10.0.0.1"; // of a size that all these take
    const std::pair<uint16_t, uint32_t> changes[] = {
        {SL_CONTROL_JOIN, 9},     {SL_CONTROL_LEAVE, 0}, {SL_CONTROL_UPDATE, 8},
        {SL_CONTROL_REMOVE, 8},   {SL_CONTROL_SET, 32},  {SL_CONTROL_DELETE, 32},
        {SL_CONTROL_SERVICE, 16}, {SL_CONTROL_SEND, 32}, {SL_CONTROL_CAPTURE, 0},
        {SL_CONTROL_RELOAD, 0},
    };
    testing::internal::CaptureStderr();
    for (const auto &[type, bytes] : changes)
        EXPECT_EQ(status_for_reader(fake_.node(), request(type, payload, bytes)), EACCES) << type;
    std::string said = testing::internal::GetCapturedStderr();
    EXPECT_NE(said.find("leave by uid 12345, process 0: this user may only read"),
              std::string::npos)
        << said;
    EXPECT_EQ(fake_.submitted, 0u);
    EXPECT_TRUE(fake_.seeds.empty());
    EXPECT_EQ(status_for_reader(fake_.node(), request(SL_CONTROL_INFO)), 0);
    // `starling aggregate` reads, too.
    EXPECT_EQ(status_for_reader(fake_.node(), request(SL_CONTROL_ASK, "load", 4)), 0);
    EXPECT_TRUE(fake_.asked_as_reader);
    fake_.end(-ESHUTDOWN);
}

TEST_F(Control, SeedsMustEachBeTerminatedAndNotEmpty)
{
    int fd = greeted();
    ask(fd, SL_CONTROL_JOIN, "a\0b", 3); // "b" is not terminated
    EXPECT_EQ(answer(fd).head.status, EINVAL);
    ask(fd, SL_CONTROL_JOIN, "a\0\0b", 5);
    EXPECT_EQ(answer(fd).head.status, EINVAL);
    EXPECT_TRUE(fake_.seeds.empty());
    ask(fd, SL_CONTROL_JOIN, "a\0b", 4);
    EXPECT_EQ(answer(fd).head.status, 0);
    EXPECT_EQ(fake_.seeds, (std::vector<std::string>{"a", "b"}));
    std::string many;
    for (int i = 0; i <= SL_SEEDS_MAX; i++)
        many += std::string("s\0", 2);
    ask(fd, SL_CONTROL_JOIN, many.data(), (uint32_t)many.size());
    EXPECT_EQ(answer(fd).head.status, EINVAL);
}

TEST_F(Control, TagsReachTheNodeWholeOrEmptyButNotWithAZero)
{
    int fd = greeted();
    ask(fd, SL_CONTROL_UPDATE, "a\0b", 3);
    EXPECT_EQ(answer(fd).head.status, EINVAL);
    EXPECT_EQ(fake_.tags, "unset");
    std::string longest(SL_TAGS_BYTES_MAX, 'a');
    ask(fd, SL_CONTROL_UPDATE, longest.data(), (uint32_t)longest.size());
    EXPECT_EQ(answer(fd).head.status, 0);
    EXPECT_EQ(fake_.tags, longest);
    ask(fd, SL_CONTROL_UPDATE);
    EXPECT_EQ(answer(fd).head.status, 0);
    EXPECT_EQ(fake_.tags, "");
    fake_.update_status = -ENOBUFS;
    ask(fd, SL_CONTROL_UPDATE);
    EXPECT_EQ(answer(fd).head.status, ENOBUFS);
}

TEST_F(Control, ARemovalReachesTheNodeByNameIfItCanBeAMembers)
{
    int fd = greeted();
    const std::string name = "k\xc3\xbc"
                             "che 7",
                      longest(SL_NAME_BYTES_MAX, 'a');
    for (const std::string &good : {name, longest}) {
        ask(fd, SL_CONTROL_REMOVE, good.data(), (uint32_t)good.size());
        EXPECT_EQ(answer(fd).head.status, 0);
    }
    EXPECT_EQ(fake_.removed, (std::vector<std::string>{name, longest}));
    fake_.remove_status = -EBUSY;
    ask(fd, SL_CONTROL_REMOVE, "a", 1);
    EXPECT_EQ(answer(fd).head.status, EBUSY);
    for (const std::string &bad :
         {std::string("a\nb"), std::string("a\0b", 3), std::string("\xff")}) {
        ask(fd, SL_CONTROL_REMOVE, bad.data(), (uint32_t)bad.size());
        EXPECT_EQ(answer(fd).head.status, EILSEQ);
    }
    ask(fd, SL_CONTROL_REMOVE);
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    ask(fd, SL_CONTROL_REMOVE, (longest + "a").data(), SL_NAME_BYTES_MAX + 1);
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    EXPECT_EQ(fake_.removed.size(), 3u);
}

} // namespace
