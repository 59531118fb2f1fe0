/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Formatting of the metric summary lines of `starling top`. */
#include <stddef.h>

#include "ports/programs/cli/top/reader.h"

__BEGIN_DECLS

#define SL_TOP_LINE_BYTES    512
#define SL_TOP_SUMMARY_LINES 7

/*
 * Format summary line `number`, which must be below SL_TOP_SUMMARY_LINES. The text is not
 * sanitized. Returns the line's label, such as "drops", or NULL if there is nothing to show.
 */
const char *sl_top_format_summary(const struct sl_top_node *node, size_t number,
                                  char text[SL_TOP_LINE_BYTES]);

/* Format an item of the `tables` reply. Returns true if it has an owner and verified standbys. */
bool sl_top_format_table(const json_t *table, char text[SL_TOP_LINE_BYTES]);

/* Format a timestamp as a time if it is within the last day, else as a date, or "-" if it is 0. */
void sl_top_format_timestamp(char out[16], uint64_t time_ns, uint64_t now_ns);

__END_DECLS
