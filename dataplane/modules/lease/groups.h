/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The [vip NAME] sections of the configuration, one per failover group. */
#include "dataplane/config/options.h"

__BEGIN_DECLS

/* Return true if `a` and `b` define the same groups in the same order. */
bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b);

bool sl_vip_group_has_candidate(const struct sl_owner_group *group, const char *name);

__END_DECLS
