/* SPDX-License-Identifier: BSD-3-Clause */
/* Load shedding in the fast path near the bandwidth limit. */
#include "lib/base/meter.h"
#include "lib/fastpath/predicted_ping.h"
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

TEST_F(FastPath, SyncRequestsAreDroppedAboveHalfOfBandwidthLimit)
{
    fast.bandwidth_limit = 20000;
    uint32_t served = 0, bytes = 0;
    for (int i = 0; i < 100; i++) {
        Bytes request = sync(SL_FRAME_SYNC_REQUEST, A, 0, UINT64_MAX, 0) + pad(40);
        bool yes = run(request) == SL_VERDICT_REPLY;
        served += yes;
        bytes += yes ? (uint32_t)request.size() + io.length_bytes : 0;
    }
    EXPECT_GT(served, 5u);
    EXPECT_LE(bytes, 10000u);
    EXPECT_EQ(counters.drops[SL_DROP_BANDWIDTH_LIMIT], 100 - served);
    now += SECOND + SL_METER_INTERVAL_NS;
    EXPECT_EQ(run(sync(SL_FRAME_SYNC_REQUEST, A, 0, UINT64_MAX, 0)), SL_VERDICT_REPLY);
}

TEST_F(FastPath, UnvalidatedSyncRequestsAreDroppedFirst)
{
    fast.bandwidth_limit = 20000;
    sl_meter_add(&lane.meter, now, 5500);
    for (uint64_t sender : {A, NON_MEMBER}) {
        Bytes request = sync(SL_FRAME_SYNC_REQUEST, sender, 0, UINT64_MAX, 0) + pad(500);
        EXPECT_EQ(run(request) == SL_VERDICT_REPLY, sender == A);
    }
}

TEST_F(FastPath, KvTrafficDoesNotStarveSyncRequests)
{
    fast.bandwidth_limit = 20000;
    sl_meter_add(&lane.meter, now, 13000);
    for (uint32_t kv_sixteenths : {0, 7}) {
        fast.kv_sixteenths = kv_sixteenths;
        for (uint64_t sender : {NON_MEMBER, A}) {
            Bytes request = sync(SL_FRAME_SYNC_REQUEST, sender, 0, UINT64_MAX, 0) + pad(500);
            EXPECT_EQ(run(request) == SL_VERDICT_REPLY, kv_sixteenths != 0);
        }
    }
}

TEST_F(FastPath, NearBandwidthLimitDropsPingReqButAcksPing)
{
    fast.bandwidth_limit = 20000;
    sl_meter_add(&lane.meter, now, 11500);
    EXPECT_EQ(run(probe(SL_FRAME_PING_REQ, A, B, A)), SL_VERDICT_RELAY);
    sl_meter_add(&lane.meter, now, 700);
    expect_drop(probe(SL_FRAME_PING_REQ, A, B, A), SL_DROP_BANDWIDTH_LIMIT);
    EXPECT_EQ(run(ping()), SL_VERDICT_REPLY);
    EXPECT_EQ(run(probe(SL_FRAME_ACK, B, B, A)), SL_VERDICT_RELAY)
        << "an accepted relay is completed";
}

/* One member must not be able to exhaust the shared bandwidth limit. */
TEST_F(FastPath, FloodingMemberIsTemporarilyRateLimited)
{
    fast.bandwidth_limit = 20000;
    uint32_t accepted = 0;
    for (int i = 0; i < 100; i++)
        accepted += run(gossip() + pad(500)) == SL_VERDICT_DONE;
    EXPECT_EQ(counters.drops[SL_DROP_SENDER_RATE_LIMIT], 100 - accepted);
    EXPECT_GT(accepted, 25u);
    EXPECT_LT(accepted, 40u);
    EXPECT_EQ(run(ping()), SL_VERDICT_REPLY) << "its probes are answered";
    from = v4(2);
    EXPECT_EQ(run(gossip(B) + pad(500)), SL_VERDICT_DONE);
    from = v4(1);
    now += 2 * SECOND;
    EXPECT_EQ(run(gossip() + pad(500)), SL_VERDICT_DONE);
}

/* The frames carry A's ID but come from another address. */
TEST_F(FastPath, SpoofedFramesDoNotConsumeMemberQuota)
{
    fast.bandwidth_limit = 20000;
    from = v4(50);
    for (int i = 0; i < 100; i++)
        run(gossip() + pad(500));
    from = v4(1);
    EXPECT_EQ(run(gossip() + pad(500)), SL_VERDICT_DONE);
    EXPECT_EQ(counters.drops[SL_DROP_SENDER_RATE_LIMIT], 0u);
}

TEST_F(FastPath, LanesShareBandwidthLimitEvenly)
{
    uint32_t served[2] = {};
    for (uint8_t lanes : {1, 4}) {
        sl_lane_init(&lane, 3, lanes, &counters);
        fast.bandwidth_limit = 100000;
        for (int i = 0; i < 200; i++)
            served[lanes == 4] +=
                run(sync(SL_FRAME_SYNC_REQUEST, A, 0, UINT64_MAX, 0)) == SL_VERDICT_REPLY;
    }
    EXPECT_GT(served[1], 0u);
    EXPECT_LE(4 * served[1], served[0]);
}

TEST_F(FastPath, AcksOmitRumorsAboveHalfOfBandwidthLimit)
{
    fast.bandwidth_limit = 20000;
    for (int i = 0; sl_meter_sum(&lane.meter, now) + sl_meter_sum(&lane.excess, now) < 11000; i++) {
        publish({accuse(B, word(2, SL_SUSPECT), A)});
        Bytes f = ping();
        f[SL_HEADER_PROBE_AT + 3] = (uint8_t)i; /* the low byte of the probe number */
        ASSERT_EQ(run(f), SL_VERDICT_REPLY);
    }
    EXPECT_EQ(io.length_bytes, PROBE_BYTES);
}

TEST_F(FastPath, PingsQueuedDuringPauseGetTwoAcksPerMember)
{
    const auto replies = [&](uint64_t sender, uint32_t host) {
        uint32_t count = 0;
        from = v4(host);
        for (uint8_t i = 0; i < 6; i++) {
            Bytes f = ping(sender);
            f[SL_HEADER_PROBE_AT + 3] = i; /* the low byte of the probe number */
            count += run(f) == SL_VERDICT_REPLY;
        }
        return count;
    };
    EXPECT_EQ(replies(A, 1), 6u);
    now += SECOND / 2;
    EXPECT_EQ(replies(A, 1), 6u) << "the pause was short";
    now += 2 * SECOND;
    EXPECT_EQ(replies(A, 1), 2u);
    EXPECT_EQ(replies(B, 2), 2u);
    EXPECT_EQ(counters.drops[SL_DROP_BANDWIDTH_LIMIT], 0u) << "that would be an alarm";
    EXPECT_EQ(counters.drops[SL_DROP_PING_REDUNDANT], 8u);
    now += SECOND / 50;
    EXPECT_EQ(replies(A, 1), 6u) << "the queue is empty by now";
    for (int pause = 0; pause < 1000; pause++) {
        now += 2 * SECOND;
        ASSERT_EQ(replies(A, 1), 2u) << "each pause counts anew";
    }
}

TEST_F(FastPath, RelayedAndSpoofedPingsDoNotConsumeAckQuotaAfterPause)
{
    run(ping());
    now += 2 * SECOND;
    for (int i = 0; i < 3; i++) {
        from = v4(200);
        run(ping(A));
        from = v4(1);
        EXPECT_EQ(run(probe(SL_FRAME_PING, A, SELF, B)), SL_VERDICT_REPLY);
    }
    EXPECT_EQ(run(ping(A)), SL_VERDICT_REPLY);
}

TEST_F(FastPath, RelayedPingsQueuedDuringPauseGetThreeAcksPerProber)
{
    run(ping());
    now += 2 * SECOND;
    uint32_t replies = 0;
    for (uint8_t i = 0; i < 6; i++) {
        Bytes f = probe(SL_FRAME_PING, A, SELF, B);
        f[SL_HEADER_PROBE_AT + 3] = i;
        replies += run(f) == SL_VERDICT_REPLY;
    }
    EXPECT_EQ(replies, 3u);
}

TEST_F(FastPath, PingBacklogAfterPauseBypassesPredictedPath)
{
    sl_predicted predicted = {};
    const auto is_predicted_after = [&](uint64_t ns) {
        sl_predicted_begin_burst(&predicted, &fast, &lane, now += ns);
        return sl_predicted_has_budget(&predicted, PROBE_BYTES);
    };
    EXPECT_TRUE(is_predicted_after(0));
    EXPECT_FALSE(is_predicted_after(2 * SECOND));
    EXPECT_TRUE(is_predicted_after(SECOND / 50));
}

TEST_F(FastPath, PingRelayedFromAnotherZoneIsAckedBeyondNormalAckLimit)
{
    const Bytes relayed = probe(SL_FRAME_PING, B, SELF, A);
    fast.bandwidth_limit = 20000;
    sl_meter_add(&lane.meter, now, 5000);
    sl_meter_add(&lane.acks[SL_PING_ANY], now, fast.bandwidth_limit / 32);
    from = v4(2);
    EXPECT_EQ(run(relayed), SL_VERDICT_REPLY);
    EXPECT_EQ(run(relayed), SL_VERDICT_REPLY);
    EXPECT_EQ(run(relayed), SL_VERDICT_DONE);
    zones[sl_view_find(fast.view, B, nullptr)] = 1;
    EXPECT_EQ(run(relayed), SL_VERDICT_REPLY) << "this may be the only working return path";
}

TEST_F(FastPath, ProbeRetriesGetAtMostThreeAcksUnderLoad)
{
    Bytes direct = probe(SL_FRAME_PING, A, SELF, A), relayed = probe(SL_FRAME_PING, B, SELF, A);
    fast.bandwidth_limit = 20000;
    for (int i = 0; i < 3; i++)
        EXPECT_EQ(run(direct), SL_VERDICT_REPLY) << "below the limit";
    sl_meter_add(&lane.meter, now, 5000);
    sl_meter_add(&lane.acks[SL_PING_ANY], now, fast.bandwidth_limit / 32);
    EXPECT_EQ(run(direct), SL_VERDICT_REPLY);
    EXPECT_EQ(run(direct), SL_VERDICT_DONE);
    from = v4(2);
    EXPECT_EQ(run(relayed), SL_VERDICT_REPLY) << "the direct return path may be down";
    EXPECT_EQ(run(relayed), SL_VERDICT_REPLY);
    EXPECT_EQ(run(relayed + left(B, word(3, SL_LEFT))), SL_VERDICT_DONE);
    EXPECT_EQ(engine_records().size(), 1u) << "piggybacked updates are still processed";
    EXPECT_EQ(counters.drops[SL_DROP_BANDWIDTH_LIMIT], 0u);
    EXPECT_EQ(counters.drops[SL_DROP_PING_REDUNDANT], 2u);
    from = v4(1);
    direct[SL_HEADER_PROBE_AT + 3] ^= 1;
    EXPECT_EQ(run(direct), SL_VERDICT_REPLY) << "another probe";
}

/* With packet loss, two ACKs per probe would be too few. */
TEST_F(FastPath, RelayedPingsAreStillAckedUnderUnrelatedLoad)
{
    fast.bandwidth_limit = 50000;
    sl_meter_add(&lane.meter, now, 20000);
    from = v4(2);
    for (int i = 0; i < 10; i++)
        EXPECT_EQ(run(probe(SL_FRAME_PING, B, SELF, A)), SL_VERDICT_REPLY) << i;
}

/* A node that stopped sending ACKs would be declared dead. */
TEST_F(FastPath, SomePingsAreStillAckedWhenInboundTrafficExceedsBandwidthLimit)
{
    fast.bandwidth_limit = 20000;
    sl_meter_add(&lane.meter, now, 40000);
    Bytes request = ping();
    uint32_t served = 0;
    for (uint8_t i = 0; i < 100; i++) {
        request[SL_HEADER_PROBE_AT + 3] = i; /* the low byte of the probe number */
        served += run(request) == SL_VERDICT_REPLY;
    }
    EXPECT_GT(served, 20000u / 8 / PROBE_BYTES);
    EXPECT_LT(served, 20000u / 4 / PROBE_BYTES);
}

TEST_F(FastPath, ExhaustedAckReserveAllowsOneAckPerMemberPerSecond)
{
    Bytes of_a = ping(A), of_b = probe(SL_FRAME_PING, A, SELF, B);
    Bytes reconnect = probe(SL_FRAME_PING, B, SELF, B, word(9, SL_DEAD));
    fast.bandwidth_limit = 20000;
    sl_meter_add(&lane.meter, now, 12000);
    from = v4(2);
    EXPECT_EQ(run(reconnect), SL_VERDICT_REPLY) << "below the limit";
    sl_meter_add(&lane.acks[SL_PING_ANY], now, 20000 * 3 / 16 - PROBE_BYTES);
    from = v4(1);
    EXPECT_EQ(run(of_a), SL_VERDICT_REPLY);
    of_a[SL_HEADER_PROBE_AT + 3] ^= 1;
    EXPECT_EQ(run(of_a), SL_VERDICT_DONE) << "another probe of the same member";
    from = v4(2);
    EXPECT_EQ(run(of_b), SL_VERDICT_REPLY);
    EXPECT_EQ(run(reconnect), SL_VERDICT_DONE);
    EXPECT_TRUE(io.to_engine && input->urgent) << "but the accusation must be refuted";
    now += 2 * SECOND;
    sl_meter_add(&lane.meter, now, 13000);
    sl_meter_add(&lane.acks[SL_PING_ANY], now, 20000 * 3 / 16);
    from = v4(1);
    EXPECT_EQ(run(of_a), SL_VERDICT_REPLY);
}

} // namespace
