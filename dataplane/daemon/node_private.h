/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The functions of struct sl_node_access that lie in files of their own. Not for other rooms. */
#include "dataplane/daemon/node.h"

int sl_node_facts(void *context, uint64_t *after, struct sl_fact *out, uint32_t count);
int sl_node_authority(void *context, struct sl_node_authority *out);
/* Says why the authority revoked this node, if it did. info->self must be set. */
void sl_node_explain_revocation(const struct sl_node_context *n, struct sl_node_info *info);
int sl_node_owners(void *context, struct sl_node_owner out[SL_OWNER_GROUPS_MAX]);
int sl_node_move_owner(void *context, const struct sl_node_move *move, sl_command_done_fn done,
                       void *done_context);
