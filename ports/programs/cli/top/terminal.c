/* SPDX-License-Identifier: BSD-3-Clause */
/* This is a separate file because <term.h> defines macros with common names, such as `columns`. */
#include "ports/programs/cli/top/terminal.h"

#include <curses.h>
#include <term.h>
#include <unistd.h>

bool sl_terminal_can_move_cursor(void)
{
    int found;
    if (setupterm(NULL, STDOUT_FILENO, &found) != OK)
        return false;
    bool can_move = tigetstr("cup") != NULL;
    del_curterm(cur_term);
    return can_move;
}
