// SPDX-License-Identifier: BSD-3-Clause
// Members' notes about their keys, and the new key that one of them offers.
#include "lib/rotation/note.h"

#include "tests/unit/rotation_fixture.h"

namespace
{

using namespace rotation_test;

constexpr uint64_t T = 1700000000; // s since 1970

TEST(KeyNote, IsReadAsWritten)
{
    Cluster c(1);
    c.rotate(1, 2, T);
    sl_key_note note = c.note_of(c.members[1]), read;
    note.takes_clear = note.is_recalled = true;
    uint8_t bytes[SL_KEY_NOTE_BYTES_MAX];
    uint32_t length = sl_key_note_write(&note, bytes);
    ASSERT_TRUE(sl_key_note_read(&read, bytes, length));
    EXPECT_EQ(read.target, note.target);
    EXPECT_EQ(read.used, note.used);
    EXPECT_EQ(read.count, 2);
    EXPECT_TRUE(read.takes_clear && read.is_recalled);
    EXPECT_EQ(memcmp(read.names, note.names, sizeof(note.names)), 0);
    EXPECT_EQ(memcmp(&read.offer, &note.offer, sizeof(read.offer)), 0);
    for (uint32_t cut = 0; cut < length; cut++)
        EXPECT_FALSE(sl_key_note_read(&read, bytes, cut)) << cut;
}

TEST(KeyNote, MustNameTheKeyInUseAndATimeThatCanBe)
{
    Cluster c(1);
    sl_key_note note = sl_key_note_of(&c.members[1].ring, 0), read;
    uint8_t bytes[SL_KEY_NOTE_BYTES_MAX];
    note.target = UINT64_MAX; /* no later rotation could outdo it */
    EXPECT_FALSE(sl_key_note_read(&read, bytes, sl_key_note_write(&note, bytes)));
    note.target = 0;
    note.used ^= 1;
    EXPECT_FALSE(sl_key_note_read(&read, bytes, sl_key_note_write(&note, bytes)));
}

class KeyOffer : public testing::TestWithParam<sl_suite>
{
};

TEST_P(KeyOffer, OpensForItsClusterKeyAndNumberAlone)
{
    const sl_aead *aead = &suites()[GetParam()];
    const sl_group_key older = group_key(1, GetParam()), other = group_key(9, GetParam());
    const sl_group_key key = group_key(2, SL_SUITE_AES_256_GCM);
    const uint8_t salt[SL_OFFER_SALT_BYTES] = {1};
    sl_key_offer offer = sl_key_offer_make(aead, CLUSTER, &older, &key, salt);
    sl_group_key opened;
    EXPECT_NE(memcmp(offer.secret, key.secret, sizeof(key.secret)), 0);
    ASSERT_TRUE(sl_key_offer_open(&offer, aead, CLUSTER, &older, key.id, &opened));
    EXPECT_EQ(memcmp(&opened, &key, sizeof(key)), 0);
    EXPECT_FALSE(sl_key_offer_open(&offer, aead, CLUSTER + 1, &older, key.id, &opened));
    EXPECT_FALSE(sl_key_offer_open(&offer, aead, CLUSTER, &older, key.id ^ 1, &opened));
    sl_key_offer changed = offer;
    changed.under = other.id;
    EXPECT_FALSE(sl_key_offer_open(&changed, aead, CLUSTER, &other, key.id, &opened));
}

TEST_P(KeyOffer, IsRefusedIfAnyBitWasChanged)
{
    const sl_aead *aead = &suites()[GetParam()];
    const sl_group_key older = group_key(1, GetParam()), key = group_key(2, GetParam());
    const uint8_t salt[SL_OFFER_SALT_BYTES] = {1};
    sl_key_offer offer = sl_key_offer_make(aead, CLUSTER, &older, &key, salt), changed;
    uint8_t bytes[SL_KEY_OFFER_BYTES];
    sl_group_key opened;
    sl_key_offer_write(&offer, bytes);
    for (uint32_t bit = 0; bit < 8 * sizeof(bytes); bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        sl_key_offer_read(&changed, bytes);
        EXPECT_FALSE(sl_key_offer_open(&changed, aead, CLUSTER, &older, key.id, &opened)) << bit;
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}

INSTANTIATE_TEST_SUITE_P(Suites, KeyOffer,
                         testing::Values(SL_SUITE_AES_128_GCM, SL_SUITE_AES_256_GCM,
                                         SL_SUITE_CHACHA20_POLY1305));
} // namespace
