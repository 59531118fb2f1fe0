// SPDX-License-Identifier: BSD-3-Clause
// Soft state by the control socket: read, written, watched.
#include <cstddef>

#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;

struct sl_control_state_key key_of(const char *owner, const char *key)
{
    struct sl_control_state_key out = {};
    snprintf(out.owner, sizeof(out.owner), "%s", owner);
    snprintf(out.key, sizeof(out.key), "%s", key);
    return out;
}

class ControlState : public Control
{
  protected:
    void SetUp() override
    {
        Control::SetUp();
        fake_.add_owner("me");
        fake_.add_owner("other", SL_DEAD);
    }
    Answer get(int fd, const struct sl_control_state_key &key)
    {
        ask(fd, SL_CONTROL_GET, &key, sizeof(key));
        return answer(fd);
    }
    // The status of a set with these fields, behind which the bytes follow.
    int set(int fd, struct sl_soft_write write, const std::string &bytes,
            uint16_t type = SL_CONTROL_SET)
    {
        memcpy(write.bytes, bytes.data(), bytes.size());
        ask(fd, type, &write, (uint32_t)(offsetof(struct sl_soft_write, bytes) + bytes.size()));
        return answer(fd).head.status;
    }
    int watching(const struct sl_control_state_key &key)
    {
        int fd = greeted();
        ask(fd, SL_CONTROL_WATCH, &key, sizeof(key));
        return fd;
    }
    void wait_for_watches(size_t count)
    {
        while (fake_.soft.watches() < count)
            run(1000);
    }
    // "set load" and the like.
    std::string next_change(int fd)
    {
        Answer a = answer(fd);
        EXPECT_EQ(a.head.flags, (uint32_t)SL_CONTROL_MORE);
        auto change = a.as<struct sl_node_change>();
        const char *const types[] = {"present", "set", "deleted", "expired", "forgotten"};
        return std::string(change.lost > 0 ? "lost" : types[change.type]) + " " + change.item.key;
    }
};

TEST_F(ControlState, AKeyIsFoundByItsOwnersName)
{
    struct sl_soft_item orphan = FakeSoft::item("other", "load", 7);
    orphan.is_orphan = true;
    orphan.left_ns = 5;
    fake_.soft.change(orphan);
    fake_.soft.change(FakeSoft::item("me", "load", std::string("a\0b", 3)));
    int fd = greeted();
    auto item = get(fd, key_of("", "load")).as<struct sl_soft_item>();
    EXPECT_STREQ(item.owner_name, "me");
    EXPECT_EQ(std::string((const char *)item.value, item.value_bytes), std::string("a\0b", 3));
    EXPECT_EQ(item.version, 1700000000123456u);
    item = get(fd, key_of("other", "load")).as<struct sl_soft_item>();
    EXPECT_STREQ(item.owner_name, "other");
    EXPECT_STREQ(item.key, "load");
    EXPECT_EQ(item.number, 7);
    EXPECT_EQ(item.type, SL_VALUE_NUMBER);
    EXPECT_EQ(item.left_ns, 5u);
    EXPECT_EQ(item.is_orphan, 1);
}

TEST_F(ControlState, AQuestionThatNamesNoKeyIsRefused)
{
    int fd = greeted();
    EXPECT_EQ(get(fd, key_of("", "load")).head.status, ENOENT);
    EXPECT_EQ(get(fd, key_of("stranger", "load")).head.status, ENXIO);
    EXPECT_EQ(get(fd, key_of("", "")).head.status, EILSEQ);
    EXPECT_EQ(get(fd, key_of("", "a\nb")).head.status, EILSEQ);
    struct sl_control_state_key endless = key_of("me", "load");
    memset(endless.key, 'x', sizeof(endless.key));
    EXPECT_EQ(get(fd, endless).head.status, EBADMSG);
    endless = key_of("me", "load");
    memset(endless.owner, 'x', sizeof(endless.owner));
    EXPECT_EQ(get(fd, endless).head.status, EBADMSG);
}

TEST_F(ControlState, PagesJoinToAllKeysThatAreWantedOnceEach)
{
    for (int i = 0; i < 200; i++) {
        fake_.soft.change(FakeSoft::item("me", "load" + std::to_string(i), i));
        fake_.soft.change(FakeSoft::item("other", "load" + std::to_string(i), i));
        fake_.soft.change(FakeSoft::item("me", "depth" + std::to_string(i), i));
    }
    int fd = greeted();
    struct sl_control_state state = {{0, 0, 0}, key_of("me", "load")};
    int64_t count = 0, sum = 0;
    do {
        ask(fd, SL_CONTROL_STATE, &state, sizeof(state));
        Answer a = answer(fd);
        for (; a.head.flags == SL_CONTROL_MORE; a = answer(fd), count++)
            sum += a.as<struct sl_soft_item>().number;
        ASSERT_FALSE(a.closed);
        state.page = a.as<struct sl_control_page>();
    } while (state.page.most != 0);
    EXPECT_EQ(count, 200);
    EXPECT_EQ(sum, 199 * 200 / 2);
    fake_.soft.status = -EOPNOTSUPP;
    ask(fd, SL_CONTROL_STATE, &state, sizeof(state));
    EXPECT_EQ(answer(fd).head.status, EOPNOTSUPP);
}

TEST_F(ControlState, AWriteReachesTheNodeWhole)
{
    int fd = greeted();
    const std::string longest(SL_KEY_BYTES_MAX, 'k'), value(SL_VALUE_BYTES_MAX, '\0');
    EXPECT_EQ(set(fd, {9, 0, 0, SL_KEY_BYTES_MAX, SL_VALUE_BYTES_MAX, {}}, longest + value), 0);
    EXPECT_EQ(set(fd, {0, -5, SL_VALUE_NUMBER, 1, 0, {}}, "n"), 0);
    EXPECT_EQ(set(fd, {0, 0, 0, 1, 0, {}}, "n", SL_CONTROL_DELETE), 0);
    ASSERT_EQ(fake_.soft.writes.size(), 2u);
    EXPECT_EQ(fake_.soft.writes[0].ttl_ns, 9u);
    EXPECT_EQ(fake_.soft.writes[0].value_bytes, SL_VALUE_BYTES_MAX);
    EXPECT_EQ(std::string(fake_.soft.writes[0].bytes, SL_KEY_BYTES_MAX), longest);
    EXPECT_EQ(fake_.soft.writes[1].number, -5);
    EXPECT_EQ(fake_.soft.deleted, std::vector<std::string>{"n"});
    fake_.soft.write_status = -EDQUOT;
    EXPECT_EQ(set(fd, {0, 1, SL_VALUE_NUMBER, 1, 0, {}}, "n"), EDQUOT);
}

TEST_F(ControlState, EveryFieldOfAWriteIsChecked)
{
    int fd = greeted();
    const std::string many(SL_VALUE_BYTES_MAX + 1, 'v');
    EXPECT_EQ(set(fd, {0, 0, 0, 0, 1, {}}, "v"), EILSEQ) << "no key";
    EXPECT_EQ(set(fd, {0, 0, 0, 1, 1, {}}, "\nv"), EILSEQ);
    EXPECT_EQ(set(fd, {0, 0, 0, 1, 1, {}}, "kvv"), EBADMSG) << "a byte too many";
    EXPECT_EQ(set(fd, {0, 0, 0, 1, 2, {}}, "kv"), EBADMSG) << "a byte too few";
    EXPECT_EQ(set(fd, {0, 0, 0, 200, 0, {}}, std::string(200, 'k')), EILSEQ);
    EXPECT_EQ(set(fd, {0, 0, 2, 1, 0, {}}, "k"), EINVAL) << "no such type";
    EXPECT_EQ(set(fd, {0, 0, SL_VALUE_NUMBER, 1, 1, {}}, "kv"), EINVAL);
    EXPECT_EQ(set(fd, {0, 1, SL_VALUE_BYTES, 1, 1, {}}, "kv"), EINVAL);
    EXPECT_EQ(set(fd, {SL_SOFT_TTL_NS_MAX + 1, 0, 0, 1, 1, {}}, "kv"), EINVAL);
    EXPECT_EQ(set(fd, {0, 0, 0, 1, SL_VALUE_BYTES_MAX + 1, {}}, "k" + many), EINVAL);
    EXPECT_EQ(set(fd, {0, 0, 0, 1, 1, {}}, "kv", SL_CONTROL_DELETE), EINVAL);
    EXPECT_EQ(set(fd, {1, 0, 0, 1, 0, {}}, "k", SL_CONTROL_DELETE), EINVAL);
    ask(fd, SL_CONTROL_SET, "short", 5);
    EXPECT_EQ(answer(fd).head.status, EBADMSG);
    EXPECT_TRUE(fake_.soft.writes.empty());
    EXPECT_TRUE(fake_.soft.deleted.empty());
}

TEST_F(ControlState, WritesAreNotLogged)
{
    int fd = greeted();
    testing::internal::CaptureStderr();
    EXPECT_EQ(set(fd, {0, 0, 0, 1, 1, {}}, "kv"), 0);
    EXPECT_EQ(set(fd, {0, 0, 0, 1, 0, {}}, "k", SL_CONTROL_DELETE), 0);
    EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST_F(ControlState, AWatchShowsWhatIsPresentAndThenEachChange)
{
    fake_.soft.change(FakeSoft::item("me", "load", 1));
    fake_.soft.change(FakeSoft::item("me", "depth", 1));
    int fd = watching(key_of("", "lo"));
    EXPECT_EQ(next_change(fd), "present load");
    fake_.soft.change(FakeSoft::item("me", "depth", 2));
    fake_.soft.change(FakeSoft::item("other", "lost", 2));
    EXPECT_EQ(next_change(fd), "set lost");
    fake_.soft.change(FakeSoft::item("me", "load", 1), SL_NODE_CHANGE_EXPIRED);
    fake_.soft.change(FakeSoft::item("other", "lost", 2), SL_NODE_CHANGE_FORGOTTEN);
    EXPECT_EQ(next_change(fd), "expired load");
    EXPECT_EQ(next_change(fd), "forgotten lost");
    int of_other = watching(key_of("other", ""));
    wait_for_watches(2);
    fake_.soft.change(FakeSoft::item("me", "load", 3));
    fake_.soft.change(FakeSoft::item("other", "load", 3), SL_NODE_CHANGE_DELETED);
    EXPECT_EQ(next_change(of_other), "deleted load");
}

TEST_F(ControlState, AWatchThatLostChangesBeginsAnew)
{
    fake_.soft.watch_room = 4;
    int fd = watching(key_of("", ""));
    wait_for_watches(1);
    for (int i = 0; i < 10; i++)
        fake_.soft.change(FakeSoft::item("me", "load", i));
    for (int i = 0; i < 4; i++)
        EXPECT_EQ(next_change(fd), "set load");
    fake_.soft.change(FakeSoft::item("me", "load", 10));
    EXPECT_EQ(next_change(fd), "lost ");
    Answer a = answer(fd);
    EXPECT_EQ(a.as<struct sl_node_change>().type, SL_NODE_CHANGE_PRESENT);
    EXPECT_EQ(a.as<struct sl_node_change>().item.number, 10);
    fake_.soft.change(FakeSoft::item("me", "load", 11));
    EXPECT_EQ(next_change(fd), "set load");
    EXPECT_EQ(fake_.soft.watches(), 1u);
}

TEST_F(ControlState, AWatchOfMoreThanTheSocketHoldsComesWhole)
{
    constexpr int KEYS = 2000;
    for (int i = 0; i < KEYS; i++)
        fake_.soft.change(FakeSoft::item("me", std::to_string(i), std::string(1024, 'v')));
    int fd = watching(key_of("", ""));
    for (int i = 0; i < 100; i++)
        run(0);
    for (int i = 0; i < KEYS; i++)
        ASSERT_EQ(next_change(fd).find("present "), 0u);
    fake_.soft.change(FakeSoft::item("me", "load", 1));
    EXPECT_EQ(next_change(fd), "set load");
}

TEST_F(ControlState, AWatchEndsWithItsConnection)
{
    int hangs_up = watching(key_of("", "")), speaks = watching(key_of("", ""));
    wait_for_watches(2);
    shutdown(hangs_up, SHUT_WR);
    EXPECT_TRUE(closed(hangs_up));
    EXPECT_EQ(fake_.soft.watches(), 1u);
    ask(speaks, SL_CONTROL_INFO);
    EXPECT_TRUE(closed(speaks));
    EXPECT_EQ(fake_.soft.watches(), 0u);
}

TEST_F(ControlState, AWatchThatTheNodeRefusesLeavesTheClientFree)
{
    fake_.soft.watches_most = 0;
    int fd = watching(key_of("", ""));
    EXPECT_EQ(answer(fd).head.status, EMFILE);
    struct sl_control_state_key stranger = key_of("stranger", "");
    ask(fd, SL_CONTROL_WATCH, &stranger, sizeof(stranger));
    EXPECT_EQ(answer(fd).head.status, ENXIO);
    ask(fd, SL_CONTROL_INFO);
    EXPECT_EQ(answer(fd).head.status, 0);
    fake_.soft.watches_most = 1;
    fake_.soft.status = -EIO;
    struct sl_control_state_key all = key_of("", "");
    ask(fd, SL_CONTROL_WATCH, &all, sizeof(all));
    EXPECT_EQ(answer(fd).head.status, EIO);
    EXPECT_EQ(fake_.soft.watches(), 0u);
    ask(fd, SL_CONTROL_INFO);
    EXPECT_EQ(answer(fd).head.status, 0);
}

} // namespace
