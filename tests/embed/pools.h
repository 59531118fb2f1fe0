/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <starling/pool.h>

#include <cerrno>

/* Does all steps of a refresh, and returns the result of the last one. */
inline int Refresh(struct sl_pool *pool)
{
    int rc;
    while ((rc = sl_pool_refresh(pool)) == -EINPROGRESS)
        continue;
    return rc;
}

inline unsigned CountOf(const struct sl_pool *pool)
{
    unsigned count;
    sl_pool_members(pool, &count);
    return count;
}
