/* SPDX-License-Identifier: BSD-3-Clause */
/* ncurses output. */
#include "ports/programs/cli/top/screen.h"

#include <curses.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/programs/cli/text.h"
#include "ports/programs/cli/top/terminal.h"

#define ESCAPE_MS 100 /* time to wait for the rest of an escape sequence after ESC */

static SCREEN *terminal;
static chtype styles[SL_STYLE_COUNT];

static void init_styles(void)
{
    const char *no_color = getenv("NO_COLOR");
    styles[SL_STYLE_BOLD] = A_BOLD;
    styles[SL_STYLE_REVERSE] = A_REVERSE;
    if (!has_colors() || (no_color != NULL && no_color[0] != '\0'))
        return;
    static const short colors[SL_STYLE_COUNT] = {[SL_STYLE_OK] = COLOR_GREEN,
                                                 [SL_STYLE_WARNING] = COLOR_YELLOW,
                                                 [SL_STYLE_ERROR] = COLOR_RED};
    start_color();
    use_default_colors();
    for (short style = SL_STYLE_OK; style < SL_STYLE_COUNT; style++) {
        init_pair(style, colors[style], -1);
        styles[style] = (chtype)COLOR_PAIR(style);
    }
}

int sl_screen_open(void)
{
    if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
        return -ENOTTY;
    if (!sl_terminal_can_move_cursor() || (terminal = newterm(NULL, stdout, stdin)) == NULL)
        return -EINVAL;
    set_escdelay(ESCAPE_MS);
    cbreak();
    noecho();
    nonl();
    curs_set(0);
    keypad(stdscr, TRUE);
    nodelay(stdscr, TRUE);
    init_styles();
    return 0;
}

void sl_screen_close(void)
{
    endwin();
    delscreen(terminal);
}

int sl_screen_rows(void)
{
    return getmaxy(stdscr);
}

int sl_screen_columns(void)
{
    return getmaxx(stdscr);
}

void sl_screen_clear(void)
{
    erase();
}

void sl_screen_refresh(void)
{
    refresh();
}

void sl_screen_draw_sanitized_text(int row, int column, int width, enum sl_style style,
                                   const char *text)
{
    int available = sl_screen_columns() - column;
    uint32_t used = 0;
    width = SL_MIN(width, available);
    if (row < 0 || row >= sl_screen_rows() || width <= 0)
        return;
    size_t bytes = sl_text_fit_prefix(text, (uint32_t)width, &used);
    attrset((int)styles[style]);
    mvaddnstr(row, column, text, (int)bytes);
    for (int at = (int)used; at < width; at++)
        addch(' ');
    attrset(A_NORMAL);
}

void sl_screen_draw_text(int row, int column, int width, enum sl_style style, const char *text)
{
    char safe[SL_TEXT_CLEAN_BYTES];
    sl_text_sanitize(safe, sizeof(safe), text);
    sl_screen_draw_sanitized_text(row, column, width, style, safe);
}

/* Return the number of bytes that fit on one line, breaking at a space if possible. */
static size_t find_line_break(const char *text, int columns)
{
    uint32_t width;
    size_t bytes = sl_text_fit_prefix(text, (uint32_t)columns, &width), end = bytes;
    if (text[bytes] == '\0')
        return bytes;
    while (end > 0 && text[end] != ' ')
        end--;
    return end > 0 ? end : bytes;
}

int sl_screen_draw_wrapped_text(int row, int rows, enum sl_style style, const char *text)
{
    char safe[SL_TEXT_CLEAN_BYTES], line[SL_TEXT_CLEAN_BYTES];
    const char *at = safe;
    int used = 0;
    sl_text_sanitize(safe, sizeof(safe), text);
    while (used < rows && *at != '\0') {
        size_t bytes = find_line_break(at, sl_screen_columns());
        bytes = bytes > 0 ? bytes : strlen(at);
        snprintf(line, sizeof(line), "%.*s", (int)bytes, at);
        sl_screen_draw_sanitized_text(row + used++, 0, sl_screen_columns(), style, line);
        at += bytes;
        at += strspn(at, " ");
    }
    return used;
}
