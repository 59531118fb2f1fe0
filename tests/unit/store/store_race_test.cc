/* SPDX-License-Identifier: BSD-3-Clause */
/* TSan test: one writer reuses hash table cells while two readers run under RCU. */
#include <gtest/gtest.h>

#include <atomic>
#include <thread>
#include <vector>

#include "tests/unit/rcu_race.h"
#include "tests/unit/store/blob_store.h"

namespace
{

using blob_store::Blob;

constexpr uint32_t kReaders = 2, kItems = 12000, kIds = 300, kChanges = 100000;

/* These IDs map to only a few cache lines, so items often reuse each other's cells. */
uint64_t make_id(uint32_t n)
{
    sl_prng prng = {n};
    return sl_prng_next(&prng) >> 6;
}

struct Findings {
    uint64_t found = 0, foreign = 0, torn = 0, backwards = 0, disordered = 0;
};

struct Race {
    blob_store::Blobs blobs;
    std::vector<uint64_t> ids;
    std::atomic<bool> ended{false};
    std::atomic<uint32_t> ready{0};
    uint32_t changes = 0;

    Race(uint32_t load_percent, uint32_t shift)
        : blobs(kItems, load_percent, rcu_race::retire, nullptr)
    {
        for (uint32_t n = 0; n < kIds; n++)
            ids.push_back(make_id(n) >> shift);
    }

    /* The version modulo kIds equals n, which identifies the item. */
    void check(uint32_t n, uint64_t word, uint32_t slot, uint64_t *seen, Findings *found) const
    {
        uint64_t version = word >> blob_store::kStatusBits;
        found->found++;
        found->foreign += version % kIds != n;
        found->backwards += version < *seen;
        *seen = version;
        const Blob *blob = static_cast<const Blob *>(sl_store_cold_record(&blobs.store, slot));
        found->torn += blob != nullptr && blob_store::is_torn(blob, ids[n]);
    }

    void scan_range(uint64_t first_id, Findings *found) const
    {
        sl_store_range range;
        sl_item item;
        uint64_t before = first_id;
        sl_store_range_begin(&range, &blobs.store, first_id + 1, UINT64_MAX);
        for (uint32_t i = 0; i < 200 && sl_store_range_next(&range, &item); i++) {
            found->disordered += item.id <= before;
            before = item.id;
            found->foreign += ids[(item.word >> blob_store::kStatusBits) % kIds] != item.id;
            found->torn += blob_store::is_torn(static_cast<const Blob *>(item.cold), item.id);
        }
    }

    void read(uint32_t reader, Findings *found)
    {
        rcu_race::Reader self;
        ready++;
        sl_prng prng = {reader};
        std::vector<uint64_t> seen(kIds, 0);
        for (uint32_t round = 0; !ended.load(std::memory_order_relaxed); round++) {
            for (uint32_t i = 0; i < 32; i++) {
                uint32_t n = sl_prng_below(&prng, kIds);
                uint64_t word;
                uint32_t slot = sl_store_find(&blobs.store, ids[n], &word);
                if (slot != SL_SLOT_NONE)
                    check(n, word, slot, &seen[n], found);
            }
            if (round % 16 == 0)
                scan_range(ids[sl_prng_below(&prng, kIds)], found);
            rcu_race::quiescent_state();
        }
    }

    /* Add, update, or remove a random item. Returns false if memory is awaiting a grace period. */
    bool change(sl_prng *prng)
    {
        uint32_t n = sl_prng_below(prng, kIds);
        uint64_t version = static_cast<uint64_t>(changes + 1) * kIds + n;
        uint32_t slot = sl_store_find(&blobs.store, ids[n], nullptr);
        if (slot == SL_SLOT_NONE)
            return blobs.add(ids[n], version) == 0;
        if (sl_prng_below(prng, 2) == 0)
            return blobs.raise(slot, ids[n], version);
        sl_store_erase(&blobs.store, slot);
        return true;
    }

    void write()
    {
        sl_prng prng = {99};
        for (uint32_t tries = 1; changes < kChanges; tries++) {
            bool changed = change(&prng);
            changes += changed;
            if (changed && tries % 8 != 0)
                continue;
            sl_store_reclaim(&blobs.store, 16);
            rcu_race::quiescent_state();
            if (!changed)
                std::this_thread::yield();
        }
    }
};

void run(Race &race)
{
    rcu_race::Writer writer; /* destroyed before the store's memory */
    std::vector<Findings> found(kReaders);
    std::vector<std::thread> readers;
    for (uint32_t r = 0; r < kReaders; r++)
        readers.emplace_back(&Race::read, &race, r, &found[r]);
    while (race.ready.load() < kReaders)
        rcu_race::quiescent_state();
    race.write();
    race.ended = true;
    urcu_qsbr_thread_offline();
    for (std::thread &reader : readers)
        reader.join();
    urcu_qsbr_thread_online();

    EXPECT_GT(race.blobs.store.table.epoch, 2u);
    for (const Findings &f : found) {
        EXPECT_GT(f.found, 0u);
        EXPECT_EQ(f.foreign, 0u);
        EXPECT_EQ(f.torn, 0u);
        EXPECT_EQ(f.backwards, 0u);
        EXPECT_EQ(f.disordered, 0u);
    }
}

TEST(StoreRace, RecycledCellsNeverExposeAnotherItem)
{
    Race race(95, 0);
    run(race);
}

TEST(StoreRace, OverflowEntriesNeverExposeAnotherItem)
{
    Race race(10, 20);
    run(race);
    EXPECT_NE(race.blobs.store.table.overflow.root, 0u);
}

} // namespace
