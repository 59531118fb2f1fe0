/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether a candidate may own a VIP, is ready, and may stop. */
#include <signal.h>
#include <sys/stat.h>

#include <regex>

#include "tests/lab/modules/lease/vip_fixture.h"
#include "tests/unit/service_manager.h"

namespace lab
{
namespace
{
TEST_F(VipFailover, SurvivorServesWithoutItsGossipAddressAndJoinsOnceItReturns)
{
    group = "[failover]\nvoters = n1, n2\n[group vip]\nrequire_quorum = no\ncandidates = n1, n2\n"
            "address = 10.77.0.100/24\ninterface = eth0\n";
    add_node("udp", "", {"--port.address=10.77.0.51/24"});
    EXPECT_TRUE(await("n1 serves", [&] { return responding_host(V4) == 1; }));
    EXPECT_EQ(cluster[0]->process().err().find("DPDK"), std::string::npos)
        << "it polls no closed port";
    on(1, "ip address add 10.77.0.51/24 dev eth0");
    add_node("udp", "", {"--join.seeds=10.77.0.51"});
    EXPECT_TRUE(cluster[0]->await_output({"group"}, " 2/2 "));
    on(1, "ip address del 10.77.0.51/24 dev eth0");
}

TEST_F(VipFailover, OwnerThatLosesItsOwnAddressReleasesVip)
{
    group = "[failover]\nvoters = n1\n[group vip]\nrequire_quorum = no\ncandidates = n1\naddress = "
            "10.77.0.100/24\naddress6 = fd77::100/64\n";
    add_node("udp", "interface = eth0\n");
    ASSERT_TRUE(serves(1));
    on(1, "ip address flush dev eth0 scope global");
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "no-own-address"));
    EXPECT_EQ(cluster[0]->run_cli({"health", "--check"})->wait_exit(), 1);
    on(1, "ip address add 10.77.0.1/24 dev eth0");
    EXPECT_TRUE(serves(1));
    EXPECT_TRUE(cluster[0]->await_output({"health", "--check"}, "serving"));
}

TEST_F(VipFailover, AddressOnVipInterfaceKeepsNodeEligibleWithoutGossipAddress)
{
    on(1, "ip link add clients up type veth peer name switch");
    on(1, "ip link set switch up");
    on(1, "ip address add 10.78.0.1/24 dev clients");
    group = "[failover]\nvoters = n1\n[group plain]\nrequire_quorum = no\ncandidates = n1\n"
            "[group vip]\nrequire_quorum = no\ncandidates = n1\naddress = 10.78.0.100/32\n";
    add_node("udp", "interface = clients\n");
    Node &node = *cluster[0];
    ASSERT_TRUE(node.await_output({"group"}, "active"));
    on(1, "ip address flush dev eth0 scope global");
    ASSERT_TRUE(node.await_output({"group"}, "no-own-address")) << "group 'plain' has no interface";
    EXPECT_TRUE(node.await_output({"group"}, "active"));
    on(1, "ip address add 169.254.0.1/16 dev clients");
    on(1, "ip address del 10.78.0.1/24 dev clients");
    EXPECT_TRUE(await("the node releases the VIP", [&] { return !has_address(1); }));
    on(1, "ip address add 10.78.0.1/24 dev clients");
    EXPECT_TRUE(await("the node takes the VIP", [&] { return has_address(1); }));
}

TEST_F(VipFailover, StandbyIsIneligibleWhileIpv6IsDisabled)
{
    on(2, "sysctl -qw net.ipv6.conf.eth0.disable_ipv6=1");
    start("udp", "interface = eth0\n");
    ASSERT_TRUE(cluster[1]->await_alarm("fence-failed"));
    EXPECT_TRUE(cluster[1]->await_output({"group"}, "no-fence"));
    EXPECT_EQ(cluster[1]->run_cli({"health", "--check"})->wait_exit(), 1);
    on(2, "sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0");
    EXPECT_TRUE(moves_to(2));
}

TEST_F(VipFailover, OwnerHandsOverIfUnmanagedVipIsRemoved)
{
    for (int host : {1, 2}) {
        on(host, "ip address add 10.77.0.100/32 dev eth0");
        on(host, "ip address add fd77::100/64 dev eth0 nodad");
    }
    for (int i = 0; i < 3; i++)
        add_node("udp", "interface = eth0\nmanage_address = no\n");
    ASSERT_TRUE(await("n1 has the group", [&] {
        return cluster[0]->run_cli({"group", "move", "vip", "n1"})->wait_exit() == 0;
    }));
    on(1, "ip address del 10.77.0.100/32 dev eth0");
    EXPECT_TRUE(cluster[0]->await_output({"events"}, "vip  not-assigned"));
    EXPECT_TRUE(serves(2));
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "standby"));
}

TEST_F(VipFailover, OwnerHandsOverIfPlaneOfVipFails)
{
    net().bash("lab_second_plane");
    second_port = "udp";
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    net().bash("lab_plane a 1 disabled");
    EXPECT_TRUE(serves(2));
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "no-plane"));
}

TEST_F(VipFailover, OwnerHandsOverIfFailedPlaneIsConfiguredByAddress)
{
    net().bash("lab_second_plane");
    second_port = "udp";
    /* The VIPs are on plane b, which n1 matches by its subnet and n2 must be told. */
    for (const std::string address : {"10.77.0.1/24", "10.77.0.2/32", "10.77.0.3/24"})
        add_node("udp",
                 cluster.size() == 1 ? "interface = eth0\nplane = b\n" : "interface = eth0\n",
                 {"--port.device=udp:eth1", "--port.address=", "--port.b.device=udp",
                  "--port.b.address=" + address});
    for (int owner : {1, 2}) {
        ASSERT_TRUE(moves_to(owner));
        net().bash("lab_plane a " + std::to_string(owner) + " disabled");
        ASSERT_TRUE(serves(3 - owner));
        net().bash("lab_plane a " + std::to_string(owner) + " forwarding");
    }
}

TEST_F(VipFailover, StartingCandidateDoesNotPreemptOnFailedPlane)
{
    net().bash("lab_second_plane; lab_plane a 2 disabled");
    second_port = "udp";
    group = "[failover]\nvoters = n1\n[group vip]\nrequire_quorum = no\npreempt_delay = 1s\n"
            "candidates = n1:1, n2:2\naddress = 10.77.0.100/24\naddress6 = fd77::100/64\n";
    for (int i = 0; i < 3; i++)
        add_node("udp", "interface = eth0\n", SLOW_PROBES);
    cluster[1]->crash();
    ASSERT_TRUE(serves(1));
    cluster[1]->start(SLOW_PROBES);
    ASSERT_TRUE(cluster[1]->await_alarm("plane-down"));
    EXPECT_EQ(cluster[1]->run_cli({"events"})->out().find("group-acquired"), std::string::npos);
    net().bash("lab_plane a 2 forwarding");
    EXPECT_TRUE(serves(2));
}

TEST_F(VipFailover, VoterIsNotReadyUntilItCanVote)
{
    const std::string path = run_dir() + "/manager";
    const ServiceManager manager(path);
    chmod(path.c_str(), 0777);
    add_node("udp", "interface = eth0\n");
    EXPECT_TRUE(await("n1 is ready", [&] { return manager.receive().find("READY=1") == 0; }));
    EXPECT_GE(cluster[0]->uptime_ns(), 4000000000);
    unlink(path.c_str());
    add_node("udp", "interface = eth0\n");
    EXPECT_TRUE(await("n2 is ready", [&] {
        return cluster[1]->run_cli({"health", "--check"})->wait_exit() == 0;
    }));
    EXPECT_GE(cluster[1]->uptime_ns(), 4000000000);
}

TEST_F(VipFailover, CandidateIsNotReadyIfItCouldNotWinVote)
{
    add_node("udp", "interface = eth0\n");
    group = std::regex_replace(GROUP, std::regex("candidates = n1, n2"), "candidates = n2");
    for (int i = 0; i < 2; i++)
        add_node("udp", "interface = eth0\n");
    ASSERT_TRUE(cluster[1]->await_output({"health", "--check"}, "serving"));
    ASSERT_TRUE(cluster[0]->await_output({"group"}, "voter-mismatch"));
    const auto check = cluster[0]->run_cli({"health", "--check"});
    EXPECT_EQ(check->wait_exit(), 1);
    EXPECT_NE(check->err().find("could not win a vote for group 'vip'"), std::string::npos);

    cluster[0]->crash();
    cluster[2]->crash();
    ASSERT_TRUE(cluster[1]->await_output({"group"}, "no-quorum"));
    EXPECT_EQ(cluster[1]->run_cli({"health", "--check"})->wait_exit(), 0)
        << "a lost quorum must not take every candidate out of a load balancer";
}

TEST_F(VipFailover, OneReloadShrinksTrioToPair)
{
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    net().bash("sed -i -e 's/^voters = .*/voters = n1, n2\\nvoters_version = 2/' -e "
               "'s/^candidates.*/&\\nrequire_quorum = no/' " +
               cluster[0]->config);
    EXPECT_TRUE(cluster[0]->await_output({"reload"}, "failover.voters"));
    EXPECT_TRUE(cluster[0]->await_output({"--json", "group"}, "\"require_quorum\": false"));
}

TEST_F(VipFailover, CandidateIsNotReadyUntilFirstCheckResult)
{
    group = "[failover]\nvoters = n1\n[group vip]\nrequire_quorum = no\ncandidates = n1\n"
            "address = 10.77.0.100/24\n";
    add_node("udp", "interface = eth0\n" + CHECK + "sleep 12\ntimeout = 20s\n");
    EXPECT_TRUE(await("n1 is ready", [&] {
        return cluster[0]->run_cli({"health", "--check"})->wait_exit() == 0;
    }));
    EXPECT_GE(cluster[0]->uptime_ns(), 6000000000);
}

TEST_F(VipFailover, DrainOfLastEligibleCandidateRequiresForce)
{
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    ASSERT_TRUE(
        await("n1 drains", [&] { return cluster[0]->run_cli({"drain"})->wait_exit() == 0; }));
    for (const char *command : {"drain", "maintenance"})
        EXPECT_NE(cluster[1]->run_cli({command})->err().find("group 'vip'"), std::string::npos);
    EXPECT_TRUE(await("n2 serves", [&] { return serves(2); }));
    EXPECT_EQ(cluster[1]->run_cli({"drain", "--force"})->wait_exit(), 0);
    EXPECT_TRUE(cluster[1]->await_output({"group"}, "not-serving"));
}

TEST_F(VipFailover, DrainFailsIfTheStandbyDoesNotAddTheAddress)
{
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    const pid_t vip_proc = vip_proc_of(*cluster[1]);
    kill(vip_proc, SIGSTOP);
    EXPECT_NE(cluster[0]->run_cli({"drain"})->wait_exit(), 0);
    EXPECT_TRUE(serves(1));
    kill(vip_proc, SIGCONT);
}

TEST_F(VipFailover, ShutdownWaitsForReleaseHook)
{
    const std::string hook = run_dir() + "/hook";
    std::ofstream(hook) << "#!/bin/sh\n[ $STARLING_EVENT = group-released ] || exit 0\n"
                           "until [ -e $0.go ]; do sleep 0.05; done; mv $0.go $0.done\n";
    chmod(hook.c_str(), 0755);
    group = "[failover]\nvoters = n1\nlease_duration = 4s\n[group g]\nrequire_quorum = "
            "no\ncandidates = n1\n";
    add_node("udp", "", {"--hook.program=" + hook});
    ASSERT_TRUE(cluster[0]->await_output({"group"}, "active"));
    cluster[0]->process().signal(SIGTERM);
    EXPECT_TRUE(
        await("n1 has left, and still runs", [&] { return cluster[0]->phase() == "left"; }));
    net().bash("touch " + hook + ".go");
    cluster[0]->expect_clean_exit();
    EXPECT_TRUE(std::filesystem::exists(hook + ".done"));
    net().bash("rm " + hook + "*");
}

TEST_F(VipFailover, VipMovesIfGroupOrNodeWideHealthCheckFails)
{
    ASSERT_NO_FATAL_FAILURE(start("udp",
                                  "interface = eth0\nchecks = a, b\n"
                                  "[check a]\nscope = group\ncommand = true\n"
                                  "[check b]\nscope = group\ncommand = ! grep group @.sick\n"
                                  "[check other]\nscope = group\ncommand = false\n"
                                  "[group other]\ncandidates = n1, n2\nchecks = other\n"
                                  "[node]\ntags = t=1\n[check unlisted]\ntag = t\ncommand = false\n"
                                  "[check c]\ncommand = ! grep node @.sick\n"));
    net().bash("echo group >\"$RUN/n1.sick\"");
    EXPECT_TRUE(serves(2));
    EXPECT_TRUE(cluster[2]->await_output({"members", "--up", "--names"}, "n1"));
    /* n1 needs the vote of an unhealthy node. */
    net().bash("cd \"$RUN\"; rm n1.sick; echo node | tee n2.sick n3.sick");
    EXPECT_TRUE(serves(1));
    EXPECT_TRUE(
        cluster[0]->await_output({"members", "--status", "unhealthy", "--names"}, "n2\nn3"));
    EXPECT_TRUE(serves(1));
}

TEST_F(VipFailover, ImpairingCheckMovesVipOnlyToHealthyCandidate)
{
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n[check a]\non_failure = impair\nfall = "
                                         "1\ncommand = test ! -e @.sick\n"));
    net().bash("touch \"$RUN/n1.sick\"");
    EXPECT_TRUE(serves(2));
    net().bash("touch \"$RUN/n2.sick\"");
    EXPECT_TRUE(cluster[1]->await_output({"info"}, "less preferred"));
    EXPECT_TRUE(await("a candidate serves", [&] { return responding_host(V4) != 0; }));
}

TEST_F(VipFailover, TrackIpFailureMovesVipOnlyToHealthyCandidate)
{
    for (const std::string gateway : {"10.77.0.51", "10.77.0.52", "10.77.0.53"})
        add_node("udp", "interface = eth0\ntrack_interval = 300ms\ntrack_ip = " + gateway + "\n");
    ASSERT_TRUE(
        await("a candidate serves without a gateway", [&] { return responding_host(V4) != 0; }));
    const int standby = has_address(1) ? 2 : 1;
    EXPECT_TRUE(cluster[0]->await_alarm("not-eligible"));
    on(CLIENT, "ip address add 10.77.0.5" + std::to_string(standby) + "/24 dev eth0");
    EXPECT_TRUE(serves(standby));
}

TEST_F(VipFailover, SurvivorDoesNotWaitForTrackIntervalIfFirstPingsAreLost)
{
    group = "[failover]\nvoters = n1, n2\n[group vip]\nrequire_quorum = no\ncandidates = n1, n2\n"
            "address = 10.77.0.100/24\ninterface = eth0\n";
    add_node("udp", "track_interval = 1h\ntrack_ip = 10.77.0.51\n");
    ASSERT_TRUE(cluster[0]->await_alarm("no-owner"));
    on(CLIENT, "ip address add 10.77.0.51/24 dev eth0");
    EXPECT_TRUE(await("n1 serves", [&] { return responding_host(V4) == 1; }));
    on(CLIENT, "ip address del 10.77.0.51/24 dev eth0");
}

TEST_F(VipFailover, MismatchAlarmListsDifferingOptions)
{
    std::string many;
    for (int i = 0; i < 88; i++)
        many += "[group g" + std::to_string(i) + "]\ncandidates = n1, n2\n";
    group = "[failover]\nvoters = n1, n2, n3\n" + many;
    add_node("udp", "[group a]\ncandidates = n1, n2\n[group b]\ncandidates = n1, n2\n");
    add_node("udp", "[group a]\ncandidates = n2, n1\nrequire_quorum = no\n");
    group = "[failover]\nvoters = n3, n1\n";
    add_node("udp", "");
    EXPECT_TRUE(cluster[0]->await_alarm("failover-mismatch"));
    EXPECT_TRUE(cluster[0]->await_output(
        {"--json", "info"}, "'n2' differs from this node in [group a] candidates, "
                            "[group a] require_quorum, [group b] (missing on that member)\""));
    EXPECT_TRUE(cluster[0]->await_output({"--json", "info"},
                                         "'n3' differs from this node in [failover] voters\""));
    cluster[1]->crash();
    cluster[2]->crash();
    net().bash("sed -i 's/n3, n1/&, n2/' " + cluster[2]->config);
    cluster[2]->start();
    ASSERT_TRUE(cluster[2]->logs("is up on"));
    EXPECT_TRUE(cluster[0]->await_alarm_cleared("failover-mismatch"));
}

TEST_F(VipFailover, StandbyThatLacksAnAddressIsNotReadyAndOwnerMayNotStop)
{
    const Process::Command check = {"maintenance", "--check"};
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    ASSERT_TRUE(await("n1 may stop", [&] { return cluster[0]->run_cli(check)->wait_exit() == 0; }));
    cluster[1]->process().signal(SIGTERM);
    cluster[1]->expect_clean_exit();
    net().bash("sed -i /^address6/d " + cluster[1]->config);
    cluster[1]->start();
    EXPECT_TRUE(cluster[1]->await_output({"--json", "info"}, "'vip' has other addresses"));
    EXPECT_TRUE(await("n2 may stop", [&] { return cluster[1]->run_cli(check)->wait_exit() == 0; }));
    EXPECT_EQ(cluster[0]->run_cli(check)->wait_exit(), 1);
    EXPECT_EQ(cluster[0]->run_cli({"health", "--check"})->wait_exit(), 0);
    EXPECT_TRUE(serves(1));
}
} // namespace
} // namespace lab
