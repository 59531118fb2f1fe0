/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Calls the node and pool APIs with invalid arguments. */
#include <starling/burst.h>
#include <starling/members.h>
#include <starling/pool.h>
#include <starling/state.h>

#include <gtest/gtest.h>

#include "tests/embed/pools.h"
#include "tests/embed/sized_struct.h"

/* Expect every call to fail on a node and pool that are NULL or destroyed. */
inline void ExpectAllRefused(struct sl_node *node, struct sl_pool *pool)
{
    const uint8_t ip[4] = {192, 0, 2, 9};
    const struct sl_endpoint at = sl_endpoint_v4(ip, SL_UDP_PORT);
    auto picked = Sized<sl_pool_member>();
    auto event = Sized<sl_node_event>();
    struct sl_pool *made;
    auto member = Sized<sl_member>();
    auto counter = Sized<sl_counter>();
    uint8_t frame[SL_FRAME_BYTES] = {};
    sl_node_receive(node, 0, frame, 100, sizeof(frame), &at);
    for (int rc :
         {sl_node_join(node, 0, &at, 1), sl_node_leave(node, 0), sl_node_set_unix_time(node, 0, 0),
          sl_node_set_cluster_keys(node, "", nullptr), sl_node_set(node, 0, "k", 1, "v", 1, 0),
          sl_node_delete(node, 0, "k", 1), sl_node_write_burst(node, 0, nullptr, 0),
          sl_node_lookup_burst(node, nullptr, 0), sl_node_get(node, 1, "k", 1, frame, 1),
          sl_node_send_event(node, 0, "e", "", 0), sl_pool_create(node, nullptr, &made),
          sl_node_members(node, 0, &member, 1), sl_node_counters(node, &counter, 1),
          sl_node_list_keys(node, 1, 0, nullptr, 0), sl_pool_members(pool, 0, &picked, 1),
          sl_pool_refresh(pool), sl_pool_pick(pool, 1, &picked, 1),
          sl_node_next_event(node, &event), sl_pool_restore(pool, nullptr, 0)})
        EXPECT_EQ(-EBADF, rc);
    EXPECT_EQ(UINT64_MAX, sl_node_poll(node, 0) & sl_node_deadline(node));
    EXPECT_FALSE(sl_node_is_up(node, 1) || sl_node_is_revoked(node, 1) ||
                 sl_node_member(node, 1, &member) || sl_node_member_id(node, "a") ||
                 sl_node_view_version(node));
    EXPECT_FALSE(sl_pool_find(pool, &at, &picked) || sl_pool_is_outgrown(pool) ||
                 sl_pool_is_held(pool));
    EXPECT_EQ(pool == nullptr ? 0 : -EBADF, sl_pool_destroy(pool));
    EXPECT_EQ(node == nullptr ? 0 : -EBADF, sl_node_destroy(node));
}

/* Expect NULL arguments to be rejected. The node must be valid, and `id` the pool's only member. */
inline void ExpectNullRefused(struct sl_node *node, struct sl_pool *pool, uint64_t id)
{
    const struct sl_endpoint at = {};
    uint8_t frame[SL_FRAME_BYTES] = {};
    sl_node_receive(node, 0, nullptr, 100, sizeof(frame), &at);
    sl_node_receive(node, 0, frame, 100, sizeof(frame), nullptr);
    for (int rc :
         {sl_node_join(node, 0, nullptr, 1), sl_node_set_cluster_keys(node, nullptr, nullptr),
          sl_node_set_certificate(node, nullptr, nullptr),
          sl_node_set_certificate(node, "", nullptr), sl_node_set(node, 0, nullptr, 1, "v", 1, 0),
          sl_node_set(node, 0, "k", 1, nullptr, 1, 0), sl_node_delete(node, 0, nullptr, 1),
          sl_node_get(node, id, nullptr, 1, frame, 1), sl_node_get(node, id, "k", 1, nullptr, 1),
          sl_node_send_event(node, 0, nullptr, "", 0), sl_node_send_event(node, 0, "e", nullptr, 1),
          sl_pool_create(node, nullptr, nullptr), sl_pool_restore(pool, nullptr, 1),
          sl_node_members(node, 0, nullptr, 1), sl_node_counters(node, nullptr, 1),
          sl_node_list_keys(node, id, 0, nullptr, 1), sl_pool_members(pool, 0, nullptr, 1),
          sl_pool_pick(pool, 1, nullptr, 1)})
        EXPECT_EQ(-EINVAL, rc);
    EXPECT_FALSE(sl_node_member(node, id, nullptr) || sl_node_member_id(node, nullptr) ||
                 sl_pool_find(pool, nullptr, nullptr));
    EXPECT_EQ(id, PickFrom(pool, 1).id);
}
