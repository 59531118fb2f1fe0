/* SPDX-License-Identifier: BSD-3-Clause */
/* Encoding a view's members as wire records. */
#include "lib/wire/record.h"
#include "tests/unit/store/view_fixture.h"

namespace
{

using namespace view_test;

constexpr uint64_t kId = 0x5000, kSelf = 7;

Identity make_identity(uint32_t name_bytes, uint32_t zone_bytes, bool has_v4, bool has_v6)
{
    const uint8_t six[16] = {0x20, 1, 0xd, 0xb8, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12};
    std::string name, zone;
    for (uint32_t i = 0; i < name_bytes; i++)
        name += static_cast<char>('a' + i % 26);
    for (uint32_t i = 0; i < zone_bytes; i++)
        zone += static_cast<char>('0' + i % 10);
    Identity identity(name, zone);
    if (has_v6)
        identity.c.v6 = sl_endpoint_v6(six, 1234);
    if (!has_v4)
        identity.c.v4 = sl_endpoint{};
    return identity;
}

/* Encodes the member's record into a buffer of exactly `capacity` bytes. */
std::vector<uint8_t> written(const View &view, uint64_t id, uint32_t capacity, uint64_t *last_id)
{
    std::vector<uint8_t> out(capacity);
    *last_id = id;
    out.resize(sl_view_write_range(view.v, id, last_id, kSelf, out.data(), capacity));
    return out;
}

void check_claim(const Identity &identity)
{
    Host host;
    View view(make_config(&host, 10));
    uint32_t slot, length = sl_record_alive_bytes(&identity.c);
    uint64_t last_id;
    ASSERT_EQ(sl_view_add(view.v, kId, alive(5), &identity.c, &slot), 0);
    std::vector<uint8_t> expected(length);
    ASSERT_EQ(sl_record_write_alive(expected.data(), length, kId, alive(5), &identity.c), length);
    EXPECT_EQ(written(view, kId, length, &last_id), expected);
    EXPECT_EQ(last_id, kId);
    EXPECT_TRUE(written(view, kId, length - 1, &last_id).empty());
    EXPECT_EQ(last_id, kId - 1) << "the range excludes a member that does not fit";
}

TEST(View, WritesClaimIdenticalToOriginal)
{
    for (uint32_t families = 1; families < 4; families++) {
        for (uint32_t bytes = 1; bytes <= SL_NAME_BYTES_MAX; bytes++)
            ASSERT_NO_FATAL_FAILURE(
                check_claim(make_identity(bytes, 0, (families & 1) != 0, (families & 2) != 0)));
        ASSERT_NO_FATAL_FAILURE(check_claim(make_identity(
            SL_NAME_BYTES_MAX, SL_ZONE_BYTES_MAX, (families & 1) != 0, (families & 2) != 0)));
    }
}

TEST(View, EncodesAliveRecordFromSharedColdRecord)
{
    Host host;
    sl_view_config config = make_config(&host, 10);
    config.shared_cold = shared_find;
    config.shared_cold_host = &host;
    View view(config);
    Identity identity = make_identity(5, 0, true, true);
    std::vector<uint64_t> memory(sl_cold_bytes(&identity.c) / 8 + 1);
    sl_cold *cold = reinterpret_cast<sl_cold *>(memory.data());
    sl_cold_write(cold, kId, &identity.c);
    host.shared[kId] = cold;
    uint32_t slot, length = sl_record_alive_bytes(&identity.c);
    uint64_t last_id;
    ASSERT_EQ(sl_view_add(view.v, kId, alive(5), nullptr, &slot), 0);
    std::vector<uint8_t> expected(length);
    sl_record_write_alive(expected.data(), length, kId, alive(5), &identity.c);
    EXPECT_EQ(written(view, kId, length, &last_id), expected);
}

TEST(View, WritesDeadLeftAndRemovedRecords)
{
    Host host;
    View view(make_config(&host, 10));
    const uint64_t dead = sl_word(5, 0, SL_DEAD), left = sl_word(5, 0, SL_LEFT);
    uint32_t slot;
    uint64_t last_id = UINT64_MAX;
    ASSERT_EQ(view.add(kId + 2, left, &slot), 0);
    ASSERT_EQ(view.add(kId + 1, left), 0);
    ASSERT_EQ(view.add(kId, dead), 0);
    sl_view_mark_removed(view.v, slot, left);

    uint8_t expected[200], out[200];
    uint32_t bytes = sl_record_write_accusation(expected, 200, kId, dead, kSelf);
    bytes += sl_record_write_left(expected + bytes, 200 - bytes, kId + 1, left);
    bytes += sl_record_write_accusation(expected + bytes, 200 - bytes, kId + 2, left, kSelf);
    ASSERT_EQ(sl_view_write_range(view.v, 0, &last_id, kSelf, out, sizeof(out)), bytes);
    EXPECT_EQ(memcmp(out, expected, bytes), 0);
    EXPECT_EQ(last_id, UINT64_MAX);
}

} // namespace
