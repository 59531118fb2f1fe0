/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Fixture for nodes that share the host's NIC and address (port.device = udp). */
#include <unistd.h>

#include "tests/lab/fixture/node.h"

namespace lab
{
class HostNetwork : public LabTest
{
  protected:
    static constexpr int NODES = 3;

    void prepare() override
    {
        build(NODES);
    }

    void address(int host, const std::string &what)
    {
        net().bash("ip -n \"${LAB}" + std::to_string(host) + "\" address " + what + " dev eth0");
    }

    /* Returns a command prefix that makes the host name "seed" resolve to `address`. */
    Process::Command with_seed_at(const std::string &address)
    {
        const std::string hosts = run_dir() + "/hosts";
        net().bash("echo '" + address + " seed' >" + hosts);
        return {"sh", "-c", "mount --bind " + hosts + " /etc/hosts && exec \"$@\"", "sh"};
    }

    void TearDown() override
    {
        unlink((run_dir() + "/hosts").c_str());
        LabTest::TearDown();
    }

    /* Adds an interface with the default route and an address that other hosts cannot reach. */
    void add_default_uplink(int host, const std::string &address, const std::string &router)
    {
        net().bash(
            "in=\"ip netns exec ${LAB}" + std::to_string(host) + "\"\n" +
            "$in ip link add out type veth peer name host\n"
            "$in sysctl -qw net.ipv6.conf.out.disable_ipv6=0 net.ipv6.conf.out.accept_dad=0\n"
            "$in ip link set host up; $in ip link set out up\n"
            "$in ip address add " +
            address +
            " dev out\n"
            "$in ip route add default via " +
            router);
    }

    static testing::AssertionResult is_at(const Node &observer, const std::string &name,
                                          const std::string &address)
    {
        return await(observer.name + " sees " + name + " at " + address, [&] {
            auto all = observer.members();
            return all[name].status == "alive" && all[name].address == address + ":7947";
        });
    }
};
} // namespace lab
