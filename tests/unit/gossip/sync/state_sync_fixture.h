// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Nodes that synchronize a store other than the member table. The items are a test-only kind with
// just an ID and a word.
#include "tests/unit/arena_memory.h"
#include "tests/unit/cluster.h"

extern "C" {
#include "lib/engine/engine_state.h"
#include "lib/store/view/view_private.h"
}

constexpr uint8_t kType = 224;
constexpr uint32_t kRecordBytes = 64; // about the size of a key with a 32-byte value

inline uint32_t write_item(const sl_store *, const struct sl_item *item, uint64_t, uint64_t,
                           uint8_t *out, uint32_t capacity)
{
    if (capacity < kRecordBytes)
        return 0;
    memset(out, 0, kRecordBytes);
    sl_be32_store(out, (uint32_t)kType << 24 | kRecordBytes);
    sl_be64_store(out + 4, item->id);
    sl_be64_store(out + 12, item->word);
    return kRecordBytes;
}

constexpr sl_kind kItems = {2, 2, 0, nullptr, write_item, nullptr};

inline void retire(void *, sl_retire_ticket *ticket)
{
    sl_retire_done(ticket);
}

class Items
{
  public:
    explicit Items(uint32_t max_items)
    {
        sl_store_config config{};
        config.kind = &kItems;
        config.cluster = sl_cluster_from_name("test");
        config.max_items = max_items;
        config.load_percent = 35;
        config.retire = retire;
        sl_arena dry = sl_arena_for_sizing();
        EXPECT_FALSE(sl_store_create(&store, &dry, &config));
        memory = std::make_unique<ArenaMemory>(dry.used_bytes);
        EXPECT_TRUE(sl_store_create(&store, memory->arena(), &config));
    }

    // Returns true if the store changed.
    bool merge(uint64_t id, uint64_t word)
    {
        uint64_t held;
        sl_store_reservation reservation;
        uint32_t slot = sl_store_find(&store, id, &held);
        if (slot != SL_SLOT_NONE && word <= held)
            return false;
        if (slot != SL_SLOT_NONE)
            sl_store_advance_word(&store, slot, word);
        else if (sl_store_reserve(&store, id, 0, &reservation) == 0)
            sl_store_add(&store, &reservation, id, word);
        else
            return refused++, false;
        return true;
    }

    sl_store store{};
    uint32_t refused = 0; // items rejected because the store was full

  private:
    std::unique_ptr<ArenaMemory> memory;
};

inline std::map<const sl_engine *, Items *> items_by_engine;

// Merges the items in a frame, as the module for their kind would, then steps the engine.
inline sl_step merge_and_step(sl_engine *e, uint64_t now_ns, const sl_input *input)
{
    if (input != nullptr && input->has_transitives) {
        const_cast<sl_input *>(input)->has_transitives = false;
        const uint8_t *at = input->records, *end = at + input->records_bytes;
        for (; end - at >= 4; at += sl_be16_load(at + 2)) {
            if (*at == kType && items_by_engine.count(e) != 0)
                e->learned[SL_STORE_KV] +=
                    items_by_engine[e]->merge(sl_be64_load(at + 4), sl_be64_load(at + 12));
        }
    }
    return sl_engine_step(e, now_ns, input);
}

class StateSync : public testing::Test
{
  protected:
    void start(int count, uint32_t max_items)
    {
        cluster.version = [](int) { return ClusterVersion{sl_engine_create, merge_and_step}; };
        form(cluster, count);
        for (int i = 1; i <= count; i++) {
            sl_engine *e = cluster.node(i).engine;
            items.push_back(std::make_unique<Items>(max_items));
            items_by_engine[e] = items.back().get();
            e->stores[SL_STORE_KV] = e->fast.stores[SL_STORE_KV] = &items.back()->store;
        }
        cluster.run(5 * kS); // let all nodes validate each other
        cluster.tap = [this](const ClusterPacket &p) {
            if (!sl_frame_is_state(p.bytes[SL_HEADER_TYPE_AT]))
                return;
            bytes += p.bytes.size();
            frames++;
            requests += p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_STATE_REQUEST;
        };
    }

    void TearDown() override
    {
        items_by_engine.clear();
    }

    sl_engine *engine(int number)
    {
        return cluster.node(number).engine;
    }

    void add(int number, uint64_t item)
    {
        sl_prng prng = {item};
        items[number - 1]->merge(sl_prng_next(&prng), 4 * 1000);
    }

    uint64_t hash(int number)
    {
        return items[number - 1]->store.totals.hash;
    }

    // Delivers the store hash of node `from` to node `at` repeatedly, as gossip would.
    void receive_hash(int at, int from, uint64_t duration_ns, uint32_t unsettled = 0)
    {
        for (uint64_t i = 0; i < duration_ns / (100 * kMs); i++) {
            sl_sync_check_store_hash(engine(at), SL_STORE_KV, sl_engine_self_id(engine(from)),
                                     &cluster.node(from).endpoint, hash(from), unsettled);
            cluster.node(at).step(nullptr);
            cluster.run(100 * kMs);
        }
    }

    sl_sync *sync_run(int number)
    {
        return sl_sync_get_run(engine(number), SL_STORE_KV);
    }

    Cluster cluster{"lan", 5};
    std::vector<std::unique_ptr<Items>> items;
    uint64_t bytes = 0, frames = 0, requests = 0;
};
