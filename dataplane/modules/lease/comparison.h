/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "dataplane/modules/lease/owner_mgr.h"

__BEGIN_DECLS

/* Publishes this node's witnesses and groups, and raises an alarm for each node that its file
 * names and that has others. Call it once a second. Control thread. */
void sl_owner_compare(const struct sl_owner_mgr *mgr, const struct sl_node_access *node);

__END_DECLS
