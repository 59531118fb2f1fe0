/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Screen layout of `starling top`. */
#include "ports/programs/cli/top/reader.h"
#include "ports/programs/cli/top/view.h"

/* Redraw the screen, and clamp the selection in `view` to the existing rows. */
void sl_top_draw(const struct sl_top_node *node, struct sl_top_view *view);
