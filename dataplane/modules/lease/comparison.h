/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "dataplane/modules/lease/owner_mgr.h"

__BEGIN_DECLS

/*
 * Publish this node's failover settings, and raise an alarm for voters and candidates whose
 * settings differ. Call once per second on the control thread. Return a group that this node is a
 * candidate for and whose owner has other addresses, or NULL.
 */
const struct sl_group_config *sl_failover_compare_settings(const struct sl_owner_mgr *mgr,
                                                           const struct sl_node_access *node);

__END_DECLS
