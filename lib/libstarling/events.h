/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "lib/gossip/feed/feed.h"
#include "lib/starling/node.h"

/** Like sl_node_next_event(), but for any reader of the feed. */
int sl_node_read_event(const struct sl_node *node, struct sl_feed_reader *reader,
                       struct sl_node_event *event);
