/* SPDX-License-Identifier: BSD-3-Clause */
/* Relaying of indirect probes, and replies to this node's own probes. */
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

TEST_F(FastPath, PingReqIsRelayedAsPingAndReachesEngine)
{
    ASSERT_EQ(run(probe(SL_FRAME_PING_REQ, A, B, A, word(2, SL_SUSPECT)) +
                  accuse(B, word(0, SL_SUSPECT), A)),
              SL_VERDICT_RELAY);
    sl_endpoint to = v4(2);
    EXPECT_TRUE(sl_endpoint_equal(&io.to, &to));
    EXPECT_EQ(io.length_bytes, PROBE_BYTES);
    EXPECT_EQ(out_header().type, SL_FRAME_PING);
    EXPECT_EQ(out_header().sender_id, SELF);
    EXPECT_EQ(out_header().probe, 4242u);
    EXPECT_EQ(out_probe().target_id, B);
    EXPECT_EQ(out_probe().prober_id, A);
    EXPECT_EQ(out_probe().target_word, word(2, SL_SUSPECT));
    EXPECT_TRUE(io.to_engine);
    EXPECT_EQ(input->header.type, SL_FRAME_PING_REQ);
    EXPECT_EQ(input->header.sender_id, A);
    EXPECT_EQ(counters.relays, 1u);
}

TEST_F(FastPath, PingReqForUnvalidatedTargetIsDeferredToEngine)
{
    adds_validated = false;
    add(0xc000, word(0, SL_ALIVE), 4);
    EXPECT_EQ(run(probe(SL_FRAME_PING_REQ, A, 0xc000, A)), SL_VERDICT_DONE);
    EXPECT_TRUE(io.to_engine);
    EXPECT_EQ(counters.relays, 0u);
}

TEST_F(FastPath, PingReqForSelfIsAcked)
{
    EXPECT_EQ(run(probe(SL_FRAME_PING_REQ, A, SELF, A)), SL_VERDICT_REPLY);
    EXPECT_EQ(out_header().type, SL_FRAME_ACK);
}

TEST_F(FastPath, PingReqIsRelayedToDeadButNotLeftOrUnknownTarget)
{
    raise(B, word(2, SL_DEAD));
    EXPECT_EQ(run(probe(SL_FRAME_PING_REQ, A, B, A)), SL_VERDICT_RELAY);
    raise(B, word(2, SL_LEFT));
    expect_drop(probe(SL_FRAME_PING_REQ, A, B, A), SL_DROP_TARGET_UNKNOWN);
    expect_drop(probe(SL_FRAME_PING_REQ, A, NON_MEMBER, A), SL_DROP_TARGET_UNKNOWN);
}

TEST_F(FastPath, PingReqRequiresValidatedSender)
{
    expect_drop(probe(SL_FRAME_PING_REQ, NON_MEMBER, B, NON_MEMBER), SL_DROP_SENDER_UNVALIDATED);
    expect_drop(probe(SL_FRAME_PING_REQ, A, B, NON_MEMBER), SL_DROP_WIRE_FIELD);
    from = v4(50);
    expect_drop(probe(SL_FRAME_PING_REQ, A, B, A), SL_DROP_SENDER_UNVALIDATED);
}

TEST_F(FastPath, RelayWithoutCommonAddressFamilyIsDropped)
{
    Identity six("six", sl_endpoint{}, v6(4));
    add(0xc000, word(0, SL_ALIVE), six);
    expect_drop(probe(SL_FRAME_PING_REQ, A, 0xc000, A), SL_DROP_RELAY_UNREACHABLE);
    fast.self_v6 = v6(9);
    EXPECT_EQ(run(probe(SL_FRAME_PING_REQ, A, 0xc000, A)), SL_VERDICT_RELAY);
    EXPECT_TRUE(sl_endpoint_equal(&io.to, &six.it.v6));
}

TEST_F(FastPath, AckForSelfIsUrgentForEngine)
{
    EXPECT_EQ(run(probe(SL_FRAME_ACK, A, A, SELF, word(1, SL_ALIVE))), SL_VERDICT_DONE);
    EXPECT_TRUE(io.to_engine && input->urgent);
    EXPECT_EQ(input->header.probe, 4242u);
    EXPECT_EQ(input->body.probe.target_id, A);
    EXPECT_EQ(input->received_ns, now);
}

TEST_F(FastPath, AckForOtherProberIsRelayed)
{
    ASSERT_EQ(run(probe(SL_FRAME_ACK, A, A, B, word(1, SL_ALIVE))), SL_VERDICT_RELAY);
    sl_endpoint to = v4(2);
    EXPECT_TRUE(sl_endpoint_equal(&io.to, &to));
    EXPECT_EQ(out_header().type, SL_FRAME_ACK);
    EXPECT_EQ(out_header().sender_id, SELF);
    EXPECT_EQ(out_probe().target_id, A);
    EXPECT_EQ(out_probe().prober_id, B);
    EXPECT_EQ(out_probe().target_word, word(1, SL_ALIVE));
    EXPECT_FALSE(io.to_engine);
}

TEST_F(FastPath, AckIsRelayedOnceAndOnlyFromKnownMembers)
{
    expect_drop(probe(SL_FRAME_ACK, A, B, B), SL_DROP_TARGET_MISMATCH);
    expect_drop(probe(SL_FRAME_ACK, NON_MEMBER, NON_MEMBER, B), SL_DROP_SENDER_UNVALIDATED);
    expect_drop(probe(SL_FRAME_ACK, A, A, NON_MEMBER), SL_DROP_TARGET_UNKNOWN);
}

TEST_F(FastPath, NackForOtherProberIsDropped)
{
    EXPECT_EQ(run(probe(SL_FRAME_NACK, A, B, SELF)), SL_VERDICT_DONE);
    EXPECT_TRUE(io.to_engine && input->urgent);
    expect_drop(probe(SL_FRAME_NACK, A, B, A), SL_DROP_TARGET_MISMATCH);
}

} // namespace
