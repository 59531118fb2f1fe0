/* SPDX-License-Identifier: BSD-3-Clause */
/* TSan test: the engine sets, deletes and expires keys while other threads read them. */
#include <gtest/gtest.h>

#include <atomic>
#include <cstring>
#include <string>
#include <thread>
#include <vector>

#include "lib/base/hash.h"
#include "lib/host/engine.h"
#include "lib/host/kv_state.h"
#include "lib/host/profile.h"
#include "tests/unit/arena_memory.h"
#include "tests/unit/quiet_host.h"
#include "tests/unit/rcu_race.h"

namespace
{

const uint32_t READERS = 2, KEYS = 40, ROUNDS = 30000;
const uint64_t MS = 1000000;

/*
 * Each value repeats one character, and its length is derived from that character and the key, so
 * that readers can detect torn reads.
 */
size_t length_of(uint32_t key, uint8_t c)
{
    return 1 + (key * 31 + c * 7u) % 200;
}

class KvRace : public ::testing::Test
{
  public:
    KvRace()
    {
        const uint8_t v4[4] = {10, 0, 0, 1};
        EXPECT_EQ(sl_profile_load(&config, "lan"), 0);
        strcpy(config.cluster_name, "race");
        strcpy(config.name, "m0");
        config.v4 = sl_endpoint_v4(v4, SL_UDP_PORT);
        config.max_members = 16;
        config.max_kv_keys = config.max_kv_member_keys = 4 * KEYS;
        memory = std::make_unique<ArenaMemory>(sl_engine_arena_bytes(&config, nullptr));
        sl_host host = quiet_host();
        host.retire = rcu_race::retire;
        engine = sl_engine_create(memory->arena(), &config, nullptr, &host, {1, 0}, 1000, now);
        EXPECT_NE(engine, nullptr);
    }

    /* Sets or deletes a random key. */
    void write(uint32_t round)
    {
        sl_kv_write w = {};
        uint32_t key = round * 7919 % KEYS;
        uint8_t c = (uint8_t)('a' + round % 26);
        w.key_bytes = (uint8_t)snprintf(w.bytes, sizeof(w.bytes), "key%u", key);
        if (round % 11 == 0) {
            (void)sl_kv_delete(engine, now, &w, sizeof(w));
            return;
        }
        w.ttl_ns = round % 3 == 0 ? 50 * MS : 0;
        w.value_bytes = (uint16_t)length_of(key, c);
        memset(w.bytes + w.key_bytes, c, w.value_bytes);
        int error = sl_kv_set(engine, now, &w, sizeof(w));
        written += error == 0;
    }

    static bool is_intact(const sl_kv_item &item, uint32_t key)
    {
        for (uint32_t i = 1; i < item.value_bytes; i++) {
            if (item.value[i] != item.value[0])
                return false;
        }
        return item.value_bytes == length_of(key, item.value[0]);
    }

    void read()
    {
        rcu_race::Reader reader;
        std::vector<uint64_t> versions(KEYS, 0);
        const sl_kv *kv = sl_engine_kv_store(engine);
        auto items = std::make_unique<sl_kv_item[]>(KEYS);
        ready++;
        for (uint32_t i = 0; !ended.load(std::memory_order_relaxed); i++) {
            uint32_t key = i % KEYS;
            std::string name = "key" + std::to_string(key);
            sl_kv_item &item = items[0];
            if (sl_kv_get(kv, sl_engine_self_id(engine), name.data(), name.size(), 0, &item)) {
                found++;
                torn += !is_intact(item, key) || name != item.key;
                regressions += item.version < versions[key];
                versions[key] = item.version;
            }
            sl_kv_query all = {};
            uint32_t count = i % 64 == 0 ? sl_kv_list(kv, &all, 0, items.get(), KEYS) : 0;
            for (uint32_t k = 0; k < count; k++)
                torn += !is_intact(items[k], (uint32_t)atoi(items[k].key + 3));
            rcu_race::quiescent_state();
        }
    }

    sl_config config = {};
    std::unique_ptr<ArenaMemory> memory;
    sl_engine *engine = nullptr;
    uint64_t now = 1000000 * MS;
    uint32_t written = 0;
    std::atomic<bool> ended{false};
    std::atomic<uint32_t> ready{0};
    std::atomic<uint64_t> found{0}, torn{0}, regressions{0};
};

TEST_F(KvRace, ReadersSeeIntactValuesAndMonotonicVersions)
{
    rcu_race::Writer writer;
    ASSERT_EQ(sl_engine_join(engine, now, nullptr, 0), 0);
    std::vector<std::thread> readers;
    for (uint32_t r = 0; r < READERS; r++)
        readers.emplace_back(&KvRace::read, this);
    while (ready.load() < READERS)
        rcu_race::quiescent_state();
    for (uint32_t round = 0; round < ROUNDS || (found.load() < 1000 && round < 100 * ROUNDS);
         round++) {
        write(round);
        now += MS / 10;
        while (sl_engine_step(engine, now, nullptr).more)
            ;
        rcu_race::quiescent_state();
        if (round % 16 == 0)
            std::this_thread::yield();
    }
    ended = true;
    urcu_qsbr_thread_offline();
    for (std::thread &reader : readers)
        reader.join();
    urcu_qsbr_thread_online();
    EXPECT_GT(written, ROUNDS / 2);
    EXPECT_GT(found.load(), 0u);
    EXPECT_EQ(torn.load(), 0u);
    EXPECT_EQ(regressions.load(), 0u);
}

} // namespace
