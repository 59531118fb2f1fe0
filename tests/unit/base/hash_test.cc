// SPDX-License-Identifier: BSD-3-Clause
#include "lib/base/hash.h"
#include "lib/wire/input.h"
#include "lib/wire/state_record.h"

#include <cstring>
#include <gtest/gtest.h>
#include <string>
#include <vector>

// SipHash-2-4's official vectors (the authors' vectors.h): key 00..0f, input 00..(n-1), result as a
// number.
static const uint64_t official[64] = {
    0x726fdb47dd0e0e31, 0x74f839c593dc67fd, 0x0d6c8009d9a94f5a, 0x85676696d7fb7e2d,
    0xcf2794e0277187b7, 0x18765564cd99a68d, 0xcbc9466e58fee3ce, 0xab0200f58b01d137,
    0x93f5f5799a932462, 0x9e0082df0ba9e4b0, 0x7a5dbbc594ddb9f3, 0xf4b32f46226bada7,
    0x751e8fbc860ee5fb, 0x14ea5627c0843d90, 0xf723ca908e7af2ee, 0xa129ca6149be45e5,
    0x3f2acc7f57c29bdb, 0x699ae9f52cbe4794, 0x4bc1b3f0968dd39c, 0xbb6dc91da77961bd,
    0xbed65cf21aa2ee98, 0xd0f2cbb02e3b67c7, 0x93536795e3a33e88, 0xa80c038ccd5ccec8,
    0xb8ad50c6f649af94, 0xbce192de8a85b8ea, 0x17d835b85bbb15f3, 0x2f2e6163076bcfad,
    0xde4daaaca71dc9a5, 0xa6a2506687956571, 0xad87a3535c49ef28, 0x32d892fad841c342,
    0x7127512f72f27cce, 0xa7f32346f95978e3, 0x12e0b01abb051238, 0x15e034d40fa197ae,
    0x314dffbe0815a3b4, 0x027990f029623981, 0xcadcd4e59ef40c4d, 0x9abfd8766a33735c,
    0x0e3ea96b5304a7d0, 0xad0c42d6fc585992, 0x187306c89bc215a9, 0xd4a60abcf3792b95,
    0xf935451de4f21df2, 0xa9538f0419755787, 0xdb9acddff56ca510, 0xd06c98cd5c0975eb,
    0xe612a3cb9ecba951, 0xc766e62cfcadaf96, 0xee64435a9752fe72, 0xa192d576b245165a,
    0x0a8787bf8ecb74b2, 0x81b3e73d20b49b6f, 0x7fa8220ba3b2ecea, 0x245731c13ca42499,
    0xb78dbfaf3a8d83bd, 0xea1ad565322a1a0b, 0x60e61c23a3795013, 0x6606d7e446282b93,
    0x6ca4ecb15c5f91e1, 0x9f626da15c9625f3, 0xe51b38608ef25f57, 0x958a324ceb064572,
};

TEST(Hash, AgreesWithTheOfficialVectorsAtEveryLength)
{
    struct sl_hash_key key = {0x0706050403020100ull, 0x0f0e0d0c0b0a0908ull};
    std::vector<uint8_t> input;
    for (uint64_t expected : official) {
        EXPECT_EQ(sl_hash(&key, input.data(), input.size()), expected) << input.size();
        input.push_back(static_cast<uint8_t>(input.size()));
    }
}

TEST(Hash, DoesNotDependOnTheInputsAlignment)
{
    struct sl_hash_key key = {1, 2};
    char buffer[64];
    const char text[] = "a name of some length, unaligned";
    uint64_t expected = sl_hash(&key, text, sizeof(text));
    for (size_t shift = 0; shift < 8; shift++) {
        memcpy(buffer + shift, text, sizeof(text));
        EXPECT_EQ(sl_hash(&key, buffer + shift, sizeof(text)), expected);
    }
}

TEST(Hash, ClustersOfDifferentNamesShareNeitherKeyNorId)
{
    struct sl_cluster a = sl_cluster_from_name("north");
    struct sl_cluster b = sl_cluster_from_name("south");
    EXPECT_NE(a.id, b.id);
    EXPECT_NE(a.key.k0, b.key.k0);
    EXPECT_NE(a.key.k1, b.key.k1);
    EXPECT_NE(a.key.k0, a.key.k1);
    EXPECT_NE(sl_member_id(&a, "kestrel", 7), sl_member_id(&b, "kestrel", 7));
}

TEST(Hash, MemberIdCoversExactlyTheNamesBytes)
{
    struct sl_cluster c = sl_cluster_from_name("north");
    EXPECT_EQ(sl_member_id(&c, "kestrel", 7), sl_member_id(&c, "kestrel-2", 7));
    EXPECT_NE(sl_member_id(&c, "kestrel", 7), sl_member_id(&c, "kestrel-2", 9));
}

TEST(Hash, ItemHashCoversIdAndIncarnationInNetworkByteOrder)
{
    struct sl_cluster c = sl_cluster_from_name("north");
    const uint8_t item[16] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
    EXPECT_EQ(sl_item_hash(&c, 0x0102030405060708, 0x090a0b0c0d0e0f10),
              sl_cluster_hash(&c, SL_HASH_VERSION, item, sizeof(item)));
}

TEST(Hash, ItemHashChangesIfIdAndIncarnationAreSwapped)
{
    struct sl_cluster c = sl_cluster_from_name("north");
    EXPECT_NE(sl_item_hash(&c, 1, 2), sl_item_hash(&c, 2, 1));
    EXPECT_NE(sl_item_hash(&c, 1, 2), sl_item_hash(&c, 1, 3));
    EXPECT_EQ(sl_item_hash_delta(&c, 1, 2, 3), sl_item_hash(&c, 1, 3) - sl_item_hash(&c, 1, 2));
}

TEST(Hash, CraftedMemberNameDoesNotCollideWithItemId)
{
    const struct sl_cluster c = sl_cluster_from_name("test");
    const char name[] = "ABCDEFGHkey";
    const uint64_t originator = sl_be64_load((const uint8_t *)name);
    EXPECT_NE(sl_member_id(&c, name, sizeof(name) - 1), sl_item_id(&c, originator, "key", 3));
}
