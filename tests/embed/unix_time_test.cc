/* SPDX-License-Identifier: BSD-3-Clause */
#include <starling/state.h>

#include <gtest/gtest.h>

#include "tests/embed/keys.h"
#include "tests/embed/network.h"

/* Simulates a host that gets the time from NTP after the node has started. */
TEST(EmbeddedClock, UnixTimeCanBeCorrectedAfterStart)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.options.unix_time_ns = 1000000000; /* 1970 */
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
    const uint64_t id = sl_node_member_id(a.node, "b");
    int64_t load;
    ASSERT_EQ(0, SetNumber(b.node, network.now_ns, "load", 7, 0));
    EXPECT_TRUE(network.Until([&] { return GetNumber(a.node, id, "load", &load) == 0; }));
    const uint64_t unix_time_ns = b.options.unix_time_ns + network.now_ns;
    ASSERT_EQ(0, sl_node_set_unix_time(a.node, network.now_ns, unix_time_ns));
    ASSERT_EQ(0, sl_node_send_event(a.node, network.now_ns, "now", "", 0));
    EXPECT_EQ(unix_time_ns / 1000000000, a.events.back().time_ns / 1000000000);
}
