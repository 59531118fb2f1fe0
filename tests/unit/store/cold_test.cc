/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/prng.h"
#include "tests/unit/arena_memory.h"
#include "tests/unit/store/blob_store.h"
#include "tests/unit/store/view_fixture.h"

namespace
{

using namespace view_test;

TEST(ColdRecord, IdentityRoundTrips)
{
    const uint8_t six[16] = {0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 9};
    for (int families = 0; families < 4; families++) {
        Identity in(std::string(SL_NAME_BYTES_MAX, 'n'), "zone-9");
        if (families & 1)
            in.c.v6 = sl_endpoint_v6(six, 1234);
        if (families & 2)
            in.c.v4 = sl_endpoint{};
        const std::string fields = {7, 2, '\0', 'x'};
        in.c.fields = fields.data();
        in.c.fields_bytes = (uint8_t)fields.size();
        std::vector<uint64_t> memory(sl_cold_bytes(&in.c) / 8 + 1);
        sl_cold *cold = reinterpret_cast<sl_cold *>(memory.data());
        sl_cold_write(cold, 3, &in.c);
        EXPECT_TRUE(sl_cold_equal(cold, &in.c));
        sl_identity out = sl_cold_identity(cold);
        EXPECT_TRUE(sl_endpoint_equal(&out.v4, &in.c.v4));
        EXPECT_TRUE(sl_endpoint_equal(&out.v6, &in.c.v6));
        EXPECT_EQ(std::string(out.name, out.name_bytes), in.name);
        EXPECT_EQ(std::string(out.zone, out.zone_bytes), in.zone);
        EXPECT_EQ(std::string(out.fields, out.fields_bytes), fields);
        sl_endpoint both = sl_cold_endpoint(cold, true, true);
        EXPECT_EQ(both.port, families & 2 ? in.c.v6.port : 7947);
        EXPECT_EQ(sl_cold_endpoint(cold, false, true).port, in.c.v6.port);
        EXPECT_EQ(sl_cold_endpoint(cold, false, false).port, 0);
        in.c.fields = "\x07\x02xx";
        EXPECT_FALSE(sl_cold_equal(cold, &in.c));
        in.c.fields = fields.data();
        in.c.v6.port = 99;
        EXPECT_FALSE(sl_cold_equal(cold, &in.c));
    }
}

/* A variable-length record that stores its own length. */
struct Record {
    uint64_t id;
    uint32_t pool;
    uint32_t bytes;
    char text[];
};

/* Allocate and free records at random, then free them all. The pool must end up empty. */
void churn_pool(uint32_t max_bytes, uint32_t pool_bytes)
{
    sl_arena arena = sl_arena_for_sizing();
    sl_cold_pool pool;
    EXPECT_FALSE(sl_cold_pool_create(&pool, &arena, pool_bytes, max_bytes));
    ArenaMemory memory(arena.used_bytes);
    ASSERT_TRUE(sl_cold_pool_create(&pool, memory.arena(), pool_bytes, max_bytes));

    sl_prng prng = {11};
    std::map<uint32_t, uint32_t> held; /* record -> bytes */
    uint32_t refused = 0;
    const auto free_record = [&](std::map<uint32_t, uint32_t>::iterator at) {
        const Record *record = static_cast<Record *>(sl_cold_pool_ptr(&pool, at->first));
        ASSERT_EQ(record->bytes, at->second);
        ASSERT_EQ(std::string(record->text, record->bytes - sizeof(Record)),
                  std::string(record->bytes - sizeof(Record), static_cast<char>(record->id)));
        sl_cold_pool_free(&pool, at->first, record->bytes);
        held.erase(at);
    };
    for (uint64_t step = 1; step < 200000; step++) {
        if (sl_prng_below(&prng, 2) == 0 || held.empty()) {
            uint32_t text_bytes = sl_prng_below(&prng, max_bytes - sizeof(Record) + 1);
            uint32_t bytes = static_cast<uint32_t>(sizeof(Record)) + text_bytes;
            uint32_t reference = sl_cold_pool_alloc(&pool, bytes);
            if (reference == 0) {
                refused++;
                continue;
            }
            Record *record = static_cast<Record *>(sl_cold_pool_ptr(&pool, reference));
            *record = {step, 0, bytes};
            memset(record->text, static_cast<char>(step), text_bytes);
            ASSERT_TRUE(held.emplace(reference, bytes).second);
        } else {
            auto at = held.lower_bound(sl_prng_below(&prng, pool.unit_count));
            free_record(at == held.end() ? held.begin() : at);
        }
    }
    EXPECT_GT(refused, 0u);
    while (!held.empty())
        free_record(held.begin());
    EXPECT_EQ(pool.unused_from, 1u);
}

TEST(ColdRecord, PoolHasNoOverlapsOrLeaks)
{
    churn_pool(424, 60000);
    churn_pool(1160, 160000);
    churn_pool(SL_COLD_UNITS_MAX * SL_COLD_UNIT_BYTES, 200000);
}

#ifdef __SANITIZE_ADDRESS__
TEST(ColdRecord, AsanSeesOverrunsAndReadsAfterGracePeriod)
{
    sl_retire_ticket *ticket = nullptr;
    blob_store::Blobs blobs(
        4, 50, [](void *out, sl_retire_ticket *t) { *static_cast<sl_retire_ticket **>(out) = t; },
        &ticket);
    ASSERT_EQ(blobs.add(1, 1), 0);
    const uint32_t slot = sl_store_find(&blobs.store, 1, nullptr);
    char *record = (char *)sl_store_cold_record(&blobs.store, slot);
    const uint32_t bytes = blob_store::bytes_for(1, 1);
    EXPECT_TRUE(__asan_address_is_poisoned(record + bytes));

    ASSERT_TRUE(blobs.raise(slot, 1, 2));
    sl_retired_poll(&blobs.store.retired);
    EXPECT_EQ(__asan_region_is_poisoned(record, bytes), nullptr);
    sl_retire_done(ticket);
    sl_retired_poll(&blobs.store.retired);
    EXPECT_TRUE(__asan_address_is_poisoned(record));
    EXPECT_TRUE(__asan_address_is_poisoned(record + bytes - 1));

    ASSERT_EQ(sl_retired_free_records(&blobs.store.retired, 1), 1u);
    for (uint32_t at = 0; at < bytes; at++)
        EXPECT_TRUE(__asan_address_is_poisoned(record + at)) << at;
}
#endif

} // namespace
