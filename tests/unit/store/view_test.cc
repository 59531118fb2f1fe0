/* SPDX-License-Identifier: BSD-3-Clause */
#include <cerrno>

#include "bench/prng.h"
#include "tests/unit/store/view_fixture.h"

namespace
{

using namespace view_test;

TEST(View, AddedMemberIsFoundByIdAndSlot)
{
    Host host;
    View view(make_config(&host, 16));
    uint32_t slot;
    ASSERT_EQ(view.add(77, alive(5), &slot, "alpha"), 0);
    EXPECT_EQ(sl_view_word(view.v, 77), alive(5));
    uint64_t word;
    EXPECT_EQ(sl_view_find(view.v, 77, &word), slot);
    EXPECT_EQ(word, alive(5));
    EXPECT_EQ(sl_view_slot_id(view.v, slot), 77u);
    EXPECT_EQ(sl_view_slot_word(view.v, slot), alive(5));
    EXPECT_EQ(sl_view_cold_record(view.v, slot)->id, 77u);
    EXPECT_EQ(view.name(slot), "alpha");
}

/*
 * 4,097 bits need one more cache line than 4,096, so an undersized bitmap would overrun its
 * neighbor.
 */
TEST(View, FlagsOfLastSlotDoNotAffectOthers)
{
    constexpr uint32_t kMembers = 4097;
    Host host;
    View view(make_config(&host, kMembers));
    std::vector<uint32_t> slots(kMembers);
    for (uint32_t i = 0; i < kMembers; i++)
        ASSERT_EQ(
            view.add(0x9e3779b97f4a7c15ull * (i + 1), alive(3), &slots[i], "m" + std::to_string(i)),
            0);
    ASSERT_EQ(slots.back(), kMembers - 1);
    sl_view_mark_validated(view.v, slots.back());
    for (uint32_t i = 0; i < kMembers; i++)
        ASSERT_FALSE(sl_view_is_removed(view.v, slots[i]));
    sl_view_mark_removed(view.v, slots.back(), sl_word(3, 0, SL_LEFT));
    for (uint32_t i = 0; i < kMembers; i++) {
        ASSERT_EQ(view.name(slots[i]), "m" + std::to_string(i));
        ASSERT_EQ(sl_view_is_validated(view.v, slots[i]), i + 1 == kMembers);
        ASSERT_EQ(sl_view_is_removed(view.v, slots[i]), i + 1 == kMembers);
    }
}

TEST(View, CreateFailsIfArenaIsTooSmall)
{
    Host host;
    for (bool shares : {false, true}) {
        sl_view_config config = make_config(&host, 512);
        config.shared_cold = shares ? shared_find : nullptr;
        View view(config);
        view.arena.used_bytes = 0;
        view.arena.size_bytes -= SL_CACHE_LINE;
        EXPECT_EQ(sl_view_create(&view.arena, &config), nullptr) << shares;
    }
}

TEST(View, ReportsPendingReclaimAfterReap)
{
    Host host;
    View view(make_config(&host, 16));
    uint32_t slot;
    view.add(1, alive(5), &slot);
    EXPECT_FALSE(sl_view_has_pending_reclaim(view.v));
    sl_view_erase(view.v, slot);
    EXPECT_TRUE(sl_view_has_pending_reclaim(view.v));
}

TEST(View, LookupOfUnknownOrZeroIdFindsNothing)
{
    Host host;
    View view(make_config(&host, 16));
    view.add(1, alive(5)); /* beside the cell that id 0 would have */
    uint64_t word = 1;
    EXPECT_EQ(sl_view_word(view.v, 0), 0u);
    EXPECT_EQ(sl_view_word(view.v, 2), 0u);
    EXPECT_EQ(sl_view_find(view.v, 0, &word), SL_SLOT_NONE);
    EXPECT_EQ(word, 0u);
    EXPECT_EQ(sl_view_find(view.v, UINT64_MAX, nullptr), SL_SLOT_NONE);
    EXPECT_EQ(sl_view_cold_record(view.v, 5), nullptr);
    EXPECT_EQ(sl_view_cold_record(view.v, SL_SLOT_NONE), nullptr);
    EXPECT_EQ(sl_view_slot_word(view.v, 5), 0u);
    EXPECT_EQ(sl_view_slot_id(view.v, 5), 0u);
}

TEST(View, SummaryCountsLiveMembersAndSumsTheirHashes)
{
    Host host;
    View view(make_config(&host, 16));
    const sl_cluster *cluster = &view.config.cluster;
    const struct sl_view_summary *s = sl_view_summary(view.v);
    uint32_t a, b;
    view.add(10, alive(5), &a);
    view.add(20, sl_word(6, 0, SL_DEAD), &b);
    const uint64_t content = sl_store_content_hash(sl_view_get_store(view.v), a); // same for b
    uint64_t a_hash = content + sl_item_hash(cluster, 10, sl_word_incarnation(alive(5)));
    EXPECT_EQ(s->view_hash, a_hash);
    EXPECT_EQ(s->live_count, 1u);
    EXPECT_EQ(s->member_count, 2u);

    sl_view_advance_word(view.v, a, sl_word(5, 0, SL_SUSPECT));
    EXPECT_EQ(s->view_hash, a_hash);
    sl_view_advance_word(view.v, a, sl_word(5, 1, SL_ALIVE));
    a_hash = content + sl_item_hash(cluster, 10, sl_word_incarnation(sl_word(5, 1, SL_ALIVE)));
    EXPECT_EQ(s->view_hash, a_hash);
    sl_view_advance_word(view.v, b, alive(7));
    uint64_t b_hash = content + sl_item_hash(cluster, 20, sl_word_incarnation(alive(7)));
    EXPECT_EQ(s->view_hash, a_hash + b_hash);
    EXPECT_EQ(s->live_count, 2u);
    sl_view_advance_word(view.v, a, sl_word(5, 1, SL_LEFT));
    EXPECT_EQ(s->view_hash, b_hash);
    sl_view_erase(view.v, a);
    EXPECT_EQ(s->view_hash, b_hash);
    sl_view_erase(view.v, b);
    EXPECT_EQ(s->view_hash, 0u);
    EXPECT_EQ(s->live_count, 0u);
    EXPECT_EQ(s->member_count, 0u);
}

TEST(View, AddPastMaxMembersIsRefusedAndChangesNothing)
{
    Host host;
    View view(make_config(&host, 8));
    for (uint64_t i = 1; i <= 8; i++)
        ASSERT_EQ(view.add(i << 60, alive(5)), 0);
    uint64_t hash = sl_view_summary(view.v)->view_hash;
    EXPECT_EQ(view.add(99, alive(5)), -ENOSPC);
    EXPECT_EQ(sl_view_word(view.v, 99), 0u);
    EXPECT_EQ(sl_view_summary(view.v)->view_hash, hash);
    EXPECT_EQ(sl_view_summary(view.v)->member_count, 8u);
}

TEST(View, CollidingMembersOverflowAndAreListedInOrder)
{
    for (uint64_t first : {uint64_t{1}, uint64_t{1} << 63, SL_ID_VACANT - 1000}) {
        Host host;
        View view(make_config(&host, 1000));
        for (uint64_t i = 0; i < 1000; i++) /* adjacent IDs share a home line */
            ASSERT_EQ(view.add(first + i * 7 % 1000, alive(5)), 0) << i;

        sl_view_range range;
        sl_view_item item;
        sl_view_range_begin(&range, view.v, 0, UINT64_MAX);
        for (uint64_t id = first; id < first + 1000; id++) {
            ASSERT_EQ(sl_view_word(view.v, id), alive(5));
            ASSERT_TRUE(sl_view_range_next(&range, &item));
            ASSERT_EQ(item.id, id);
        }
        EXPECT_FALSE(sl_view_range_next(&range, &item));
        EXPECT_EQ(sl_store_range_hash(sl_view_get_store(view.v), 0, UINT64_MAX),
                  sl_view_summary(view.v)->view_hash);
    }
}

TEST(View, ReapedCollidingMembersDoNotKeepAnotherMemberOut)
{
    Host host;
    View view(make_config(&host, 16384));
    uint32_t slot;
    for (uint64_t id = 2; id < 402 && view.add(id, alive(5), &slot) == 0; id++)
        sl_view_erase(view.v, slot);
    ASSERT_EQ(view.add(1, alive(6)), 0);
    EXPECT_EQ(sl_view_word(view.v, 1), alive(6));
}

/* Reserved per member, but not touched unless IDs collide. */
const double OVERFLOW_BYTES = 68;

TEST(View, MillionMembersWithOwnColdRecordsUse88BytesEach)
{
    Host host;
    sl_view_config config = make_config(&host, 1000000, 75);
    config.member_record_bytes = 40; /* IPv4, a name of 12 bytes */
    View view(config);
    EXPECT_LE(view.bytes_per_member(), 88.0 + OVERFLOW_BYTES);
    RecordProperty("bytes_per_member", std::to_string(view.bytes_per_member()));
    sl_prng prng = {1};
    for (uint32_t i = 0; i < 1000000; i++)
        ASSERT_EQ(view.add(sl_prng_next(&prng), alive(5), nullptr, "member-12345"), 0) << i;
}

TEST(View, PackedViewWithSharedColdRecordsUses32BytesPerPeer)
{
    Host host;
    sl_view_config config = make_config(&host, 10000, 88);
    config.shared_cold = shared_find;
    config.shared_cold_host = &host;
    View view(config);
    EXPECT_LE(view.bytes_per_member(), 32.0 + OVERFLOW_BYTES);
    RecordProperty("bytes_per_member", std::to_string(view.bytes_per_member()));

    std::vector<uint64_t> memory(8);
    sl_cold *cold = reinterpret_cast<sl_cold *>(memory.data());
    Identity identity("shared");
    sl_cold_write(cold, 1, &identity.c);
    sl_prng prng = {1};
    std::vector<uint32_t> slots(10000);
    for (uint32_t i = 0; i < 10000; i++) {
        uint64_t id = sl_prng_next(&prng);
        ASSERT_EQ(sl_view_add(view.v, id, alive(i + 1), nullptr, &slots[i]), 0) << i;
        host.shared[id] = cold;
    }
    EXPECT_EQ(sl_view_cold_record(view.v, slots[5]), cold);
    EXPECT_EQ(sl_view_set_identity(view.v, slots[5], nullptr), 0);
    sl_view_erase(view.v, slots[5]);
    EXPECT_EQ(sl_view_cold_record(view.v, slots[5]), nullptr);
    uint32_t count = 0;
    sl_view_range range;
    sl_view_item item;
    sl_view_range_begin(&range, view.v, 0, UINT64_MAX);
    while (sl_view_range_next(&range, &item))
        count += item.cold == cold;
    EXPECT_EQ(count, 9999u);
}

/* Places phantom members in empty blocks, which a reader must skip: reading a large view with few
 * members takes time only for the members. */
TEST(View, RangeScanSkipsEmptyBlocks)
{
    Host host;
    View view(make_config(&host, 100000));
    std::vector<uint32_t> slots(3);
    for (uint64_t i = 0; i < 3; i++)
        ASSERT_EQ(view.add((i + 1) << 62, alive(5), &slots[i]), 0);
    sl_view_erase(view.v, slots[1]);
    sl_hashtable *table = reinterpret_cast<sl_hashtable *>(view.v);
    for (uint64_t number = 1; number < 1000; number++) {
        uint64_t id = number << 54, at = sl_hashtable_home_index(table, id);
        uint64_t apart = at / SL_BLOCK_CELLS;
        if (apart == sl_hashtable_home_index(table, 1ull << 62) / SL_BLOCK_CELLS ||
            apart == sl_hashtable_home_index(table, 3ull << 62) / SL_BLOCK_CELLS)
            continue;
        table->cells[at] = {id, alive(9)};
    }
    sl_view_range range;
    sl_view_item item;
    sl_view_range_begin(&range, view.v, 0, UINT64_MAX);
    ASSERT_TRUE(sl_view_range_next(&range, &item));
    EXPECT_EQ(item.id, 1ull << 62);
    ASSERT_TRUE(sl_view_range_next(&range, &item));
    EXPECT_EQ(item.id, 3ull << 62);
    EXPECT_FALSE(sl_view_range_next(&range, &item));
    EXPECT_EQ(sl_store_range_hash(sl_view_get_store(view.v), 0, UINT64_MAX),
              sl_view_summary(view.v)->view_hash);
}

} // namespace
