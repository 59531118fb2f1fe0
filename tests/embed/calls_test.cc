/* SPDX-License-Identifier: BSD-3-Clause */
/* When an embedder may call which function. */
#include <starling/pool.h>
#include <starling/state.h>

#include <gtest/gtest.h>

#include "tests/embed/network.h"

/* Programs do this after CONFLICT_YIELD. The events come from a frame, a timer and a change. */
TEST(EmbeddedCalls, CanBeDestroyedByAnEvent)
{
    static uint32_t last;
    for (uint32_t type : {SL_EVENT_MEMBER_ALIVE, SL_EVENT_MEMBER_DEAD, SL_EVENT_USER}) {
        Network network;
        Host a(network, "a", 1), b(network, "b", 2);
        last = type;
        a.options.event = [](void *context, const struct sl_node_event *event) {
            Host *host = static_cast<Host *>(context);
            ASSERT_NE(nullptr, host->node) << "an event after the end";
            if (event->type != last)
                return;
            EXPECT_EQ(0, sl_node_announce(host->node, 0, "one more event", "", 0));
            host->Kill();
        };
        a.Start();
        b.Start({&a});
        network.Run(1000);
        if (type == SL_EVENT_USER) {
            EXPECT_EQ(0, sl_node_announce(a.node, network.now_ns, "end", "", 0));
        }
        b.Kill();
        EXPECT_TRUE(network.Until([&] { return a.node == nullptr; })) << type;
    }
}

TEST(EmbeddedCalls, RefusesToEndWhileReadersMayHoldItsMemory)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.HoldMemory();
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    network.Run(1000); /* it replaces what it has said of b */
    EXPECT_DEATH(sl_node_destroy(a.node), "wait for sl_retire_done");
}

TEST(EmbeddedCalls, RefusesToBeCalledWhileItSends)
{
    static Network *network;
    Network own;
    network = &own;
    Host a(own, "a", 1);
    a.options.send = [](void *context, const void *, size_t, const struct sl_endpoint *) {
        sl_node_poll(static_cast<Host *>(context)->node, network->now_ns);
    };
    ASSERT_EQ(0, sl_node_create(&a.options, own.now_ns, &a.node, nullptr));
    const Host seed(own, "b", 2);
    EXPECT_DEATH(sl_node_join(a.node, own.now_ns, &seed.endpoint, 1), "may not call the node");
}
