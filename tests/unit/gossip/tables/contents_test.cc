/* SPDX-License-Identifier: BSD-3-Clause */
#include <map>
#include <random>

#include "tests/unit/gossip/tables/contents_fixture.h"

namespace
{
class TableContents : public ContentsFixture
{
};

TEST_F(TableContents, ScansOfAnyRangeMatchReferenceMap)
{
    create(3000, 3000 * 64);
    std::mt19937_64 random(1);
    std::vector<uint64_t> ids = {1, UINT64_MAX};
    while (ids.size() < 4000)
        ids.push_back(random() | 1);
    std::map<uint64_t, std::string> reference;
    for (unsigned round = 0; round < 40000; round++) {
        const uint64_t id = ids[random() % ids.size()];
        if (random() % 3 == 0)
            ASSERT_EQ(sl_contents_erase(&contents, id) != nullptr, reference.erase(id) == 1);
        else
            ASSERT_EQ(put(id, reference[id] = std::string(1 + random() % 60, 'v')), 0);
        if (round % 400 != 0)
            continue;
        const uint64_t a = round % 800 ? 0 : id, b = round % 1200 ? UINT64_MAX : random();
        std::vector<uint64_t> expected;
        for (auto it = reference.upper_bound(a); it != reference.end() && it->first <= b; ++it)
            expected.push_back(it->first);
        ASSERT_EQ(scan_ids(a, b), expected);
    }
    EXPECT_EQ(contents.key_count, reference.size());
}

TEST_F(TableContents, OwnerRefusesKeysThatWereChosenToCollide)
{
    create(1000, 64000);
    const std::string key = "k", other_key = "x";
    uint64_t id = 1;
    for (sl_table_op op; op = make_op(id, key), sl_contents_admits(&contents, nullptr, &op); id++)
        ASSERT_EQ(put(id, "k"), 0);
    EXPECT_LT(id, 100u);
    const sl_table_op collision = make_op(1, other_key);
    EXPECT_FALSE(sl_contents_admits(&contents, sl_contents_find(&contents, 1), &collision));
}

/* A standby never searches, so nothing but a write advances the earliest expiry time of a chain. */
TEST_F(TableContents, KeyExpiresBesideLongLivedOneAfterAnyUptime)
{
    const uint32_t day_ms = 86400000;
    const std::string text = "k";
    const auto put_at = [&](uint32_t now_ms, uint64_t id, uint32_t ttl_ms) {
        sl_table_op op = make_op(id, text);
        const sl_table_entry *old;
        op.has_ttl = true;
        op.ttl_ms = ttl_ms;
        ASSERT_EQ(sl_contents_put(&contents, &op, now_ms, &old), 0);
        sl_contents_reclaim(&contents);
    };
    for (uint32_t days = 0; days < 120; days++) {
        create(16, 1024);
        put_at(0, 1, 1000);
        put_at(days * day_ms, 1, 60000);
        put_at(days * day_ms, 2, 24 * day_ms);
        uint32_t chain = 0;
        uint64_t ids[2];
        EXPECT_EQ(sl_contents_list_expired(&contents, &chain, 16, days * day_ms + 60000, ids, 2),
                  1u)
            << days;
        contents = {};
    }
}

/* A standby would otherwise wait forever for memory that no grace period frees. */
TEST_F(TableContents, FragmentationCountsAsLackOfSpace)
{
    const uint64_t count = 80000, step = UINT64_MAX / count;
    create(count / 2, count / 2 * 64);
    for (uint64_t i = 1; i <= count; i++)
        ASSERT_EQ(put(i * step, std::string(64, 'v')), 0);
    for (uint64_t i = 1; i <= count; i += 2)
        sl_contents_erase(&contents, i * step);
    int result = 0;
    for (uint64_t i = 1; result == 0 || (result == -EAGAIN && i < count); i += 2)
        result = put(i * step, std::string(1000, 'v'));
    EXPECT_EQ(result, -ENOSPC);
    EXPECT_LT(contents.bytes + 1000, SL_CONTENTS_QUOTAS * contents.max_bytes);
}
} // namespace
