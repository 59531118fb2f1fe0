// SPDX-License-Identifier: BSD-3-Clause
// Nodes of this version and of a later one (later.c) in one cluster.
#include <dlfcn.h>

#include <set>

#include "tests/compat/later/later.h"
#include "tests/compat/later/test_paths.h"
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

constexpr int kOlder = 8, kAll = 12;

// The parameter selects whether members sign their claims.
class Versions : public SignedCluster, public ::testing::WithParamInterface<bool>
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
        cluster.version = [this, later](int number) {
            return is_later(number) ? later : ClusterVersion();
        };
        state = (struct later_state *)dlsym(library, "later_state");
        *state = {};
        if (!GetParam())
            cluster.keys = [](int) { return nullptr; };
        for (int number = kOlder + 1; number <= kAll; number++)
            upgraded.insert(number);
    }

    bool is_later(int number) const
    {
        return upgraded.count(number) != 0;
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

    void expect_no_deaths() const
    {
        for (auto &[number, node] : cluster.nodes)
            EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_DEAD), 0u) << number;
    }

    // Restart a node with the other version.
    void switch_version(int number)
    {
        if (upgraded.erase(number) == 0)
            upgraded.insert(number);
        cluster.kill(number);
        cluster.wall_s += 5;
        cluster.start(number, {number == 1 ? 2 : 1});
    }

    std::set<int> upgraded;
    struct later_state *state;
};

TEST_P(Versions, OlderNodesForwardUnknownRecordsAndClaimFields)
{
    cluster.reachable = [this](int from, int to) { return !is_later(from) || !is_later(to); };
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

TEST_P(Versions, UnknownRecordAndFrameTypesCauseNoFalseDeaths)
{
    state->ignores_abilities = true;
    cluster.reachable = [this](int from, int to) { return !is_later(from) || !is_later(to); };
    form(cluster, kAll);
    cluster.run(60 * kS);
    EXPECT_TRUE(cluster.converged());
    expect_no_deaths();
    for (sl_drop reason : {SL_DROP_RECORD_MALFORMED, SL_DROP_WIRE_TYPE}) {
        EXPECT_GT(refused(1, kOlder, reason), 0u) << reason;
        EXPECT_EQ(refused(kOlder + 1, kAll, reason), 0u) << reason;
    }
}

TEST_P(Versions, UpgradeAndRollbackSendNewRequestOnlyToCapableMembers)
{
    constexpr int kNodes = 6;
    uint64_t unavoidable = 0;
    upgraded.clear();
    form(cluster, kNodes);
    for (int step = 0; step < 2 * kNodes; step++) {
        SCOPED_TRACE(step);
        switch_version(step % kNodes + 1);
        ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 10 * kS));
        state->echoes = 0;
        // Until now, peers could not know that the restarted node has lost an ability.
        const int restarted = step % kNodes + 1;
        unavoidable += refused(restarted, restarted, SL_DROP_WIRE_TYPE);
        for (int number = 1; number <= kNodes; number++)
            ASSERT_EQ(set(number, "step", std::to_string(step)), 0);
        cluster.run(5 * kS);
        for (int reader = 1; reader <= kNodes; reader++) {
            for (int writer = 1; writer <= kNodes; writer++)
                EXPECT_EQ(get(reader, writer, "step"), std::to_string(step));
        }
        EXPECT_EQ(state->echoes > 0, upgraded.size() >= 2);
        EXPECT_EQ(refused(1, kNodes, SL_DROP_WIRE_TYPE), unavoidable);
        EXPECT_EQ(refused(1, kNodes, SL_DROP_RECORD_MALFORMED), 0u);
        expect_no_deaths();
    }
}

INSTANTIATE_TEST_SUITE_P(Signing, Versions, ::testing::Bool(), ::testing::PrintToStringParamName());

} // namespace
