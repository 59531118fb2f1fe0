/* SPDX-License-Identifier: BSD-3-Clause */
/* When a worker seals its reply with the pair key, and when with the cluster key. */
#include "tests/unit/crypto/seal_fixture.h"
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

struct FastPathPairKeys : FastPath {
    seal_test::PairNode self{SELF, GENERATION, 77, 3};
    seal_test::PairNode a{A, GENERATION}, b{B, GENERATION};

    void SetUp() override
    {
        FastPath::SetUp();
        lane.seal = &self.seal;
        self.share(A, 1);
        a.share(SELF, 1);
        self.share(B, 2);
        b.share(SELF, 2);
    }

    static Bytes sealed(seal_test::Node &from, Bytes frame, uint64_t to_id)
    {
        sl_seal_encrypt(&from.seal, frame.data(), (uint32_t)frame.size(), to_id, 0);
        return frame;
    }

    static Bytes with_either_flag(Bytes frame)
    {
        sl_probe_set_pair_key_flag(frame.data(), true);
        return frame;
    }

    bool uses_pair_key() const
    {
        return (io.bytes[SL_HEADER_LANE_AT] & SL_LANE_PAIR) != 0;
    }

    /* Returns the last transmitted frame, as decrypted by `node`. */
    Bytes opened_by(seal_test::Node &node) const
    {
        Bytes opened;
        EXPECT_EQ(node.receive(Bytes(io.bytes, io.bytes + io.length_bytes), &opened),
                  SL_DROP_COUNT);
        return opened;
    }
};

TEST_F(FastPathPairKeys, PairKeyPingGetsPairKeyAck)
{
    for (int i = 0; i < 3; i++) {
        ASSERT_EQ(run(sealed(a, ping(), SELF)), SL_VERDICT_REPLY);
        EXPECT_TRUE(uses_pair_key());
        EXPECT_EQ(opened_by(a)[SL_HEADER_TYPE_AT], SL_FRAME_ACK);
    }
}

TEST_F(FastPathPairKeys, PingWithHasPairKeyFlagGetsPairKeyAck)
{
    ASSERT_EQ(run(sealed(a, with_either_flag(ping()), SELF)), SL_VERDICT_REPLY);
    EXPECT_TRUE(uses_pair_key());
    const Bytes ack = opened_by(a);
    EXPECT_NE(sl_be32_load(&ack[SL_HEADER_PROBE_AT]) & SL_PROBE_HAS_PAIR_KEY, 0u);
}

/*
 * An attacker with the cluster key impersonates A to obtain a pairwise ACK, which it could replay
 * to A later.
 */
TEST_F(FastPathPairKeys, ClusterKeyProbeCannotObtainPairKeyReply)
{
    ASSERT_EQ(run(sealed(a, ping(), 0)), SL_VERDICT_REPLY);
    EXPECT_FALSE(uses_pair_key());
    ASSERT_EQ(run(sealed(a, probe(SL_FRAME_PING_REQ, A, B, A), 0)), SL_VERDICT_RELAY);
    EXPECT_FALSE(uses_pair_key());
    EXPECT_NE(io.bytes[SL_HEADER_PROBE_AT] & SL_PROBE_HAS_PAIR_KEY >> 24, 0);
}

TEST_F(FastPathPairKeys, ClusterKeyPingsDoNotConsumePairKeyAckQuotaAfterPause)
{
    run(sealed(a, ping(), SELF));
    now += 2 * SECOND;
    for (int i = 0; i < 3; i++)
        EXPECT_EQ(run(sealed(a, ping(), 0)) == SL_VERDICT_REPLY, i < 2);
    EXPECT_EQ(run(sealed(a, ping(), SELF)), SL_VERDICT_REPLY);
}

TEST_F(FastPathPairKeys, HelperRelaysWithItsOwnPairKeys)
{
    ASSERT_EQ(run(sealed(a, probe(SL_FRAME_PING_REQ, A, B, A), SELF)), SL_VERDICT_RELAY);
    EXPECT_TRUE(uses_pair_key());
    EXPECT_EQ(opened_by(b)[SL_HEADER_TYPE_AT], SL_FRAME_PING);
    from = v4(2);
    ASSERT_EQ(run(sealed(b, probe(SL_FRAME_ACK, B, B, A), SELF)), SL_VERDICT_RELAY);
    EXPECT_TRUE(uses_pair_key());
    EXPECT_EQ(opened_by(a)[SL_HEADER_TYPE_AT], SL_FRAME_ACK);
}

TEST_F(FastPathPairKeys, HelperRelaysClusterKeyAckWithClusterKey)
{
    from = v4(2);
    ASSERT_EQ(run(sealed(b, probe(SL_FRAME_ACK, B, B, A), 0)), SL_VERDICT_RELAY);
    EXPECT_FALSE(uses_pair_key());
}

TEST_F(FastPathPairKeys, SyncReplyUsesPairKeyOnceRequesterUsedPairKey)
{
    const Bytes request = sync(SL_FRAME_SYNC_REQUEST, A, 0, UINT64_MAX, 0);
    ASSERT_EQ(run(sealed(a, request, SELF)), SL_VERDICT_REPLY);
    EXPECT_TRUE(uses_pair_key());
    from = v4(2);
    ASSERT_EQ(run(sealed(b, sync(SL_FRAME_SYNC_REQUEST, B, 0, UINT64_MAX, 0), 0)),
              SL_VERDICT_REPLY);
    EXPECT_FALSE(uses_pair_key());
    from = v4(1);
    ASSERT_EQ(run(sealed(a, request, 0)), SL_VERDICT_REPLY);
    EXPECT_TRUE(uses_pair_key());
}

/* Simulates A being restored from a VM snapshot. */
TEST_F(FastPathPairKeys, CounterRollbackGetsOldCounterReply)
{
    ASSERT_EQ(run(sealed(a, ping(), SELF)), SL_VERDICT_REPLY);
    const uint64_t before = a.seal.counter;
    ASSERT_EQ(run(sealed(a, ping(), SELF)), SL_VERDICT_REPLY);
    const uint64_t last_counter = a.seal.counter;
    a.seal.counter = before;
    ASSERT_EQ(run(sealed(a, ping(), SELF)), SL_VERDICT_REPLY);
    EXPECT_TRUE(uses_pair_key());
    const Bytes reply = opened_by(a);
    EXPECT_EQ(reply[SL_HEADER_TYPE_AT], SL_FRAME_OLD_COUNTER);
    EXPECT_EQ(sl_be64_load(&reply[AT_OLD_COUNTER]), last_counter) << "lane 0 and its counter";
}

/* A's probes use a different lane, so they would not reveal the rollback. */
TEST_F(FastPathPairKeys, ReplayedGossipGetsOldCounterReply)
{
    const Bytes update = gossip() + accuse(B, word(2, SL_SUSPECT), A);
    ASSERT_EQ(run(sealed(a, update, 0)), SL_VERDICT_DONE);
    a.seal.counter--;
    ASSERT_EQ(run(sealed(a, update, 0)), SL_VERDICT_REPLY);
    EXPECT_EQ(opened_by(a)[SL_HEADER_TYPE_AT], SL_FRAME_OLD_COUNTER);
}

/*
 * The flood names fake probers and A. It is either forged in A's name with the cluster key, or sent
 * by member B.
 */
TEST_F(FastPathPairKeys, PingFloodDoesNotStarveOtherMembers)
{
    fast.bandwidth_limit = 20000;
    for (bool is_member : {false, true}) {
        now += 2 * SECOND;
        sl_meter_advance(&lane.meter, now); /* so that the gap does not count as a stall */
        from = v4(is_member ? 2 : 1);
        for (uint64_t i = 0; i < 200; i++) {
            const Bytes f = probe(SL_FRAME_PING, is_member ? B : A, SELF, i < 199 ? 1000 + i : A);
            run(is_member ? sealed(b, f, SELF) : sealed(a, f, 0));
        }
        from = v4(1);
        Bytes request = ping();
        for (uint8_t i = 0; i < (is_member ? 5 : 20); i++) {
            request[SL_HEADER_PROBE_AT + 3] =
                (uint8_t)(i + 100 * is_member); /* the low byte of the probe number */
            ASSERT_EQ(run(sealed(a, request, SELF)), SL_VERDICT_REPLY) << is_member << (int)i;
        }
    }
}

/* Any holder of the cluster key can make A advance its counter this far. */
TEST_F(FastPathPairKeys, AcceptsCounterAdvancedToMaximumClockSkew)
{
    const uint64_t now_s = SL_GENERATION_EPOCH_S + 1000;
    fast.word_max = sl_word_max_acceptable(now_s);
    a.shared.epoch.count_from = (uint32_t)(now_s + SL_GENERATION_AHEAD_S - 60);
    EXPECT_EQ(run(sealed(a, ping(), SELF)), SL_VERDICT_REPLY);
}

TEST_F(FastPathPairKeys, EngineInputReportsKeyType)
{
    const Bytes ack = probe(SL_FRAME_ACK, A, A, SELF);
    ASSERT_EQ(run(sealed(a, ack, SELF)), SL_VERDICT_DONE);
    EXPECT_FALSE(input->used_cluster_key);
    ASSERT_EQ(run(sealed(a, ack, 0)), SL_VERDICT_DONE);
    EXPECT_TRUE(input->used_cluster_key);
}

TEST_F(FastPathPairKeys, NodeWithoutSigningUsesOnlyClusterKey)
{
    seal_test::Node plain{SELF, GENERATION, 77, 3};
    lane.seal = &plain.seal;
    ASSERT_EQ(run(sealed(a, probe(SL_FRAME_ACK, A, A, SELF), 0)), SL_VERDICT_DONE);
    EXPECT_FALSE(input->used_cluster_key);
    EXPECT_EQ(run(sealed(a, ping(), SELF)), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_PAIR_KEY_UNKNOWN], 1u);
}

} // namespace
