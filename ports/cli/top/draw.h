/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The whole screen. */
#include "ports/cli/top/reader.h"
#include "ports/cli/top/view.h"

/* Draws it; only what changed is sent to the terminal. Keeps the user's choice within what there
 * is. */
void sl_top_draw(const struct sl_top_node *node, struct sl_top_view *view);
