// SPDX-License-Identifier: BSD-3-Clause
// The streams between neighbors, and their limits.
#include <utility>

#include "lib/host/service.h"
#include "tests/unit/gossip/log/log_fixture.h"

class LogStream : public LogCluster
{
  protected:
    // Overwrites node 1's 16-byte keys in turn.
    void write_for(int milliseconds, int writes_per_ms)
    {
        for (int i = 0; i < milliseconds * writes_per_ms; i++, written_++) {
            ASSERT_EQ(set(1, key("session/abc", 10000 + written_ % 10000), std::string(32, 'v')),
                      0);
            cluster.run(kMs / (uint64_t)writes_per_ms);
        }
    }
    // Starts a pair whose first node needs this long to send its keys.
    void start_with_backlog(int seconds)
    {
        cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 20000; };
        start(2);
        set_many(1, "key", 20 * seconds, 900);
    }
    void leave(int number)
    {
        ASSERT_EQ(sl_engine_leave(engine(number), cluster.now()), 0);
        await_leave(number);
    }
    void await_leave(int number)
    {
        cluster.node(number).step(nullptr);
        ASSERT_TRUE(
            cluster.run_until([&] { return cluster.node(number).stats().phase == SL_PHASE_LEFT; },
                              SL_LEAVE_NS_MAX + kS));
        cluster.pause(number);
    }

  private:
    int written_ = 0;
};

TEST_F(LogStream, IdleWriterReachesAllPeersInOneNetworkDelayPerHop)
{
    start(8);
    const uint64_t max_delay_ns = cluster.delay_ns * 3 / 2;
    for (const char *value : {"1", "2", "3"}) {
        ASSERT_EQ(set(1, "load", value), 0);
        cluster.run(3 * max_delay_ns);
        EXPECT_TRUE(all_read(1, "load", value));
        cluster.run(10 * kMs);
    }
}

TEST_F(LogStream, EachUpdateCostsAboutOneRecordPerReaderUnderLoad)
{
    start(3);
    uint64_t bytes = 0;
    cluster.tap = [&](const ClusterPacket &p) { bytes += p.bytes.size(); };
    write_for(250, 40);
    ASSERT_TRUE(converges(20 * kMs));
    EXPECT_LT(bytes, 2 * 10000 * sl_state_record_bytes(16, 32, false) * 1.2);
}

TEST_F(LogStream, WriterStaysWithinStateBandwidthLimit)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 300000; };
    start(3);
    const uint64_t before = cluster.node(1).sent_bytes;
    write_for(2000, 5);
    EXPECT_NEAR((double)(cluster.node(1).sent_bytes - before), 2 * 300000, 45000);
    EXPECT_TRUE(converges(5 * kS));
}

TEST_F(LogStream, BacklogAtLimitIsReportedAsThrottling)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 30000; };
    start(2);
    write_for(3000, 1);
    EXPECT_GE(cluster.node(1).stats().state_throttle_delay_ns, kS);
    cluster.run(10 * kS);
    EXPECT_EQ(cluster.node(1).stats().state_throttle_delay_ns, 0u);
}

TEST_F(LogStream, RevokedWriterReportsNoThrottlingAndResumesOnceReinstated)
{
    start(3);
    for (int round = 0; round < 2; round++) {
        engine(1)->is_revoked = true;
        write_for(1200, 1);
        EXPECT_EQ(cluster.node(1).stats().state_throttle_delay_ns, 0u);
        engine(1)->is_revoked = false;
        EXPECT_TRUE(converges(5 * kS));
    }
}

TEST_F(LogStream, StalledPeerDelaysNobodyAndGetsLittleTraffic)
{
    start(3);
    write_for(100, 20);
    cluster.pause(3);
    write_for(400, 20);
    cluster.run(5 * kMs);
    EXPECT_EQ(key_count(2), 10000u);
    size_t bytes = 0;
    for (const ClusterPacket &packet : cluster.node(3).backlog)
        bytes += packet.bytes.size();
    EXPECT_LT(bytes, cluster.node(1).config.bandwidth_limit);
    cluster.resume(3);
    EXPECT_TRUE(converges(kS));
}

TEST_F(LogStream, PeerThatAcknowledgesFalselyAffectsNoOtherPeer)
{
    start(3);
    cluster.pause(3);
    const uint32_t slot = sl_view_find(engine(1)->view, engine(3)->self_id, nullptr);
    for (int i = 0; i < 200; i++) {
        write_for(1, 10);
        for (const ClusterPacket &packet : std::exchange(cluster.node(3).backlog, {})) {
            const sl_stream_ack ack = {i % 2 == 0 ? UINT64_MAX : 0, i % 3 == 0 ? UINT32_MAX : 0,
                                       false};
            sl_stream_handle_ack(engine(1), slot, sl_be32_load(&packet.bytes[SL_HEADER_PROBE_AT]),
                                 &ack);
        }
    }
    cluster.run(5 * kMs);
    EXPECT_EQ(key_count(2), 2000u);
}

TEST_F(LogStream, LostLastFrameIsResent)
{
    start(2);
    write_for(10, 1);
    cluster.loss_percent = 100;
    ASSERT_EQ(set(1, "last", "x"), 0);
    cluster.loss_percent = 0;
    EXPECT_TRUE(reads_within(30 * kMs, 2, 1, "last", "x"));
}

TEST_F(LogStream, LossShrinksWindowHoweverLongAgoTheLastOneWas)
{
    start(2);
    write_for(10, 1);
    sl_stream &stream = engine(1)->logs->streams.all[0];
    stream.recovery_number = (uint16_t)(stream.sent_number - 40000);
    const uint16_t frames = stream.window.frames;
    cluster.loss_percent = 100;
    ASSERT_EQ(set(1, "last", "x"), 0);
    cluster.loss_percent = 0;
    ASSERT_TRUE(reads_within(30 * kMs, 2, 1, "last", "x"));
    EXPECT_LT(stream.window.frames, frames);
}

TEST_F(LogStream, ValueTooLargeForPathBlocksNoOtherKey)
{
    start(2);
    cluster.mtu = [](int, int) { return SL_FRAME_BYTES_MIN; };
    set_many(1, "before", 200);
    ASSERT_EQ(set(1, "large", std::string(1000, 'x')), 0);
    set_many(1, "after", 200);
    EXPECT_TRUE(cluster.run_until([&] { return key_count(2) == 400; }, 2 * kS));
    cluster.mtu = [](int, int) { return UINT32_MAX; };
    EXPECT_TRUE(converges(60 * kS));
}

TEST_F(LogStream, SaturatedLossyBottleneckCausesNoSuspicion)
{
    start(3);
    cluster.uplink_bytes_per_s = 1250000;
    cluster.loss_percent = 2;
    write_for(3000, 15);
    EXPECT_TRUE(converges(5 * kS));
    for (auto &[number, node] : cluster.nodes)
        EXPECT_EQ(sl_word_incarnation(node->word()),
                  sl_word_incarnation(node->engine->fast.initial_word))
            << number;
}

TEST_F(LogStream, TransfersThatShareSlowLinksKeepTheirQueuesShort)
{
    start(3);
    cluster.uplink_bytes_per_s = 250000;
    uint64_t free_ns[4] = {}, max_queue_ns = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        uint64_t &link_ns = free_ns[number_at(p.from)];
        link_ns = std::max(link_ns, cluster.now()) + p.bytes.size() * kS / 250000;
        max_queue_ns = std::max(max_queue_ns, link_ns - cluster.now());
    };
    for (int round = 0; round < 200; round++) {
        if (round == 20) /* after slow start */
            max_queue_ns = 0;
        for (int i = 0; i < 3 * 100; i++)
            ASSERT_EQ(
                set(1 + i % 3, key("k", (round * 300 + i) % 1500), std::string(1000, (char)round)),
                0);
        cluster.run(100 * kMs);
    }
    EXPECT_LT(max_queue_ns, 90 * kMs);
}

TEST_F(LogStream, TagsAndHealthOvertakeBacklog)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 100000; };
    start(8);
    set_many(1, "bulk", 5000);
    ASSERT_EQ(sl_service_set_failed_checks(engine(1), cluster.now(), "web", 3), 0);
    ASSERT_EQ(set(1, "tag/role", "cache"), 0);
    cluster.run(cluster.node(1).config.dissemination_ns);
    EXPECT_TRUE(all_read(1, "tag/role", "cache"));
    EXPECT_TRUE(all_read(1, "starling/service", "unhealthy web"));
    EXPECT_LT(key_count(2), 2500u);
}

TEST_F(LogStream, SignedWriterStaysWithinPeersCpuBudget)
{
    start(2, true);
    set_many(1, "key", 1000);
    EXPECT_TRUE(converges(2 * kS));
    EXPECT_EQ(drops(2, SL_DROP_CPU_BUDGET), 0u);
}

TEST_F(LogStream, LeaveDeliversBacklog)
{
    start(4);
    set_many(1, "key", 10000);
    leave(1);
    for (int reader = 2; reader <= 4; reader++)
        EXPECT_EQ(key_count(reader), 10000u);
    EXPECT_EQ(cluster.node(1).stats().leave_unconfirmed_changes, 0u);
}

TEST_F(LogStream, LeaveHandsBacklogToRelaysUnderSharedLimit)
{
    cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 0; };
    start(10);
    set_many(1, "key", 300);
    leave(1);
    cluster.run(5 * kS);
    for (int reader = 2; reader <= 10; reader++)
        EXPECT_EQ(key_count(reader), 300u) << reader;
    EXPECT_EQ(cluster.node(1).stats().leave_unconfirmed_changes, 0u);
}

TEST_F(LogStream, SlowReaderHoldsLeaveUpForLimitedTime)
{
    start_with_backlog(100);
    leave(1);
    EXPECT_GE(sl_engine_leave_duration_ns(engine(1)), SL_LEAVE_NS_MAX);
    EXPECT_LT(key_count(2), 2000u);
    EXPECT_GE(cluster.node(1).stats().leave_unconfirmed_changes, 2000 - key_count(2));
}

TEST_F(LogStream, PlannedRestartDoesNotOutlastItsGracePeriod)
{
    start_with_backlog(20);
    ASSERT_EQ(sl_engine_leave_for_restart(engine(1), cluster.now(), nullptr, 0), 0);
    await_leave(1);
    EXPECT_LT(sl_engine_leave_duration_ns(engine(1)), SL_RESTART_GRACE_NS);
    EXPECT_GT(cluster.node(1).stats().leave_unconfirmed_changes, 0u);
}

TEST_F(LogStream, LeaveWithCompleteCopiesIsPrompt)
{
    start(8, true);
    set_many(1, "key", 10);
    leave(1);
    EXPECT_LT(sl_engine_leave_duration_ns(engine(1)), kS);
    EXPECT_EQ(cluster.node(1).stats().leave_unconfirmed_changes, 0u);
}

TEST_F(LogStream, LeaveDoesNotAwaitCopyOfCrashedNeighbor)
{
    start(4);
    set_many(1, "key", 10);
    cluster.run(kS);
    cluster.kill(2);
    leave(1);
    EXPECT_LT(sl_engine_leave_duration_ns(engine(1)), 2 * kS);
    EXPECT_EQ(cluster.node(1).stats().leave_unconfirmed_changes, 0u);
}

TEST_F(LogStream, LeaveReportsChangesThatNeighborCannotStore)
{
    cluster.configure = [](sl_config &c) {
        if (strcmp(c.name, "n2") == 0)
            c.max_kv_member_keys = 10;
    };
    start(2);
    set_many(1, "key", 30);
    leave(1);
    EXPECT_LT(sl_engine_leave_duration_ns(engine(1)), SL_LEAVE_NS_MAX / 4);
    // A full store may also hold changes that it cannot verify.
    EXPECT_EQ(key_count(2), 10u);
    EXPECT_GE(cluster.node(1).stats().leave_unconfirmed_changes, 20u);
}

// n3 is cut off, so n2 ends up with the changes that n1 has for it.
class LeavingRelay : public LogStream
{
  protected:
    void SetUp() override
    {
        LogStream::SetUp();
        cluster.configure = [](sl_config &c) {
            c.max_pause_ns = 60 * kS;
            sl_config_derive(&c);
        };
        start(3);
        partition(3, 3);
        set_many(1, "key", 7);
        cluster.run(kS);
    }
};

TEST_F(LeavingRelay, ReportsUndeliveredChangesOfDepartedWriter)
{
    leave(1);
    leave(2);
    EXPECT_EQ(cluster.node(2).stats().leave_unconfirmed_changes, 7u);
}

TEST_F(LeavingRelay, DoesNotReportChangesOfLiveWriter)
{
    leave(2);
    EXPECT_EQ(cluster.node(2).stats().leave_unconfirmed_changes, 0u);
}

TEST_F(LogStream, LeaveAfterAllPeersDiedReportsItsChanges)
{
    start(2);
    cluster.pause(2);
    ASSERT_TRUE(sees_death(1, 2));
    set_many(1, "key", 3);
    leave(1);
    EXPECT_EQ(cluster.node(1).stats().leave_unconfirmed_changes, 3u);
}

TEST_F(LogStream, LeaveBeforeJoinReportsItsChanges)
{
    start(1);
    cluster.pause(1);
    join(2, 1);
    set_many(2, "key", 3);
    leave(2);
    EXPECT_EQ(cluster.node(2).stats().leave_unconfirmed_changes, 3u);
}

TEST_F(LogStream, LeaveReportsChangesThatNoPeerAcknowledged)
{
    start(3);
    set_many(1, "delivered", 10);
    cluster.run(kS);
    partition(1, 1);
    set_many(1, "lost", 7);
    leave(1);
    EXPECT_EQ(cluster.node(1).stats().leave_unconfirmed_changes, 7u);
}
