/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One writer reassigns neighbor slots while readers look them up. Intended for TSan; needs no EAL.
 */
#include <gtest/gtest.h>

#include <atomic>
#include <cstring>
#include <thread>
#include <vector>

#include "bench/prng.h"
#include "ports/packet_io/net/neighbor_table.h"

namespace
{

const uint32_t READERS = 3, HOPS = 16, ASSIGNMENTS = 200000;

/*
 * Written before the slot's MAC is published. It is deliberately not atomic, so that TSan detects a
 * missing release/acquire pair.
 */
struct Assignment {
    uint32_t hop = 0;
};

struct Race {
    std::vector<sl_neighbor_slot> slots = std::vector<sl_neighbor_slot>(SL_NEIGHBOR_SLOTS);
    sl_neighbor_table table = {};
    std::vector<Assignment> assignments = std::vector<Assignment>(ASSIGNMENTS + 1);
    std::atomic<bool> ended{false};
    std::atomic<uint32_t> ready{0};
    std::atomic<uint64_t> found{0}, wrong{0};

    Race()
    {
        memset(slots.data(), 0, slots.size() * sizeof(slots[0]));
        table.slot = slots.data();
    }

    static void make_ip(uint32_t hop, uint8_t ip[16])
    {
        memset(ip, 0, 16);
        ip[0] = ip[15] = (uint8_t)(1 + hop);
    }

    void read(uint32_t number)
    {
        sl_prng prng = {number};
        ready++;
        while (!ended.load(std::memory_order_relaxed)) {
            uint8_t ip[16];
            uint32_t hop = sl_prng_below(&prng, HOPS), serial = 0;
            rte_ether_addr mac = {};
            make_ip(hop, ip);
            if (!sl_neighbor_table_find_mac(&table, ip, &mac))
                continue;
            memcpy(&serial, mac.addr_bytes, sizeof(serial));
            wrong += assignments[serial].hop != hop;
            found++;
        }
    }

    /* All next hops share one bucket, so that one slot serves many. */
    void write()
    {
        sl_prng prng = {99};
        for (uint32_t serial = 1; serial <= ASSIGNMENTS; serial++) {
            uint32_t hop = sl_prng_below(&prng, HOPS);
            uint8_t ip[16];
            make_ip(hop, ip);
            uint32_t slot = sl_neighbor_table_find_slot(&table, ip);
            if (slot == SL_NEIGHBOR_NONE) {
                slot = sl_neighbor_table_bucket(&table, ip) + sl_prng_below(&prng, 2);
                sl_neighbor_table_assign_slot(&table, slot, ip);
            }
            assignments[serial].hop = hop;
            rte_ether_addr mac = {};
            memcpy(mac.addr_bytes, &serial, sizeof(serial));
            sl_neighbor_table_set_mac(&table, slot, &mac);
            if (serial % 64 == 0)
                std::this_thread::yield();
        }
    }
};

TEST(NeighborRace, LookupNeverReturnsMacOfOtherHop)
{
    Race race;
    std::vector<std::thread> readers;
    for (uint32_t r = 0; r < READERS; r++)
        readers.emplace_back(&Race::read, &race, r);
    while (race.ready.load() < READERS)
        std::this_thread::yield();
    race.write();
    race.ended = true;
    for (std::thread &reader : readers)
        reader.join();
    EXPECT_GT(race.found.load(), 0u);
    EXPECT_EQ(race.wrong.load(), 0u);
}

} // namespace
