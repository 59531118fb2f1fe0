/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The terminal, by ncurses. All text that is shown goes through this file. Only the calling thread
 * may use it. */
#include <stdbool.h>
#include <stdint.h>

#include "ports/cli/top/roster.h"

/* On a terminal without colors, each look either still differs from plain text, or only repeats
 * what the words say. */
enum sl_look {
    SL_LOOK_PLAIN,
    SL_LOOK_STRONG,
    SL_LOOK_BAR,  /* headings, and the member that is chosen */
    SL_LOOK_GOOD, /* this and the next two are only colors */
    SL_LOOK_DOUBT,
    SL_LOOK_BAD,
    SL_LOOKS
};

/* Takes over the terminal. 0; -ENOTTY: there is none; -EINVAL: its type is not known,
 * or its cursor cannot be moved. */
int sl_screen_open(void);
void sl_screen_close(void);

int sl_screen_rows(void);
int sl_screen_columns(void);

void sl_screen_clear(void);
void sl_screen_show(void); /* sends what changed */

/* Writes text into `width` columns, cut or filled with blanks. Unsafe characters are escaped. What
 * lies outside the screen is left out. */
void sl_screen_put(int row, int column, int width, enum sl_look look, const char *text);

/* Works like sl_screen_put(), for text that is already sanitized. */
void sl_screen_put_safe(int row, int column, int width, enum sl_look look, const char *text);

/* Writes a paragraph in up to `rows` lines, broken at blanks. Returns the lines that it took. */
int sl_screen_wrap(int row, int rows, enum sl_look look, const char *text);
