// SPDX-License-Identifier: BSD-3-Clause
// Commands from control clients to the node, and their results.
#include <cstddef>

#include "ports/management/control/call.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

TEST_F(Control, NodeErrorIsReturnedToClient)
{
    int fd = connect_with_hello();
    fake_.members_status = -EIO;
    EXPECT_EQ(request_status(fd, "members"), EIO);
    fake_.leave_status = -EALREADY;
    fake_.join_status = -ESHUTDOWN;
    fake_.info_status = -EIO;
    EXPECT_EQ(request_status(fd, "join", R"("seeds": ["10.0.0.1"])"), ESHUTDOWN);
    EXPECT_EQ(request_status(fd, "info"), EIO);
    send_request(fd, "leave");
    Reply refused = read_reply(fd);
    EXPECT_EQ(refused.text("error"), "EALREADY");
    EXPECT_EQ(refused.text("text"), "the node is already leaving");
    EXPECT_EQ(json_object_size(refused.json.get()), 3u);
}

TEST_F(Control, ValidatesEventAndServiceRequests)
{
    int fd = connect_with_hello();
    const auto send_event = [&](const char *name, const std::string &payload) {
        return request_status(fd, "send-event",
                              field("name", name) + "," + field("payload", payload));
    };
    EXPECT_EQ(send_event("a", "bc"), 0);
    EXPECT_EQ(send_event("", "abc"), EILSEQ);
    EXPECT_EQ(send_event("a\\nc", ""), EILSEQ);
    EXPECT_EQ(send_event("a", std::string(SL_USER_EVENT_BYTES_MAX + 1, 'a')), EINVAL);
    EXPECT_EQ(fake_.sent, std::vector<std::string>{"abc"});

    const std::tuple<const char *, int64_t, int> services[] = {
        {"draining", 0, 0},       {"maintenance", 1, 0},
        {"maintenance", 0, 0},    {"draining", SL_MAINTENANCE_NS_MAX + 1, EINVAL},
        {"draining", -1, EINVAL}, {"napping", 0, EINVAL},
    };
    for (const auto &[service, for_ns, status] : services)
        EXPECT_EQ(request_status(fd, "set-service",
                                 field("service", service) +
                                     ", \"duration_ns\": " + std::to_string(for_ns)),
                  status);
}

TEST_F(Control, PendingCommandBlocksOnlyItsClient)
{
    fake_.holds_results = true;
    int waits = connect_with_hello(), other = connect_with_hello();
    std::string both = request("leave") + request("info");
    ASSERT_EQ(send(waits, both.data(), both.size(), 0), (ssize_t)both.size());
    while (fake_.submitted == 0)
        run(1000);
    for (int i = 0; i < 3; i++) {
        send_request(other, "info");
        EXPECT_EQ(read_reply(other).status, 0);
    }
    char byte;
    EXPECT_EQ(recv(waits, &byte, 1, MSG_DONTWAIT), -1) << "its second request waits, too";
    fake_.holds_results = false;
    sl_wake_signal(&loop_.wake);
    EXPECT_EQ(read_reply(waits).text("cluster"), "");
    EXPECT_EQ(read_reply(waits).text("cluster"), "test");
}

const char kWrite[] = R"("key": "k", "value": "1")";

TEST_F(Control, WritesArePipelinedAndRepliesStayInOrder)
{
    const std::string set = request("set", kWrite);
    const std::pair<std::string, int> barriers[] = {
        {request("set"), EILSEQ}, {"?\n", EBADMSG}, {request("info"), 0}};
    for (const auto &[barrier, status] : barriers) {
        const int fd = connect_with_hello();
        fake_.holds_results = true;
        fake_.kv.writes.clear();
        send_raw(fd, set + set + barrier + set);
        shutdown(fd, SHUT_WR);
        connect_with_hello();
        EXPECT_EQ(fake_.kv.writes.size(), 2u);
        fake_.holds_results = false;
        sl_wake_signal(&loop_.wake);
        for (int expected : {0, 0, status, 0})
            EXPECT_EQ(read_reply(fd).status, expected) << barrier;
        EXPECT_TRUE(closed(fd));
    }
}

TEST_F(Control, ClientThatFillsCommandPipelineDoesNotBlockOthers)
{
    std::string writes;
    for (int i = 0; i < 2 * SL_CALL_PIPELINE_MAX; i++)
        writes += request("set", kWrite);
    for (int round = 0; round < 2; round++) {
        const int greedy = connect_with_hello(), other = connect_with_hello();
        fake_.holds_results = true;
        fake_.kv.writes.clear();
        send_raw(greedy, writes);
        connect_with_hello();
        send_raw(other, writes);
        connect_with_hello();
        EXPECT_EQ(fake_.kv.writes.size(), SL_CALL_PIPELINE_MAX + 2u);
        shutdown(greedy, SHUT_RDWR);
        connect_with_hello();
        fake_.holds_results = false;
        sl_wake_signal(&loop_.wake);
        for (int i = 0; i < 2 * SL_CALL_PIPELINE_MAX; i++)
            ASSERT_EQ(read_reply(other).status, 0);
    }
}

TEST_F(Control, CommandCompletesAfterClientDisconnects)
{
    fake_.holds_results = true;
    int gone = connect_with_hello();
    send_request(gone, "replace-tags", field("tags_text", "a"));
    while (fake_.submitted == 0)
        run(1000);
    uint32_t sources = loop_.count;
    close(gone);
    fds_.clear();
    for (run(1000); loop_.count == sources;)
        run(1000);
    testing::internal::CaptureStderr();
    fake_.holds_results = false;
    sl_wake_signal(&loop_.wake);
    send_request(connect_with_hello(), "info");
    EXPECT_EQ(read_reply(fds_.back()).status, 0);
    std::string output = testing::internal::GetCapturedStderr();
    EXPECT_NE(output.find("control socket: replace-tags by uid"), std::string::npos) << output;
    EXPECT_EQ(fake_.tags, "a");
}

TEST_F(Control, FullKvStoreIsNotLoggedAsFullDisk)
{
    const std::pair<int, std::string> refusals[] = {
        {-ENOSPC, "this node's key-value table is full ([protocol] max_kv_keys"},
        {-EDQUOT, "the quota is used up: for this node, [protocol] max_kv_member_keys"},
    };
    for (const auto &[status, text] : refusals) {
        fake_.kv.write_status = status;
        testing::internal::CaptureStderr();
        int fd = connect_with_hello();
        send_request(fd, "set-service", field("service", "serving"));
        EXPECT_EQ(read_reply(fd).status, -status);
        std::string output = testing::internal::GetCapturedStderr();
        EXPECT_NE(output.find("control socket: set-service by uid"), std::string::npos) << output;
        EXPECT_NE(output.find(text), std::string::npos) << output;
    }
}

TEST_F(Control, FullCommandRingReturnsEagain)
{
    int fd = connect_with_hello();
    fake_.submit_status = -EAGAIN;
    send_request(fd, "leave");
    EXPECT_EQ(read_reply(fd).status, EAGAIN);
    fake_.submit_status = 0;
    send_request(fd, "leave");
    EXPECT_EQ(read_reply(fd).status, 0);
}

TEST_F(Control, PendingResultIsSentOnShutdown)
{
    fake_.holds_results = true;
    int fd = connect_with_hello();
    send_request(fd, "leave");
    while (fake_.submitted == 0)
        run(1000);
    fake_.end(-ESHUTDOWN);
    sl_control_server_destroy(server_);
    server_ = nullptr;
    EXPECT_EQ(read_reply(fd).status, ESHUTDOWN);
    EXPECT_TRUE(closed(fd));
}

// Return the reply status for a read-only client, or 0 if the request is pending. This bypasses the
// server, which would grant the test's user full access.
int status_for_reader(const struct sl_node_access *node, const std::string &request)
{
    int ends[2];
    char line[8192] = "";
    struct sl_control_session session = {};
    struct sl_control_readers readers = {};
    session.readers = &readers;
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    session.source.fd = ends[0];
    session.node = node;
    session.uid = 12345;
    EXPECT_EQ(send(ends[1], request.data(), request.size(), 0), (ssize_t)request.size());
    EXPECT_TRUE(sl_control_session_serve(&session, 0, 1000));
    sl_control_session_close(&session);
    const ssize_t got = recv(ends[1], line, sizeof(line) - 1, 0);
    close(ends[1]);
    return got > 0 ? Reply(line).status : 0;
}

TEST_F(Control, CountUnreadIgnoresReadOnlyClientsAndRejectsNegativeCounts)
{
    const int fd = connect_client();
    EXPECT_EQ(status_for_reader(fake_.node(), request("count-unread", R"("messages": 5)")), 0);
    EXPECT_EQ(request_status(fd, "count-unread", R"("messages": -1)"), EINVAL);
    EXPECT_EQ(request_status(fd, "count-unread", R"("messages": 3)"), 0);
    EXPECT_EQ(fake_.unread, 3u);
}

TEST_F(Control, WritesByReadOnlyClientAreDeniedAndLogged)
{
    testing::internal::CaptureStderr();
    for (const char *name :
         {"join", "leave", "replace-tags", "remove", "set", "delete", "set-service", "send-event",
          "capture", "reload", "move-group", "send", "query", "take-query", "answer-query"})
        EXPECT_EQ(status_for_reader(fake_.node(), request(name)), EACCES) << name;
    std::string output = testing::internal::GetCapturedStderr();
    EXPECT_NE(output.find("leave by uid 12345, process 0: this user has read-only access"),
              std::string::npos)
        << output;
    EXPECT_EQ(fake_.submitted, 0u);
    EXPECT_TRUE(fake_.seeds.empty());
    EXPECT_EQ(status_for_reader(fake_.node(), request("info")), 0);
    // `starling kv aggregate` needs only read access.
    EXPECT_EQ(status_for_reader(fake_.node(), request("aggregate", field("key", "load"))), 0);
    fake_.end(-ESHUTDOWN);
}

TEST_F(Control, JoinValidatesSeedList)
{
    int fd = connect_with_hello();
    std::string many = "[\"s\"";
    for (int i = 0; i < SL_SEEDS_MAX; i++)
        many += ", \"s\"";
    for (const std::string &seeds :
         std::vector<std::string>{"[]", "\"a\"", "[\"a\", \"\"]", "[\"a\", 1]", many + "]"})
        EXPECT_EQ(request_status(fd, "join", "\"seeds\": " + seeds), EINVAL) << seeds;
    EXPECT_TRUE(fake_.seeds.empty());
    EXPECT_EQ(request_status(fd, "join", R"("seeds": ["a", "b"])"), 0);
    EXPECT_EQ(fake_.seeds, (std::vector<std::string>{"a", "b"}));
}

TEST_F(Control, ReplaceTagsValidatesText)
{
    int fd = connect_with_hello();
    const std::string longest(SL_TAGS_BYTES_MAX, 'a');
    EXPECT_EQ(request_status(fd, "replace-tags", field("tags_text", "a\\u0000b")), EBADMSG);
    EXPECT_EQ(request_status(fd, "replace-tags", field("tags_text", longest + "a")), EINVAL);
    EXPECT_EQ(request_status(fd, "replace-tags"), EBADMSG)
        << "a forgotten field must not remove all tags";
    EXPECT_EQ(fake_.tags, "unset");
    for (const std::string &tags : {longest, std::string()}) {
        EXPECT_EQ(request_status(fd, "replace-tags", field("tags_text", tags)), 0);
        EXPECT_EQ(fake_.tags, tags);
    }
    fake_.update_status = -ENOBUFS;
    EXPECT_EQ(request_status(fd, "replace-tags", field("tags_text", "")), ENOBUFS);
}

TEST_F(Control, RemoveValidatesMemberName)
{
    int fd = connect_with_hello();
    const std::string name = "k\xc3\xbc"
                             "che 7",
                      longest(SL_NAME_BYTES_MAX, 'a');
    for (const std::string &good : {name, longest}) {
        send_request(fd, "remove", field("name", good));
        EXPECT_EQ(read_reply(fd).status, 0);
    }
    EXPECT_EQ(fake_.removed, (std::vector<std::string>{name, longest}));
    fake_.remove_status = -EBUSY;
    send_request(fd, "remove", field("name", "a"));
    EXPECT_EQ(read_reply(fd).status, EBUSY);
    for (const std::string &bad : {std::string("a\\nb"), std::string(), longest + "a"})
        EXPECT_EQ(request_status(fd, "remove", field("name", bad)), EILSEQ);
    for (const char *bad : {"a\\u0000b", "\xff"})
        EXPECT_EQ(request_status(fd, "remove", field("name", bad)), EBADMSG);
    EXPECT_EQ(fake_.removed.size(), 3u);
}

} // namespace
