/* SPDX-License-Identifier: BSD-3-Clause */
/* The fast path's stages over a burst. */
#include "lib/fastpath/stages.h"
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

struct FastPathBurst : FastPath {
    std::vector<Bytes> bytes;
    std::vector<sl_frame_io> ios;
    std::vector<sl_frame> frames;

    void admit(const std::vector<Bytes> &received)
    {
        bytes = received;
        ios.assign(received.size(), sl_frame_io{});
        frames.assign(received.size(), sl_frame{});
        for (size_t i = 0; i < received.size(); i++) {
            ios[i].length_bytes = (uint32_t)received[i].size();
            ios[i].capacity_bytes = BUFFER_BYTES;
            bytes[i].resize(BUFFER_BYTES);
            ios[i].bytes = bytes[i].data();
            ios[i].from = from;
            frames[i].io = &ios[i];
        }
        sl_fast_admit_burst(&fast, &lane, frames.data(), (uint32_t)frames.size());
        sl_fast_decrypt_burst(&fast, &lane, now, frames.data(), (uint32_t)frames.size());
    }

    void act()
    {
        for (sl_frame &frame : frames)
            sl_fast_act_on_frame(&fast, &lane, now, &frame, input);
        sl_fast_encrypt_burst(&lane, frames.data(), (uint32_t)frames.size());
    }

    sl_header sent(size_t i) const
    {
        sl_header h{};
        EXPECT_EQ(sl_header_read(ios[i].bytes, ios[i].length_bytes, &h), SL_WIRE_OK);
        return h;
    }

    Bytes ping_with_byte(size_t at, uint8_t value) const
    {
        Bytes f = ping();
        f[at] = value;
        return f;
    }
};

TEST_F(FastPathBurst, DroppedFrameDoesNotAffectOthers)
{
    const Bytes version = ping_with_byte(0, 9), flagged = ping_with_byte(2, 1),
                cluster = ping_with_byte(7, (uint8_t)~ping()[7]), truncated(3),
                no_target = probe(SL_FRAME_PING, A, 0, A);
    admit({ping(), version, ping(), flagged, cluster, truncated, no_target, ping()});
    act();
    const std::vector<sl_verdict> expected = {SL_VERDICT_REPLY, SL_VERDICT_DROP, SL_VERDICT_REPLY,
                                              SL_VERDICT_DROP,  SL_VERDICT_DROP, SL_VERDICT_DROP,
                                              SL_VERDICT_DROP,  SL_VERDICT_REPLY};
    for (size_t i = 0; i < frames.size(); i++) {
        EXPECT_EQ(frames[i].verdict, expected[i]) << i;
        EXPECT_FALSE(ios[i].to_engine) << i;
    }
    for (sl_drop reason : {SL_DROP_WIRE_VERSION, SL_DROP_WIRE_FLAGS, SL_DROP_CLUSTER_MISMATCH,
                           SL_DROP_WIRE_TRUNCATED, SL_DROP_WIRE_FIELD})
        EXPECT_EQ(counters.drops[reason], 1u) << sl_drop_name(reason);
    EXPECT_EQ(counters.rx_frames[SL_CLASS_PROBE], 3u);
    EXPECT_EQ(counters.charged_bytes, 3 * 2 * PROBE_BYTES) << "garbage is charged to nobody";
}

TEST_F(FastPathBurst, TransmittedFramesHaveConsecutiveCounters)
{
    admit({ping(), gossip(), ping_with_byte(0, 9), ping(), probe(SL_FRAME_PING_REQ, A, B, A),
           ping()});
    act();
    EXPECT_EQ(frames[4].verdict, SL_VERDICT_RELAY);
    uint64_t counter = 0;
    for (size_t i : {0, 3, 4, 5}) {
        EXPECT_EQ(sent(i).counter, ++counter);
        EXPECT_EQ(sent(i).lane, lane.id);
    }
    EXPECT_EQ(lane.counter, counter);
}

/* The sender is not in the view, so a second lookup would classify it as unvalidated. */
TEST_F(FastPathBurst, SenderLookupIsReusedByLaterStages)
{
    const Bytes request = probe(SL_FRAME_PING_REQ, NON_MEMBER, B, NON_MEMBER),
                ack = probe(SL_FRAME_ACK, NON_MEMBER, NON_MEMBER, B);
    admit({request, ack, request, ack});
    for (size_t i : {0, 1})
        frames[i].sender = {SL_SENDER_VALIDATED, 7, word(1, SL_ALIVE)};
    act();
    EXPECT_EQ(frames[0].verdict, SL_VERDICT_RELAY);
    EXPECT_EQ(frames[1].verdict, SL_VERDICT_RELAY);
    EXPECT_EQ(frames[2].verdict, SL_VERDICT_DROP);
    EXPECT_EQ(frames[3].verdict, SL_VERDICT_DROP);
    EXPECT_EQ(counters.drops[SL_DROP_SENDER_UNVALIDATED], 2u);
}

TEST_F(FastPathBurst, SenderIsLookedUpOnlyWhenNeeded)
{
    admit({ping(), probe(SL_FRAME_PING_REQ, A, B, A)});
    act();
    EXPECT_EQ(frames[0].sender.trust, SL_SENDER_UNRESOLVED);
    EXPECT_EQ(frames[1].sender.trust, SL_SENDER_VALIDATED);
    EXPECT_EQ(frames[1].sender.slot, sl_view_find(view, A, nullptr));
    EXPECT_EQ(frames[1].sender.word, word(1, SL_ALIVE));
}

} // namespace
