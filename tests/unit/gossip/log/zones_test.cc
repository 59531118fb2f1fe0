// SPDX-License-Identifier: BSD-3-Clause
// Repair between zones. n1 writes, and shares its zone with n2. The others are in a second zone.
#include "tests/unit/gossip/log/log_fixture.h"

class LogZones : public LogCluster
{
  protected:
    static constexpr int kNodes = 12, kKeys = 2000;
    static constexpr size_t kValueBytes = 200, kLogBytes = kKeys * (kValueBytes + 22);

    void SetUp() override
    {
        LogCluster::SetUp();
        cluster.configure = [](sl_config &c) {
            strcpy(c.zone, is_west(atoi(c.name + 1)) ? "west" : "east");
        };
        start(kNodes);
        cluster.tap = [this](const ClusterPacket &p) {
            const int from = number_at(p.from), to = number_at(p.to);
            const bool is_range = is_log_frame(p) && p.bytes[SL_HEADER_BYTES] == SL_RECORD_RANGE;
            const bool is_crossing = is_west(from) != is_west(to);
            is_dropped_ =
                (has_relay(p) && is_crossing && is_tree_cut) || (is_range && mute.count(from) != 0);
            if (is_range && !is_dropped_ && is_west(to))
                (is_crossing ? crossing_bytes : local_bytes) += p.bytes.size();
        };
        cluster.reachable = [this](int, int) { return !is_dropped_; };
    }
    static bool is_west(int number)
    {
        return number > 2;
    }
    // Returns the western member that precedes the writer by this many places; 0 is the gateway.
    int west_member(size_t rank)
    {
        std::map<uint64_t, int> by_distance;
        for (int number = 3; number <= kNodes; number++)
            by_distance[engine(1)->self_id - engine(number)->self_id] = number;
        return std::next(by_distance.begin(), (long)rank)->second;
    }
    // Writes keys that only a pull can bring to the west.
    void write_past_tree()
    {
        is_tree_cut = true;
        set_many(1, "key", kKeys, kValueBytes);
    }

    bool is_tree_cut = false;
    std::set<int> mute; // members whose replies to pulls are lost
    size_t crossing_bytes = 0, local_bytes = 0;

  private:
    bool is_dropped_ = false;
};

// Averages several gaps, because the gateway's predecessor sometimes pulls one in the same turn.
TEST_F(LogZones, GapEntersZoneOnce)
{
    constexpr size_t kGaps = 5;
    for (size_t i = 0; i < kGaps; i++) {
        write_past_tree();
        ASSERT_TRUE(converges(15 * kS));
    }
    EXPECT_GT(crossing_bytes, kGaps * kLogBytes);
    EXPECT_LT(crossing_bytes, kGaps * kLogBytes * 3 / 2);
}

TEST_F(LogZones, LastWritesOfWriterThatHasLeftEnterZoneAsFastAsOthers)
{
    mute = {1, 2};
    write_past_tree();
    leave_and_stop(1);
    sl_lag_cause cause;
    ASSERT_TRUE(cluster.run_until(
        [&] { return sl_engine_awaited_writer(engine(kNodes), &cause) != 0; }, 20 * kS));
    EXPECT_EQ(cause, SL_LAG_OTHER_ZONE);
    mute = {};
    cluster.run(3 * kS);
    for (int reader = 3; reader <= kNodes; reader++)
        EXPECT_EQ(key_count(reader), (uint32_t)kKeys) << reader;
    EXPECT_LT(crossing_bytes, kLogBytes * 3 / 2);
}

TEST_F(LogZones, GatewayFetchesFromItsOwnZoneOnceWritersZoneHasLeft)
{
    const int gateway = west_member(0);
    leave_and_stop(2);
    cluster.mtu = [=](int, int to) { return to == gateway ? 800 : UINT32_MAX; };
    set_many(1, "key", 100, 1000);
    ASSERT_EQ(set(1, "last", "v"), 0);
    leave_and_stop(1);
    cluster.run(5 * kS);
    ASSERT_LT(key_count(gateway), 101u);
    cluster.mtu = [](int, int) { return UINT32_MAX; };
    EXPECT_TRUE(cluster.run_until([&] { return key_count(gateway) == 101; }, 50 * kS));
}

TEST_F(LogZones, JoinerFetchesFromItsOwnZone)
{
    set_many(1, "key", kKeys, kValueBytes);
    ASSERT_TRUE(converges(kS));
    for (size_t rank = 0; rank < kNodes - 2; rank++) {
        const int joiner = west_member(rank);
        cluster.kill(joiner);
        join(joiner, 1);
        ASSERT_TRUE(cluster.run_until([&] { return key_count(joiner) == kKeys; }, 10 * kS));
    }
    EXPECT_LT(crossing_bytes, kLogBytes / 2);
}

TEST_F(LogZones, RelayThatTricklesIntoZoneCannotPreventRepair)
{
    write_past_tree();
    sl_range range = whole_log(1);
    int sent = 0;
    for (; sent < kKeys && !stores_are_equal(); sent++) {
        const sl_state_record entry = entry_of(1, key("key", sent));
        for (int to = 3; to <= kNodes; to++)
            inject(2, to, encode_relayed(to, range, {entry}));
        range.after = sl_item_version(entry.word);
        cluster.run(100 * kMs);
    }
    EXPECT_LT(sent, 150);
}

TEST_F(LogZones, MembersGetAroundGatewaysThatServeNobody)
{
    mute = {west_member(0), west_member(1)};
    write_past_tree();
    EXPECT_TRUE(converges(30 * kS));
}

TEST_F(LogZones, MembersDoNotRereadEachOthersIncompleteCopies)
{
    write_past_tree();
    cluster.uplink_bytes_per_s = 100000;
    ASSERT_TRUE(converges(60 * kS));
    EXPECT_LT(local_bytes, (kNodes - 3) * kLogBytes * 3 / 2);
}
