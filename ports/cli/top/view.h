/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The user's choice of what to show, and the keys that change it. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ports/cli/top/roster.h"

__BEGIN_DECLS

struct sl_top_view {
    enum sl_top_column order;
    char filter[SL_TOP_FILTER_BYTES];
    bool is_typing;  /* keys change the filter */
    bool shows_keys; /* a text about keys hides the rest */
    size_t chosen;   /* row of a member */
    uint64_t id;     /* the chosen member; the choice follows it, except in the first row */
    size_t first;    /* row that is shown first */
    size_t page;     /* rows that are shown */
};

/* Takes a key of ncurses. false: the user wants to end. */
bool sl_top_key(struct sl_top_view *view, int key);

__END_DECLS
