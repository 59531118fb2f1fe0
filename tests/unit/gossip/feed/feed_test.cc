// SPDX-License-Identifier: BSD-3-Clause
#include "lib/gossip/feed/feed.h"

#include <gtest/gtest.h>

#include <cstring>
#include <string>
#include <vector>

#include "lib/host/word.h"
#include "lib/store/view/cold.h"
#include "tests/unit/gossip/feed/feed_fixture.h"

namespace
{

std::string read(const struct sl_broadcast *ring, struct sl_event_cursor *cursor)
{
    uint64_t message[SL_BROADCAST_MESSAGE_BYTES_MAX / 8];
    uint32_t bytes = sl_broadcast_read(ring, cursor, message);
    return std::string(reinterpret_cast<const char *>(message), bytes);
}

std::string message(size_t i)
{
    return std::string(1 + i * 37 % SL_BROADCAST_MESSAGE_BYTES_MAX, (char)('a' + i % 26));
}

TEST(BroadcastRing, EverySubscriberGetsEveryMessageIntact)
{
    RingMemory memory(8);
    std::vector<struct sl_event_cursor> cursors(100);
    for (size_t i = 0; i < 300; i++) {
        std::string sent = message(i);
        EXPECT_EQ(sl_broadcast_add(memory.ring, sent.data(), (uint32_t)sent.size()), i + 1);
        for (struct sl_event_cursor &cursor : cursors) {
            ASSERT_EQ(read(memory.ring, &cursor), sent);
            ASSERT_EQ(cursor.lost, 0u);
            ASSERT_EQ(read(memory.ring, &cursor), "");
        }
    }
}

TEST(BroadcastRing, SlowReaderResumesAtOldestAndCountsLosses)
{
    RingMemory memory(8);
    struct sl_event_cursor cursor = {};
    sl_broadcast_add(memory.ring, "x", 1);
    ASSERT_EQ(read(memory.ring, &cursor), "x");
    for (size_t i = 0; i < 100; i++)
        sl_broadcast_add(memory.ring, message(i).data(), (uint32_t)message(i).size());
    std::string next = read(memory.ring, &cursor);
    EXPECT_GT(cursor.lost, 50u);
    EXPECT_EQ(cursor.sequence, 2 + cursor.lost);
    EXPECT_EQ(next, message(cursor.lost));
    while (!read(memory.ring, &cursor).empty())
        EXPECT_EQ(cursor.lost, 0u) << "reported once";
    EXPECT_EQ(cursor.sequence, 101u);
}

TEST(BroadcastRing, CursorResumesAfterItsSequence)
{
    RingMemory memory(8);
    for (const char *text : {"1", "2", "3"})
        sl_broadcast_add(memory.ring, text, 1);
    struct sl_event_cursor cursor = {};
    cursor.sequence = 2;
    EXPECT_EQ(read(memory.ring, &cursor), "3");
    EXPECT_EQ(cursor.lost, 0u);
    cursor = {};
    cursor.sequence = 3;
    EXPECT_EQ(read(memory.ring, &cursor), "");
}

TEST(BroadcastRing, SequenceTracksNewestMessage)
{
    RingMemory memory(8);
    EXPECT_EQ(sl_broadcast_sequence(memory.ring), 0u);
    for (uint64_t i = 1; i <= 300; i++) {
        sl_broadcast_add(memory.ring, "x", 1);
        EXPECT_EQ(sl_broadcast_sequence(memory.ring), i);
    }
}

TEST(BroadcastRing, SleepingReadersAreWokenOnce)
{
    int calls = 0;
    struct sl_wake wake = {1, [](void *context) { ++*static_cast<int *>(context); }, &calls};
    RingMemory memory(8, &wake);
    sl_broadcast_add(memory.ring, "1", 1);
    sl_broadcast_add(memory.ring, "2", 1);
    EXPECT_EQ(calls, 1);
    sl_wake_arm(&wake);
    sl_broadcast_add(memory.ring, "3", 1);
    EXPECT_EQ(calls, 2);
}

// A member's record with these names.
class Cold
{
  public:
    explicit Cold(const std::string &name, const std::string &zone = "")
    {
        const uint8_t address[4] = {10, 0, 0, 1};
        sl_identity identity = {};
        identity.v4 = sl_endpoint_v4(address, SL_UDP_PORT);
        identity.name = name.data();
        identity.name_bytes = (uint8_t)name.size();
        identity.zone = zone.data();
        identity.zone_bytes = (uint8_t)zone.size();
        sl_cold_write(record(), 1, &identity);
    }
    sl_cold *record()
    {
        return reinterpret_cast<sl_cold *>(memory_);
    }

  private:
    alignas(8) uint8_t memory_[SL_COLD_BYTES_MAX];
};

class EventFeed : public testing::Test
{
  protected:
    std::vector<sl_feed_event> read_all()
    {
        std::vector<sl_feed_event> all;
        sl_event_cursor cursor = {};
        for (sl_feed_event event; sl_feed_next(memory_.feed, &cursor, &event);)
            all.push_back(event);
        return all;
    }

    FeedMemory memory_;
};

TEST_F(EventFeed, EventRoundTrips)
{
    const std::string longest(SL_NAME_BYTES_MAX, 'n');
    const uint8_t address[4] = {10, 0, 0, 9};
    Cold member(longest), accuser("accuser");
    sl_event event = {};
    event.type = SL_EVENT_MEMBER_SUSPECT;
    event.id = 1;
    event.word = 2;
    event.previous_word = 3;
    event.accuser_id = 4;
    event.endpoint = sl_endpoint_v4(address, 7);
    event.cold = member.record();
    event.accuser = accuser.record();
    sl_feed_add(memory_.feed, &event, 1700000000123456789);
    auto all = read_all();
    ASSERT_EQ(all.size(), 1u);
    EXPECT_EQ(all[0].sequence, 1u);
    EXPECT_EQ(all[0].time_ns, 1700000000123456789u);
    EXPECT_EQ(all[0].type, (uint32_t)SL_EVENT_MEMBER_SUSPECT);
    EXPECT_EQ(all[0].id, 1u);
    EXPECT_EQ(all[0].word, 2u);
    EXPECT_EQ(all[0].previous_word, 3u);
    EXPECT_EQ(all[0].accuser_id, 4u);
    EXPECT_TRUE(sl_endpoint_equal(&all[0].endpoint, &event.endpoint));
    EXPECT_EQ(all[0].name, longest);
    EXPECT_STREQ(all[0].accuser, "accuser");
}

TEST_F(EventFeed, ZoneEventCarriesZoneName)
{
    Cold member("n1", "east");
    sl_event event = {};
    event.cold = member.record();
    for (sl_event_type type :
         {SL_EVENT_MEMBER_ALIVE, SL_EVENT_ZONE_UNREACHABLE, SL_EVENT_ZONE_REACHABLE,
          SL_EVENT_PMTU_REDUCED, SL_EVENT_PMTU_RESTORED}) {
        event.type = type;
        sl_feed_add(memory_.feed, &event, 1);
    }
    auto all = read_all();
    ASSERT_EQ(all.size(), 5u);
    EXPECT_STREQ(all[0].name, "n1");
    for (size_t i = 1; i < all.size(); i++)
        EXPECT_STREQ(all[i].name, "east") << i;
}

TEST_F(EventFeed, MessageFloodOverwritesNoOtherEvent)
{
    FeedMemory memory(9);
    sl_event event = {};
    for (uint64_t i = 1; i <= 1005; i++) {
        event.type = i % 200 == 0 ? SL_EVENT_MEMBER_DEAD : SL_EVENT_MESSAGE;
        sl_feed_add(memory.feed, &event, i);
    }
    sl_feed_event out;
    sl_event_cursor cursor = {};
    unsigned deaths = 0;
    for (uint64_t last = 0; sl_feed_next(memory.feed, &cursor, &out); last = out.sequence) {
        deaths += out.type == SL_EVENT_MEMBER_DEAD;
        EXPECT_GT(out.sequence, last);
        EXPECT_EQ(out.sequence, out.time_ns);
        EXPECT_EQ(cursor.lost, 0u);
    }
    EXPECT_EQ(deaths, 5u);
    EXPECT_EQ(cursor.sequence, 1005u);

    sl_feed_reader reader = {};
    for (uint64_t i = 1; i <= 6; i++) {
        ASSERT_TRUE(sl_feed_read(memory.feed, &reader, &out));
        EXPECT_EQ(out.type, i <= 5 ? SL_EVENT_MEMBER_DEAD : SL_EVENT_MESSAGE);
        EXPECT_EQ(out.sequence == i, i <= 5) << "only the lost messages leave a gap";
    }
}

TEST_F(EventFeed, Retains4096EventsWithLongestNames)
{
    Cold member(std::string(SL_NAME_BYTES_MAX, 'n')), accuser(std::string(SL_NAME_BYTES_MAX, 'w'));
    sl_event event = {};
    event.cold = member.record();
    event.accuser = accuser.record();
    for (uint64_t i = 1; i <= 20000; i++)
        sl_feed_add(memory_.feed, &event, i);
    auto all = read_all();
    EXPECT_GE(all.size(), 4096u);
    EXPECT_EQ(all.back().time_ns, 20000u);
}

} // namespace
