/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Writes histograms of nanoseconds in the two formats of HdrHistogram (hdrhistogram.org). The end
 * of the file's name chooses:
 *
 *   .hgrm  the percentile distribution of one histogram, in microseconds, for its plotters
 *   .hlog  an interval log (version 1.3) with all counts, in nanoseconds, for its libraries
 */
#include "lib/api/histogram.h"

__BEGIN_DECLS

struct sl_hdr_entry {
    const char *tag; /* without blanks and commas */
    struct sl_histogram *histogram;
    double start_s, length_s; /* its interval in an .hlog; a length of 0: the whole time */
};

#define SL_HDR_ENDINGS ".hgrm (percentiles, for plotters) or .hlog (all counts, for libraries)"

/* Does the path end as one of the formats? */
bool sl_hdr_path_is_good(const char *path);

/* Does the path name an interval log? */
bool sl_hdr_path_is_log(const char *path);

/* Replaces the file. An .hgrm gets only the first entry. The times were measured during the last
 * `seconds`. 0 or -errno. */
int sl_hdr_save(const char *path, const struct sl_hdr_entry *entries, uint32_t count,
                double seconds);

__END_DECLS
