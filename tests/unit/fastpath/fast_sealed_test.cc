/* SPDX-License-Identifier: BSD-3-Clause */
/* The fast path of a node that seals its frames. */
#include "lib/crypto/seal/key_epoch.h"
#include "lib/fastpath/stages.h"
#include "tests/unit/crypto/seal_fixture.h"
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

struct FastPathEncrypted : FastPath {
    seal_test::Node self{SELF, GENERATION, 77, 3};
    seal_test::Node peer{A, GENERATION, 1, 0};

    void SetUp() override
    {
        FastPath::SetUp();
        lane.seal = &self.seal;
    }

    static Bytes sealed_by(seal_test::Node &node, Bytes frame)
    {
        sl_seal_encrypt(&node.seal, frame.data(), (uint32_t)frame.size(), 0, 0);
        return frame;
    }

    Bytes sent() const
    {
        return Bytes(io.bytes, io.bytes + io.length_bytes);
    }

    /* Returns the last reply, as decrypted by A. */
    Bytes open_reply()
    {
        Bytes opened;
        EXPECT_EQ(peer.receive(sent(), &opened), SL_DROP_COUNT);
        return opened;
    }

    /*
     * Builds an OLD_COUNTER frame in which A reports the key number and frame count that it last
     * accepted from `member_id`.
     */
    Bytes old_counter(uint64_t number, uint64_t frames = 0, uint64_t member_id = SELF)
    {
        Bytes frame(sl_frame_records_offset(SL_FRAME_OLD_COUNTER));
        const sl_header h = header(SL_FRAME_OLD_COUNTER, A);
        const sl_old_counter_body body = {member_id, (uint64_t)self.seal.lane << 56 |
                                                         number << SL_KEY_FRAMES_BITS | frames};
        sl_header_write(frame.data(), &h);
        sl_old_counter_body_write(frame.data(), &body);
        return frame;
    }

    uint64_t reply_salt() const
    {
        return sl_be64_load(io.bytes + SL_HEADER_SALT_AT);
    }
};

TEST_F(FastPathEncrypted, SealedPingGetsSealedAck)
{
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    const Bytes ack = open_reply();
    EXPECT_EQ(ack[SL_HEADER_TYPE_AT], SL_FRAME_ACK);
    EXPECT_EQ(sl_be64_load(&ack[SL_HEADER_BYTES]), SELF);
}

TEST_F(FastPathEncrypted, DropsPlaintextFrame)
{
    EXPECT_EQ(run(ping()), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_UNENCRYPTED], 1u);
}

TEST_F(FastPathEncrypted, DropsFrameThatFailsToDecrypt)
{
    seal_test::Node stranger{A, GENERATION, 2, 0};
    stranger.ring.keys[0] = seal_test::make_cluster_key(2);
    Bytes request = sync(SL_FRAME_SYNC_REQUEST, A, 1, 2, 0);
    request.resize(500);
    for (const Bytes &frame : {ping(), request}) {
        Bytes damaged = sealed_by(peer, frame);
        damaged.back() ^= 1;
        now += SECOND;
        expect_drop(sealed_by(stranger, frame), SL_DROP_KEY_UNKNOWN);
        expect_drop(damaged, SL_DROP_AUTH_FAILED);
    }
    EXPECT_EQ(lane.refused[SL_DROP_KEY_UNKNOWN].key_id, stranger.ring.keys[0].id);
}

TEST_F(FastPathEncrypted, FloodWithUnknownKeyDoesNotSuppressRepliesToStaleCounters)
{
    seal_test::Node stranger{B, GENERATION, 2, 0};
    stranger.ring.keys[0] = seal_test::make_cluster_key(2);
    Bytes request = sync(SL_FRAME_SYNC_REQUEST, B, 1, 2, 0);
    request.resize(500);
    const Bytes old = sealed_by(peer, ping());
    ASSERT_EQ(run(old), SL_VERDICT_REPLY);
    now += SECOND;
    for (int i = 0; i < 100; i++)
        ASSERT_EQ(run(sealed_by(stranger, request)), SL_VERDICT_DROP);
    EXPECT_EQ(run(old), SL_VERDICT_REPLY);
}

/* Simulates A being restored from a VM snapshot. */
TEST_F(FastPathEncrypted, CounterRollbackGetsOldCounterReply)
{
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    const uint64_t before = peer.seal.counter;
    for (int i = 0; i < 3; i++)
        ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    const uint64_t last_counter = peer.seal.counter;
    peer.seal.counter = before;
    const Bytes refused = sealed_by(peer, ping());
    ASSERT_EQ(run(refused), SL_VERDICT_REPLY);
    EXPECT_LE(io.length_bytes, refused.size());
    EXPECT_EQ(counters.drops[SL_DROP_REPLAYED], 1u);
    const Bytes reply = open_reply();
    EXPECT_EQ(reply[SL_HEADER_TYPE_AT], SL_FRAME_OLD_COUNTER);
    EXPECT_EQ(sl_be64_load(&reply[AT_OLD_COUNTER]), last_counter);
}

TEST_F(FastPathEncrypted, RollbackBeyondWindowInSecondPlaneIsReportedWithoutPlaneFlag)
{
    Bytes old = ping(), recent = ping();
    sl_seal_encrypt(&peer.seal, old.data(), (uint32_t)old.size(), 0, 1);
    peer.seal.counter += SL_REPLAY_FRAMES;
    sl_seal_encrypt(&peer.seal, recent.data(), (uint32_t)recent.size(), 0, 1);
    ASSERT_EQ(run(recent), SL_VERDICT_REPLY);
    ASSERT_EQ(run(old), SL_VERDICT_REPLY);
    EXPECT_EQ(counters.drops[SL_DROP_TOO_LATE], 1u);
    EXPECT_EQ(sl_be64_load(&open_reply()[AT_OLD_COUNTER]), peer.seal.counter);
}

TEST_F(FastPathEncrypted, ReplayWithChangedPlaneFlagFailsAuthentication)
{
    Bytes frame = sealed_by(peer, ping());
    ASSERT_EQ(run(frame), SL_VERDICT_REPLY);
    sl_envelope_write_header(frame.data(), &peer.ring.keys[0], peer.seal.boot_salt, SL_LANE_PLANE_B,
                             peer.seal.counter);
    expect_drop(frame, SL_DROP_AUTH_FAILED);
}

/* An attacker can replay a captured frame with a spoofed source address. */
TEST_F(FastPathEncrypted, RepliesToReplaysAreRateLimited)
{
    const Bytes frame = sealed_by(peer, ping());
    ASSERT_EQ(run(frame), SL_VERDICT_REPLY);
    uint32_t replies = 0;
    for (uint32_t i = 0; i < 10000; i++, now += SECOND / 10000)
        replies += run(frame) == SL_VERDICT_REPLY;
    EXPECT_LE(replies, 100u);
    EXPECT_EQ(counters.drops[SL_DROP_REPLAYED], 10000u);
}

TEST_F(FastPathEncrypted, RepliesToReplaysRespectBandwidthLimit)
{
    const Bytes frame = sealed_by(peer, ping());
    ASSERT_EQ(run(frame), SL_VERDICT_REPLY);
    fast.bandwidth_limit = 8000;
    uint32_t bytes = 0;
    for (uint32_t i = 0; i < 1000; i++, now += SECOND / 1000)
        bytes += run(frame) == SL_VERDICT_REPLY ? io.length_bytes : 0;
    EXPECT_GT(bytes, 0u);
    EXPECT_LE(bytes, fast.bandwidth_limit / 8);
}

TEST_F(FastPathEncrypted, NodeWithoutKeysDropsSealedFrame)
{
    lane.seal = nullptr;
    EXPECT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_KEY_UNKNOWN], 1u);
}

TEST_F(FastPathEncrypted, OldCounterReplyLetsPeerRecoverFromClockRollback)
{
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    seal_test::Node rolled_back(A, GENERATION - 500, 2);
    auto rolled_back_ping = [&] {
        Bytes frame = ping();
        sl_be64_store(&frame[SL_HEADER_SALT_AT], rolled_back.salt);
        return sealed_by(rolled_back, frame);
    };
    const Bytes refused = rolled_back_ping();
    ASSERT_EQ(run(refused), SL_VERDICT_REPLY);
    EXPECT_LE(io.length_bytes, refused.size());
    EXPECT_EQ(counters.drops[SL_DROP_OLD_KEY_EPOCH], 1u);
    EXPECT_FALSE(io.to_engine);

    /* Apply the reply at the peer, as its fast path would. */
    Bytes reply;
    ASSERT_EQ(rolled_back.receive(sent(), &reply), SL_DROP_COUNT);
    sl_old_counter_body body;
    sl_old_counter_body_read(reply.data(), &body);
    EXPECT_EQ(reply[SL_HEADER_TYPE_AT], SL_FRAME_OLD_COUNTER);
    EXPECT_EQ(body.member_id, A);
    rolled_back.shared.epoch.count_from = sl_key_number_from_counter(body.lane_counter) + 1;
    EXPECT_EQ(run(rolled_back_ping()), SL_VERDICT_REPLY);
    EXPECT_EQ(open_reply()[SL_HEADER_TYPE_AT], SL_FRAME_ACK);
}

/* An attacker can replay such a frame with a spoofed source address. */
TEST_F(FastPathEncrypted, RepliesToOldKeyEpochAreRateLimited)
{
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    seal_test::Node rolled_back(A, GENERATION - 500, 2);
    for (uint8_t type : {SL_FRAME_PING, SL_FRAME_ACK}) {
        Bytes frame = probe(type, A, SELF, A, sl_word(GENERATION, 0, SL_ALIVE));
        sl_be64_store(&frame[SL_HEADER_SALT_AT], rolled_back.salt);
        frame = sealed_by(rolled_back, frame);
        now += 1000000000;
        EXPECT_EQ(run(frame), SL_VERDICT_REPLY);
        EXPECT_LE(io.length_bytes, frame.size());
        EXPECT_EQ(run(frame), SL_VERDICT_DROP);
        now += 100000000;
        EXPECT_EQ(run(frame), SL_VERDICT_REPLY);
    }
}

TEST_F(FastPathEncrypted, ReplayedFrameDoesNotSuppressOldCounterReplies)
{
    const Bytes recorded = sealed_by(peer, ping()), reused = sealed_by(peer, ping());
    ASSERT_EQ(run(recorded), SL_VERDICT_REPLY);
    ASSERT_EQ(run(reused), SL_VERDICT_REPLY);
    now += SECOND - now % SECOND;
    for (int i = 0; i < 150; i++) {
        now += SECOND / 3000;
        run(recorded);
    }
    ASSERT_EQ(run(reused), SL_VERDICT_REPLY);
    EXPECT_EQ(open_reply()[SL_HEADER_TYPE_AT], SL_FRAME_OLD_COUNTER);
}

/* Decrypting a frame costs more than dropping it. */
TEST_F(FastPathEncrypted, DecryptionOfOldKeyEpochIsRateLimited)
{
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    seal_test::Node rolled_back(A, GENERATION - 500, 2);
    Bytes frame = gossip();
    sl_be64_store(&frame[SL_HEADER_SALT_AT], rolled_back.salt);
    frame = sealed_by(rolled_back, frame);
    now += SECOND;
    for (uint32_t i = 0; i < 100; i++)
        EXPECT_EQ(run(frame), SL_VERDICT_DROP);
    EXPECT_EQ(self.seal.old_frame_budget, 7u) << "a repeated frame is opened once";
    EXPECT_EQ(counters.drops[SL_DROP_OLD_KEY_EPOCH], 100u);
    frame.back() ^= 1;
    EXPECT_EQ(run(frame), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_AUTH_FAILED], 0u) << "it was opened";
    now += SECOND;
    EXPECT_EQ(run(frame), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_AUTH_FAILED], 1u);
}

TEST_F(FastPathEncrypted, RateLimitedSenderIsDroppedBeforeDecryption)
{
    fast.bandwidth_limit = 20000;
    for (int i = 0; i < 100; i++)
        run(sealed_by(peer, gossip() + pad(500)));
    ASSERT_GT(counters.drops[SL_DROP_SENDER_RATE_LIMIT], 50u);
    Bytes forged = sealed_by(peer, gossip() + pad(500));
    forged.back() ^= 1;
    EXPECT_EQ(run(forged), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_AUTH_FAILED], 0u);
    EXPECT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY) << "its probes are answered";
}

/* The reply would be larger than the request, allowing amplification. */
TEST_F(FastPathEncrypted, ShortGossipFromOldKeyEpochGetsNoReply)
{
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    seal_test::Node rolled_back(A, GENERATION - 500, 2);
    Bytes frame = gossip();
    sl_be64_store(&frame[SL_HEADER_SALT_AT], rolled_back.salt);
    EXPECT_EQ(run(sealed_by(rolled_back, frame)), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_OLD_KEY_EPOCH], 1u);
}

TEST_F(FastPathEncrypted, OldCounterReplyAdvancesOwnCounter)
{
    fast.word_max = sl_word(GENERATION + 1000, 0, SL_ALIVE);
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    const uint64_t first_salt = reply_salt();
    EXPECT_EQ(run(sealed_by(peer, old_counter(GENERATION + 499))), SL_VERDICT_DROP);
    EXPECT_EQ(self.shared.epoch.count_from, GENERATION + 500);
    run(sealed_by(peer, old_counter(GENERATION + 99)));
    EXPECT_EQ(self.shared.epoch.count_from, GENERATION + 500) << "it went back";
    for (uint64_t ahead : {1000, 999, 940}) {
        run(sealed_by(peer, old_counter(GENERATION + ahead)));
        EXPECT_EQ(self.shared.epoch.count_from, GENERATION + 500)
            << "members whose clocks are behind would refuse it";
    }
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    EXPECT_EQ(sl_key_number_from_counter(self.seal.counter), GENERATION + 500);
    EXPECT_NE(reply_salt(), first_salt);
    EXPECT_EQ(open_reply()[SL_HEADER_TYPE_AT], SL_FRAME_ACK);
}

/*
 * An attacker with the cluster key pushes this node's counter into the far future, and then forges
 * an even later key epoch in its name.
 */
TEST_F(FastPathEncrypted, TxCounterResetsToCurrentTimeIfPeerReportsCounterNearLimit)
{
    const uint64_t now_s = SL_GENERATION_EPOCH_S + 1000, latest = now_s + SL_GENERATION_AHEAD_S;
    fast.word_max = sl_word_max_acceptable(now_s);
    run(sealed_by(peer, old_counter(latest - 101)));
    ASSERT_EQ(self.shared.epoch.count_from, latest - 100);
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    run(sealed_by(peer, old_counter(latest - 1)));
    EXPECT_EQ(self.shared.epoch.count_from, now_s);
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    EXPECT_EQ(sl_key_number_from_counter(self.seal.counter), now_s);
}

/* Peers also send OLD_COUNTER when an attacker replays this node's frames to them. */
TEST_F(FastPathEncrypted, IgnoresOldCounterReplyNotAheadOfOwnCounter)
{
    for (int i = 0; i < 3; i++)
        ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    const uint64_t salt = reply_salt();
    fast.word_max = sl_word(GENERATION + 1000, 0, SL_ALIVE);
    EXPECT_EQ(run(sealed_by(peer, old_counter(GENERATION, 3))), SL_VERDICT_DROP);
    ASSERT_EQ(run(sealed_by(peer, ping())), SL_VERDICT_REPLY);
    EXPECT_EQ(reply_salt(), salt);
    EXPECT_EQ(self.shared.epoch.count_from, GENERATION);
}

TEST_F(FastPathEncrypted, RecognizesOwnFramesAcrossKeyEpochs)
{
    auto own = [&] {
        Bytes frame = ping();
        sl_be64_store(&frame[SL_HEADER_SENDER_AT], SELF);
        sl_be64_store(&frame[SL_HEADER_SALT_AT], fast.boot_salt);
        return sealed_by(self, frame);
    };
    run(own());
    EXPECT_EQ(counters.drops[SL_DROP_FROM_SELF], 1u);
    sl_key_epoch_renew(&self.shared, 0, 1);
    run(own());
    EXPECT_EQ(counters.drops[SL_DROP_FROM_SELF], 2u);
}

/* A frame sealed with the cluster key can be redirected to any member. */
TEST_F(FastPathEncrypted, IgnoresOldCounterReplyForAnotherMember)
{
    fast.word_max = sl_word(GENERATION + 1000, 0, SL_ALIVE);
    EXPECT_EQ(run(sealed_by(peer, old_counter(GENERATION + 499, 0, B))), SL_VERDICT_DROP);
    EXPECT_FALSE(io.to_engine);
    EXPECT_EQ(self.shared.epoch.count_from, GENERATION);
}

TEST_F(FastPathEncrypted, NodeWithoutKeysDropsOldCounterReply)
{
    lane.seal = nullptr;
    EXPECT_EQ(run(old_counter(GENERATION)), SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_WIRE_FIELD], 1u);
}

/* The summary is encrypted, so it must be parsed after the frame is opened. */
TEST_F(FastPathEncrypted, ViewSummaryIsEncryptedAndReachesEngine)
{
    Bytes plain = probe(SL_FRAME_NACK, A, B, SELF, 0);
    sl_header h = header(SL_FRAME_NACK, A);
    h.view_hash = 0x1122334455667788;
    h.unsettled = 5;
    h.authority_revision = 1ull << 34;
    sl_header_write(plain.data(), &h);
    const Bytes frame = sealed_by(peer, plain);
    for (size_t at : {SL_HEADER_SUMMARY_AT, SL_HEADER_VIEW_HASH_AT})
        EXPECT_NE(sl_be64_load(&frame[at]), sl_be64_load(&plain[at]));
    ASSERT_EQ(run(frame), SL_VERDICT_DONE);
    ASSERT_TRUE(io.to_engine);
    EXPECT_EQ(input->header.view_hash, h.view_hash);
    EXPECT_EQ(input->header.unsettled, h.unsettled);
    EXPECT_EQ(input->header.authority_revision, h.authority_revision);
}

TEST_F(FastPathEncrypted, DroppedFramesDoNotAffectRestOfBurst)
{
    std::vector<Bytes> bytes = {sealed_by(peer, ping()), ping(), sealed_by(peer, ping())};
    bytes.push_back(bytes[0]);
    bytes.push_back(sealed_by(peer, ping()));
    bytes.back()[0] = SL_WIRE_VERSION + 1; /* refused before it would be opened */
    std::vector<sl_frame_io> ios(bytes.size());
    std::vector<sl_frame> frames(bytes.size());
    for (size_t i = 0; i < bytes.size(); i++) {
        ios[i].length_bytes = (uint32_t)bytes[i].size();
        ios[i].capacity_bytes = BUFFER_BYTES;
        bytes[i].resize(BUFFER_BYTES);
        ios[i].bytes = bytes[i].data();
        ios[i].from = from;
        frames[i].io = &ios[i];
    }
    auto count = (uint32_t)frames.size();
    sl_fast_admit_burst(&fast, &lane, frames.data(), count);
    sl_fast_decrypt_burst(&fast, &lane, now, frames.data(), count);
    for (sl_frame &frame : frames)
        sl_fast_act_on_frame(&fast, &lane, now, &frame, input);
    sl_fast_encrypt_burst(&lane, frames.data(), count);
    const sl_verdict expected[] = {SL_VERDICT_REPLY, SL_VERDICT_DROP, SL_VERDICT_REPLY,
                                   SL_VERDICT_REPLY /* the counter that was received */,
                                   SL_VERDICT_DROP};
    for (size_t i = 0; i < frames.size(); i++) {
        EXPECT_EQ(frames[i].verdict, expected[i]) << i;
        if (expected[i] == SL_VERDICT_REPLY) {
            EXPECT_EQ(peer.receive(Bytes(ios[i].bytes, ios[i].bytes + ios[i].length_bytes)),
                      SL_DROP_COUNT);
        }
    }
    EXPECT_EQ(counters.drops[SL_DROP_UNENCRYPTED], 1u);
}

} // namespace
