/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Thin wrapper around ncurses for all screen output. Use it only from the UI thread. */
#include <stdint.h>

#include "ports/programs/cli/top/roster.h"

/* Text styles. Color never carries information that the text lacks, so monochrome works too. */
enum sl_style {
    SL_STYLE_PLAIN,
    SL_STYLE_BOLD,
    SL_STYLE_REVERSE, /* reverse video, for headings and the selected member */
    SL_STYLE_OK,      /* green */
    SL_STYLE_WARNING,
    SL_STYLE_ERROR,
    SL_STYLE_COUNT
};

/*
 * Initialize ncurses. Returns 0, -ENOTTY if stdin or stdout is not a terminal, or -EINVAL if the
 * terminal type is unknown or lacks cursor addressing.
 */
int sl_screen_open(void);
void sl_screen_close(void);

int sl_screen_rows(void);
int sl_screen_columns(void);

void sl_screen_clear(void);
void sl_screen_refresh(void);

/* Sanitize text and draw it in `width` columns, truncated or padded, and clipped to the screen. */
void sl_screen_draw_text(int row, int column, int width, enum sl_style style, const char *text);

/* Works like sl_screen_draw_text(), for text that is already sanitized. */
void sl_screen_draw_sanitized_text(int row, int column, int width, enum sl_style style,
                                   const char *text);

/* Draw word-wrapped text in at most `rows` lines. Returns the number of lines used. */
int sl_screen_draw_wrapped_text(int row, int rows, enum sl_style style, const char *text);
