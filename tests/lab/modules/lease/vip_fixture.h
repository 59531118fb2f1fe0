/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Three real nodes with a VIP, and a client. */
#include <fstream>

#include "tests/lab/fixture/inside.h"

namespace lab
{
inline const std::string V4 = "10.77.0.100", V6 = "fd77::100";
inline const std::string GROUP = "[failover]\nvoters = n1, n2, n3\nlease_duration = 1s\n"
                                 "[group vip]\ncandidates = n1, n2\n"
                                 "address = 10.77.0.100/24\naddress6 = fd77::100/64\n";
inline const std::string CHECK = "checks = c\n[check c]\nscope = group\ncommand = ";
constexpr int CLIENT = 4;

class VipFailover : public LabTest
{
  protected:
    void prepare() override
    {
        build(CLIENT);
        for (int host : {1, 2, CLIENT})
            on(host, "sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0");
        on(CLIENT, "ip address add 10.77.0.4/24 dev eth0");
        on(CLIENT, "ip address add fd77::4/64 dev eth0 nodad");
    }

    void TearDown() override
    {
        cluster.clear();
        EXPECT_TRUE(await("the movers have outlived their nodes' leases", [&] {
            return net().bash("ip netns pids \"${LAB}1\"; ip netns pids \"${LAB}2\"").empty();
        }));
        net().bash("rm -f \"$RUN\"/n?.sick \"$RUN\"/n?.owner");
        LabTest::TearDown();
    }

    std::string on(int host, const std::string &command)
    {
        return net().bash("ip netns exec \"${LAB}" + std::to_string(host) + "\" " + command);
    }

    /* Each @ in `options` expands to a per-node path prefix. */
    void add_node(const std::string &port, std::string options, const Flags &flags = {},
                  const Process::Command &wrapper = {})
    {
        cluster.push_back(
            std::make_unique<Node>(net(), (int)cluster.size() + 1, port, second_port));
        for (size_t at; (at = options.find('@')) != std::string::npos;)
            options.replace(at, 1, run_dir() + "/" + cluster.back()->name);
        std::ofstream(cluster.back()->config, std::ios::app) << group << options;
        cluster.back()->start(flags, wrapper);
    }

    void start(const std::string &port, const std::string &options)
    {
        for (int i = 0; i < 3; i++)
            add_node(port, options);
        ASSERT_TRUE(cluster[2]->await_output({"--json", "group"}, "\"owner\": \"n"));
        ASSERT_TRUE(moves_to(1));
    }

    /* Pings from the client. Returns the number of the host that replies, or 0 if none does. */
    int responding_host(const std::string &address)
    {
        const std::string entry =
            on(CLIENT, "sh -c 'ping -c 1 -W 0.2 " + address + " >/dev/null && ip neigh show " +
                           address + "; :'");
        const size_t at = entry.find("02:53:4c:00:00:0");
        return at == std::string::npos ? 0 : entry[at + 16] - '0';
    }

    testing::AssertionResult serves(int host)
    {
        return await("machine " + std::to_string(host) + " answers for both addresses",
                     [&] { return responding_host(V4) == host && responding_host(V6) == host; });
    }

    testing::AssertionResult moves_to(int host)
    {
        const Process::Command move = {"group", "move", "vip", "n" + std::to_string(host)};
        auto moved = await("the group moves", [&] {
            return cluster[(size_t)host - 1]->run_cli(move)->wait_exit() == 0;
        });
        return moved ? serves(host) : moved;
    }

    /*
     * Gives the client a stale ARP entry, as if it had missed a failover, and waits for the owner
     * to correct it.
     */
    testing::AssertionResult corrects_the_client(int host)
    {
        on(CLIENT, "ip neigh replace " + V4 + " dev eth0 lladdr 02:53:4c:00:00:08 nud stale");
        return await("the owner announces the address again", [&] {
            return on(CLIENT, "ip neigh show " + V4).find("00:0" + std::to_string(host)) !=
                   std::string::npos;
        });
    }

    bool has_address(int host)
    {
        return on(host, "ip address").find("100/") != std::string::npos;
    }

    std::string filters(int host)
    {
        return on(host, "tc filter show dev eth0 ingress");
    }

    testing::AssertionResult await_state_file(const std::string &number)
    {
        return await("n1's file says " + number,
                     [&] { return net().bash("cat \"$RUN/n1.owner\" || :") == number + "\n"; });
    }

    pid_t vip_proc_of(Node &node)
    {
        return std::stoi(
            net().bash("pgrep -P " + std::to_string(node.process().pid()) + " starling-vip"));
    }

    Cluster cluster;
    std::string group = GROUP, second_port; /* for the next node */
};
} // namespace lab
