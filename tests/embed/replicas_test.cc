/* SPDX-License-Identifier: BSD-3-Clause */
#include <starling/pool.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "tests/embed/network.h"
#include "tests/embed/pools.h"

static const unsigned KEYS = 20000;

static std::vector<uint64_t> PickThree(const struct sl_pool *pool, uint64_t key)
{
    sl_pool_member members[3] = {Sized<sl_pool_member>()};
    EXPECT_EQ(3, sl_pool_pick(pool, key, members, 3));
    return {members[0].id, members[1].id, members[2].id};
}

TEST(MemberPool, PickManyKeepsSurvivingReplicasWhenMemberDies)
{
    Network network;
    auto hosts = Cluster(network, 8);
    struct sl_pool *pool;
    ASSERT_EQ(0, sl_pool_create(hosts[0]->node, nullptr, &pool));
    sl_pool_member all[10] = {Sized<sl_pool_member>()};
    EXPECT_EQ(0, sl_pool_pick(pool, 1, all, 10)) << "it is empty";
    ASSERT_EQ(1, Refresh(pool));
    EXPECT_EQ(0, sl_pool_pick(pool, 1, all, 0));
    EXPECT_EQ(1, sl_pool_pick(pool, 1, all, 1));
    EXPECT_EQ(PickFrom(pool, 1).id, all[0].id);
    EXPECT_EQ(7, sl_pool_pick(pool, 1, all, 10));
    std::set<uint64_t> ids;
    for (unsigned i = 0; i < 7; i++)
        ids.insert(all[i].id);
    EXPECT_EQ(7u, ids.size());
    std::vector<std::vector<uint64_t>> before;
    std::map<uint64_t, unsigned> picked;
    for (uint64_t key = 0; key < KEYS; key++) {
        before.push_back(PickThree(pool, key));
        ASSERT_EQ(PickFrom(pool, key).id, before[key][0]);
        ASSERT_EQ(3u, std::set<uint64_t>(before[key].begin(), before[key].end()).size());
        picked[before[key][2]]++;
    }
    for (const auto &one : picked)
        EXPECT_NEAR(KEYS / 7, one.second, KEYS / 50);
    const uint64_t gone = sl_node_member_id(hosts[0]->node, "c");
    hosts[2]->Kill();
    ASSERT_TRUE(network.Until([&] { return !hosts[0]->Sees(*hosts[2]); }));
    ASSERT_EQ(1, Refresh(pool));
    unsigned moved = 0;
    for (uint64_t key = 0; key < KEYS; key++) {
        const std::vector<uint64_t> now = PickThree(pool, key);
        for (uint64_t id : before[key])
            moved += id != gone && std::count(now.begin(), now.end(), id) == 0;
    }
    EXPECT_LT(moved, KEYS / 20);
    sl_pool_destroy(pool);
}
