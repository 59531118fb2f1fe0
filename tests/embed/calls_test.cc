/* SPDX-License-Identifier: BSD-3-Clause */
/* API reentrancy, object lifetime, and NULL arguments. */
#include <starling/pool.h>
#include <starling/state.h>

#include <gtest/gtest.h>

#include "tests/embed/invalid_calls.h"
#include "tests/embed/network.h"
#include "tests/embed/pools.h"

/*
 * Applications do this after a name conflict. The three events originate from a received frame, a
 * timer, and an API call.
 */
TEST(EmbeddedCalls, EventCallbackCanDestroyNode)
{
    static uint32_t last;
    for (uint32_t type : {SL_EVENT_MEMBER_ALIVE, SL_EVENT_MEMBER_DEAD, SL_EVENT_USER}) {
        Network network;
        Host a(network, "a", 1), b(network, "b", 2);
        last = type;
        a.options.event = [](void *context, const struct sl_node_event *event) {
            Host *host = static_cast<Host *>(context);
            ASSERT_NE(nullptr, host->node) << "event delivered after destroy";
            if (event->type != last)
                return;
            EXPECT_EQ(0, sl_node_send_event(host->node, 0, "one more event", "", 0));
            host->Kill();
        };
        a.Start();
        b.Start({&a});
        network.Run(1000);
        if (type == SL_EVENT_USER) {
            EXPECT_EQ(0, sl_node_send_event(a.node, network.now_ns, "end", "", 0));
        }
        b.Kill();
        EXPECT_TRUE(network.Until([&] { return a.node == nullptr; })) << type;
    }
}

TEST(EmbeddedCalls, DestroyFailsWhileDeferredFreesArePending)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.HoldMemory();
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    network.Run(1000); /* Let the node retire some memory. */
    EXPECT_EQ(-EBUSY, sl_node_destroy(a.node));
}

TEST(EmbeddedCalls, RejectsCallsFromSendCallback)
{
    static unsigned calls;
    Network network;
    Host a(network, "a", 1);
    a.options.send = [](void *context, const void *, size_t, const struct sl_endpoint *) {
        struct sl_node *node = static_cast<Host *>(context)->node;
        calls++;
        sl_node_poll(node, 0);
        EXPECT_EQ(-EDEADLK, sl_node_leave(node, 0));
        EXPECT_EQ(-EDEADLK, sl_node_set_cluster_keys(node, "", nullptr));
        EXPECT_EQ(-EDEADLK, sl_node_destroy(node));
    };
    ASSERT_EQ(0, sl_node_create(&a.options, network.now_ns, &a.node, nullptr));
    const Host seed(network, "b", 2);
    EXPECT_EQ(0, sl_node_join(a.node, network.now_ns, &seed.endpoint, 1));
    EXPECT_GT(calls, 0u);
}

TEST(EmbeddedCalls, RejectsNullArguments)
{
    Network network;
    auto hosts = Cluster(network, 2);
    struct sl_node *node = hosts[0]->node, *none;
    struct sl_pool *pool;
    EXPECT_EQ(-EINVAL, sl_node_create(nullptr, 0, &none, nullptr));
    EXPECT_EQ(-EINVAL, sl_node_create(&hosts[0]->options, 0, nullptr, nullptr));
    ExpectAllRefused(nullptr, nullptr);
    ASSERT_EQ(0, sl_pool_create(node, nullptr, &pool));
    ASSERT_EQ(1, Refresh(pool));
    ExpectNullRefused(node, pool, sl_node_member_id(node, "b"));
    EXPECT_EQ(0, sl_pool_destroy(pool));
}

TEST(EmbeddedCalls, RejectsDestroyedNodeAndPool)
{
    Network network;
    auto hosts = Cluster(network, 2);
    struct sl_node *node = hosts[0]->node;
    struct sl_pool *pool;
    ASSERT_EQ(0, sl_pool_create(node, nullptr, &pool));
    ASSERT_EQ(1, Refresh(pool));
    hosts[0]->Kill();
    hosts[0]->Start(); /* it may get the same memory */
    EXPECT_EQ(-EBADF, sl_pool_refresh(pool));
    EXPECT_NE(0u, PickFrom(pool, 1).id);
    EXPECT_EQ(0, sl_pool_destroy(pool));
    ExpectAllRefused(node, pool);
}
