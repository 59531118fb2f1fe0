/* SPDX-License-Identifier: BSD-3-Clause */
/* Keyboard handling of `starling top`. */
#include "ports/programs/cli/top/view.h"

#include <curses.h>
#include <string.h>

#define ESCAPE    27
#define BACKSPACE 127
#define CONTROL_H 8
#define CONTROL_U 21

static void edit_filter(struct sl_top_view *view, int key)
{
    size_t length = strlen(view->filter);
    if (key == '\r' || key == '\n' || key == KEY_ENTER) {
        view->is_typing = false;
    } else if (key == ESCAPE || key == CONTROL_U) {
        view->filter[0] = '\0';
        view->is_typing = key != ESCAPE;
    } else if (key == KEY_BACKSPACE || key == BACKSPACE || key == CONTROL_H) {
        /* Removes all bytes of the last UTF-8 character. */
        while (length > 0 && (view->filter[--length] & 0xc0) == 0x80)
            continue;
        view->filter[length] = '\0';
    } else if (key >= ' ' && key <= 0xff && length + 1 < sizeof(view->filter)) {
        view->filter[length] = (char)key;
        view->filter[length + 1] = '\0';
    }
}

/* Move the selection up or down. sl_top_draw() clamps it to the last row. */
static void move_selection(struct sl_top_view *view, size_t rows, bool is_up)
{
    if (is_up)
        view->selected = view->selected > rows ? view->selected - rows : 0;
    else
        view->selected += rows;
    view->id = 0;
}

bool sl_top_handle_key(struct sl_top_view *view, int key)
{
    bool moves = key == KEY_UP || key == KEY_DOWN || key == KEY_PPAGE || key == KEY_NPAGE;
    if (moves) {
        bool is_page = key == KEY_PPAGE || key == KEY_NPAGE;
        move_selection(view, is_page ? view->page : 1, key == KEY_UP || key == KEY_PPAGE);
        return true;
    }
    if (view->is_typing) {
        edit_filter(view, key);
        return true;
    }
    if (view->shows_help && key != KEY_RESIZE) {
        view->shows_help = false;
        return key != 'q';
    }
    if (key == KEY_RIGHT)
        view->order = (view->order + 1) % SL_TOP_COLUMNS;
    else if (key == KEY_LEFT)
        view->order = (view->order + SL_TOP_COLUMNS - 1) % SL_TOP_COLUMNS;
    else if (key == KEY_HOME)
        move_selection(view, view->selected, true);
    else if (key == ESCAPE)
        view->filter[0] = '\0';
    view->is_typing = key == '/';
    view->shows_help = key == '?';
    return key != 'q';
}
