/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Terminal capability check (terminfo). */

/*
 * Return true if the terminal supports cursor addressing, unlike TERM=dumb or an unknown type. Call
 * this before newterm(), which leaks memory on failure.
 */
bool sl_terminal_can_move_cursor(void);
