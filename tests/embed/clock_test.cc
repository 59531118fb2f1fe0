/* SPDX-License-Identifier: BSD-3-Clause */
/* How a node uses the monotonic time and Unix time that the application supplies. */
#include <starling/state.h>

#include <gtest/gtest.h>

#include "tests/embed/keys.h"
#include "tests/embed/network.h"

static const uint64_t MS = 1000000;

TEST(EmbeddedClock, EventsCarryUnixTime)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    const uint64_t zero_ns = a.options.unix_time_ns - network.now_ns;
    a.Start();
    network.Run(5000);
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Count(SL_EVENT_MEMBER_ALIVE, "b") == 1; }));
    EXPECT_EQ(zero_ns + network.now_ns, a.events.back().time_ns);
}

/* This happens if both come from CLOCK_REALTIME and the Unix time is read first. */
TEST(EmbeddedClock, KeyTtlWorksIfMonotonicTimeExceedsUnixTime)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    network.now_ns = a.options.unix_time_ns + 1;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return b.Sees(a); }));
    const uint64_t id = sl_node_member_id(b.node, "a");
    int64_t load = 0;
    ASSERT_EQ(0, SetNumber(a.node, network.now_ns, "load", 7, 1000 * MS));
    EXPECT_TRUE(network.Until([&] { return GetNumber(b.node, id, "load", &load) == 0; }));
    network.Run(1500);
    EXPECT_EQ(-ENOENT, GetNumber(b.node, id, "load", &load));
}

TEST(EmbeddedClock, IgnoresBackwardStep)
{
    Network network;
    auto hosts = Cluster(network, 1);
    struct sl_node *node = hosts[0]->node;
    const uint64_t id = sl_node_member_id(node, "a");
    int64_t load = 0;
    ASSERT_EQ(0, SetNumber(node, network.now_ns, "load", 7, 500 * MS));
    EXPECT_EQ(0, GetNumber(node, id, "load", &load));
    network.Run(1000);
    EXPECT_EQ(-ENOENT, GetNumber(node, id, "load", &load));
    sl_node_poll(node, network.now_ns - 900 * MS);
    EXPECT_EQ(-ENOENT, GetNumber(node, id, "load", &load)) << "the key must stay expired";
}

TEST(EmbeddedClock, PauseBelowMaxPauseIsNotFatal)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    for (Host *host : {&a, &b, &c}) {
        static const char *const settings[] = {"max_pause=1s", nullptr};
        host->options.settings = settings;
        host->Start({&a});
    }
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(c) && c.Sees(b); }));
    network.blocked_links = {{&a, &b}, {&b, &a}, {&c, &b}, {&b, &c}};
    network.Run(900);
    network.blocked_links.clear();
    network.Run(3000);
    EXPECT_EQ(1u, a.Count(SL_EVENT_MEMBER_SUSPECT, "b")) << "it was noticed";
    EXPECT_EQ(0u, a.Count(SL_EVENT_MEMBER_DEAD, "b") + c.Count(SL_EVENT_MEMBER_DEAD, "b"));
}
