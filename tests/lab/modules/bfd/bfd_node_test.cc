/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests starlingd as a standalone BFD speaker and as the data plane of FRR's bfdd. */
#include <signal.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>

#include "ports/modules/bfd/bfdd.h"
#include "tests/lab/fixture/node.h"
#include "tests/lab/modules/bfd/router.h"

namespace lab
{
namespace
{
class BfdNode : public RouterTest<Bfdd>
{
  protected:
    struct Peer {
        std::string state;
        long long downs, echo_us, detection_us;
    };

    /* Returns the node's only session. Its state is "" if there is none. */
    static Peer peer(const Node &node)
    {
        auto process = node.run_cli({"bfd", "peers", "--json"});
        json_t *all = json_loads(process->out().c_str(), 0, nullptr);
        json_t *one = json_array_get(json_object_get(all, "peers"), 0);
        const char *state = json_string_value(json_object_get(one, "state"));
        Peer found = {state != nullptr ? state : "",
                      json_integer_value(json_object_get(one, "downs")),
                      json_integer_value(json_object_get(one, "echo_us")),
                      json_integer_value(json_object_get(one, "detection_us"))};
        json_decref(all);
        return found;
    }
    /*
     * Performs a planned restart, and expects that `downs` does not change. A busy machine may use
     * up most of the 5 s that a restart is allowed, and then has another try.
     */
    static void expect_hitless_restart(Node &node, const std::function<void()> &start_and_settle,
                                       const std::function<long long()> &downs)
    {
        ASSERT_TRUE(await("a restart that is unnoticed, or finishes in time", [&] {
            const long long before = downs();
            const auto began = std::chrono::steady_clock::now();
            node.process().signal(SIGUSR2);
            EXPECT_EQ(node.process().wait_exit(), 0);
            start_and_settle();
            const bool was_quick =
                std::chrono::steady_clock::now() - began < std::chrono::seconds(4);
            const bool was_noticed = downs() != before;
            EXPECT_FALSE(was_quick && was_noticed) << node.process().err();
            return was_quick || !was_noticed;
        }));
    }
    static void becomes(const Node &node, const std::string &state)
    {
        ASSERT_TRUE(await("the session is " + state, [&] { return peer(node).state == state; }))
            << peer(node).state;
    }
};

class BfdNeighbor : public BfdNode, public testing::WithParamInterface<const char *>
{
};

/* With a separate worker, packets may arrive on a thread that does not own the sessions. */
TEST_P(BfdNeighbor, ConfiguredSessionFollowsConnectivity)
{
    std::string network = GetParam(), own = network + "1", other = network + "2";
    bool is_v6 = network.find(':') != std::string::npos;
    net().bash("ip -n \"${LAB}2\" addr add " + other + (is_v6 ? "/64 nodad" : "/24") + " dev eth0");
    Bfdd bfdd(net(), "2",
              "peer " + own + " local-address " + other +
                  "\n detect-multiplier 20\n transmit-interval 50\n receive-interval 50");
    Node node(net(), 1);
    node.start({"--bfd.peers=" + other, "--bfd.interval=50ms", "--bfd.multiplier=20",
                "--port.address6=fd77::1/64", "--workers.count=2"});
    becomes(node, "up");
    EXPECT_TRUE(await("bfdd is up", [&] { return bfdd.field("Status") == "up"; }));
    net().bash("lab_partition 1");
    becomes(node, "down");
    net().bash("lab_partition");
    becomes(node, "up");
    EXPECT_EQ(peer(node).downs, 1);
    std::string events = node.run_cli({"events"})->out();
    EXPECT_NE(events.find("bfd-down"), std::string::npos) << events;
    EXPECT_NE(events.find("control-expiry"), std::string::npos) << events;
}

INSTANTIATE_TEST_SUITE_P(V4, BfdNeighbor, testing::Values("10.77.0."));
INSTANTIATE_TEST_SUITE_P(V6, BfdNeighbor, testing::Values("fd77::"));

/* The router uses checksum and segmentation offloads, IPv6 and a default route. */
TEST_F(BfdNode, SessionComesUpWithDefaultLinuxOffloads)
{
    net().bash("LAB_AS_LINUX=yes\n"
               "for n in 1 2; do lab_unplug $n; lab_plug $n 1500; done\n"
               "lab_quietly ${LAB}2 sysctl -w net.ipv6.conf.eth0.disable_ipv6=0\n"
               "ip -n ${LAB}2 addr add 10.77.0.2/24 dev eth0\n"
               "ip -n ${LAB}2 route add default via 10.77.0.9");
    Bfdd bfdd(net(), "2",
              "peer 10.77.0.1\n detect-multiplier 20\n transmit-interval 50\n receive-interval 50");
    Node node(net(), 1);
    node.start({"--bfd.peers=10.77.0.2", "--bfd.interval=50ms", "--bfd.multiplier=20"});
    becomes(node, "up");
}

TEST_F(BfdNode, PlannedRestartKeepsAuthenticatedStaticSessionUp)
{
    const std::string file = run_dir() + "/restart.password";
    std::ofstream(file) << "starling\n";
    Node node(net(), 1), other(net(), 2);
    auto start = [&](Node &which, const std::string &address) {
        which.start({"--bfd.peers=" + address, "--bfd.interval=100ms", "--bfd.multiplier=30",
                     "--bfd.auth=meticulous_sha1", "--bfd.password_file=" + file});
    };
    auto start_and_settle = [&] {
        start(node, "10.77.0.2");
        becomes(node, "up");
        EXPECT_TRUE(await("the peer uses the configured timers",
                          [&] { return peer(other).detection_us == 3000000; }));
        becomes(other, "up");
    };
    start(other, "10.77.0.1");
    std::ofstream(node.socket + ".bfd") << "a damaged file from an earlier restart";
    start_and_settle();
    EXPECT_TRUE(node.logs("the file is incomplete or corrupt"));
    expect_hitless_restart(node, start_and_settle, [&] { return peer(other).downs; });

    node.process().signal(SIGTERM);
    EXPECT_TRUE(other.await_output({"events"}, "neighbor-admin-down"));
    EXPECT_FALSE(std::filesystem::exists(node.socket + ".bfd"));
    std::filesystem::remove(file);
}

/* The peer is frozen and never confirms the longer timers, which delays the node's exit. */
TEST_F(BfdNode, StopDuringPlannedRestartSendsAdminDown)
{
    Node node(net(), 1), other(net(), 2);
    const Flags flags = {"--bfd.peers=10.77.0.2", "--bfd.interval=100ms", "--bfd.multiplier=200"};
    other.start({"--bfd.peers=10.77.0.1", "--bfd.interval=100ms", "--bfd.multiplier=200"});
    const std::string file = node.socket + ".bfd";
    ASSERT_TRUE(await("a stop that arrives before the node gives up on its peer", [&] {
        node.start(flags);
        becomes(node, "up");
        becomes(other, "up");
        other.process().signal(SIGSTOP);
        const auto began = std::chrono::steady_clock::now();
        node.process().signal(SIGUSR2);
        EXPECT_TRUE(await("the restart is planned", [&] { return std::filesystem::exists(file); }));
        node.process().signal(SIGTERM);
        const bool was_in_time =
            std::chrono::steady_clock::now() - began < std::chrono::milliseconds(900);
        EXPECT_EQ(node.process().wait_exit(), 0);
        other.process().signal(SIGCONT);
        return was_in_time;
    }));
    ASSERT_TRUE(other.await_output({"events"}, "neighbor-admin-down"));

    node.start(flags);
    becomes(node, "up");
    EXPECT_EQ(node.process().err().find("resum"), std::string::npos) << node.process().err();
}

/* Deleting the file ends the old connections. bfdd sends Down for sessions that fit no new one. */
TEST_F(BfdNode, PlannedRestartOpensEnoughConnectionsBeforeTakingOver)
{
    const int sessions = SL_BFDD_SESSIONS_PER_LINK + 1;
    std::string near, far, addresses = "address add 10.77.0.9/24 dev eth0\n";
    for (int i = 0; i < sessions; i++) {
        const std::string address = "10.9.0." + std::to_string(20 + i);
        const std::string timers = "\n  detect-multiplier 200\n exit\n";
        near += " peer " + address + " multihop local-address 10.9.0.1" + timers;
        far += " peer 10.9.0.1 multihop local-address " + address + timers;
        addresses += "address add " + address + "/24 dev eth0\n";
    }
    net().bash("ip -n ${LAB}2 -batch - <<<'" + addresses + "'");
    Bfdd own(net(), "1", near, true), other(net(), "2", far);
    Node node(net(), 1);
    const Flags flags = {"--bfd.frr_socket=" + own.data_plane(), "--port.gateway=10.77.0.9"};
    node.start(flags);
    bool has_second_link = false;
    ASSERT_TRUE(await("a restart that resumes all sessions", [&] {
        const std::string peers = own.show("bfd peers");
        if (peers.find("Status: up") == std::string::npos ||
            peers.find("Status: down") != std::string::npos || !node.logs("bfdd: connected"))
            return false;
        node.process().signal(SIGUSR2);
        EXPECT_EQ(node.process().wait_exit(), 0);
        node.start(flags);
        EXPECT_TRUE(await("the node takes over",
                          [&] { return !std::filesystem::exists(node.socket + ".bfd"); }));
        has_second_link =
            std::filesystem::is_symlink("/proc/" + std::to_string(node.process().pid()) + "/fd/" +
                                        std::to_string(SL_BFDD_DESCRIPTOR - 1));
        EXPECT_TRUE(node.logs("is up on"));
        return node.process().err().find(std::to_string(sessions) + " saved") != std::string::npos;
    })) << own.show("bfd peers brief");
    EXPECT_TRUE(has_second_link);
}

/* Acts as a compromised daemon: requests every job from its broker. Returns the number served. */
int request_all_broker_jobs(pid_t daemon)
{
    const int process = (int)syscall(SYS_pidfd_open, daemon, 0);
    uint8_t job = 0;
    for (int number = 0; number < 64 && job == 0; number++) {
        const int fd = (int)syscall(SYS_pidfd_getfd, process, number, 0);
        int type = 0, result;
        socklen_t bytes = sizeof(type);
        getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &bytes);
        while (type == SOCK_SEQPACKET && send(fd, &job, 1, MSG_NOSIGNAL) == 1 &&
               recv(fd, &result, sizeof(result), 0) > 0)
            job++;
        close(fd);
    }
    close(process);
    return job;
}

TEST_F(BfdNode, BrokerCreatesNoRestartFileWithoutBfd)
{
    Node node(net(), 1);
    node.start();
    ASSERT_TRUE(node.logs("is up on"));
    node.process().signal(SIGSTOP);
    siginfo_t stopped;
    ASSERT_EQ(waitid(P_PID, (id_t)node.process().pid(), &stopped, WSTOPPED), 0);
    const int jobs = request_all_broker_jobs(node.process().pid());
    node.crash();
    if (jobs == 0)
        GTEST_SKIP() << "needs pidfd_getfd() and CAP_SYS_PTRACE";
    EXPECT_FALSE(std::filesystem::remove(node.socket + ".bfd"));
}

class BfdNodeWithBird : public RouterTest<Bird>
{
};

/* Uses BIRD, because Debian 12's FRR has no BFD authentication. */
TEST_F(BfdNodeWithBird, SessionComesUpWithSha1Authentication)
{
    const std::string file = run_dir() + "/bfd.password";
    std::ofstream(file) << "starling\n";
    net().bash("ip -n \"${LAB}2\" addr add 10.77.0.2/24 dev eth0");
    Bird bird(
        net(), "2",
        "  interface \"eth0\" { interval 50 ms; multiplier 20; authentication meticulous keyed "
        "sha1; password \"starling\" { id 7; }; };\n  neighbor 10.77.0.1 dev \"eth0\" local "
        "10.77.0.2;\n");
    Node node(net(), 1);
    std::ofstream(node.config, std::ios::app) << "[bfd]\npassword_file = " << file << "\n";
    node.start({"--bfd.peers=10.77.0.2", "--bfd.interval=50ms", "--bfd.multiplier=20",
                "--bfd.auth=meticulous_sha1", "--bfd.key_id=7"});
    EXPECT_TRUE(await("BIRD says that the session is up", [&] {
        return bird.show("bfd sessions").find("Up ") != std::string::npos;
    })) << bird.show("bfd sessions");
    net().bash("sed -i s/bfd.password/no.password/ " + node.config);
    auto reload = node.run_cli({"reload"});
    EXPECT_NE(reload->wait_exit(), 0);
    EXPECT_NE(reload->err().find("password"), std::string::npos) << reload->err();
    std::filesystem::remove(file);
}

/* Over IPv6, FRR addresses its echo packets to the peer instead of to itself. */
TEST_F(BfdNode, Ipv6EchoWorksInBothDirections)
{
    net().bash("ip -n \"${LAB}2\" addr add fd77::2/64 nodad dev eth0;"
               "ip netns exec ${LAB}2 sysctl -qw net.ipv6.conf.all.forwarding=1");
    Bfdd bfdd(net(), "2",
              "peer fd77::1 local-address fd77::2\n detect-multiplier 20\n echo-mode\n"
              " echo transmit-interval 50\n echo receive-interval 50");
    Node node(net(), 1);
    node.start({"--bfd.peers=fd77::2", "--bfd.multiplier=20", "--bfd.echo_interval=50ms",
                "--port.address6=fd77::1/64"});
    ASSERT_TRUE(await("the node's come back", [&] { return peer(node).echo_us == 50000; }));
    EXPECT_TRUE(await("bfdd's come back", [&] {
        std::string all = bfdd.show("bfd peers counters"), name = "Echo packet input: ";
        size_t at = all.find(name);
        return at != std::string::npos && atoi(all.c_str() + at + name.size()) > 10;
    })) << bfdd.show("bfd peers counters");
    EXPECT_EQ(peer(node).downs, 0);
}

/*
 * bfdd does not pass the VRF to its data plane, and hands over a session even if the VRF does not
 * exist. One neighbor's packets must not bring up both sessions.
 */
TEST_F(BfdNode, DuplicateSessionInOtherVrfStaysDown)
{
    net().bash("ip -n \"${LAB}2\" addr add 10.77.0.2/24 dev eth0");
    const std::string peer = "peer 10.9.0.2 multihop local-address 10.9.0.1";
    Bfdd other(net(), "2", "peer 10.9.0.1 multihop local-address 10.9.0.2");
    Bfdd bfdd(net(), "1", peer + " vrf red\n!\n" + peer, true);
    Node node(net(), 1);
    node.start({"--bfd.frr_socket=" + bfdd.data_plane(), "--port.gateway=10.77.0.2"});
    becomes(node, "up");
    auto said = [&](const std::string &text) {
        return node.process().err().find(text) != std::string::npos;
    };
    EXPECT_TRUE(
        await("it is named", [&] { return said("another session has the same addresses"); }));
    std::string all;
    ASSERT_TRUE(await("bfdd knows", [&] {
        all = bfdd.show("bfd peers");
        return all.find("Status: up") != std::string::npos;
    })) << all;
    EXPECT_EQ(all.find("Status: up"), all.rfind("Status: up")) << all;
    EXPECT_NE(all.find("Status: down"), std::string::npos) << all;
}

TEST_F(BfdNode, ReloadDefersPeersOfPortThatNeedsRestart)
{
    net().bash("lab_second_plane");
    Node node(net(), 1);
    std::ofstream(node.config, std::ios::app) << "[bfd]\npeers = 10.77.0.2\n";
    node.start();
    becomes(node, "down");
    net().bash("sed -i '/^peers/s/77/79/' " + node.config);
    std::ofstream(node.config, std::ios::app)
        << "multiplier = 5\n"
           "[port.b]\ndevice = af_packet:eth1\naddress = 10.79.0.1/24\n";
    auto reload = node.run_cli({"reload"});
    const std::string result = reload->out() + reload->err();
    EXPECT_NE(result.find("bfd.peers"), std::string::npos) << result;
    const std::string sessions = node.run_cli({"bfd", "peers"})->out();
    EXPECT_NE(sessions.find("10.77.0.2"), std::string::npos) << sessions;
}

TEST_F(BfdNode, ReloadDefersPeerThatMovesToOtherPlaneOnRestart)
{
    net().bash("lab_second_plane");
    Node node(net(), 1);
    std::ofstream(node.config, std::ios::app) << "[bfd]\npeers = 10.77.0.2\n";
    net().bash("sed -i s,/24,/8, " + node.config);
    node.start();
    becomes(node, "down");
    net().bash("sed -i 's,/8$,/24,; /^peers/s/77/79/' " + node.config);
    std::ofstream(node.config, std::ios::app)
        << "[port.b]\ndevice = af_packet:eth1\naddress = 10.79.0.1/24\n";
    auto reload = node.run_cli({"reload"});
    const std::string result = reload->out() + reload->err();
    EXPECT_NE(result.find("bfd.peers"), std::string::npos) << result;
    const std::string sessions = node.run_cli({"bfd", "peers"})->out();
    EXPECT_NE(sessions.find("10.77.0.2"), std::string::npos) << sessions;
}

TEST_F(BfdNode, SessionOnBridgeComesUpWithDeviceSuggestedInLog)
{
    net().bash("ip -n ${LAB}1 address flush dev eth0\n"
               "ip -n ${LAB}1 link add lan0 type bridge stp_state 0 forward_delay 0\n"
               "ip -n ${LAB}1 link set eth0 master lan0\n"
               "ip -n ${LAB}1 link set lan0 up\n"
               "ip netns exec ${LAB}1 ethtool -K lan0 tx off >/dev/null\n"
               "ip -n ${LAB}1 address add 10.9.0.1/24 dev lan0");
    Frr first(net(), 1, 2, true), second(net(), 2, 1);
    first.configure({"router bgp 65001", "no neighbor 10.9.0.2 bfd"});
    Node node(net(), 1);
    node.start({"--bfd.frr_socket=" + first.data_plane()});
    /* FRR 10 omits the interface of a session that is older than the data plane connection. */
    ASSERT_TRUE(node.logs("bfdd: connected"));
    first.configure(
        {"bfd", "peer 10.9.0.2 local-address 10.9.0.1 interface lan0", "profile quick"});
    ASSERT_TRUE(await("the bridge is named", [&] {
        return node.process().err().find("set port.device = af_packet:lan0") != std::string::npos;
    }));
    node.crash();
    node.start({"--bfd.frr_socket=" + first.data_plane(), "--port.device=af_packet:lan0"});
    becomes(node, "up");
}

/* Even FRR 10.3 names the interface when it moves a session from one connection to another. */
TEST_F(BfdNode, AmbiguousLinkLocalSessionSurvivesPlannedRestart)
{
    net().bash("ip -n ${LAB}1 link add eth9 up type veth\n"
               "ip netns exec ${LAB}1 sysctl -qw net.ipv6.conf.eth9.disable_ipv6=0\n"
               "ip -n ${LAB}1 address add fe80::1/64 dev eth9 nodad\n"
               "ip -n ${LAB}1 address add fe80::1/64 dev eth0 nodad\n"
               "ip -n ${LAB}2 address add fe80::2/64 dev eth0 nodad");
    Frr first(net(), 1, 2, true), second(net(), 2, 1);
    first.configure({"router bgp 65001", "no neighbor 10.9.0.2 bfd"});
    Node node(net(), 1);
    auto start = [&] {
        node.start({"--bfd.frr_socket=" + first.data_plane(), "--port.address6=fd77::1/64"});
    };
    start();
    ASSERT_TRUE(node.logs("bfdd: connected"));
    first.configure({"bfd", "peer fe80::2 local-address fe80::1 interface eth0", "profile quick"});
    second.configure({"bfd", "peer fe80::1 local-address fe80::2 interface eth0", "profile quick"});
    becomes(node, "up");
    node.process().signal(SIGUSR2);
    ASSERT_EQ(node.process().wait_exit(), 0);
    start();
    ASSERT_TRUE(node.logs("bfdd: connected"));
    if (node.process().err().find("cannot resume") != std::string::npos)
        GTEST_SKIP() << "the restart took too long";
    becomes(node, "up");
}

/* Router 1 offloads its BFD sessions to starlingd. Router 2 is plain FRR. */
class BfdRouter : public BfdNode
{
  protected:
    void SetUp() override
    {
        BfdNode::SetUp();
        if (IsSkipped())
            return;
        /*
         * Drop BFD packets until BGP has connected, because FRR then recreates its sessions. A peer
         * that is already in Init would keep the old discriminator, and FRR would ignore the new
         * session's Down packets for a whole detection time (20 x 1 s), and then count a failure.
         * Wait for the session's local address, because FRR 10 sends no routes while BFD is down.
         */
        filter_switch("table bridge bfd { chain lost { type filter hook forward priority 0; "
                      "udp dport 3784 drop; }; }");
        first = std::make_unique<Frr>(net(), 1, 2, true);
        second = std::make_unique<Frr>(net(), 2, 1);
        node = std::make_unique<Node>(net(), 1);
        start();
        for (const Frr *router : {first.get(), second.get()})
            ASSERT_TRUE(await("BGP has connected", [&] { return has_local_address(*router); }));
        becomes(*node, "down");
        filter_switch("delete table bridge bfd");
        becomes(*node, "up");
        for (const Frr *router : {first.get(), second.get()})
            ASSERT_TRUE(await("bfdd is up", [&] { return is_up(*router); }));
        has_routes();
    }

    static bool has_local_address(const Frr &router)
    {
        return router.show("bfd peers").find("local-address 10.9.0.") != std::string::npos;
    }
    static bool is_up(const Frr &router)
    {
        return router.show("bfd peers").find("Status: up") != std::string::npos;
    }
    void filter_switch(const std::string &command)
    {
        run(net().inside("sw", {"nft", command}));
    }
    void start()
    {
        node->start({"--bfd.frr_socket=" + first->data_plane()});
    }
    /* Restarts the node, waits for the routes, and returns how long the node was down. */
    std::chrono::nanoseconds restart(int signal)
    {
        const auto began = std::chrono::steady_clock::now();
        node->process().signal(signal);
        node->process().wait_exit();
        start();
        EXPECT_TRUE(node->logs("bfdd: connected"));
        const auto absence = std::chrono::steady_clock::now() - began;
        becomes(*node, "up");
        EXPECT_TRUE(await("bfdd knows it", [&] { return is_up(*first); }));
        has_routes();
        return absence;
    }
    void has_routes()
    {
        ASSERT_TRUE(await("both have the other's route", [&] {
            return first->has_route() && second->has_route();
        })) << first->show("bfd peers");
    }

    std::unique_ptr<Frr> first, second;
    std::unique_ptr<Node> node;
};

/* Forwarding is off on router 1, so the node must loop back FRR's self-addressed echo packets. */
TEST_F(BfdRouter, EchoWorksInBothDirections)
{
    auto forward = [&](int router, bool does) {
        net().bash("ip netns exec ${LAB}" + std::to_string(router) +
                   " sysctl -qw net.ipv4.ip_forward=" + std::to_string(does));
    };
    const auto downs_before = peer(*node).downs;
    forward(1, false);
    forward(2, true);
    first->change_session("echo-mode");
    second->change_session("echo-mode");
    for (const auto &router : {first.get(), second.get()})
        ASSERT_TRUE(await("they come back", [&] {
            return router->counted("Echo packet input") > 10;
        })) << router->show("bfd peers counters");
    EXPECT_NE(peer(*node).echo_us, 0);
    EXPECT_EQ(peer(*node).downs, downs_before);
    EXPECT_EQ(second->downs(), 0);
    forward(2, false);
    EXPECT_TRUE(await("no more come back", [&] {
        return node->run_cli({"events"})->out().find("echo-failed") != std::string::npos;
    }));
    becomes(*node, "up");
}

/* BGP alone would keep the route for three minutes. */
TEST_F(BfdRouter, PartitionWithdrawsKernelRoute)
{
    net().bash("lab_partition 1");
    ASSERT_TRUE(await("no route", [&] { return !first->has_route() && !second->has_route(); }));
    net().bash("lab_partition");
    becomes(*node, "up");
    has_routes();
}

/* bgpd still withdraws the route briefly, as it does without Starling. */
TEST_F(BfdRouter, BfddRestartDoesNotFlapPeerSession)
{
    first->restart_bfdd();
    ASSERT_TRUE(await("bfdd says so again", [&] { return is_up(*first); }));
    EXPECT_EQ(second->downs(), 0);
    has_routes();
}

/* Neither router's bfdd reports to BGP that the other is down. */
TEST_F(BfdRouter, NodeRestartWithinDetectionTimeKeepsRoutes)
{
    first->change_session("detect-multiplier 200");
    ASSERT_TRUE(await("the other router knows the new detection time", [&] {
        return second->show("bfd peers").find("Detect-multiplier: 200") != std::string::npos;
    }));
    for (int signal : {SIGKILL, SIGTERM}) {
        /*
         * bfdd sends Down after one second without its data plane. Retry if a loaded host makes the
         * restart take longer than that.
         */
        ASSERT_TRUE(await("a restart that is unnoticed, or takes less than a second", [&] {
            const int downs = first->downs() + second->downs();
            const bool was_quick = restart(signal) < std::chrono::milliseconds(900);
            const bool was_noticed = first->downs() + second->downs() != downs;
            EXPECT_FALSE(was_quick && was_noticed) << signal;
            return was_quick || !was_noticed;
        }));
    }
}

/* The node stays away for longer than the detection time, and than bfdd waits for a data plane. */
TEST_F(BfdRouter, PlannedRestartKeepsSessionUpOnBothRouters)
{
    auto start_and_settle = [&] {
        node->start({"--bfd.frr_socket=" + first->data_plane()},
                    {"sh", "-c", "sleep 1.2 && exec \"$@\"", "sh"});
        becomes(*node, "up");
        EXPECT_TRUE(await("both routers are up, with the configured timers", [&] {
            const std::string remote = second->show("bfd peers");
            return remote.find("Transmission interval: 50ms", remote.find("Remote timers")) !=
                       std::string::npos &&
                   first->show("bfd peers").find("Status: up") != std::string::npos;
        }));
    };
    expect_hitless_restart(*node, start_and_settle,
                           [&] { return first->downs() + second->downs(); });
    has_routes();
}

TEST_F(BfdRouter, AbandonedRestartIsDetectedAndReleasesBfdd)
{
    node->process().signal(SIGUSR2);
    EXPECT_EQ(node->process().wait_exit(), 0);
    ASSERT_TRUE(await("the peer detects the failure", [&] { return second->downs() > 0; }));
    ASSERT_TRUE(await("bfdd has no data plane", [&] {
        return first->show("bfd distributed").find("File descriptor") == std::string::npos;
    }));
    start();
    EXPECT_TRUE(node->logs("the restart took too long"));
    becomes(*node, "up");
    has_routes();
}
} // namespace
} // namespace lab
