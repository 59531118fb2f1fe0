// SPDX-License-Identifier: BSD-3-Clause
#include "lib/gossip/rumor/rumors.h"

#include <gtest/gtest.h>

#include <vector>

#include "lib/wire/record.h"
#include "tests/unit/arena_memory.h"

class Rumors : public ::testing::Test
{
  protected:
    Rumors() : memory(1 << 16)
    {
        sl_rumors_create(&rumors, memory.arena(), 8);
    }

    bool add(uint32_t slot, sl_class traffic = SL_CLASS_MEMBERSHIP)
    {
        return sl_rumors_add(&rumors, slot, SL_RECORD_ALIVE, traffic, 0, 0);
    }

    std::vector<uint32_t> walk(sl_class traffic = SL_CLASS_MEMBERSHIP)
    {
        std::vector<uint32_t> slots;
        uint32_t entry = SL_ENTRY_NONE;
        while ((entry = sl_rumors_next_in_class(&rumors, traffic, entry)) != SL_ENTRY_NONE)
            slots.push_back(sl_rumor_item(&rumors, entry));
        return slots;
    }

    std::vector<uint32_t> pull_only()
    {
        std::vector<uint32_t> slots;
        uint32_t entry = SL_ENTRY_NONE;
        while ((entry = sl_rumors_next_pull_only(&rumors, entry)) != SL_ENTRY_NONE)
            slots.push_back(sl_rumor_item(&rumors, entry));
        return slots;
    }

    void charge(uint32_t slot, uint32_t sends, uint32_t limit, uint64_t pull_only_until_ns = 1000)
    {
        sl_rumors_add_sends(&rumors, sl_slot_map_find(&rumors.map, slot), sends, limit,
                            pull_only_until_ns);
    }

    ArenaMemory memory;
    sl_rumors rumors;
};

TEST_F(Rumors, OrdersByFewestSendsThenNewest)
{
    add(1);
    add(2);
    add(3);
    add(4);
    charge(1, 2, 10);
    charge(2, 1, 10);
    EXPECT_EQ(walk(), (std::vector<uint32_t>{4, 3, 2, 1}));
}

TEST_F(Rumors, NewRumorReplacesOldOneForSameMember)
{
    add(1);
    add(2);
    charge(1, 3, 10);
    EXPECT_TRUE(add(1, SL_CLASS_SUSPICION));
    EXPECT_EQ(walk(), (std::vector<uint32_t>{2}));
    EXPECT_EQ(walk(SL_CLASS_SUSPICION), (std::vector<uint32_t>{1}));
    EXPECT_EQ(sl_rumors_count(&rumors), 2u);
}

TEST_F(Rumors, BecomesPullOnlyAtSendLimit)
{
    add(1);
    add(2);
    charge(1, 3, 4);
    EXPECT_TRUE(pull_only().empty());
    charge(1, 1, 4);
    EXPECT_EQ(walk(), (std::vector<uint32_t>{2}));
    EXPECT_EQ(sl_rumors_count(&rumors), 1u);
    EXPECT_EQ(sl_rumors_item_traffic_class(&rumors, 1), SL_CLASS_COUNT);
    charge(2, 4, 4);
    EXPECT_EQ(pull_only(), (std::vector<uint32_t>{2, 1})) << "latest first";
}

TEST_F(Rumors, RemovingPriorityClassAlsoRemovesItsPullOnlyRumors)
{
    for (uint32_t slot = 1; slot <= 6; slot++)
        add(slot, slot % 2 ? SL_CLASS_SUSPICION : SL_CLASS_MEMBERSHIP);
    charge(1, 4, 4);
    charge(2, 4, 4);
    charge(3, 2, 4);
    sl_rumors_remove_class(&rumors, SL_CLASS_SUSPICION);
    EXPECT_TRUE(walk(SL_CLASS_SUSPICION).empty());
    EXPECT_EQ(walk(), (std::vector<uint32_t>{6, 4}));
    EXPECT_EQ(pull_only(), (std::vector<uint32_t>{2}));
    EXPECT_EQ(rumors.map.count, 3u);
}

TEST_F(Rumors, PullOnlyRumorsExpire)
{
    for (uint32_t slot = 1; slot <= 3; slot++) {
        add(slot);
        charge(slot, 4, 4, 1000 + slot);
    }
    sl_rumors_expire(&rumors, 1000, 8);
    EXPECT_EQ(pull_only().size(), 3u);
    uint64_t version = rumors.version;
    sl_rumors_expire(&rumors, 1002, 1);
    EXPECT_EQ(pull_only(), (std::vector<uint32_t>{3, 2})) << "one at most";
    sl_rumors_expire(&rumors, 1002, 8);
    EXPECT_EQ(pull_only(), (std::vector<uint32_t>{3}));
    EXPECT_GT(rumors.version, version);
}

TEST_F(Rumors, PullOnlyRumorIsPushedAgainAfterUpdate)
{
    add(1);
    charge(1, 4, 4);
    add(1, SL_CLASS_SUSPICION);
    EXPECT_TRUE(pull_only().empty());
    EXPECT_EQ(walk(SL_CLASS_SUSPICION), (std::vector<uint32_t>{1}));
    EXPECT_EQ(sl_rumors_count(&rumors), 1u);
}

TEST_F(Rumors, FullQueueAcceptsOnlyUpdatesOfQueuedMembers)
{
    for (uint32_t slot = 0; slot < 8; slot++)
        EXPECT_TRUE(add(slot));
    EXPECT_FALSE(add(99));
    EXPECT_TRUE(add(3));
    sl_rumors_remove(&rumors, 5);
    EXPECT_TRUE(add(99));
}

TEST_F(Rumors, FullQueueEvictsPullOnlyRumorsFirstThenLowerPriorityOnes)
{
    for (uint32_t slot = 0; slot < 8; slot++)
        add(slot);
    charge(6, 4, 4);
    charge(2, 2, 4);
    charge(4, 1, 4);
    EXPECT_TRUE(add(99));
    EXPECT_EQ(sl_slot_map_find(&rumors.map, 6), SL_ENTRY_NONE);
    EXPECT_TRUE(add(98, SL_CLASS_SUSPICION));
    EXPECT_EQ(sl_slot_map_find(&rumors.map, 2), SL_ENTRY_NONE);
    EXPECT_FALSE(add(97)) << "nothing is less urgent than membership here";
    EXPECT_EQ(walk(), (std::vector<uint32_t>{99, 7, 5, 3, 1, 0, 4}));
}

TEST_F(Rumors, FullQueueEvictsKvRumorOnlyIfAlreadySent)
{
    for (uint32_t slot = 0; slot < 8; slot++)
        add(slot, SL_CLASS_STATE);
    EXPECT_FALSE(add(99, SL_CLASS_STATE)) << "none was sent yet";
    charge(2, 1, 4);
    EXPECT_TRUE(add(99, SL_CLASS_STATE));
    EXPECT_EQ(sl_slot_map_find(&rumors.map, 2), SL_ENTRY_NONE);
}
