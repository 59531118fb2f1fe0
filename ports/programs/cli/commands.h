/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Table of all `starling` commands, in the order that --help lists them within a group. */
#include "ports/programs/cli/cli.h"

/* Return a command by index, or NULL past the end. Module commands follow the core commands. */
const struct sl_cli_command *sl_cli_command_by_index(size_t index);
