/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes of an embedder in two networks. */
#include <gtest/gtest.h>
#include <starling/members.h>

#include "tests/embed/network.h"

namespace
{
TEST(Planes, AMemberIsUpInThePlaneThatWorks)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    for (Host *host : {&a, &b}) {
        host->options.second = host->endpoint;
        host->options.second.ip[12] = 198;
        host->options.second.plane = 1;
    }
    a.Start();
    b.Start({&a});
    network.Run(1000);
    const uint64_t id = sl_node_member_id(a.node, "b");
    EXPECT_TRUE(sl_node_is_up_in(a.node, id, 0) && sl_node_is_up_in(a.node, id, 1));
    network.is_plane_cut[0] = true;
    network.Run(1000);
    sl_member member;
    ASSERT_TRUE(sl_node_member(a.node, id, &member));
    EXPECT_TRUE(sl_endpoint_equal(&member.second, &b.options.second));
    EXPECT_TRUE(member.is_up && !member.is_up_in[0] && member.is_up_in[1]);
    EXPECT_EQ(a.events.back().type, SL_EVENT_PLANE_DOWN);
    EXPECT_EQ(a.events.back().detail, "a");
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_SUSPECT, "b"), 0u);
    EXPECT_EQ(sl_node_set_link(a.node, network.now_ns, 1, false), 0);
    EXPECT_FALSE(sl_node_is_up_in(a.node, id, 1));
    EXPECT_EQ(sl_node_set_link(a.node, network.now_ns, 2, false), -EINVAL);
}

TEST(Planes, ANodeWithOneHasNoSecond)
{
    Network network;
    auto hosts = Cluster(network, 2);
    const uint64_t id = sl_node_member_id(hosts[0]->node, "b");
    EXPECT_TRUE(sl_node_is_up_in(hosts[0]->node, id, 0));
    EXPECT_FALSE(sl_node_is_up_in(hosts[0]->node, id, 1));
    EXPECT_EQ(sl_node_set_link(hosts[0]->node, network.now_ns, 0, false), -EINVAL);
}
} // namespace
