/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "ports/programs/cli/cli.h"

/* Like sl_cli_fetch_info(), but fails if the node is revoked, because members then ignore it. */
int sl_cli_check_revocation(struct sl_cli *cli, struct sl_node_info *info);
