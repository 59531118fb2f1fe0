/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* All BFD sessions of a node, read page by page. */
#include <stddef.h>

#include "ports/cli/cli.h"

struct sl_bfd_list {
    struct sl_node_bfd *all; /* the caller frees it */
    size_t count, room;
};

/* Reads all sessions over an open connection. SL_CLI_OK, or an exit code after printing why.
 * *status: 0; -EOPNOTSUPP: the node speaks no BFD; or another -errno with which it refuses. */
int sl_bfd_list_fetch(struct sl_cli *cli, struct sl_bfd_list *sessions, int *status);

/* Returns a state's name, such as "up". */
const char *sl_bfd_state_text(uint8_t state);
