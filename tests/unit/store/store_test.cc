// SPDX-License-Identifier: BSD-3-Clause
// The store and its comparison are generic. These tests use a private item kind, counters.
extern "C" {
#include "lib/store/diff/compare.h"
#include "lib/store/table/ages.h"
}

#include "bench/prng.h"
#include "tests/unit/arena_memory.h"
#include "tests/unit/store/view_fixture.h"

namespace
{

using view_test::Host;

/*
 * The test items are counters. The state word is count * 2, with the low bit set after deletion.
 * The cold record holds a label.
 */
struct Label {
    uint64_t id;
    uint32_t pool;
    uint32_t bytes;
    char text[];
};

constexpr uint8_t kRecord = 200; /* head (4 bytes), id, word, label */
constexpr uint32_t kHead = 4 + 8 + 8;

size_t label_bytes(const void *cold)
{
    return sizeof(Label) + static_cast<const Label *>(cold)->bytes;
}

uint32_t write_counter(const sl_store *, const sl_item *item, uint64_t, uint64_t, uint8_t *out,
                       uint32_t capacity)
{
    const Label *label = static_cast<const Label *>(item->cold);
    uint32_t bytes = kHead + label->bytes;
    if (bytes > capacity)
        return 0;
    sl_be32_store(out, kRecord << 24 | bytes);
    sl_be64_store(out + 4, item->id);
    sl_be64_store(out + 12, item->word);
    memcpy(out + kHead, label->text, label->bytes);
    return bytes;
}

constexpr sl_kind kCounters = {1, 1, 0, label_bytes, write_counter, nullptr};
constexpr uint64_t kRoundNs = 1000000000, kKeepNs[] = {0, 20 * kRoundNs};

class Counters
{
  public:
    explicit Counters(uint32_t max_items)
    {
        sl_store_config config{};
        config.kind = &kCounters;
        config.cluster = sl_cluster_from_name("counters");
        config.max_items = max_items;
        config.load_percent = 35;
        config.cold_bytes_mean = 48;
        config.retire = view_test::retire;
        config.retire_host = &host;
        sl_arena dry = sl_arena_for_sizing();
        EXPECT_FALSE(sl_store_create(&store, &dry, &config));
        EXPECT_FALSE(sl_ages_create(&ages, &dry, max_items));
        memory = std::make_unique<ArenaMemory>(dry.used_bytes);
        EXPECT_TRUE(sl_store_create(&store, memory->arena(), &config));
        EXPECT_TRUE(sl_ages_create(&ages, memory->arena(), max_items));
    }

    /* The higher word wins. The deletion of an unknown counter is ignored. */
    void merge(uint64_t id, uint64_t word, const std::string &label)
    {
        uint64_t held;
        uint32_t slot = sl_store_find(&store, id, &held);
        if (slot != SL_SLOT_NONE && word > held) {
            uint32_t cold = sl_store_cold_alloc(&store, sizeof(Label) + label.size());
            ASSERT_NE(cold, 0u);
            write(cold, id, label);
            sl_store_cold_replace(&store, slot, cold);
            sl_store_advance_word(&store, slot, word);
            sl_ages_record_change(&ages, slot, rounds * kRoundNs);
        } else if (slot == SL_SLOT_NONE && word % 2 == 0) {
            sl_store_reservation reservation;
            ASSERT_EQ(sl_store_reserve(&store, id, sizeof(Label) + label.size(), &reservation), 0);
            write(reservation.cold, id, label);
            sl_store_add(&store, &reservation, id, word);
            sl_ages_record_change(&ages, reservation.slot, rounds * kRoundNs);
        }
    }

    /* Run one step of a comparison and return the reply to `records`. */
    std::vector<uint8_t> exchange(const std::vector<uint8_t> &records, uint64_t salt)
    {
        merge_all(records);
        std::vector<uint8_t> out(1200);
        sl_compare c = comparison(&out, salt);
        if (records.empty())
            EXPECT_TRUE(sl_compare_write_digests(&c, 0, 0, SL_DIGEST_BITS_MAX));
        else
            sl_compare_build_reply(&c, records.data(), static_cast<uint32_t>(records.size()));
        out.resize(c.length_bytes);
        return out;
    }

    /* Reap expired tombstones, and end a grace period every fourth call. */
    void maintenance()
    {
        uint32_t slots = 512, slot;
        while ((slot = sl_ages_next_expired(&ages, &store, kKeepNs, rounds * kRoundNs, &slots)) !=
               SL_SLOT_NONE)
            sl_store_erase(&store, slot);
        sl_store_reclaim(&store, 8);
        if (++rounds % 4 == 0)
            host.grace_period_ends();
    }

    std::map<uint64_t, std::pair<uint64_t, std::string>> live() const
    {
        std::map<uint64_t, std::pair<uint64_t, std::string>> all;
        sl_store_range range;
        sl_item item;
        sl_store_range_begin(&range, &store, 0, UINT64_MAX);
        while (sl_store_range_next(&range, &item)) {
            const Label *label = static_cast<const Label *>(item.cold);
            EXPECT_EQ(label->id, item.id);
            if (item.word % 2 == 0)
                all[item.id] = {item.word, std::string(label->text, label->bytes)};
        }
        return all;
    }

    Host host;
    sl_store store;
    sl_ages ages;
    std::unique_ptr<ArenaMemory> memory;

  private:
    void write(uint32_t reference, uint64_t id, const std::string &label)
    {
        Label *cold = static_cast<Label *>(sl_cold_pool_ptr(&store.pool, reference));
        cold->id = id;
        cold->pool = 0;
        cold->bytes = static_cast<uint32_t>(label.size());
        memcpy(cold->text, label.data(), label.size());
    }

    void merge_all(const std::vector<uint8_t> &records)
    {
        for (size_t at = 0; at < records.size(); at += sl_be16_load(&records[at + 2])) {
            const uint8_t *record = &records[at];
            if (record[0] == kRecord)
                merge(sl_be64_load(record + 4), sl_be64_load(record + 12),
                      std::string(reinterpret_cast<const char *>(record) + kHead,
                                  sl_be16_load(record + 2) - kHead));
        }
    }

    sl_compare comparison(std::vector<uint8_t> *out, uint64_t salt) const
    {
        sl_compare c{};
        c.store = &store;
        c.salt = salt;
        c.last_id = UINT64_MAX;
        c.live_count = store.totals.live_count;
        c.work = SL_COMPARE_WORK;
        c.out = out->data();
        c.capacity = static_cast<uint32_t>(out->size());
        return c;
    }

    uint64_t rounds = 0;
};

/* Exchange records until neither side has more to send. */
void repair(Counters *a, Counters *b, uint64_t salt)
{
    std::vector<uint8_t> records = a->exchange({}, salt);
    for (uint32_t i = 0; i < 12 && !records.empty(); i++) {
        std::swap(a, b);
        records = a->exchange(records, salt);
        a->maintenance();
    }
}

/* Create, increment, and delete counters, each on one side only. */
void change(Counters *a, Counters *b, uint64_t round, sl_prng *prng)
{
    constexpr uint64_t kEach = 8, kAtOnce = 500, kIdMultiplier = 0x9e3779b97f4a7c15;
    for (uint64_t i = 0; i < kEach; i++) {
        uint64_t begun = round * kEach + sl_prng_below(prng, kAtOnce) + 1;
        uint64_t ended = round * kEach - i;
        Counters *one = sl_prng_below(prng, 2) ? a : b;
        one->merge(begun * kIdMultiplier, 2 * round, std::to_string(begun * round));
        if (sl_store_find(&one->store, ended * kIdMultiplier, nullptr) != SL_SLOT_NONE)
            one->merge(ended * kIdMultiplier, 2 * round + 1, "");
    }
}

TEST(Store, TwoStoresWithCustomItemTypeConvergeWhileBothChange)
{
    Counters a(2048), b(2048);
    sl_prng prng = {17};
    for (uint64_t round = 1; round <= 600; round++) {
        change(&a, &b, round, &prng);
        repair(&a, &b, round);
        for (Counters *one : {&a, &b}) {
            one->maintenance();
            ASSERT_EQ(one->live().size(), one->store.totals.live_count);
        }
    }
    for (Counters *one : {&a, &b}) {
        EXPECT_GT(one->store.retired.returned_count, 1000u) << "records came back to the pool";
    }
    change(&a, &b, 601, &prng);
    ASSERT_NE(a.store.totals.hash, b.store.totals.hash);
    uint64_t sessions = 0;
    while (a.store.totals.hash != b.store.totals.hash && ++sessions < 20)
        repair(&b, &a, 1000 + sessions);
    EXPECT_EQ(a.store.totals.hash, b.store.totals.hash);
    EXPECT_EQ(a.live(), b.live());
    EXPECT_GT(a.live().size(), 100u);
    EXPECT_EQ(a.store.totals.live_count, a.live().size());
    EXPECT_EQ(a.store.totals.hash, sl_store_range_hash(&a.store, 0, UINT64_MAX));
    RecordProperty("sessions", std::to_string(sessions));
}

TEST(Store, TombstonesAreExcludedFromHash)
{
    Counters a(16);
    a.merge(7, 10, "seven");
    a.merge(8, 4, "eight");
    uint64_t both = a.store.totals.hash;
    a.merge(8, 5, "");
    EXPECT_EQ(a.store.totals.hash, sl_item_hash(&a.store.config.cluster, 7, 5));
    EXPECT_EQ(a.store.totals.live_count, 1u);
    for (int round = 0; round <= 20; round++)
        a.maintenance();
    EXPECT_EQ(a.store.totals.item_count, 2u) << "kept, so that no late rumor revives it";
    a.maintenance();
    EXPECT_EQ(a.store.totals.item_count, 1u);
    EXPECT_EQ(a.store.totals.hash, sl_item_hash(&a.store.config.cluster, 7, 5));
    a.merge(8, 4, "eight");
    EXPECT_EQ(a.store.totals.hash, both);
}

TEST(Store, LocalStatusChangeRemovesItemFromHashAndRestoresIt)
{
    Counters a(16);
    a.merge(7, 10, "seven");
    a.merge(8, 4, "eight");
    uint64_t both = a.store.totals.hash, word;
    uint32_t slot = sl_store_find(&a.store, 8, &word);
    sl_store_set_local_status(&a.store, slot, 5);
    EXPECT_EQ(a.store.totals.hash, sl_item_hash(&a.store.config.cluster, 7, 5));
    EXPECT_EQ(a.store.totals.live_count, 1u);
    EXPECT_EQ(a.store.totals.hash, sl_hash_tree_sum(&a.store.tree, 0, 0));
    sl_store_set_local_status(&a.store, slot, 4);
    EXPECT_EQ(a.store.totals.hash, both);
    EXPECT_EQ(a.store.totals.live_count, 2u);
    EXPECT_EQ(sl_store_find(&a.store, 8, &word), slot);
    EXPECT_EQ(word, 4u);
}

} // namespace
