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
    for (const char *change : {"snapshot-begin ", "set load", "snapshot-end "})
        EXPECT_EQ(next_change(fd), change);
    fake_.kv.change(FakeKv::item("me", "depth", 2));
    fake_.kv.change(FakeKv::item("me", "load", 1), SL_CHANGE_DELETE, SL_CHANGE_EXPIRED);
    fake_.kv.change(FakeKv::item("other", "lost", 2), SL_CHANGE_DROP);
    const Reply expiry = read_reply(fd);
    EXPECT_EQ(expiry.text("change") + expiry.text("member"), "deleteme");
    EXPECT_TRUE(expiry.flag("expired"));
    EXPECT_EQ(next_change(fd), "drop lost");
}

TEST_F(ControlKv, WatchEncodesAnyBytes)
{
    int fd = open_watch(key_fields("", ""));
    EXPECT_EQ(next_change(fd), "snapshot-begin ");
    EXPECT_EQ(next_change(fd), "snapshot-end ");
    fake_.kv.change(FakeKv::item("me", "\"\\\xff", "\"\\\n\xc3\xa9"));
    const Reply text = read_reply(fd);
    EXPECT_EQ(text.text("key"), R"("\\\xff)");
    EXPECT_EQ(text.text("value"), "\"\\\n\xc3\xa9");
    sl_kv_item cut = FakeKv::item("me", "k", "\xc3\xa9");
    cut.value_bytes = 1;
    fake_.kv.change(cut);
    EXPECT_EQ(read_reply(fd).text("base64"), "ww==");
}

TEST_F(ControlKv, WatchReadsOnOnlyAfterClientHasConfirmed)
{
    int fd = open_watch(key_fields("", ""));
    EXPECT_EQ(next_change(fd), "snapshot-begin ");
    EXPECT_EQ(next_change(fd), "snapshot-end ");
    fake_.kv.change({}, SL_CHANGE_CHECKPOINT);
    fake_.kv.change({}, SL_CHANGE_TERM_ENDING);
    fake_.kv.change({}, SL_CHANGE_TERM_END);
    EXPECT_EQ(next_change(fd), "checkpoint ");
    send_request(fd, "confirm");
    EXPECT_EQ(next_change(fd), "term-ending ");
    send_request(fd, "info");
    EXPECT_EQ(read_reply(fd).status, EBADMSG);
    EXPECT_EQ(fake_.kv.watches(), 0u);
}

TEST_F(ControlKv, WatchDeliversAllKeysEvenIfTheyExceedSocketBuffer)
{
    constexpr int KEYS = 2000;
    for (int i = 0; i < KEYS; i++)
        fake_.kv.change(FakeKv::item("me", std::to_string(i), std::string(1024, 'v')));
    int fd = open_watch(key_fields("", ""));
    for (int i = 0; i < 100; i++)
        run(0);
    EXPECT_EQ(next_change(fd), "snapshot-begin ");
    for (int i = 0; i < KEYS; i++)
        ASSERT_EQ(next_change(fd).find("set "), 0u);
    EXPECT_EQ(next_change(fd), "snapshot-end ");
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
