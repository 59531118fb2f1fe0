/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects that this node's planes do not match those of most members: they are reversed, or one has
 * a different address family. Runs on the control thread.
 */
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"

__BEGIN_DECLS

/* Raise or clear planes-swapped and config-mismatch. Call this once per second. */
void sl_plane_watch_poll(struct sl_alarms *alarms, const struct sl_node_access *node,
                         const struct sl_member_info *self);

__END_DECLS
