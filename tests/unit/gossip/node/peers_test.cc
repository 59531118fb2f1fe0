// SPDX-License-Identifier: BSD-3-Clause
#include "lib/gossip/node/peers.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "lib/store/view/view.h"
#include "tests/unit/arena_memory.h"

class ProbeTargets : public ::testing::Test
{
  protected:
    ProbeTargets() : memory(1 << 16)
    {
        sl_peers_create(&peers, memory.arena(), 1000);
    }

    ArenaMemory memory;
    sl_peers peers;
    sl_random prng = {{7, 0}, 0};
};

TEST_F(ProbeTargets, EachIsProbedOncePerCycle)
{
    for (uint32_t slot = 0; slot < 50; slot++)
        sl_peers_add(&peers, slot, &prng);
    for (int cycle = 0; cycle < 3; cycle++) {
        std::set<uint32_t> seen;
        for (int i = 0; i < 50; i++)
            seen.insert(sl_peers_next(&peers, &prng));
        EXPECT_EQ(seen.size(), 50u);
    }
}

TEST_F(ProbeTargets, RemovalMidCycleCausesNoSkipOrRepeat)
{
    for (uint32_t slot = 0; slot < 60; slot++)
        sl_peers_add(&peers, slot, &prng);
    std::multiset<uint32_t> seen;
    for (int i = 0; i < 20; i++)
        seen.insert(sl_peers_next(&peers, &prng));
    std::set<uint32_t> removed;
    for (uint32_t slot = 0; slot < 60; slot += 4) {
        sl_peers_remove(&peers, slot);
        removed.insert(slot);
    }
    while (peers.cursor < peers.count)
        seen.insert(sl_peers_next(&peers, &prng));
    for (uint32_t slot = 0; slot < 60; slot++) {
        if (!removed.count(slot)) {
            EXPECT_EQ(seen.count(slot), 1u) << slot;
        }
    }
}

// All nodes cycle through the members at about the same rate. If a returning member counted as not
// yet probed, they would all probe it at the end of the cycle.
TEST_F(ProbeTargets, RepeatedlyReaddedMemberIsProbedAsOftenAsOthers)
{
    const uint32_t members = 100, returning = 17;
    const int cycles = 2000;
    for (uint32_t slot = 0; slot < members; slot++)
        sl_peers_add(&peers, slot, &prng);
    int probed = 0, probed_late = 0;
    for (uint32_t i = 0; i < cycles * members; i++) {
        if (i % 10 == 0) {
            sl_peers_remove(&peers, returning);
            sl_peers_add(&peers, returning, &prng);
        }
        bool is_late = peers.cursor % members >= members - members / 10;
        if (sl_peers_next(&peers, &prng) != returning)
            continue;
        probed++;
        probed_late += is_late;
    }
    EXPECT_NEAR(probed, cycles, cycles / 10);
    EXPECT_NEAR(probed_late, cycles / 10, cycles / 20);
}

TEST_F(ProbeTargets, EmptySetReturnsNoSlot)
{
    EXPECT_EQ(sl_peers_next(&peers, &prng), SL_SLOT_NONE);
    sl_peers_add(&peers, 3, &prng);
    sl_peers_remove(&peers, 3);
    sl_peers_remove(&peers, 3);
    EXPECT_EQ(sl_peers_next(&peers, &prng), SL_SLOT_NONE);
}

// Chi-squared over many picks: 60 degrees of freedom at most, 99.99 % below 110.
static double chi_squared(const std::map<uint32_t, int> &counts, double expected)
{
    double sum = 0;
    for (auto &[slot, count] : counts)
        sum += (count - expected) * (count - expected) / expected;
    return sum;
}

TEST_F(ProbeTargets, RandomPicksAreDistinctUnbiasedAndHonorExclusion)
{
    for (uint32_t members : {5u, 7u, 60u}) {
        while (peers.count < members)
            sl_peers_add(&peers, peers.count, &prng);
        std::map<uint32_t, int> counts;
        const int rounds = 20000;
        for (int i = 0; i < rounds; i++) {
            uint32_t out[3];
            ASSERT_EQ(sl_peers_pick(&peers, &prng, 2, out, 3), 3u);
            EXPECT_TRUE(out[0] != out[1] && out[1] != out[2] && out[0] != out[2]);
            for (uint32_t slot : out)
                counts[slot]++;
        }
        EXPECT_EQ(counts.count(2), 0u);
        EXPECT_EQ(counts.size(), members - 1);
        EXPECT_LT(chi_squared(counts, rounds * 3.0 / (members - 1)), 110) << members;
    }
}

TEST_F(ProbeTargets, PickReturnsAllIfFewerThanRequested)
{
    sl_peers_add(&peers, 4, &prng);
    sl_peers_add(&peers, 9, &prng);
    uint32_t out[3];
    EXPECT_EQ(sl_peers_pick(&peers, &prng, SL_SLOT_NONE, out, 3), 2u);
    EXPECT_EQ(sl_peers_pick(&peers, &prng, 4, out, 3), 1u);
    EXPECT_EQ(out[0], 9u);
}
