/* SPDX-License-Identifier: BSD-3-Clause */
/* A poll-mode port without a link behaves like a kernel interface without carrier. */
#include "tests/lab/nics/model_fixture.h"

namespace lab
{
namespace
{
using NicLink = ModelNic;

const char *const PAIR = "[failover]\nvoters = n1, n2\nlease_duration = 1s\n"
                         "[group vip]\nrequire_quorum = no\ncandidates = n1, n2\n"
                         "address = 10.77.0.100/24\n";
const char *const ACQUIRED = "this node acquired group";

TEST_F(NicLink, VipGoesToPeerIfItsPortNeverHadLink)
{
    net().bash("lab_second_plane");
    Node node(net(), 1, "af_packet", "udp"), peer(net(), 2, "af_packet", "udp");
    set_cable(node, "down");
    for (Node *each : {&node, &peer}) {
        append_config(*each, PAIR);
        start_on_nic(*each);
    }
    ASSERT_TRUE(node.await_output({"group"}, "no-carrier"));
    EXPECT_NE(node.run_cli({"health", "--check"})->wait_exit(), 0);
    EXPECT_TRUE(answers("10.77.0.100"));
    EXPECT_FALSE(has_logged(node, ACQUIRED));
}

TEST_F(NicLink, NodeWithoutLinkGivesUpVipAndDoesNotTakeItBack)
{
    Node node(net(), 1), peer(net(), 2);
    append_config(node, PAIR);
    append_config(peer, PAIR);
    start_on_nic(node);
    ASSERT_TRUE(node.logs(ACQUIRED));
    start_on_nic(peer);
    ASSERT_TRUE(meet(node, peer));
    set_cable(node, "down");
    ASSERT_TRUE(node.await_output({"group"}, "no-carrier"));
    EXPECT_TRUE(node.logs("this node released group"));
    ASSERT_TRUE(peer.logs(ACQUIRED));
    set_cable(node, "up");
    EXPECT_TRUE(node.await_output({"group"}, "standby"));
    EXPECT_FALSE(has_logged(peer, "this node released group"));
}

TEST_F(NicLink, AddressIsCheckedOnceLateLinkIsUp)
{
    Node node(net(), 1);
    shell("2", "ip address add 10.77.0.1/24 dev eth0");
    set_cable(node, "down");
    start_on_nic(node);
    ASSERT_TRUE(node.await_alarm("link-down"));
    set_cable(node, "up");
    EXPECT_TRUE(node.logs("is already using this node's address"));
}
} // namespace
} // namespace lab
