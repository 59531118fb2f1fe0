/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decides who may pull a log from another zone, so that a repair enters each zone once, like the
 * tree. A log's *gateway* in a zone is the member that most closely precedes its writer's ID. The
 * others pull from it, or from each other. Engine thread only.
 */
#include "lib/gossip/log/transmit.h"

__BEGIN_DECLS

/* Keep pulls within this zone for a while, because the tree has just delivered this version. */
void sl_gateway_await_tree(const struct sl_engine *e, struct sl_log *log, uint64_t version);

/* The same for one pull, because it is new, or a member of this zone has supplied entries. */
void sl_gateway_await_zone(const struct sl_engine *e, struct sl_log *log);

/*
 * Return the peer to ask for a log in place of `slot`, or SL_SLOT_NONE if this node must wait.
 * `has_failed` is true unless the last source is making progress. The overlay must be complete.
 */
uint32_t sl_gateway_redirect(struct sl_engine *e, const struct sl_log *log, uint32_t slot,
                             bool has_failed);

__END_DECLS
