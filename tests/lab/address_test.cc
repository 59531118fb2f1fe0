/* SPDX-License-Identifier: BSD-3-Clause */
/* Address conflicts, NAT, and automatic selection of the node's address. */
#include <signal.h>

#include "tests/lab/machine_fixture.h"

namespace lab
{
namespace
{
/* With the fast profile, even a short scheduling delay adds a suspicion to the events. */
const Flags LONG_PROBES = {"--cluster.profile=wan", LONG_MAX_PAUSE};

class Address : public LabTest
{
  protected:
    void prepare() override
    {
        build(3);
    }

    static bool has_logged(Node &node, const std::string &words)
    {
        return node.process().err().find(words) != std::string::npos;
    }
};

TEST_F(Address, ConflictMakesLaterNodeWaitAndBothReportIt)
{
    for (const Flags &flags : {Flags{}, Flags{"--port.address=", "--port.address6=fd77::2/64",
                                              "--join.seeds=fd77::1"}}) {
        Cluster cluster;
        for (int number : {1, 2}) {
            Flags own = flags;
            if (!own.empty())
                own[1] = "--port.address6=fd77::" + std::to_string(number) + "/64";
            cluster.push_back(std::make_unique<Node>(net(), number));
            cluster.back()->start(own);
        }
        ASSERT_TRUE(formed(cluster));
        Node duplicate(net(), 3);
        duplicate.start(flags.empty() ? Flags{"--port.address=10.77.0.2/24"} : flags);
        EXPECT_TRUE(
            await("n3 names n2", [&] { return has_logged(duplicate, "02:53:4c:00:00:02"); }));
        EXPECT_TRUE(await("n2 reports it", [&] {
            return cluster[1]->reported("address-conflict", "02:53:4c:00:00:03");
        }));
        EXPECT_TRUE(
            await("n2 logs it", [&] { return has_logged(*cluster[1], "02:53:4c:00:00:03"); }));
        EXPECT_TRUE(formed(cluster)) << "and nobody knows of the third";
        cluster[1]->process().signal(SIGTERM);
        EXPECT_TRUE(await("n3 has the address, and joins",
                          [&] { return cluster[0]->status_of("n3") == "alive"; }));
        EXPECT_TRUE(duplicate.logs("cleared (address-conflict)"));
    }
}
/* A daemon started by hand beside the running service: both get all frames, under one MAC. */
TEST_F(Address, SecondDaemonOnSameHostAndAddressExits)
{
    Cluster cluster = start_cluster(net(), 2, LONG_PROBES);
    ASSERT_TRUE(formed(cluster));
    auto changes = cluster[0]->events_about("n2");
    Node twin(net(), 3);
    twin.start({"--node.name=n2", "--port.address=10.77.0.2/24"},
               {"ip", "netns", "exec", net().name_of("2")});
    EXPECT_EQ(twin.process().wait_exit(), 4);
    EXPECT_TRUE(has_logged(twin, "on this host already serves 10.77.0.2:7947"))
        << twin.process().err();
    twin.expect_nothing_left();
    EXPECT_TRUE(await("n2 logs it",
                      [&] { return has_logged(*cluster[1], "tried to use this node's address"); }));
    EXPECT_TRUE(cluster[1]->await_output({"events", "--json"}, "address-conflict"));
    EXPECT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[0]->events_about("n2"), changes) << "nobody else learns of it";
}

/* Simulates a cloned machine with the same MAC address. */
TEST_F(Address, DuplicateMacKeepsFirstNodeAndBothReportIt)
{
    net().bash("ip -n ${LAB}3 link set eth0 address $(lab_mac 0 2)");
    Cluster cluster = start_cluster(net(), 2, LONG_PROBES);
    ASSERT_TRUE(formed(cluster));
    ASSERT_TRUE(await("its own questions for the address are long past",
                      [&] { return cluster[1]->uptime_ns() > 1000000000; }));
    auto changes = cluster[0]->events_about("n2");
    Node clone(net(), 3);
    clone.start({"--node.name=n2", "--port.address=10.77.0.2/24"});
    EXPECT_TRUE(
        await("the clone logs it", [&] { return has_logged(clone, "a clone of the other"); }));
    EXPECT_TRUE(
        await("n2 logs it", [&] { return has_logged(*cluster[1], "a clone of the other"); }));
    EXPECT_TRUE(cluster[1]->await_event("address-conflict", "02:53:4c:00:00:02"));
    auto told = cluster[1]->events_about("02:53:4c:00:00:02");
    EXPECT_EQ(told, std::vector<std::string>{"address-conflict"});
    EXPECT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[0]->events_about("n2"), changes) << "nobody else learns of it";
}

/* The bridge translates n2's UDP port in both directions, like a NAT router. */
TEST_F(Address, NodeBehindNatIsReachedAtAdvertisedAddress)
{
    net().bash("in=\"ip netns exec ${LAB}sw nft\"; $in add table bridge nat;"
               "$in add chain bridge nat turn '{ type filter hook forward priority 0; }';"
               "$in add rule bridge nat turn iifname p2 udp sport 7947 udp sport set 17947;"
               "$in add rule bridge nat turn oifname p2 udp dport 7947 drop;"
               "$in add rule bridge nat turn oifname p2 udp dport 17947 udp dport set 7947");
    Cluster cluster;
    for (int number : {1, 2, 3}) {
        cluster.push_back(std::make_unique<Node>(net(), number));
        cluster.back()->start(number == 2
                                  ? Flags{"--port.advertise=10.77.0.2:17947", LONG_MAX_PAUSE}
                                  : Flags{LONG_MAX_PAUSE});
    }
    ASSERT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[0]->members()["n2"].address, "10.77.0.2:17947");
    long long before = cluster[1]->pings_answered();
    EXPECT_TRUE(
        await("PINGs reach it there", [&] { return cluster[1]->pings_answered() > before + 5; }));
    for (const auto &node : cluster)
        EXPECT_FALSE(node->reported("dead", "n2")) << node->name;
}

class OwnAddress : public HostNetwork
{
  protected:
    static Flags seeds(const std::string &list)
    {
        return {"--port.address=", "--port.device=udp", "--join.seeds=" + list};
    }

    static testing::AssertionResult reaches_all(const Node &node)
    {
        return await(node.name + " has all up", [&] {
            return node.run_cli({"members", "--up", "--names"})->out().size() ==
                   NODES * strlen("n1\n");
        });
    }
};

TEST_F(OwnAddress, IgnoresVipThatIsListedAsSeed)
{
    Node first(net(), 1, "udp"), holder(net(), 2, "udp");
    address(2, "add 10.77.0.100/32");
    first.start(seeds("10.77.0.100,10.77.0.1"));
    holder.start(seeds("10.77.0.100,10.77.0.1"));
    EXPECT_TRUE(
        holder.logs("address 10.77.0.2:7947, because it is the source address of the route to"));
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
}

/* The MTU warning proves that the node has rescanned its interfaces since the route changed. */
TEST_F(OwnAddress, IsKeptWhenPreferredSourceChanges)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    first.start(seeds("10.77.0.1"));
    second.start(seeds("10.77.0.1"));
    ASSERT_TRUE(await("n1 answers", [&] { return second.probes_answered() > 0; }));
    address(2, "add 10.77.0.22/24");
    net().bash("ip -n \"${LAB}2\" route add 10.77.0.1 dev eth0 src 10.77.0.22\n"
               "ip -n \"${LAB}2\" link set eth0 mtu 1000");
    ASSERT_TRUE(second.logs("has MTU 1000"));
    EXPECT_TRUE(is_at(second, "n2", "10.77.0.2"));
    EXPECT_EQ(second.process().err().find("10.77.0.22"), std::string::npos);
}

TEST_F(OwnAddress, NodeUsesSourceAddressOfRouteToSeedThatReplies)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    for (Node *node : {&first, &second}) {
        add_default_uplink(node == &first ? 1 : 2, "10.0.2.15/24", "10.0.2.2");
        node->start(seeds("10.66.0.9,10.77.0.1"));
    }
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
    EXPECT_TRUE(second.logs("10.77.0.2:7947, because members have replied to that address"));
}

TEST_F(OwnAddress, IsFoundByProbingIfSeedNameResolvesToLoopback)
{
    Node seed(net(), 1, "udp"), second(net(), 2, "udp");
    add_default_uplink(1, "10.0.2.15/24", "10.0.2.2");
    seed.start(seeds("seed"), with_seed_at("127.0.1.1"));
    second.start({"--protocol.join_retry_max=500ms"});
    EXPECT_TRUE(is_at(second, "n1", "10.77.0.1"));
}

/* n1 replies over IPv6, so joining does not tell n2 and n3 that IPv4 is blocked. */
TEST_F(OwnAddress, FallsBackToIpv6IfIpv4IsBlocked)
{
    Cluster cluster;
    net().bash("ip netns exec \"${LAB}sw\" nft 'add table bridge f;"
               "add chain bridge f c { type filter hook forward priority 0; };"
               "add rule bridge f c ether type ip udp dport 7947 drop'");
    for (int number = 1; number <= NODES; number++) {
        const std::string n = std::to_string(number);
        cluster.push_back(std::make_unique<Node>(net(), number, "udp"));
        net().bash("ip netns exec \"${LAB}" + n +
                   "\" sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0");
        address(number, "add fd77::" + n + "/64 nodad");
        cluster.back()->start(seeds(number == 1 ? "[fd77::1]" : "10.77.0.1,[fd77::1]"));
        ASSERT_TRUE(await("it joins", [&] { return cluster[0]->status_of("n" + n) == "alive"; }));
    }
    const std::string words = "because members do not reply over IPv4";
    EXPECT_TRUE(await("one says so", [&] {
        return (cluster[1]->process().err() + cluster[2]->process().err()).find(words) !=
               words.npos;
    }));
    for (const auto &node : cluster)
        EXPECT_TRUE(reaches_all(*node));
}
} // namespace
} // namespace lab
