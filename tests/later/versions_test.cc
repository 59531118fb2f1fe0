// SPDX-License-Identifier: BSD-3-Clause
// Nodes of this version and of a later one (later.c) in one cluster.
#include <dlfcn.h>

#include "tests/later/test_paths.h"
#include "tests/unit/cluster.h"

namespace
{

constexpr int kOlder = 8, kAll = 12;

bool is_later(int number)
{
    return number > kOlder;
}

class Versions : public ::testing::Test
{
  protected:
    Versions()
    {
        void *library = dlopen(SL_LATER_LIBRARY, RTLD_NOW | RTLD_LOCAL);
        EXPECT_NE(library, nullptr) << dlerror();
        ClusterVersion later = {
            (decltype(&sl_engine_create))dlsym(library, "sl_engine_create"),
            (decltype(&sl_engine_step))dlsym(library, "sl_engine_step"),
            (decltype(&sl_fast_process_frame))dlsym(library, "sl_fast_process_frame")};
        EXPECT_TRUE(later.step != nullptr && later.step != sl_engine_step);
        cluster.version = [=](int number) { return is_later(number) ? later : ClusterVersion(); };
        // The newer nodes cannot reach each other directly.
        cluster.reachable = [](int from, int to) { return !is_later(from) || !is_later(to); };
    }

    // Count the newer nodes whose NOTE record this node has received.
    size_t notes_read(const ClusterNode &node) const
    {
        size_t count = 0;
        for (int other = kOlder + 1; other <= kAll; other++)
            count += node.count_events(SL_EVENT_MEMBER_UPDATED, "n" + std::to_string(other)) > 0;
        return count;
    }

    uint64_t refused(int from, int to, sl_drop reason) const
    {
        uint64_t sum = 0;
        for (int number = from; number <= to; number++)
            sum += cluster.nodes.at(number)->counters().drops[reason];
        return sum;
    }

    Cluster cluster;
};

TEST_F(Versions, OlderNodesForwardUnknownTransitiveRecords)
{
    form(cluster, kAll);
    auto all_read = [&] {
        for (int number = kOlder + 1; number <= kAll; number++) {
            if (notes_read(cluster.node(number)) != kAll - kOlder - 1)
                return false;
        }
        return true;
    };
    EXPECT_TRUE(cluster.run_until(all_read, 10 * kS));
    for (int number = 1; number <= kOlder; number++)
        EXPECT_EQ(notes_read(cluster.node(number)), 0u);
}

TEST_F(Versions, UnknownRecordTypesCauseNoFalseDeaths)
{
    form(cluster, kAll);
    cluster.run(60 * kS);
    EXPECT_TRUE(cluster.converged());
    for (auto &[number, node] : cluster.nodes)
        EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_DEAD), 0u) << number;
    EXPECT_GT(refused(1, kOlder, SL_DROP_RECORD_MALFORMED), 0u) << "frames with an order";
    EXPECT_EQ(refused(kOlder + 1, kAll, SL_DROP_RECORD_MALFORMED), 0u);
}

} // namespace
