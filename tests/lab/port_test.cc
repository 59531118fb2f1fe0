/* SPDX-License-Identifier: BSD-3-Clause */
/* Device types, address families and worker layouts. */
#include <signal.h>
#include <sys/syscall.h>

#include <filesystem>
#include <fstream>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
class Port : public LabTest
{
  protected:
    void prepare() override
    {
        build(2);
    }
};

TEST_F(Port, ClusterFormsOverIpv6Only)
{
    Cluster cluster;
    for (int number : {1, 2}) {
        cluster.push_back(std::make_unique<Node>(net(), number));
        cluster.back()->start(
            {"--port.address=", "--port.address6=fd77::" + std::to_string(number) + "/64",
             "--join.seeds=fd77::1"});
    }
    EXPECT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[0]->members()["n2"].address, "[fd77::2]:7947");
}

TEST_F(Port, TwoNodesFormClusterOverAfXdp)
{
    EXPECT_TRUE(formed(start_cluster(net(), 2, {}, "af_xdp")));
}

/* A veth refuses an XDP program if the MTU of its peer is too large. */
TEST_F(Port, PeerMtuTooLargeForXdpIsReported)
{
    net().bash("ip -n ${LAB}sw link set p1 mtu 9000");
    Node node(net(), 1, "af_xdp");
    node.start();
    EXPECT_EQ(node.process().wait_exit(), 1);
    EXPECT_NE(node.process().err().find("if the MTU is above 3300"), std::string::npos);
    net().bash("ip -n ${LAB}sw link set p1 mtu 1500");
    node.start();
    EXPECT_TRUE(await("n1 is up", [&] { return node.phase() != ""; }));
}

/*
 * Two containers on the host network, whose daemons have the same PID. They reach each other only
 * through n3, because the switch does not hairpin.
 */
TEST_F(Port, TwoContainersOnOneInterfaceGetAllTheirFrames)
{
    build(3);
    const Process::Command container = {"ip",      "netns", "exec",   net().name_of("1"),
                                        "unshare", "--pid", "--fork", "--kill-child"};
    Cluster cluster;
    for (int number = 1; number <= 3; number++)
        cluster.push_back(std::make_unique<Node>(net(), number));
    const std::string seed = "--join.seeds=10.77.0.3";
    cluster[2]->start({seed});
    cluster[0]->start({seed}, container);
    cluster[1]->start({seed, "--workers.count=2"}, container);
    EXPECT_TRUE(all_live(cluster));
}

/* Returns the system call in which the worker is blocked, or -1 if it is running. */
int worker_syscall(Node &node)
{
    for (const auto &task : std::filesystem::directory_iterator(
             "/proc/" + std::to_string(node.process().pid()) + "/task")) {
        std::string name, call;
        std::ifstream(task.path() / "comm") >> name;
        std::ifstream(task.path() / "syscall") >> call;
        if (name.find("-worker") != std::string::npos) /* "rte-" or "dpdk-" */
            return call.empty() || call == "running" ? -1 : std::stoi(call);
    }
    ADD_FAILURE() << "no worker in " << node.name;
    return -1;
}

TEST_F(Port, CleanExitAfterCrashRestoresInterfaces)
{
    net().bash("ip -n ${LAB}1 link set eth0 promisc off");
    const Process::Command show_links = {"ip", "-n", net().name_of("1"), "link", "show"};
    const std::string before = run(show_links);
    for (const char *port : {"af_packet", "af_xdp", "udp"}) {
        Node node(net(), 1, port);
        node.start();
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << port;
        node.crash();
        node.start();
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << port;
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
        EXPECT_EQ(run(show_links), before) << port;
    }
}

TEST_F(Port, IdleWorkerBlocksInPpoll)
{
    for (const char *port : {"af_packet", "af_xdp"}) {
        Node node(net(), 1, port);
        node.start();
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << port;
        EXPECT_TRUE(await(std::string("the core waits for ") + port,
                          [&] { return worker_syscall(node) == SYS_ppoll; }));
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
    }
}

TEST_F(Port, NodesWithAndWithoutDedicatedWorkerInteroperate)
{
    Cluster cluster = start_cluster(net(), 1);
    cluster.push_back(std::make_unique<Node>(net(), 2));
    cluster[1]->start({"--workers.count=2"});
    EXPECT_TRUE(formed(cluster));
    cluster[1]->process().signal(SIGTERM);
    cluster[1]->expect_clean_exit();
    EXPECT_TRUE(await("n1 says left", [&] { return cluster[0]->status_of("n2") == "left"; }));
}

/* The bits are those of linux/capability.h. */
TEST_F(Port, UnneededCapabilitiesAreDropped)
{
    for (auto [port, capabilities] :
         {std::pair{"af_packet", "0000000000007000"}, {"af_xdp", "0000000000001000"}}) {
        Node node(net(), 1, port);
        node.start();
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << port;
        for (const auto &thread : std::filesystem::directory_iterator(
                 "/proc/" + std::to_string(node.process().pid()) + "/task")) {
            std::ifstream file(thread.path() / "status");
            std::string status((std::istreambuf_iterator<char>(file)), {});
            if (!status.empty()) { /* empty if the thread has exited */
                EXPECT_NE(status.find(std::string("\nCapPrm:\t") + capabilities), std::string::npos)
                    << port << status;
            }
        }
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
    }
}

/* Returns true if the node replies to a ping of this size. */
bool echoes(Lab &lab, const std::string &bytes)
{
    return Process(lab.inside("sw",
                              {"ping", "-c", "1", "-W", "1", "-M", "do", "-s", bytes, "10.77.0.1"}))
               .wait_exit() == 0;
}

TEST_F(Port, JumboPacketsAreReceivedAndSent)
{
    for (auto [port, mtu] : {std::pair{"af_packet", 9000}, {"af_xdp", 3300}}) {
        std::string bytes = std::to_string(mtu), payload = std::to_string(mtu - 28);
        net().bash("for i in 1 2; do ip -n \"${LAB}$i\" link set eth0 mtu " + bytes +
                   "; ip -n \"${LAB}sw\" link set \"p$i\" mtu " + bytes +
                   "; done; ip -n \"${LAB}sw\" link set br0 mtu " + bytes +
                   "; ip -n \"${LAB}sw\" address replace 10.77.0.9/24 dev br0");
        Node node(net(), 1, port);
        node.start({"--port.mtu=" + bytes, "--protocol.max_udp_payload=" + std::to_string(mtu - 48),
                    "--eal.memory=128MiB", "--eal.hugepages=no"});
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << port;
        EXPECT_TRUE(await("whole packets come back", [&] { return echoes(net(), payload); }))
            << port;
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
    }
}

constexpr int MORE_THAN_ANY_RING_HOLDS = 5000;

/* The second namespace's kernel sends datagrams that are not gossip frames. */
void send_garbage(Lab &lab, int count)
{
    lab.bash("ip netns exec ${LAB}2 bash -c 'for ((i = 0; i < " + std::to_string(count) +
             "; i++)); do echo x >/dev/udp/10.77.0.1/7947; done'");
}

/* Completes ARP resolution, during which the kernel queues only a few packets. */
testing::AssertionResult receives_garbage(Lab &lab, const Node &node)
{
    return await("a datagram comes in", [&] {
        send_garbage(lab, 1);
        return node.dropped("WIRE_TRUNCATED") > 0;
    });
}

TEST_F(Port, RxOverflowDuringStallIsCounted)
{
    net().bash("ip -n ${LAB}2 address add 10.77.0.2/24 dev eth0");
    for (const char *port : {"af_packet", "af_xdp"}) {
        Node node(net(), 1, port);
        node.start();
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << port;
        ASSERT_TRUE(receives_garbage(net(), node)) << port;
        auto counted = [&] { return node.dropped("WIRE_TRUNCATED") + node.dropped("RX_MISSED"); };
        long long before = counted();
        node.process().signal(SIGSTOP);
        send_garbage(net(), MORE_THAN_ANY_RING_HOLDS);
        node.process().signal(SIGCONT);
        EXPECT_TRUE(await("all are counted",
                          [&] { return counted() >= before + MORE_THAN_ANY_RING_HOLDS; }))
            << port << " counted " << counted() - before;
        EXPECT_GT(node.dropped("RX_MISSED"), 0) << port;
        EXPECT_LE(counted(), before + MORE_THAN_ANY_RING_HOLDS + 100) << "the kernel's own chatter";
        EXPECT_TRUE(await("it says so", [&] {
            return node.process().err().find(
                       "this node cannot keep up and is dropping packets: packet missed") !=
                   std::string::npos;
        })) << port;
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
    }
}

/* Another process competes for the worker's CPU. SIGSTOP simulates a long preemption. */
TEST_F(Port, DoctorNamesProcessCompetingForWorkerCpu)
{
    Node node(net(), 1);
    node.start({"--workers.cpus=0"});
    ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; }));
    net().bash("ip -n ${LAB}2 address add 10.77.0.2/24 dev eth0");
    ASSERT_TRUE(receives_garbage(net(), node));
    Process other({"nice", "-n", "19", "taskset", "-c", "0", "bash", "-c", "while :; do :; done"});
    node.process().signal(SIGSTOP);
    send_garbage(net(), MORE_THAN_ANY_RING_HOLDS);
    node.process().signal(SIGCONT);
    EXPECT_TRUE(node.await_alarm("overload"));
    const std::string thread = "bash (" + std::to_string(other.pid()) + ") on CPU 0";
    EXPECT_TRUE(node.await_output({"doctor"}, thread));
    run({"taskset", "-pc", "1", std::to_string(other.pid())});
    EXPECT_EQ(node.run_cli({"doctor"})->out().find(thread), std::string::npos);
    other.signal(SIGKILL);
    EXPECT_TRUE(node.await_alarm_cleared("overload"));
}

TEST_F(Port, MtuAboveDeviceLimitIsRejected)
{
    Node node(net(), 1, "af_xdp");
    node.start({"--port.mtu=9000", "--protocol.max_udp_payload=8952", "--eal.memory=128MiB"});
    EXPECT_EQ(node.process().wait_exit(), 1);
    EXPECT_NE(node.process().err().find("supports packets of at most"), std::string::npos);
}

TEST_F(Port, TwoNodesFormClusterWithoutHugePages)
{
    EXPECT_TRUE(formed(start_cluster(net(), 2, {"--eal.hugepages=no"})));
}

/*
 * Another process may allocate the last huge pages between the node's check and DPDK's. Simulate
 * that by making sysfs report no free pages.
 */
TEST_F(Port, FallsBackToNormalPagesIfHugePagesRunOut)
{
    const Process::Command without = {
        "unshare",
        "--mount",
        "bash",
        "-c",
        "for size in /sys/kernel/mm/hugepages/* /sys/devices/system/node/node*/hugepages/*; do "
        "[ ! -e $size ] || mount --bind $size/surplus_hugepages $size/free_hugepages; done; "
        "exec \"$@\"",
        "without"};
    Node node(net(), 1);
    node.start({"--eal.hugepages=auto"}, without);
    EXPECT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << node.process().err();
    EXPECT_TRUE(node.logs("packet memory is in ordinary pages"));
    node.process().signal(SIGTERM);
    node.expect_clean_exit();
}
} // namespace
} // namespace lab
