/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes that poll an interface which the kernel uses, too. */
#include <signal.h>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
const std::string EXCLUSIVE = "--port.device=af_xdp:eth0",
                  SHARED = "--port.device=af_xdp:eth0,shared";

class SharedInterface : public LabTest
{
  protected:
    /* The kernels have 10.77.0.101 and fd77::101, 10.77.0.102 and fd77::102, and so on. */
    void prepare() override
    {
        build(3);
        net().bash("for n in 1 2 3; do\n"
                   "    lab_quietly \"$LAB$n\" sysctl -w net.ipv6.conf.eth0.disable_ipv6=0\n"
                   "    ip -n \"$LAB$n\" address add 10.77.0.10$n/24 dev eth0\n"
                   "    ip -n \"$LAB$n\" address add fd77::10$n/64 dev eth0 nodad\n"
                   "done");
    }

    static Flags over_ipv6(int address)
    {
        return {SHARED,
                "--port.address=", "--port.address6=fd77::" + std::to_string(address) + "/64",
                "--join.seeds=fd77::1"};
    }

    testing::AssertionResult replies_to_ping(const std::string &from, const std::string &address)
    {
        return await(address + " answers the kernel of " + from, [&] {
            return Process(net().inside(from, {"ping", "-c", "1", "-W", "1", address}))
                       .wait_exit() == 0;
        });
    }

    std::string interface_of(const std::string &number)
    {
        return run({"ip", "-n", net().name_of(number), "link", "show", "eth0"});
    }
};

TEST_F(SharedInterface, KernelAndNodeAddressesAreBothReachable)
{
    for (bool is_v6 : {false, true}) {
        Cluster cluster;
        for (int number : {1, 2}) {
            cluster.push_back(std::make_unique<Node>(net(), number));
            cluster.back()->start(is_v6 ? over_ipv6(number) : Flags{SHARED});
        }
        EXPECT_TRUE(formed(cluster));
        for (const char *address : {"10.77.0.102", "fd77::102", is_v6 ? "fd77::2" : "10.77.0.2"})
            EXPECT_TRUE(replies_to_ping("1", address));
        for (auto &node : cluster) {
            node->process().signal(SIGTERM);
            node->expect_clean_exit();
        }
    }
}

TEST_F(SharedInterface, CleanExitAfterCrashRemovesXdpProgram)
{
    Node node(net(), 1);
    for (int i = 0; i < 2; i++) {
        node.start({SHARED});
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << node.process().err();
        node.crash();
        EXPECT_NE(interface_of("1").find("starling_share"), std::string::npos);
        EXPECT_TRUE(replies_to_ping("1", "10.77.0.102"));
    }
    net().bash("ip -n ${LAB}1 address flush dev eth0"); /* required for exclusive mode */
    for (const std::string &spec : {EXCLUSIVE, SHARED}) {
        node.start({spec});
        ASSERT_TRUE(await("it is up", [&] { return node.phase() != ""; })) << node.process().err();
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
        EXPECT_EQ(interface_of("1").find("prog/xdp"), std::string::npos) << interface_of("1");
    }
}

TEST_F(SharedInterface, ExclusiveModeRejectsInterfaceWithHostAddress)
{
    Node node(net(), 1);
    for (const std::string address : {"10.77.0.101", "fd77::101"}) {
        node.start({EXCLUSIVE});
        EXPECT_EQ(node.process().wait_exit(), 1);
        EXPECT_TRUE(node.logs("the kernel has " + address));
        EXPECT_TRUE(node.logs("or af_xdp:eth0,shared"));
        net().bash("ip -n ${LAB}1 address flush dev eth0 to " + address);
    }
    node.start({EXCLUSIVE});
    EXPECT_TRUE(node.logs("is up"));
}

TEST_F(SharedInterface, AddressConflictIsDetected)
{
    for (const Flags &flags : {Flags{SHARED, "--port.address=10.77.0.1/24"}, over_ipv6(1)}) {
        Node first(net(), 1), second(net(), 2);
        first.start(flags);
        ASSERT_TRUE(await("it is up", [&] { return first.phase() != ""; }));
        second.start(flags);
        EXPECT_TRUE(second.logs("02:53:4c:00:00:01 is already using this node's address"));
        EXPECT_TRUE(first.logs("02:53:4c:00:00:02"));
    }
}
} // namespace
} // namespace lab
