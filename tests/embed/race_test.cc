/* SPDX-License-Identifier: BSD-3-Clause */
/* Queries from a second thread while the node runs. Intended for ThreadSanitizer. */
#include <starling/pool.h>
#include <starling/state.h>

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "tests/embed/keys.h"
#include "tests/embed/network.h"
#include "tests/embed/pools.h"
#include "tests/embed/readers.h"

TEST(EmbeddedRace, ConcurrentQueriesAreSafeDuringChurn)
{
    static Readers *readers;
    Readers own;
    readers = &own;
    Network network;
    auto others = Cluster(network, 4);
    Host a(network, "node", 100);
    a.options.retire = [](void *, struct sl_retire_ticket *ticket) {
        readers->waiting.push_back({ticket, readers->rounds.load(std::memory_order_acquire)});
    };
    a.Start({others[0].get()});
    struct sl_pool *pool;
    ASSERT_EQ(0, sl_pool_create(a.node, nullptr, &pool));
    uint64_t found = 0;
    std::thread reader([&] {
        sl_member members[8] = {Sized<sl_member>()};
        const uint64_t id = sl_node_member_id(a.node, "b");
        while (!own.must_end.load()) {
            int64_t value = 0;
            const uint64_t picked_id = PickFrom(pool, found).id;
            found += sl_node_is_up(a.node, id) + sl_node_members(a.node, 0, members, 8) +
                     sl_node_view_version(a.node) % 2;
            found += sl_node_is_up(a.node, picked_id);
            found += GetNumber(a.node, id, "load", &value) == 0;
            found += sl_node_counters(a.node, nullptr, 0) > 0;
            own.rounds.fetch_add(1, std::memory_order_release);
        }
    });
    for (int round = 0; round < 200; round++) {
        if (round % 20 == 10)
            others[3]->Kill();
        else if (round % 20 == 0 && others[3]->node == nullptr)
            others[3]->Start({others[0].get()});
        EXPECT_EQ(0, SetNumber(others[1]->node, network.now_ns, "load", round, 0));
        network.Run(50);
        own.Free();
        (void)Refresh(pool);
    }
    own.must_end = true;
    reader.join();
    EXPECT_GT(found, 0u);
    for (const Readers::Waiting &one : own.waiting)
        sl_retire_done(one.ticket);
    sl_pool_destroy(pool);
}
