/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What the node shows of its groups, and what is wrong with them. Control thread. */
#include "dataplane/modules/lease/owner_keeper.h"

/* These two are the functions `owners` and `move` of struct sl_node_access. */
int sl_owner_report_list(const struct sl_owner_keeper *keeper,
                         struct sl_node_owner out[SL_OWNER_GROUPS_MAX]);
int sl_owner_report_move(const struct sl_owner_keeper *keeper, const struct sl_node_move *move,
                         sl_command_done_fn done, void *done_context);

/* Raises and clears the troubles of the groups. */
void sl_owner_report_troubles(struct sl_owner_keeper *keeper);
