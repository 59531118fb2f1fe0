/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The [group NAME] sections of the configuration, one per failover group. */
#include "dataplane/config/options.h"

__BEGIN_DECLS

/* Return true if `a` and `b` define the same groups in the same order. */
bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b);

bool sl_vip_group_has_candidate(const struct sl_group_config *group, const char *name);

/* Return the group's address at `index` among those of one family, or NULL. */
const uint8_t *sl_vip_group_address(const struct sl_options_group *g, bool is_v6, uint32_t index);

/* Return how many aliases (lib/failover/lease/aliases.h) the group's addresses need. */
uint32_t sl_vip_group_alias_count(const struct sl_options_group *g);

__END_DECLS
