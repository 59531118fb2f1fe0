/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Load-balancing pools that an agent refreshes in the background (lib/libstarling/pool.c). The
 * caller holds the node's lock.
 */
#include "lib/starling/pool.h"

/**
 * Do a bounded amount of work on refreshing the pool. Return the same values as sl_pool_refresh()
 * does for a pool that the application refreshes itself.
 */
int sl_pool_refresh_step(struct sl_pool *pool);

/** Add a pool to its node's list. sl_pool_destroy() removes it. */
void sl_pool_link_to_node(struct sl_pool *pool);

/** Get the next pool in the node's list, or NULL. */
struct sl_pool *sl_pool_next(const struct sl_pool *pool);
