// SPDX-License-Identifier: BSD-3-Clause
// Random writes, deletions, losses, partitions, and restarts, with early collection of tombstones.
#include "tests/unit/gossip/log/log_fixture.h"

constexpr int kNodes = 5, kWriters = 2, kKeys = 60;

class RandomHistory : public LogCluster, public testing::WithParamInterface<int>
{
  protected:
    struct Key {
        int deleted_at = 0;            // step of the last deletion or restart
        int seen[kNodes + 1] = {};     // per reader: the last value, which is the step of its write
        bool is_gone[kNodes + 1] = {}; // per reader: that value has disappeared
    };

    int below(int limit)
    {
        return (int)sl_prng_below(&prng_, (uint32_t)limit);
    }
    void change_keys()
    {
        const int writer = 1 + below(kWriters);
        for (int count = below(4) == 0 ? 40 : 2; count > 0; count--) {
            const int i = below(kKeys);
            if (below(3) != 0)
                set(writer, key("k", i), std::to_string(++step_));
            else if (get(writer, writer, key("k", i)) != "-" && del(writer, key("k", i)) == 0)
                keys_[writer][i].deleted_at = ++step_;
        }
    }
    void restart(int number)
    {
        cluster.kill(number);
        cluster.run(2 * kS); // clocks differ by up to a second
        join(number, kNodes);
        for (int writer = 1; writer <= kWriters; writer++) {
            for (Key &k : keys_[writer]) {
                k.seen[number] = 0;
                k.deleted_at = writer == number ? ++step_ : k.deleted_at;
            }
        }
    }
    void inject_fault()
    {
        const int choice = below(40), node = 1 + below(kNodes - 1);
        if (choice < 3)
            partition(node, node + below(2));
        else if (choice < 8)
            heal();
        else if (choice < 10)
            cluster.loss_percent = (uint32_t)below(30);
        else if (choice < 30)
            collect_tombstones(1 + below(kNodes));
        else if (choice == 30)
            restart(node);
    }
    void check_reader(int reader, int writer)
    {
        for (int i = 0; i < kKeys; i++) {
            Key &k = keys_[writer][i];
            const int value = atoi(get(reader, writer, key("k", i)).c_str());
            if (value == 0) {
                ASSERT_LE(k.seen[reader], k.deleted_at) << "a live key vanished on " << reader;
                k.is_gone[reader] = true;
                continue;
            }
            ASSERT_GE(value, k.seen[reader] + k.is_gone[reader])
                << "an old value returned on " << reader;
            k.seen[reader] = value;
            k.is_gone[reader] = false;
        }
    }

  private:
    sl_prng prng_ = {(uint64_t)GetParam()};
    Key keys_[kWriters + 1][kKeys];
    int step_ = 0;
};

TEST_P(RandomHistory, ValuesNeverGoBackAndReplicasConverge)
{
    const uint32_t limits[] = {0, 20000, 10000000};
    cluster.configure = [&](sl_config &c) { c.state_bandwidth_limit = limits[GetParam() % 3]; };
    start(kNodes, GetParam() % 8 == 0);
    for (int round = 0; round < 100; round++) {
        change_keys();
        inject_fault();
        cluster.run((uint64_t)(below(4) == 0 ? below(1000) : below(20)) * kMs);
        for (int i = 0; i < kNodes * kWriters; i++)
            ASSERT_NO_FATAL_FAILURE(check_reader(1 + i % kNodes, 1 + i / kNodes)) << round;
    }
    heal();
    cluster.loss_percent = 0;
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 60 * kS));
    EXPECT_TRUE(converges(15 * kS));
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomHistory, testing::Range(0, 4));
INSTANTIATE_TEST_SUITE_P(MoreSeeds, RandomHistory, testing::Range(4, 100));
