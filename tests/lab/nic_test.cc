/* SPDX-License-Identifier: BSD-3-Clause */
/* How a node treats the host's interfaces, and how it copes with the behavior of real NICs. */
#include <signal.h>

#include <filesystem>
#include <fstream>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
using testing::IsNotSubstring;
using testing::IsSubstring;

class Nic : public LabTest
{
  protected:
    void prepare() override
    {
        build(2);
        std::filesystem::create_directory(scratch);
    }

    void TearDown() override
    {
        std::filesystem::remove_all(scratch);
    }

    std::string shell(const std::string &script, const std::string &host = "1")
    {
        return run(net().inside(host, {"bash", "-ec", script}));
    }

    /* Makes the node the only voter and candidate of a group. */
    static void add_vip(const Node &node, const std::string &options)
    {
        std::ofstream(node.config, std::ios::app)
            << "[failover]\nvoters = n1\n[group vip]\nrequire_quorum = no\ncandidates = n1\n"
            << options;
    }

    const std::string scratch = run_dir() + "/nic";
};

/* In a fake /sys/bus, eth0 belongs to an mlx5 NIC. */
class HostInterfaceGuard : public Nic
{
  protected:
    void prepare() override
    {
        Nic::prepare();
        node = std::make_unique<Node>(net(), 1);
        shell("sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0\n"
              "ip address add fe80::1/64 dev eth0 nodad\n"
              "nic=" +
              scratch +
              "/sys/bus/pci/devices/0000:3b:00.0\n"
              "mkdir -p $nic/net/eth0; ln -s mlx5_core $nic/driver\n"
              "echo 0x15b3 >$nic/vendor; echo 0x020000 >$nic/class");
    }

    /* Returns the output of each program that applies the guard. */
    std::vector<std::string> verdicts()
    {
        std::vector<std::string> outputs;
        for (const std::string spec : {"af_xdp:eth0", "pci:0000:3b:00.0"}) {
            run({"sed", "-i", "s/^device = .*/device = " + spec + "/", node->config});
            for (const char *program : {SL_DAEMON_PROGRAM " --check", SL_CLI_PROGRAM " doctor"})
                outputs.push_back(shell("mount --bind " + scratch + "/sys/bus /sys/bus\n" +
                                        program + " --config " + node->config +
                                        " 2>&1 | tr -s ' \n' ' '"));
        }
        outputs.push_back(
            shell("export ROOT=" + scratch +
                  "; rm -rf $ROOT/sys/class; mkdir -p $ROOT/sys/class/net\n"
                  "cd $ROOT/sys/class/net; ln -s /sys/class/net/* .\n"
                  "ln -sfn $ROOT/sys/bus/pci/devices/*/net/eth0 eth0\n"
                  "ln -sf /sys/class/net/eth0/upper_* eth0/\n" SL_SOURCE_ROOT
                  "/scripts/packaging/systemd/starling-bind bind 0000:3b:00.0 2>&1 || true"));
        return outputs;
    }

    void expect_refused(const std::string &use)
    {
        for (const std::string &output : verdicts())
            ASSERT_PRED_FORMAT2(IsSubstring, "the kernel has " + use, output);
        node->start({"--port.device=af_xdp:eth0"});
        EXPECT_EQ(node->process().wait_exit(), 1);
        EXPECT_PRED_FORMAT2(IsSubstring, use, node->process().err());
    }

    std::unique_ptr<Node> node;
};

TEST_F(HostInterfaceGuard, RefusesAddressOnBridge)
{
    shell("ip link add br0 up type bridge; ip link set eth0 master br0\n"
          "ip address add 192.0.2.1/24 dev br0");
    expect_refused("192.0.2.1 on br0");
}

TEST_F(HostInterfaceGuard, RefusesLabeledAddressOnMacvlanAboveBridge)
{
    shell("ip link add br0 up type bridge; ip link set eth0 master br0\n"
          "ip link add mv0 link br0 up type macvlan\n"
          "ip address add 192.0.2.1/24 dev mv0 label mv0:1");
    expect_refused("192.0.2.1 on mv0");
}

TEST_F(HostInterfaceGuard, RefusesUnnumberedInterfaceOfMultipathRoute)
{
    shell("ip link add other up type veth peer name far\n"
          "ip route add 192.0.2.0/24 table 7 nexthop dev other nexthop via inet6 fe80::2 dev eth0");
    expect_refused("a route to 192.0.2.0/24 on eth0");
}

TEST_F(HostInterfaceGuard, RefusesUnnumberedInterfaceOfNexthopObject)
{
    shell("sysctl -qw net.ipv4.nexthop_compat_mode=0; ip link set lo up\n"
          "ip nexthop add id 1 dev eth0");
    for (const std::string &output : verdicts())
        EXPECT_PRED_FORMAT2(IsNotSubstring, "would lose", output) << "no route uses it yet";
    shell("ip route add 192.0.2.0/24 nhid 1");
    expect_refused("a route to 192.0.2.0/24 on eth0");
}

TEST_F(HostInterfaceGuard, RefusesUnnumberedInterfaceOfNexthopGroup)
{
    shell("sysctl -qw net.ipv4.nexthop_compat_mode=0; ip link set lo up\n"
          "ip nexthop add id 2 dev lo; ip nexthop add id 3 via fe80::2 dev eth0\n"
          "ip nexthop add id 1 group 2/3,5; ip route add 192.0.2.0/24 nhid 1");
    expect_refused("a route to 192.0.2.0/24 on eth0");
}

TEST_F(HostInterfaceGuard, RefusesLinkLocalAddressWithConnection)
{
    shell("sysctl -qw net.ipv6.conf.lo.disable_ipv6=0; ip link set lo up");
    Process login(
        net().inside("1", {"python3", "-c",
                           "import signal, socket\n"
                           "server = socket.create_server(('::', 22), family=socket.AF_INET6)\n"
                           "client = socket.create_connection(('fe80::1%eth0', 22))\n"
                           "print('connected', flush=True); signal.pause()"}));
    ASSERT_TRUE(await("the client connects", [&] { return !login.out().empty(); })) << login.err();
    expect_refused("fe80::1 on eth0");
}

TEST_F(HostInterfaceGuard, AcceptsInterfaceWhoseVethPeerHasAddress)
{
    shell("ip link delete eth0; ip link add eth0 up type veth peer name far; ip link set far up\n"
          "sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0; ip address add 192.0.2.1/24 dev far");
    for (const std::string &output : verdicts())
        EXPECT_PRED_FORMAT2(IsNotSubstring, "would lose", output);
}

TEST_F(HostInterfaceGuard, SharedPortRefusesHostAddressOnBridge)
{
    shell("ip link add br0 up type bridge; ip link set eth0 master br0\n"
          "ip address add 10.77.0.1/24 dev br0");
    node->start({"--port.device=af_xdp:eth0,shared"});
    EXPECT_EQ(node->process().wait_exit(), 1);
    EXPECT_PRED_FORMAT2(IsSubstring, "10.77.0.1 on br0", node->process().err());
}

/* See fixture/emulated_nic.c for the NIC behaviors (traits) that a test can enable. */
class EmulatedNic : public Nic
{
  protected:
    void prepare() override
    {
        if (SL_SANITIZED)
            GTEST_SKIP() << "the sanitizer runtime must be the first library";
        Nic::prepare();
        /* The sandboxed daemon needs access to the files that control the emulated NIC. */
        run({"chmod", "a+x", run_dir(), scratch});
    }

    void add_trait(const std::string &name)
    {
        std::ofstream(scratch + "/" + name).flush();
    }

    static testing::AssertionResult replies_to_probes(const Node &node)
    {
        const long long before = node.pings_answered();
        return await("it answers probes", [&] { return node.pings_answered() > before + 3; });
    }

    const Process::Command emulation = {"env", "EMULATED_NIC=" + scratch,
                                        "LD_PRELOAD=" SL_EMULATED_NIC_LIBRARY};
};

TEST_F(EmulatedNic, ResetOfOnlyPortReleasesVipAndExitsForRestart)
{
    const auto has_vip = [&] { return !shell("ip address show to 10.77.0.100").empty(); };
    Node node(net(), 1);
    add_vip(node, "address = 10.77.0.100/24\ninterface = eth0\n");
    node.start({}, emulation);
    ASSERT_TRUE(await("it has the VIP", has_vip)) << node.process().err();
    add_trait("reset");
    ASSERT_EQ(node.process().wait_exit(), 1);
    EXPECT_TRUE(node.logs("the device was reset"));
    EXPECT_FALSE(has_vip());
}

TEST_F(EmulatedNic, NodeRunsOnOtherPlaneAfterNicRemovalAndExitsIfThatFails)
{
    net().bash("lab_second_plane");
    Node node(net(), 1, "af_packet", "af_packet"), peer(net(), 2, "af_packet", "af_packet");
    node.start({"--protocol.max_pause=3s"}, emulation);
    peer.start({"--protocol.max_pause=3s"});
    ASSERT_TRUE(await("they meet", [&] { return peer.alive({"n1", "n2"}); }));
    add_trait("removed");
    ASSERT_TRUE(node.logs("the device was removed"));
    EXPECT_PRED_FORMAT2(IsSubstring, "restart starlingd", node.alarm("link-down"));
    EXPECT_TRUE(replies_to_probes(node));
    shell("ip link set eth1 down");
    EXPECT_EQ(node.process().wait_exit(), 1);
}

TEST_F(EmulatedNic, NicResetMovesVipToPeerInTwoNodeCluster)
{
    net().bash("lab_second_plane");
    Node node(net(), 1, "af_packet", "af_packet"), peer(net(), 2, "af_packet", "af_packet");
    for (const Node *each : {&node, &peer})
        std::ofstream(each->config, std::ios::app)
            << "[failover]\nvoters = n1, n2\n[group vip]\nrequire_quorum = no\ncandidates = n1, "
               "n2\n"
               "address = 10.77.0.100/24\n";
    node.start({"--protocol.max_pause=3s"}, emulation);
    ASSERT_TRUE(node.logs("this node acquired group"));
    peer.start({"--protocol.max_pause=3s"});
    ASSERT_TRUE(await("they meet", [&] { return peer.alive({"n1", "n2"}); }));
    add_trait("reset");
    EXPECT_TRUE(node.await_output({"group"}, "no-carrier"));
    EXPECT_TRUE(peer.logs("this node acquired group"));
}

TEST_F(EmulatedNic, NodeAnswersWhileStatisticsCallBlocks)
{
    Node node(net(), 1), peer(net(), 2);
    node.start({}, emulation);
    ASSERT_TRUE(node.logs("is up"));
    add_trait("slow");
    ASSERT_TRUE(node.logs("emulated NIC: blocked"));
    peer.start();
    ASSERT_TRUE(await("they meet", [&] { return peer.alive({"n1", "n2"}); }));
    EXPECT_TRUE(replies_to_probes(node));
}

TEST_F(Nic, ExitRestoresMtuGroAndPromiscuousMode)
{
    const std::string settings = "cat /sys/class/net/eth0/{mtu,flags}; ethtool -k eth0";
    for (const std::string mode : {"on", "off"}) {
        shell("ethtool -K eth0 gro on rx-udp-gro-forwarding on; ip link set eth0 promisc " + mode);
        const std::string before = shell(settings);
        Node node(net(), 1);
        node.start({"--port.mtu=1600"});
        ASSERT_TRUE(node.logs("disabled UDP GRO"));
        node.process().signal(mode == "on" ? SIGINT : SIGTERM);
        node.expect_clean_exit();
        EXPECT_EQ(shell(settings), before);
    }
}

TEST_F(Nic, SmallerMtuLeavesInterfaceAndMacvlanUnchanged)
{
    const std::string mtus = "cat /sys/class/net/{eth0,mv0}/mtu";
    const std::string before = shell("ip link add mv0 link eth0 type macvlan; " + mtus);
    Node node(net(), 1);
    node.start({"--port.mtu=1400"});
    ASSERT_TRUE(node.logs("is up"));
    EXPECT_EQ(shell(mtus), before);
    node.process().signal(SIGTERM);
    node.expect_clean_exit();
    EXPECT_EQ(shell(mtus), before);
}

TEST_F(Nic, ExitKeepsForeignXdpProgramAndMtu)
{
    if (Process({"clang-22", "--version"}).wait_exit() != 0)
        GTEST_SKIP() << "clang compiles the program";
    const std::string program = scratch + "/filter.o";
    shell("echo '__attribute__((section(\"xdp\"))) int filter(void *c) { return 2; }' |\n"
          "clang-22 -O2 -target bpf -xc -c - -o " +
          program);
    for (const std::string spec : {"af_xdp:eth0", "af_xdp:eth0,shared"}) {
        Node node(net(), 1);
        node.start({"--port.device=" + spec, "--port.mtu=1600"});
        ASSERT_TRUE(node.logs("is up"));
        shell("ip -force link set eth0 mtu 1700 xdp object " + program + " section xdp");
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
        EXPECT_PRED_FORMAT2(IsSubstring, "mtu 1700 xdp", shell("ip link show eth0"));
        shell("ip link set eth0 mtu 1500 xdp off");
    }
}

TEST_F(EmulatedNic, AddressAndVipResolveWithoutAllMulticast)
{
    shell("sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0; ip address add fd77::2/64 dev eth0 nodad",
          "2");
    for (const char *trait : {"list", "no-list"}) {
        Node node(net(), 1);
        add_trait(trait);
        add_vip(node, "address6 = fd77::100/64\n");
        node.start({"--port.address6=fd77::51/64"}, emulation);
        for (const std::string address : {"fd77::51", "fd77::100"}) {
            /* The first reply may be due to an unsolicited advertisement. */
            const std::string ping = "ip neigh flush dev eth0; ping -c 1 -W 1 " + address + "\n";
            ASSERT_TRUE(await(address + " resolves", [&] {
                return Process(net().inside("2", {"sh", "-ec", ping + ping})).wait_exit() == 0;
            })) << node.process().err();
        }
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
    }
}

TEST_F(Nic, JoinsSolicitedNodeGroupOnKernelInterface)
{
    Node node(net(), 1);
    node.start({"--port.address6=fd77::12:3456/64"});
    ASSERT_TRUE(node.logs("is up"));
    EXPECT_PRED_FORMAT2(IsSubstring, "33:33:ff:12:34:56", shell("ip maddress show dev eth0"));
}

TEST_F(Nic, SnoopingSwitchLearnsAndRelearnsGroupsOfAddressAndVip)
{
    const auto knows_groups = [&] {
        const std::string groups = shell("bridge mdb show", "sw");
        return groups.find("ff02::1:ff12:3456") != std::string::npos &&
               groups.find("ff02::1:ff00:100") != std::string::npos;
    };
    shell("ip link set br0 type bridge mcast_snooping 1", "sw");
    Node node(net(), 1);
    add_vip(node, "address6 = fd77::100/64\n");
    node.start({"--port.address6=fd77::12:3456/64"});
    ASSERT_TRUE(await("the switch learns the groups", knows_groups));
    shell("ip link set br0 down; ip link set br0 up", "sw");
    EXPECT_TRUE(await("the restarted switch learns them again", knows_groups));
}

TEST_F(Nic, MemifSecretAppearsInNoOutput)
{
    const std::string spec = "memif:" + scratch + "/m,secret=Sesame42,role=server";
    Node node(net(), 1);
    node.start({"--port.device=" + spec});
    ASSERT_TRUE(node.await_alarm("link-down"));
    EXPECT_PRED_FORMAT2(IsSubstring, "secret=*,role=server", node.info("port"));
    EXPECT_PRED_FORMAT2(IsNotSubstring, "Sesame",
                        node.run_cli({"info"})->out() + node.process().err());
    node.crash();
    for (const char *invalid :
         {"--port.device=memif:/m,secret=Sesame42,role", "--port.device=memfi:/m,secret=Sesame42",
          "--port.device=memif:secret=Sesame42", "--port.device=memif:m,secret = Sesame42",
          "--port.device=memif:m,secret=Sesame42", "memif:/m,secret=Sesame42"}) {
        node.start({invalid});
        EXPECT_EQ(node.process().wait_exit(), 2);
        EXPECT_PRED_FORMAT2(IsNotSubstring, "Sesame", node.process().err());
    }
}

TEST_F(EmulatedNic, RingSizesFollowOptionsInsteadOfDriverPreference)
{
    Node node(net(), 1);
    node.start({"--port.rx_descriptors=4096"}, emulation);
    EXPECT_TRUE(node.logs("rings of 4096 and 1024"));
}

TEST_F(EmulatedNic, EveryDriverErrorIsLogged)
{
    Node node(net(), 1);
    add_trait("no-firmware");
    node.start({}, emulation);
    EXPECT_TRUE(node.logs("DPDK: cannot load the firmware"));
}

TEST_F(Nic, DoctorReportsVlanStrippingUntilDisabled)
{
    Node node(net(), 1, "af_xdp");
    std::ofstream(node.config, std::ios::app) << "[port]\nvlan = 7\n";
    const std::string doctor = SL_CLI_PROGRAM " doctor --config " + node.config + " || true";
    EXPECT_PRED_FORMAT2(IsSubstring, "rxvlan", shell("ethtool -K eth0 rxvlan on; " + doctor));
    EXPECT_PRED_FORMAT2(IsNotSubstring, "rxvlan", shell("ethtool -K eth0 rxvlan off; " + doctor));
}

TEST_F(Nic, ExitRevertsOnlySysctlAndQdiscChangesMadeByNode)
{
    const std::string sysctl = "sysctl net.ipv4.conf.eth0.promote_secondaries";
    const std::string settings = sysctl + "; tc qdisc show dev eth0";
    for (const char *setup : {"=0", "=1; tc qdisc add dev eth0 clsact"}) {
        shell(sysctl + setup);
        const std::string before = shell(settings);
        Node node(net(), 1);
        add_vip(node, "address = 10.77.0.100/24\ninterface = eth0\n");
        node.start();
        ASSERT_TRUE(node.logs("is up"));
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
        EXPECT_TRUE(await("the settings are restored", [&] { return shell(settings) == before; }));
    }
}
} // namespace
} // namespace lab
