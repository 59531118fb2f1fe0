/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Export nanosecond histograms in the HdrHistogram formats (hdrhistogram.org). The file extension
 * selects the format:
 *
 * - .hgrm: the percentile distribution of one histogram, in microseconds, for plotting.
 * - .hlog: an interval log (version 1.3) with all counts, in nanoseconds.
 */
#include "lib/base/histogram.h"

__BEGIN_DECLS

struct sl_hdr_entry {
    const char *tag; /* must not contain spaces or commas */
    struct sl_histogram *histogram;
    double start_s, length_s; /* .hlog interval; a length of 0 means the whole run */
};

#define SL_HDR_EXTENSIONS ".hgrm (percentiles, for plotters) or .hlog (all counts, for libraries)"

/* Return true if the path ends in .hgrm or .hlog. */
bool sl_hdr_path_is_valid(const char *path);

/* Return true if the path ends in .hlog. */
bool sl_hdr_path_is_log(const char *path);

/*
 * Write histograms that cover the last `seconds`, replacing the file. An .hgrm file contains only
 * the first entry. Returns 0 or a negative errno value.
 */
int sl_hdr_save(const char *path, const struct sl_hdr_entry *entries, uint32_t count,
                double seconds);

__END_DECLS
