/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Lists the current problems, with advice. No terminal. */
#include <stddef.h>

#include "ports/cli/top/reader.h"

__BEGIN_DECLS

#define SL_TOP_PROBLEM_BYTES 1152
#define SL_TOP_IDLE_STATUSES 4 /* statuses of live members that get no traffic */
#define SL_TOP_PROBLEMS      (SL_NODE_TROUBLES_MAX + 3 + SL_TOP_IDLE_STATUSES)

struct sl_top_problem {
    bool is_grave;                   /* else it may end by itself */
    char text[SL_TOP_PROBLEM_BYTES]; /* not sanitized yet */
};

/* Writes the problems, gravest first: the node does not answer or is alone; its other troubles,
 * latest first; dead members; suspect members; other members that get no traffic. Returns how many.
 */
size_t sl_top_problems(const struct sl_top_node *node, struct sl_top_problem out[SL_TOP_PROBLEMS]);

__END_DECLS
