/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The node's current figures as lines of text. No terminal. */
#include <stddef.h>

#include "ports/cli/top/reader.h"

__BEGIN_DECLS

#define SL_TOP_LINE_BYTES 512
#define SL_TOP_FIGURES    6

/* The label of a line, such as "drops", and its text, which is not sanitized yet. NULL: the node
 * has no such figures. number < SL_TOP_FIGURES. */
const char *sl_top_figure(const struct sl_top_node *node, size_t number,
                          char text[SL_TOP_LINE_BYTES]);

/* A moment within the last day as a time, others as a date; "-" if it is not known. */
void sl_top_moment(char out[16], uint64_t time_ns, uint64_t now_ns);

__END_DECLS
