/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* `starling keyring list`. */
#include "ports/cli/cli.h"

/* Returns the exit code. */
int sl_keyring_show(struct sl_cli *cli);

/* Before a rotation: names the members that are away, and says what becomes of them. */
int sl_keyring_show_away(struct sl_cli *cli);
