// SPDX-License-Identifier: BSD-3-Clause
// Aggregates of key-value state in small clusters, where they are exact.
#include "lib/modules/aggregate/aggregate.h"

#include <algorithm>
#include <cerrno>

#include "lib/api/kv_state.h"
#include "lib/wire/record.h"
#include "tests/unit/cluster.h"

namespace
{

class Aggregate : public ::testing::Test
{
  protected:
    Cluster cluster;

    void set(int number, int64_t value)
    {
        struct sl_kv_write w = {};
        w.type = SL_VALUE_NUMBER;
        w.number = value;
        w.key_bytes = 4;
        memcpy(w.bytes, "load", 4);
        ClusterNode &n = cluster.node(number);
        EXPECT_EQ(sl_kv_set(n.engine, cluster.now(), &w, sizeof(w)), 0);
        n.step(nullptr);
    }

    int request(int number, const std::string &key = "load", bool may_change = true)
    {
        ClusterNode &n = cluster.node(number);
        int error = (may_change ? sl_aggregate_request : sl_aggregate_request_unprivileged)(
            n.engine, cluster.now(), key.data(), (uint32_t)key.size());
        n.step(nullptr);
        return error;
    }

    sl_aggregate read(int number, const char *zone = nullptr)
    {
        sl_aggregate a;
        if (!sl_aggregate_read(cluster.node(number).engine, "load", 4, zone, &a))
            memset(&a, 0, sizeof(a));
        return a;
    }

    bool all_read(double count, double sum, const char *zone = nullptr)
    {
        for (auto &[number, node] : cluster.nodes) {
            sl_aggregate a = read(number, zone);
            if (a.count != count || a.sum != sum || a.sum_error != 0)
                return false;
        }
        return true;
    }

    // Calls `callback` for each frame with samples.
    void watch_samples(const std::function<void()> &callback)
    {
        cluster.tap = [callback](const ClusterPacket &p) {
            const size_t at = SL_HEADER_BYTES + 16; // after the summary record
            if (p.bytes.size() > at && p.bytes[SL_HEADER_BYTES] == SL_RECORD_SUMMARY &&
                p.bytes[at] == SL_RECORD_SAMPLES)
                callback();
        };
    }
};

TEST_F(Aggregate, AllMembersReadTheExactSumDespiteLoss)
{
    cluster.loss_percent = 10;
    form(cluster, 12);
    for (int i = 1; i <= 10; i++) // two members do not have the key
        set(i, i * 1000);
    EXPECT_EQ(request(3), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(10, 55000); }, 10 * kS));
    EXPECT_EQ(read(7).percentiles[0], 1000);
    EXPECT_EQ(read(7).percentiles[100], 10000);
    EXPECT_EQ(read(7).member_count, 12u);
}

TEST_F(Aggregate, ChangedValueReplacesTheOldOne)
{
    form(cluster, 8);
    for (int i = 1; i <= 8; i++)
        set(i, 10);
    request(1);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(8, 80); }, 5 * kS));
    set(5, -10);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(8, 60); }, 5 * kS));
}

TEST_F(Aggregate, DeadMembersValueIsExcluded)
{
    form(cluster, 8);
    for (int i = 1; i <= 8; i++)
        set(i, i);
    request(1);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(8, 36); }, 5 * kS));
    cluster.kill(8);
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return all_read(7, 28); }, kS));
}

TEST_F(Aggregate, CanBeFilteredByZone)
{
    cluster.configure = [](sl_config &c) {
        strcpy(c.zone, atoi(c.name + 1) % 2 == 0 ? "even" : "odd");
    };
    for (int i = 1; i <= 8; i++)
        cluster.start(i, {1}, ("n" + std::to_string(i)).c_str());
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    for (int i = 1; i <= 8; i++)
        set(i, i);
    request(1);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(4, 20, "even"); }, 5 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return all_read(4, 16, "odd"); }, 5 * kS));
    EXPECT_EQ(read(1, "elsewhere").count, 0);
}

TEST_F(Aggregate, SamplesAreSentOnlyWhileRequested)
{
    int seen = 0;
    form(cluster, 5);
    watch_samples([&] { seen++; });
    set(2, 5);
    cluster.run(5 * kS);
    EXPECT_EQ(seen, 0);
    request(1);
    cluster.run(5 * kS);
    EXPECT_GT(seen, 0);
    cluster.run(SL_AGGREGATE_REQUEST_TTL_NS);
    seen = 0;
    cluster.run(5 * kS);
    EXPECT_EQ(seen, 0);
    EXPECT_EQ(read(1).sample_count, 0u);
}

// User values are sent newest first, so they could starve the request.
TEST_F(Aggregate, QueryReachesAllMembersDespiteKvWriteOverload)
{
    form(cluster, 16);
    std::string long_value(900, 'x');
    auto overload = [&] {
        for (int i = 1; i <= 16; i++) {
            struct sl_kv_write w = {};
            w.key_bytes = 5;
            w.value_bytes = (uint16_t)long_value.size();
            memcpy(w.bytes, "other", 5);
            memcpy(w.bytes + 5, long_value.data(), long_value.size());
            ClusterNode &n = cluster.node(i);
            EXPECT_EQ(sl_kv_set(n.engine, cluster.now(), &w, sizeof(w)), 0);
            n.step(nullptr);
        }
        cluster.run(20 * kMs);
    };
    for (int i = 0; i < 50; i++)
        overload();
    request(1);
    for (int i = 0; i < 100; i++)
        overload();
    for (auto &[number, node] : cluster.nodes)
        EXPECT_EQ(read(number).member_count, 16u) << number;
}

// Under a storm of updates the item that announces the request may come late.
TEST_F(Aggregate, NodeThatMissedRequestLearnsItFromSamples)
{
    form(cluster, 5);
    const std::string item = "starling/want/";
    bool has_item = false;
    cluster.tap = [&](const ClusterPacket &p) {
        has_item =
            std::search(p.bytes.begin(), p.bytes.end(), item.begin(), item.end()) != p.bytes.end();
    };
    cluster.reachable = [&](int, int to) { return to != 5 || !has_item; };
    for (int i = 1; i <= 5; i++)
        set(i, i);
    request(1);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(5, 15); }, 10 * kS));
}

TEST_F(Aggregate, SamplesYieldBandwidthToOtherTraffic)
{
    int busy = 0, others = 0;
    form(cluster, 5);
    set(1, 5);
    request(1);
    cluster.run(kS);
    sl_engine_charge_traffic(cluster.node(5).engine, cluster.now(), 600000, 0);
    cluster.run(50 * kMs);
    cluster.tap = [&](const ClusterPacket &p) {
        const size_t at = SL_HEADER_BYTES + 16;
        if (p.bytes.size() > at && p.bytes[SL_HEADER_BYTES] == SL_RECORD_SUMMARY &&
            p.bytes[at] == SL_RECORD_SAMPLES)
            (p.from.ip[15] == 5 ? busy : others)++;
    };
    for (int i = 0; i < 40; i++) {
        sl_engine_charge_traffic(cluster.node(5).engine, cluster.now(), 60000, 0);
        cluster.run(50 * kMs);
    }
    EXPECT_EQ(busy, 0);
    EXPECT_GT(others, 0);
}

TEST_F(Aggregate, NumberOfKeysIsBounded)
{
    form(cluster, 2);
    EXPECT_EQ(request(1, std::string(SL_AGGREGATE_KEY_BYTES_MAX + 1, 'k')), -EINVAL);
    EXPECT_EQ(request(1, std::string(SL_AGGREGATE_KEY_BYTES_MAX, 'k')), 0);
    for (int i = 1; i < SL_AGGREGATES_MAX; i++)
        EXPECT_EQ(request(1, "key" + std::to_string(i)), 0);
    EXPECT_EQ(request(1, "another"), -EBUSY);
    EXPECT_EQ(request(1, "key1"), 0);
    EXPECT_EQ(request(1, ""), -EINVAL);
}

TEST_F(Aggregate, LastAggregationSlotIsReservedForAdminClients)
{
    form(cluster, 3);
    for (int i = 1; i < SL_AGGREGATES_MAX; i++)
        EXPECT_EQ(request(1, "key" + std::to_string(i), false), 0);
    EXPECT_EQ(request(1, "another", false), -EBUSY);
    EXPECT_EQ(request(1, "key1", false), 0);
    set(2, 1000);
    cluster.run(1 * kS);
    EXPECT_EQ(request(3), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(1, 1000); }, 10 * kS));
    EXPECT_EQ(request(1, "load", false), 0) << "it is asked for already";
}

TEST_F(Aggregate, RequestOfReadOnlyClientIsRenewedAfterHalfOfTtl)
{
    form(cluster, 2);
    const auto version_after = [&](uint64_t wait_ns) {
        const std::string key = "starling/want/load";
        const sl_engine *engine = cluster.node(1).engine;
        sl_kv_item item = {};
        cluster.run(wait_ns);
        EXPECT_EQ(request(1, "load", false), 0);
        EXPECT_TRUE(sl_kv_get(sl_engine_kv_store(engine), sl_engine_self_id(engine), key.data(),
                              key.size(), cluster.now(), &item));
        return item.version;
    };
    const uint64_t first = version_after(kS);
    EXPECT_EQ(version_after(29 * kS), first);
    EXPECT_GT(version_after(2 * kS), first);
}

} // namespace
