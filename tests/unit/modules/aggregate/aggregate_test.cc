// SPDX-License-Identifier: BSD-3-Clause
// The scan of the local replica for an aggregate.
#include "lib/gossip/node/core.h"
#include "lib/host/kv_state.h"
#include "tests/unit/cluster.h"
#include "tests/unit/modules/aggregate/scan.h"

namespace
{

class Aggregate : public ::testing::Test
{
  protected:
    Cluster cluster;

    void set(int number, int64_t value, const std::string &key = "load")
    {
        set_text(number, std::to_string(value), key);
    }

    void set_text(int number, const std::string &value, const std::string &key = "load")
    {
        struct sl_kv_write w = {};
        w.key_bytes = (uint8_t)key.copy(w.bytes, SL_KEY_BYTES_MAX);
        w.value_bytes = (uint16_t)value.copy(w.bytes + w.key_bytes, SL_VALUE_BYTES_MAX);
        ClusterNode &n = cluster.node(number);
        EXPECT_EQ(sl_kv_set(n.engine, cluster.now(), &w, sizeof(w)), 0);
        n.step(nullptr);
    }

    AggregateScan read(const char *zone = "", const std::string &key = "load")
    {
        return scan_aggregate(cluster.node(1).engine, cluster.now(), key, zone);
    }

    bool reaches(uint32_t count, int64_t sum)
    {
        return cluster.run_until([&] { return read().count == count && read().sum == sum; },
                                 20 * kS);
    }
};

TEST_F(Aggregate, IncludesOnlyCurrentIntegerValues)
{
    form(cluster, 5);
    set_text(4, "0.5");
    set(5, 7, "load/1m");
    for (int i = 1; i <= 3; i++)
        set(i, i * 1000);
    EXPECT_TRUE(reaches(3, 6000));
    set(2, -10);
    EXPECT_TRUE(reaches(3, 3990));
    EXPECT_EQ(read().members, 5u);
    EXPECT_EQ(read().non_integers, 1u);
}

TEST_F(Aggregate, ParsesOnlyDecimalIntegersOf64Bits)
{
    form(cluster, 2);
    for (const char *text : {"0", "007", "-12", "9223372036854775807", "-9223372036854775808"}) {
        set_text(1, text);
        EXPECT_EQ(read().count, 1u) << text;
        EXPECT_EQ(read().sum, std::stoll(text));
    }
    for (const char *text : {"", "-", "--1", "+1", " 1", "1 ", "1e3", "9223372036854775808",
                             "-9223372036854775809", "100000000000000000000"}) {
        set_text(1, text);
        EXPECT_EQ(read().non_integers, 1u) << text;
    }
}

TEST_F(Aggregate, AcceptsLongestBinaryKey)
{
    const std::string key = std::string(SL_KEY_BYTES_MAX - 1, '\0') + "\xff";
    form(cluster, 2);
    set(1, 7, key);
    EXPECT_EQ(read("", key).sum, 7);
}

TEST_F(Aggregate, ExcludesValuesOfDeadMembersAndPreviousRuns)
{
    form(cluster, 4);
    for (int i = 1; i <= 4; i++)
        set(i, i);
    EXPECT_TRUE(reaches(4, 10));
    cluster.kill(4);
    EXPECT_TRUE(reaches(3, 6));
    EXPECT_EQ(read().members, 3u);
    cluster.wall_s += 100;
    cluster.start(4, {1});
    ASSERT_TRUE(cluster.run_until([&] { return read().members == 4; }, 20 * kS));
    EXPECT_TRUE(reaches(3, 6));
}

TEST_F(Aggregate, CanBeFilteredByZone)
{
    cluster.configure = [](sl_config &c) {
        strcpy(c.zone, atoi(c.name + 1) % 2 == 0 ? "even" : "");
    };
    for (int i = 1; i <= 4; i++)
        cluster.start(i, {1}, ("n" + std::to_string(i)).c_str());
    for (int i = 1; i <= 4; i++)
        set(i, i);
    EXPECT_TRUE(reaches(4, 10));
    EXPECT_EQ(read("even").sum, 6);
    EXPECT_EQ(read("default").sum, 4);
    EXPECT_EQ(read("eve").members, 0u);
}

TEST_F(Aggregate, CountsEachMemberOnceOnBothSidesOfPageBoundary)
{
    cluster.configure = [](sl_config &c) { c.max_members = 2 * SL_AGGREGATE_PAGE_MEMBERS; };
    sl_engine *e = cluster.start(1, {}).engine;
    set(1, 7);
    const sl_identity identity = {e->config.v4, {}, "x", "", nullptr, 1, 0, 0, {}};
    for (uint32_t members = 2, slot; members <= SL_AGGREGATE_PAGE_MEMBERS + 1; members++) {
        ASSERT_EQ(sl_view_add(e->view, sl_hash_mix(members, 1), e->self_word, &identity, &slot), 0);
        if (members < SL_AGGREGATE_PAGE_MEMBERS)
            continue;
        EXPECT_EQ(read().pages, members == SL_AGGREGATE_PAGE_MEMBERS ? 1u : 2u);
        EXPECT_EQ(read().members, members);
        EXPECT_EQ(read().sum, 7);
    }
}

} // namespace
