/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Says when this node's facts are stale, and when the authority has revoked the node itself.
 * Control thread. */
#include "dataplane/monitor/alarms.h"

__BEGIN_DECLS

/* Call it once a second. */
void sl_authority_watch_poll(struct sl_alarms *alarms, const struct sl_node_access *node);

__END_DECLS
