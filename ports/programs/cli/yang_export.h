/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "ports/programs/cli/cli.h"

/* Print the node's state as RFC 7951 JSON. Returns an exit code. */
int sl_cli_print_yang(struct sl_cli *cli);
