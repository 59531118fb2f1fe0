/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Progress output, statistics, the NDR/PDR search, and result files. */
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "bench/rate/commands.h"
#include "lib/base/histogram.h"
#include "ports/programs/cli/hdr_file.h"

__BEGIN_DECLS

struct bench_trial_result {
    double loss;        /* fraction of the sent frames that the responder or the link lost */
    double replied_pps; /* measured up to the last reply, so buffering cannot inflate it */
    /*
     * Fraction of the scheduled frames that the generator did not send, or whose reply it dropped.
     */
    double unsent;
    bool was_late; /* the generator stalled, and then sent its backlog faster than the rate */
};

/* Runs one trial at this rate. */
typedef struct bench_trial_result (*bench_trial_fn)(void *context, double pps);

/*
 * Search for the NDR and PDR, starting from the closed-loop rate `pps`. Return a JSON object with
 * "ndr_pps" (no loss), "pdr_pps" (up to 0.1% loss) and "load", a list of offered and replied rates.
 * Each result is below every rate in "load" that lost more. Disturbed trials are repeated, and
 * listed in "discarded" instead. `trial_ms` is only copied to the result.
 */
json_t *bench_search_ndr_pdr(bench_trial_fn trial, void *context, double pps, uint32_t trial_ms);

/*
 * Add the keys "latency_at_pps" and "latency" to `search`. The latter lists [percentile, ns] pairs.
 */
void bench_search_add_latency(json_t *search, const struct sl_histogram *latency_ns, double pps);

/* Prints NDR and PDR in one line. */
void bench_search_print(const char *label, const json_t *search);

/* Return a static string that describes the version, CPU and operating system. */
const char *bench_host_description(void);

/* Output paths. Each may be NULL. */
struct bench_files {
    const char *svg, *hdr;
};

#define BENCH_FILE_OPTIONS(files)                                                \
    {"svg",                                                                      \
     BENCH_OPTION_TEXT,                                                          \
     &(files).svg,                                                               \
     0,                                                                          \
     0,                                                                          \
     NULL,                                                                       \
     "plot throughput and latency to this file with gnuplot; implies --search"}, \
        {"hdr",                                                                  \
         BENCH_OPTION_TEXT,                                                      \
         &(files).hdr,                                                           \
         0,                                                                      \
         0,                                                                      \
         NULL,                                                                   \
         "write the latency to this file in HdrHistogram format: NAME.hgrm or NAME.hlog"}

/* Check before a run that its files can be written. Return 0, or -1 after printing an error. */
int bench_report_files_check(const struct bench_files *files);

struct bench_report {
    const char *title;
    const json_t *search, *baseline_search; /* baseline_search may be NULL */
    const struct sl_hdr_entry *latencies;
    uint32_t latency_count;
    double latency_s; /* duration of the latency measurement */
};

/* Return 0, or -1 after printing an error. */
int bench_report_files_write(const struct bench_files *files, const struct bench_report *report);

/* ---- progress ---- */

/* Update the progress line on stderr. If stderr is not a terminal, log at most every 10 s. */
void bench_progress(const char *format, ...) __attribute__((format(printf, 1, 2)));
void bench_progress_end(void); /* erases the line */

/* ---- statistics ---- */

#define BENCH_TRIALS_MAX 100

struct bench_summary {
    double median, min, max;
};

/* Sort the values and return the median, or 0 if there are none. */
double bench_median(double *values, size_t count);

/* Return the TSC cycles between two back-to-back reads. */
uint64_t bench_rdtsc_overhead(void);

struct bench_summary bench_summarize_trials(const double *values, uint32_t count);

/* Allocate an empty latency histogram, to be released with free(). Abort if out of memory. */
struct sl_histogram *bench_histogram_create(void);

__END_DECLS
