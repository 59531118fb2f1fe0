/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <starling/pool.h>

#include <cerrno>
#include <vector>

#include "tests/embed/sized_struct.h"

/* Runs a pool refresh to completion and returns the result of its last step. */
inline int Refresh(struct sl_pool *pool)
{
    int rc;
    while ((rc = sl_pool_refresh(pool)) == -EINPROGRESS)
        continue;
    return rc;
}

inline unsigned CountOf(const struct sl_pool *pool)
{
    return sl_pool_members(pool, 0, nullptr, 0);
}

inline std::vector<sl_pool_member> MembersOf(const struct sl_pool *pool)
{
    std::vector<sl_pool_member> members(CountOf(pool), Sized<sl_pool_member>());
    sl_pool_members(pool, 0, members.data(), (unsigned)members.size());
    return members;
}

/* These return a member with the ID 0 if there is none. */
inline sl_pool_member PickFrom(const struct sl_pool *pool, uint64_t hash)
{
    auto member = Sized<sl_pool_member>();
    sl_pool_pick(pool, hash, &member, 1);
    return member;
}

inline sl_pool_member FindIn(const struct sl_pool *pool, const sl_endpoint *address)
{
    auto member = Sized<sl_pool_member>();
    sl_pool_find(pool, address, &member);
    return member;
}

inline int CreatePool(sl_node *node, sl_pool **pool, const char *tag, bool include_self = false)
{
    auto options = Sized<sl_pool_options>();
    options.tag = tag;
    options.include_self = include_self;
    return sl_pool_create(node, &options, pool);
}
