/* SPDX-License-Identifier: BSD-3-Clause */
/* Faults that kill no member: pauses that the profile tolerates, and a partition between two
 * zones. */
#include <signal.h>

#include <algorithm>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
class Alarm : public LabTest
{
  protected:
    /* No node has reported a death. */
    static void expect_no_deaths(const Cluster &cluster)
    {
        for (const auto &node : cluster) {
            auto events = node->run_cli({"events", "--json"});
            EXPECT_EQ(events->wait_exit(), 0) << events->err();
            EXPECT_EQ(events->out().find("\"dead\""), std::string::npos) << node->name << ":\n"
                                                                         << events->out();
        }
    }
};

TEST_F(Alarm, SimultaneousPausesCauseNoDeaths)
{
    build(5);
    /* Half of the tolerated pause, because a loaded machine adds to it. */
    Cluster cluster = start_cluster(net(), 5, {"--protocol.max_pause=3s"});
    ASSERT_TRUE(formed(cluster));
    for (int node : {1, 3})
        cluster[(size_t)node]->process().signal(SIGSTOP);
    poll(nullptr, 0, 1500);
    for (int node : {1, 3})
        cluster[(size_t)node]->process().signal(SIGCONT);
    EXPECT_TRUE(formed(cluster));
    expect_no_deaths(cluster);
}

/* Number of members needed for a zone to be declared unreachable. */
constexpr int NODES_PER_ZONE = 8;

class Zones : public Alarm
{
  protected:
    /*
     * Puts nodes 1 to 8 in zone east and the rest in zone west. Nodes use minimal resources,
     * because they outnumber the CPUs.
     */
    Cluster start_two_zones()
    {
        Cluster cluster;
        build(2 * NODES_PER_ZONE);
        for (int number = 1; number <= 2 * NODES_PER_ZONE; number++) {
            std::string zone = number <= NODES_PER_ZONE ? "east" : "west";
            cluster.push_back(std::make_unique<Node>(net(), number));
            cluster.back()->start({"--node.zone=" + zone, "--cluster.profile=lan", LONG_MAX_PAUSE,
                                   "--protocol.max_members=64", "--eal.hugepages=no"});
        }
        return cluster;
    }

    static bool sees_only_the_other_zone_unreachable(const Node &node)
    {
        bool east = std::stoi(node.name.substr(1)) <= NODES_PER_ZONE;
        auto all = node.members();
        return all.size() == 2 * NODES_PER_ZONE &&
               std::all_of(all.begin(), all.end(), [&](const auto &one) {
                   bool near = (std::stoi(one.first.substr(1)) <= NODES_PER_ZONE) == east;
                   return one.second.status == (near ? "alive" : "unreachable");
               });
    }
};

TEST_F(Zones, PartitionMarksZoneUnreachableWithoutDeaths)
{
    Cluster cluster = start_two_zones();
    ASSERT_TRUE(formed(cluster));
    net().bash("lab_partition {1.." + std::to_string(NODES_PER_ZONE) + "}");
    for (const auto &node : cluster)
        ASSERT_TRUE(await(node->name + " says that the other zone is unreachable",
                          [&] { return sees_only_the_other_zone_unreachable(*node); }));
    net().bash("lab_partition");
    EXPECT_TRUE(formed(cluster));
    for (const auto &node : cluster)
        EXPECT_TRUE(
            node->reported("zone-unreachable",
                           std::stoi(node->name.substr(1)) <= NODES_PER_ZONE ? "west" : "east"));
    expect_no_deaths(cluster);
}
} // namespace
} // namespace lab
