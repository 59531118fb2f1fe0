/* SPDX-License-Identifier: BSD-3-Clause */
/* VIP failover between real nodes. `scripts/demo-vip` measures its speed. */
#include <signal.h>
#include <sys/stat.h>

#include <regex>

#include "tests/lab/modules/lease/vip_fixture.h"

namespace lab
{
namespace
{
TEST_F(VipFailover, FenceBlocksVipOfHungNode)
{
    /* Another program's filter, at the usual priority and handle, accepts every packet. */
    on(1, "tc qdisc add dev eth0 clsact");
    on(1, "tc filter add dev eth0 ingress prio 1 handle 1 bpf da bytecode '1,6 0 0 0'");
    on(1, "tc filter add dev eth0 egress prio 1 handle 1 bpf da bytecode '1,6 0 0 0'");
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    EXPECT_NE(filters(1).find("handle 0x1 "), std::string::npos);
    const pid_t vip_proc = vip_proc_of(*cluster[0]);
    kill(vip_proc, SIGSTOP);
    cluster[0]->process().signal(SIGSTOP);
    on(1, "ip address replace 10.77.0.100/24 dev eth0"); /* without the lifetime */
    on(1, "ip address replace fd77::100/64 dev eth0 nodad");
    EXPECT_TRUE(serves(2));
    net().bash("lab_isolate 2");
    on(CLIENT, "ip neigh flush all");
    EXPECT_EQ(responding_host(V4), 0);
    EXPECT_EQ(responding_host(V6), 0);
    EXPECT_EQ(on(CLIENT, "ip neigh | grep '[.:]100 ' || :").find("02:53:4c:00:00:01"),
              std::string::npos);
    on(1, "tc qdisc del dev eth0 clsact");
    EXPECT_TRUE(serves(1)) << "only the fence has kept the address silent";
    kill(vip_proc, SIGKILL);
}

TEST_F(VipFailover, OwnerHandsOverVipWhenIneligibleAndOnShutdown)
{
    /* The lease must outlast the stalls of a loaded host. */
    group.replace(group.find("1s"), 2, "3s");
    const mode_t mask = umask(077); /* as in the systemd unit */
    start("udp", "interface = eth0\nstate_file = @.owner\n" + CHECK +
                     "test ! -e @.sick\n"
                     "interval = 300ms\nfall = 2\n");
    umask(mask);
    ASSERT_FALSE(HasFatalFailure());
    EXPECT_EQ(net().bash("stat -c %a \"$RUN/n1.owner\""), "644\n");
    on(2, "ip address add fd77::100/64 dev eth0");
    ASSERT_TRUE(await("the kernel finds the duplicate",
                      [&] { return on(2, "ip address").find("dadfailed") != std::string::npos; }));
    net().bash("touch \"$RUN/n1.sick\"");
    EXPECT_TRUE(serves(2));
    EXPECT_TRUE(
        await("the files say so", [&] { return net().bash("cat \"$RUN\"/n?.owner") == "0\n1\n"; }));
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "check-failed"));
    const auto move = cluster[1]->run_cli({"group", "move", "vip", "n1"});
    EXPECT_EQ(move->wait_exit(), 1);
    EXPECT_NE(move->err().find("'n1' is not eligible"), std::string::npos) << move->err();
    EXPECT_TRUE(cluster[2]->await_output({"group"}, " -  not-candidate"));
    EXPECT_FALSE(has_address(1));
    EXPECT_TRUE(cluster[0]->await_alarm("not-eligible"));
    net().bash("rm \"$RUN/n1.sick\"");
    EXPECT_TRUE(cluster[0]->await_alarm_cleared("not-eligible"));
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "standby"));

    on(2, "tc qdisc del dev eth0 clsact");
    EXPECT_TRUE(cluster[1]->await_output({"events"}, "vip  no-fence"));
    EXPECT_TRUE(moves_to(1));
    EXPECT_NE(filters(2).find("starling_fence"), std::string::npos);

    cluster[0]->process().signal(SIGTERM);
    cluster[0]->expect_clean_exit();
    EXPECT_TRUE(serves(2));
    EXPECT_FALSE(has_address(1));
    EXPECT_EQ(filters(1), "");

    kill(vip_proc_of(*cluster[1]), SIGKILL);
    EXPECT_EQ(cluster[1]->process().wait_exit(), 1);
}

TEST_F(VipFailover, CandidateRaisesAlarmsWhileItCannotAcquireVip)
{
    net().bash("mkdir \"$RUN/n1.state\"");
    add_node("udp", "interface = eth0\nstate_file = @.state/owner\n");
    const Node &node = *cluster[0];
    EXPECT_TRUE(node.await_alarm("voter-unreachable"));
    EXPECT_TRUE(node.await_alarm("no-quorum"));
    EXPECT_TRUE(node.await_alarm("unknown-member"));
    net().bash("rm -r \"$RUN/n1.state\"");
    add_node("udp", "interface = eth0\n" + CHECK + "false\n");
    add_node("udp", "interface = eth0\n");
    EXPECT_TRUE(node.await_alarm("fence-failed"));
    net().bash("mkdir \"$RUN/n1.state\"");
    for (const char *alarm : {"fence-failed", "voter-unreachable", "no-quorum", "unknown-member"})
        EXPECT_TRUE(node.await_alarm_cleared(alarm));
    EXPECT_TRUE(serves(1));
    for (size_t i : {1u, 0u}) { /* n1 would wait for its ineligible standby */
        cluster[i]->process().signal(SIGTERM);
        cluster[i]->expect_clean_exit();
    }
    net().bash("rm -r \"$RUN/n1.state\"");
}

TEST_F(VipFailover, OwnerRestoresVipAfterInterfaceChanges)
{
    on(1, "sysctl -qw net.ipv4.conf.{all,eth0}.promote_secondaries=0");
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));

    EXPECT_EQ(on(1, "sh -c 'ip -6 address flush dev eth0 scope global 2>&1; :'"), "");
    EXPECT_TRUE(cluster[0]->logs("its address was removed and has been restored"));
    EXPECT_TRUE(await("the event group-acquired comes again", [&] {
        return std::regex_search(
            cluster[0]->run_cli({"events"})->out(),
            std::regex("group-acquired((?!group-released)[^])*group-acquired"));
    }));
    EXPECT_TRUE(serves(1));

    /*
     * A restarting network manager adds the host's address again, which makes the VIP primary. Keep
     * a /32 meanwhile, because an owner that notices that it has no address releases the VIP.
     */
    on(1, "ip address add 10.77.0.1/32 dev eth0");
    on(1, "ip address del 10.77.0.1/24 dev eth0");
    EXPECT_NE(on(1, "ip -4 address show primary").find(V4 + "/24"), std::string::npos);
    on(1, "ip address add 10.77.0.1/24 dev eth0");
    on(1, "ip address del 10.77.0.1/32 dev eth0");
    EXPECT_TRUE(await("the machine's own address is the first again", [&] {
        return on(1, "ip -br address").find("10.77.0.1/24 10.77.0.100/24") != std::string::npos;
    }));

    /* Keep the client from refreshing its ARP entry, and wait out the initial announcements. */
    on(CLIENT, "sysctl -qw net.ipv4.neigh.eth0.delay_first_probe_time=3600");
    ASSERT_TRUE(await("the owner has served for 6 s", [&] {
        return std::regex_search(cluster[0]->run_cli({"group"})->out(),
                                 std::regex(" n1 +([6-9]|[1-9][0-9])[.0-9]* s "));
    }));
    EXPECT_TRUE(corrects_the_client(1));
    on(1, "sysctl -qw net.ipv4.conf.eth0.arp_notify=0");
    on(1, "ip link set eth0 address 02:53:4c:00:00:09");
    EXPECT_TRUE(await("the client has the new MAC address", [&] {
        return on(CLIENT, "ip neigh show " + V4).find(":09") != std::string::npos;
    }));
}

TEST_F(VipFailover, SameVipUnderTwoGroupNamesHasOneOwner)
{
    add_node("udp", "interface = eth0\n");
    group = "[failover]\nvoters = n1, n2, n3\nlease_duration = 1s\n"
            "[group web]\ncandidates = n1, n2, N3\naddress = 10.77.0.100/24\n";
    add_node("udp", "interface = eth0\n");
    add_node("udp", "interface = eth0\n");
    Node &node = *cluster[1];
    ASSERT_TRUE(node.await_alarm("unknown-member"));
    /* The old owner takes the group back if the new one stalls for a few round trips. */
    const auto move = [&](const char *to) {
        return await("the group moves",
                     [&] { return node.run_cli({"group", "move", "web", to})->wait_exit() == 0; });
    };
    EXPECT_TRUE(move("n1"));
    ASSERT_TRUE(serves(1));
    EXPECT_TRUE(node.await_output({"group"}, "standby"));
    EXPECT_FALSE(has_address(2));
    EXPECT_TRUE(move("n2"));
    EXPECT_TRUE(await("machine 2 answers", [&] { return responding_host(V4) == 2; }));

    /* This test's namespace has no such fence. */
    const auto doctor = node.run_cli({"doctor"});
    EXPECT_NE(doctor->out().find("fence, arp-table; the node is in another network"),
              std::string::npos)
        << doctor->out();
}

TEST_F(VipFailover, DpdkPortRepliesForItsVips)
{
    ASSERT_NO_FATAL_FAILURE(start("af_packet", ""));
    EXPECT_TRUE(moves_to(2));
    net().bash("lab_isolate 2");
    EXPECT_TRUE(serves(1));
    ASSERT_TRUE(await("the first announcements are over", [&] {
        return std::regex_search(cluster[0]->run_cli({"group"})->out(),
                                 std::regex(" n1 +([2-9]|[1-9][0-9])[.0-9]* s "));
    }));
    EXPECT_TRUE(corrects_the_client(1));
}

TEST_F(VipFailover, FenceDoesNotBlockHostAddressAndIsRemovedWithGroup)
{
    on(1, "ip address add 10.77.0.100/16 dev eth0");
    add_node("udp", "interface = eth0\n");
    Node &node = *cluster[0];
    EXPECT_EQ(node.process().wait_exit(), 1);
    EXPECT_NE(node.process().err().find("already has the VIP"), std::string::npos);
    EXPECT_EQ(filters(1), "");

    on(1, "ip address del 10.77.0.100/16 dev eth0");
    Process weak(net().inside("1", {"setpriv", "--bounding-set=-bpf,-sys_admin", SL_DAEMON_PROGRAM,
                                    "--config", node.config}));
    EXPECT_EQ(weak.wait_exit(), 1);
    EXPECT_NE(weak.err().find("CAP_BPF"), std::string::npos) << weak.err();

    node.start();
    ASSERT_TRUE(node.await_output({"--json", "group"}, "\"candidates\""));
    EXPECT_EQ(Process(net().inside("1", {SL_CLI_PROGRAM, "group", "remove-fence"})).wait_exit(), 1);
    node.crash();
    EXPECT_NE(filters(1).find("starling_fence"), std::string::npos);
    on(1, "env PATH=\"$(dirname " SL_CLI_PROGRAM "):$PATH\" sh " SL_SOURCE_ROOT
          "/scripts/packaging/debian/starling.prerm remove");
    EXPECT_EQ(filters(1), "") << "removing the package removes the fence";
    node.start();
    ASSERT_TRUE(node.await_output({"--json", "group"}, "\"candidates\""));
    node.crash();
    Node other(net(), 2, "udp");
    other.start({"--port.address=10.77.0.1/24"}, {"ip", "netns", "exec", net().name_of("1")});
    ASSERT_TRUE(other.logs("is up on"));
    EXPECT_NE(filters(1).find("starling_fence"), std::string::npos) << "another node leaves it";
    other.crash();
    net().bash("sed -i '/^\\[failover\\]/,$d' " + node.config);
    node.start();
    EXPECT_TRUE(node.logs("removed the fence from the kernel"));
    EXPECT_EQ(filters(1), "");
}

const std::string GROUP_WITHOUT_ADDRESS =
    "[failover]\nvoters = n1, n2, n3\nlease_duration = 1s\n[group g]\ncandidates = n1\n";

TEST_F(VipFailover, StateFileSurvivesSecondDaemonAndIsRepaired)
{
    group = GROUP_WITHOUT_ADDRESS;
    for (int i = 0; i < 3; i++)
        add_node("udp", "state_file = @.owner\n");
    ASSERT_TRUE(await_state_file("1"));
    EXPECT_EQ(status_of(vip_proc_of(*cluster[0]), "CapEff"), "0000000000000002") << "DAC_OVERRIDE";
    EXPECT_EQ(status_of(vip_proc_of(*cluster[0]), "CapPrm"), "0000000000002002") << "and NET_RAW";
    const auto written = std::filesystem::last_write_time(run_dir() + "/n1.owner");
    Process second(net().inside("1", {SL_DAEMON_PROGRAM, "--config", cluster[0]->config}));
    EXPECT_EQ(second.wait_exit(), 4);
    EXPECT_NE(second.err().find("already writes to " + run_dir() + "/n1.owner"), std::string::npos)
        << second.err();
    EXPECT_TRUE(std::filesystem::last_write_time(run_dir() + "/n1.owner") == written);
    for (const char *damage : {"echo 0 >", "rm "}) {
        net().bash(damage + run_dir() + "/n1.owner");
        EXPECT_TRUE(await_state_file("1")) << damage;
    }
}

TEST_F(VipFailover, StateFileRejectsLinksControlledByOtherUsers)
{
    group = GROUP_WITHOUT_ADDRESS;
    add_node("udp", "state_file = @.tree/service/vip/state\n" + CHECK + "true\n", {"--help"});
    Node &node = *cluster[0];
    const std::string in_tree = "cd \"$RUN/n1.tree\"; ";
    for (const char *trap :
         {"ln -s ../roots service/vip; chown -h nobody service/vip",
          "ln -s ../roots service/vip; chown nobody service",
          "ln -s ../further service/vip; ln -s roots further; chown -h nobody further",
          "mkdir service/vip; ln roots/state service/vip/"}) {
        net().bash("rm -rf \"$RUN/n1.tree\"; mkdir -p \"$RUN\"/n1.tree/{roots,service}; " +
                   in_tree + "echo precious >roots/state; " + trap);
        node.start();
        EXPECT_EQ(node.process().wait_exit(), 1) << trap;
        EXPECT_EQ(net().bash(in_tree + "cat roots/state"), "precious\n") << trap;
    }
    net().bash(in_tree + "rm -r service/vip; ln -s ../roots service/vip"); /* like /var/run */
    node.start();
    ASSERT_TRUE(node.logs("is up on"));
    EXPECT_EQ(net().bash(in_tree + "cat roots/state; rm -r \"$RUN/n1.tree\""), "0\n");
    EXPECT_EQ(status_of(vip_proc_of(node), "CapEff"), "0000000000000002") << "DAC_OVERRIDE";
    EXPECT_EQ(status_of(vip_proc_of(node), "CapEff"), "0000000000000002");
}

TEST_F(VipFailover, StartupFailsInTimeNamespaceWithBoottimeOffset)
{
    if (Process({"unshare", "--time", "true"}).wait_exit() != 0)
        GTEST_SKIP() << "this kernel has no time namespaces";
    add_node("udp", "interface = eth0\n", {}, {"unshare", "--time", "--boottime=2"});
    EXPECT_EQ(cluster[0]->process().wait_exit(), 1);
    EXPECT_TRUE(cluster[0]->logs("start the node in the host's time namespace"));
    cluster[0]->start({}, {"unshare", "--time", "--monotonic=2"});
    EXPECT_TRUE(cluster[0]->logs("is up on"));
}

TEST_F(VipFailover, ForgedLeaseDeadlineNeitherUnblocksVipNorSetsStateFile)
{
    if (SL_SANITIZED)
        GTEST_SKIP() << "a sanitizer must be the first library that is loaded";
    Inside inside;
    add_node("udp", "interface = eth0\nstate_file = @.owner\n", {}, inside.wrapper);
    for (int i = 0; i < 2; i++)
        add_node("udp", "interface = eth0\n" + CHECK + "false\n");
    ASSERT_TRUE(serves(1));
    const pid_t vip_proc = vip_proc_of(*cluster[0]);
    kill(vip_proc, SIGSTOP);
    inside.attack("memory", INT64_MAX);
    EXPECT_EQ(cluster[0]->process().wait_exit(), 0);
    on(1, "ip address replace 10.77.0.100/24 dev eth0"); /* without the lifetime */
    EXPECT_EQ(responding_host(V4), 0);
    kill(vip_proc, SIGCONT);
    EXPECT_TRUE(await_state_file("0"));
}

TEST_F(VipFailover, GroupWithoutOwnerRaisesAlarmOnAllNodes)
{
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n" + CHECK + "test ! -e @.sick\n"));
    Process doctor(net().inside("1", {SL_CLI_PROGRAM, "--socket", cluster[0]->socket, "doctor"}));
    doctor.wait_exit();
    EXPECT_EQ(doctor.out().find("has the fence"), std::string::npos) << "that is no finding";
    net().bash("touch \"$RUN\"/n{1,2}.sick");
    for (auto &node : cluster)
        EXPECT_TRUE(node->await_alarm("no-owner"));
    EXPECT_EQ(cluster[0]->run_cli({"health", "--check"})->wait_exit(), 1);
    EXPECT_EQ(cluster[2]->run_cli({"health", "--check"})->wait_exit(), 0) << "it only votes";
    const auto outage = cluster[2]->run_cli({"doctor"});
    EXPECT_EQ(outage->wait_exit(), 1);
    EXPECT_NE(outage->out().find("group 'vip' has no owner"), std::string::npos);
    net().bash("rm \"$RUN/n2.sick\"");
    for (auto &node : cluster)
        EXPECT_TRUE(node->await_alarm_cleared("no-owner"));
}

TEST_F(VipFailover, DuplicateVipAlarmNamesOtherHost)
{
    group = "[failover]\nvoters = n1\n[group vip]\nrequire_quorum = no\ncandidates = n1\naddress = "
            "10.77.0.100/24\naddress6 = fd77::100/64\n";
    on(CLIENT, "ip address add 10.77.0.100/24 dev eth0");
    add_node("udp", "interface = eth0\n");
    ASSERT_TRUE(cluster[0]->await_alarm("duplicate-vip"));
    EXPECT_TRUE(cluster[0]->await_output({"info"}, "02:53:4c:00:00:04"));
    on(CLIENT, "ip address del 10.77.0.100/24 dev eth0");
    on(2, "ip address add fd77::100/64 dev eth0 nodad");
    EXPECT_TRUE(cluster[0]->await_output({"info"}, "02:53:4c:00:00:02"));
    on(2, "ip address del fd77::100/64 dev eth0");
    EXPECT_TRUE(cluster[0]->await_alarm_cleared("duplicate-vip"));
}

TEST_F(VipFailover, OwnersSecondInterfaceOnSwitchIsNoDuplicate)
{
    on(1, "ip link add second link eth0 up type macvlan mode bridge");
    on(1, "ip link add clients link eth0 up type macvlan mode bridge");
    group = "[failover]\nvoters = n1\n[group quiet]\nrequire_quorum = no\ncandidates = n1\n"
            "address = 10.77.0.100/32\ninterface = clients\n"
            "[group used]\nrequire_quorum = no\ncandidates = n1\naddress = 10.77.0.101/32\n";
    on(CLIENT, "ip address add 10.77.0.101/24 dev eth0");
    add_node("udp", "interface = eth0\n");
    ASSERT_TRUE(cluster[0]->await_output({"info"}, "responds for a VIP of group 'used'"));
    on(CLIENT, "ip address del 10.77.0.101/24 dev eth0");
    EXPECT_TRUE(cluster[0]->await_alarm_cleared("duplicate-vip"));
}

TEST_F(VipFailover, ArpFloodDoesNotStopOwnerWithManyInterfaces)
{
    on(1, "sh -c 'for i in $(seq 400); do echo link add a$i type veth peer name b$i; done | ip "
          "-batch -'");
    group = "[failover]\nvoters = n1\nlease_duration = 4s\n[group vip]\nrequire_quorum = no\n"
            "candidates = n1\naddress = 10.77.0.100/24\naddress6 = fd77::100/64\n";
    add_node("udp", "interface = eth0\n");
    ASSERT_TRUE(serves(1));
    /* The flood outlasts an idle probe interval and the timeout of the VIP process. */
    Process flood(net().inside("4", {"python3", "-c", R"(
import socket, time
vip = socket.inet_aton("10.77.0.100")
raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
raw.bind(("eth0", 0))
for n in range(20000):
    mac = bytes([2, 0, 0, 0, 0, 1 + n % 250])
    raw.send(bytes.fromhex("02534c000001") + mac + bytes.fromhex("08060001080006040002") + mac + vip + bytes(6) + vip)
    time.sleep(0.01 * (n % 20 == 0))
)"}));
    ASSERT_EQ(flood.wait_exit(), 0);
    EXPECT_TRUE(cluster[0]->logs("duplicate-vip"));
    EXPECT_EQ(cluster[0]->process().err().find("fence-failed"), std::string::npos);
    EXPECT_TRUE(serves(1));
}

/* A pair that needs no quorum. The parameter is the port's driver. */
class VipPair : public VipFailover, public testing::WithParamInterface<const char *>
{
  protected:
    /* The first kernel pings from its own IPv6 address, and all others from a link-local one. */
    void prepare() override
    {
        VipFailover::prepare();
        for (const int host : {1, CLIENT})
            on(host, "ip address add fe80::" + std::to_string(host) + "/64 dev eth0 nodad");
        on(1, "ip address add fd77::1/64 dev eth0 nodad");
    }

    void add_candidate(const std::string &addresses, const Flags &flags = {})
    {
        const bool is_kernel = std::string(GetParam()) == "udp";
        group = "[failover]\nvoters = n1, n2\nlease_duration = 1s\n"
                "[group vip]\ncandidates = n1, n2\nrequire_quorum = no\n" +
                addresses;
        add_node(GetParam(), is_kernel ? "interface = eth0\n" : "", flags);
    }

    void add_candidate_without_gossip(const std::string &addresses)
    {
        add_candidate(addresses, {"--cluster.name=c" + std::to_string(cluster.size())});
    }

    /* Run an nft command on the switch, which has the chain `bridge pair f`. */
    void on_switch(const std::string &command)
    {
        net().bash("ip netns exec \"${LAB}sw\" nft 'add table bridge pair; add chain bridge pair f "
                   "{ type filter hook forward priority 0; }; " +
                   command + "'");
    }

    /* Return how many packets have matched a named counter on the switch. */
    int count_on_switch(const std::string &counter)
    {
        return std::stoi(net().bash("ip netns exec \"${LAB}sw\" nft list counter bridge pair " +
                                    counter + " | grep -oP 'packets \\K[0-9]+'"));
    }

    const std::string BOTH_FAMILIES = "address = 10.77.0.100/24\naddress6 = fd77::100/64\n";
};

INSTANTIATE_TEST_SUITE_P(Ports, VipPair, testing::Values("udp", "af_packet"));

TEST_P(VipPair, StandbyWithoutGossipWaitsOnlyWhileEveryAddressAnswersPings)
{
    const std::string addresses =
        "address = 10.77.0.100/24, 10.77.0.101/24\naddress6 = fd77::100/64\n";
    add_candidate_without_gossip(addresses);
    ASSERT_TRUE(serves(1));
    add_candidate_without_gossip(addresses);
    ASSERT_TRUE(cluster[1]->await_output({"group"}, "address-in-use (02:53:4c:00:00:01 answers)"));
    EXPECT_TRUE(cluster[1]->await_output({"info"}, "02:53:4c:00:00:01 responds"));
    on(CLIENT, "ip address add 10.77.0.101/24 dev eth0");
    cluster[0]->process().signal(SIGSTOP);
    EXPECT_TRUE(serves(2));
    on(CLIENT, "ip address del 10.77.0.101/24 dev eth0");
    cluster[0]->process().signal(SIGCONT);
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "address-in-use (02:53:4c:00:00:02 answers)"));
}

TEST_P(VipPair, HostThatAnswersOnlyArpAndNdDoesNotBlockTakeover)
{
    on(CLIENT, "ip address add 10.77.0.100/24 dev eth0");
    on(CLIENT, "ip address add fd77::100/64 dev eth0 nodad");
    add_candidate(BOTH_FAMILIES);
    ASSERT_TRUE(cluster[0]->await_output({"group"}, "address-in-use (02:53:4c:00:00:04 answers)"));
    on_switch("add rule bridge pair f icmpv6 type echo-request drop");
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "active: unopposed"));
}

TEST_P(VipPair, BackendWithVipOnLoopbackDoesNotBlockTakeover)
{
    on(CLIENT, "sysctl -qw net.ipv4.conf.all.arp_ignore=1");
    on(CLIENT, "ip address add 10.77.0.100/32 dev lo");
    add_candidate("address = 10.77.0.100/24\n");
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "active: unopposed"));
}

TEST_P(VipPair, StandbyWarnsUntilPingsAreAllowed)
{
    on_switch("add rule bridge pair f icmp type echo-request drop");
    add_candidate(BOTH_FAMILIES);
    ASSERT_TRUE(cluster[0]->await_output({"group"}, "active"));
    add_candidate(BOTH_FAMILIES);
    Node &standby = *cluster[1];
    ASSERT_TRUE(standby.await_alarm("vip-unanswered"));
    on_switch("flush chain bridge pair f");
    EXPECT_TRUE(standby.await_alarm_cleared("vip-unanswered"));
}

TEST_P(VipPair, TwoOwnersThatDropPingsKeepQuietAndOneStopsOncePingsPass)
{
    on_switch("add counter bridge pair announced; add counter bridge pair pinged; "
              "add rule bridge pair f icmp type echo-request counter name pinged drop; "
              "add rule bridge pair f arp saddr ip 10.77.0.100 arp daddr ip 10.77.0.100 "
              "counter name announced");
    add_candidate_without_gossip(BOTH_FAMILIES);
    add_candidate_without_gossip(BOTH_FAMILIES);
    for (auto &node : cluster)
        ASSERT_TRUE(node->await_alarm("duplicate-vip"));
    /* Together, the owners send ten pings per second. The first announcements take 1.1 s. */
    ASSERT_TRUE(
        await("the first announcements end", [&] { return count_on_switch("pinged") >= 20; }));
    const int announced = count_on_switch("announced");
    ASSERT_TRUE(await("more are due", [&] { return count_on_switch("pinged") >= 65; }));
    EXPECT_EQ(count_on_switch("announced"), announced);
    on_switch("flush chain bridge pair f");
    EXPECT_TRUE(cluster[1]->await_output({"group"}, "address-in-use"));
    EXPECT_TRUE(serves(1));
}

TEST_F(VipFailover, AddressesOnSeveralInterfacesMoveAndAreFencedTogether)
{
    net().bash("lab_second_plane");
    on(CLIENT, "ip address add 10.79.0.4/24 dev eth1");
    group.insert(group.find("\naddress6"), ", 10.77.0.99/24, 10.79.0.100/24 dev eth1");
    const auto serves_all = [&](int host) {
        return serves(host) && await("the other addresses follow", [&] {
                   const std::string entry =
                       on(CLIENT,
                          "sh -c 'ping -c 1 -W 0.2 10.79.0.100 && ip neigh show 10.79.0.100; :'");
                   return responding_host("10.77.0.99") == host &&
                          entry.find(":0" + std::to_string(host) + " ") != std::string::npos;
               });
    };
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    EXPECT_TRUE(serves_all(1));
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "10.77.0.99/24 10.79.0.100/24 fd77::100/64"));
    net().bash("ip -n ${LAB}sw link set q1 down");
    EXPECT_TRUE(serves_all(2));
    EXPECT_TRUE(await("n1 removes the addresses", [&] { return !has_address(1); }));
    net().bash("ip -n ${LAB}sw link set q1 up");
    on(1, "ip address add 10.79.0.100/24 dev eth1");
    EXPECT_EQ(on(1, "sh -c 'ping -c 1 -W 0.2 10.79.0.4 >/dev/null || echo fenced'"), "fenced\n");
    on(3, "ip address add 10.79.0.100/24 dev eth1");
    EXPECT_TRUE(cluster[1]->await_output({"--json", "info"}, "another host, 02:53:4c:03:00:03,"));
}

TEST_F(VipFailover, AddressInDifferentGroupsOnTwoNodesHasOneOwner)
{
    const auto section = [](const std::string &name, const std::string &node,
                            const std::string &addresses) {
        return "[group " + name + "]\ninterface = eth0\ncandidates = " + node + "\n" + addresses +
               "\n";
    };
    /* Neither node is a voter or lists the other, so only the votes can exclude one of them. */
    group = "[failover]\nvoters = n3\nlease_duration = 4s\n";
    const std::string optional = "require_quorum = no\n";
    add_node("udp", section("a", "n1",
                            optional + "address = 10.77.0.101/24, 10.77.0.100/24\n"
                                       "address6 = fd77::101/64, fd77::103/64, fd77::100/64"));
    add_node("udp",
             section("b", "n2", optional + "address = 10.77.0.102/24, 10.77.0.100/24") +
                 section("c", "n2", optional + "address6 = fd77::100/64") +
                 section("d", "n2", optional + "address = 10.77.0.104/24, 10.77.0.105/24"),
             {"--node.start_drained=yes"});
    add_node("udp", "");
    ASSERT_TRUE(cluster[0]->await_output({"group"}, " 1/1 "));
    ASSERT_TRUE(serves(1));
    ASSERT_EQ(cluster[1]->run_cli({"resume"})->wait_exit(), 0);
    ASSERT_TRUE(await("n2 serves its unrelated group",
                      [&] { return responding_host("10.77.0.105") == 2; }));
    EXPECT_FALSE(has_address(2));
    cluster[0]->process().signal(SIGTERM);
    cluster[0]->expect_clean_exit();
    EXPECT_TRUE(serves(2));
}

TEST_F(VipFailover, VipIsNotSelectedAsNodeAddress)
{
    on(1, "ip address add fd77::100/64 dev eth0 nodad"); /* the host's only global IPv6 address */
    add_node("udp", "interface = eth0\nmanage_address = no\n",
             {"--port.address=", "--join.seeds="});
    ASSERT_TRUE(cluster[0]->await_output({"members"}, "10.77.0.1"));
    EXPECT_EQ(cluster[0]->run_cli({"--json", "members"})->out().find(V6), std::string::npos);
}

TEST_F(VipFailover, TableCheckFailsOnlyForOnlyCopyOfKeys)
{
    group = "[failover]\nvoters = n1, n2, n3\nlease_duration = 2s\n[group solo]\ncandidates = n1\n"
            "[group g]\ncandidates = n1, n2\ntable = t\n";
    const auto status_of = [&](size_t node, const Process::Command &command) {
        return cluster[node]->run_cli(command)->wait_exit();
    };
    const auto succeeds = [&](size_t node, const Process::Command &command) {
        return await(command.back(), [&] { return status_of(node, command) == 0; });
    };
    const Process::Command check = {"maintenance", "--check-tables"};
    for (int i = 0; i < 3; i++)
        add_node("udp", "");
    ASSERT_TRUE(succeeds(0, {"group", "move", "g", "n1"}));
    ASSERT_TRUE(succeeds(0, {"kv", "set", "--table", "t", "k", "v"}));
    ASSERT_TRUE(succeeds(0, {"kv", "sync", "--table", "t"}));
    for (size_t node : {0u, 1u, 2u})
        EXPECT_TRUE(succeeds(node, check)) << "although n1 is the only candidate of a group";

    cluster[1]->crash();
    EXPECT_EQ(status_of(0, check), 1) << "even before n1 notices the crash";
    ASSERT_TRUE(succeeds(0, {"drain", "--force"}));
    EXPECT_EQ(status_of(0, check), 1) << "it has the copy without being the owner";
    ASSERT_TRUE(succeeds(0, {"resume"}));
    ASSERT_TRUE(succeeds(0, {"kv", "delete", "--table", "t", "k"}));
    EXPECT_TRUE(succeeds(0, check)) << "an empty table has nothing to lose";
}

TEST_F(VipFailover, TableCheckOfStandbyFailsAsSoonAsOwnerHasCrashed)
{
    group = "[failover]\nvoters = n1, n2, n3\nlease_duration = 2s\n"
            "[group g]\ncandidates = n1, n2\ntable = t\n";
    const auto succeeds = [&](size_t node, const Process::Command &command) {
        return await(command.back(),
                     [&] { return cluster[node]->run_cli(command)->wait_exit() == 0; });
    };
    const Process::Command check = {"maintenance", "--check-tables"};
    for (int i = 0; i < 3; i++)
        add_node("udp", "");
    ASSERT_TRUE(succeeds(0, {"group", "move", "g", "n1"}));
    ASSERT_TRUE(succeeds(0, {"kv", "set", "--table", "t", "k", "v"}));
    ASSERT_TRUE(succeeds(1, {"kv", "get", "--table", "t", "k"}));
    ASSERT_TRUE(succeeds(1, check));
    cluster[0]->crash();
    EXPECT_EQ(cluster[1]->run_cli(check)->wait_exit(), 1);
}

TEST_F(VipFailover, StopThatGivesUpOnTableSaysWhyAndFails)
{
    group = "[failover]\nvoters = n1, n2, n3\nlease_duration = 4s\n"
            "[group g]\ncandidates = n1, n2\ntable = t\n";
    const auto succeeds = [&](const Process::Command &command) {
        return await(command.front(),
                     [&] { return cluster[0]->run_cli(command)->wait_exit() == 0; });
    };
    for (int i = 0; i < 3; i++)
        add_node("udp", "");
    ASSERT_TRUE(succeeds({"group", "move", "g", "n1"}));
    on(2, "ip link set eth0 mtu 900"); /* this passes reports, but not the value */
    ASSERT_TRUE(succeeds({"kv", "set", "--table", "t", "k", std::string(1000, 'v')}));
    Process &daemon = cluster[0]->process();
    daemon.signal(SIGTERM);
    ASSERT_TRUE(await("n1 says what it waits for", [&] {
        return daemon.err().contains("until another candidate has the table of group 'g'");
    }));
    daemon.signal(SIGTERM);
    EXPECT_EQ(daemon.wait_exit(), 1);
    EXPECT_TRUE(daemon.err().contains("before another candidate has received a table"));
}

TEST_F(VipFailover, TableKeepsSynchronizedKeysThroughCrashAndRestart)
{
    const auto succeeds = [&](size_t node, const Process::Command &command) {
        return cluster[node]->run_cli(command)->wait_exit() == 0;
    };
    start("udp", "interface = eth0\ntable = t\n");
    ASSERT_TRUE(succeeds(0, {"kv", "set", "--table", "t", "kept", "backend3"}));
    ASSERT_TRUE(succeeds(0, {"kv", "set", "--table", "t", "closed", "1"}));
    ASSERT_TRUE(succeeds(0, {"kv", "delete", "--table", "t", "closed"}));
    ASSERT_TRUE(succeeds(0, {"kv", "sync", "--table", "t"}));
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "1/65536  n2: verified"));
    EXPECT_FALSE(succeeds(1, {"kv", "set", "--table", "t", "kept", "1"})) << "a standby";
    EXPECT_FALSE(succeeds(2, {"kv", "list", "--table", "t"})) << "not a candidate";

    cluster[0]->crash();
    ASSERT_TRUE(serves(2));
    ASSERT_TRUE(succeeds(1, {"kv", "set", "--table", "t", "later", "2"}));
    const auto sync = cluster[1]->run_cli({"kv", "sync", "--table", "t", "--timeout", "1m"});
    EXPECT_EQ(sync->wait_exit(), 1);
    EXPECT_NE(sync->err().find("no standby is running"), std::string::npos) << sync->err();
    EXPECT_FALSE(succeeds(1, {"kv", "set", "--table", "t", "--term", "1", "later", "3"}));
    EXPECT_TRUE(cluster[2]->await_output({"members", "--tag", "starling/owner=vip"}, "n2"));
    cluster[0]->start();
    ASSERT_TRUE(await("n1 is ready", [&] { return succeeds(0, {"health", "--check"}); }));
    EXPECT_TRUE(succeeds(0, {"kv", "get", "--table", "t", "later"}));
    EXPECT_FALSE(succeeds(0, {"kv", "get", "--table", "t", "closed"}));
    EXPECT_TRUE(cluster[0]->await_output({"kv", "list", "--table", "t"}, "backend3"));
}
} // namespace
} // namespace lab
