/* SPDX-License-Identifier: BSD-3-Clause */
#include <starling/event.h>

#include <gtest/gtest.h>

#include "lib/host/event_types.h"
#include "tests/embed/network.h"

TEST(EmbeddedEvent, UnknownTypeIsNamedUnknown)
{
    EXPECT_STREQ("alive", sl_event_name(SL_EVENT_MEMBER_ALIVE));
    EXPECT_STREQ("unknown", sl_event_name(SL_EVENT_COUNT));
    EXPECT_STREQ("unknown", sl_event_name(UINT32_MAX));
}

TEST(EmbeddedEvent, DeathEventCarriesGenerationAndOldAndNewStatus)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.options.event = nullptr;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    b.Kill();
    auto event = Sized<sl_node_event>();
    ASSERT_TRUE(network.Until([&] {
        if (sl_node_next_event(a.node, &event) != 0)
            return false;
        EXPECT_STREQ(event.is_self ? "a" : "b", event.name) << sl_event_name(event.type);
        return event.type == SL_EVENT_MEMBER_DEAD;
    }));
    auto member = Sized<sl_member>();
    ASSERT_TRUE(sl_node_member(a.node, event.id, &member));
    EXPECT_EQ(member.generation, event.generation);
    EXPECT_STREQ("suspect", sl_liveness_name(event.previous_status));
    EXPECT_STREQ("dead", sl_liveness_name(event.status));
}

TEST(EmbeddedEvent, InvalidSizeIsRejectedAndKeepsEventQueued)
{
    Network network;
    Host a(network, "a", 1);
    a.options.event = nullptr;
    a.Start();
    sl_node_event event = {};
    for (size_t size : {size_t{0}, sizeof(event) - 8, sizeof(event) + 8}) {
        event.size_bytes = size;
        EXPECT_EQ(-EINVAL, sl_node_next_event(a.node, &event));
    }
    event.size_bytes = sizeof(event);
    ASSERT_EQ(0, sl_node_next_event(a.node, &event));
    EXPECT_EQ(1u, event.sequence);
}
