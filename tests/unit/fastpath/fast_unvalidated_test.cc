/* SPDX-License-Identifier: BSD-3-Clause */
/* Limits on unvalidated senders, which have not yet replied from their current address. */
#include "lib/base/meter.h"
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

constexpr uint32_t BANDWIDTH_LIMIT = 50000; // bytes per second, as in the wan profile

class UnvalidatedSenders : public FastPath
{
  protected:
    void SetUp() override
    {
        FastPath::SetUp();
        fast.bandwidth_limit = BANDWIDTH_LIMIT;
    }

    uint64_t charged()
    {
        return sl_meter_sum(&lane.meter, now);
    }

    /* Receives PINGs from unknown senders. Returns the total size of the ACKs. */
    uint32_t ping_flood(uint32_t count)
    {
        uint32_t bytes = 0;
        from = v4(200);
        for (uint32_t i = 0; i < count; i++)
            bytes += run(ping(NON_MEMBER + i)) == SL_VERDICT_REPLY ? io.length_bytes : 0;
        from = v4(1);
        return bytes;
    }

    /* Adds a member with an unvalidated address and makes it the source of later frames. */
    void add_unvalidated(uint64_t id, uint32_t host)
    {
        adds_validated = false;
        add(id, word(1, SL_ALIVE), host);
        from = v4(host);
    }
};

TEST_F(UnvalidatedSenders, DroppedFramesAreNotChargedToBandwidthBudget)
{
    Bytes other = ping();
    other[4] ^= 1;
    for (int i = 0; i < 1000; i++) {
        expect_drop(other, SL_DROP_CLUSTER_MISMATCH);
        expect_drop(Bytes(60, 0xff), SL_DROP_WIRE_TRUNCATED);
        expect_drop(probe(SL_FRAME_PING, A, B, A), SL_DROP_TARGET_MISMATCH);
        expect_drop(gossip() + Bytes(25, 0xff), SL_DROP_RECORD_MALFORMED);
    }
    EXPECT_EQ(charged(), 0u);
    EXPECT_EQ(counters.charged_bytes + counters.unvalidated_bytes, 0u);
}

TEST_F(UnvalidatedSenders, PingFloodIsLimitedAndDoesNotStarveMembers)
{
    uint32_t ack_bytes = ping_flood(12500);
    EXPECT_LE(charged(), BANDWIDTH_LIMIT / 4 + 2 * PROBE_BYTES);
    EXPECT_GT(counters.unvalidated_bytes, 90u * BANDWIDTH_LIMIT / 4);
    EXPECT_LE(ack_bytes, BANDWIDTH_LIMIT / 4);
    EXPECT_GT(counters.drops[SL_DROP_UNVALIDATED_LIMIT], 10000u);
    EXPECT_EQ(counters.drops[SL_DROP_UNVALIDATED_LIMIT] + counters.pings_answered, 12500u);
    for (int i = 0; i < 20; i++) {
        Bytes of_member = ping();
        of_member[SL_HEADER_PROBE_AT + 3] = (uint8_t)i;
        EXPECT_EQ(run(of_member), SL_VERDICT_REPLY);
    }
}

TEST_F(UnvalidatedSenders, PingFloodDoesNotBlockJoiners)
{
    ping_flood(12500);
    from = v4(201);
    EXPECT_EQ(run(sync(SL_FRAME_SYNC_REQUEST, NON_MEMBER, NON_MEMBER, NON_MEMBER, 0) + pad(472)),
              SL_VERDICT_REPLY);
}

TEST_F(UnvalidatedSenders, SyncRepliesAreLimitedToShareOfBandwidth)
{
    uint32_t bytes = 0;
    for (uint32_t i = 0; i < 500; i++) {
        from = v4(200 + i % 50);
        Bytes request = sync(SL_FRAME_SYNC_REQUEST, NON_MEMBER, 0, UINT64_MAX, 0) + pad(472);
        /* A reply can be as large as its request. */
        bytes += run(request) == SL_VERDICT_REPLY ? (uint32_t)request.size() : 0;
    }
    EXPECT_GT(bytes, BANDWIDTH_LIMIT / 8);
    EXPECT_LE(bytes, BANDWIDTH_LIMIT * 3 / 16);
}

TEST_F(UnvalidatedSenders, SyncTrafficOutsideBandwidthBudgetIsCountedSeparately)
{
    Bytes request = sync(SL_FRAME_SYNC_REQUEST, NON_MEMBER, 0, UINT64_MAX, 0) + pad(472);
    from = v4(200);
    ASSERT_EQ(run(request), SL_VERDICT_REPLY);
    EXPECT_EQ(counters.served_bytes, 0u) << "it is charged";
    ping_flood(12500);
    from = v4(200);
    uint64_t before = counters.served_bytes;
    ASSERT_EQ(run(request), SL_VERDICT_REPLY);
    EXPECT_EQ(counters.served_bytes - before, request.size() + io.length_bytes);
    EXPECT_LE(counters.served_bytes, BANDWIDTH_LIMIT * 10 / 16);
}

// Hundreds of joiners gossip to the few members that have answered them.
TEST_F(UnvalidatedSenders, GossipFromKnownMemberDuringFloodIsCountedInServedBytes)
{
    ping_flood(12500);
    const uint64_t before = counters.served_bytes;
    from = v4(200);
    run(gossip(NON_MEMBER));
    EXPECT_EQ(counters.served_bytes, before) << "no member has sent it";
    add_unvalidated(NON_MEMBER, 200);
    ASSERT_EQ(run(gossip(NON_MEMBER)), SL_VERDICT_DONE);
    EXPECT_EQ(counters.served_bytes - before, gossip(NON_MEMBER).size());
    run(probe(SL_FRAME_NACK, NON_MEMBER, A, SELF));
    EXPECT_EQ(counters.served_bytes - before, gossip(NON_MEMBER).size()) << "only gossip counts";
}

TEST_F(UnvalidatedSenders, EngineIsToldHowManyBytesBypassedBandwidthBudget)
{
    Bytes reply = sync(SL_FRAME_SYNC, NON_MEMBER, 0, UINT64_MAX, 7);
    from = v4(200);
    ASSERT_EQ(run(reply), SL_VERDICT_DONE);
    EXPECT_EQ(input->uncharged_bytes, 0u);
    ping_flood(12500);
    from = v4(200);
    ASSERT_EQ(run(reply), SL_VERDICT_DONE);
    EXPECT_EQ(input->uncharged_bytes, reply.size());
    from = v4(1);
    ASSERT_EQ(run(sync(SL_FRAME_SYNC, A, 0, UINT64_MAX, 7)), SL_VERDICT_DONE);
    EXPECT_EQ(input->uncharged_bytes, 0u) << "a member's";
}

TEST_F(UnvalidatedSenders, FloodSlowsButDoesNotStopMemberSyncs)
{
    Bytes of_member = sync(SL_FRAME_SYNC_REQUEST, A, 0, UINT64_MAX, 0);
    auto served = [&](bool flooded) {
        sl_lane_init(&lane, 0, 1, &counters);
        if (flooded)
            ping_flood(12500);
        uint32_t count = 0;
        while (run(of_member) == SL_VERDICT_REPLY)
            count++;
        return count;
    };
    uint32_t calm = served(false), flooded = served(true);
    EXPECT_LT(flooded, calm / 3) << "more than what the flood was charged";
    EXPECT_GT(flooded, calm / 16);
}

TEST_F(UnvalidatedSenders, GossipDoesNotValidateAddress)
{
    publish({accuse(B, word(2, SL_SUSPECT), A), accuse(A, word(2, SL_SUSPECT), B)});
    add_unvalidated(NON_MEMBER, 50);
    run(ping(NON_MEMBER));
    EXPECT_EQ(io.length_bytes, PROBE_BYTES);
    EXPECT_EQ(run(pull(NON_MEMBER)), SL_VERDICT_DONE);
    Bytes request = sync(SL_FRAME_SYNC_REQUEST, NON_MEMBER, 0, UINT64_MAX, 0);
    if (run(request) == SL_VERDICT_REPLY) {
        EXPECT_LE(io.length_bytes, request.size());
    }
}

TEST_F(UnvalidatedSenders, ValidatedAddressIsExemptFromAmplificationLimit)
{
    publish({accuse(B, word(2, SL_SUSPECT), A)});
    add_unvalidated(NON_MEMBER, 50);
    sl_view_mark_validated(view, sl_view_find(view, NON_MEMBER, nullptr));
    run(ping(NON_MEMBER));
    EXPECT_GT(io.length_bytes, PROBE_BYTES);
    from = v4(51);
    publish({accuse(B, word(2, SL_SUSPECT), A)});
    run(ping(NON_MEMBER));
    EXPECT_EQ(io.length_bytes, PROBE_BYTES) << "from another address";
}

TEST_F(UnvalidatedSenders, PingReqIsRelayedOnlyIfPadded)
{
    add_unvalidated(NON_MEMBER, 50);
    expect_drop(probe(SL_FRAME_PING_REQ, NON_MEMBER, B, NON_MEMBER), SL_DROP_SENDER_UNVALIDATED);
    Bytes padded = probe(SL_FRAME_PING_REQ, NON_MEMBER, B, NON_MEMBER) +
                   pad(SL_PING_REQ_PADDED_BYTES - PROBE_BYTES);
    EXPECT_EQ(run(padded), SL_VERDICT_RELAY);
    EXPECT_EQ(io.length_bytes, PROBE_BYTES);
    from = v4(51);
    expect_drop(padded, SL_DROP_SENDER_UNVALIDATED);
}

TEST_F(UnvalidatedSenders, UnknownMembersAndStaleGossipAreCounted)
{
    EXPECT_EQ(run(gossip() + accuse(0xdddd, word(2, SL_SUSPECT), A)), SL_VERDICT_DONE);
    EXPECT_EQ(counters.drops[SL_DROP_MEMBER_UNKNOWN], 1u);
    EXPECT_EQ(counters.gossip_stale, 1u);
}

} // namespace
