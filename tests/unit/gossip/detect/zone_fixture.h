// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Clusters of three zones: a (1..), b (101..), c (201..).
#include <gtest/gtest.h>

#include <vector>

#include "tests/unit/cluster.h"
#include "tests/unit/puppet.h"

extern "C" {
#include "lib/engine/engine_state.h"
}

namespace zone_test
{

inline char zone_at(int number)
{
    return (char)('a' + number / 100);
}

class ZoneReachability : public ::testing::Test
{
  protected:
    ZoneReachability() : cluster("lan", 7)
    {
        cluster.configure = [this](sl_config &c) { configure(c); };
    }

    void configure(sl_config &c) const
    {
        const int number = c.v4.ip[15];
        c.zone[0] = named ? zone_at(number) : '\0';
        c.zone[1] = '\0';
        c.zone_timeout_ns = zone_timeout_ns;
        c.max_members += 8 * unused_zones;
        if (number == without_helpers)
            c.probe_helpers = 0;
        if (number == passive)
            c.probe_period_ns = 3600 * kS;
        c.dead_retention_ns = 10 * zone_timeout_ns;
        c.suspicion_min_ns = 800 * kMs;
        c.suspicion_max_ns = 1600 * kMs;
    }

    uint32_t unused_zones = 0; // dummy zones that occupy the low indexes

    // Returns the node numbers in a zone.
    static std::vector<int> zone(char name, int size)
    {
        std::vector<int> all;
        for (int i = 1; i <= size; i++)
            all.push_back(100 * (name - 'a') + i);
        return all;
    }

    void form(int a, int b, int c)
    {
        for (auto [name, size] : {std::pair<char, int>{'a', a}, {'b', b}, {'c', c}}) {
            for (int number : zone(name, size)) {
                std::vector<int> seeds;
                if (number != 1)
                    seeds.push_back(1);
                cluster.start(number, seeds);
                for (uint64_t id = 1; id <= unused_zones; id++)
                    sl_zones_find_or_add(&cluster.node(number).engine->zones, id);
            }
        }
        ASSERT_TRUE(cluster.run_until([this] { return cluster.converged(); }, 60 * kS));
        cluster.run(5 * kS); // let recorded view mismatches expire
        for (auto &[number, node] : cluster.nodes)
            node->events.clear();
    }

    // Partitions these zones from the others.
    void partition(const std::string &zones)
    {
        cluster.reachable = [zones](int from, int to) {
            return inside(zones, from) == inside(zones, to);
        };
    }

    void heal()
    {
        cluster.reachable = [](int, int) { return true; };
    }

    static bool inside(const std::string &zones, int number)
    {
        return zones.find(zone_at(number)) != std::string::npos;
    }

    bool finds_unreachable(int viewer, char zone)
    {
        return sl_engine_zone_is_unreachable(cluster.node(viewer).engine, &zone, 1);
    }

    // True if all nodes of the zones `viewers` find zone `of` unreachable (or reachable).
    bool all_find(const std::string &viewers, char of, bool unreachable)
    {
        for (auto &[number, node] : cluster.nodes) {
            if (inside(viewers, number) && finds_unreachable(number, of) != unreachable)
                return false;
        }
        return true;
    }

    size_t events(sl_event_type type)
    {
        size_t count = 0;
        for (auto &[number, node] : cluster.nodes)
            count += node->count_events(type);
        return count;
    }

    bool all_see_status(const std::string &viewers, const std::string &name, sl_status status)
    {
        for (auto &[number, node] : cluster.nodes) {
            if (inside(viewers, number) && node->status_of(name) != status)
                return false;
        }
        return true;
    }

    uint64_t suspected_since(int viewer, const std::string &name)
    {
        const sl_engine *e = cluster.node(viewer).engine;
        uint32_t slot = sl_view_find(e->view, Puppet(cluster, 99, name).id_of(name), nullptr);
        uint32_t entry = sl_slot_map_find(&e->detect->suspicion_map, slot);
        return entry == SL_ENTRY_NONE ? 0 : e->detect->suspicions[entry].started_ns;
    }

    static std::vector<uint8_t> zone_report_of(const std::string &zone)
    {
        sl_cluster hash = sl_cluster_from_name("test");
        std::vector<uint8_t> zone_report(SL_RECORD_ZONE_REPORT_BYTES);
        sl_record_write_zone_report(zone_report.data(),
                                    sl_derive_id(&hash, SL_HASH_ZONE_ID, zone.data(), zone.size()));
        return zone_report;
    }

    Cluster cluster;
    int without_helpers = 0; // node that has indirect probes disabled
    int passive = 0;         // the number of a node that probes only on request
    bool named = true;
    uint64_t zone_timeout_ns = 300 * kS;
};

} // namespace zone_test
