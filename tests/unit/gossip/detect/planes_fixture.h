/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
// A cluster whose nodes have two planes.
#include <gtest/gtest.h>

#include "lib/host/planes.h"
#include "lib/wire/frame.h"
#include "tests/unit/cluster.h"

namespace planes_test
{
constexpr int kVictim = 99;

inline sl_endpoint second_of(int number)
{
    sl_endpoint second = Cluster::address_of(number);
    second.ip[12] = 172;
    second.plane = 1;
    return second;
}

class Planes : public testing::Test
{
  protected:
    Planes()
    {
        cluster.configure = [this](sl_config &c) {
            const int number = c.v4.ip[15];
            if (has_two_planes(number))
                c.second = number == adversary ? claimed : second_of(number);
        };
    }
    void Form(int count)
    {
        form(cluster, count);
        cluster.run(10 * kS);
    }
    sl_path_state Path(int from, int to, uint32_t plane)
    {
        return sl_engine_member_path_state(cluster.node(from).engine, Id(to), plane);
    }
    uint64_t Id(int number)
    {
        return cluster.node(1).id_of("n" + std::to_string(number));
    }
    sl_engine *engine() // of node 1
    {
        return cluster.node(1).engine;
    }
    uint32_t Slot(int number)
    {
        return sl_view_find(sl_engine_view(engine()), Id(number), nullptr);
    }
    size_t Events(sl_event_type type)
    {
        size_t count = 0;
        for (auto &[number, n] : cluster.nodes)
            count += n->count_events(type);
        return count;
    }

    Cluster cluster;
    int adversary = 0;
    sl_endpoint claimed = second_of(kVictim); // second address claimed by the adversary
    std::function<bool(int)> has_two_planes = [](int) { return true; };
};
} // namespace planes_test
