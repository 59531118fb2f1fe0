/* SPDX-License-Identifier: BSD-3-Clause */
/* Compare sealed frames with an independent OpenSSL implementation of lib/wire/WIRE.md. */
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

#include <memory>

#include "tests/unit/crypto/seal_fixture.h"
#include "tests/unit/wire/wire_spec.h"
#include "tests/unit/wire/wire_vectors.h"

namespace
{

constexpr uint64_t START = 1735689600;

Bytes secret()
{
    Bytes bytes(SL_SECRET_BYTES);
    for (size_t i = 0; i < bytes.size(); i++)
        bytes[i] = (uint8_t)i;
    return bytes;
}

Bytes derive(Bytes info, size_t count, Bytes key = secret())
{
    Bytes out(count);
    char digest[] = "SHA256";
    int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
    std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kdf(EVP_KDF_fetch(nullptr, "HKDF", nullptr),
                                                          EVP_KDF_free);
    std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> c(EVP_KDF_CTX_new(kdf.get()),
                                                                EVP_KDF_CTX_free);
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, key.data(), key.size()),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info.data(), info.size()),
        OSSL_PARAM_construct_end()};
    EXPECT_EQ(EVP_KDF_derive(c.get(), out.data(), out.size(), params), 1);
    return out;
}

Bytes text(const char *label)
{
    return Bytes(label, label + strlen(label));
}

uint64_t number(const Bytes &bytes, size_t at)
{
    return sl_be64_load(bytes.data() + at);
}

/* The secret that kestrel shares with merlin. */
Bytes pair_secret()
{
    Bytes bytes = secret();
    for (uint8_t &byte : bytes)
        byte += 0x20;
    return bytes;
}

Bytes derive_frame_key(const Bytes &frame, uint8_t lane, uint64_t counter)
{
    const Bytes cluster_secret = secret();
    Bytes info = text("starling 1 frame");
    info.insert(info.end(), frame.begin() + 3, frame.begin() + 24);
    for (int shift = 48; shift >= 24; shift -= 8)
        info.push_back((uint8_t)(counter >> shift));
    if (lane < SL_LANE_PAIR)
        return derive(info, 16);
    info.insert(info.end(), cluster_secret.begin(), cluster_secret.end());
    return derive(info, 16, pair_secret());
}

/* Seal a plaintext frame as specified in WIRE.md. */
Bytes seal_per_spec(Bytes frame, uint8_t lane, uint64_t counter)
{
    Bytes info = text("starling 1 group");
    info.push_back(1);
    const Bytes derived = derive(info, 18);
    uint64_t c0 = number(derived, 0), c1 = number(derived, 8) | 1;
    uint64_t lane_counter = (uint64_t)lane << 56 | counter;
    uint64_t check = ((number(frame, 8) ^ c0) * (2 * lane_counter ^ c1)) >> 48;
    frame[3] = 1;
    frame[32] = derived[16];
    frame[33] = derived[17];
    sl_be16_store(frame.data() + 34, (uint16_t)check);
    sl_be64_store(frame.data() + 24, lane_counter);

    const Bytes key = derive_frame_key(frame, lane, counter);
    int length = 0;
    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> c(EVP_CIPHER_CTX_new(),
                                                                      EVP_CIPHER_CTX_free);
    EXPECT_EQ(EVP_EncryptInit_ex(c.get(), EVP_aes_128_gcm(), nullptr, key.data(), &frame[20]), 1);
    EXPECT_EQ(EVP_EncryptUpdate(c.get(), nullptr, &length, frame.data(), 40), 1);
    EXPECT_EQ(EVP_EncryptUpdate(c.get(), &frame[56], &length, &frame[56], (int)frame.size() - 56),
              1);
    EXPECT_EQ(EVP_EncryptFinal_ex(c.get(), nullptr, &length), 1);
    EXPECT_EQ(EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_AEAD_GET_TAG, 16, &frame[40]), 1);
    return frame;
}

struct SealedFrame : ::testing::Test {
    seal_test::PairNode node{Vectors{}.kestrel, START, 0x0102030405060708, 2};

    void SetUp() override
    {
        const struct sl_cluster_key key =
            sl_cluster_key_from_secret(SL_SUITE_AES_128_GCM, secret().data());
        node.ring = {};
        ASSERT_EQ(sl_key_ring_install(&node.ring, &key), 0);
        sl_pairs_put_secret(&node.all, Vectors{}.merlin, 1, pair_secret().data());
    }

    /* Seal a frame for `member_id`, or with the cluster key if it is 0. */
    Bytes seal(Bytes frame, uint64_t member_id = 0)
    {
        sl_seal_encrypt(&node.seal, frame.data(), (uint32_t)frame.size(), member_id, 0);
        return frame;
    }

    static void expect_spec_vector(const char *name, const Bytes &sealed)
    {
        std::string hex;
        for (size_t i = 0; i < sealed.size(); i++) {
            char byte[4];
            snprintf(byte, sizeof(byte), "%02x%c", sealed[i], i % 16 == 15 ? '\n' : ' ');
            hex += byte;
        }
        EXPECT_EQ(read_spec_vector(name), sealed) << "on the page there should be:\n" << hex;
    }
};

TEST_F(SealedFrame, ClusterKeyFrameMatchesReference)
{
    const Bytes plain = Vectors{}.ping();
    const uint64_t counter = START << 24;
    EXPECT_EQ(seal(plain), seal_per_spec(plain, 2, counter + 1));
    EXPECT_EQ(seal(plain), seal_per_spec(plain, 2, counter + 2));
}

TEST_F(SealedFrame, EncryptionLeavesProbeNumberUnchangedWithoutPairKeys)
{
    Bytes ping = Vectors{}.ping();
    ping[SL_HEADER_PROBE_AT] = 0xff;
    node.shared.pairs = nullptr;
    EXPECT_EQ(seal(ping, Vectors{}.merlin)[SL_HEADER_PROBE_AT], 0xff);
}

TEST_F(SealedFrame, PairKeyFrameMatchesReference)
{
    const Vectors v;
    const uint64_t counter = START << 24;
    EXPECT_EQ(seal(v.ping(), v.merlin), seal_per_spec(v.ping(), 0x82, counter + 1));
}

TEST_F(SealedFrame, ClusterKeyFrameMatchesSpecVector)
{
    expect_spec_vector("sealed", seal(Vectors{}.ping()));
}

TEST_F(SealedFrame, PairKeyFrameMatchesSpecVector)
{
    expect_spec_vector("pair", seal(Vectors{}.ping(), Vectors{}.merlin));
}

} // namespace
