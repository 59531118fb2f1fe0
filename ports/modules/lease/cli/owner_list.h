/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* All groups of a node, in the order of its configuration. */
#include "ports/cli/cli.h"

struct sl_owner_list {
    uint32_t count;
    struct sl_node_owner all[SL_OWNER_GROUPS_MAX];
};

/* Reads all groups over an open connection. SL_CLI_OK, or an exit code after printing why. *status:
 * 0; -EOPNOTSUPP: the node has no groups; or another -errno with which it refuses. */
int sl_owner_list_fetch(struct sl_cli *cli, struct sl_owner_list *owners, int *status);
