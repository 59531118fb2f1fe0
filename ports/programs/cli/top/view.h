/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* UI state of `starling top`: sort order, filter, and selection. */
#include <stddef.h>
#include <stdint.h>

#include "ports/programs/cli/top/roster.h"

__BEGIN_DECLS

struct sl_top_view {
    enum sl_top_column order;
    char filter[SL_TOP_FILTER_BYTES];
    bool is_typing;  /* the filter is being edited */
    bool shows_help; /* the help screen is displayed */
    size_t selected; /* index of the selected row */
    /*
     * ID of the selected member. The selection follows this member when rows move, unless the first
     * row is selected.
     */
    uint64_t id;
    size_t first; /* index of the first visible row */
    size_t page;  /* number of visible rows */
};

/* Handle an ncurses key code. Returns false if the user wants to quit. */
bool sl_top_handle_key(struct sl_top_view *view, int key);

__END_DECLS
