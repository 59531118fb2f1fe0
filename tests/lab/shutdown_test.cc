/* SPDX-License-Identifier: BSD-3-Clause */
/* SIGTERM stops a node cleanly in every phase. */
#include <signal.h>

#include <fstream>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
class Sigterm : public LabTest
{
  protected:
    void prepare() override
    {
        build(2);
    }

    void terminate_cleanly(Node &node)
    {
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
    }

    /*
     * Returns true once starlingd is ready for SIGTERM. An earlier signal would kill the forked
     * child or `ip netns exec` instead.
     */
    static bool has_blocked_sigterm(Node &node)
    {
        std::ifstream file("/proc/" + std::to_string(node.process().pid()) + "/status");
        std::string line;
        bool is_named = std::getline(file, line) && line == "Name:\tstarlingd";
        while (is_named && std::getline(file, line))
            if (line.rfind("SigBlk:", 0) == 0)
                return std::stoull(line.substr(7), nullptr, 16) & (1ull << (SIGTERM - 1));
        return false;
    }

    static bool is_up(Node &node)
    {
        return node.process().err().find("is up") != std::string::npos;
    }
};

TEST_F(Sigterm, StopsNodeDuringStartup)
{
    Node node(net(), 1);
    node.start();
    ASSERT_TRUE(await("signals are taken", [&] { return has_blocked_sigterm(node); }));
    terminate_cleanly(node);
}

TEST_F(Sigterm, StopsNodeThatWaitsForLink)
{
    net().bash("ip -n ${LAB}sw link set p2 down");
    Node node(net(), 2);
    node.start();
    ASSERT_TRUE(await("it is up", [&] { return is_up(node); }));
    terminate_cleanly(node);
}

TEST_F(Sigterm, StopsNodeWithUnreachableSeeds)
{
    Node node(net(), 2);
    node.start();
    ASSERT_TRUE(await("it joins", [&] { return node.phase() == "joining"; }));
    terminate_cleanly(node);
}

TEST_F(Sigterm, StopsNodeDuringDnsLookup)
{
    /* A name server that never answers: no host on the link has its MAC. */
    net().bash("ip -n ${LAB}2 link add dns0 type veth peer name dns1\n"
               "ip -n ${LAB}2 address add 192.0.2.1/24 dev dns0\n"
               "ip -n ${LAB}2 link set dns1 up\n"
               "ip -n ${LAB}2 link set dns0 up\n"
               "ip -n ${LAB}2 neighbor add 192.0.2.53 lladdr 02:00:00:00:00:53 dev dns0\n"
               "echo nameserver 192.0.2.53 >$RUN/resolv.conf");
    Node node(net(), 2);
    node.start({"--join.seeds=seed.example"},
               {"bash", "-c",
                "mount --bind " + run_dir() + "/resolv.conf /etc/resolv.conf && exec \"$@\"",
                "bash"});
    /* 350200C0:0035 is 192.0.2.53, port 53. */
    std::string sockets = "/proc/" + std::to_string(node.process().pid()) + "/net/udp";
    EXPECT_TRUE(await("the name server is asked", [&] {
        std::ifstream file(sockets);
        std::string text((std::istreambuf_iterator<char>(file)), {});
        return is_up(node) && text.find("350200C0:0035") != std::string::npos;
    }));
    terminate_cleanly(node);
    std::remove((run_dir() + "/resolv.conf").c_str());
}

TEST_F(Sigterm, MakesMemberLeaveGracefully)
{
    Cluster cluster = start_cluster(net(), 2, {LONG_MAX_PAUSE});
    ASSERT_TRUE(formed(cluster));
    terminate_cleanly(*cluster[1]);
    EXPECT_TRUE(await("n1 says left", [&] { return cluster[0]->status_of("n2") == "left"; }));
    EXPECT_FALSE(cluster[0]->reported("dead", "n2"));
    terminate_cleanly(*cluster[0]);
}

/* The keys take about eight seconds to send, which is longer than the daemon waits at first. */
TEST_F(Sigterm, WaitsUntilLatestKeysAreDelivered)
{
    const std::string value(900, 'v');
    Cluster cluster =
        start_cluster(net(), 2, {LONG_MAX_PAUSE, "--protocol.state_bandwidth_limit=20KB"});
    ASSERT_TRUE(formed(cluster));
    for (int i = 1; i <= 180; i++)
        ASSERT_EQ(cluster[1]->run_cli({"kv", "set", std::to_string(i), value})->wait_exit(), 0);
    cluster[1]->process().signal(SIGTERM);
    EXPECT_EQ(cluster[1]->process().wait_exit(70), 0);
    /* Anti-entropy sends the very last key ahead of the others. */
    EXPECT_EQ(cluster[0]->run_cli({"kv", "get", "n2", "179"})->wait_exit(), 0);
}

TEST_F(Sigterm, StopsNodeCleanlyIfSentTwice)
{
    Cluster cluster = start_cluster(net(), 2);
    ASSERT_TRUE(formed(cluster));
    cluster[1]->process().signal(SIGTERM);
    terminate_cleanly(*cluster[1]);
}

TEST_F(Sigterm, StopsMemberWhoseLinkIsDown)
{
    Cluster cluster = start_cluster(net(), 2);
    ASSERT_TRUE(formed(cluster));
    net().bash("ip -n ${LAB}sw link set p2 down");
    terminate_cleanly(*cluster[1]);
}
} // namespace
} // namespace lab
