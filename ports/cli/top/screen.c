/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/top/screen.h"

#include <curses.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/cli/text.h"
#include "ports/cli/top/terminal.h"

#define ESCAPE_MS 100 /* an arrow's bytes come together, even over a slow line */

static SCREEN *terminal;
static chtype looks[SL_LOOKS];

static void choose_looks(void)
{
    const char *no_color = getenv("NO_COLOR");
    looks[SL_LOOK_STRONG] = A_BOLD;
    looks[SL_LOOK_BAR] = A_REVERSE;
    if (!has_colors() || (no_color != NULL && no_color[0] != '\0'))
        return;
    static const short colors[SL_LOOKS] = {
        [SL_LOOK_GOOD] = COLOR_GREEN, [SL_LOOK_DOUBT] = COLOR_YELLOW, [SL_LOOK_BAD] = COLOR_RED};
    start_color();
    use_default_colors();
    for (short look = SL_LOOK_GOOD; look < SL_LOOKS; look++) {
        init_pair(look, colors[look], -1);
        looks[look] = (chtype)COLOR_PAIR(look);
    }
}

int sl_screen_open(void)
{
    if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
        return -ENOTTY;
    if (!sl_terminal_has_cursor() || (terminal = newterm(NULL, stdout, stdin)) == NULL)
        return -EINVAL;
    set_escdelay(ESCAPE_MS);
    cbreak();
    noecho();
    nonl();
    curs_set(0);
    keypad(stdscr, TRUE);
    nodelay(stdscr, TRUE);
    choose_looks();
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

void sl_screen_show(void)
{
    refresh();
}

void sl_screen_put_safe(int row, int column, int width, enum sl_look look, const char *text)
{
    int room = sl_screen_columns() - column;
    uint32_t taken = 0;
    width = width < room ? width : room;
    if (row < 0 || row >= sl_screen_rows() || width <= 0)
        return;
    size_t bytes = sl_text_head(text, (uint32_t)width, &taken);
    attrset((int)looks[look]);
    mvaddnstr(row, column, text, (int)bytes);
    for (int at = (int)taken; at < width; at++)
        addch(' ');
    attrset(A_NORMAL);
}

void sl_screen_put(int row, int column, int width, enum sl_look look, const char *text)
{
    char safe[SL_TEXT_CLEAN_BYTES];
    sl_text_sanitize(safe, sizeof(safe), text);
    sl_screen_put_safe(row, column, width, look, safe);
}

/* Returns how many bytes of the text fit into one line. */
static size_t line_bytes(const char *text, int columns)
{
    uint32_t width;
    size_t bytes = sl_text_head(text, (uint32_t)columns, &width), end = bytes;
    if (text[bytes] == '\0')
        return bytes;
    while (end > 0 && text[end] != ' ')
        end--;
    return end > 0 ? end : bytes;
}

int sl_screen_wrap(int row, int rows, enum sl_look look, const char *text)
{
    char safe[SL_TEXT_CLEAN_BYTES], line[SL_TEXT_CLEAN_BYTES];
    const char *at = safe;
    int taken = 0;
    sl_text_sanitize(safe, sizeof(safe), text);
    while (taken < rows && *at != '\0') {
        size_t bytes = line_bytes(at, sl_screen_columns());
        bytes = bytes > 0 ? bytes : strlen(at);
        snprintf(line, sizeof(line), "%.*s", (int)bytes, at);
        sl_screen_put_safe(row + taken++, 0, sl_screen_columns(), look, line);
        at += bytes;
        at += strspn(at, " ");
    }
    return taken;
}
