/* SPDX-License-Identifier: BSD-3-Clause */
/* A node that gets no replies must decide whether it is isolated or all other members are down. */
#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
constexpr int NODES = 3;
const Flags GATEWAY = {"--port.gateway=10.77.0.4"};

class LoneNode : public LabTest
{
  protected:
    /* The fourth namespace is an on-link host that is not a member. */
    void prepare() override
    {
        build(NODES + 1);
        net().bash("ip -n \"${LAB}4\" address add 10.77.0.4/24 dev eth0");
    }

    static void crash_others(Cluster &cluster)
    {
        for (int i = 1; i < NODES; i++)
            cluster[i]->crash();
    }

    static testing::AssertionResult finds_others_dead(const Node &node)
    {
        return await("n1 holds the others dead", [&] {
            return node.status_of("n2") == "dead" && node.status_of("n3") == "dead";
        });
    }
};

TEST_F(LoneNode, IsNotIsolatedWhileGatewayReplies)
{
    Cluster cluster = start_cluster(net(), NODES, GATEWAY);
    ASSERT_TRUE(formed(cluster));
    crash_others(cluster);
    EXPECT_TRUE(finds_others_dead(*cluster[0]));
    EXPECT_FALSE(cluster[0]->reported("isolated", "n1"));
}

TEST_F(LoneNode, IsNotIsolatedWhileKnownOnLinkHostReplies)
{
    Cluster cluster = start_cluster(net(), NODES);
    ASSERT_TRUE(formed(cluster));
    net().bash("ip netns exec \"${LAB}4\" ping -c 1 -W 10 10.77.0.1");
    crash_others(cluster);
    EXPECT_TRUE(finds_others_dead(*cluster[0]));
    EXPECT_FALSE(cluster[0]->reported("isolated", "n1"));
}

/*
 * With a udp device, the kernel still replies to ARP after a daemon crashes (n2), but not after a
 * power failure (n3).
 */
TEST_F(LoneNode, IsNotIsolatedOnUdpDeviceAfterPeersCrashOrLosePower)
{
    Cluster cluster = start_cluster(net(), NODES, {}, "udp");
    net().bash("ip -n \"${LAB}1\" route add default via 10.77.0.4");
    ASSERT_TRUE(formed(cluster));
    cluster[1]->crash();
    net().bash("lab_isolate 3");
    EXPECT_TRUE(finds_others_dead(*cluster[0]));
    EXPECT_FALSE(cluster[0]->reported("isolated", "n1"));
}

/* Hosts often have their default route on a management network, not the cluster network. */
TEST_F(LoneNode, IsIsolatedIfOnlyManagementGatewayReplies)
{
    net().bash("lab_manage; ip -n \"${LAB}1\" route add default via 10.78.0.254");
    Cluster cluster = start_cluster(net(), NODES, {}, "udp");
    ASSERT_TRUE(formed(cluster));
    net().bash("lab_isolate 1");
    EXPECT_TRUE(await("n1 is isolated", [&] { return cluster[0]->reported("isolated", "n1"); }));
    EXPECT_FALSE(cluster[0]->reported("dead", "n2"));
}

TEST_F(LoneNode, IsNotIsolatedWhileIpv6GatewayReplies)
{
    net().bash(
        "for i in 1 2 3 4; do\n"
        "  ip netns exec \"${LAB}$i\" sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0\n"
        "  for ip in fd77 fe80; do ip -n \"${LAB}$i\" address add $ip::$i/64 dev eth0 nodad; done\n"
        "done\n"
        "ip -n \"${LAB}1\" route add default via fe80::4 dev eth0");
    Cluster cluster;
    for (int number = 1; number <= NODES; number++) {
        cluster.push_back(std::make_unique<Node>(net(), number, "udp"));
        cluster.back()->start(
            {"--port.address=", "--port.address6=fd77::" + std::to_string(number) + "/64",
             "--join.seeds=fd77::1"});
    }
    ASSERT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[0]->members()["n2"].address, "[fd77::2]:7947");
    cluster[1]->crash();
    net().bash("lab_isolate 3");
    EXPECT_TRUE(finds_others_dead(*cluster[0]));
    EXPECT_FALSE(cluster[0]->reported("isolated", "n1"));
}

TEST_F(LoneNode, IsIsolatedIfOnlyGossipIsFiltered)
{
    Cluster cluster = start_cluster(net(), NODES, GATEWAY);
    ASSERT_TRUE(formed(cluster));
    net().bash("nft=\"ip netns exec ${LAB}sw nft\"\n"
               "$nft add table bridge gossip\n"
               "$nft 'add chain bridge gossip lost { type filter hook forward priority 0; }'\n"
               "$nft add rule bridge gossip lost udp dport 7947-8000 drop");
    EXPECT_TRUE(await("n1 is isolated", [&] { return cluster[0]->reported("isolated", "n1"); }));
    EXPECT_FALSE(cluster[0]->reported("dead", "n2"));
}
} // namespace
} // namespace lab
