// SPDX-License-Identifier: BSD-3-Clause
// The trees along which members relay a writer's changes.
#include <map>
#include <set>

#include "lib/wire/record_prefix.h"
#include "tests/unit/gossip/log/log_fixture.h"

class LogRelay : public LogCluster
{
  protected:
    using Link = std::pair<int, int>;

    // Returns the links over which the writer's next change travels.
    std::multiset<Link> trace_tree(int writer)
    {
        std::multiset<Link> links;
        cluster.tap = [&](const ClusterPacket &p) {
            if (has_relay(p))
                links.emplace(number_at(p.from), number_at(p.to));
        };
        EXPECT_EQ(set(writer, "trace", std::to_string(cluster.now())), 0);
        cluster.run(50 * kMs);
        cluster.tap = [](const ClusterPacket &) {};
        return links;
    }
    // Returns a child of the writer that has children of its own.
    int find_relay(int writer)
    {
        const std::multiset<Link> links = trace_tree(writer);
        for (const auto &[from, to] : links) {
            const auto below = links.lower_bound({to, 0});
            if (from == writer && below != links.end() && below->first == to)
                return to;
        }
        ADD_FAILURE() << "the tree is flat";
        return writer;
    }
    // Makes a node acknowledge what it gets, and pass nothing on.
    void swallow_at(int liar)
    {
        cluster.tap = [this](const ClusterPacket &p) { is_relayed_ = has_relay(p); };
        cluster.reachable = [this, liar](int from, int) { return from != liar || !is_relayed_; };
    }
    bool others_read_within(uint64_t limit_ns, int except, const std::string &value)
    {
        return cluster.run_until(
            [&] {
                return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), [&](auto &node) {
                    return node.first == except || get(node.first, 1, "load") == value;
                });
            },
            limit_ns);
    }
    // Writes every 10 ms for 3 s, and returns the longest time for which a reader lacked a write.
    uint64_t worst_delay_ns(int except, int writes, size_t value_bytes)
    {
        const int rounds = 300;
        int delivered = 0, worst = 0;
        for (int round = 0; round < rounds; round++) {
            set_many(1, key("key", round) + "/", writes, value_bytes);
            cluster.run(10 * kMs);
            const auto has_next = [&](auto &node) {
                return node.first == except ||
                       get(node.first, 1, key("key", delivered) + "/0") != "-";
            };
            while (std::all_of(cluster.nodes.begin(), cluster.nodes.end(), has_next))
                delivered++;
            worst = std::max(worst, round + 1 - delivered);
        }
        return (uint64_t)worst * 10 * kMs;
    }
    // Returns how many entries each node relays, during an attack and the second after it.
    std::map<int, uint32_t> count_relayed_entries(const std::function<void()> &attack)
    {
        std::map<int, uint32_t> counts;
        cluster.tap = [&](const ClusterPacket &p) {
            const uint8_t *at = p.bytes.data() + SL_HEADER_BYTES,
                          *end = p.bytes.data() + p.bytes.size();
            while (has_relay(p) && at < end) {
                const uint32_t length = sl_record_skippable_bytes(at, (size_t)(end - at));
                sl_range range;
                if (sl_log_record_read_entries(at, length, &range))
                    counts[number_at(p.from)] += range.entry_count;
                at += length;
            }
        };
        attack();
        cluster.run(kS);
        cluster.tap = [](const ClusterPacket &) {};
        return counts;
    }
    static int number_in(const sl_config &config)
    {
        return atoi(config.name + 1);
    }

  private:
    bool is_relayed_ = false;
};

TEST_F(LogRelay, EachMemberReceivesEachChangeOnceFromAnyWriter)
{
    start(40);
    for (int writer : {1, 17, 40}) {
        std::multiset<int> receivers;
        for (const auto &[from, to] : trace_tree(writer))
            receivers.insert(to);
        for (int number = 1; number <= 40; number++)
            EXPECT_EQ(receivers.count(number), number == writer ? 0u : 1u) << number;
    }
}

TEST_F(LogRelay, NodeHasLogarithmicallyManyStreamsIfAllWrite)
{
    start(64);
    for (int writer = 1; writer <= 64; writer++)
        ASSERT_EQ(set(writer, "load", "1"), 0);
    cluster.run(50 * kMs);
    EXPECT_TRUE(stores_are_equal());
    for (int number = 1; number <= 64; number++)
        EXPECT_LE(engine(number)->logs->streams.count, 6u) << number;
}

TEST_F(LogRelay, ChangeEntersEachRemoteZoneOnce)
{
    const auto zone_of = [](int number) { return number < 20 ? 0 : 1 + number % 4; };
    cluster.configure = [&](sl_config &c) {
        snprintf(c.zone, sizeof(c.zone), "z%d", zone_of(number_in(c)));
    };
    start(30);
    for (int writer : {1, 7, 30}) {
        std::multiset<int> entered;
        for (const auto &[from, to] : trace_tree(writer)) {
            if (zone_of(from) != zone_of(to))
                entered.insert(zone_of(to));
        }
        for (int zone = 0; zone <= 4; zone++)
            EXPECT_EQ(entered.count(zone), zone == zone_of(writer) ? 0u : 1u) << zone;
        EXPECT_TRUE(stores_are_equal());
    }
}

TEST_F(LogRelay, MembersWithoutStoreAreLeftOut)
{
    cluster.configure = [](sl_config &c) { c.max_kv_keys *= number_in(c) % 10 == 1; };
    start(31);
    const std::multiset<Link> links = trace_tree(1);
    EXPECT_EQ(links.size(), 3u);
    for (const auto &[from, to] : links)
        EXPECT_EQ(to % 10, 1) << to;
}

TEST_F(LogRelay, KeysOfMemberEndWhenItRestartsWithoutStore)
{
    bool has_store = true;
    cluster.configure = [&](sl_config &c) { c.max_kv_keys *= has_store || number_in(c) != 2; };
    start(4);
    for (int round = 0; round < 2; round++) {
        set_many(2, "key", 300);
        ASSERT_EQ(set(2, "tag/role", "cache"), 0);
        ASSERT_TRUE(cluster.run_until([&] { return key_count(4) == 301; }, 10 * kS));
        for (const bool restarts_with_store : {false, true}) {
            has_store = restarts_with_store;
            cluster.kill(2);
            join(2, 1);
            cluster.run(10 * kS);
            EXPECT_EQ(key_count(1) + key_count(3) + key_count(4), 0u);
        }
    }
}

TEST_F(LogRelay, TreeFollowsMembersThatJoinDieAndReturn)
{
    start(12);
    for (int round = 0; round < 2; round++) {
        const int relay = find_relay(1);
        cluster.kill(relay);
        ASSERT_TRUE(cluster.run_until(
            [&] { return all_peers_see(cluster, key("n", relay), SL_DEAD); }, 30 * kS));
        EXPECT_EQ(trace_tree(1).size(), cluster.nodes.size() - 1);
        join(relay, 1);
        join(13 + round, 1);
        cluster.run(10 * kS);
        EXPECT_EQ(trace_tree(1).size(), cluster.nodes.size() - 1);
        EXPECT_TRUE(stores_are_equal());
    }
}

TEST_F(LogRelay, StalledRelayIsBypassedBeforeItIsSuspectedAndUsedAgainAfterward)
{
    start(16);
    const int relay = find_relay(1);
    const std::multiset<Link> tree = trace_tree(1);
    for (const char *value : {"1", "2"}) {
        cluster.pause(relay);
        ASSERT_EQ(set(1, "load", value), 0);
        EXPECT_TRUE(others_read_within(150 * kMs, relay, value));
        cluster.resume(relay);
        cluster.run(3 * kS);
        EXPECT_EQ(trace_tree(1), tree);
    }
}

TEST_F(LogRelay, ChangesTakeDetourAroundBrokenLink)
{
    start(16);
    const int relay = find_relay(1);
    cluster.reachable = [&](int a, int b) { return a * b != relay || (a != 1 && b != 1); };
    ASSERT_EQ(set(1, "load", "first"), 0);
    EXPECT_TRUE(others_read_within(200 * kMs, 0, "first"));
    cluster.run(20 * kS);
    ASSERT_EQ(set(1, "load", "later"), 0);
    EXPECT_TRUE(others_read_within(10 * kMs, 0, "later"));
}

TEST_F(LogRelay, RelayWithLowerLimitIsBypassed)
{
    start(16);
    const int relay = find_relay(1);
    engine(relay)->config.state_bandwidth_limit = 200000;
    EXPECT_LT(worst_delay_ns(relay, 16, 100), 250 * kMs);
}

TEST_F(LogRelay, RelayWithSmallerPathMtuIsBypassed)
{
    start(16);
    const int relay = find_relay(1);
    cluster.mtu = [=](int a, int b) { return a == relay || b == relay ? 1000 : UINT32_MAX; };
    EXPECT_LT(worst_delay_ns(relay, 1, 1000), 250 * kMs);
}

TEST_F(LogRelay, RelayThatCannotSendLargeFramesIsBypassed)
{
    start(16);
    const int relay = find_relay(1);
    cluster.mtu = [=](int from, int) { return from == relay ? 1000 : UINT32_MAX; };
    for (const char *prefix : {"first", "second"}) {
        set_many(1, prefix, 10, 1000);
        cluster.run(kS);
    }
    EXPECT_LT(worst_delay_ns(0, 1, 1000), 250 * kMs);
}

TEST_F(LogRelay, EntryOverQuotaMakesNodeDeclineOnlyToItsSender)
{
    start(8);
    for (int number : {1, 2, 4, 5, 6, 7, 8})
        kv_items(number)->config.max_items_per_originator = 100;
    const int relay = find_relay(1);
    ASSERT_NE(relay, 3);
    set_many(3, "key", 400);
    for (int i = 0; i < 400; i++)
        inject(3, relay, encode_relayed(relay, whole_log(3), {entry_of(3, key("key", i))}));
    ASSERT_LT(key_count(relay), 400u);
    cluster.pause(3);
    trace_tree(1);
    const uint32_t slot = sl_view_find(engine(1)->view, engine(relay)->self_id, nullptr);
    EXPECT_EQ(sl_stream_find(engine(1), slot)->state, SL_STREAM_RELAYING);
}

TEST_F(LogRelay, LastWritesOfWriterThatLeavesReachSubtreeOfRelayThatPassesNothingOn)
{
    start(16);
    swallow_at(find_relay(1));
    set_many(1, "key", 50);
    leave_and_stop(1);
    cluster.run(10 * kS);
    for (int reader = 2; reader <= 16; reader++)
        EXPECT_EQ(key_count(reader), 51u) << reader;
    cluster.run(60 * kS);
    join(17, 2);
    cluster.run(10 * kS);
    EXPECT_EQ(key_count(17), 0u) << "the repair ends after a minute";
}

TEST_F(LogRelay, RelayThatPassesNothingOnOnlyDelaysItsSubtree)
{
    start(16);
    swallow_at(find_relay(1));
    for (const char *value : {"1", "2", "3"}) {
        ASSERT_EQ(set(1, "load", value), 0);
        EXPECT_TRUE(others_read_within(5 * kS, 0, value));
    }
}

TEST_F(LogRelay, RelayThatTricklesEntriesCannotPostponeRepair)
{
    start(3);
    cluster.tap = [this](const ClusterPacket &p) {
        cluster.loss_percent = has_relay(p) && number_at(p.to) == 2 ? 100 : 0;
    };
    set_many(1, "key", 1000);
    sl_range range = whole_log(1);
    int sent = 0;
    for (; sent < 1000 && key_count(2) < 1000; sent++) {
        const sl_state_record entry = entry_of(1, key("key", sent));
        inject(3, 2, encode_relayed(2, range, {entry}));
        range.after = sl_item_version(entry.word);
        cluster.run(10 * kMs);
    }
    EXPECT_LT(sent, 300);
}

TEST_F(LogRelay, RelayThatNamesWholeLogCausesNoRetransmissionOfIt)
{
    start(8);
    set_many(1, "key", 1000);
    ASSERT_TRUE(converges(kS));
    const sl_state_record first = entry_of(1, "key0"), last = entry_of(1, "key999");
    const auto attack = [&] {
        for (int to = 3; to <= 8; to++)
            inject(2, to, encode_relayed(to, whole_log(1), {first, last}, engine(to)->self_id));
    };
    for (const auto &[sender, count] : count_relayed_entries(attack))
        EXPECT_LE(count, 2 * 2u) << sender;
}

TEST_F(LogRelay, PlaceholdersDoNotStandForStoredEntries)
{
    start(8);
    set_many(1, "key", 10, 900);
    ASSERT_TRUE(converges(kS));
    std::vector<sl_state_record> placeholders;
    for (int i = 0; i < 10; i++) {
        placeholders.push_back(entry_of(1, key("key", i)));
        placeholders.back().key_bytes = 1;
        placeholders.back().value_bytes = 0;
    }
    const auto attack = [&] {
        for (int to = 3; to <= 8; to++)
            inject(2, to, encode_relayed(to, whole_log(1), placeholders, engine(to)->self_id));
    };
    EXPECT_TRUE(count_relayed_entries(attack).empty());
}

TEST_F(LogRelay, ReplayedEntryIsRelayedAtMostOnce)
{
    start(8);
    ASSERT_EQ(set(1, "load", "1"), 0);
    ASSERT_TRUE(converges(kS));
    const auto attack = [&] {
        for (int i = 0; i < 60; i++) {
            const int to = 3 + i % 6;
            inject(2, to,
                   encode_relayed(to, whole_log(1), {entry_of(1, "load")}, engine(to)->self_id));
            cluster.run(10 * kMs);
        }
    };
    for (const auto &[sender, count] : count_relayed_entries(attack))
        EXPECT_LE(count, 2u) << sender;
}

TEST_F(LogRelay, ReplayedEntryIsForwardedToFewRoots)
{
    start(8);
    ASSERT_EQ(set(1, "load", "1"), 0);
    ASSERT_TRUE(converges(kS));
    const auto attack = [&] {
        for (int i = 0; i < 50; i++) {
            const uint64_t id = engine(4 + i % 5)->self_id;
            const sl_route route = {{id + 1, 0}, id, SL_ROUTE_VIA | SL_ROUTE_DIRECT, 0};
            inject(2, 3, encode_relayed(whole_log(1), {entry_of(1, "load")}, route));
            cluster.run(10 * kMs);
        }
    };
    EXPECT_EQ(count_relayed_entries(attack), (std::map<int, uint32_t>{{3, 3}}));
}

TEST_F(LogRelay, RangesOfReceiversOwnLogTakeNoSegments)
{
    start(3);
    ASSERT_EQ(set(1, "load", "1"), 0);
    cluster.run(kS);
    cluster.pause(3);
    for (uint64_t end_id = 0; end_id < 100; end_id++) {
        const sl_route route = {{end_id, 0}, engine(3)->self_id, SL_ROUTE_VIA | SL_ROUTE_DIRECT, 0};
        inject(2, 1, encode_relayed(whole_log(1), {entry_of(1, "load")}, route));
    }
    cluster.node(1).step(nullptr);
    EXPECT_EQ(engine(1)->logs->segments.used, 0u);
}

TEST_F(LogRelay, EntriesThatRepairBroughtFirstStillReachSubtree)
{
    start(16);
    const int relay = find_relay(1);
    ASSERT_EQ(set(1, "load", "1"), 0);
    ASSERT_EQ(set(1, "later", "1"), 0);
    for (const char *name : {"load", "later"})
        inject(1, relay, encode(entry_of(1, name)), SL_FRAME_GOSSIP);
    ASSERT_EQ(get(relay, 1, "load"), "1");
    EXPECT_TRUE(others_read_within(10 * kMs, 0, "1"));
}

TEST_F(LogRelay, DetourDoesNotLeadThroughWriter)
{
    start(4);
    const int relay = find_relay(1), child = trace_tree(1).lower_bound({relay, 0})->second;
    cluster.reachable = [&](int a, int b) {
        return std::minmax(a, b) != std::minmax(relay, child);
    };
    ASSERT_EQ(set(1, "load", "first"), 0);
    EXPECT_TRUE(others_read_within(200 * kMs, 0, "first"));
    cluster.run(5 * kS);
    ASSERT_EQ(set(1, "load", "later"), 0);
    EXPECT_TRUE(others_read_within(10 * kMs, 0, "later"));
}

TEST_F(LogRelay, BusyWriterDoesNotDelayQuietOne)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 100000; };
    start(8);
    set_many(2, "bulk", 10000);
    cluster.run(kS);
    ASSERT_EQ(set(1, "load", "1"), 0);
    EXPECT_TRUE(others_read_within(300 * kMs, 0, "1"));
    EXPECT_LT(key_count(1), 5000u);
}

TEST_F(LogRelay, SignedWriterDoesNotUseUpItsRelaysVerificationBudget)
{
    start(4, true);
    set_many(2, "bulk", 3000);
    cluster.run(kS);
    ASSERT_EQ(set(1, "load", "1"), 0);
    EXPECT_TRUE(others_read_within(300 * kMs, 0, "1"));
    EXPECT_LT(key_count(1), 3000u);
    EXPECT_GT(cluster.node(2).stats().state_throttle_delay_ns, 0u);
}
