/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The terminal's capabilities. */
#include <stdbool.h>

/* Returns whether the cursor can be moved: not with TERM=dumb or an unknown type. Call it before
 * newterm(), which leaks memory when it fails. */
bool sl_terminal_has_cursor(void);
