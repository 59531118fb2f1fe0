/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/reader.h"

#include "tests/unit/crypto/seal_fixture.h"

namespace
{
using namespace seal_test;

struct CaptureDecryption : ::testing::Test {
    Memory memory{sl_seal_reader_bytes()};
    sl_seal_reader reader{};
    Node node{0x1234};

    void SetUp() override
    {
        sl_seal_reader_init(&reader, memory.bytes.get());
        install_key(make_cluster_key(1));
    }
    void TearDown() override
    {
        sl_seal_reader_close(&reader);
    }
    void install_key(const sl_cluster_key &key)
    {
        EXPECT_EQ(sl_key_ring_install(&reader.ring, &key), 0);
    }
    bool open(Bytes &frame)
    {
        EXPECT_TRUE(sl_seal_reader_is_sealed(frame.data(), (uint32_t)frame.size()));
        return sl_seal_reader_open(&reader, frame.data(), (uint32_t)frame.size());
    }
    /* Returns the header's tag, and the text after the header. */
    static Bytes tag_and_text(const Bytes &frame)
    {
        return Bytes(frame.begin() + 56, frame.end());
    }
};

TEST_F(CaptureDecryption, OpensReplayedFrames)
{
    const Bytes sealed = node.send(Bytes(24, 0xab));
    Bytes open_text(16, 0);
    open_text.insert(open_text.end(), 24, 0xab);
    for (int i = 0; i < 2; i++) {
        Bytes frame = sealed;
        EXPECT_TRUE(open(frame));
        EXPECT_EQ(tag_and_text(frame), open_text);
        EXPECT_TRUE(std::equal(frame.begin(), frame.begin() + AT_TAG, sealed.begin()));
    }
}

TEST_F(CaptureDecryption, OpensFramesOfAllSuites)
{
    for (sl_suite suite : {SL_SUITE_AES_256_GCM, SL_SUITE_CHACHA20_POLY1305}) {
        Node other(0x5678);
        const sl_cluster_key key = make_cluster_key((uint8_t)(10 + suite), suite);
        other.ring = {};
        other.ring.number = 99;
        ASSERT_EQ(sl_key_ring_install(&other.ring, &key), 0);
        Bytes frame = other.send();
        EXPECT_FALSE(open(frame)) << "no key";
        install_key(key);
        EXPECT_TRUE(open(frame)) << suite;
    }
}

TEST_F(CaptureDecryption, LeavesCorruptFrameUnchanged)
{
    const Bytes sealed = node.send();
    for (size_t at : {60u, 80u}) { /* the tag, the text */
        Bytes forged = sealed;
        forged[at] ^= 1;
        Bytes frame = forged;
        EXPECT_FALSE(open(frame));
        EXPECT_EQ(frame, forged);
    }
}

TEST_F(CaptureDecryption, IgnoresShortAndPlaintextFrames)
{
    Bytes frame = node.send();
    EXPECT_FALSE(sl_seal_reader_is_sealed(frame.data(), SL_HEADER_BYTES - 1));
    frame[AT_SUITE] = 0;
    EXPECT_FALSE(sl_seal_reader_is_sealed(frame.data(), (uint32_t)frame.size())) << "in the clear";
}
} // namespace
