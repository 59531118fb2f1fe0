/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* All commands of `starling`, in the order of its help. */
#include "ports/cli/cli.h"

/* Returns NULL after the last. Those of modules (ports/control/modules.h) follow the others. */
const struct sl_cli_command *sl_cli_command_at(size_t index);
