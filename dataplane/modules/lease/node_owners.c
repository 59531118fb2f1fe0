/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives ports access to the groups. */
#include "dataplane/daemon/node_private.h"
#include "dataplane/modules/lease/owner_keeper.h"

int sl_node_owners(void *context, struct sl_node_owner out[SL_OWNER_GROUPS_MAX])
{
    const struct sl_node_context *n = context;
    return sl_owner_report_list(n->owners, out);
}

int sl_node_move_owner(void *context, const struct sl_node_move *move, sl_command_done_fn done,
                       void *done_context)
{
    const struct sl_node_context *n = context;
    return sl_owner_report_move(n->owners, move, done, done_context);
}
