/* SPDX-License-Identifier: BSD-3-Clause */
/* Dual-plane nodes, attached to two networks with separate bridges. */
#include <signal.h>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
class Planes : public LabTest
{
  protected:
    void prepare() override
    {
        build(3);
        net().bash("lab_second_plane");
    }

    void TearDown() override
    {
        for (auto &node : cluster) {
            node->process().signal(SIGTERM);
            node->expect_clean_exit();
        }
        cluster.clear();
    }

    Node &add(const std::string &port, const std::string &second_port)
    {
        cluster.push_back(
            std::make_unique<Node>(net(), (int)cluster.size() + 1, port, second_port));
        return *cluster.back();
    }

    static testing::AssertionResult shows(const Node &node, const std::string &path)
    {
        return node.await_output({"members", "--paths"}, path);
    }

    /* The doctor must run in the node's namespace to see its routes. */
    bool doctor_says(const std::string &words)
    {
        Process doctor(
            net().inside("1", {SL_CLI_PROGRAM, "--socket", cluster[0]->socket, "doctor"}));
        doctor.wait_exit();
        return doctor.out().find(words) != std::string::npos;
    }

    void expect_no_death()
    {
        for (const auto &node : cluster)
            for (const auto &other : cluster)
                EXPECT_FALSE(node->reported("dead", other->name))
                    << node->name << " of " << other->name;
    }

    /* Tolerates long scheduling delays on a loaded host. */
    const Flags relaxed_timing = {"--protocol.max_pause=3s"};
    Cluster cluster;
};

TEST_F(Planes, LossOfOnePlaneRaisesAlarmWithoutDeaths)
{
    add("udp", "af_packet").start(relaxed_timing);
    add("af_packet", "udp").start(relaxed_timing);
    add("af_packet", "af_packet").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    EXPECT_TRUE(shows(*cluster[0], "10.79.0.2:7947 up"));
    net().bash("lab_plane a 2 disabled");
    EXPECT_TRUE(cluster[1]->await_alarm("plane-down"));
    EXPECT_TRUE(shows(*cluster[0], "10.77.0.2:7947 down"));
    EXPECT_TRUE(cluster[0]->logs("member 'n2' is not responding in plane a"));
    EXPECT_TRUE(cluster[0]->await_output({"events", "--json"}, "\"plane\":\"a\""));
    net().bash("lab_plane a 2 forwarding");
    EXPECT_TRUE(cluster[1]->await_alarm_cleared("plane-down"));
    EXPECT_TRUE(shows(*cluster[0], "10.77.0.2:7947 up"));
    expect_no_death();
}

TEST_F(Planes, NodeWorksWithEitherInterfaceMissing)
{
    add("af_packet", "af_packet").start(relaxed_timing);
    Node &n2 = add("af_packet", "af_packet");
    net().bash("lab_unplug 2");
    n2.start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    EXPECT_EQ(n2.info("link"), "gone");
    net().bash("lab_plug 2 1500");
    EXPECT_TRUE(shows(n2, "10.77.0.1:7947 up"));
    net().bash("ip -n \"${LAB}2\" link del eth1");
    EXPECT_TRUE(shows(*cluster[0], "10.79.0.2:7947 down"));
    EXPECT_EQ(n2.info("link_b"), "gone");
    net().bash("lab_plug_second 2");
    EXPECT_TRUE(shows(*cluster[0], "10.79.0.2:7947 up"));
    EXPECT_FALSE(n2.reported("link-down", "n2"));
    expect_no_death();
}

TEST_F(Planes, Ipv6OnlyPlaneUsesOwnAddressWithoutSeed)
{
    Node &n1 = add("udp", "udp");
    net().bash("sed -i '/^address = 10.79/d' " + n1.config +
               "; ip -n \"${LAB}1\" address flush dev eth1"
               "; ip netns exec \"${LAB}1\" sysctl -qw net.ipv6.conf.eth1.disable_ipv6=0"
               "; ip -n \"${LAB}1\" address add fd00:b::1/64 dev eth1 nodad");
    n1.start({"--join.seeds=10.77.0.1"});
    EXPECT_TRUE(n1.logs("plane b is on udp:eth1, at [fd00:b::1]:7947"));
}

TEST_F(Planes, NodesThatLoseDifferentPlanesAreUnreachable)
{
    for (int i = 0; i < 3; i++)
        add("udp", "udp").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    ASSERT_TRUE(shows(*cluster[0], "10.77.0.2:7947 up"));
    net().bash("lab_plane b 1 disabled; lab_plane a 2 disabled");
    EXPECT_TRUE(shows(*cluster[0], "10.77.0.2:7947 down  10.79.0.2:7947 down"));
    EXPECT_TRUE(cluster[0]->await_output({"members", "--status", "unreachable"}, "n2"));
    expect_no_death();
}

TEST_F(Planes, DoctorDetectsBothPlanesRoutedOverOneInterface)
{
    Node &n1 = add("udp", "udp");
    add("udp", "udp").start(relaxed_timing);
    n1.start({relaxed_timing[0], "--port.b.device=udp"});
    ASSERT_TRUE(formed(cluster));
    EXPECT_FALSE(doctor_says("on both planes"));
    net().bash("ip -n \"${LAB}1\" route add 10.79.0.2 via 10.77.0.2");
    EXPECT_TRUE(doctor_says("packets to member 'n2' leave through eth0 on both planes"));
    net().bash("ip -n \"${LAB}1\" route add 10.79.0.0/24 dev eth1 table 7"
               "; ip -n \"${LAB}1\" rule add from 10.79.0.1 table 7");
    EXPECT_FALSE(doctor_says("on both planes"));
}

TEST_F(Planes, DoctorDetectsArpFlux)
{
    const std::string set = "ip netns exec \"${LAB}1\" sysctl -q ";
    const std::string trigger_arp =
        "ip -n \"${LAB}2\" neighbor flush dev eth0"
        "; ip netns exec \"${LAB}2\" bash -c 'echo >/dev/udp/10.77.0.1/9'";
    add("udp", "udp").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    net().bash(set +
               "net/ipv4/conf/{all,eth0,eth1}/{rp_filter,arp_ignore}=0"
               "; ip -n \"${LAB}2\" address add 10.77.0.2/24 dev eth0; " +
               trigger_arp);
    EXPECT_FALSE(doctor_says("arp_ignore"));
    net().bash("ip -n \"${LAB}sw\" link set q1 master br0; " + trigger_arp);
    EXPECT_TRUE(await("the doctor names eth1",
                      [&] { return doctor_says("sysctl net/ipv4/conf/eth1/arp_ignore=1"); }));
    net().bash(set + "net/ipv4/conf/eth{0,1}/arp_ignore=1");
    EXPECT_FALSE(doctor_says("arp_ignore"));
}

TEST_F(Planes, NodeStartsWithOneAddressAndAddsOtherLater)
{
    Flags flags = relaxed_timing;
    flags.insert(flags.end(), {"--port.address=", "--port.b.address="});
    Node &n1 = add("udp", "udp"), &n2 = add("udp", "udp"), &n3 = add("udp", "udp");
    net().bash("lab_unplug 2; ip -n \"${LAB}3\" address flush dev eth1");
    for (auto &node : cluster)
        node->start(flags);
    ASSERT_TRUE(all_live(cluster));
    EXPECT_TRUE(n3.await_alarm("link-down"));
    EXPECT_NE(n3.alarm("link-down").find("does not yet have a routable address"),
              std::string::npos);
    net().bash("lab_plug 2 1500; ip -n \"${LAB}2\" address add 10.77.0.2/24 dev eth0;"
               "ip -n \"${LAB}3\" address add 10.79.0.3/24 dev eth1");
    EXPECT_TRUE(shows(n1, "10.77.0.2:7947 up"));
    EXPECT_TRUE(shows(n1, "10.79.0.3:7947 up"));
    for (Node *node : {&n2, &n3})
        EXPECT_TRUE(node->await_alarm_cleared("link-down") &&
                    node->await_alarm_cleared("plane-down"));
    expect_no_death();
}

TEST_F(Planes, PlaceholderAddressGetsNoFramesAndIsNotPrimary)
{
    Node &n1 = add("udp", "udp"), &n2 = add("udp", "udp");
    const std::string nft = "ip netns exec \"${LAB}1\" nft ";
    net().bash("ip -n \"${LAB}2\" address flush dev eth0; " + nft +
               "'add table ip f; add chain ip f out { type filter hook output priority 0; }; "
               "add rule ip f out ip daddr 240.0.0.0/8 counter'");
    n1.start(relaxed_timing);
    n2.start({relaxed_timing[0], "--port.address="});
    ASSERT_TRUE(all_live(cluster));
    EXPECT_EQ(n1.members()["n2"].address, "10.79.0.2:7947");
    EXPECT_TRUE(n1.await_output({"events", "--json"}, "\"10.79.0.2:7947\""));
    EXPECT_TRUE(shows(n1, "  240."));
    EXPECT_TRUE(n1.await_alarm("plane-down"));
    EXPECT_NE(net().bash(nft + "list ruleset").find("packets 0 "), std::string::npos);
}

/* Nodes must retry after send errors, or the plane would stay silent forever. */
TEST_F(Planes, PlaneRecoversAfterSendErrorsOnAllHosts)
{
    const std::string nft = "for n in 1 2; do ip netns exec \"$LAB$n\" nft ";
    add("udp", "udp").start(relaxed_timing);
    add("udp", "udp").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    net().bash(nft + "'add table ip f; add chain ip f out { type filter hook output priority 0; }; "
                     "add rule ip f out oifname eth0 drop'; done");
    for (const auto &node : cluster)
        ASSERT_TRUE(node->await_alarm("link-down") && node->await_alarm("plane-down"));
    net().bash(nft + "flush ruleset; done");
    for (const auto &node : cluster)
        EXPECT_TRUE(node->await_alarm_cleared("link-down") &&
                    node->await_alarm_cleared("plane-down"));
    expect_no_death();
}

TEST_F(Planes, SwappedPortsRaiseAlarm)
{
    add("udp", "udp").start(relaxed_timing);
    add("udp", "udp").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    Node &n3 = add("udp", "udp");
    n3.start({"--port.device=udp:eth1", "--port.address=", "--port.b.device=udp:eth0",
              "--port.b.address="});
    EXPECT_TRUE(n3.logs("the two ports seem swapped: this node's address in plane b, 10.77.0.3"));
    EXPECT_NE(n3.alarm("planes-swapped"), "");
    EXPECT_EQ(cluster[0]->alarm("planes-swapped"), "");
    n3.crash();
    n3.start(relaxed_timing);
    EXPECT_TRUE(formed(cluster));
    EXPECT_EQ(n3.alarm("planes-swapped"), "");
}

TEST_F(Planes, PlaneWithoutCommonAddressFamilyRaisesAlarm)
{
    for (int i = 0; i < 3; i++)
        add("udp", "udp").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    Node &n3 = *cluster[2];
    net().bash("for i in 0 1; do"
               " ip netns exec \"${LAB}3\" sysctl -qw net.ipv6.conf.eth$i.disable_ipv6=0;"
               " ip -n \"${LAB}3\" address add fd0$i::3/64 dev eth$i nodad; done");
    for (const auto &[section, address] :
         std::map<std::string, std::string>{{"port", "fd00::3/64"}, {"port.b", "fd01::3/64"}}) {
        n3.crash();
        /* Without an interface, the node selects no IPv4 address for that plane. */
        n3.start({relaxed_timing[0], "--" + section + ".device=udp",
                  "--" + section + ".address=", "--" + section + ".address6=" + address});
        ASSERT_TRUE(n3.await_alarm("config-mismatch"));
        EXPECT_NE(n3.alarm("config-mismatch").find("[" + section + "]"), std::string::npos);
        EXPECT_EQ(cluster[0]->alarm("config-mismatch"), "");
    }
    n3.crash();
    n3.start(relaxed_timing);
    EXPECT_TRUE(formed(cluster));
    EXPECT_EQ(n3.alarm("config-mismatch"), "");
}

TEST_F(Planes, SharedSubnetWarnsUntilSysctlsAreSet)
{
    Node &n1 = add("udp", "udp");
    const std::string sysctl = "ip netns exec \"${LAB}1\" sysctl -q net.ipv4.conf.all.";
    const auto finding = [&] {
        return net().bash("ip netns exec \"${LAB}1\" " SL_CLI_PROGRAM " --socket " + n1.socket +
                          " doctor | grep -o 'are in the same subnet' || true");
    };
    net().bash("sed -i 's/10.79.0.1.24/10.77.0.101\\/24/' " + n1.config +
               "; ip -n \"${LAB}1\" address add 10.77.0.101/24 dev eth1; " + sysctl +
               "rp_filter=1");
    n1.start();
    EXPECT_TRUE(n1.logs("eth0 and eth1 are in the same subnet"));
    EXPECT_TRUE(n1.logs("`sysctl net.ipv4.conf.all.rp_filter=2"));
    ASSERT_TRUE(formed(cluster));
    EXPECT_NE(finding(), "");
    net().bash(sysctl + "rp_filter=2 net.ipv4.conf.all.arp_ignore=1");
    EXPECT_EQ(finding(), "");
}

TEST_F(Planes, CaptureIncludesBothPlanes)
{
    add("udp", "af_packet").start(relaxed_timing);
    add("udp", "udp").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    const std::string file = run_dir() + "/planes.pcapng";
    auto capture = cluster[0]->spawn_cli({"capture", "--output", file});
    for (const char *plane : {"4d", "4f"}) /* 10.77 and 10.79, from node 2 to node 1 */
        EXPECT_TRUE(await(std::string("a packet of network ") + plane, [&] {
            return !net()
                        .bash("od -An -v -tx1 " + file + " | tr -d ' \\n' | grep -o 0a" + plane +
                              "00020a" + plane + "0001 || true")
                        .empty();
        }));
    unlink(file.c_str());
}

TEST_F(Planes, NodeIsNotIsolatedWhileGatewayInSecondPlaneReplies)
{
    net().bash("ip -n \"${LAB}sw\" address add 10.79.0.254/24 dev br2");
    for (int i = 0; i < 3; i++)
        add("udp", "af_packet").start({"--port.b.gateway=10.79.0.254"});
    ASSERT_TRUE(formed(cluster));
    EXPECT_TRUE(shows(*cluster[0], "10.79.0.2:7947 up") && shows(*cluster[0], "10.79.0.3:7947 up"));
    net().bash("lab_unplug 1");
    cluster.resize(1); /* kills the others */
    EXPECT_TRUE(await("n1 holds the others dead", [&] {
        return cluster[0]->status_of("n2") == "dead" && cluster[0]->status_of("n3") == "dead";
    }));
    EXPECT_FALSE(cluster[0]->reported("isolated", "n1"));
}

/*
 * The flow between the default ports hashes to a broken ECMP link. n1 has a stateful firewall like
 * that of ufw or firewalld.
 */
TEST_F(Planes, ProbesFromAlternateSourcePortsBypassBrokenPathDespiteStatefulFirewall)
{
    add("udp", "").start(relaxed_timing);
    add("af_packet", "").start(relaxed_timing);
    ASSERT_TRUE(formed(cluster));
    const auto probes_are_acked = [&](const Node &node) {
        const long long before = node.probes_answered();
        return await("probes are answered", [&] { return node.probes_answered() > before + 5; });
    };
    EXPECT_TRUE(probes_are_acked(*cluster[0]) && probes_are_acked(*cluster[1]));
    net().bash("ip netns exec \"${LAB}1\" nft 'add table inet f; add chain inet f input { type "
               "filter hook input priority 0; policy drop; ct state established accept; udp dport "
               "7947 accept; }'; lab_chain loss; ip netns exec \"${LAB}sw\" nft add rule bridge "
               "lab loss udp sport 7947 udp dport 7947 drop");
    EXPECT_TRUE(probes_are_acked(*cluster[0]));
    EXPECT_TRUE(probes_are_acked(*cluster[1]));
    expect_no_death();
    net().bash("ip netns exec \"${LAB}sw\" nft flush ruleset");
}

TEST_F(Planes, BfdSessionsArePerPlane)
{
    add("af_packet", "af_packet").start({relaxed_timing[0], "--bfd.peers=10.77.0.2,10.79.0.2"});
    add("af_packet", "af_packet").start({relaxed_timing[0], "--bfd.peers=10.77.0.1,10.79.0.1"});
    EXPECT_TRUE(cluster[0]->logs("BFD: 10.77.0.2:3784 is up"));
    EXPECT_TRUE(cluster[0]->logs("BFD: 10.79.0.2:3784 is up"));
    net().bash("lab_plane b 2 disabled");
    EXPECT_TRUE(cluster[0]->logs("BFD: 10.79.0.2:3784 is down"));
}
} // namespace
} // namespace lab
