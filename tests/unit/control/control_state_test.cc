// SPDX-License-Identifier: BSD-3-Clause
// Reading, writing, and watching key-value state through the control socket.
#include <cstddef>

#include "ports/management/control/key_text.h"
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

std::string key_fields(const char *originator, const char *key, const char *name = "prefix")
{
    return field("member", originator) + ", " + field(name, key);
}

class ControlKv : public Control
{
  protected:
    void SetUp() override
    {
        Control::SetUp();
        fake_.add_originator("me");
        fake_.add_originator("other", SL_DEAD);
    }
    Reply get(int fd, const char *originator, const char *key)
    {
        send_request(fd, "get", key_fields(originator, key, "key"));
        return read_reply(fd);
    }

    int set(int fd, const std::string &key, const std::string &fields)
    {
        return request_status(fd, "set", field("key", key) + ", " + fields);
    }

    int open_watch(const std::string &fields)
    {
        int fd = connect_with_hello();
        send_request(fd, "watch", fields);
        return fd;
    }

    void wait_for_watches(size_t count)
    {
        while (fake_.kv.watches() < count)
            run(1000);
        run(0); // for the items that are present
    }
    // Return the next change as text, such as "set load".
    std::string next_change(int fd)
    {
        Reply a = read_reply(fd);
        EXPECT_TRUE(a.more);
        return a.text("change") + " " + a.text("key");
    }
};

TEST_F(ControlKv, WriteAppliesBatchInOrderUpToFirstFailure)
{
    const std::string valid =
        R"("writes": [{"key": "a", "value": "7"}, {"key": "b", "delete": true})";
    int fd = connect_with_hello();
    send_request(fd, "write", valid + R"(, {"key": "starling/x"}, {"key": "c", "value": "v"}])");
    const Reply reply = read_reply(fd);
    EXPECT_EQ(reply.text("error"), "EPERM");
    EXPECT_EQ(reply.number("applied"), 2u);
    ASSERT_EQ(fake_.kv.writes.size(), 2u);
    EXPECT_EQ(fake_.kv.writes[0].bytes[1], '7');
    EXPECT_TRUE(fake_.kv.writes[1].is_delete);
    EXPECT_EQ(request_status(fd, "write", valid + "]"), 0);
    EXPECT_EQ(request_status(fd, "write", R"("writes": [])"), 0);
    EXPECT_EQ(request_status(fd, "write", R"("writes": [3])"), EILSEQ);
    EXPECT_EQ(request_status(fd, "write", R"("writes": 3)"), EBADMSG);
}

TEST_F(ControlKv, GetFindsKeyByOriginatorName)
{
    struct sl_kv_item orphan = FakeKv::item("other", "load", 7);
    orphan.is_orphan = true;
    orphan.left_ns = 5;
    fake_.kv.change(orphan);
    fake_.kv.change(FakeKv::item("me", "load", std::string("a\0b", 3)));
    int fd = connect_with_hello();
    Reply item = get(fd, "", "load");
    EXPECT_EQ(item.text("member"), "me");
    EXPECT_EQ(item.text("base64"), "YQBi");
    EXPECT_EQ(item.number("version"), 1700000000123456u);
    item = get(fd, "other", "load");
    EXPECT_EQ(item.text("member"), "other");
    EXPECT_EQ(item.text("key"), "load");
    EXPECT_EQ(item.text("value"), "7");
    EXPECT_EQ(item.text("type"), "text");
    EXPECT_EQ(item.number("ttl_ns"), 5u);
    EXPECT_TRUE(item.flag("orphan"));
}

TEST_F(ControlKv, GetRejectsUnknownOrInvalidKey)
{
    int fd = connect_with_hello();
    const std::string endless(SL_KEY_BYTES_MAX + 1, 'x');
    EXPECT_EQ(get(fd, "", "load").status, ENOENT);
    EXPECT_EQ(get(fd, "stranger", "load").status, ENXIO);
    EXPECT_EQ(get(fd, "", "").status, EILSEQ);
    EXPECT_EQ(get(fd, "", "a\\nb").status, EILSEQ);
    EXPECT_EQ(get(fd, "me", endless.c_str()).status, EILSEQ);
    EXPECT_EQ(get(fd, endless.c_str(), "load").status, ENXIO);
    EXPECT_EQ(request_status(fd, "list", field("prefix", endless)), EILSEQ);
}

TEST_F(ControlKv, ListReturnsEachMatchingKeyOnce)
{
    for (int i = 0; i < 200; i++) {
        fake_.kv.change(FakeKv::item("me", "load" + std::to_string(i), i));
        fake_.kv.change(FakeKv::item("other", "load" + std::to_string(i), i));
        fake_.kv.change(FakeKv::item("me", "depth" + std::to_string(i), i));
    }
    int fd = connect_with_hello();
    int64_t count = 0, sum = 0;
    send_request(fd, "list", key_fields("me", "load"));
    for (Reply a = read_reply(fd); a.more; a = read_reply(fd), count++)
        sum += std::stol(a.text("value"));
    EXPECT_EQ(count, 200);
    EXPECT_EQ(sum, 199 * 200 / 2);
    fake_.kv.status = -EOPNOTSUPP;
    send_request(fd, "list");
    EXPECT_EQ(read_reply(fd).status, EOPNOTSUPP);
}

TEST_F(ControlKv, WriteReachesNodeIntact)
{
    int fd = connect_with_hello();
    const std::string longest(SL_KEY_BYTES_MAX, 'k'), zeros = std::string(1366, 'A') + "==";
    EXPECT_EQ(set(fd, longest, R"("ttl_ns": 9, )" + field("base64", zeros)), 0);
    EXPECT_EQ(set(fd, "n", R"("value": "-5")"), 0);
    EXPECT_EQ(request_status(fd, "delete", field("key", "n")), 0);
    ASSERT_EQ(fake_.kv.writes.size(), 2u);
    EXPECT_EQ(fake_.kv.writes[0].ttl_ns, 9u);
    EXPECT_EQ(fake_.kv.writes[0].value_bytes, SL_VALUE_BYTES_MAX);
    EXPECT_EQ(std::string(fake_.kv.writes[0].bytes, SL_KEY_BYTES_MAX), longest);
    EXPECT_EQ(fake_.kv.writes[1].value_bytes, 2);
    EXPECT_EQ(fake_.kv.deleted, std::vector<std::string>{"n"});
    fake_.kv.write_status = -EDQUOT;
    EXPECT_EQ(set(fd, "n", R"("value": "1")"), EDQUOT);
}

TEST_F(ControlKv, EveryFieldOfAWriteIsChecked)
{
    int fd = connect_with_hello();
    const std::string many(SL_VALUE_BYTES_MAX + 1, 'v');
    for (const std::string &key : {std::string(), std::string("\\n"), std::string(200, 'k')}) {
        EXPECT_EQ(set(fd, key, field("value", "v")), EILSEQ);
        EXPECT_EQ(request_status(fd, "delete", field("key", key)), EILSEQ);
    }
    for (const std::string &wrong : std::vector<std::string>{
             R"("value": 5)", R"("value": "v", "base64": "YQBi")", R"("ttl_ns": -1)",
             "\"ttl_ns\": " + std::to_string(SL_KV_TTL_NS_MAX + 1), field("value", many),
             field("base64", "?"), field("base64", std::string(1368, 'A'))})
        EXPECT_EQ(set(fd, "k", wrong), EINVAL) << wrong;
    EXPECT_EQ(set(fd, "k", field("ttl_ns", "1s")), EBADMSG);
    EXPECT_TRUE(fake_.kv.writes.empty());
    EXPECT_TRUE(fake_.kv.deleted.empty());
}

TEST_F(ControlKv, WritesAreNotLogged)
{
    int fd = connect_with_hello();
    testing::internal::CaptureStderr();
    EXPECT_EQ(set(fd, "k", field("value", "v")), 0);
    EXPECT_EQ(request_status(fd, "delete", field("key", "k")), 0);
    EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST_F(ControlKv, WatchListsExistingKeysThenChanges)
{
    fake_.kv.change(FakeKv::item("me", "load", 1));
    fake_.kv.change(FakeKv::item("me", "depth", 1));
    int fd = open_watch(key_fields("", "lo"));
    EXPECT_EQ(next_change(fd), "present load");
    fake_.kv.change(FakeKv::item("me", "depth", 2));
    fake_.kv.change(FakeKv::item("other", "lost", 2));
    EXPECT_EQ(next_change(fd), "set lost");
    fake_.kv.change(FakeKv::item("me", "load", 1), SL_NODE_CHANGE_EXPIRED);
    fake_.kv.change(FakeKv::item("other", "lost", 2), SL_NODE_CHANGE_REAPED);
    EXPECT_EQ(next_change(fd), "expired load");
    EXPECT_EQ(next_change(fd), "reaped lost");
    int of_other = open_watch(key_fields("other", ""));
    wait_for_watches(2);
    fake_.kv.change(FakeKv::item("me", "load", 3));
    fake_.kv.change(FakeKv::item("other", "load", 3), SL_NODE_CHANGE_DELETED);
    EXPECT_EQ(next_change(of_other), "deleted load");
}

TEST_F(ControlKv, WatchResendsAllKeysAfterItsQueueOverflows)
{
    fake_.kv.watch_capacity = 4;
    int fd = open_watch(key_fields("", ""));
    wait_for_watches(1);
    for (int i = 0; i < 10; i++)
        fake_.kv.change(FakeKv::item("me", "load", i));
    for (int i = 0; i < 4; i++)
        EXPECT_EQ(next_change(fd), "set load");
    fake_.kv.change(FakeKv::item("me", "load", 10));
    EXPECT_EQ(next_change(fd), "lost ");
    Reply a = read_reply(fd);
    EXPECT_EQ(a.text("change"), "present");
    EXPECT_EQ(a.text("value"), "10");
    fake_.kv.change(FakeKv::item("me", "load", 11));
    EXPECT_EQ(next_change(fd), "set load");
    EXPECT_EQ(fake_.kv.watches(), 1u);
}

TEST_F(ControlKv, WatchDeliversAllKeysEvenIfTheyExceedSocketBuffer)
{
    constexpr int KEYS = 2000;
    for (int i = 0; i < KEYS; i++)
        fake_.kv.change(FakeKv::item("me", std::to_string(i), std::string(1024, 'v')));
    int fd = open_watch(key_fields("", ""));
    for (int i = 0; i < 100; i++)
        run(0);
    for (int i = 0; i < KEYS; i++)
        ASSERT_EQ(next_change(fd).find("present "), 0u);
    fake_.kv.change(FakeKv::item("me", "load", 1));
    EXPECT_EQ(next_change(fd), "set load");
}

TEST_F(ControlKv, WatchSkipsUpdatesOlderThanValuesAlreadySent)
{
    constexpr int KEYS = 2000; // more than the socket holds, so the listing pauses
    for (int i = 0; i < KEYS; i++)
        fake_.kv.change(FakeKv::item("me", std::to_string(i), std::string(1024, 'v')));
    int fd = open_watch(key_fields("", ""));
    wait_for_watches(1);
    const auto change = [&](int64_t version, uint32_t type) {
        sl_kv_item item = FakeKv::item("me", "load", version);
        item.id = UINT64_MAX - 1; // listed last
        item.version = (uint64_t)version;
        fake_.kv.change(item, type);
    };
    change(1, SL_NODE_CHANGE_SET);
    change(2, SL_NODE_CHANGE_DELETED);
    change(3, SL_NODE_CHANGE_SET);
    for (int i = 0; i < KEYS; i++)
        ASSERT_EQ(next_change(fd).find("present "), 0u);
    ASSERT_EQ(read_reply(fd).text("value"), "3");
    change(3, SL_NODE_CHANGE_REAPED);
    change(1, SL_NODE_CHANGE_SET);
    ASSERT_EQ(read_reply(fd).text("value"), "3");
    EXPECT_EQ(next_change(fd), "reaped load");
    EXPECT_EQ(read_reply(fd).text("value"), "1");
}

TEST_F(ControlKv, WatchEndsWithItsConnection)
{
    int fd = open_watch(key_fields("", ""));
    wait_for_watches(1);
    shutdown(fd, SHUT_RDWR);
    while (fake_.kv.watches() > 0)
        run(1000);
}

TEST_F(ControlKv, ConnectionIsUsableAfterRejectedWatch)
{
    fake_.kv.max_watches = 0;
    int fd = open_watch(key_fields("", ""));
    EXPECT_EQ(read_reply(fd).status, EMFILE);
    send_request(fd, "watch", key_fields("stranger", ""));
    EXPECT_EQ(read_reply(fd).status, ENXIO);
    send_request(fd, "info");
    EXPECT_EQ(read_reply(fd).status, 0);
    fake_.kv.max_watches = 1;
    fake_.kv.status = -EIO;
    send_request(fd, "watch", key_fields("", ""));
    EXPECT_EQ(read_reply(fd).status, EIO);
    EXPECT_EQ(fake_.kv.watches(), 0u);
    send_request(fd, "info");
    EXPECT_EQ(read_reply(fd).status, 0);
}

// Building a member's record scans all of its keys.
TEST_F(Control, KeyListingDoesNotReadMemberRecords)
{
    static struct sl_node_access node;
    node = *fake_.node();
    node.members = [](void *, uint64_t, struct sl_member_info *, uint32_t) {
        ADD_FAILURE();
        return 0;
    };
    const struct sl_control_socket_config socket_config = {path_.c_str(), "", 0660, ""};
    sl_control_server_destroy(server_);
    ASSERT_EQ(sl_control_server_create(&server_, &loop_, &socket_config, timeouts_, &node), 0);
    fake_.kv.change(FakeKv::item("n2", "load", 1));
    send_request(connect_with_hello(), "list");
    EXPECT_EQ(read_reply(fds_.back()).text("key"), "load");
}

TEST(KeyText, EveryTwoByteKeyRoundTrips)
{
    for (unsigned i = 0; i < 0x10000; i++) {
        const std::string key = {(char)(i >> 8), (char)i};
        char parsed[SL_KEY_BYTES_MAX];
        ASSERT_EQ(sl_key_from_text(sl_key_to_text(key.data(), 2).text, parsed), 2) << i;
        ASSERT_EQ(std::string(parsed, 2), key);
    }
}

TEST(KeyText, OnlyVisibleTextStaysUnescaped)
{
    const auto format = [](const std::string &key) -> std::string {
        return sl_key_to_text(key.data(), key.size()).text;
    };
    EXPECT_EQ(format("\u00e9 b"), "\u00e9 b");
    EXPECT_EQ(format("a "), R"(a\x20)");
    EXPECT_EQ(format("a\u200b"), R"(a\xe2\x80\x8b)");
    EXPECT_EQ(format(R"(\x00)"), R"(\\x00)");
}

TEST(KeyText, MalformedOrOverlongTextIsRejected)
{
    char key[SL_KEY_BYTES_MAX] = {};
    for (const char *text : {"", "\\", "\\x", "\\x0", "\\xg0", "\\n", "\n", "\xff"})
        EXPECT_EQ(sl_key_from_text(text, key), -EILSEQ) << text;
    const std::string longest = sl_key_to_text(key, sizeof(key)).text;
    EXPECT_EQ(sl_key_from_text(longest.c_str(), key), SL_KEY_BYTES_MAX);
    EXPECT_EQ(sl_key_from_text((longest + "a").c_str(), key), -EILSEQ);
    EXPECT_EQ(sl_key_from_text((longest.substr(4) + "ab").c_str(), key), -EILSEQ);
}

} // namespace
