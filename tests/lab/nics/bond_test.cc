/* SPDX-License-Identifier: BSD-3-Clause */
/* DPDK's bonding driver over two tap devices, against lag_switch.py; and the size of mbuf pools. */
#include <rte_version.h>

#include "tests/lab/nics/model_fixture.h"

namespace lab
{
namespace
{
class NicBond : public ModelNic
{
  protected:
    static constexpr int ACTIVE_BACKUP = 1, LACP = 4;

    /* Starts a node whose port in `section` is a bond, and connects its members to `uplink`. */
    void start_on_bond(Node &node, int mode, const std::string &traits = "",
                       const std::string &section = "port", const std::string &uplink = "eth0")
    {
        const std::string member =
            RTE_VERSION < RTE_VERSION_NUM(23, 11, 0, 0) ? ",slave=net_tap" : ",member=net_tap";
        start_with_model(node, traits,
                         {"--" + section + ".device=vdev:net_bonding0,mode=" +
                              std::to_string(mode) + member + "0" + member + "1",
                          "--eal.args=--vdev=net_tap0,iface=tap0 --vdev=net_tap1,iface=tap1",
                          "--security.sandbox=no"});
        ASSERT_TRUE(await("the node starts", [&] { return !node.phase().empty(); }));
        const std::string script = SL_SOURCE_ROOT "/tests/lab/nics/lag_switch.py";
        lag.emplace(net().inside(
            "1", {"python3", script, mode == LACP ? "lacp" : "static", uplink, "tap0", "tap1"}));
    }

    /* Waits until the switch prints this line once more. */
    testing::AssertionResult switch_prints(const std::string &line)
    {
        const size_t from = lag->out().size();
        return await("the switch prints " + line,
                     [&] { return lag->out().find(line, from) != std::string::npos; });
    }

    void expect_survives_member_failures(const std::string &address)
    {
        for (const std::string member : {"tap0", "tap1"}) {
            ASSERT_TRUE(answers(address));
            ASSERT_EQ(Process(fill_tx_ring(address)).wait_exit(), 0);
            shell("1", "ip link set tap0 up; ip link set " + member + " down");
        }
        EXPECT_TRUE(answers(address));
    }

    std::optional<Process> lag;
};

TEST_F(NicBond, IdleLacpBondKeepsSendingLacpdus)
{
    Node node(net(), 1);
    start_on_bond(node, LACP);
    ASSERT_TRUE(switch_prints("forwards"));
    for (int i = 0; i < 3; i++)
        ASSERT_TRUE(switch_prints("tap0 LACPDU"));
}

TEST_F(NicBond, LacpBondAnswersArpThroughMemberFailureAndReturn)
{
    Node node(net(), 1);
    start_on_bond(node, LACP);
    expect_survives_member_failures("10.77.0.1");
}

TEST_F(NicBond, ActiveBackupBondOnSecondPlaneHasMbufsForBothMembers)
{
    net().bash("lab_second_plane");
    shell("3", "ip address add 10.79.0.3/24 dev eth1");
    Node node(net(), 1, "udp", "af_packet");
    start_on_bond(node, ACTIVE_BACKUP, "", "port.b", "eth1");
    expect_survives_member_failures("10.79.0.1");
    stop(node);
}

TEST_F(NicBond, ResetOfMemberCountsAsResetOfBond)
{
    Node node(net(), 1);
    start_on_bond(node, ACTIVE_BACKUP, "member-reset");
    shell("1", "ip link set tap1 down");
    EXPECT_EQ(node.process().wait_exit(), 1);
    EXPECT_TRUE(has_logged(node, "the device was reset"));
}

using NicPool = ModelNic;

TEST_F(NicPool, CoversBothRxRingsOfVmxnet3)
{
    Node node(net(), 1);
    start_on_nic(node, "vmxnet3 rx-rings=2", {"--port.rx_descriptors=4096"});
    EXPECT_TRUE(answers("10.77.0.1"));
}

TEST_F(NicPool, ExhaustionRaisesAlarmAndSmallerRingsCureIt)
{
    Node node(net(), 1);
    start_on_nic(node, "rx-rings=3");
    ASSERT_TRUE(answers("10.77.0.1"));
    {
        const Process pings(fill_tx_ring("10.77.0.1"));
        ASSERT_TRUE(node.await_output({"info"}, "port.rx_descriptors"));
    }
    stop(node);
    start_on_nic(node, "rx-rings=3", {"--port.rx_descriptors=512", "--port.tx_descriptors=512"});
    ASSERT_TRUE(answers("10.77.0.1"));
    EXPECT_EQ(Process(fill_tx_ring("10.77.0.1")).wait_exit(), 0);
    EXPECT_FALSE(has_logged(node, "out of packet buffers"));
}
} // namespace
} // namespace lab
