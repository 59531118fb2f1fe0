/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* All fast neighbours of a node, sorted by name. */
#include "lib/modules/fastprobe/fast_neighbours.h"
#include "ports/cli/cli.h"

struct sl_neighbour_list {
    uint32_t count;
    struct sl_node_neighbour all[SL_NEAR_MAX];
};

/* Reads all fast neighbours over an open connection. SL_CLI_OK, or an exit code after printing why.
 * *status: 0; -EOPNOTSUPP: the node has no fast neighbours; or another -errno with which it
 * refuses. */
int sl_neighbour_list_fetch(struct sl_cli *cli, struct sl_neighbour_list *neighbours, int *status);
