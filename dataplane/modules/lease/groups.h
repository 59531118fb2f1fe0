/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The [group NAME] sections of the configuration, one per failover group. */
#include "dataplane/config/options.h"

__BEGIN_DECLS

/* Return true if `a` and `b` define the same groups in the same order. */
bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b);

/*
 * Give each group of `fresh` the index of the running group that has its name, or else its table or
 * an address. New groups fill the gaps.
 */
void sl_groups_arrange(struct sl_options *fresh, const struct sl_options *running);

/* After sl_groups_arrange(), return false if `fresh` deletes the running group at this index. */
bool sl_group_is_continued(const struct sl_options *fresh, const struct sl_options *running,
                           uint32_t index);

/* Retiring candidates count too. */
bool sl_vip_group_has_candidate(const struct sl_group_config *group, const char *name);

/* Return an interface of the group's VIPs that the host lacks, or NULL. */
const char *sl_vip_group_find_missing_interface(const struct sl_options_group *g);

/* Return the group's address at `index` among those of one family, or NULL. */
const uint8_t *sl_vip_group_address(const struct sl_options_group *g, bool is_v6, uint32_t index);

/* Return how many aliases (lib/host/group_change.h) the group's addresses need. */
uint32_t sl_vip_group_alias_count(const struct sl_options_group *g);

__END_DECLS
