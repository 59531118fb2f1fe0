/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes whose interface goes down, is recreated, or is reconfigured. */
#include <signal.h>

#include <algorithm>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
constexpr int NODES = 3;

class Link : public LabTest
{
  protected:
    void prepare() override
    {
        build(NODES);
    }

    void ip(const std::string &arguments)
    {
        net().bash("ip -n \"${LAB}2\" " + arguments);
    }

    static testing::AssertionResult await_link(const Node &node, const std::string &link)
    {
        return await(node.name + " says that its link is " + link,
                     [&] { return node.info("link") == link; });
    }

    static int count_accusations(const Node &node)
    {
        int count = 0;
        for (const char *other : {"n1", "n3"})
            for (const std::string &type : node.events_about(other))
                count += type == "suspect" || type == "dead";
        return count;
    }

    /* The others declare n2 dead, and it accuses nobody. Earlier suspicions are due to load. */
    void expect_only_others_accuse(const Cluster &cluster, const std::string &fault,
                                   const std::string &link)
    {
        const int before = count_accusations(*cluster[1]);
        net().bash(fault);
        EXPECT_TRUE(await_link(*cluster[1], link));
        EXPECT_TRUE(
            await("n1 holds n2 dead", [&] { return cluster[0]->status_of("n2") == "dead"; }));
        EXPECT_EQ(count_accusations(*cluster[1]), before) << cluster[1]->run_cli({"events"})->out();
    }

    void unplug_and_plug_again(const Cluster &cluster)
    {
        expect_only_others_accuse(cluster, "lab_unplug 2", "gone");
        net().bash("lab_plug 2 1500");
        EXPECT_TRUE(await_link(*cluster[1], "up"));
    }

    void expect_clean_ends(Cluster &cluster)
    {
        for (auto &node : cluster) {
            node->process().signal(SIGTERM);
            node->expect_clean_exit();
        }
    }
};

TEST_F(Link, NodeWithLinkDownReportsItAndAccusesNobody)
{
    Cluster cluster = start_cluster(net(), NODES);
    ASSERT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[1]->info("link"), "up");
    expect_only_others_accuse(cluster, "ip -n ${LAB}2 link set eth0 down", "down");
    EXPECT_TRUE(cluster[1]->await_event("link-down", "n2"));
    ip("link set eth0 up");
    EXPECT_TRUE(formed(cluster));
    EXPECT_TRUE(cluster[1]->await_event("link-up", "n2"));
    expect_clean_ends(cluster);
    EXPECT_NE(cluster[1]->process().err().find("the link is down"), std::string::npos);
    EXPECT_NE(cluster[1]->process().err().find("cleared (link-down)"), std::string::npos);
}

TEST_F(Link, NodeStartedWithLinkDownJoinsAfterLinkUp)
{
    for (const char *port : {"af_packet", "af_xdp"}) {
        Node first(net(), 1), late(net(), 2, port);
        ip("link set eth0 down");
        first.start();
        late.start();
        EXPECT_TRUE(await_link(late, "down"));
        EXPECT_TRUE(late.logs("the link is down"));
        ip("link set eth0 up");
        EXPECT_TRUE(await("both are one cluster",
                          [&] { return first.alive({"n1", "n2"}) && late.alive({"n1", "n2"}); }));
        EXPECT_EQ(late.process().err().find("is not responding"), std::string::npos);
        for (Node *node : {&late, &first}) {
            node->process().signal(SIGTERM);
            node->expect_clean_exit();
        }
    }
}

/* Conflict detection must wait for the link, or its ARP probes would be lost. */
TEST_F(Link, AddressConflictIsDetectedAfterLinkUp)
{
    Node first(net(), 1), late(net(), 2);
    ip("link set eth0 down");
    first.start();
    ASSERT_TRUE(await("n1 is up", [&] { return first.phase() != ""; }));
    late.start({"--port.address=10.77.0.1/24"});
    ASSERT_TRUE(await_link(late, "down"));
    ip("link set eth0 up");
    EXPECT_TRUE(await("it names the conflict", [&] {
        return late.process().err().find("address conflict") != std::string::npos;
    }));
}

TEST_F(Link, NodeAddressAddedToKernelRaisesAlarm)
{
    Node node(net(), 2);
    auto await_log = [&](const std::string &what) {
        return await(what, [&] { return node.process().err().find(what) != std::string::npos; });
    };
    node.start();
    ASSERT_TRUE(await("n2 is up", [&] { return node.phase() != ""; }));
    ip("address add 10.99.0.1/24 dev eth0"); /* does no harm */
    ip("address add 10.77.0.2/24 dev eth0");
    EXPECT_TRUE(await_log("the kernel also has this node's address 10.77.0.2 on eth0"));
    EXPECT_EQ(node.process().err().find("10.99.0.1"), std::string::npos);
    ip("address flush dev eth0");
    EXPECT_TRUE(await_log("cleared (kernel-address-conflict)"));
}

/* Without a warning, the rename would go unnoticed until the next start fails. */
TEST_F(Link, RenamedInterfaceIsLoggedAndStillMonitored)
{
    Node node(net(), 2);
    auto await_log = [&](const std::string &what) {
        return await(what, [&] { return node.process().err().find(what) != std::string::npos; });
    };
    auto rename = [&](const std::string &from, const std::string &to) {
        ip("link set " + from + " down");
        ip("link set " + from + " name " + to);
        ip("link set " + to + " up");
    };
    node.start();
    ASSERT_TRUE(await("n2 is up", [&] { return node.phase() != ""; }));
    rename("eth0", "lan0");
    EXPECT_TRUE(await_log("interface eth0 was renamed to lan0"));
    ip("address add 10.77.0.2/24 dev lan0");
    EXPECT_TRUE(await_log("the kernel also has this node's address 10.77.0.2 on lan0"));
    rename("lan0", "eth0");
    EXPECT_TRUE(await_log("interface eth0 has its original name again"));
}

TEST_F(Link, LoweredMtuIsLoggedWithFix)
{
    Node node(net(), 2);
    auto await_log = [&](const std::string &what) {
        return await(what, [&] { return node.process().err().find(what) != std::string::npos; });
    };
    node.start();
    ASSERT_TRUE(await("n2 is up", [&] { return node.phase() != ""; }));
    ip("link set eth0 mtu 700");
    EXPECT_TRUE(await_log("interface eth0 now has MTU 700"));
    EXPECT_TRUE(await_log("run `ip link set eth0 mtu 1500`"));
    ip("link set eth0 mtu 1500");
    EXPECT_TRUE(await_log("is large enough again"));
}

TEST_F(Link, CarrierLossIsReported)
{
    Cluster cluster = start_cluster(net(), NODES);
    ASSERT_TRUE(formed(cluster));
    net().bash("ip -n \"${LAB}sw\" link set p2 down");
    EXPECT_TRUE(await_link(*cluster[1], "down"));
    net().bash("ip -n \"${LAB}sw\" link set p2 up");
    EXPECT_TRUE(await_link(*cluster[1], "up"));
    EXPECT_TRUE(formed(cluster));
}

/* Deletes the interface often enough to exhaust the mbuf pool if each reopen leaks mbufs. */
TEST_F(Link, AfPacketReopensRecreatedInterface)
{
    Cluster cluster = start_cluster(net(), NODES);
    ASSERT_TRUE(formed(cluster));
    for (int times = 0; times < 2; times++) {
        unplug_and_plug_again(cluster);
        ASSERT_TRUE(formed(cluster));
    }
    expect_clean_ends(cluster);
}

TEST_F(Link, AfXdpExitsForRestartIfInterfaceIsRecreated)
{
    for (const char *port : {"af_xdp:eth0", "af_xdp:eth0,shared"}) {
        const Flags flags = {std::string("--port.device=") + port};
        Cluster cluster = start_cluster(net(), NODES, flags);
        ASSERT_TRUE(formed(cluster));
        net().bash("lab_unplug 2");
        EXPECT_TRUE(await_link(*cluster[1], "gone"));
        net().bash("lab_plug 2 1500");
        EXPECT_EQ(cluster[1]->process().wait_exit(), 1);
        EXPECT_TRUE(cluster[1]->logs("reopening it requires a restart"));
        cluster[1]->start(flags);
        ASSERT_TRUE(formed(cluster));
        expect_clean_ends(cluster);
    }
}

TEST_F(Link, AfXdpExitsIfXdpProgramIsRemoved)
{
    for (const char *port : {"--port.device=af_xdp:eth0", "--port.device=af_xdp:eth0,shared"}) {
        Node node(net(), 2);
        node.start({port});
        ASSERT_TRUE(await_link(node, "up"));
        ip("link set eth0 xdp off");
        EXPECT_EQ(node.process().wait_exit(), 1);
        EXPECT_TRUE(node.logs("its XDP program was removed"));
    }
}

TEST_F(Link, UnreadAfXdpQueuesRaiseAlarm)
{
    net().bash("lab_unplug 2");
    ip("link add eth0 up numrxqueues 4 type veth peer name far numtxqueues 1");
    ip("link set far up");
    Node node(net(), 2, "af_xdp");
    Process doctor(net().inside("2", {SL_CLI_PROGRAM, "doctor", "--config", node.config}));
    doctor.wait_exit();
    EXPECT_NE(doctor.out().find("would read only 1 of"), std::string::npos) << doctor.out();
    EXPECT_EQ(doctor.out().find("raise workers.count"), std::string::npos) << doctor.out();
    Process check(net().inside(
        "2", {SL_DAEMON_PROGRAM, "--check", "--config", node.config, "--workers.count=2"}));
    EXPECT_NE(check.wait_exit(), 0) << "a veth has no combined channels";
    EXPECT_NE(check.err().find("combined channel"), std::string::npos) << check.err();
    node.start();
    ASSERT_TRUE(node.await_alarm("xdp-bypassed"));
    net().bash("ip netns exec ${LAB}2 ethtool -L eth0 rx 1");
    EXPECT_TRUE(node.await_alarm_cleared("xdp-bypassed"));
}

TEST_F(Link, FailedReopenIsRetried)
{
    Cluster cluster =
        start_cluster(net(), NODES, {"--port.mtu=0", "--protocol.max_udp_payload=1400"});
    ASSERT_TRUE(formed(cluster));
    net().bash("lab_unplug 2");
    EXPECT_TRUE(await_link(*cluster[1], "gone"));
    net().bash("lab_plug 2 1300");
    EXPECT_TRUE(await("n2 says why it is isolated", [&] {
        std::string log = cluster[1]->process().err();
        return log.find("MTU 1300 is too small") != std::string::npos &&
               log.find("cannot be reopened") != std::string::npos;
    }));
    EXPECT_EQ(cluster[1]->info("link"), "gone");
    ip("link set eth0 mtu 1500");
    EXPECT_TRUE(await_link(*cluster[1], "up"));
    EXPECT_TRUE(formed(cluster));
    expect_clean_ends(cluster);
}

TEST_F(Link, WorkersResumeOnRecreatedInterface)
{
    Cluster cluster = start_cluster(net(), NODES, {"--workers.count=2"});
    ASSERT_TRUE(formed(cluster));
    unplug_and_plug_again(cluster);
    EXPECT_TRUE(formed(cluster));
    expect_clean_ends(cluster);
}

TEST_F(Link, NodeIsReachableAfterMacChange)
{
    Cluster cluster = start_cluster(net(), NODES);
    ASSERT_TRUE(formed(cluster));
    ip("link set eth0 promisc off address 02:aa:00:00:00:02");
    ASSERT_TRUE(await("n2 opens its port again", [&] {
        return cluster[1]->process().err().find(": reopened") != std::string::npos;
    }));
    EXPECT_TRUE(formed(cluster));
    long long before = cluster[1]->pings_answered();
    EXPECT_TRUE(await("PINGs reach the new address",
                      [&] { return cluster[1]->pings_answered() > before + 5; }));
    expect_clean_ends(cluster);
}

/*
 * With UDP GRO forwarding, the kernel coalesces the frames of a flow and only the first would be
 * processed.
 */
TEST_F(Link, UdpGroIsKeptDisabled)
{
    auto merges = [&](const std::string &state) {
        return net()
                   .bash("ip netns exec ${LAB}2 ethtool -k eth0")
                   .find("rx-udp-gro-forwarding: " + state) != std::string::npos;
    };
    auto merge = [&] {
        net().bash("lab_quietly ${LAB}2 ethtool -K eth0 gro on rx-udp-gro-forwarding on");
    };
    merge();
    ASSERT_TRUE(merges("on"));
    Node node(net(), 2);
    node.start();
    EXPECT_TRUE(await("it is off", [&] { return merges("off"); }));
    merge();
    EXPECT_TRUE(await("it is off again", [&] { return merges("off"); }));
    EXPECT_TRUE(node.logs("disabled UDP GRO"));
}

/* This happens when VPP restarts. The client needs the server's socket only at startup. */
TEST_F(Link, MemifReconnectsAfterEitherSideRestarts)
{
    const std::string port = "--port.device=memif:" + run_dir() + "/memif.sock";
    /* root owns the socket and its directory */
    const Flags as_owner = {port, "--security.user=root"};
    Node server(net(), 1), client(net(), 2);
    auto serve = [&] {
        server.start({port + ",role=server", "--join.seeds=10.77.0.2"});
        return await("the server is up", [&] { return server.phase() != ""; });
    };
    auto meet = [&] {
        return await("both are one cluster",
                     [&] { return server.alive({"n1", "n2"}) && client.alive({"n1", "n2"}); });
    };
    ASSERT_TRUE(serve());
    client.start(as_owner);
    ASSERT_TRUE(meet());
    server.crash();
    ASSERT_TRUE(await_link(client, "down"));
    ASSERT_TRUE(serve());
    ASSERT_TRUE(meet());
    server.process().signal(SIGTERM);
    server.expect_clean_exit();
    ASSERT_TRUE(serve());
    ASSERT_TRUE(meet());
    client.crash();
    client.start({port});
    ASSERT_TRUE(meet());
    if (!SL_SANITIZED) { /* the client is another user now */
        server.crash();
        ASSERT_TRUE(serve());
        EXPECT_EQ(client.process().wait_exit(), 1);
        client.start({port});
        ASSERT_TRUE(meet());
    }
    for (Node *node : {&client, &server}) {
        node->process().signal(SIGTERM);
        node->expect_clean_exit();
    }
}
} // namespace
} // namespace lab
