// SPDX-License-Identifier: BSD-3-Clause
#include "lib/gossip/node/zones.h"

#include <gtest/gtest.h>

#include <set>

#include "lib/store/view/view.h"
#include "tests/unit/arena_memory.h"

class Zones : public ::testing::Test
{
  protected:
    Zones() : memory(1 << 16)
    {
        sl_zones_create(&zones, memory.arena(), 1000);
    }

    uint32_t LiveIn(uint32_t zone)
    {
        return zones.all[zone].live_count;
    }

    std::set<uint32_t> Canaries(uint32_t zone)
    {
        std::set<uint32_t> found;
        for (uint32_t canary : zones.all[zone].canaries) {
            if (canary != SL_SLOT_NONE)
                found.insert(canary);
        }
        return found;
    }

    ArenaMemory memory;
    sl_zones zones = {};
};

TEST_F(Zones, DefaultIsNoZone)
{
    EXPECT_EQ(sl_zones_find_or_add(&zones, 0), SL_ZONE_NONE);
    sl_zones_assign_member(&zones, 5, SL_ZONE_NONE);
    EXPECT_EQ(sl_zones_get_index(&zones, 5), SL_ZONE_NONE);
    EXPECT_EQ(LiveIn(SL_ZONE_NONE), 0u);
}

TEST_F(Zones, SameIdMapsToSameZone)
{
    uint32_t east = sl_zones_find_or_add(&zones, 111);
    uint32_t west = sl_zones_find_or_add(&zones, 222);
    EXPECT_NE(east, west);
    EXPECT_EQ(sl_zones_find_or_add(&zones, 111), east);
}

TEST_F(Zones, LiveCountsAreUpdatedWhenMemberChangesZone)
{
    uint32_t east = sl_zones_find_or_add(&zones, 111);
    uint32_t west = sl_zones_find_or_add(&zones, 222);
    sl_zones_assign_member(&zones, 1, east);
    sl_zones_assign_member(&zones, 2, east);
    sl_zones_assign_member(&zones, 2, east);
    EXPECT_EQ(LiveIn(east), 2u);
    sl_zones_assign_member(&zones, 2, west);
    EXPECT_EQ(LiveIn(east), 1u);
    EXPECT_EQ(LiveIn(west), 1u);
    sl_zones_remove_member(&zones, 2);
    sl_zones_remove_member(&zones, 2);
    EXPECT_EQ(LiveIn(west), 0u);
    EXPECT_EQ(sl_zones_get_index(&zones, 2), SL_ZONE_NONE);
}

TEST_F(Zones, ZoneProbeTargetsAreLiveMembersOfThatZone)
{
    uint32_t east = sl_zones_find_or_add(&zones, 111);
    for (uint32_t slot = 0; slot < 20; slot++)
        sl_zones_assign_member(&zones, slot, east);
    EXPECT_EQ(Canaries(east), (std::set<uint32_t>{0, 1, 2, 3, 4, 5, 6, 7}));
    for (uint32_t slot = 0; slot < 16; slot++)
        sl_zones_remove_member(&zones, slot);
    EXPECT_TRUE(Canaries(east).empty());
}

TEST_F(Zones, MembersThatReplyReplaceDeadZoneProbeTargets)
{
    uint32_t east = sl_zones_find_or_add(&zones, 111);
    for (uint32_t slot = 0; slot < 20; slot++)
        sl_zones_assign_member(&zones, slot, east);
    for (uint32_t slot = 0; slot < 8; slot++)
        sl_zones_remove_member(&zones, slot);
    sl_zones_record_reply(&zones, 11);
    sl_zones_record_reply(&zones, 12);
    sl_zones_record_reply(&zones, 11);
    EXPECT_EQ(Canaries(east), (std::set<uint32_t>{11, 12}));
}

TEST_F(Zones, LastMemberToReplyBecomesNewestZoneProbeTarget)
{
    uint32_t east = sl_zones_find_or_add(&zones, 111);
    for (uint32_t slot = 0; slot < 20; slot++)
        sl_zones_assign_member(&zones, slot, east);
    for (uint32_t slot : {15, 3, 16, 17, 18, 19, 0, 14, 15, 13})
        sl_zones_record_reply(&zones, slot);
    const sl_zone &z = zones.all[east];
    EXPECT_EQ(z.canaries[(z.next_canary - 1) % SL_ZONE_CANARIES], 13u);
    EXPECT_EQ(z.canaries[(z.next_canary - 2) % SL_ZONE_CANARIES], 15u);
    EXPECT_EQ(Canaries(east).size(), 8u);
    EXPECT_EQ(Canaries(east).count(3), 0u);
}

TEST_F(Zones, NonLiveMemberDoesNotBecomeZoneProbeTarget)
{
    uint32_t east = sl_zones_find_or_add(&zones, 111);
    sl_zones_assign_member(&zones, 1, east);
    sl_zones_record_reply(&zones, 2);
    EXPECT_EQ(Canaries(east), (std::set<uint32_t>{1}));
}

TEST_F(Zones, FindDoesNotInsert)
{
    EXPECT_EQ(sl_zones_find(&zones, 111), SL_ZONE_NONE);
    EXPECT_EQ(zones.count, 1u);
    uint32_t east = sl_zones_find_or_add(&zones, 111);
    EXPECT_EQ(sl_zones_find(&zones, 111), east);
}

TEST_F(Zones, FullTableRejectsNewZoneUntilOneIsEmpty)
{
    for (uint64_t id = 1; id < zones.capacity; id++)
        sl_zones_assign_member(&zones, (uint32_t)id, sl_zones_find_or_add(&zones, id));
    EXPECT_EQ(sl_zones_find_or_add(&zones, 1000), SL_ZONE_NONE);
    sl_zones_remove_member(&zones, 7);
    uint32_t late = sl_zones_find_or_add(&zones, 1000);
    EXPECT_NE(late, SL_ZONE_NONE);
    sl_zones_assign_member(&zones, 7, late);
    EXPECT_EQ(sl_zones_find_or_add(&zones, 7), SL_ZONE_NONE);
}
