// SPDX-License-Identifier: BSD-3-Clause
// Node 3 takes all that it can of what node 2 shares among its peers, and node 1 must not suffer.
#include "lib/store/view/view.h"
#include "tests/unit/gossip/log/log_fixture.h"

class LogShares : public LogCluster
{
  protected:
    // Runs `attack` every interval until the condition holds, or the limit has passed.
    bool holds_during(
        uint64_t limit_ns, uint64_t interval_ns, const std::function<void()> &attack,
        const std::function<bool()> &condition = [] { return false; })
    {
        for (uint64_t waited_ns = 0; waited_ns < limit_ns && !condition();
             waited_ns += interval_ns) {
            attack();
            cluster.run(interval_ns);
        }
        return condition();
    }
    void drop_if(const std::function<bool(const ClusterPacket &)> &is_lost)
    {
        cluster.tap = [this, is_lost](const ClusterPacket &p) {
            cluster.loss_percent = is_lost(p) ? 100 : 0;
        };
    }
    // Asks node 2 to pass a new entry of node 3 on to a member that need not be its neighbor.
    void request_detour(int target)
    {
        ASSERT_EQ(set(3, "detour", std::to_string(cluster.now() + (uint64_t)target)), 0);
        const sl_state_record entry = entry_of(3, "detour");
        const uint64_t id = engine(target)->self_id;
        sl_range range = whole_log(3);
        range.after = range.head.newest - 1;
        inject(
            3, 2,
            encode_relayed(range, {entry}, {{id + 1, 0}, id, SL_ROUTE_VIA | SL_ROUTE_DIRECT, 0}));
    }
    void claim_to_be_ahead_of(int writer)
    {
        sl_audit audit = {};
        audit.head = engine(writer)->logs->own->head;
        audit.head.newest++;
        Bytes record(SL_AUDIT_BYTES);
        sl_audit_write(record.data(), &audit);
        inject(3, 2, record);
    }
};

TEST_F(LogShares, RangesThatAreFilledWhileQueuedAreNotAmplified)
{
    start(3);
    bool is_held_up = true;
    size_t received_bytes = 0, relayed_bytes = 0;
    drop_if([&](const ClusterPacket &p) {
        const int from = number_at(p.from);
        relayed_bytes += from == 2 && has_relay(p) ? p.bytes.size() : 0;
        return is_log_frame(p) && (from == 3 || (from == 2 && is_held_up));
    });
    const auto send = [&](const Bytes &records) {
        received_bytes += SL_HEADER_BYTES + records.size();
        inject(3, 2, records);
        cluster.run(kMs);
    };
    set_many(3, "key", 100, 1000);
    const uint64_t id = engine(1)->self_id;
    for (int i = 1; i <= 32; i++) {
        const sl_route route = {{id + (uint64_t)i, 0}, id, SL_ROUTE_VIA | SL_ROUTE_DIRECT, 0};
        send(encode_relayed(whole_log(3), {entry_of(3, key("key", 100 - i))}, route));
    }
    for (int i = 0; i < 100 - 32; i++)
        send(encode_relayed(2, whole_log(3), {entry_of(3, key("key", i))}));
    ASSERT_EQ(key_count(2), 100u);
    is_held_up = false;
    cluster.run(3 * kS);
    EXPECT_LT(relayed_bytes, received_bytes * 3 / 2);
}

TEST_F(LogShares, DetoursLeaveHalfOfStreamsToNeighbors)
{
    const int count = SL_STREAMS_MAX / 2 + 12;
    start(count);
    const auto is_log_from = [](const ClusterPacket &p, int from) {
        return is_log_frame(p) && number_at(p.from) == from;
    };
    drop_if([&](const ClusterPacket &p) { return is_log_from(p, 3); });
    for (int target = 4; target <= count; target++) {
        request_detour(target);
        cluster.run(5 * kMs);
    }
    const sl_streams &streams = engine(2)->logs->streams;
    ASSERT_GT(streams.count, SL_STREAMS_MAX / 2u) << "these streams are idle";
    for (int target = 4; target <= count; target++)
        request_detour(target);
    cluster.node(2).step(nullptr);
    const auto is_busy = [](const sl_stream &s) { return s.queued.count + s.in_flight.count > 0; };
    EXPECT_EQ(std::count_if(streams.all, streams.all + streams.count, is_busy), SL_STREAMS_MAX / 2);
}

TEST_F(LogShares, SourceThatStallsPullsOfAllLogsDelaysNoOtherPullForLong)
{
    const int count = 30;
    start(count);
    for (int writer = 3; writer <= count; writer++)
        ASSERT_EQ(set(writer, "load", "1"), 0);
    ASSERT_TRUE(converges(kS));
    drop_if([](const ClusterPacket &p) {
        return is_log_frame(p) && number_at(p.to) == 2 && (number_at(p.from) == 3 || has_relay(p));
    });
    uint32_t max_pulled_frames = 0;
    const auto stall = [&] {
        for (int writer = 3; writer <= count; writer++)
            claim_to_be_ahead_of(writer);
        max_pulled_frames = std::max(max_pulled_frames, engine(2)->logs->pulled_frames);
    };
    holds_during(kS, 50 * kMs, stall);
    EXPECT_GT(max_pulled_frames, SL_WINDOW_FRAMES_MAX / 2u);
    const uint32_t before = key_count(2);
    set_many(1, "key", 500);
    EXPECT_TRUE(
        holds_during(8 * kS, 50 * kMs, stall, [&] { return key_count(2) == before + 500; }));
}

TEST_F(LogShares, RequestFloodLeavesStreamsMostOfTxLimit)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 200000; };
    start(3);
    set_many(2, "old", 100, 900);
    ASSERT_TRUE(converges(5 * kS));
    const sl_position position = {engine(2)->self_id, 0, 0, UINT16_MAX, SL_FRAME_BYTES};
    Bytes request(SL_POSITION_BYTES);
    sl_position_write(request.data(), &position);
    size_t served_bytes = 0, relayed_bytes = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        if (is_log_frame(p) && number_at(p.from) == 2)
            (has_relay(p) ? relayed_bytes : served_bytes) += p.bytes.size();
    };
    set_many(2, "new", 1000, 900);
    holds_during(3 * kS, kMs, [&] { inject(3, 2, request); });
    EXPECT_GT(served_bytes, 0u);
    EXPECT_GT(relayed_bytes, 2 * served_bytes);
}

TEST_F(LogShares, PollFloodLeavesStreamsMostOfTxLimit)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 80000; };
    start(3);
    Bytes poll(SL_STREAM_ACK_BYTES);
    sl_stream_write(poll.data(), SL_STREAM_IS_POLL | SL_STREAM_WANTS_ACK, SL_STREAM_ACK_BYTES);
    size_t acked_bytes = 0, relayed_bytes = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        if (is_log_frame(p) && number_at(p.from) == 2)
            (has_relay(p) ? relayed_bytes : acked_bytes) += p.bytes.size();
    };
    set_many(2, "new", 1000, 900);
    holds_during(3 * kS, kMs, [&] { inject(3, 2, poll); });
    EXPECT_GT(acked_bytes, 0u);
    EXPECT_GT(relayed_bytes, 3 * 80000 / 2u);
}

TEST_F(LogShares, SenderThatIgnoresPausesLeavesOthersTheirPartOfRxLimit)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 200000; };
    start(3);
    set_many(3, "big", 1, 900);
    const Bytes frame = encode_relayed(2, whole_log(3), {entry_of(3, "big0")});
    const auto flood = [&] { inject(3, 2, frame); };
    holds_during(kS, kMs, flood);
    set_many(1, "key", 200, 900);
    EXPECT_TRUE(holds_during(5 * kS, kMs, flood, [&] { return key_count(2) == 201; }));
}

TEST_F(LogShares, ForgeriesDoNotUseUpVerificationBudgetOfTheirAllegedWriter)
{
    start(3, true);
    ASSERT_EQ(set(1, "load", "1"), 0);
    sl_state_record forged = entry_of(1, "load");
    forged.word += 1u << SL_ITEM_STATUS_BITS;
    const Bytes frame = encode_relayed(2, whole_log(1), {forged});
    const auto flood = [&] { inject(3, 2, frame); };
    holds_during(2 * kS, kMs / 4, flood);
    EXPECT_GT(drops(2, SL_DROP_CPU_BUDGET), 0u);
    set_many(1, "key", 200);
    EXPECT_TRUE(holds_during(kS, kMs / 4, flood, [&] { return key_count(2) == 201; }));
}
