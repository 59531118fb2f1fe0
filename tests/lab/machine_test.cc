/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes that share the host's NIC and address (port.device = udp). */
#include <signal.h>

#include "tests/lab/machine_fixture.h"
#include "tests/unit/service_manager.h"

namespace lab
{
namespace
{
const Flags ANY_ADDRESS = {"--port.address="};
const Process::Command NOBODY = {"setpriv",        "--reuid=65534",   "--regid=65534",
                                 "--clear-groups", "--inh-caps=-all", "--bounding-set=-all"};

TEST_F(HostNetwork, UdpNodesShareHostAddressAndDetectCrash)
{
    Cluster cluster = start_cluster(net(), NODES, {}, "udp");
    ASSERT_TRUE(formed(cluster));
    net().bash("ip netns exec \"${LAB}1\" ping -c 1 -W 10 10.77.0.2");
    cluster[1]->crash();
    for (int other : {0, 2})
        EXPECT_TRUE(await("n2 is dead", [&] { return cluster[other]->status_of("n2") == "dead"; }));
    cluster[1]->start();
    EXPECT_TRUE(formed(cluster));
}

TEST_F(HostNetwork, NodeLoadsOnlyDriversForItsPorts)
{
    Node plain(net(), 1, "udp"), polling(net(), 2);
    plain.start();
    polling.start();
    ASSERT_TRUE(is_at(plain, "n2", "10.77.0.2"));
    auto drivers_of = [&](Node &node) {
        return net().bash("grep -o 'librte_net_[a-z0-9_]*' /proc/" +
                          std::to_string(node.process().pid()) + "/maps | sort -u | xargs");
    };
    EXPECT_EQ(drivers_of(plain), "librte_net_ring\n");
    EXPECT_EQ(drivers_of(polling), "librte_net_af_packet librte_net_ring\n");
}

TEST_F(HostNetwork, UdpNodeRunsWithoutPrivileges)
{
    Node first(net(), 1, "udp"), ordinary(net(), 2, "udp");
    first.start();
    net().bash("install -o 65534 -m 600 \"$RUN/n2.keys\" \"$RUN/n2.nobody\"");
    net().bash("install -d -o 65534 \"$RUN/n2.d\"");
    ordinary.start({"--security.key_file=" + run_dir() + "/n2.nobody",
                    "--control.socket=" + run_dir() + "/n2.d/sock", "--authority.cache_file="},
                   NOBODY);
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
    ordinary.process().signal(SIGTERM);
    EXPECT_EQ(ordinary.process().wait_exit(), 0);
    net().bash("rm -r \"$RUN/n2.nobody\" \"$RUN/n2.d\"");
}

TEST_F(HostNetwork, NodeWaitsForAddressAndFollowsChanges)
{
    Node first(net(), 1, "udp"), late(net(), 2, "udp");
    address(2, "delete 10.77.0.2/24");
    first.start(ANY_ADDRESS);
    late.start(ANY_ADDRESS);
    EXPECT_TRUE(await("it says that it waits", [&] {
        return late.process().err().find("waiting for this host to have a routable address") !=
               std::string::npos;
    }));
    address(2, "add 10.77.0.2/24");
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
    address(2, "delete 10.77.0.2/24");
    EXPECT_TRUE(late.await_alarm("link-down"));
    address(2, "add 10.77.0.22/24");
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.22"));
    EXPECT_TRUE(late.await_alarm_cleared("link-down"));
    EXPECT_TRUE(await("n2 sees both alive", [&] { return late.alive({"n1", "n2"}); }));
}

/* The sandboxed node must still be able to bind a privileged port. */
TEST_F(HostNetwork, PrivilegedPortIsReboundAfterAddressChange)
{
    const Flags reserved = {"--port.address=", "--port.udp_port=1000"};
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    first.start(reserved);
    second.start(reserved);
    EXPECT_TRUE(await("they meet", [&] { return second.alive({"n1", "n2"}); }));
    address(2, "delete 10.77.0.2/24");
    address(2, "add 10.77.0.22/24");
    EXPECT_TRUE(await("n1 sees n2 there",
                      [&] { return first.members()["n2"].address == "10.77.0.22:1000"; }));
}

TEST_F(HostNetwork, NodeWaitsForConfiguredAddress)
{
    Node first(net(), 1, "udp"), late(net(), 2, "udp");
    address(2, "delete 10.77.0.2/24");
    first.start();
    {
        const ServiceManager manager(run_dir() + "/notify");
        late.start();
        EXPECT_TRUE(late.logs("the address configured in port.address"));
        EXPECT_TRUE(await("it asks for more time", [&] {
            return manager.receive().find("EXTEND_TIMEOUT_USEC=") != std::string::npos;
        }));
        unlink((run_dir() + "/notify").c_str());
    }
    address(2, "add 10.77.0.2/24");
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
}

TEST_F(HostNetwork, MissingInterfaceIsLogged)
{
    Node node(net(), 1, "udp");
    node.start({"--port.address=", "--port.device=upd"});
    EXPECT_TRUE(node.logs("waiting for this host to have an interface 'upd'"));
}

/* A socket that stays bound to the old interface receives nothing. */
TEST_F(HostNetwork, NodeRebindsToRecreatedInterface)
{
    Node first(net(), 1, "udp"), bound(net(), 2, "udp");
    first.start(ANY_ADDRESS);
    bound.start(ANY_ADDRESS);
    ASSERT_TRUE(is_at(first, "n2", "10.77.0.2"));
    const Incarnation before = first.incarnation_of("n2");
    net().bash("ip -n \"${LAB}2\" link delete eth0\n"
               "ip -n \"${LAB}2\" link add eth0 type veth peer name p2 netns \"${LAB}sw\"\n"
               "ip -n \"${LAB}sw\" link set p2 master br0 up\n"
               "ip -n \"${LAB}2\" link set eth0 up");
    EXPECT_TRUE(bound.await_alarm("link-down"));
    EXPECT_TRUE(await("n2 is dead", [&] { return first.status_of("n2") == "dead"; }));
    address(2, "add 10.77.0.2/24");
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
    EXPECT_EQ(first.incarnation_of("n2").first, before.first) << "it started again";
}

/* Duplicate address detection is still running, so the address cannot be used. */
TEST_F(HostNetwork, TentativeIpv6AddressIsSkipped)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    net().bash("ip netns exec \"${LAB}2\" sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0 "
               "net.ipv6.conf.eth0.accept_dad=1 net.ipv6.conf.eth0.dad_transmits=100");
    address(2, "add fd77::2/64");
    first.start(ANY_ADDRESS);
    second.start(ANY_ADDRESS);
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
}

/* Both hosts also have an IPv4 address, with a gateway that does not exist. */
TEST_F(HostNetwork, NodeSelectsAddressFamilyThatReachesSeed)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    for (const char *host : {"1", "2"}) {
        const std::string name = std::string("\"${LAB}") + host + "\"";
        net().bash("ip netns exec " + name + " sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0\n" +
                   "ip -n " + name + " address flush dev eth0\n" + "ip -n " + name +
                   " address add 10.88." + host + ".1/24 dev eth0\n" + "ip -n " + name +
                   " route add default via 10.88." + host + ".254\n" + "ip -n " + name +
                   " address add fd77::" + host + "/64 dev eth0 nodad");
    }
    first.start({"--port.address=", "--join.seeds=[fd77::1]"});
    second.start({"--port.address=", "--join.seeds=[fd77::1]"});
    EXPECT_TRUE(is_at(first, "n2", "[fd77::2]"));
}

/* Desktop hypervisors give 10.0.2.15 to the first NIC of every VM. */
TEST_F(HostNetwork, RouteToNamedSeedIsPreferredOverDefaultRoute)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    const Flags named = {"--port.address=", "--port.device=udp", "--join.seeds=seed"};
    for (int host : {1, 2})
        add_default_uplink(host, "10.0.2.15/24", "10.0.2.2");
    const Process::Command wrapper = with_seed_at("10.77.0.1");
    first.start(named, wrapper);
    second.start(named, wrapper);
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
    EXPECT_TRUE(first.logs("bootstrapped cluster")) << "it does not know that it is the seed";
}

/* Some clouds give each pod an extra address that is only for outbound internet traffic. */
TEST_F(HostNetwork, FamilyOfNamedSeedIsPreferredOverDefaultRoute)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    add_default_uplink(2, "fd00::ac:2/118 nodad", "fd00::ac:1");
    first.start();
    second.start({"--port.address=", "--port.device=udp", "--join.seeds=seed"},
                 with_seed_at("10.77.0.1"));
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
}

TEST_F(HostNetwork, SeedInUnavailableFamilyDoesNotChangeAddress)
{
    Node node(net(), 1, "udp");
    node.start({"--port.address=", "--join.seeds=seed"}, with_seed_at("fd77::9"));
    EXPECT_TRUE(node.logs("has only an IPv6 address, and this node has none"));
    EXPECT_EQ(node.alarm("link-down"), "");
}

TEST_F(HostNetwork, StableIpv6AddressIsPreferredOverTemporary)
{
    Node node(net(), 1, "udp");
    address(1, "flush");
    net().bash("ip netns exec \"${LAB}1\" sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0 "
               "net.ipv6.conf.eth0.accept_dad=0 net.ipv6.conf.eth0.use_tempaddr=2\n"
               "ip -n \"${LAB}1\" address add fd77::1/64 dev eth0 mngtmpaddr");
    ASSERT_TRUE(await("it has both", [&] {
        return net().bash("ip -n \"${LAB}1\" -6 address show temporary -tentative") != "";
    }));
    node.start({"--port.address=", "--join.seeds="});
    EXPECT_TRUE(is_at(node, "n1", "[fd77::1]"));
}

TEST_F(HostNetwork, BlockedInboundTrafficRaisesAlarmThatNamesThePort)
{
    Node first(net(), 1, "udp"), closed(net(), 2, "udp");
    const std::string nft = "ip netns exec \"${LAB}2\" nft ";
    net().bash(nft + "'add table inet x; add chain inet x i { type filter hook input priority 0; "
                     "udp dport > 1023 drop; }'");
    first.start();
    closed.start();
    ASSERT_TRUE(closed.await_alarm("seed-unreachable"));
    EXPECT_NE(closed.alarm("seed-unreachable").find("UDP port 7947"), std::string::npos);
    net().bash(nft + "insert rule inet x i udp dport 7947 accept");
    EXPECT_TRUE(closed.await_alarm_cleared("seed-unreachable"));
    EXPECT_TRUE(is_at(first, "n2", "10.77.0.2"));
}

/* A bridge for containers has the same address on each machine. */
TEST_F(HostNetwork, AddressLossDoesNotFallBackToContainerBridge)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    net().bash("ip -n \"${LAB}2\" link add docker0 type bridge\n"
               "ip -n \"${LAB}2\" address add 172.17.0.1/16 dev docker0\n"
               "ip -n \"${LAB}2\" link add container type veth peer name outside\n"
               "ip -n \"${LAB}2\" link set outside master docker0 up\n"
               "ip -n \"${LAB}2\" link set container up\n"
               "ip -n \"${LAB}2\" link set docker0 up");
    first.start(ANY_ADDRESS);
    second.start({"--port.address=", "--port.device=udp"});
    ASSERT_TRUE(is_at(first, "n2", "10.77.0.2"));
    address(2, "delete 10.77.0.2/24");
    EXPECT_TRUE(second.await_alarm("link-down"));
}

TEST_F(HostNetwork, NodeWaitsIfOnlyContainerBridgeHasAddress)
{
    Node node(net(), 2, "udp");
    address(2, "flush");
    net().bash("ip -n \"${LAB}2\" link add docker0 up type bridge\n"
               "ip -n \"${LAB}2\" address add 172.17.0.1/16 dev docker0");
    node.start({"--port.address=", "--port.device=udp"});
    EXPECT_TRUE(node.logs("waiting for this host to have a routable address"));
}

/* On-link members can still reach the node. */
TEST_F(HostNetwork, LossOfDefaultRouteDoesNotChangeAddress)
{
    Node first(net(), 1, "udp"), second(net(), 2, "udp");
    net().bash("ip -n \"${LAB}1\" route add default via 10.77.0.3");
    first.start({"--port.address=", "--join.seeds="});
    second.start(ANY_ADDRESS);
    ASSERT_TRUE(is_at(second, "n1", "10.77.0.1"));
    net().bash("ip -n \"${LAB}1\" route delete default");
    address(1, "add 10.77.0.11/24"); /* triggers a rescan */
    second.crash();
    second.start(ANY_ADDRESS);
    EXPECT_TRUE(is_at(second, "n1", "10.77.0.1"));
    EXPECT_EQ(first.alarm("link-down"), "");
}

TEST_F(HostNetwork, InsufficientMtuIsLogged)
{
    Node node(net(), 1, "udp");
    node.start();
    ASSERT_TRUE(is_at(node, "n1", "10.77.0.1"));
    EXPECT_EQ(node.process().err().find("MTU"), std::string::npos);
    net().bash("ip -n \"${LAB}1\" link set eth0 mtu 1000");
    EXPECT_TRUE(node.logs("interface eth0 has MTU 1000"));
}

TEST_F(HostNetwork, CarrierLossRaisesLinkDown)
{
    Cluster cluster = start_cluster(net(), 2, {}, "udp");
    ASSERT_TRUE(formed(cluster));
    net().bash("ip -n \"${LAB}sw\" link set p2 down");
    EXPECT_TRUE(cluster[1]->await_alarm("link-down"));
    net().bash("ip -n \"${LAB}sw\" link set p2 up");
    EXPECT_TRUE(cluster[1]->await_alarm_cleared("link-down"));
}

TEST_F(HostNetwork, CarrierLossWithAlternateRouteRaisesNoAlarm)
{
    Cluster cluster = start_cluster(net(), 2, {"--port.device=udp"}, "udp");
    ASSERT_TRUE(formed(cluster));
    net().bash(
        "ip netns exec \"${LAB}2\" sysctl -qw net.ipv4.conf.all.ignore_routes_with_linkdown=1 "
        "net.ipv4.conf.eth0.ignore_routes_with_linkdown=1\n"
        "ip -n \"${LAB}2\" link add eth1 type veth peer name q2 netns \"${LAB}sw\"\n"
        "ip -n \"${LAB}sw\" link set q2 master br0 up\n"
        "ip -n \"${LAB}2\" link set eth1 up\n"
        "ip -n \"${LAB}2\" route add 10.77.0.0/24 dev eth1 metric 9\n"
        "ip -n \"${LAB}sw\" link set p2 down\n"
        "ip -n \"${LAB}1\" neighbor flush dev eth0");
    cluster[0]->crash();
    cluster[0]->start({"--port.device=udp"});
    EXPECT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[1]->alarm("link-down"), "");
}

TEST_F(HostNetwork, SendErrorsRaiseLinkDownWithCause)
{
    Cluster cluster = start_cluster(net(), 2, {}, "udp");
    ASSERT_TRUE(formed(cluster));
    net().bash("ip netns exec \"${LAB}2\" nft -f - <<END\n"
               "table inet x { chain o { type filter hook output priority 0;\n"
               "udp sport 7947 drop; }; }\nEND");
    EXPECT_TRUE(cluster[1]->await_alarm("link-down"));
    EXPECT_NE(cluster[1]->alarm("link-down").find("Operation not permitted"), std::string::npos);
    net().bash("ip netns exec \"${LAB}2\" nft flush ruleset");
    EXPECT_TRUE(cluster[1]->await_alarm_cleared("link-down"));
    EXPECT_TRUE(formed(cluster));
}

/* An egress rule, a container policy or a full queue makes the send call fail for each drop. */
TEST_F(HostNetwork, SendErrorsToOneMemberDoNotBlockOthers)
{
    Cluster cluster = start_cluster(net(), NODES, {}, "udp");
    ASSERT_TRUE(formed(cluster));
    net().bash("ip netns exec \"${LAB}1\" nft -f - <<END\n"
               "table netdev x { chain e { type filter hook egress device eth0 priority 0;\n"
               "ip daddr 10.77.0.3 counter drop; }; }\nEND");
    EXPECT_TRUE(await("a frame was dropped", [&] {
        return net().bash("ip netns exec \"${LAB}1\" nft list table netdev x").find("packets 0 ") ==
               std::string::npos;
    }));
    cluster[1]->crash();
    cluster[1]->start();
    EXPECT_TRUE(is_at(*cluster[1], "n1", "10.77.0.1")) << "its answers wait behind dropped frames";
}
} // namespace
} // namespace lab
