/* SPDX-License-Identifier: BSD-3-Clause */
/* Check each cipher suite of each library against OpenSSL. */
#include "lib/crypto/aead/aead.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <memory>
#include <vector>

#include "lib/crypto/aead/key_size.h"
#include "lib/crypto/aead/libraries.h"

namespace
{

using Bytes = std::vector<uint8_t>;

Bytes pseudorandom_bytes(uint32_t seed, size_t count)
{
    Bytes out(count);
    for (uint8_t &byte : out)
        byte = (uint8_t)((seed = seed * 1664525 + 1013904223) >> 24);
    return out;
}

struct Library {
    sl_suite suite;
    const sl_aead_backend *library;
    const EVP_CIPHER *(*oracle)();
};

// googletest would print the bytes, padding too.
void PrintTo(const Library &l, std::ostream *out)
{
    *out << l.suite;
}

const std::vector<Library> libraries = {
#ifdef SL_IPSEC_MB
    {SL_SUITE_AES_128_GCM, &sl_ipsec_mb_aes_128_gcm, EVP_aes_128_gcm},
    {SL_SUITE_AES_256_GCM, &sl_ipsec_mb_aes_256_gcm, EVP_aes_256_gcm},
#endif
    {SL_SUITE_AES_128_GCM, &sl_nettle_aes_128_gcm, EVP_aes_128_gcm},
    {SL_SUITE_AES_256_GCM, &sl_nettle_aes_256_gcm, EVP_aes_256_gcm},
    {SL_SUITE_CHACHA20_POLY1305, &sl_nettle_chacha20_poly1305, EVP_chacha20_poly1305},
};

/* Returns the reference ciphertext, followed by the authentication tag. */
Bytes oracle_seal(const Library &l, const Bytes &key, const Bytes &nonce, const Bytes &head,
                  const Bytes &text)
{
    Bytes out(text.size() + SL_AEAD_TAG_BYTES);
    int length = 0;
    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> c(EVP_CIPHER_CTX_new(),
                                                                      EVP_CIPHER_CTX_free);
    EXPECT_EQ(EVP_EncryptInit_ex(c.get(), l.oracle(), nullptr, key.data(), nonce.data()), 1);
    EXPECT_EQ(EVP_EncryptUpdate(c.get(), nullptr, &length, head.data(), (int)head.size()), 1);
    if (!text.empty()) {
        EXPECT_EQ(EVP_EncryptUpdate(c.get(), out.data(), &length, text.data(), (int)text.size()),
                  1);
    }
    EXPECT_EQ(EVP_EncryptFinal_ex(c.get(), out.data() + text.size(), &length), 1);
    EXPECT_EQ(EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_AEAD_GET_TAG, SL_AEAD_TAG_BYTES,
                                  out.data() + text.size()),
              1);
    return out;
}

struct AeadTest : ::testing::TestWithParam<Library> {
    alignas(64) uint8_t prepared[SL_AEAD_PREPARED_BYTES_MAX];
    std::unique_ptr<uint8_t, decltype(&free)> memory{
        (uint8_t *)aligned_alloc(64, sl_aead_memory_bytes()), free};
    sl_aead aead{};
    Bytes key, nonce = pseudorandom_bytes(2, SL_AEAD_NONCE_BYTES);

    void SetUp() override
    {
        const Library &l = GetParam();
        aead = {l.library, l.suite, memory.get(), sl_aead_memory_bytes(), l.library->struct_bytes};
        ASSERT_TRUE(l.library->init(&aead));
        key = pseudorandom_bytes(1, sl_suite_key_bytes(l.suite));
        sl_aead_key_set(&aead, (sl_aead_key *)prepared, key.data());
    }

    sl_aead_op make_aead_text(const Bytes &head, Bytes &text)
    {
        return {(const sl_aead_key *)prepared,
                nonce.data(),
                head.data(),
                text.data(),
                text.data() + text.size() - SL_AEAD_TAG_BYTES,
                (uint32_t)head.size(),
                (uint32_t)text.size() - SL_AEAD_TAG_BYTES,
                false};
    }

    Bytes sealed(const Bytes &head, Bytes text)
    {
        text.resize(text.size() + SL_AEAD_TAG_BYTES);
        sl_aead_op one = make_aead_text(head, text);
        sl_aead_seal_burst(&aead, &one, 1);
        return text;
    }

    bool opens(const Bytes &head, Bytes &text)
    {
        sl_aead_op one = make_aead_text(head, text);
        sl_aead_open_burst(&aead, &one, 1);
        return one.is_authentic;
    }
};

TEST_P(AeadTest, SealsLikeOpenSslAndOpensAgain)
{
    for (size_t bytes : {0u, 1u, 15u, 16u, 17u, 24u, 104u, 255u, 1160u, 8880u}) {
        const Bytes head = pseudorandom_bytes(3, 56),
                    text = pseudorandom_bytes((uint32_t)bytes, bytes);
        Bytes made = sealed(head, text);
        ASSERT_EQ(made, oracle_seal(GetParam(), key, nonce, head, text)) << bytes;
        ASSERT_TRUE(opens(head, made)) << bytes;
        made.resize(bytes);
        ASSERT_EQ(made, text) << bytes;
    }
}

TEST_P(AeadTest, RefusesAnyChangedByte)
{
    const Bytes head = pseudorandom_bytes(3, 56), good = sealed(head, pseudorandom_bytes(4, 40));
    for (size_t i = 0; i < head.size() + good.size(); i++) {
        Bytes h = head, text = good;
        (i < head.size() ? h[i] : text[i - head.size()]) ^= 0x10;
        EXPECT_FALSE(opens(h, text)) << i;
    }
}

INSTANTIATE_TEST_SUITE_P(Libraries, AeadTest, ::testing::ValuesIn(libraries),
                         [](const ::testing::TestParamInfo<Library> &info) {
                             return std::string(info.param.library->name == std::string("nettle")
                                                    ? "Nettle"
                                                    : "IpsecMb") +
                                    std::to_string(info.param.suite);
                         });

TEST(Aead, EverySuiteHasWorkingLibrary)
{
    std::unique_ptr<uint8_t, decltype(&free)> memory(
        (uint8_t *)aligned_alloc(64, sl_aead_memory_bytes()), free);
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        sl_aead aead;
        ASSERT_EQ(sl_aead_init(&aead, (sl_suite)suite, memory.get()), 0);
        sl_aead_close(&aead);
    }
}

// A library that writes 128 bytes of its 1,024-byte struct, and reads at Offset for long texts.
template <size_t Offset> uint32_t trimmed_size_if_library_reads()
{
    const auto expand = [](const sl_aead *, sl_aead_key *key, const uint8_t *) {
        memset(key, 7, 128);
    };
    const auto crypt = [](const sl_aead *, sl_aead_op *text, uint32_t) {
        if (text->text_bytes > 1000)
            text->tag[0] = reinterpret_cast<const uint8_t *>(text->key)[Offset];
    };
    const sl_aead_backend library = {"fake", 1024, true, nullptr, expand, crypt, crypt};
    sl_aead aead{};
    aead.library = &library;
    return sl_aead_trimmed_key_bytes(&aead);
}

TEST(Aead, ExpandedKeyIsTrimmedOnlyIfCipherLibraryDoesNotReadPastIt)
{
    EXPECT_EQ(trimmed_size_if_library_reads<127>(), 128u);
    EXPECT_EQ(trimmed_size_if_library_reads<128>(), 1024u);
}

/* Prepared keys are stored back to back, so an overrun would hit the next key. */
TEST(Aead, CipherLibraryUsesOnlyMeasuredSizeOfExpandedKey)
{
    std::unique_ptr<uint8_t, decltype(&free)> memory(
        (uint8_t *)aligned_alloc(64, sl_aead_memory_bytes()), free);
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        sl_aead aead;
        ASSERT_EQ(sl_aead_init(&aead, (sl_suite)suite, memory.get()), 0);
        alignas(64) uint8_t keys[2][SL_AEAD_PREPARED_BYTES_MAX];
        const Bytes raw = pseudorandom_bytes(7, SL_AEAD_KEY_BYTES_MAX),
                    nonce = pseudorandom_bytes(8, 12);
        const Bytes after(sizeof(keys[0]) - aead.prepared_bytes, 0xa5);
        for (uint8_t *key : keys) {
            memset(key, 0xa5, sizeof(keys[0]));
            sl_aead_key_set(&aead, (sl_aead_key *)key, raw.data());
            ASSERT_EQ(Bytes(key + aead.prepared_bytes, key + sizeof(keys[0])), after);
        }
        memset(keys[1] + aead.prepared_bytes, 0x3c, after.size());
        for (uint32_t bytes = 0; bytes < 9000; bytes += 37) {
            Bytes text = pseudorandom_bytes(bytes, bytes), tag(SL_AEAD_TAG_BYTES);
            sl_aead_op one = {(sl_aead_key *)keys[0],
                              nonce.data(),
                              raw.data(),
                              text.data(),
                              tag.data(),
                              32,
                              bytes,
                              false};
            sl_aead_seal_burst(&aead, &one, 1);
            one.key = (sl_aead_key *)keys[1];
            sl_aead_open_burst(&aead, &one, 1);
            ASSERT_TRUE(one.is_authentic) << suite << ", " << bytes;
        }
    }
}

TEST(Aead, RefusesUnknownSuites)
{
    sl_aead aead;
    EXPECT_EQ(sl_aead_init(&aead, SL_SUITE_NONE, nullptr), -EINVAL);
    EXPECT_EQ(sl_aead_init(&aead, SL_SUITE_COUNT, nullptr), -EINVAL);
}

TEST(KeyDerivation, MatchesHkdfExpandVector)
{
    /* RFC 5869, A.1: PRK, info, OKM */
    const uint8_t secret[SL_SECRET_BYTES] = {0x07, 0x77, 0x09, 0x36, 0x2c, 0x2e, 0x32, 0xdf,
                                             0x0d, 0xdc, 0x3f, 0x0d, 0xc4, 0x7b, 0xba, 0x63,
                                             0x90, 0xb6, 0xc7, 0x3b, 0xb5, 0x0f, 0x9c, 0x31,
                                             0x22, 0xec, 0x84, 0x4a, 0xd7, 0xc2, 0xb3, 0xe5};
    const Bytes info = {0xf0, 0xf1, 0xf2, 0xf3, 0xf4, 0xf5, 0xf6, 0xf7, 0xf8, 0xf9};
    const Bytes expected = {0x3c, 0xb2, 0x5f, 0x25, 0xfa, 0xac, 0xd5, 0x7a, 0x90, 0x43, 0x4f,
                            0x64, 0xd0, 0x36, 0x2f, 0x2a, 0x2d, 0x2d, 0x0a, 0x90, 0xcf, 0x1a,
                            0x5a, 0x4c, 0x5d, 0xb0, 0x2d, 0x56, 0xec, 0xc4, 0xc5, 0xbf, 0x34,
                            0x00, 0x72, 0x08, 0xd5, 0xb8, 0x87, 0x18, 0x58, 0x65};
    Bytes made(expected.size());
    sl_hkdf_expand(secret, info.data(), (uint32_t)info.size(), made.data(), (uint32_t)made.size());
    EXPECT_EQ(made, expected);
}

} // namespace
